"""Test bulk re-drives in a browser. They advance automatically, or by button without JavaScript."""

from __future__ import annotations

import asyncio

import pytest
from playwright.async_api import Page, Route, expect

from relay.console.deps import BulkLimits
from tests.console.browser.conftest import Visitor
from tests.support.browser import TIMEOUT_MS
from tests.support.showcase import Showcase

STEP = BulkLimits().step
COUNT = 2 * STEP + 1
"""Enough dead letters for three steps."""

pytestmark = pytest.mark.slow

NO_JAVASCRIPT = {"java_script_enabled": False}


@pytest.fixture
def key(tenant: Showcase) -> str:
    """The key of a tenant with `COUNT` unrouted events, and a paused endpoint that now subscribes to them."""
    for size in (STEP, STEP, 1):
        tenant.call("POST", "/v1/events/batch", [{"type": "bulk", "payload": n} for n in range(size)])
    tenant.call("POST", f"/v1/endpoints/{tenant.endpoint('late', tenant.unused_url)}/pause")
    return tenant.admin


async def expect_progress(page: Page, state: str, done: int) -> None:
    await expect(page.locator(f'#job[data-progress="{state}"]')).to_have_attribute("data-done", str(done))


async def start_redrive(page: Page) -> None:
    """Open the list and submit the first step of a re-drive."""
    await page.goto("/console/dead-letters?type=bulk")
    await page.locator('.actions a[href*="/redrive"]').click()
    await expect(page.locator("[name=total]")).to_have_value(str(COUNT))
    await page.locator("main form button").click()


async def test_redrive_runs_to_completion_automatically(visitor: Visitor, key: str) -> None:
    _, page = await visitor.signed_in(key=key)
    await start_redrive(page)
    await expect_progress(page, "done", COUNT)
    await page.locator('main a[href="/console/dead-letters?type=bulk"]').click()
    await expect(page.locator("main .empty")).to_be_visible()


@pytest.mark.parametrize(
    ("errors", "status"),
    [(("ERR_FAILED", "htmx:sendError|htmx:afterRequest"), None), (("status of 503", "Status Error Code 503"), 503)],
)
async def test_failed_redrive_step_is_reported(
    visitor: Visitor, key: str, errors: tuple[str, ...], status: int | None
) -> None:
    """The button resumes the re-drive once Relay responds again."""
    monitor, page = await visitor.signed_in(key=key)

    async def fail_request(route: Route) -> None:
        if not route.request.headers.get("hx-request"):
            await route.continue_()
        elif status is None:
            await route.abort()
        else:
            await route.fulfill(status=status, body="away")

    await page.route("**/console/dead-letters/redrive", fail_request)
    with monitor.expecting(*errors):
        await start_redrive(page)
        await expect(page.locator("#job .why.stopped")).to_be_visible()
    await page.unroute("**/console/dead-letters/redrive")
    await page.locator("#job button").click()
    await expect_progress(page, "done", COUNT)


async def test_stop_button_keeps_focus_and_stops_at_current_step(visitor: Visitor, key: str) -> None:
    _, page = await visitor.signed_in(key=key)
    steps: asyncio.Queue[Route] = asyncio.Queue()

    async def hold(route: Route) -> None:
        await (steps.put(route) if route.request.headers.get("hx-request") else route.continue_())

    await page.route("**/console/dead-letters/redrive", hold)
    await start_redrive(page)
    second = await asyncio.wait_for(steps.get(), TIMEOUT_MS / 1000)
    stop = page.locator("#stop")
    await stop.focus()
    await second.continue_()
    third = await asyncio.wait_for(steps.get(), TIMEOUT_MS / 1000)
    await expect(stop).to_be_focused()
    async with page.expect_request_finished(lambda request: request is third.request):
        await third.fulfill(body="not made", headers={"hx-reswap": "none"})
    await page.keyboard.press("Enter")
    await expect_progress(page, "stopped", 2 * STEP)
    await expect(stop).to_be_hidden()


async def test_redrive_can_be_continued_and_stopped_without_javascript(visitor: Visitor, key: str) -> None:
    _, page = await visitor.signed_in(NO_JAVASCRIPT, key=key)
    await start_redrive(page)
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
