"""Test bulk re-drives in a browser. They advance automatically, or by button without JavaScript."""

from __future__ import annotations

import asyncio

import pytest
from playwright.async_api import Page, Route, expect

from relay.console.deps import BulkLimits
from tests.console.browser.conftest import Visitor
from tests.support.browser import ANSWER_MS
from tests.support.scene import Scene

STEP = BulkLimits().step
COUNT = 2 * STEP + 1
"""Enough dead letters for three steps."""

pytestmark = pytest.mark.slow

MADE_OF = {"java_script_enabled": False}


@pytest.fixture
def key(tenant: Scene) -> str:
    """The key of a tenant with `COUNT` unrouted events, and a paused endpoint that now subscribes to them."""
    for size in (STEP, STEP, 1):
        tenant.call("POST", "/v1/events/batch", [{"type": "bulk", "payload": n} for n in range(size)])
    tenant.call("POST", f"/v1/endpoints/{tenant.endpoint('late', tenant.nowhere)}/pause")
    return tenant.admin


async def expect_progress(page: Page, state: str, done: int) -> None:
    await expect(page.locator(f'#job[data-progress="{state}"]')).to_have_attribute("data-done", str(done))


async def begin(page: Page) -> None:
    """Open the list and submit the first step of a re-drive."""
    await page.goto("/console/dead-letters?type=bulk")
    await page.locator('.actions a[href*="/redrive"]').click()
    await expect(page.locator("[name=total]")).to_have_value(str(COUNT))
    await page.locator("main form button").click()


async def test_a_redrive_goes_on_by_itself_to_its_end(visitor: Visitor, key: str) -> None:
    _, page = await visitor.signed_in(key=key)
    await begin(page)
    await expect_progress(page, "done", COUNT)
    await page.locator('main a[href="/console/dead-letters?type=bulk"]').click()
    await expect(page.locator("main .empty")).to_be_visible()


@pytest.mark.parametrize(
    ("faults", "status"),
    [(("ERR_FAILED", "htmx:sendError|htmx:afterRequest"), None), (("status of 503", "Status Error Code 503"), 503)],
)
async def test_a_redrive_whose_step_is_not_answered_says_that_it_stands_still(
    visitor: Visitor, key: str, faults: tuple[str, ...], status: int | None
) -> None:
    """The button resumes the re-drive once Relay responds again."""
    watch, page = await visitor.signed_in(key=key)

    async def cut(route: Route) -> None:
        if not route.request.headers.get("hx-request"):
            await route.continue_()
        elif status is None:
            await route.abort()
        else:
            await route.fulfill(status=status, body="away")

    await page.route("**/console/dead-letters/redrive", cut)
    with watch.expecting(*faults):
        await begin(page)
        await expect(page.locator("#job .why.stopped")).to_be_visible()
    await page.unroute("**/console/dead-letters/redrive")
    await page.locator("#job button").click()
    await expect_progress(page, "done", COUNT)


async def test_stop_keeps_the_focus_from_step_to_step_and_stops_where_it_has_come_to(
    visitor: Visitor, key: str
) -> None:
    _, page = await visitor.signed_in(key=key)
    steps: asyncio.Queue[Route] = asyncio.Queue()

    async def hold(route: Route) -> None:
        await (steps.put(route) if route.request.headers.get("hx-request") else route.continue_())

    await page.route("**/console/dead-letters/redrive", hold)
    await begin(page)
    second = await asyncio.wait_for(steps.get(), ANSWER_MS / 1000)
    stop = page.locator("#stop")
    await stop.focus()
    await second.continue_()
    third = await asyncio.wait_for(steps.get(), ANSWER_MS / 1000)
    await expect(stop).to_be_focused()
    async with page.expect_request_finished(lambda request: request is third.request):
        await third.fulfill(body="not made", headers={"hx-reswap": "none"})
    await page.keyboard.press("Enter")
    await expect_progress(page, "stopped", 2 * STEP)
    await expect(stop).to_be_hidden()


async def test_without_script_it_goes_on_by_a_button_and_stops(visitor: Visitor, key: str) -> None:
    _, page = await visitor.signed_in(MADE_OF, key=key)
    await begin(page)
    bar = page.get_by_role("progressbar")
    await expect(bar).to_have_attribute("value", str(STEP))
    await page.reload()
    await expect(bar).to_have_attribute("value", str(STEP))
    await page.locator("#stop").click()
    await expect_progress(page, "stopped", STEP)
    await page.locator("#job button").click()
    await expect(bar).to_have_attribute("value", str(2 * STEP))
    await page.locator("#job button").click()
    await expect_progress(page, "done", COUNT)
