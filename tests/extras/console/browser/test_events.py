"""Test the Events page in a browser, against a gateway with two workers."""

from urllib.parse import urlsplit

import pytest
from playwright.async_api import Locator, Page, expect

from tests.extras.console.browser.conftest import Visitor, http_client, wait_until_live
from tests.support.browser import PHONE, WITHOUT_SCRIPT, assert_accessible, assert_fits_viewport

EVENTS = "/console/events"
DESKTOP = {"viewport": {"width": 1360, "height": 900}}


def row_of(page: Page, receipt: str) -> Locator:
    return page.locator(f'tr[data-receipt="{receipt}"]')


async def test_new_event_appears_live_until_switched_off(visitor: Visitor) -> None:
    _, page = await visitor.open_page(f"{EVENTS}?type=order.paid")
    await page.get_by_role("switch").click()
    await wait_until_live(page)
    focused = row_of(page, await page.locator("#results tbody tr").first.get_attribute("data-receipt")).locator("a")
    await focused.focus()
    other, receipt = visitor.relay.send("unmatched.event"), visitor.relay.send("order.paid")
    await expect(row_of(page, receipt).locator(".state")).to_have_text("Delivered")
    await expect(page.locator("#results tbody tr").first).to_have_attribute("data-receipt", receipt)
    await expect(row_of(page, other)).to_have_count(0)
    await expect(focused).to_be_focused()
    async with page.expect_event("requestfailed", lambda request: "/live" in request.url):
        await page.get_by_role("switch").press("Space")
    await expect(page.get_by_role("switch")).not_to_be_checked()
    await expect(page).to_have_url(f"{EVENTS}?type=order.paid")


@pytest.mark.slow
async def test_live_list_starts_empty_and_keeps_one_page(visitor: Visitor, tenant) -> None:
    _, page = await visitor.open_page("/console/tail", key=tenant.admin)
    await wait_until_live(page)
    await expect(row_of(page, tenant.send("order.paid"))).to_be_visible()
    tenant.call("POST", "/v1/events/batch", [{"type": "order.paid", "payload": number} for number in range(60)])
    await expect(row_of(page, tenant.send("order.paid"))).to_be_visible()
    await expect(page.locator("#results tbody tr")).to_have_count(50)
    await page.locator("[rel=next]").click()
    await expect(page.locator("#results tbody tr")).to_have_count(12)


async def expect_selected(page: Page, receipt: str | None) -> None:
    await expect(page).to_have_url(f"{EVENTS}?event={receipt}" if receipt else EVENTS)
    if receipt is None:
        await expect(page.locator("#event-panel")).to_be_hidden()
    else:
        await expect(page.locator(f'#event-panel [data-receipt="{receipt}"]')).to_be_visible()
        await expect(row_of(page, receipt).locator("a")).to_have_attribute("aria-current", "true")


@pytest.mark.slow
async def test_panel_follows_the_mouse_the_keyboard_and_the_history(visitor: Visitor, tenant) -> None:
    third, second, first = (tenant.send("order.paid") for _ in range(3))
    _, page = await visitor.open_page(EVENTS, DESKTOP, key=tenant.admin)
    await row_of(page, first).click()
    await expect_selected(page, first)
    for key, receipt in (("ArrowDown", second), ("ArrowDown", third), ("ArrowDown", third), ("ArrowUp", second)):
        await page.keyboard.press(key)
        await expect_selected(page, receipt)
    await page.go_back()
    await expect_selected(page, None)
    await page.go_forward()
    await expect_selected(page, second)
    await page.reload()
    await expect_selected(page, second)
    await page.keyboard.press("Escape")
    await expect_selected(page, None)
    await expect(row_of(page, second).locator("a")).to_be_focused()
    await page.keyboard.press("ArrowUp")
    await page.keyboard.press("Enter")
    await expect_selected(page, first)
    await page.locator("#panel-page").click()
    await expect(page).to_have_url(f"/console/receipts/{first}")
    await page.go_back()
    await expect_selected(page, first)


@pytest.mark.slow
async def test_rows_come_first_and_the_panel_and_filters_are_accessible(visitor: Visitor, axe_script: str) -> None:
    _, page = await visitor.open_page(f"{EVENTS}?live=on&since=2020-01-01", DESKTOP)
    await expect(page.locator("#results tbody tr").nth(15)).to_be_in_viewport(ratio=1)
    await page.locator("#results tbody tr").first.click()
    await expect(page.locator("#event-panel [data-receipt]")).to_be_visible()
    await page.locator("[data-filter=time] summary").click()
    await assert_accessible(page, axe_script)
    await page.keyboard.press("Escape")
    await expect(page.locator("#since")).to_be_hidden()
    await expect(page.locator("#event-panel")).to_be_visible()


@pytest.mark.slow
@pytest.mark.parametrize("options", [PHONE, WITHOUT_SCRIPT], ids=["phone", "without-script"])
async def test_row_opens_the_events_page_and_a_shared_link_works(visitor: Visitor, tenant, options) -> None:
    receipt = tenant.send("order.paid")
    _, page = await visitor.open_page(f"{EVENTS}?event={receipt}", options, key=tenant.admin)
    await expect(page.locator("#event-panel [data-receipt]")).to_be_visible()
    await assert_fits_viewport(page)
    await page.locator("#panel-close").click()
    await row_of(page, receipt).click()
    await expect(page).to_have_url(f"/console/receipts/{receipt}")


@pytest.mark.slow
async def test_resending_a_customers_event_returns_to_the_organizations_list(visitor: Visitor) -> None:
    organization = visitor.relay.new_tenant(kind="organization", restrict_customer_keys=False, name="Acme")
    customer = organization.new_customer("Globex", "cus_1")
    customer.endpoint("ledger", customer.unused_url.replace("/ok/nowhere", "/status/422"), retry={"max_attempts": 1})
    receipt = customer.send("order.paid")
    await customer.until(receipt, lambda each: each["ledger"]["status"] == "dead", "a dead letter")
    _, page = await visitor.open_page(f"{EVENTS}?type=order.paid", DESKTOP, key=organization.admin)
    await expect(page.get_by_role("cell", name="Globex")).to_have_css("display", "table-cell")
    await row_of(page, receipt).click()
    async with page.expect_navigation(url="**said=*"):
        await page.locator("#event-panel").get_by_role("button", name="Resend").click()
    await expect(page.locator(".tenant")).to_contain_text("Acme")
    await expect(page.locator("[data-filter=type] summary")).to_contain_text("order.paid")
    await expect(page.locator(f'#event-panel [data-receipt="{receipt}"]')).to_be_visible()
    await customer.until(receipt, lambda each: each["ledger"]["generation"] == 1, "the resend")


@pytest.mark.slow
async def test_a_form_keeps_its_preview_at_every_width_and_its_fields_stay_text(visitor: Visitor, tenant) -> None:
    source = tenant.call("POST", "/v1/sources", {"name": "sms", "provider": "token", "type_from": "body:kind"})
    fields = {"kind": "a.type.that.is.long.enough.to.wrap", "Body": "<b>Müller</b> & Co", "<i>": "+1"}
    async with http_client(tenant) as client:
        (await client.post(urlsplit(source["ingest_url"]).path, data=fields)).raise_for_status()
    _, page = await visitor.open_page(EVENTS, key=tenant.admin)
    preview = page.locator("td.event-preview", has_text=fields["Body"])
    for width in (390, 700, 1000, 1360):
        await page.set_viewport_size({"width": width, "height": 900})
        await expect(preview).to_be_in_viewport()
        await assert_fits_viewport(page)
    await page.locator("#results tbody tr").click()
    await expect(page.locator("#payload-fields dt")).to_have_text([*fields])
    await expect(page.locator("#payload-fields dd")).to_have_text([*fields.values()])
    await expect(preview).to_be_in_viewport()


@pytest.mark.slow
async def test_a_row_stays_in_view_when_its_panel_opens_and_closes(visitor: Visitor, tenant) -> None:
    tenant.call("POST", "/v1/events/batch", [{"type": "order.paid", "payload": number} for number in range(50)])
    _, page = await visitor.open_page(EVENTS, DESKTOP, key=tenant.admin)
    row = page.locator("#results tbody tr").nth(15)
    await row.click()
    await expect(page.locator("#event-panel [data-receipt]")).to_be_in_viewport()
    await expect(row).to_be_in_viewport()
    await page.keyboard.press("Escape")
    await expect(row).to_be_in_viewport()
