"""Fixtures for the console tests."""

import pytest

from tests.extras.console.harness import ConsoleHarness
from tests.gateway.api.conftest import resources, sandboxes
from tests.gateway.api.harness import Harness
from tests.support.credentials import bearer

__all__ = ["resources", "sandboxes"]


@pytest.fixture
async def harness(resources):
    """The console on a database in its freshly migrated state."""
    async with Harness.using(resources) as relay:
        yield ConsoleHarness.wrapping(relay)


@pytest.fixture
def browser(harness):
    """A client without a cookie."""
    return harness.browser()


@pytest.fixture
async def admin(harness, browser):
    """A browser that is signed in to the empty default tenant. API calls use the same key."""
    key = (await harness.relay.credentials.key("admin")).secret
    harness.relay.default_headers[:] = [bearer(key)]
    await browser.sign_in(key)
    return browser
