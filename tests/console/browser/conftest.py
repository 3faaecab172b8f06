"""What the tests in a real browser share: the browser, a real Relay with something to see, and who looks at it."""

from __future__ import annotations

from collections.abc import AsyncIterator, Iterator, Mapping
from contextlib import AsyncExitStack
from pathlib import Path
from typing import Any

import pytest
from playwright.async_api import Browser, Page, expect

from tests.support.browser import ANSWER_MS, BrowserProgram, Watch, axe_source, find_browser, running, watched
from tests.support.database import Server
from tests.support.installation import Installation
from tests.support.scene import Scene, scene
from tests.system.conftest import ended, fresh_database, pytest_runtest_makereport, template_database

__all__ = ["pytest_runtest_makereport", "template_database"]  # a hook and a fixture

# a claim about a page waits as long as an action does; Playwright's own five seconds would let a busy machine decide
expect.set_options(timeout=ANSWER_MS)


@pytest.fixture(scope="session")
def browser_program(tmp_path_factory: pytest.TempPathFactory) -> BrowserProgram:
    """Where the browser is. Skips the test where it cannot be had."""
    return find_browser(tmp_path_factory.mktemp("browser"))


@pytest.fixture(scope="session")
def axe_script() -> str:
    """axe-core. Skips the test where it cannot be had."""
    return axe_source()


@pytest.fixture
async def chromium(browser_program: BrowserProgram, tmp_path: Path) -> AsyncIterator[Browser]:
    """A browser of the test's own."""
    async with running(browser_program, tmp_path) as browser:
        yield browser


@pytest.fixture(scope="module")
def relay(
    browser_program: BrowserProgram,  # without one, nothing is started
    database_server: Server,
    template_database: str,
    tmp_path_factory: pytest.TempPathFactory,
    request: pytest.FixtureRequest,
) -> Iterator[Scene]:
    """A Relay with two gateway workers, for all tests of a module."""
    with fresh_database(database_server, template_database) as dsn:
        for installation in ended(Installation(tmp_path_factory.mktemp("console"), dsn), request):
            with scene(installation) as made:
                yield made


class Visitor:
    """Opens contexts on one Relay, each as a browser that was never there, and holds against them what went wrong."""

    def __init__(self, relay: Scene, browser: Browser, stack: AsyncExitStack) -> None:
        self.relay = relay
        self._browser, self._stack = browser, stack

    async def comes(self, *options: Mapping[str, Any]) -> Watch:
        """A context of its own, watched until the test ends."""
        given = {name: value for each in options for name, value in each.items()}
        return await self._stack.enter_async_context(watched(self._browser, self.relay.gateway.url, **given))

    async def signed_in(self, *options: Mapping[str, Any], key: str | None = None) -> tuple[Watch, Page]:
        """The same, signed in with the admin's key or another one, and its page, which shows the overview."""
        watch = await self.comes(*options)
        page = await watch.context.new_page()
        await sign_in(page, self.relay.admin if key is None else key)
        await page.wait_for_url("**/console/?said=signed_in")
        return watch, page


async def sign_in(page: Page, key: str) -> None:
    """Fill in the form and send it."""
    await page.goto("/console/sign-in")
    await page.get_by_label("API key").fill(key)
    await page.get_by_role("button", name="Sign in").click()


@pytest.fixture
async def visitor(relay: Scene, chromium: Browser) -> AsyncIterator[Visitor]:
    """Who looks. Fails the test at its end for anything that went wrong in any of its contexts."""
    async with AsyncExitStack() as stack:
        yield Visitor(relay, chromium, stack)
