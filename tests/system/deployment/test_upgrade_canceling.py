"""The real 0.12.0 and this version finish each other's cancellations of excluded events, and end the pause."""

import json
from contextlib import nullcontext

import pytest

from relay.store.endpoints.excluded import PAGE_SIZE, PROMPT_PAGES
from tests.support.installation import api, eventually
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import TIMEOUT_SECONDS, from_release, retry_503, run_migrate

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation

BATCH = 100
EXCLUDED = PAGE_SIZE * PROMPT_PAGES + BATCH  # More than the request itself cancels.
BACK_OFF = "update endpoints set canceling_failures = 7, canceling_due_at = now() + interval '1 day'"


def start_canceling(gateway, receiver):
    """Queue a backlog that ends with one event to keep, and cancel the others."""
    with api(gateway) as client:

        def call(method, path, body):
            return retry_503(lambda: client.request(method, path, json=body)).json()

        endpoint = call("POST", "/v1/endpoints", {"name": "ledger", "url": receiver.url()})
        for _ in range(EXCLUDED // BATCH):
            call("POST", "/v1/events/batch", [{"type": "user.made", "payload": {}}] * BATCH)
        call("POST", "/v1/events", {"type": "invoice.paid"})
        change = {"event_types": ["invoice.*"], "cancel_excluded": True}
        assert call("PATCH", f"/v1/endpoints/{endpoint['id']}", change)["state"] == "paused"


@from_release("0.12.0")
@pytest.mark.parametrize("is_rollback", [True, False], ids=["rollback", "upgrade"])
async def test_other_version_finishes_a_cancellation(old, installation, receiver, is_rollback):
    gateway, old_dispatcher = installation.services
    assert old_dispatcher.stop() == 0
    run_migrate(installation)
    if is_rollback:
        assert gateway.stop() == 0
        gateway = installation.gateway()
    start_canceling(gateway, receiver)
    assert gateway.stop() == 0
    if is_rollback:
        await installation.fetch(BACK_OFF)

    with old.running_in(installation) if is_rollback else nullcontext():
        assert installation.dispatcher().started

    is_idle = "select not exists (select from deliveries where status in ('pending', 'in_flight'))"
    await eventually(lambda: installation.value(is_idle), TIMEOUT_SECONDS, "everything is sent or canceled")
    (endpoint,) = await installation.fetch("select status::text, status_cause, canceling_after from endpoints")
    assert tuple(endpoint) == ("active", None, None)
    assert [json.loads(each.body) for each in receiver.received()] == [{"type": "invoice.paid"}]
