"""Reading the recent attempts that describe an endpoint's health."""

import os
from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.db import statements
from relay.store.dead_letters.redrive import RedriveStore
from relay.store.endpoints.health import DETAIL_SAMPLE_SIZE, LIST_SAMPLE_SIZE, EndpointHealthReader
from tests.store.dead_letters.redriving import redrive_receipt
from tests.store.harness import TENANT, Harness, attempt
from tests.store.states import BLOCKING_SQL

MANY = DETAIL_SAMPLE_SIZE + 10


async def attempted_receipts(world: Harness, endpoint: UUID) -> tuple[list[UUID], list[UUID]]:
    """Return the receipt ids of recent attempts, newest first, from the list view and the detail view."""
    health = EndpointHealthReader(world.database)
    (listed,) = await health.get_many(TENANT, [endpoint])
    detail = await health.get(TENANT, endpoint)
    assert detail is not None
    return [each.receipt_id for each in listed.attempts], [each.receipt_id for each in detail.attempts]


async def attempt_all_due(world: Harness, transition: DeliveryTransition, *, delay: float = 0.0) -> None:
    """Claim every due delivery and record the given transition."""
    dead = DeadReason.EXHAUSTED if transition is DeliveryTransition.DEAD_LETTER else None
    claimed = (await world.claim(batch=MANY)).deliveries
    await world.record(*(attempt(each, transition, dead=dead, delay=delay) for each in claimed))


async def redrive(world: Harness, receipt: UUID) -> None:
    await redrive_receipt(RedriveStore(world.database, entropy=os.urandom, key_retention_seconds=60.0), receipt)


@pytest.mark.parametrize("limit", BLOCKING_SQL)
async def test_failure_is_found_behind_large_unattempted_backlog(harness: Harness, limit: str) -> None:
    endpoint = await harness.add_endpoint()
    failed = await harness.enqueue(1, endpoint)
    await attempt_all_due(harness, DeliveryTransition.RETRY)
    await harness.sql(BLOCKING_SQL[limit])
    await harness.sql("update endpoint_state set outage_since = now()")  # Otherwise, a new event is an early probe.
    await harness.enqueue(MANY, endpoint)
    assert not (await harness.claim()).deliveries
    assert await attempted_receipts(harness, endpoint) == (failed, failed)


async def test_success_is_found_behind_canceled_deliveries(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    sent = await harness.enqueue(1, endpoint)
    await attempt_all_due(harness, DeliveryTransition.ACK)
    await harness.enqueue(MANY, endpoint)
    await harness.sql("select cancel_deliveries(array(select id from deliveries), null)")
    assert await attempted_receipts(harness, endpoint) == (sent, sent)


async def test_scheduled_old_event_has_latest_attempt(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    (old,) = await harness.enqueue(1, endpoint)
    await harness.sql("update deliveries set due_at = now() + interval '1 day'")
    await harness.enqueue(MANY, endpoint)
    await attempt_all_due(harness, DeliveryTransition.ACK)
    await harness.sql("update deliveries set due_at = now() where status = 'pending'")
    await attempt_all_due(harness, DeliveryTransition.ACK)
    await harness.sql("update deliveries set success_at = success_at + interval '1 minute' where receipt_id = $1", old)
    assert [each[0] for each in await attempted_receipts(harness, endpoint)] == [old, old]


async def test_failure_of_pending_redriven_delivery_is_found(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    failed = await harness.enqueue(1, endpoint)
    await attempt_all_due(harness, DeliveryTransition.DEAD_LETTER)
    await redrive(harness, failed[0])
    await harness.enqueue(MANY, endpoint)
    assert await attempted_receipts(harness, endpoint) == (failed, failed)


@pytest.mark.parametrize(
    "transition", [DeliveryTransition.ACK, DeliveryTransition.RETRY, DeliveryTransition.DEAD_LETTER]
)
async def test_redriven_old_event_has_latest_attempt(harness: Harness, transition: DeliveryTransition) -> None:
    endpoint = await harness.add_endpoint()
    (old,) = await harness.enqueue(1, endpoint)
    await attempt_all_due(harness, DeliveryTransition.DEAD_LETTER)
    await harness.enqueue(MANY, endpoint)
    await attempt_all_due(harness, transition, delay=600.0)
    await redrive(harness, old)
    await attempt_all_due(harness, transition)
    assert [each[0] for each in await attempted_receipts(harness, endpoint)] == [old, old]


async def test_each_attempt_of_delivered_event_is_listed_once(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    receipts = await harness.enqueue(1, endpoint)
    await attempt_all_due(harness, DeliveryTransition.RETRY)
    await attempt_all_due(harness, DeliveryTransition.ACK)
    assert await attempted_receipts(harness, endpoint) == (receipts * 2, receipts * 2)


async def test_deferrals_do_not_displace_attempts_in_list(harness: Harness) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(LIST_SAMPLE_SIZE, endpoint)
    await attempt_all_due(harness, DeliveryTransition.ACK)
    await harness.sql(
        "insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class, reason)"
        " select id, now(), id, 0, 0, 'deferred', 'rate_limit' from deliveries"
    )
    (listed,) = await EndpointHealthReader(harness.database).get_many(TENANT, [endpoint])
    assert [each.outcome_class for each in listed.attempts] == [OutcomeClass.SUCCESS] * LIST_SAMPLE_SIZE


@pytest.mark.own_database
async def test_query_skips_future_partitions(harness: Harness) -> None:
    """Partitions exist two weeks ahead. Scanning them all would make a page of endpoints five times as expensive."""
    endpoints = await harness.add_endpoints(1)
    async with harness.database.connection() as connection:
        rows = await connection.fetch(
            f"explain {statements.text('recent_attempts')}", TENANT, endpoints, 20, 20, 86_400.0, True
        )
    plan = "\n".join(row[0] for row in rows)
    days = [datetime.now(UTC).date() + timedelta(days=ahead) for ahead in range(15)]
    partitions = {f"delivery_attempts_{day:%Y%m%d}" for day in days}
    existing = {row["relname"] for row in await harness.sql("select relname from pg_class where relkind = 'r'")}
    assert len(partitions & existing) > 10
    assert f"delivery_attempts_{days[0]:%Y%m%d}" in plan
    assert [
        name for name in sorted(partitions - {f"delivery_attempts_{day:%Y%m%d}" for day in days[:2]}) if name in plan
    ] == []
