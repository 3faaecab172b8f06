"""Test the receipt page in a browser. It updates live and keeps expanded sections open."""

import re
from urllib.parse import urljoin

import pytest
from playwright.async_api import Page, expect

from relay.extras.console.flash_messages import FLASH_MESSAGES
from tests.extras.console.browser.conftest import Visitor, wait_until_live
from tests.support.showcase import RETRY_LATER, Showcase

DESKTOP = {"width": 1360, "height": 900}
PHONE = {"width": 390, "height": 844}


@pytest.mark.slow
async def test_receipt_page_updates_live_after_redrive(visitor: Visitor) -> None:
    """Untrusted text is also escaped in live updates."""
    showcase = visitor.relay
    receipt = showcase.send("parcel.lost", {"note": "<script>alert(1)</script>"})
    monitor, page = await visitor.open_page(f"/console/receipts/{receipt}")
    await expect(page.locator("[data-diagnosis]")).to_contain_text("parcel.lost")
    await wait_until_live(page)
    await page.locator("#envelope > summary").click()
    receiver_url = showcase.call("GET", f"/v1/endpoints/{showcase.endpoints['ledger-writer']}")["url"]
    showcase.endpoint("lost-and-found", urljoin(receiver_url, "/slow/lost?ms=1500"), event_types=["parcel.*"])

    other = await monitor.context.new_page()
    await other.goto(f"/console/receipts/{receipt}")
    await other.locator('form[action$="/redrive"] button').click()
    await expect(other.get_by_role("status").first).to_have_text(FLASH_MESSAGES["redriven"])
    await other.locator("label:has([value=request])").click()

    for each in (page, other):
        await expect(each.locator("[data-diagnosis]")).to_have_attribute("data-diagnosis", "delivered")
        await expect(each.locator("#payload-pretty")).to_contain_text("<script>alert(1)</script>")
        await expect(each.locator("svg .sign.acked")).to_have_count(1)
    await expect(page.locator("#envelope table")).to_be_visible()  # It stays expanded.
    await expect(other.locator("#request-headers")).to_be_visible()  # The tab stays selected.


@pytest.mark.slow
async def test_retry_countdown_runs_despite_wrong_browser_clock(visitor: Visitor, tenant: Showcase) -> None:
    tenant.endpoint("forecast", urljoin(tenant.unused_url, "/always500/countdown"), retry=RETRY_LATER)
    receipt = tenant.send("stock.counted")
    await tenant.until(receipt, lambda each: each["forecast"]["waiting_for"] == "retry", "a retry")
    _, page = await visitor.signed_in(key=tenant.admin)
    await page.clock.install(time="2001-01-01T00:00:00Z")
    await page.route("**/live*", lambda _: None)  # Block live updates.
    await page.goto(f"/console/receipts/{receipt}")
    minutes = re.compile(r"\d min")

    await expect(page.locator("[data-diagnosis]")).to_contain_text(minutes)
    await page.clock.fast_forward("02:00:00")
    await expect(page.locator("[data-diagnosis]")).not_to_contain_text(minutes)


async def assert_failure_fits_one_screen(page: Page) -> None:
    await expect(page.locator("[data-cause]")).to_contain_text("422")
    await expect(page.locator("#response-body")).to_contain_text("422")
    for part in ("[data-diagnosis]", ".stages", "#response-body", '.actions > form[action*="/redrive"] button'):
        await expect(page.locator(part)).to_be_in_viewport(ratio=1)


@pytest.mark.slow
async def test_cause_response_and_action_need_no_scrolling(visitor: Visitor) -> None:
    _, page = await visitor.open_page(f"/console/receipts/{visitor.relay.receipts['dead']}")
    for screen in (DESKTOP, PHONE):
        await page.set_viewport_size(screen)
        await assert_failure_fits_one_screen(page)


@pytest.mark.slow
async def test_one_failure_among_fifty_endpoints_needs_no_scrolling(visitor: Visitor, tenant: Showcase) -> None:
    for number in range(50):
        tenant.endpoint(f"shop-{number}", urljoin(tenant.unused_url, "/status/422" if number == 30 else "/ok/shop"))
    receipt = tenant.send("order.shipped")
    await tenant.until(receipt, lambda each: each["shop-30"]["status"] == "dead", "a dead letter")
    _, page = await visitor.open_page(f"/console/receipts/{receipt}?said=signed_in", key=tenant.admin)
    await page.set_viewport_size(DESKTOP)
    await assert_failure_fits_one_screen(page)

    last = page.locator(".deliveries tbody tr").last
    async with page.expect_navigation():
        await last.get_by_role("link").click()
    await expect(page.locator(".deliveries [aria-current]")).to_be_in_viewport()


@pytest.mark.slow
async def test_timeline_has_text_alternative(visitor: Visitor) -> None:
    _, page = await visitor.open_page(f"/console/receipts/{visitor.relay.receipts['exhausted']}")
    await expect(page.locator(".stages .stopped")).to_contain_text("B3")
    row = page.get_by_role("row").filter(has=page.get_by_role("link", name="accounting"))
    await expect(row.get_by_role("img", name=re.compile("dead letter"))).to_be_visible()


@pytest.mark.slow
async def test_payload_is_downloaded_as_text_file(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    receipt = visitor.relay.receipts["delivered"]
    await page.goto(f"/console/receipts/{receipt}")
    async with page.expect_download() as download:
        await page.locator("a[download]").click()
    assert (await download.value).suggested_filename == f"{receipt}.txt"
