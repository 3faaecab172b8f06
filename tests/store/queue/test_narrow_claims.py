"""Claims and narrow scans skip the start of each queue. These tests cover what they miss and what they save."""

import json
from collections.abc import AsyncIterator
from datetime import timedelta

import asyncpg
import pytest

from relay.store.db import statements
from relay.store.db.database import _SESSION_SETTINGS
from relay.store.queue.claims import Claim
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.store import bulk
from tests.store.harness import Harness, attempt, new_id
from tests.support.claiming import claim_arguments, claim_due, stalled_claim


async def narrow(world: Harness, *, batch: int = 100) -> Claim:
    return await claim_due(world.queue, batch=batch, token=new_id(), lease_seconds=60.0, narrow=True)


async def test_narrow_claim_covers_unscanned_endpoints(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(3)
    await harness.enqueue(4, *endpoints)
    assert len((await narrow(harness)).deliveries) == 12
    assert (await narrow(harness)).deliveries == []


async def test_narrow_claim_takes_rows_added_since_last_scan(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(3, endpoint)
    await harness.record(*(attempt(each) for each in (await harness.claim()).deliveries))
    await harness.enqueue(2, endpoint)
    assert len((await narrow(harness)).deliveries) == 2


@pytest.mark.parametrize(("breaker", "leases", "after"), [("closed", 2, "closed"), ("open", 1, "half_open")])
async def test_claim_keeps_changes_made_since_its_snapshot(harness, breaker, leases, after) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(2, endpoint)
    await harness.sql("update endpoint_state set looked_from = now() - interval '1 minute'")
    async with stalled_claim(harness.database, endpoint) as (other, claiming):
        rewound = await other.fetchval(
            "update endpoint_state set looked_from = now() - interval '1 hour', breaker = $1, cooldown_until = now()"
            " - interval '1 minute' returning looked_from",
            breaker,
        )
    assert [row["id"] is not None for row in await claiming] == [True] * leases
    (state,) = await harness.sql("select looked_from, breaker::text from endpoint_state")
    assert tuple(state) == (rewound, after)


async def test_narrow_claim_sees_released_delivery(harness: Harness) -> None:
    """The released delivery was due long before the endpoint's last scan."""
    await harness.enqueue(2, await harness.add_endpoint())
    await harness.sql(
        "update deliveries set due_at = now() - interval '1 hour'"
        " where id = (select id from deliveries order by id limit 1)"
    )
    early, late = sorted((await harness.claim()).deliveries, key=lambda each: each.id)
    await harness.record(attempt(late))
    await harness.sql("update endpoint_state set looked_from = now()")
    await harness.queue.release([(early.id, early.lease_token)])
    assert [each.id for each in (await narrow(harness)).deliveries] == [early.id]


async def test_wide_scan_finds_missed_rows_and_resets_scan_start(
    harness: Harness,
) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(2, endpoint)
    await harness.sql("update deliveries set due_at = now() - interval '1 hour'")
    await harness.sql("update endpoint_state set looked_from = now()")
    assert (await narrow(harness)).deliveries == []
    assert len((await harness.claim(batch=1)).deliveries) == 1
    assert len((await narrow(harness)).deliveries) == 1


async def test_locating_a_missed_delivery_lets_claims_find_it(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    delivery = await harness.value("update deliveries set due_at = now() - interval '1 hour' returning id")
    await harness.sql("update endpoint_state set looked_from = now()")
    assert await harness.queue.scans.locate([delivery]) == {endpoint: [delivery]}
    assert [each.id for each in (await narrow(harness)).deliveries] == [delivery]


@pytest.fixture
def delivered_rows() -> int:
    return 20_000


@pytest.fixture
async def pinned_session(harness: Harness, database_dsn: str, delivered_rows: int) -> AsyncIterator[asyncpg.Connection]:
    """Yield a session with the store's settings. Another transaction holds a snapshot from before the rows were
    delivered.
    """
    async with harness.database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, 10)
        await bulk.enqueue(connection, delivered_rows + 1000, endpoints)
        await connection.execute("update endpoint_state set looked_from = now() - interval '2 hours'")
        await bulk.analyze(connection)
    holder, session = (
        await asyncpg.connect(database_dsn),
        await asyncpg.connect(database_dsn, server_settings=_SESSION_SETTINGS),
    )
    await holder.execute("begin isolation level repeatable read; select 1")
    await holder.execute("select count(*) from tenants")
    await session.execute(
        "update deliveries set status = 'delivered', acked_at = now()"
        " where id in (select id from deliveries order by due_at limit $1)",
        delivered_rows,
    )
    yield session
    for each in (session, holder):
        await each.close()


async def blocks(session: asyncpg.Connection, name: str, *arguments: object, rows: int) -> int:
    """Return the blocks that a statement touches to return the given number of rows."""
    plan_json = await session.fetchval(f"explain (analyze, buffers, format json) {statements.text(name)}", *arguments)
    top = json.loads(plan_json)[0]["Plan"]
    assert top["Actual Rows"] == rows
    return int(top["Shared Hit Blocks"] + top["Shared Read Blocks"])


async def claim_blocks(session: asyncpg.Connection) -> int:
    endpoints = await session.fetchval("select array_agg(id) from endpoints")
    return await blocks(session, "claim_deliveries", *claim_arguments(endpoints, 300, new_id()), rows=300)


@pytest.mark.own_database
async def test_scan_reads_only_the_queue_of_an_endpoint_with_nothing_due(harness: Harness) -> None:
    async with harness.database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, 500)
        await bulk.enqueue(connection, 1000, endpoints)
        await connection.execute("update deliveries set due_at = now() + interval '1 hour'")
        await connection.execute("vacuum analyze deliveries")
        await connection.execute(statements.text("scan_queue"), FIRST_ENDPOINT, 512, True, 2.0)  # Warm the caches.
        read = await blocks(connection, "scan_queue", FIRST_ENDPOINT, 512, True, 2.0, rows=500)
    assert read < 500 * 4


@pytest.mark.own_database
@pytest.mark.parametrize("delivered_rows", [4_000, pytest.param(20_000, marks=pytest.mark.slow)])
async def test_narrow_claim_cost_ignores_unvacuumed_deliveries(
    pinned_session: asyncpg.Connection, delivered_rows: int
) -> None:
    """A wide scan reads all of the dead rows."""
    wide = await blocks(pinned_session, "scan_queue", FIRST_ENDPOINT, 512, True, 2.0, rows=10)
    first_pending = await pinned_session.fetchval("select min(due_at) from deliveries where status = 'pending'")
    await pinned_session.execute("update endpoint_state set looked_from = $1", first_pending)
    narrow = await blocks(pinned_session, "scan_queue_narrowly", FIRST_ENDPOINT, 512, True, rows=10)
    assert narrow < 10 * 25
    assert wide - narrow > delivered_rows / 8
    assert await claim_blocks(pinned_session) < 300 * 25


@pytest.mark.own_database
@pytest.mark.slow
async def test_claim_cost_ignores_old_endpoint_state_versions(
    pinned_session: asyncpg.Connection,
) -> None:
    """Each claim leaves a row version that cannot be vacuumed. This simulates two minutes at a few hundred claims per
    second.
    """
    first_pending = await pinned_session.fetchval("select min(due_at) from deliveries where status = 'pending'")
    await pinned_session.execute("update endpoint_state set looked_from = $1", first_pending)
    few = await claim_blocks(pinned_session)
    await pinned_session.execute(
        "do $$ begin for version in 1..3000 loop"
        " update endpoint_state set tokens = version, looked_from = looked_from,"
        " claimed_second = claimed_second(claimed_second, now() + version / 25 * interval '1 second'); commit;"
        " end loop; end $$"
    )
    await pinned_session.execute("update endpoint_state set looked_from = $1", first_pending)
    assert await pinned_session.fetchval("select pg_relation_size('endpoint_state') / 8192") > 300
    assert await claim_blocks(pinned_session) - few < 500


async def test_scan_start_allows_for_late_commits(harness: Harness) -> None:
    """Rows that have long been due are all committed, but a recent row may have an uncommitted predecessor."""
    old, new = await harness.add_endpoints(2)
    await harness.enqueue(3, old, new)
    await harness.sql("update deliveries set due_at = now() - interval '1 hour' where endpoint_id = $1", old)
    assert len((await harness.claim()).deliveries) == 6
    scan_start = "select looked_from from endpoint_state where endpoint_id = $1"
    assert await harness.value(scan_start, old) == await harness.value(
        "select max(due_at) from deliveries where endpoint_id = $1", old
    )
    first = await harness.value("select min(due_at) from deliveries where endpoint_id = $1", new)
    assert await harness.value(scan_start, new) == first - timedelta(seconds=1)


SET_IN_FLIGHT = (
    "update deliveries set status = 'in_flight', lease_token = gen_random_uuid(), lease_until = now(),"
    " claimed_at = now(), acked_at = null"
)
SET_DELIVERED = "update deliveries set status = 'delivered', lease_token = null, lease_until = null, acked_at = now()"


@pytest.mark.own_database
@pytest.mark.slow
async def test_is_full_cost_ignores_finished_deliveries(
    pinned_session: asyncpg.Connection,
) -> None:
    endpoint = await pinned_session.fetchval("select endpoint_id from deliveries order by due_at limit 1")
    await pinned_session.execute(f"{SET_IN_FLIGHT} where endpoint_id = $1 and status = 'delivered'", endpoint)
    await pinned_session.execute(f"{SET_DELIVERED} where endpoint_id = $1 and status = 'in_flight'", endpoint)
    newest = await pinned_session.fetchval(
        "select id from deliveries where endpoint_id = $1 order by id desc limit 1", endpoint
    )
    await pinned_session.execute(f"{SET_IN_FLIGHT} where id = $1", newest)
    await pinned_session.execute("update endpoint_state set full_at = now()")
    query = "select is_full(s) from endpoint_state s where s.endpoint_id = $1"
    assert await pinned_session.fetchval(query, endpoint)
    top = json.loads(await pinned_session.fetchval(f"explain (analyze, buffers, format json) {query}", endpoint))[0][
        "Plan"
    ]
    assert top["Shared Hit Blocks"] + top["Shared Read Blocks"] < 50
