"""A replay survives SIGKILL in the middle of a step, and queues every event exactly once."""

import signal

import asyncpg
import pytest

from tests.support.installation import SHORT_LEASE, add_endpoint, api, eventually, kill

BATCHES, BATCH = 3, 500
DEADLINE = 120.0


@pytest.mark.slow
async def test_killed_dispatcher_neither_loses_nor_doubles_replayed_events(installation, receiver):
    gateway = installation.gateway()
    with api(gateway) as client:
        for _ in range(BATCHES):
            batch = [{"type": "invoice.paid", "payload": number} for number in range(BATCH)]
            client.post("/v1/events/batch", json=batch).raise_for_status()
        endpoint = add_endpoint(gateway, receiver.url("/ok"))
        body = {"since": "2020-01-01", "mode": "all"}
        path = client.post(f"/v1/endpoints/{endpoint['id']}/replays", json=body).headers["location"]

    # Block the second step at its last write, when it has already inserted its deliveries.
    holder = await asyncpg.connect(installation.dsn)
    try:
        await holder.execute(
            """
            select pg_advisory_lock(1);
            create function block() returns trigger language plpgsql set lock_timeout = 0 as
                $$ begin perform pg_advisory_xact_lock(1); return new; end $$;
            create trigger block before update on replays for each row
                when (old.count > 0 and new.count > old.count) execute function block();
            """
        )
        dispatcher = installation.dispatcher(**SHORT_LEASE)
        blocked = "select count(*) from pg_locks where locktype = 'advisory' and objid = 1 and not granted"
        await eventually(lambda: installation.value(blocked), DEADLINE, "the second step")
        kill(dispatcher.worker(), signal.SIGKILL)
        assert await installation.value("select count(*) from deliveries") == BATCH
    finally:
        await holder.close()

    total = BATCHES * BATCH
    closed = "select count(*) = $1 from receipts where outcome = 'delivered_after_redrive'"
    await eventually(lambda: installation.value(closed, total), DEADLINE, "all replayed deliveries")
    with api(gateway) as client:
        replay = client.get(path).json()
    assert (replay["status"], replay["count"]) == ("done", total)
    assert await installation.value("select count(*) from deliveries where generation = 0") == total
    assert await installation.value("select count(*) from deliveries") == total
