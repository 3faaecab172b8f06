"""The previous release runs beside this version's problems with producers, and no notice is repeated."""

import pytest

from tests.support.credentials import signature_headers
from tests.support.installation import api, eventually
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import TIMEOUT_SECONDS, from_release, retry_503, run_migrate

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation

KINDS = """
    select coalesce(array_agg(convert_from(payload, 'UTF8')::jsonb ->> 'kind' order by number), '{}')
    from journal where type = 'relay.notice'
"""


@from_release("0.13.0")
async def test_new_causes_leave_the_old_processes_working(installation, receiver):
    old_gateway, old_dispatcher = installation.services
    run_migrate(installation)
    gateway = installation.gateway()

    async def wait_for_notices(*kinds):
        async def are_sent():
            return await installation.value(KINDS) == list(kinds)

        await eventually(are_sent, TIMEOUT_SECONDS, f"the notices are {kinds}")

    with api(gateway) as client, api(old_gateway) as old_client:
        key = client.post("/v1/keys", json={"name": "ops", "scopes": ["operator"]}).json()["secret"]
        client.headers["Authorization"] = old_client.headers["Authorization"] = f"Bearer {key}"
        client.patch("/v1/tenants/acct_default", json={"notify_after_seconds": 1}).raise_for_status()
        client.post("/v1/endpoints", json={"url": receiver.url("/ok"), "event_types": ["relay.notice"]})
        source = client.post("/v1/sources", json={"name": "billing", "auth": ["hmac"]}).json()
        path = f"/v1/sources/{source['id']}"
        for change in ({"event_types": ["a"]}, {"expect_every_seconds": 1}):
            assert client.patch(path, json=change).json()["code"] == "upgrade_in_progress"
        for _ in range(5):
            headers = [("Content-Type", "application/json"), *signature_headers("billing", "old", b"{}")]
            assert client.post("/v1/events", headers=headers, content=b"{}").status_code == 401
        await eventually(
            lambda: installation.value("select sum(events) = 5 from producer_errors"), TIMEOUT_SECONDS, "all count"
        )
        vendor = {"name": "shop", "provider": "token", "expect_every_seconds": 1}
        client.post("/v1/sources", json=vendor).raise_for_status()

        await wait_for_notices("source_silent")  # The old dispatcher sends it.
        for each in ("/v1/signals", "/v1/sources", "/v1/audit", "/v1/config"):
            retry_503(lambda each=each: old_client.get(each))
        retry_503(lambda: old_client.patch(path, json={"type_from": "body:kind"}))

    installation.dispatcher().started  # noqa: B018 - This waits for it.
    assert [old_gateway.stop(), old_dispatcher.stop()] == [0, 0]
    await wait_for_notices("source_silent", "producer_failing")
