"""Test the overview's live updates and links in a browser."""

from __future__ import annotations

from playwright.async_api import expect

from tests.console.browser.conftest import Visitor, wait_until_live
from tests.support.scene import Scene


async def test_the_overview_shows_by_itself_what_has_come_and_leads_to_it(visitor: Visitor, tenant: Scene) -> None:
    unrouted = "/console/dead-letters?reason=no_route"
    _, page = await visitor.opens("/console/", key=tenant.admin)
    await wait_until_live(page)

    for _ in range(3):
        tenant.send("nobody.wants.this")

    row = page.locator("#now .inflow li")
    await expect(row.locator(".big")).to_have_text("3")
    await expect(row.locator(".state.bad")).to_be_visible()
    await expect(row.get_by_role("link")).to_have_attribute("href", unrouted)
    # On a busy machine, commit latency raises an alert of its own.
    await expect(page.locator(f'.why.stopped a[href="{unrouted}"]')).to_be_visible()
