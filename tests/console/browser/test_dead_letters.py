"""Claims about dead letters in a real browser: a re-drive goes on by itself, and by hand where there is no script."""

from __future__ import annotations

import asyncio
import re

import pytest
from playwright.async_api import Page, Route, expect

from tests.console.browser.conftest import Visitor
from tests.support.scene import Scene

BATCH = 400
COUNT = 3 * BATCH
"""More than two steps."""

MADE_OF = {"java_script_enabled": False}


def unwanted(relay: Scene, event_type: str) -> None:
    """Events that no endpoint wanted when they came, and that one does by now."""
    for _ in range(COUNT // BATCH):
        relay.call("POST", "/v1/events/batch", [{"type": event_type, "payload": n} for n in range(BATCH)])
    relay.endpoint(
        event_type,
        relay.call("GET", f"/v1/endpoints/{relay.endpoints['ledger-writer']}")["url"],
        event_types=[event_type],
        rate_per_second=2_000.0,
        burst=2_000,
    )


async def begin(page: Page, event_type: str) -> None:
    """From the list to the first step."""
    await page.goto(f"/console/dead-letters?type={event_type}")
    await page.get_by_role("link", name="Re-drive what fits").click()
    await expect(page.locator("main")).to_contain_text("1\u202f200 dead letters are sent again")
    await page.get_by_role("button", name="Re-drive 1\u202f200").click()


async def test_a_redrive_goes_on_by_itself_to_its_end(visitor: Visitor) -> None:
    unwanted(visitor.relay, "bulk.scripted")
    _, page = await visitor.signed_in()
    await begin(page, "bulk.scripted")
    await expect(page.locator("#course")).to_contain_text("Done. 1\u202f200 re-driven", timeout=30_000)
    await page.get_by_role("link", name="The dead letters that fit").click()
    await expect(page.locator("main")).to_contain_text("No dead letter fits this filter")


@pytest.mark.parametrize(
    ("faults", "status"),
    [(("ERR_FAILED", "htmx:sendError|htmx:afterRequest"), None), (("status of 503", "Status Error Code 503"), 503)],
)
async def test_a_redrive_whose_step_is_not_answered_says_that_it_stands_still(
    visitor: Visitor, faults: tuple[str, ...], status: int | None
) -> None:
    """And goes on by its button once Relay answers again."""
    unwanted(visitor.relay, f"bulk.cut.{status}".lower())
    watch, page = await visitor.signed_in()

    async def cut(route: Route) -> None:
        if not route.request.headers.get("hx-request"):
            await route.continue_()
        elif status is None:
            await route.abort()
        else:
            await route.fulfill(status=status, body="away")

    await page.route("**/console/dead-letters/redrive", cut)
    with watch.expecting(*faults):
        await begin(page, f"bulk.cut.{status}".lower())
        await expect(page.locator("#course")).to_contain_text("It stands still: Relay did not answer.")
    await page.unroute("**/console/dead-letters/redrive")
    await page.get_by_role("button", name="Go on").click()
    await expect(page.locator("#course")).to_contain_text("Done. 1\u202f200 re-driven", timeout=30_000)


async def test_stop_keeps_the_focus_from_step_to_step_and_stops_where_it_has_come_to(visitor: Visitor) -> None:
    unwanted(visitor.relay, "bulk.stopped")
    _, page = await visitor.signed_in()
    steps: asyncio.Queue[Route] = asyncio.Queue()

    async def hold(route: Route) -> None:
        await (steps.put(route) if route.request.headers.get("hx-request") else route.continue_())

    await page.route("**/console/dead-letters/redrive", hold)
    await begin(page, "bulk.stopped")
    second = await asyncio.wait_for(steps.get(), 30)
    stop = page.get_by_role("link", name="Stop")
    await stop.focus()
    await second.continue_()
    third = await asyncio.wait_for(steps.get(), 30)
    await expect(stop).to_be_focused()
    async with page.expect_request_finished(lambda request: request is third.request):
        await third.fulfill(body="not made", headers={"hx-reswap": "none"})
    await page.keyboard.press("Enter")
    await expect(page.locator("#course")).to_contain_text("Stopped. 1\u202f000 of 1\u202f200 re-driven")
    await expect(stop).to_be_hidden()


async def test_without_script_it_goes_on_by_a_button_and_stops(visitor: Visitor) -> None:
    unwanted(visitor.relay, "bulk.plain")
    _, page = await visitor.signed_in(MADE_OF)
    await begin(page, "bulk.plain")
    bar = page.get_by_role("progressbar", name="Done of all")
    await expect(bar).to_have_attribute("value", "500")
    await page.reload()
    await expect(bar).to_have_attribute("value", "500")
    await page.get_by_role("link", name="Stop").click()
    await expect(page.locator("#course")).to_contain_text(re.compile("Stopped. 500 of 1\u202f200 re-driven"))
    await page.get_by_role("button", name="Go on").click()
    await expect(bar).to_have_attribute("value", "1000")
    await page.get_by_role("button", name="Go on").click()
    await expect(page.locator("#course")).to_contain_text("Done. 1\u202f200 re-driven")
