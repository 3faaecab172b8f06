"""A dead endpoint is disabled, drained and reported exactly once, although the dispatcher is killed meanwhile."""

import json
import signal

import asyncpg
import pytest

from tests.support.installation import SHORT_LEASE, add_endpoint, api, eventually, kill, metrics, wait_for_new_worker

EVENTS = 2_000
DEADLINE = 90.0
BLOCKED = "select count(*) > 0 from pg_stat_activity where wait_event_type = 'Lock' and query ~ $1"
SKIPPED = "select count(*) = $1 from deliveries where dead_reason = 'endpoint_disabled'"


@pytest.mark.slow
async def test_disabling_survives_kills(installation, receiver):
    gateway = installation.gateway()
    await installation.fetch("update tenants set operational_events = true")
    add_endpoint(gateway, receiver.url("/ok"), event_types=["relay.endpoint.disabled"])
    retry = {"max_attempts": 1000, "base_seconds": 0.1, "max_seconds": 0.1}
    dead = add_endpoint(gateway, receiver.url("/status/503"), when_disabled="skip", retry=retry)
    with api(gateway) as client:
        for _ in range(EVENTS // 1000):
            client.post("/v1/events/batch", json=[{"type": "a", "payload": {}}] * 1000).raise_for_status()
    dispatcher = installation.dispatcher(**SHORT_LEASE)
    reported = "select count(*) > 0 from endpoint_state where breaker = 'open' and failing_reported_at is not null"
    await eventually(lambda: installation.value(reported), DEADLINE, "the circuit breaker opens")

    # Each lock stops one step inside its transaction: first the disabling, then the dead-lettering.
    heads, noted = [await asyncpg.connect(installation.dsn) for _ in range(2)]
    await heads.execute("begin; select from journal_heads for update")
    await noted.execute("begin; lock table dead_letters_noted in share mode")
    await installation.fetch("update endpoint_state set failing_since = failing_since - interval '1 second'")
    await installation.fetch("update endpoints set disable_after_seconds = 1 where when_disabled = 'skip'")
    for holder, step in ((heads, "act_on_failing_endpoints"), (noted, "expire_deliveries")):
        await eventually(lambda step=step: installation.value(BLOCKED, step), DEADLINE, f"{step} is blocked")
        killed = dispatcher.worker()
        kill(killed, signal.SIGKILL)
        await holder.close()
        await wait_for_new_worker(dispatcher, killed)

    await eventually(lambda: installation.value(SKIPPED, EVENTS), DEADLINE, "the backlog is dead-lettered")
    arrival, *_ = await receiver.wait_for_async(1, DEADLINE, "/ok")
    assert json.loads(arrival.body)["endpoint_id"] == dead["id"]
    assert await installation.value("select count(*) from journal where type ~ '^relay'") == 1
    assert metrics(dispatcher)["relay_customer_dlq_inflow_total"] == 0
    assert installation.run("admin", "verify").returncode == 0
