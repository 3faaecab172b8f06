"""Test live updates in a browser, with many tabs and with keyboard focus."""

from __future__ import annotations

from itertools import cycle, islice

import pytest
from playwright.async_api import Page, expect

from relay.console.pages.events.routes import OUTCOMES
from tests.console.browser.conftest import Visitor, wait_until_live
from tests.support.scene import Scene

TABS = 10
"""More than the six connections that a browser opens to one host."""

_SIGHT = """(hidden) => {
  Object.defineProperty(document, "hidden", {value: hidden, configurable: true});
  document.dispatchEvent(new Event("visibilitychange"));
}"""


async def put(page: Page, *, in_sight: bool) -> None:
    """Simulate a tab switch. Under Playwright, every page is always visible."""
    await page.evaluate(_SIGHT, not in_sight)


async def live(page: Page, path: str) -> None:
    """Open a page and wait until its event stream is connected."""
    await page.goto(path)
    await wait_until_live(page)


@pytest.mark.slow
async def test_ten_tabs_with_live_pages_all_load_in_one_browser(visitor: Visitor) -> None:
    watch, page = await visitor.signed_in()
    paths = ["/console/", "/console/tail", f"/console/receipts/{visitor.relay.receipts['retried']}"]
    for path in islice(cycle(paths), TABS):
        await put(page, in_sight=False)
        page = await watch.context.new_page()
        await live(page, path)


@pytest.mark.slow
async def test_a_tail_that_comes_back_into_sight_shows_what_came_meanwhile_once(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    await live(page, "/console/tail")
    before = visitor.relay.send("order.paid")
    await expect(page.get_by_role("link", name=before)).to_have_count(1)
    await put(page, in_sight=False)
    meanwhile = visitor.relay.send("order.paid")
    async with page.expect_request("**/console/tail/live*"):
        await put(page, in_sight=True)
    await expect(page.get_by_role("link", name=meanwhile)).to_have_count(1)
    await expect(page.get_by_role("link", name=before)).to_have_count(1)


@pytest.mark.slow
async def test_a_receipt_that_closed_out_of_sight_is_shown_closed_and_not_as_out_of_date(visitor: Visitor) -> None:
    receipt = visitor.relay.send("payout.made")
    await visitor.relay.until(receipt, lambda each: each["payouts"]["waiting_for"] == "ack", "an awaited ack")
    _, page = await visitor.signed_in()
    await live(page, f"/console/receipts/{receipt}")
    await put(page, in_sight=False)
    visitor.relay.call("POST", f"/v1/receipts/{receipt}/acks", {"consumer": "payouts"})
    async with page.expect_request_finished(lambda request: request.resource_type == "xhr"):
        await put(page, in_sight=True)
    await expect(page.locator("#story .state").first).to_have_text(OUTCOMES["delivered"].label)
    await expect(page.locator("#story")).to_have_css("opacity", "1")


@pytest.mark.slow
async def test_the_keyboard_stays_where_it_is_while_the_overview_changes(visitor: Visitor, tenant: Scene) -> None:
    tenant.send("nobody.wants.this")
    _, page = await visitor.opens("/console/", key=tenant.admin)
    link = page.locator(".inflow").get_by_role("link")  # The alert above it has the same link.
    await link.focus()
    tenant.send("nobody.wants.this")
    await expect(page.locator(".inflow .big")).to_have_text("2")
    await expect(link).to_be_focused()
