"""Test the overview's live updates and links in a browser."""

import re

import pytest
from playwright.async_api import expect

from tests.extras.console.browser.conftest import Visitor, wait_until_live
from tests.support.showcase import Showcase


@pytest.mark.slow
async def test_overview_updates_live_and_links_to_dead_letters(visitor: Visitor, tenant: Showcase) -> None:
    unrouted = "/console/dead-letters?reason=no_route"
    _, page = await visitor.open_page("/console/?range=1h", key=tenant.admin)
    await wait_until_live(page)

    for _ in range(3):
        tenant.send("unmatched.event")

    inflow = page.locator("#inflow")
    await expect(inflow.locator(".big")).to_have_text("3")
    await expect(inflow.locator(".state.bad")).to_be_visible()
    await expect(inflow.get_by_role("link")).to_have_attribute("href", re.compile(re.escape(f"{unrouted}&since=")))
    await expect(page.locator(f'.alert.warn a[href="{unrouted}"]')).to_be_visible()


@pytest.mark.slow
async def test_charts_are_drawn_and_refreshed(visitor: Visitor, tenant: Showcase) -> None:
    tenant.endpoint("hook", tenant.unused_url)
    _, page = await visitor.open_page("/console/?range=24h", key=tenant.admin)
    await expect(page.locator("#charts .empty")).to_be_visible()

    tenant.send("order.paid")

    await expect(page.locator("#charts .throughput .big")).to_have_text("1", timeout=120_000)
    await expect(page.locator("#charts canvas")).to_have_count(3)
    await expect(page.locator("#charts [aria-current]")).to_have_attribute("href", "/console/?range=24h#charts")
