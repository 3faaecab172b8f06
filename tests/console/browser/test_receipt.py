"""Claims about the page of a receipt in a browser: it follows what happens, and whoever reads it keeps his place."""

from __future__ import annotations

import re
from urllib.parse import urljoin

from playwright.async_api import expect

from tests.console.browser.conftest import Visitor


async def test_a_receipt_is_sent_again_in_two_clicks_and_its_page_follows_by_itself(visitor: Visitor) -> None:
    """C172: nothing of what its receiver answers is markup, also where it comes in live."""
    scene = visitor.relay
    receipt = scene.send("parcel.lost", {"note": "<script>alert(1)</script>"})
    watch, page = await visitor.signed_in()
    await page.goto(f"/console/receipts/{receipt}")
    await expect(page.locator("p.why")).to_contain_text("no endpoint subscribed to parcel.lost")
    await expect(page.locator("[data-live]")).to_have_text("live")
    await page.get_by_text("The same in words").click()
    known = scene.call("GET", f"/v1/endpoints/{scene.endpoints['ledger-writer']}")["url"]
    scene.endpoint("lost-and-found", urljoin(known, "/slow/lost?ms=1500"), event_types=["parcel.*"])

    other = await watch.context.new_page()
    await other.goto(f"/console/receipts/{receipt}")
    await other.get_by_role("link", name="Re-drive", exact=True).click()
    await expect(other.locator("p.why")).to_contain_text("routed by the rules in force now")
    await other.get_by_role("button", name="Re-drive").click()
    await expect(other.get_by_role("status").first).to_contain_text("due again")

    await expect(page.locator("p.why")).to_contain_text("It has arrived after a re-drive", timeout=30_000)
    await expect(page.get_by_role("region", name="Timeline")).to_be_visible()  # it was unfolded before
    await expect(page.locator("svg .sign.acked")).to_have_count(2)  # the lane's, and the legend's


async def test_the_time_until_the_next_attempt_runs_down_by_itself_whatever_the_browsers_clock_says(
    visitor: Visitor,
) -> None:
    _, page = await visitor.signed_in()
    await page.clock.install(time="2001-01-01T00:00:00Z")
    await page.route("**/live?*", lambda _: None)  # nothing is told anew
    await page.goto(f"/console/receipts/{visitor.relay.receipts['retried']}")
    await expect(page.locator("p.why")).to_contain_text(re.compile(r"UTC, in \d\d\.\d min"))
    await page.clock.fast_forward("02:00:00")
    await expect(page.locator("p.why")).to_contain_text("UTC, now")


async def test_the_line_is_told_to_who_does_not_see_it(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    await page.goto(f"/console/receipts/{visitor.relay.receipts['exhausted']}")
    line = page.get_by_role("img", name="The event's line through the four boundaries")
    await expect(line).to_be_visible()
    said = await line.locator("desc").text_content()
    assert said is not None
    assert "B3 Route: stopped, 1 dead" in said
    assert "accounting: dead letter: exhausted" in said


async def test_a_payload_is_a_file_that_no_browser_opens(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    receipt = visitor.relay.receipts["delivered"]
    await page.goto(f"/console/receipts/{receipt}")
    async with page.expect_download() as download:
        await page.get_by_role("link", name="Download it as it came").click()
    assert (await download.value).suggested_filename == f"{receipt}.txt"
