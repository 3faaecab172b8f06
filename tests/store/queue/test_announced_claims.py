"""Claiming for the endpoints of deliveries that a broker announced, and which deliveries are left over."""

import json
from types import SimpleNamespace
from typing import Any
from uuid import UUID

import pytest

from relay.domain.delivery.outcome import DeferralReason, OutcomeClass
from relay.domain.endpoints.config import EndpointConfig
from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.queue.limits import ClaimAllowance
from tests.store import bulk
from tests.store.harness import UNLIMITED, Harness, count_by_endpoint, new_id


async def pending(world: Harness, *endpoints: UUID) -> list[UUID]:
    """Return the pending deliveries of these endpoints, earliest due first."""
    rows = await world.sql(
        "select id from deliveries where status = 'pending' and endpoint_id = any ($1) order by due_at, id", endpoints
    )
    return [row[0] for row in rows]


async def claim_announced(world: Harness, announced: list[UUID], *, batch: int = 100, busy=None) -> SimpleNamespace:
    due = await world.queue.scans.locate(announced)
    claim = await world.queue.claims.claim(
        list(due), batch=batch, token=new_id(), lease_seconds=60.0, allowance=ClaimAllowance(busy=busy or {})
    )
    return SimpleNamespace(deliveries=claim.deliveries, left_over=claim.left_over(due))


async def claimed_ids(world: Harness, announced: list[UUID], **options: Any) -> set[UUID]:
    """Claim the announced deliveries and return the ids that were claimed."""
    return {each.id for each in (await claim_announced(world, announced, **options)).deliveries}


async def test_claim_visits_only_announced_endpoints(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(3)
    await harness.enqueue(5, *endpoints)
    announced = [each for endpoint in endpoints[:2] for each in await pending(harness, endpoint)]
    assert await claimed_ids(harness, announced) == set(announced)


async def test_empty_announcement_claims_nothing(harness: Harness) -> None:
    await harness.enqueue(2, *await harness.add_endpoints(1))
    assert await claimed_ids(harness, []) == set()


async def test_duplicate_announcement_is_claimed_once(harness: Harness) -> None:
    """PostgreSQL arbitrates the claim, so duplicate ids do not cause duplicate sends."""
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(3, endpoint)
    announced = await pending(harness, endpoint)
    assert await claimed_ids(harness, announced + announced) == set(announced)
    assert await claimed_ids(harness, announced) == set()


async def test_already_claimed_delivery_is_not_left_over(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    announced = await pending(harness, endpoint)
    await harness.claim()
    again = await claim_announced(harness, [*announced, new_id()])
    assert (again.deliveries, again.left_over) == ([], {})


async def test_announced_delivery_is_not_claimed_before_due(harness: Harness) -> None:
    """A delayed delivery waits in PostgreSQL even if the broker still holds an entry for it."""
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    announced = await pending(harness, endpoint)
    await harness.sql("update deliveries set due_at = now() + interval '2 hours'")
    claim = await claim_announced(harness, announced)
    assert (claim.deliveries, claim.left_over) == ([], {})


async def test_deliveries_beyond_concurrency_limit_are_left_over(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1, max_in_flight=5)
    await harness.enqueue(6, endpoint)
    announced = await pending(harness, endpoint)
    claim = await claim_announced(harness, announced, busy={endpoint: 3})
    assert len(claim.deliveries) == 2
    assert claim.left_over == dict.fromkeys(await pending(harness, endpoint), endpoint)


async def test_deliveries_beyond_rate_limit_are_left_over(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(
        EndpointConfig(name="slow", url=UNLIMITED.url, rate_per_second=0.001, burst=2)
    )
    await harness.enqueue(3, endpoint)
    announced = await pending(harness, endpoint)
    first = await claim_announced(harness, announced)
    again = await claim_announced(harness, list(first.left_over))
    assert (len(first.deliveries), again.deliveries, list(again.left_over)) == (2, [], await pending(harness, endpoint))


async def test_deliveries_beyond_the_batch_are_left_over(harness: Harness) -> None:
    endpoints = await harness.add_endpoints(70)
    await harness.enqueue(1, *endpoints)
    announced = await pending(harness, *endpoints)
    claim = await claim_announced(harness, announced, batch=10)
    assert len(count_by_endpoint(claim.deliveries)) == 10
    assert set(claim.left_over) == set(announced) - {each.id for each in claim.deliveries}


@pytest.mark.parametrize(
    "block_sql",
    [
        "update endpoints set status = 'paused'",
        "update endpoint_state set held_until = now() + interval '1 minute', held_reason = 'retry_after'",
        "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 minute'",
        "update endpoints set removed_at = now()",
    ],
    ids=["paused", "held", "breaker", "removed"],
)
async def test_blocked_endpoint_has_no_claims_and_no_leftovers(harness: Harness, block_sql: str) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(2, endpoint)
    await harness.sql(block_sql)
    claim = await claim_announced(harness, await pending(harness, endpoint))
    assert (claim.deliveries, claim.left_over) == ([], {})


async def test_one_announced_delivery_probes_after_cooldown(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(3, endpoint)
    await harness.sql("update endpoint_state set breaker = 'open', cooldown_until = now() - interval '1 second'")
    claim = await claim_announced(harness, (await pending(harness, endpoint))[1:])
    state = (await harness.sql("select breaker::text, probe_token from endpoint_state"))[0]
    assert len(claim.deliveries) == 1
    assert tuple(state) == ("half_open", claim.deliveries[0].lease_token)


async def test_claim_by_ids_records_deferral(harness: Harness) -> None:
    (endpoint,) = await harness.add_endpoints(1)
    await harness.enqueue(1, endpoint)
    announced = await pending(harness, endpoint)
    hold = "update endpoint_state set held_until = now() + $1 * interval '1 second', held_reason = 'retry_after'"
    await harness.sql(hold, 60.0)
    assert [reason for _, reason in (await harness.claim()).newly_blocked] == [DeferralReason.RETRY_AFTER]
    await harness.sql("update endpoint_state set found_closed_at = found_closed_at - interval '5 seconds'")
    await harness.sql("update deliveries set due_at = due_at - interval '9 seconds'")
    await harness.sql(hold, -1.0)
    claim = await claim_announced(harness, announced)
    classes = await harness.sql("select outcome_class::text from all_attempts")
    assert (len(claim.deliveries), [row[0] for row in classes]) == (1, [OutcomeClass.DEFERRED])


async def test_deliveries_of_locked_endpoint_are_left_over(harness: Harness, database: Database) -> None:
    endpoint, other = await harness.add_endpoints(2)
    await harness.enqueue(1, endpoint, other)
    announced = await pending(harness, endpoint, other)
    async with database.transaction() as connection:
        await connection.execute("select from endpoint_state where endpoint_id = $1 for update", endpoint)
        claim = await claim_announced(harness, announced)
    assert [each.endpoint_id for each in claim.deliveries] == [other]
    assert list(claim.left_over.values()) == [endpoint]


@pytest.mark.own_database
async def test_cost_of_locating_ignores_the_backlog(harness: Harness) -> None:
    async with harness.database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, 1)
        await bulk.enqueue(connection, 4_000, endpoints)
    announced = (await pending(harness, *endpoints))[-5:]
    explained = f"explain (analyze, buffers, format json) {statements.text('locate_deliveries')}"
    top = json.loads(await harness.value(explained, announced))[0]["Plan"]
    assert top["Actual Rows"] == 1
    assert top["Shared Hit Blocks"] + top["Shared Read Blocks"] < 5 * 6
