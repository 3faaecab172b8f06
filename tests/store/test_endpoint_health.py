"""Reading the recent attempts that describe an endpoint's health."""

from __future__ import annotations

import os
from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.db import statements
from relay.store.dead_letters.redrive import Redrives
from relay.store.endpoints.health import MOST_IN_DETAIL, MOST_IN_LIST, EndpointsHealth
from tests.store.reuse import own_database, reuse_database
from tests.store.test_redrive import redrive_receipt
from tests.store.world import TENANT, World, attempt

pytestmark = reuse_database

MANY = MOST_IN_DETAIL + 10

CLOSINGS = {
    "breaker": "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'",
    "pause": "update endpoints set status = 'paused'",
    "rate limit": "with slow as (update endpoints set rate_per_second = 0.001)"
    " update endpoint_state set tokens = 0, tokens_at = now()",
}


async def tried(world: World, endpoint: UUID) -> tuple[list[UUID], list[UUID]]:
    """Return the receipt ids of recent attempts, newest first, from the list view and the detail view."""
    health = EndpointsHealth(world.database)
    (listed,) = await health.of_each(TENANT, [endpoint])
    detail = await health.of(TENANT, endpoint)
    assert detail is not None
    return [each.receipt_id for each in listed.attempts], [each.receipt_id for each in detail.attempts]


async def settle(world: World, move: DeliveryMove, *, delay: float = 0.0) -> None:
    """Claim every due delivery and record the given transition."""
    dead = DeadReason.EXHAUSTED if move is DeliveryMove.BURY else None
    claimed = (await world.claim(batch=MANY)).deliveries
    await world.record(*(attempt(each, move, dead=dead, delay=delay) for each in claimed))


async def redrive(world: World, receipt: UUID) -> None:
    await redrive_receipt(Redrives(world.database, entropy=os.urandom, key_retention_seconds=60.0), receipt)


@pytest.mark.parametrize("gate", CLOSINGS)
async def test_a_failure_is_found_however_much_waits_untried_behind_a_gate(world: World, gate: str) -> None:
    endpoint = await world.add_endpoint()
    failed = await world.owe(1, endpoint)
    await settle(world, DeliveryMove.RETRY)
    await world.sql(CLOSINGS[gate])
    await world.owe(MANY, endpoint)
    assert not (await world.claim()).deliveries
    assert await tried(world, endpoint) == (failed, failed)


async def test_the_failure_of_what_was_redriven_and_waits_is_found(world: World) -> None:
    endpoint = await world.add_endpoint()
    failed = await world.owe(1, endpoint)
    await settle(world, DeliveryMove.BURY)
    await redrive(world, failed[0])
    await world.owe(MANY, endpoint)
    assert await tried(world, endpoint) == (failed, failed)


@pytest.mark.parametrize("move", [DeliveryMove.ACK, DeliveryMove.RETRY, DeliveryMove.BURY])
async def test_an_old_event_that_is_sent_again_has_the_last_attempt(world: World, move: DeliveryMove) -> None:
    endpoint = await world.add_endpoint()
    (old,) = await world.owe(1, endpoint)
    await settle(world, DeliveryMove.BURY)
    await world.owe(MANY, endpoint)
    await settle(world, move, delay=600.0)
    await redrive(world, old)
    await settle(world, move)
    assert [each[0] for each in await tried(world, endpoint)] == [old, old]


async def test_each_attempt_of_what_arrived_at_last_is_found_once(world: World) -> None:
    endpoint = await world.add_endpoint()
    receipts = await world.owe(1, endpoint)
    await settle(world, DeliveryMove.RETRY)
    await settle(world, DeliveryMove.ACK)
    assert await tried(world, endpoint) == (receipts * 2, receipts * 2)


async def test_waits_at_a_gate_take_no_room_from_the_attempts_of_the_list(world: World) -> None:
    endpoint = await world.add_endpoint()
    await world.owe(MOST_IN_LIST, endpoint)
    await settle(world, DeliveryMove.ACK)
    await world.sql(
        "insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, reason)"
        " select id, now(), id, 0, 0, 'deferred', 'rate_limit' from deliveries"
    )
    (listed,) = await EndpointsHealth(world.database).of_each(TENANT, [endpoint])
    assert [each.outcome_class for each in listed.attempts] == [OutcomeClass.SUCCESS] * MOST_IN_LIST


@own_database
async def test_attempts_are_not_looked_for_in_days_to_come(world: World) -> None:
    """Partitions exist two weeks ahead. Scanning them all would make a page of endpoints five times as expensive."""
    endpoints = await world.add_endpoints(1)
    async with world.database.connection() as connection:
        rows = await connection.fetch(
            f"explain {statements.text('recent_attempts')}", TENANT, endpoints, 20, 20, 86_400.0, True
        )
    plan = "\n".join(row[0] for row in rows)
    days = [datetime.now(UTC).date() + timedelta(days=ahead) for ahead in range(15)]
    partitions = {f"delivery_attempts_{day:%Y%m%d}" for day in days}
    there = {row["relname"] for row in await world.sql("select relname from pg_class where relkind = 'r'")}
    assert len(partitions & there) > 10
    assert f"delivery_attempts_{days[0]:%Y%m%d}" in plan
    assert [
        name for name in sorted(partitions - {f"delivery_attempts_{day:%Y%m%d}" for day in days[:2]}) if name in plan
    ] == []
