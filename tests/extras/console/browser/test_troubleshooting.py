"""Test that a new user can get from the overview to the cause of a failed delivery, and re-drive it."""

import pytest
from playwright.async_api import expect

from relay.extras.console.flash_messages import FLASH_MESSAGES
from tests.extras.console.browser.conftest import Visitor


@pytest.mark.slow
async def test_failure_is_explained_in_three_clicks_and_redriven_in_one_more(visitor: Visitor) -> None:
    relay = visitor.relay
    lost = relay.send("order.shipped")
    await relay.until(lost, lambda each: each["warehouse"]["status"] == "dead", "a dead letter")
    _, page = await visitor.signed_in()
    main = page.locator("main")

    await main.get_by_role("link", name="dead letters of warehouse").click()
    await page.wait_for_url("**/console/dead-letters?consumer=warehouse")
    await main.locator(f'a[href="/console/receipts/{lost}"]').first.click()
    await expect(main.locator(".verdict.bad")).to_contain_text("warehouse")
    await expect(main.locator("[data-cause]")).to_contain_text("422")

    await main.get_by_role("button", name="Resend").click()
    await expect(page.get_by_role("status").first).to_have_text(FLASH_MESSAGES["redriven"])
    deliveries = relay.call("GET", f"/v1/receipts/{lost}")["deliveries"]
    assert {each["consumer"]: each["generation"] for each in deliveries}["warehouse"] == 1
