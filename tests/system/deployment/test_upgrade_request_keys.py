"""A request with an idempotency key runs once, although gateways of two releases get it at the same time."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.support.installation import api
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import retry_503, run_migrate

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation

KEYS = 10


def create_endpoint(gateway, key):
    body, headers = {"transport": "pull"}, {"Idempotency-Key": key}
    with api(gateway) as client:
        return retry_503(lambda: client.post("/v1/endpoints", json=body, headers=headers)).json()["id"]


async def test_both_releases_repeat_the_first_response(installation):
    old_gateway = installation.services[0]
    before = create_endpoint(old_gateway, "before")
    run_migrate(installation)
    new_gateway = installation.gateway()

    assert create_endpoint(new_gateway, "before") == before
    assert create_endpoint(new_gateway, "after") == create_endpoint(old_gateway, "after")
    with ThreadPoolExecutor(4) as pool:
        for number in range(KEYS):
            created = pool.map(create_endpoint, [old_gateway, new_gateway] * 2, [f"race-{number}"] * 4)
            assert len(set(created)) == 1
    assert await installation.value("select count(*) from endpoints") == KEYS + 2
