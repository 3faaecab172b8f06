"""Fixtures for the Svix-compatible API. The tests share one running Relay, and each gets its own organization."""

import pytest

from tests.extras.svix.api.harness import Server, load_sdk
from tests.system.conftest import (
    LONG_TIMEOUTS,
    pytest_runtest_makereport,
    receiver,
    shared_installation,
    template_database,
)

__all__ = ["pytest_runtest_makereport", "receiver", "template_database"]


@pytest.fixture(scope="package")
def server(request):
    """A gateway and a dispatcher that may deliver to loopback addresses."""
    for installation in shared_installation(request, LONG_TIMEOUTS):
        gateway, dispatcher = installation.gateway(), installation.dispatcher()
        with Server.connect(installation, gateway) as connected:
            assert dispatcher.started
            yield connected


@pytest.fixture
def organization(server):
    return server.create_organization()


@pytest.fixture
def api(organization):
    """An HTTP client with the organization's admin key. Its paths are relative to `/api/v1`."""
    return organization.api


@pytest.fixture
def app(api):
    """The id of an application with the uid `ada`."""
    return api.post("/app", json={"name": "Ada", "uid": "ada"}).raise_for_status().json()["id"]


@pytest.fixture(params=[1, 2], ids=["sdk1", "sdk2"])
def sdk(request):
    """Each generation of Svix's Python SDK."""
    return load_sdk(request.param)


@pytest.fixture
def svix(sdk, organization):
    """The SDK's client, with the organization's admin key."""
    with sdk.client(organization.server.url, organization.key) as client:
        yield client
