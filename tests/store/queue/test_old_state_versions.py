"""Frequent statements skip the versions of an endpoint's state that an old snapshot keeps alive."""

import asyncio
from datetime import UTC, datetime
from functools import partial

import pytest

from benchmarks.seed.row_versions import age_endpoint_states
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.store.harness import GONE, TENANT, Harness, attempt, single_connection, throttled_for

VERSIONS = 10_000
MAX_EXTRA_BUFFERS = 60
"""Allows for a deeper index. One pass over the versions takes over twice as many."""

FAILED = EndpointFeedback(responded=False)
BUFFERS = """
select sum(pg_stat_get_xact_blocks_fetched(oid))::integer from pg_class where relname like 'endpoint_state%'
"""


def operations(world, claimed):
    def record(*arguments, **options):
        return partial(world.record, attempt(claimed, *arguments, **options))

    fetch, ids = world.database.fetch, [claimed.id]
    ack = {"tenants": [TENANT], "receipts": [claimed.receipt_id], "deliveries": ids}
    ack |= {name: [None] for name in ("consumers", "endpoints", "versions")}
    return {
        "success": record(),
        "failure": record(DeliveryTransition.RETRY, feedback=FAILED),
        "429": record(DeliveryTransition.RETRY, feedback=throttled_for(60)),
        "410": record(DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED, feedback=GONE),
        "signing failure": partial(world.queue.track_signing_failures, [(claimed.id, claimed.lease_token)]),
        "ack": partial(fetch, "ack_deliveries", **ack, vias=["manual"], actors=["key:test"], quorum=False),
        "claim": world.claim,
        "release": partial(world.queue.release, [(claimed.id, claimed.lease_token)]),
        "capacity wait": partial(fetch, "mark_capacity_waits", [claimed.endpoint_id]),
        "rewind": partial(fetch, "rewind_queues", [claimed.endpoint_id], [datetime.now(UTC)]),
        "queue": partial(fetch, "endpoint_queues", TENANT, [claimed.endpoint_id], 100),
        "diagnosis": partial(fetch, "delivery_evidence", TENANT, ids, [None], datetime.now(UTC), 60, 300),
        "delivery": partial(fetch, "get_delivery", TENANT, claimed.id),
        "event list": partial(fetch, "show_deliveries_of_receipts", [TENANT], [claimed.receipt_id], 10),
        "lag": partial(fetch, "measure_lag", FIRST_ENDPOINT, 100),
        "block": partial(world.sql, "select e.block_reason, e.block_ends_at from endpoints e"),
    }


async def count_buffers(harness, connection, claimed):
    """Run and undo each operation, and return the buffers of `endpoint_state` that it used."""
    world, counts = Harness.for_database(single_connection(connection), vault=harness.vault), {}
    for name, operation in operations(world, claimed).items():
        await connection.execute("begin")
        before = await connection.fetchval(BUFFERS)
        await operation()
        counts[name] = await connection.fetchval(BUFFERS) - before
        await connection.execute("rollback")
    return counts


@pytest.mark.own_database
@pytest.mark.parametrize(
    "change",
    [
        "update endpoint_state set answered_at = null",
        "update endpoint_state set failing_since = now(), first_failed_at = now(), failing_reported_at = now()",
    ],
    ids=["healthy", "failing"],
)
@pytest.mark.parametrize("has_statistics", [False, pytest.param(True, marks=pytest.mark.slow)])
async def test_buffers_do_not_grow_with_old_versions(harness, change, has_statistics):
    await harness.enqueue(2, await harness.add_endpoint())
    claimed = await harness.claim_one()
    await harness.sql(change)
    async with harness.database.connection() as connection, harness.database.dedicated_connection() as holder:
        before = await count_buffers(harness, connection, claimed)
        await holder.execute("begin isolation level repeatable read; set idle_in_transaction_session_timeout = 0")
        await holder.execute("select 1")
        await age_endpoint_states(connection, VERSIONS)
        if has_statistics:
            await connection.execute("analyze endpoint_state")
        after = await count_buffers(harness, connection, claimed)
        assert await connection.fetchval("select pg_relation_size('endpoint_state') / 8192") > 2 * MAX_EXTRA_BUFFERS
        await holder.execute("rollback")
    assert all(before.values())
    assert {name: count for name, count in after.items() if count > before[name] + MAX_EXTRA_BUFFERS} == {}


async def test_lock_follows_a_state_whose_key_a_claim_changes(harness):
    endpoint = await harness.add_endpoint()
    async with harness.database.transaction() as recorder:
        async with harness.database.transaction() as claim:
            await claim.execute("update endpoint_state set claimed_second = claimed_second + 1")
            locking = asyncio.create_task(recorder.execute("select lock_states($1)", [endpoint]))
            await harness.until_blocked(locking)
        await locking
        assert await harness.sql("select from endpoint_state for no key update skip locked") == []


async def test_release_rewinds_a_state_whose_key_a_claim_changes(harness):
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    async with harness.database.transaction() as claim:
        await claim.execute("update endpoint_state set claimed_second = claimed_second + 1, looked_from = 'infinity'")
        releasing = asyncio.create_task(harness.queue.release([(claimed.id, claimed.lease_token)]))
        await harness.until_blocked(releasing)
    await releasing
    assert await harness.value("select looked_from <= now() from endpoint_state")
