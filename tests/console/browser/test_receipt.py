"""Test the receipt page in a browser. It updates live and keeps expanded sections open."""

from __future__ import annotations

import re
from urllib.parse import urljoin

import pytest
from playwright.async_api import expect

from relay.console.notices import NOTICES
from relay.console.pages.events.routes import OUTCOMES
from tests.console.browser.conftest import Visitor, wait_until_live
from tests.support.scene import LATER, Scene


@pytest.mark.slow
async def test_a_receipt_is_sent_again_in_two_clicks_and_its_page_follows_by_itself(visitor: Visitor) -> None:
    """Untrusted text is also escaped in live updates."""
    scene = visitor.relay
    receipt = scene.send("parcel.lost", {"note": "<script>alert(1)</script>"})
    watch, page = await visitor.opens(f"/console/receipts/{receipt}")
    await expect(page.locator("p.why")).to_contain_text("parcel.lost")
    await wait_until_live(page)
    await page.locator("details.timeline summary").click()
    known = scene.call("GET", f"/v1/endpoints/{scene.endpoints['ledger-writer']}")["url"]
    scene.endpoint("lost-and-found", urljoin(known, "/slow/lost?ms=1500"), event_types=["parcel.*"])

    other = await watch.context.new_page()
    await other.goto(f"/console/receipts/{receipt}")
    await other.locator('a[href$="/redrive"]').click()
    await expect(other.locator("p.why")).to_contain_text("parcel.lost")
    await other.locator("main form button").click()
    await expect(other.get_by_role("status").first).to_have_text(NOTICES["redriven"])

    await expect(page.locator("#story .state").first).to_have_text(OUTCOMES["delivered_after_redrive"].label)
    await expect(page.locator("details.timeline table")).to_be_visible()  # It stays expanded.
    await expect(page.locator("svg .sign.acked")).to_have_count(2)  # One is in the swimlane and one in the legend.


@pytest.mark.slow
async def test_the_time_until_the_next_attempt_runs_down_by_itself_whatever_the_browsers_clock_says(
    visitor: Visitor, tenant: Scene
) -> None:
    tenant.endpoint("forecast", urljoin(tenant.nowhere, "/always500/countdown"), retry=LATER)
    receipt = tenant.send("stock.counted")
    await tenant.until(receipt, lambda each: each["forecast"]["waiting_for"] == "retry", "a retry")
    _, page = await visitor.signed_in(key=tenant.admin)
    await page.clock.install(time="2001-01-01T00:00:00Z")
    await page.route("**/live?*", lambda _: None)  # Block live updates.
    await page.goto(f"/console/receipts/{receipt}")
    minutes = re.compile(r"\d\.\d min")

    await expect(page.locator("p.why")).to_contain_text(minutes)
    await page.clock.fast_forward("02:00:00")
    await expect(page.locator("p.why")).not_to_contain_text(minutes)


@pytest.mark.slow
async def test_the_line_is_told_to_who_does_not_see_it(visitor: Visitor) -> None:
    _, page = await visitor.opens(f"/console/receipts/{visitor.relay.receipts['exhausted']}")
    line = page.locator("figure.line").get_by_role("img", name=re.compile(r"\w"))
    await expect(line).to_be_visible()
    said = await line.locator("desc").text_content()
    assert said is not None
    assert all(each in said for each in ("B3", "stopped", "accounting", "exhausted"))


@pytest.mark.slow
async def test_a_payload_is_a_file_that_no_browser_opens(visitor: Visitor) -> None:
    _, page = await visitor.signed_in()
    receipt = visitor.relay.receipts["delivered"]
    await page.goto(f"/console/receipts/{receipt}")
    async with page.expect_download() as download:
        await page.locator("a[download]").click()
    assert (await download.value).suggested_filename == f"{receipt}.txt"
