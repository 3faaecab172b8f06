"""An upgrade replaces the outdated dead letters that the real 0.5.0 stored, and frees their keys."""

import pytest

from tests.support.installation import add_endpoint, eventually, post
from tests.support.servers.scripted_server import ScriptedServer
from tests.system.deployment import upgrading
from tests.system.deployment.upgrading import TIMEOUT_SECONDS, from_release, stop_and_migrate

pytestmark = [pytest.mark.slow, pytest.mark.requires_tool("git")]
old, installation = upgrading.old, upgrading.installation

STATES = """
    select array_agg(case when d.replaced_by is null then d.status::text else 'replaced' end order by e.name, d.id) = $1
    from deliveries d join endpoints e on e.id = d.endpoint_id
"""


def reject_the_old_state(peer):
    while request := peer.read_request():
        peer.respond(400 if b"old" in request.body else 200)


@from_release("0.5.0")
async def test_migration_replaces_outdated_dead_letters(installation):
    async def wait_for(*states):
        await eventually(lambda: installation.value(STATES, states), TIMEOUT_SECONDS, f"the deliveries are {states}")

    gateway = installation.services[0]
    with ScriptedServer(reject_the_old_state) as server:
        for name in ("block", "skip"):
            add_endpoint(gateway, server.url(), name=name, ordering="key", latest_only=True, on_dead_letter=name)
        post(gateway, b'{"type": "a", "state": "old"}', relay_ordering_key="k")
        await wait_for("dead", "dead")
        post(gateway, b'{"type": "a", "state": "new"}', relay_ordering_key="k")
        await wait_for("dead", "pending", "dead", "delivered")
        await stop_and_migrate(installation)
        installation.dispatcher()
        await wait_for("replaced", "delivered", "replaced", "delivered")
