"""Fixtures for the browser tests: a browser, a running Relay with sample data, and a visitor."""

import asyncio
import re
from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import AsyncExitStack
from typing import Any

import httpx
import pytest
import pytest_asyncio
from playwright.async_api import Browser, Page, expect

from relay.extras.console.sessions import COOKIE
from tests.support.browser import (
    TIMEOUT_MS,
    BrowserProgram,
    PageMonitor,
    axe_source,
    find_browser,
    monitored,
    running_browser,
)
from tests.support.consistency import assert_consistent
from tests.support.database import TEMPLATE, Server
from tests.support.installation import NO_CA_CONTEXT, Installation
from tests.support.showcase import Showcase, showcase

LONG_TIMEOUTS = {"RELAY_READ_TIMEOUT_SECS": "30", "RELAY_TOTAL_TIMEOUT_SECS": "30", "RELAY_LEASE_SECS": "40"}
"""Settings that keep a slow receiver on a busy machine from counting as a failed one."""

# Give assertions the same timeout as actions. Playwright's default of five seconds is flaky on a busy machine.
expect.set_options(timeout=TIMEOUT_MS)


def pytest_itemcollected(item):
    """Run browser tests in the event loop that the shared browser belongs to."""
    if pytest_asyncio.is_async_test(item) and "chromium" in item.fixturenames:
        item.add_marker(pytest.mark.asyncio(loop_scope="session"), append=False)


@pytest.fixture(scope="session")
def browser_program(tmp_path_factory: pytest.TempPathFactory) -> BrowserProgram:
    """Locate the browser, or skip the test if it is unavailable."""
    return find_browser(tmp_path_factory.mktemp("browser"))


@pytest.fixture(scope="session")
def axe_script() -> str:
    """Return the source of axe-core, or skip the test if it is unavailable."""
    return axe_source()


@pytest_asyncio.fixture(scope="package", loop_scope="session")
async def chromium(browser_program: BrowserProgram, tmp_path_factory: pytest.TempPathFactory) -> AsyncIterator[Browser]:
    """One browser for all tests. Each test opens its own contexts."""
    async with running_browser(browser_program, tmp_path_factory.mktemp("chromium")) as browser:
        yield browser


@pytest.fixture(scope="package")
def relay(
    browser_program: BrowserProgram,  # Skips the test before Relay starts if there is no browser.
    database_server: Server,
    tmp_path_factory: pytest.TempPathFactory,
) -> Iterator[Showcase]:
    """One Relay with two gateway workers for all tests. A test that would disturb the sample data uses `tenant`."""
    with database_server.sync_copy_of(TEMPLATE) as dsn:
        installation = Installation(tmp_path_factory.mktemp("console"), dsn, LONG_TIMEOUTS)
        try:
            with showcase(installation) as made:
                yield made
        finally:
            installation.close()
        asyncio.run(assert_consistent(dsn))


@pytest.fixture
def tenant(relay: Showcase) -> Showcase:
    """A new, empty tenant of the shared Relay."""
    return relay.new_tenant()


class Visitor:
    """Opens fresh browser contexts on one Relay and monitors them for errors."""

    def __init__(self, relay: Showcase, browser: Browser, stack: AsyncExitStack) -> None:
        self.relay = relay
        self._browser, self._stack = browser, stack

    async def new_context(self, *options: Mapping[str, Any]) -> PageMonitor:
        """Open a new context that is monitored until the test ends."""
        merged = {name: value for each in options for name, value in each.items()}
        return await self._stack.enter_async_context(monitored(self._browser, self.relay.gateway.url, **merged))

    async def signed_in(self, *options: Mapping[str, Any], key: str | None = None) -> tuple[PageMonitor, Page]:
        """Sign in to a new context, by default with the admin key. Return its monitor and the overview page."""
        monitor = await self.new_context(*options)
        page = await monitor.context.new_page()
        await sign_in(page, self.relay.admin if key is None else key)
        await page.wait_for_url("**/console/?said=signed_in")
        return monitor, page

    async def open_page(
        self, path: str, *options: Mapping[str, Any], key: str | None = None
    ) -> tuple[PageMonitor, Page]:
        """Open a page in a new signed-in context. This is cheaper than `signed_in`, which renders two more pages."""
        monitor = await self.new_context(*options)
        token = await session_token(self.relay, self.relay.admin if key is None else key)
        await monitor.context.add_cookies([{"name": COOKIE, "value": token, "url": f"{monitor.origin}/console/"}])
        page = await monitor.context.new_page()
        await page.goto(path)
        return monitor, page


def http_client(showcase: Showcase, token: str | None = None) -> httpx.AsyncClient:
    """Return an HTTP client for the console, with a session cookie if a token is given."""
    return httpx.AsyncClient(
        base_url=showcase.gateway.url,
        cookies={} if token is None else {COOKIE: token},
        verify=NO_CA_CONTEXT,
        trust_env=False,
        timeout=TIMEOUT_MS / 1000,
    )


async def session_token(showcase: Showcase, key: str) -> str:
    """Sign in without a browser, and return the value of the session cookie."""
    async with http_client(showcase) as client:
        (csrf,) = re.findall(r'name="csrf" value="(\w+)"', (await client.get("/console/sign-in")).text)
        response = await client.post("/console/sign-in", data={"csrf": csrf, "key": key})
    assert response.status_code == 303, response.text
    return response.cookies[COOKIE]


async def wait_until_live(page: Page) -> None:
    """Wait until the page's event stream is connected."""
    await expect(page.locator(".live-part")).to_have_attribute("data-state", "live")


async def sign_in(page: Page, key: str) -> None:
    """Fill in and submit the sign-in form."""
    await page.goto("/console/sign-in")
    await page.get_by_label("API key").fill(key)
    await page.get_by_role("button", name="Sign in").click()


@pytest_asyncio.fixture(loop_scope="session")
async def visitor(relay: Showcase, chromium: Browser) -> AsyncIterator[Visitor]:
    """A visitor that fails the test at teardown if any of its contexts had an error."""
    async with AsyncExitStack() as stack:
        yield Visitor(relay, chromium, stack)
    print(relay.installation.log_tails())  # noqa: T201 - pytest shows it if the test failed
