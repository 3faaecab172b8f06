"""Queue counts and ages, as measured by the holder of the reporting lock."""

import json
import math
from dataclasses import replace
from datetime import UTC, datetime
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.endpoints.config import EndpointConfig, EndpointState
from relay.domain.telemetry.maintenance import DayTable, QueueMeasured
from relay.store.db import statements
from relay.store.maintenance.health import HealthStore
from relay.store.queue.scans import FIRST_ENDPOINT
from tests.store import bulk
from tests.store.harness import TENANT, Harness, attempt, event, new_id


async def measure(health: HealthStore) -> QueueMeasured:
    async with health.reporting() as reporting:
        assert reporting is not None
        return await reporting.measure()


async def test_empty_queue_measures_as_empty(health: HealthStore) -> None:
    measured = await measure(health)
    assert math.isnan(measured.oldest_pending_age)
    assert replace(measured, oldest_pending_age=0.0) == QueueMeasured(
        pending=0,
        in_flight=0,
        dead=0,
        oldest_pending_age=0.0,
        oldest_open_receipt_age=0.0,
        dead_by_consumer=(),
        open_breakers=(),
        default_partition_rows=0,
        journal_default_partition_rows=0,
        days_ahead=((DayTable.JOURNAL, 14), (DayTable.ATTEMPTS, 14)),
    )


async def test_counts_by_status_and_dead_letters_by_endpoint(harness: Harness, health: HealthStore) -> None:
    config = EndpointConfig(name="", url="http://127.0.0.1/", max_in_flight=100)
    endpoints = [await harness.add_endpoint(replace(config, name=name)) for name in ("ledger", "audit", "quiet")]
    await harness.enqueue(4, *endpoints)
    claimed = (await harness.claim(batch=9)).deliveries
    by_endpoint = {endpoint: [each for each in claimed if each.endpoint_id == endpoint] for endpoint in endpoints}
    await harness.record(
        *(
            attempt(each, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED)
            for each in by_endpoint[endpoints[0]][:2]
        ),
        attempt(by_endpoint[endpoints[1]][0], DeliveryTransition.DEAD_LETTER, dead=DeadReason.REFUSED),
        attempt(by_endpoint[endpoints[2]][0]),
    )
    measured = await measure(health)
    assert (measured.pending, measured.in_flight, measured.dead) == (3, 5, 3)
    assert measured.dead_by_consumer == (("audit", 1), ("ledger", 2))


async def test_oldest_pending_age_is_from_earliest_due_delivery(harness: Harness, health: HealthStore) -> None:
    endpoints = await harness.add_endpoints(3)
    await harness.enqueue(2, *endpoints)
    await harness.sql("update deliveries set due_at = now() - interval '10 seconds'")
    due = "update deliveries set due_at = now() - $2 * interval '1 second' where endpoint_id = $1"
    await harness.sql(due, endpoints[1], 75.0)
    assert 75 <= (await measure(health)).oldest_pending_age < 105


async def test_future_delivery_has_no_lag(harness: Harness, health: HealthStore) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.sql("update deliveries set due_at = now() + interval '1 hour'")
    assert (await measure(health)).oldest_pending_age == 0.0


@pytest.mark.parametrize("state", [EndpointState.PAUSED, EndpointState.DISABLED])
async def test_inactive_endpoint_has_no_lag(harness: Harness, health: HealthStore, state: EndpointState) -> None:
    endpoint = await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    await harness.sql("update deliveries set due_at = now() - interval '1 hour'")
    await harness.endpoints.set_state(TENANT, endpoint, state)
    assert (await measure(health)).oldest_pending_age == 0.0


async def test_lag_starts_when_hold_ends(harness: Harness, health: HealthStore) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.sql("update deliveries set due_at = now() - interval '1 hour'")
    await harness.sql("update endpoint_state set held_until = now() - interval '20 seconds'")
    assert 20 <= (await measure(health)).oldest_pending_age < 50


async def append_aged(world: Harness, seconds_ago: float, endpoint: UUID) -> UUID:
    """Append an event that is `seconds_ago` old by every clock, and return its delivery id."""
    new_event = event(to=(endpoint,), receipt=new_id(unix_ms=(new_id().int >> 80) - round(1000 * seconds_ago)))
    await world.append(new_event)
    await world.sql(
        "update journal set committed_at = now() - $2 * interval '1 second' where receipt_id = $1",
        new_event.envelope.receipt_id,
        seconds_ago,
    )
    return new_event.fan_out[0][0]


async def test_oldest_open_receipt_has_outstanding_delivery(harness: Harness, health: HealthStore) -> None:
    endpoint = await harness.add_endpoint()
    oldest, middle, _ = [await append_aged(harness, age, endpoint) for age in (500, 300, 100)]
    dead_letter_sql = "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() where id = $1"
    assert 500 <= (await measure(health)).oldest_open_receipt_age < 530
    await harness.sql(dead_letter_sql, oldest)
    assert 300 <= (await measure(health)).oldest_open_receipt_age < 330
    await harness.sql("update deliveries set status = 'delivered', acked_at = now() where id = $1", middle)
    assert 100 <= (await measure(health)).oldest_open_receipt_age < 130


@pytest.mark.parametrize("state", [EndpointState.PAUSED, EndpointState.DISABLED])
async def test_oldest_open_age_ignores_inactive_endpoints(
    harness: Harness, health: HealthStore, state: EndpointState
) -> None:
    blocked, open_endpoint = await harness.add_endpoints(2)
    await append_aged(harness, 500, blocked)
    await append_aged(harness, 100, open_endpoint)
    await harness.endpoints.set_state(TENANT, blocked, state)
    assert 100 <= (await measure(health)).oldest_open_receipt_age < 130


@pytest.mark.parametrize("ahead", [3600, -3600])
async def test_gateway_clock_skew_does_not_affect_age(harness: Harness, health: HealthStore, ahead: int) -> None:
    endpoint = await harness.add_endpoint()
    await harness.append(event(to=(endpoint,), receipt=new_id(unix_ms=(new_id().int >> 80) + 1000 * ahead)))
    assert 0 < (await measure(health)).oldest_open_receipt_age < 30


async def test_delivery_awaiting_ack_counts_as_open(harness: Harness, health: HealthStore) -> None:
    await append_aged(harness, 200, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RECEIVE))
    assert 200 <= (await measure(health)).oldest_open_receipt_age < 230


async def add_retrying_delivery(world: Harness, seconds_ago: float, retry: str | None = None) -> None:
    """Add a 500-second-old event whose delivery was first attempted `seconds_ago` and awaits a retry.

    Its endpoint has accepted nothing.
    """
    endpoint = await world.add_endpoint()
    await append_aged(world, 500, endpoint)
    await world.record(attempt(await world.claim_one(), DeliveryTransition.RETRY, delay=1.0))
    await world.sql(
        "update deliveries set generation_started_at = now() - $1::float8 * interval '1 second'", seconds_ago
    )
    await world.sql("update endpoint_state set answered_at = null, last_success_at = null")
    await world.sql("update endpoints set retry = $1::text::jsonb", retry)


@pytest.mark.parametrize(
    ("seconds_ago", "retry", "counts"),
    [
        (1700.0, None, True),
        (1900.0, None, False),
        (1900.0, '{"window_seconds": 3600}', True),
        (1700.0, '{"window_seconds": 600}', False),
        (1900.0, '{"preset": "patient"}', True),
        (1900.0, '{"max_attempts": 3}', False),
    ],
)
async def test_oldest_open_age_ignores_deliveries_past_retry_window(
    harness: Harness, health: HealthStore, seconds_ago: float, retry: str | None, counts: bool
) -> None:
    """Such a delivery is waiting for its endpoint, which the breaker and lag gauges already show."""
    await add_retrying_delivery(harness, seconds_ago, retry)
    assert ((await measure(health)).oldest_open_receipt_age > 0) == counts


async def test_late_retry_counts_while_its_endpoint_accepts_other_events(harness: Harness, health: HealthStore) -> None:
    await add_retrying_delivery(harness, 1900.0)
    await harness.sql("update endpoint_state set last_success_at = now()")
    assert (await measure(health)).oldest_open_receipt_age > 0


async def test_delivery_past_retry_window_does_not_hide_newer_ones(harness: Harness, health: HealthStore) -> None:
    await add_retrying_delivery(harness, 1900.0)
    endpoint = await harness.value("select id from endpoints")
    await append_aged(harness, 300, endpoint)
    assert 300 <= (await measure(health)).oldest_open_receipt_age < 330


async def test_oldest_open_age_ignores_overdue_acks(harness: Harness, health: HealthStore) -> None:
    await append_aged(harness, 500, await harness.add_endpoint())
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RECEIVE))
    assert 500 <= (await measure(health)).oldest_open_receipt_age < 530
    await harness.sql("update deliveries set received_at = now() - interval '301 seconds'")
    assert (await measure(health)).oldest_open_receipt_age == 0.0


async def test_attempts_in_default_partition_are_counted(harness: Harness, health: HealthStore) -> None:
    await harness.enqueue(1, await harness.add_endpoint())
    long_ago = (await harness.claim_one())._replace(claimed_at=datetime(2001, 9, 9, tzinfo=UTC))
    await harness.record(attempt(long_ago, DeliveryTransition.RETRY))
    assert (await measure(health)).default_partition_rows == 1


async def test_events_in_default_partition_are_counted(harness: Harness, health: HealthStore) -> None:
    endpoint = await harness.add_endpoint()
    week_ago_ms = (new_id().int >> 80) - 7 * 86_400_000
    await harness.append(event(to=(endpoint,), receipt=new_id(unix_ms=week_ago_ms)))
    assert (await measure(health)).journal_default_partition_rows == 1


async def test_expired_lease_is_counted_until_reaped(harness: Harness, health: HealthStore) -> None:
    await harness.enqueue(3, await harness.add_endpoint())
    await harness.claim(batch=3)
    assert (await measure(health)).leases_expired == 0
    await harness.sql("update deliveries set lease_until = now() - interval '1 second'")
    assert (await measure(health)).leases_expired == 3
    await harness.queue.reap(batch=10)
    assert (await measure(health)).leases_expired == 0


PERIODIC_STATEMENTS = {
    "measure_queue": (1800.0, 3600.0, 300.0),
    "measure_lag": (FIRST_ENDPOINT, 20_000),
    "measure_backlogs": (20, 100, 10.0),
    "dead_letter_removed": (500, FIRST_ENDPOINT),
}


@pytest.mark.own_database
async def test_periodic_statements_skip_idle_endpoints(harness: Harness) -> None:
    """Scanning a million idle endpoints would take seconds on every five-second run."""
    async with harness.database.connection() as connection:
        idle = await bulk.add_endpoints(connection, 3_000)
        await bulk.enqueue(connection, 20, idle[:10])
        await connection.execute("update endpoints set removed_at = now() where id = any ($1::uuid[])", idle[:2])
        await bulk.analyze(connection)
        for statement, arguments in PERIODIC_STATEMENTS.items():
            plan_json = await connection.fetchval(
                f"explain (analyze, buffers, format json) {statements.text(statement)}", *arguments
            )
            top = json.loads(plan_json)[0]["Plan"]
            assert top["Shared Hit Blocks"] + top["Shared Read Blocks"] < 1_000, statement


@pytest.mark.parametrize(
    "rows", [1_000, pytest.param(20_500, marks=pytest.mark.slow)], ids=["few", "above the scan limit"]
)
@pytest.mark.own_database
async def test_oldest_open_receipt_is_found_among_many_in_flight(harness: Harness, rows: int) -> None:
    async with harness.database.connection() as connection:
        await bulk.enqueue(connection, rows, await bulk.add_endpoints(connection, 3))
        await connection.execute(
            "update deliveries set status = 'in_flight', lease_token = id, lease_until = now() + interval '1 hour',"
            " claimed_at = now()"
        )
        oldest = await connection.fetchval("select id from deliveries order by id limit 1")
        await connection.execute(
            "update journal set committed_at = now() - interval '77 seconds'"
            " where receipt_id = (select receipt_id from deliveries where id = $1)",
            oldest,
        )
    measured = await measure(HealthStore(harness.database))
    assert measured.in_flight == rows
    assert measured.oldest_open_receipt_age == pytest.approx(77.0, abs=20.0)


async def test_lag_is_sampled_in_batches_of_endpoints(harness: Harness) -> None:
    """The most overdue delivery is on the third of five endpoints. The second endpoint is paused."""
    endpoints = await harness.add_endpoints(5)
    await harness.enqueue(1, *endpoints)
    await harness.sql(
        "update deliveries set due_at = now() - interval '50 seconds' where endpoint_id = $1", endpoints[2]
    )
    await harness.sql(
        "update deliveries set due_at = now() - interval '90 seconds' where endpoint_id = $1", endpoints[1]
    )
    await harness.endpoints.set_state(TENANT, endpoints[1], EndpointState.PAUSED)
    health = HealthStore(harness.database, lag_scan_size=2)

    first = await health.sample_lag()
    assert first.resume_after == endpoints[1]
    second = await health.sample_lag(endpoints[1])
    assert second.resume_after == endpoints[3]
    last = await health.sample_lag(endpoints[3])

    assert last.resume_after is None
    assert [round((each.late or 0.0) / 50) for each in (first, second, last)] == [0, 1, 0]
    assert (await measure(health)).oldest_pending_age == pytest.approx(50.0, abs=20.0)
