"""Switch servers as an RDS blue/green deployment does: the old one stays up, read-only, and the address moves late."""

import asyncio
from contextlib import ExitStack
from itertools import count, takewhile

import pytest

from tests.support.installation import SHORT_LEASE, Installation, add_endpoint, api, eventually
from tests.support.producer import Event, Producer
from tests.support.servers.pausing_proxy import PausingProxy
from tests.support.servers.pgbouncer import PgBouncer
from tests.system.ingest.vendor_installation import new_key

DEADLINE = 60.0
SESSIONS = "from pg_stat_activity where datname = $1 and application_name like 'relay%'"


def slow(value):
    return pytest.param(value, marks=pytest.mark.slow)


async def promote_copy(cluster, new):
    """Promote a standby that has caught up, and leave the old primary running."""
    await cluster.wait_until_streaming()
    await cluster.alter_system(on=new, synchronous_standby_names="")
    await cluster.fetch(new, "select pg_promote(true, 60)")


async def wait_for_status(client, status, method, path, **options):
    async def responds():
        response = await asyncio.to_thread(client.request, method, path, **options)
        return response if response.status_code == status else None

    return await eventually(responds, DEADLINE, f"{method} {path} returns {status}")


@pytest.mark.parametrize("connections", ["kept", slow("dropped")])
@pytest.mark.parametrize("layout", ["separate", slow("one process"), slow("pgbouncer")])
async def test_relay_follows_a_switchover(cluster, cluster_database, receiver, tmp_path, request, layout, connections):
    old, new = cluster.primary, cluster.standbys[0]
    with ExitStack() as stack:
        stack.callback(cluster.destroy, new)
        address = stack.enter_context(PausingProxy(cluster.dsn(cluster_database, only=old)))
        installation = Installation(tmp_path, address.dsn)
        if layout == "pgbouncer":
            pooler = PgBouncer(request.getfixturevalue("pgbouncer_program"), tmp_path / "pgbouncer", address.dsn)
            installation.environment["RELAY_API_POOLER_URL"] = stack.enter_context(pooler).dsn
        stack.callback(installation.close)
        installation.environment["RELAY_HEARTBEAT_SECS"] = ""  # Frequent writes would help Relay to notice.
        if layout == "one process":
            gateway = installation.up(**SHORT_LEASE)
        else:
            gateway = installation.gateway()
            installation.dispatcher(**SHORT_LEASE)
        bystander = installation.gateway()  # No request makes this one write.
        workers = [service.worker() for service in installation.services]
        client, reader = stack.enter_context(api(gateway)), stack.enter_context(api(bystander))
        endpoint = add_endpoint(gateway, receiver.url())
        client.headers["authorization"] = admin = new_key(client, scopes=["admin"])
        leaked = client.post("/v1/keys", json={"name": "leaked", "scopes": ["admin"]}).json()
        reader.headers["authorization"] = f"Bearer {leaked['secret']}"
        producer, finished = Producer([gateway.url], connections=1), asyncio.Event()
        events = (Event(f"event-{number}", b"{}", authorization=admin) for number in count())
        posting = asyncio.create_task(producer.post(takewhile(lambda _: not finished.is_set(), events), 3 * DEADLINE))
        stack.callback(posting.cancel)
        await asyncio.to_thread(receiver.wait_for, 10, DEADLINE)

        await cluster.alter_system(default_transaction_read_only="on")
        if connections == "dropped":
            await cluster.fetch(old, f"select pg_terminate_backend(pid) {SESSIONS}", cluster_database)
        await wait_for_status(client, 200, "GET", "/v1/endpoints")
        assert client.delete(f"/v1/endpoints/{endpoint['id']}").status_code == 503
        await promote_copy(cluster, new)
        await wait_for_status(reader, 200, "GET", "/v1/endpoints")
        address.set_upstream(cluster.dsn(cluster_database, only=new))

        await producer.wait_for_accepted(len(producer.accepted) + 10, DEADLINE)
        finished.set()
        await posting
        await installation.wait_until_delivered(len(producer.accepted), DEADLINE)
        expected = {reply.json()["deliveries"][0]["id"] for reply in producer.accepted.values()}
        assert {arrival.delivery_id for arrival in receiver.received()} == expected
        await wait_for_status(client, 204, "DELETE", f"/v1/keys/{leaked['id']}")  # The old server still has it.
        await wait_for_status(reader, 401, "GET", "/v1/endpoints")

        async def has_left():
            names = {
                row[0] for row in await cluster.fetch(old, f"select application_name {SESSIONS}", cluster_database)
            }
            return names <= ({"relay gateway api"} if layout == "pgbouncer" else set())  # PgBouncer keeps idle ones.

        await eventually(has_left, DEADLINE, "Relay has no connection to the old server")
        for _ in range(10):
            assert reader.get("/v1/endpoints").status_code == 401
        assert [service.worker() for service in installation.services] == workers
        for service in installation.services:
            assert "traceback" not in service.log.read_text().lower()
