"""The claim that a newcomer finds out, from the overview, why an event did not reach a consumer, and sends it again."""

from __future__ import annotations

from playwright.async_api import expect

from tests.console.browser.conftest import Visitor

SEEN_MS = 30_000


async def test_three_clicks_lead_to_why_and_two_more_send_it_again(visitor: Visitor) -> None:
    relay = visitor.relay
    lost = relay.send("order.shipped")
    await relay.until(lost, lambda each: each["warehouse"]["status"] == "dead", "a dead letter")
    _, page = await visitor.signed_in()
    main = page.locator("main")
    clicks = 0

    await main.get_by_role("link", name="warehouse").first.click(timeout=SEEN_MS)
    clicks += 1
    await expect(page.get_by_role("heading", level=1)).to_have_text("Dead letters")
    await main.get_by_role("link", name=lost, exact=True).click()
    clicks += 1
    await expect(main.locator("p.why")).to_contain_text("It has not arrived at warehouse: it is a dead letter")
    await expect(main.locator("p.why")).to_contain_text("422")
    assert clicks <= 3

    await main.get_by_role("link", name="Re-drive to warehouse").first.click()
    await expect(main.locator("p.why")).to_contain_text("sent again")
    await main.get_by_role("button", name="Re-drive to warehouse").click()
    await expect(page.get_by_role("status").first).to_contain_text("due again")
    shown = relay.call("GET", f"/v1/receipts/{lost}")["deliveries"]
    assert {each["consumer"]: each["generation"] for each in shown}["warehouse"] == 1
