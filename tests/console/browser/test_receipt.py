"""Test the receipt page in a browser. It updates live and keeps expanded sections open."""

from __future__ import annotations

import re
from urllib.parse import urljoin

import pytest
from playwright.async_api import expect

from relay.console.notices import NOTICES
from relay.console.pages.events.routes import OUTCOMES
from tests.console.browser.conftest import Visitor, wait_until_live
from tests.support.showcase import RETRY_LATER, Showcase


@pytest.mark.slow
async def test_receipt_page_updates_live_after_redrive(visitor: Visitor) -> None:
    """Untrusted text is also escaped in live updates."""
    showcase = visitor.relay
    receipt = showcase.send("parcel.lost", {"note": "<script>alert(1)</script>"})
    monitor, page = await visitor.open_page(f"/console/receipts/{receipt}")
    await expect(page.locator("p.why")).to_contain_text("parcel.lost")
    await wait_until_live(page)
    await page.locator("details.timeline summary").click()
    receiver_url = showcase.call("GET", f"/v1/endpoints/{showcase.endpoints['ledger-writer']}")["url"]
    showcase.endpoint("lost-and-found", urljoin(receiver_url, "/slow/lost?ms=1500"), event_types=["parcel.*"])

    other = await monitor.context.new_page()
    await other.goto(f"/console/receipts/{receipt}")
    await other.locator('a[href$="/redrive"]').click()
    await expect(other.locator("p.why")).to_contain_text("parcel.lost")
    await other.locator("main form button").click()
    await expect(other.get_by_role("status").first).to_have_text(NOTICES["redriven"])

    await expect(page.locator("#summary .state").first).to_have_text(OUTCOMES["delivered_after_redrive"].label)
    await expect(page.locator("details.timeline table")).to_be_visible()  # It stays expanded.
    await expect(page.locator("svg .sign.acked")).to_have_count(2)  # One is in the swimlane and one in the legend.


@pytest.mark.slow
async def test_retry_countdown_runs_despite_wrong_browser_clock(visitor: Visitor, tenant: Showcase) -> None:
    tenant.endpoint("forecast", urljoin(tenant.unused_url, "/always500/countdown"), retry=RETRY_LATER)
    receipt = tenant.send("stock.counted")
    await tenant.until(receipt, lambda each: each["forecast"]["waiting_for"] == "retry", "a retry")
    _, page = await visitor.signed_in(key=tenant.admin)
    await page.clock.install(time="2001-01-01T00:00:00Z")
    await page.route("**/live*", lambda _: None)  # Block live updates.
    await page.goto(f"/console/receipts/{receipt}")
    minutes = re.compile(r"\d\.\d min")

    await expect(page.locator("p.why")).to_contain_text(minutes)
    await page.clock.fast_forward("02:00:00")
    await expect(page.locator("p.why")).not_to_contain_text(minutes)


@pytest.mark.slow
async def test_failed_response_is_on_a_phones_first_screen(visitor: Visitor) -> None:
    _, page = await visitor.open_page(f"/console/receipts/{visitor.relay.receipts['dead']}")
    await page.set_viewport_size({"width": 390, "height": 844})
    await expect(page.locator(".failed-response pre")).to_contain_text("422")
    await expect(page.locator(".failed-response pre")).to_be_in_viewport(ratio=1)


@pytest.mark.slow
async def test_diagram_has_text_alternative(visitor: Visitor) -> None:
    _, page = await visitor.open_page(f"/console/receipts/{visitor.relay.receipts['exhausted']}")
    diagram = page.locator("figure.line").get_by_role("img", name=re.compile(r"\w"))
    await expect(diagram).to_be_visible()
    description = await diagram.locator("desc").text_content()
    assert description is not None
    assert all(each in description for each in ("B3", "stopped", "accounting", "exhausted"))


@pytest.mark.slow
async def test_payload_is_downloaded_as_text_file(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    receipt = visitor.relay.receipts["delivered"]
    await page.goto(f"/console/receipts/{receipt}")
    async with page.expect_download() as download:
        await page.locator("a[download]").click()
    assert (await download.value).suggested_filename == f"{receipt}.txt"
