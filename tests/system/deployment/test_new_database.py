"""The previous release runs on a database that this version created from its schema files."""

import pytest

from tests.support.installation import START_SECONDS, add_endpoint, post
from tests.support.releases import RELEASES, ReleasedCode

pytestmark = pytest.mark.requires_tool("git")


@pytest.fixture(scope="module")
def previous(tmp_path_factory):
    return ReleasedCode(RELEASES[-1], tmp_path_factory.mktemp("release"))


async def test_previous_release_starts_and_delivers(previous, installation, receiver):
    with previous.running_in(installation):
        gateway, _ = installation.gateway(), installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    assert post(gateway, b'{"type": "order.paid"}').status_code == 202
    await installation.wait_until_delivered(1, START_SECONDS)
