"""Test the pickers, times, copy buttons and the phone menu in a browser."""

from urllib.parse import parse_qs, urlsplit

import pytest
from playwright.async_api import expect

from tests.extras.console.browser.conftest import Visitor
from tests.support.browser import PHONE, WITHOUT_SCRIPT, assert_fits_viewport, next_page

pytestmark = pytest.mark.slow

TOKYO = {"timezone_id": "Asia/Tokyo", "locale": "en-GB"}


@pytest.mark.parametrize(
    ("options", "shown", "submitted"),
    [(TOKYO, "2026-01-01T09:00", "2026-11-30T00:05:00Z"), (WITHOUT_SCRIPT, "2026-01-01T00:00", "2026-11-30T09:05")],
    ids=["local", "without-script"],
)
async def test_date_picker_submits_utc(visitor: Visitor, options, shown: str, submitted: str) -> None:
    _, page = await visitor.open_page("/console/settings/audit?since=2026-01-01T00:00:00Z", options)
    await expect(page.locator("#since")).to_have_value(shown)
    await page.locator("#until").fill("2026-11-30T09:05")
    async with page.expect_navigation():
        await page.locator("form.filter button").click()
    assert parse_qs(urlsplit(page.url).query)["until"] == [submitted]
    await expect(page.locator("#since")).to_have_value(shown)
    await expect(page.locator("#until")).to_have_value("2026-11-30T09:05")


async def test_times_are_relative_or_local(visitor: Visitor) -> None:
    _, page = await visitor.open_page("/console/settings/keys#create", TOKYO)
    await expect(page.locator("time").first).not_to_contain_text("UTC")
    await page.locator("main").evaluate(
        """main => main.innerHTML = '<time datetime="2026-11-30T00:05:00Z" data-show="local"></time>'"""
    )
    await expect(page.locator("time")).to_contain_text("09:05:00")


async def test_event_type_picker_keeps_typed_patterns(visitor: Visitor) -> None:
    _, page = await visitor.open_page("/console/endpoints/new")
    await page.locator(".type-picker summary").click()
    await page.locator("#event_types").fill("invoice.*\norder.paid")
    await expect(page.locator('[value="order.paid"]')).to_be_checked()
    await page.locator('[value="order.shipped"]').check()
    await page.locator('[value="order.paid"]').uncheck()
    await expect(page.locator("#event_types")).to_have_value("invoice.*\norder.shipped")
    await page.locator('[value="order.*"]').check()
    await expect(page.locator("#event_types")).to_have_value("invoice.*\norder.*")
    await expect(page.locator('[value="order.paid"]')).to_be_checked()


async def test_copy_button_copies_the_whole_id(visitor: Visitor) -> None:
    receipt, clipboard = visitor.relay.receipts["exhausted"], {"permissions": ["clipboard-read", "clipboard-write"]}
    _, page = await visitor.open_page(f"/console/receipts/{receipt}/erase", clipboard)
    button = page.locator(f'[data-copy-text="{receipt}"]')
    await button.click()
    await expect(button).to_have_attribute("data-copied", "true")
    assert await page.evaluate("navigator.clipboard.readText()") == receipt


async def test_phone_menu_works_without_script(visitor: Visitor) -> None:
    _, page = await visitor.open_page("/console/settings/keys", PHONE, WITHOUT_SCRIPT)
    link = page.locator('#menu a[href="/console/endpoints"]')
    await expect(link).to_be_hidden()
    await page.locator("[popovertarget=menu]").click()
    await link.click()
    await page.wait_for_url("**/console/endpoints")


async def test_failed_stage_is_within_a_phone_screen(visitor: Visitor) -> None:
    _, page = await visitor.open_page(f"/console/receipts/{visitor.relay.receipts['dead']}", PHONE)
    stage = page.locator(".stages .stopped")
    await expect(stage).to_be_visible()
    await assert_fits_viewport(page)


async def test_fields_error_is_above_the_save_bar_on_a_phone(visitor: Visitor) -> None:
    monitor, page = await visitor.open_page("/console/endpoints/new", PHONE)
    await page.locator("#url").fill("htp://example.com/hook")
    with monitor.expecting("422"):
        async with next_page(page):
            await page.locator(".save-bar button").click()
    error, bar = [await page.locator(selector).bounding_box() for selector in ("#url-error", ".save-bar")]
    assert 0 < error["y"] < bar["y"] - error["height"]
