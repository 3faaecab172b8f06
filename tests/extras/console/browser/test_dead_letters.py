"""Test a bulk re-drive in a browser."""

import pytest
from playwright.async_api import Page, expect

from relay.store.dead_letters.jobs import BATCH
from tests.extras.console.browser.conftest import Visitor
from tests.support.showcase import Showcase

COUNT = 2 * BATCH + 1
"""Enough dead letters for three steps."""

pytestmark = pytest.mark.slow


@pytest.fixture
def key(tenant: Showcase) -> str:
    """The key of a tenant with `COUNT` unrouted events, and a paused endpoint that now subscribes to them."""
    for size in (BATCH, BATCH, 1):
        tenant.call("POST", "/v1/events/batch", [{"type": "bulk", "payload": n} for n in range(size)])
    tenant.call("POST", f"/v1/endpoints/{tenant.endpoint('late', tenant.unused_url)}/pause")
    return tenant.admin


async def expect_progress(page: Page, state: str, done: int) -> None:
    await expect(page.locator(f'#job[data-progress="{state}"]')).to_have_attribute("data-done", str(done))


async def start_redrive(page: Page) -> None:
    """Open the list and start a re-drive."""
    await page.goto("/console/dead-letters?type=bulk")
    await page.locator('.actions a[href*="/redrive"]').click()
    await expect(page.locator("[name=total]")).to_have_value(str(COUNT))
    await page.locator("main form button").click()


async def test_redrive_runs_to_completion_automatically(visitor: Visitor, key: str) -> None:
    _, page = await visitor.signed_in(key=key)
    await start_redrive(page)
    await expect_progress(page, "done", COUNT)
    await page.goto("/console/dead-letters?type=bulk")
    await expect(page.locator("main .empty")).to_be_visible()
