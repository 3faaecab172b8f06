"""Per-endpoint limits in the claim: rate limits, circuit breakers, holds, and the deferrals that they record."""

import asyncio
import random
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from uuid import UUID

import pytest

from relay.domain.delivery.attempt_effects import BreakerSignal
from relay.domain.delivery.backoff import DEFAULT
from relay.domain.delivery.breaker_policy import BreakerPolicy
from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import DeferralReason, EndpointFeedback
from relay.domain.endpoints.config import EndpointState
from relay.store.db.database import Database
from relay.store.endpoints.destinations import Destinations
from relay.store.maintenance.health import HealthStore
from relay.store.queue.deliveries import Queue
from relay.store.queue.limits import UNBOUNDED, ClaimAllowance, QueueLimits
from relay.store.queue.outcomes import BreakerTransition
from tests.store.harness import (
    GONE,
    TENANT,
    UNLIMITED,
    Harness,
    allowance_for,
    attempt,
    count_by_endpoint,
    new_id,
    throttled_for,
)
from tests.store.queue.backlogs import add_endpoint_with_backlog, advance_time, deferrals
from tests.support.claiming import claim_due, seconds_to_next_due
from tests.support.models.circuit_breaker import Breaker, BreakerObservation, observe
from tests.support.models.token_bucket import TokenBucket

FAILED = EndpointFeedback(responded=False)
RESPONDED = EndpointFeedback(responded=True)
SIGNALS = {True: BreakerSignal.RESPONDED, False: BreakerSignal.FAILED, None: BreakerSignal.INCONCLUSIVE}
POLICY = BreakerPolicy()


async def fail(world: Harness, *claimed: ClaimedDelivery) -> tuple[BreakerTransition, ...]:
    """Record failed attempts that are due again immediately, and return the breaker transitions."""
    return (
        await world.record(*(attempt(each, DeliveryTransition.RETRY, feedback=FAILED) for each in claimed))
    ).breakers


async def breaker(world: Harness) -> tuple[str, int, int]:
    """Return the breaker state, failure count and trip count of the only endpoint."""
    return tuple((await world.sql("select breaker::text, failures, trips from endpoint_state"))[0])


async def trip_breaker(world: Harness, *, backlog: int = 20) -> UUID:
    """Create an endpoint whose circuit breaker has just opened."""
    endpoint = await add_endpoint_with_backlog(world, backlog=backlog)
    assert await fail(world, *(await world.claim(batch=5)).deliveries) == (
        BreakerTransition(endpoint, BreakerState.OPEN, 1, 30.0),
    )
    return endpoint


# Rate limit.


async def test_burst_is_claimed_at_once_then_rate_applies(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, rate=5, burst=5, backlog=50)
    assert len((await frozen.claim()).deliveries) == 5
    assert (await frozen.claim()).deliveries == []
    await advance_time(frozen, 1.0)
    assert len((await frozen.claim()).deliveries) == 5
    await advance_time(frozen, 60.0)
    assert len((await frozen.claim()).deliveries) == 5


async def test_rate_limit_is_shared_by_all_claimers(harness: Harness, database_dsn: str) -> None:
    await add_endpoint_with_backlog(harness, rate=0.001, burst=7, backlog=100)
    workers = [await Database.connect(database_dsn, name=f"worker-{n}", size=1) for n in range(4)]
    try:
        claims = await asyncio.gather(*(Harness.for_database(each).claim() for each in workers for _ in range(5)))
    finally:
        for each in workers:
            await each.close()
    assert sum(len(claim.deliveries) for claim in claims) == 7


async def test_prompt_release_refunds_tokens(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, rate=0.001, burst=5, backlog=50)
    claimed = (await harness.claim()).deliveries
    await harness.queue.release([(each.id, each.lease_token) for each in claimed[:3]])
    assert len((await harness.claim()).deliveries) == 3


async def test_release_after_refill_refunds_nothing(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, rate=5, burst=5, backlog=50)
    claimed = (await frozen.claim()).deliveries
    await advance_time(frozen, 10.0)
    again = (await frozen.claim()).deliveries
    await frozen.queue.release([(each.id, each.lease_token) for each in claimed])
    assert (len(again), (await frozen.claim()).deliveries) == (5, [])


async def test_lowered_burst_applies_to_next_claim(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, rate=0.001, burst=10, backlog=50)
    await harness.sql("update endpoints set burst = 2")
    assert len((await harness.claim()).deliveries) == 2


async def test_sql_token_bucket_matches_domain_model(harness: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(harness, rate=1, burst=1)
    start = datetime(2026, 1, 1, tzinfo=UTC)
    rng = random.Random(7)
    for _ in range(60):
        bucket = TokenBucket(rng.choice([0.1, 3.0, 1e5]), rng.randint(1, 50), rng.uniform(0, 60), rng.uniform(0, 120))
        now = rng.uniform(0, 120)
        await harness.sql(
            "update endpoints set rate_per_second = $2, burst = $3 where id = $1",
            endpoint,
            bucket.rate,
            int(bucket.burst),
        )
        at, timestamp = start + timedelta(seconds=bucket.at), start + timedelta(seconds=now)
        await harness.sql("update endpoint_state set tokens = $1, tokens_at = $2", bucket.tokens, at)
        available = await harness.value(
            "select available_tokens(e, s, $1) from endpoints e join endpoint_state s on s.endpoint_id = e.id",
            timestamp,
        )
        # Timestamps are rounded to microseconds, which matters at high rates.
        assert available == pytest.approx(bucket.available(now), abs=2e-6 * bucket.rate + 1e-9)


@pytest.mark.parametrize(("seconds", "unused"), [(0, 3), (0.5, 3), (1, 1), (2, 8), (60, 8)])
async def test_sql_refund_matches_domain_model(frozen: Harness, seconds: float, unused: int) -> None:
    await add_endpoint_with_backlog(frozen, rate=2, burst=8, backlog=8)
    claimed = (await frozen.claim()).deliveries
    await advance_time(frozen, seconds)

    await frozen.queue.release([(delivery.id, delivery.lease_token) for delivery in claimed[:unused]])

    emptied = TokenBucket(rate=2, burst=8, tokens=0, at=0)
    assert await frozen.value("select tokens from endpoint_state") == emptied.after_refund(seconds, unused, taken_at=0)


async def test_clock_set_back_does_not_block_endpoint(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, rate=5, burst=5, backlog=50)
    await frozen.claim()
    await advance_time(frozen, -3600.0)
    await frozen.sql("update deliveries set due_at = now()")
    assert len((await frozen.claim()).deliveries) == 5
    assert (await frozen.claim()).deliveries == []
    await advance_time(frozen, 1.0)
    assert len((await frozen.claim()).deliveries) == 5


async def test_next_due_is_when_next_token_arrives(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, rate=0.5, burst=3, backlog=10)
    await frozen.claim()
    seconds = await seconds_to_next_due(frozen.queue)
    assert seconds == 2.0


# Circuit breaker.


async def test_five_consecutive_failures_open_breaker(harness: Harness) -> None:
    await trip_breaker(harness)
    assert await breaker(harness) == ("open", 0, 1)
    assert (await harness.claim()).deliveries == []


async def test_response_resets_failure_count(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=20)
    claimed = (await harness.claim(batch=10)).deliveries
    await fail(harness, *claimed[:4])
    await harness.record(attempt(claimed[4], feedback=RESPONDED))
    assert await breaker(harness) == ("closed", 0, 0)
    assert await fail(harness, *claimed[5:9]) == ()


async def test_failures_from_all_processes_count_together(harness: Harness, database_dsn: str) -> None:
    await add_endpoint_with_backlog(harness, backlog=20)
    claimed = (await harness.claim(batch=5)).deliveries
    workers = [await Database.connect(database_dsn, name=f"worker-{n}", size=1) for n in range(5)]
    try:
        transitions = await asyncio.gather(
            *(fail(Harness.for_database(worker), each) for worker, each in zip(workers, claimed, strict=True))
        )
    finally:
        for each in workers:
            await each.close()
    assert sum(len(each) for each in transitions) == 1
    assert await breaker(harness) == ("open", 0, 1)


async def test_failure_recorded_twice_counts_once(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=20)
    claimed = (await harness.claim(batch=4)).deliveries
    await fail(harness, *claimed)
    await fail(harness, *claimed)
    assert await breaker(harness) == ("closed", 4, 0)


async def test_late_failure_does_not_affect_breaker(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=20)
    claimed = (await harness.claim(batch=5, lease=-1.0)).deliveries
    await harness.queue.reap(batch=10)
    assert await fail(harness, *claimed) == ()
    assert await breaker(harness) == ("closed", 0, 0)


async def test_sends_started_before_breaker_opened_are_ignored(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=20)
    stragglers = (await harness.claim(batch=6)).deliveries
    await fail(harness, *(await harness.claim(batch=5)).deliveries)
    await harness.record(attempt(stragglers[0], feedback=RESPONDED))
    await fail(harness, *stragglers[1:])
    assert await breaker(harness) == ("open", 0, 1)


async def test_one_probe_is_claimed_after_cooldown(harness: Harness, database_dsn: str) -> None:
    await trip_breaker(harness)
    await advance_time(harness, 15.0)
    assert (await harness.claim()).deliveries == []
    await advance_time(harness, 15.0)
    workers = [await Database.connect(database_dsn, name=f"worker-{n}", size=1) for n in range(3)]
    try:
        claims = await asyncio.gather(*(Harness.for_database(each).claim() for each in workers))
    finally:
        for each in workers:
            await each.close()
    assert sorted(len(claim.deliveries) for claim in claims) == [0, 0, 1]
    assert (await breaker(harness))[0] == "half_open"


async def test_successful_probe_closes_breaker(harness: Harness) -> None:
    endpoint = await trip_breaker(harness)
    await advance_time(harness, 30.0)
    (probe,) = (await harness.claim()).deliveries
    recorded = await harness.record(attempt(probe, DeliveryTransition.RETRY, feedback=RESPONDED))
    assert recorded.breakers == (BreakerTransition(endpoint, BreakerState.CLOSED, 0, 0.0),)
    assert len((await harness.claim()).deliveries) == 20


async def test_cooldown_doubles_after_each_failed_probe(frozen: Harness) -> None:
    """Each cooldown ends with one probe, and each probe uses a different delivery."""
    await trip_breaker(frozen, backlog=30)
    probes = []
    for number, cooldown in enumerate((30.0, 60.0, 120.0, 240.0, 300.0, 300.0), start=2):
        await advance_time(frozen, cooldown - 1.0)
        assert (await frozen.claim()).deliveries == []
        await advance_time(frozen, 1.0)
        (probe,) = (await frozen.claim()).deliveries
        assert (await frozen.claim()).deliveries == []
        late = attempt(probe, DeliveryTransition.RETRY, delay=3_600.0, feedback=FAILED)
        assert [each.trips for each in (await frozen.record(late)).breakers] == [number]
        probes.append(probe.id)
    assert len(set(probes)) == len(probes)


async def test_half_open_breaker_ignores_earlier_sends(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=20)
    stragglers = (await harness.claim(batch=3)).deliveries
    await fail(harness, *(await harness.claim(batch=5)).deliveries)
    await harness.sql("update endpoint_state set cooldown_until = now()")
    await harness.claim()
    await harness.record(attempt(stragglers[0], feedback=RESPONDED))
    await fail(harness, stragglers[1])
    assert (await breaker(harness))[0] == "half_open"


async def test_lost_probe_is_replaced_after_deadline(frozen: Harness) -> None:
    await trip_breaker(frozen)
    await advance_time(frozen, 30.0)
    (first,) = (await frozen.claim()).deliveries
    await advance_time(frozen, 14.0)
    assert (await frozen.claim()).deliveries == []
    await advance_time(frozen, 1.0)
    (second,) = (await frozen.claim()).deliveries
    await fail(frozen, first)
    assert (await breaker(frozen))[:1] == ("half_open",)
    await frozen.record(attempt(second, feedback=RESPONDED))
    assert await breaker(frozen) == ("closed", 0, 0)


async def test_probe_deadline_follows_endpoint_timeout(frozen: Harness) -> None:
    await trip_breaker(frozen)
    await frozen.sql("update endpoints set timeout_seconds = 40")
    await advance_time(frozen, 30.0)
    await frozen.claim()
    await advance_time(frozen, 44.0)
    assert (await frozen.claim()).deliveries == []
    await advance_time(frozen, 1.0)
    assert len((await frozen.claim()).deliveries) == 1


async def test_released_probe_is_replaced_immediately(harness: Harness) -> None:
    await trip_breaker(harness)
    await advance_time(harness, 30.0)
    (probe,) = (await harness.claim()).deliveries
    await harness.queue.release([(probe.id, probe.lease_token)], delay_seconds=60.0)
    assert await breaker(harness) == ("open", 0, 1)
    assert len((await harness.claim()).deliveries) == 1


async def test_inconclusive_probe_is_replaced_immediately(harness: Harness) -> None:
    await trip_breaker(harness)
    await advance_time(harness, 30.0)
    (probe,) = (await harness.claim()).deliveries
    await harness.record(attempt(probe, DeliveryTransition.RETRY, delay=60.0))
    assert await breaker(harness) == ("open", 0, 1)
    assert len((await harness.claim()).deliveries) == 1


async def test_disabled_breaker_counts_and_blocks_nothing(harness: Harness) -> None:
    await trip_breaker(harness)
    await harness.sql("update endpoint_state set answered_at = now()")
    queue = Queue(harness.database, harness.database, QueueLimits(breaker=None))
    claim = await claim_due(queue, batch=10, token=new_id(), lease_seconds=60.0)
    assert len(claim.deliveries) == 10
    recorded = await queue.record(
        [attempt(each, DeliveryTransition.RETRY, feedback=FAILED) for each in claim.deliveries]
    )
    assert recorded.breakers == ()
    assert await breaker(harness) == ("open", 0, 1)


async def test_next_due_waits_for_cooldown_and_polls_during_probe(frozen: Harness) -> None:
    await trip_breaker(frozen)
    cooling = await seconds_to_next_due(frozen.queue)
    await advance_time(frozen, 30.0)
    await frozen.claim()
    probing = await seconds_to_next_due(frozen.queue)
    assert cooling is not None
    assert probing is not None
    assert 25.0 < cooling <= 30.0
    assert 0.1 < probing <= 0.4


async def test_sql_breaker_matches_domain_model(harness: Harness) -> None:
    """Feed both implementations the same random results, covering every state and outcome."""
    endpoint = await add_endpoint_with_backlog(harness)
    rng = random.Random(11)
    tokens = [new_id() for _ in range(3)]
    start = datetime(2026, 1, 1, tzinfo=UTC)
    model = Breaker()
    seen = set()
    for step in range(600):
        now = float(step * 10)
        if model.state is not BreakerState.CLOSED and rng.random() < (0.7 if now >= model.until else 0.1):
            model = replace(model, state=BreakerState.HALF_OPEN, until=now + 15, probe=rng.choice(tokens))
            await harness.sql(
                "update endpoint_state set breaker = 'half_open', probe_token = $1, probe_until = $2",
                model.probe, start + timedelta(seconds=model.until),
            )  # fmt: skip
        observed = BreakerObservation(
            rng.choice(tokens), now - rng.choice([0, 5, 100]), rng.choice([True, False, False, None])
        )
        model = observe(model, POLICY, observed, now)
        await harness.sql(
            "update endpoint_state s"
            " set (breaker, failures, trips, opened_at, cooldown_until, probe_token, probe_until)"
            " = (select b.breaker, b.failures, b.trips, b.opened_at, b.cooldown_until, b.probe_token, b.probe_until"
            "    from advance_breaker(s, $1, $2, $3, (true, 5, 30, 300)::breaker_policy, $4) b)",
            observed.token, start + timedelta(seconds=observed.started_at), SIGNALS[observed.responded],
            start + timedelta(seconds=now),
        )  # fmt: skip
        state, failures, trips, probe, until = (
            await harness.sql(
                "select breaker::text, failures, trips, probe_token,"
                " extract(epoch from coalesce(probe_until, cooldown_until) - $2)::float"
                " from endpoint_state where endpoint_id = $1", endpoint, start,
            )
        )[0]  # fmt: skip
        assert (state, failures, trips, probe) == (model.state, model.failures, model.trips, model.probe)
        if model.state is not BreakerState.CLOSED:
            assert until == pytest.approx(model.until)
        seen.add((model.state, observed.responded))
    assert len(seen) == 9


# Suspect endpoints.


async def test_suspect_endpoints_get_one_delivery_each(harness: Harness) -> None:
    suspect = [await add_endpoint_with_backlog(harness, backlog=10) for _ in range(5)]
    healthy = await add_endpoint_with_backlog(harness, backlog=10)
    await harness.sql("update endpoint_state set answered_at = null where endpoint_id = any ($1)", suspect)
    claim = await claim_due(harness.queue, batch=1_000, token=new_id(), lease_seconds=60.0)
    counts = count_by_endpoint(claim.deliveries)
    assert counts.pop(healthy) == 10
    assert list(counts.values()) == [1] * 5
    assert claim.suspect == set(counts)


async def test_concurrency_window_limits_claim(harness: Harness) -> None:
    windowed, other = [await add_endpoint_with_backlog(harness, backlog=10) for _ in range(2)]
    allowance = ClaimAllowance(busy={windowed: 2}, windows={windowed: 5}, others=4)
    claim = await claim_due(harness.queue, batch=100, token=new_id(), lease_seconds=60.0, allowance=allowance)
    assert count_by_endpoint(claim.deliveries) == {windowed: 3, other: 4}


# Deferrals.


async def test_blocked_endpoint_is_reported_once_per_block(harness: Harness) -> None:
    await trip_breaker(harness)
    reported = [(await harness.claim()).newly_blocked for _ in range(3)]
    assert [[limit for _, limit in each] for each in reported] == [[DeferralReason.BREAKER], [], []]


@pytest.mark.parametrize(
    ("reason", "close", "reopen"),
    [
        (
            "retry_after",
            "update endpoint_state set held_until = now() + interval '9 s', held_reason = 'retry_after'",
            9.0,
        ),
        ("breaker", "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '9 s'", 9.0),
        ("rate_limit", "update endpoint_state set tokens = 0.1, tokens_at = now() + interval '8.99999 s'", 9.0),
    ],
)
async def test_deferral_records_reason_and_duration_without_using_attempt(
    frozen: Harness, reason: str, close: str, reopen: float
) -> None:
    await add_endpoint_with_backlog(frozen, backlog=3)
    await frozen.sql(close)
    assert (await frozen.claim()).deliveries == []
    assert await deferrals(frozen) == []
    await advance_time(frozen, reopen + 1.0)
    claimed = (await frozen.claim()).deliveries
    assert await deferrals(frozen) == [(reason, 9_000)] * len(claimed)
    assert {each.attempt for each in claimed} == {1}
    assert await frozen.value("select attempt from all_attempts") == 0


async def test_pause_is_recorded_as_deferral_on_resume(frozen: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(frozen, backlog=3)
    await frozen.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
    await frozen.claim()
    await advance_time(frozen, 5.0)
    await frozen.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
    await frozen.claim()
    assert await deferrals(frozen) == [("paused", 5_000)] * 3


async def test_consecutive_limits_each_record_deferral(frozen: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(frozen, backlog=3)
    await frozen.endpoints.set_state(TENANT, endpoint, EndpointState.PAUSED)
    await frozen.claim()
    await advance_time(frozen, 5.0)
    await frozen.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
    await frozen.sql("update endpoint_state set held_until = now() + interval '3 s', held_reason = 'retry_after'")
    await frozen.claim()
    await advance_time(frozen, 4.0)
    await frozen.claim()
    assert await deferrals(frozen) == [("paused", 5_000)] * 3 + [("retry_after", 3_000)] * 3


async def waits_of(world: Harness, claimed: ClaimedDelivery) -> list[tuple[str, int]]:
    """Return one delivery's deferrals as (reason, milliseconds), sorted by reason."""
    rows = await world.sql(
        "select reason, deferred_for_ms from all_attempts"
        " where outcome_class = 'deferred' and delivery_id = $1 order by reason",
        claimed.id,
    )
    return [tuple(row) for row in rows]


async def hold_for(world: Harness, seconds: float) -> None:
    """Block the only endpoint as a 429 does, and let a claim notice."""
    await world.sql(
        "update endpoint_state set held_until = now() + $1 * interval '1 s', held_reason = 'retry_after'", seconds
    )
    assert (await world.claim()).deliveries == []


async def test_every_delivery_splits_its_wait_between_breaker_and_rate_limit(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, rate=0.5, burst=1, backlog=3)
    await frozen.sql("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '8 s'")
    await frozen.claim()
    waits = []
    for seconds in (8.0, 2.0, 2.0):
        await advance_time(frozen, seconds)
        claimed = await frozen.claim_one()
        await frozen.record(attempt(claimed, feedback=RESPONDED))
        waits.append(await waits_of(frozen, claimed))
    assert waits == [
        [("breaker", 8_000)],
        [("breaker", 8_000), ("rate_limit", 2_000)],
        [("breaker", 8_000), ("rate_limit", 4_000)],
    ]


async def test_overlapping_limits_count_once(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, rate=0.1, burst=1, backlog=2)
    await frozen.claim_one()
    await hold_for(frozen, 3.0)
    await advance_time(frozen, 60.0)
    assert await waits_of(frozen, await frozen.claim_one()) == [("rate_limit", 7_000), ("retry_after", 3_000)]


async def test_deferral_starts_when_delivery_is_due(frozen: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(frozen, backlog=1)
    await hold_for(frozen, 9.0)
    await advance_time(frozen, 7.0)
    await frozen.enqueue(1, endpoint)
    await advance_time(frozen, 2.0)
    await frozen.claim()
    assert sorted(await deferrals(frozen)) == [("retry_after", 2_000), ("retry_after", 9_000)]


@pytest.mark.parametrize(("holds", "counted"), [(3, 3), (30, 24)])
async def test_repeated_limit_is_summed_within_a_bounded_history(frozen: Harness, holds: int, counted: int) -> None:
    await add_endpoint_with_backlog(frozen, backlog=holds)
    for _ in range(holds):
        await hold_for(frozen, 2.0)
        await advance_time(frozen, 5.0)
        (claimed,) = (await frozen.claim(batch=1)).deliveries
    assert await waits_of(frozen, claimed) == [("retry_after", counted * 2_000)]


async def test_released_delivery_does_not_repeat_its_deferral(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, backlog=1)
    await hold_for(frozen, 2.0)
    await advance_time(frozen, 2.0)
    claimed = await frozen.claim_one()
    await frozen.queue.release([(claimed.id, claimed.lease_token)])
    await advance_time(frozen, 1.0)
    assert await waits_of(frozen, await frozen.claim_one()) == [("retry_after", 2_000)]


async def test_blocks_are_forgotten_when_backlog_is_gone(frozen: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(frozen, backlog=1)
    await hold_for(frozen, 2.0)
    await advance_time(frozen, 3.0)
    await frozen.claim_one()
    await frozen.enqueue(1, endpoint)
    assert await waits_of(frozen, await frozen.claim_one()) == []
    assert await frozen.value("select past_blocks from endpoint_state") is None


async def test_limits_that_ended_days_ago_are_dated_within_the_last_day(frozen: Harness) -> None:
    await add_endpoint_with_backlog(frozen, rate=0.1, burst=1, backlog=2)
    await frozen.claim_one()
    await hold_for(frozen, 3.0)
    await advance_time(frozen, 40 * 86_400.0)
    await frozen.claim_one()
    assert await deferrals(frozen) == [("retry_after", 3_000), ("rate_limit", 7_000)]
    assert await frozen.value("select min(at) > now() - interval '1 day' from all_attempts")


async def test_delivery_added_after_unblocking_has_no_deferral(harness: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(harness, backlog=1)
    await harness.sql("update endpoint_state set held_until = now() + interval '9 s', held_reason = 'retry_after'")
    await harness.claim()
    await harness.sql("delete from deliveries")
    await advance_time(harness, 60.0)
    await harness.enqueue(1, endpoint)
    assert len((await harness.claim()).deliveries) == 1
    assert await deferrals(harness) == []


async def test_concurrency_deferral_is_recorded_only_when_stuck(frozen: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(frozen, backlog=3)
    full = allowance_for({endpoint: UNBOUNDED})
    assert (await frozen.claim(busy={endpoint: UNBOUNDED})).newly_blocked == ()
    claim = await claim_due(
        frozen.queue, batch=10, token=new_id(), lease_seconds=60.0, allowance=replace(full, stuck=[endpoint])
    )
    assert [limit for _, limit in claim.newly_blocked] == [DeferralReason.ENDPOINT_CONCURRENCY]
    await advance_time(frozen, 2.0)
    await frozen.claim()
    assert await deferrals(frozen) == [("endpoint_concurrency", 2_000)] * 3


async def test_locked_endpoint_is_skipped_and_marked_contended(harness: Harness, database_dsn: str) -> None:
    locked, free = [await add_endpoint_with_backlog(harness, backlog=2) for _ in range(2)]
    other = await Database.connect(database_dsn, name="other", size=1)
    try:
        async with other.transaction() as connection:
            await connection.execute("select from endpoint_state where endpoint_id = $1 for no key update", locked)
            claim = await harness.claim()
    finally:
        await other.close()
    assert (count_by_endpoint(claim.deliveries), claim.contended) == ({free: 2}, True)
    assert count_by_endpoint((await harness.claim()).deliveries) == {locked: 2}


# Other effects of endpoint feedback.


async def test_429_holds_only_endpoints_with_same_credential(harness: Harness) -> None:
    throttled, sibling, outsider = [await add_endpoint_with_backlog(harness, backlog=2) for _ in range(3)]
    await harness.sql("update endpoints set credential = 'one' where id = any ($1)", [throttled, sibling])
    claimed = [each for each in (await harness.claim(batch=3)).deliveries if each.endpoint_id == throttled]
    await harness.record(attempt(claimed[0], DeliveryTransition.RETRY, feedback=throttled_for(30.0)))
    rows = await harness.sql("select endpoint_id from endpoint_state where held_until > now()")
    assert {row[0] for row in rows} == {throttled, sibling}
    assert outsider not in {row[0] for row in rows}


async def test_blocked_endpoint_lags_only_after_unblocking(frozen: Harness) -> None:
    await trip_breaker(frozen)
    await advance_time(frozen, 20.0)
    late = await lag(frozen)
    assert late is not None
    assert late < 0
    await advance_time(frozen, 15.0)
    late = await lag(frozen)
    assert late == 5.0


async def test_rate_limited_endpoint_has_no_lag(harness: Harness) -> None:
    """However old the deliveries are, they count as due only when a token is available."""
    await add_endpoint_with_backlog(harness, rate=0.001, burst=5, backlog=50)
    assert len((await harness.claim()).deliveries) == 5
    await advance_time(harness, 500.0)
    late = await lag(harness)
    assert late is not None
    assert late < 0


async def test_endpoint_awaiting_probe_has_no_lag(harness: Harness) -> None:
    await trip_breaker(harness)
    await advance_time(harness, 30.0)
    assert len((await harness.claim()).deliveries) == 1
    late = await lag(harness)
    assert late is None or late < 0
    assert (await breaker(harness))[0] == "half_open"


async def test_recovered_endpoint_has_no_lag(frozen: Harness) -> None:
    await trip_breaker(frozen)
    await advance_time(frozen, 30.0)
    (probe,) = (await frozen.claim()).deliveries
    await frozen.record(attempt(probe, feedback=RESPONDED))
    late = await lag(frozen)
    assert late is not None
    assert late < 1.0


async def lag(world: Harness) -> float | None:
    return (await HealthStore(world.database).sample_lag()).late


async def test_endpoint_reports_blocking_limit_and_reopen_time(frozen: Harness) -> None:
    tripped_id = await trip_breaker(frozen)
    endpoint = await frozen.endpoints.get(TENANT, tripped_id)
    assert endpoint is not None
    assert endpoint.closed_by == DeferralReason.BREAKER
    assert endpoint.opens_at is not None
    assert 25.0 < await frozen.value("select extract(epoch from $1 - now())::float", endpoint.opens_at) <= 30.0
    paused = await frozen.endpoints.set_state(TENANT, tripped_id, EndpointState.PAUSED)
    assert paused is not None
    assert (paused.closed_by, paused.opens_at) == (DeferralReason.PAUSED, None)
    await advance_time(frozen, 31.0)
    resumed = await frozen.endpoints.set_state(TENANT, tripped_id, EndpointState.ACTIVE)
    assert resumed is not None
    assert (resumed.closed_by, resumed.opens_at) == (None, None)


async def test_delivery_behind_concurrency_limit_has_reason_and_no_lag(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(replace(UNLIMITED, name="narrow", max_in_flight=2))
    await harness.enqueue(5, endpoint)
    await harness.claim()
    await advance_time(harness, 70.0)
    waiting = await harness.value("select id from deliveries where status = 'pending' limit 1")
    view = await harness.receipts.delivery(TENANT, waiting)
    assert view is not None
    assert (view.held_reason, view.held_until) == (DeferralReason.ENDPOINT_CONCURRENCY, None)
    assert await lag(harness) is None


async def test_lag_starts_when_full_endpoint_becomes_idle(frozen: Harness) -> None:
    endpoint = await frozen.add_endpoint(replace(UNLIMITED, name="narrow", max_in_flight=2))
    await frozen.enqueue(5, endpoint)
    await frozen.record(*(attempt(each, feedback=RESPONDED) for each in (await frozen.claim()).deliveries))
    await frozen.sql("update endpoint_state set full_at = now() - interval '7 s'")
    await advance_time(frozen, 70.0)
    late = await lag(frozen)
    assert late == 7.0


async def test_endpoint_with_free_slots_and_backlog_lags(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=5)
    await harness.claim(batch=2)
    await advance_time(harness, 70.0)
    late = await lag(harness)
    assert late is not None
    assert late > 60.0


async def test_resume_probes_immediately(harness: Harness) -> None:
    endpoint = await trip_breaker(harness)
    await harness.sql("update endpoint_state set held_until = now() + interval '1 h', held_reason = 'retry_after'")
    await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
    assert len((await harness.claim()).deliveries) == 1
    assert (await breaker(harness))[0] == "half_open"


async def test_resume_does_not_start_second_probe(harness: Harness) -> None:
    endpoint = await trip_breaker(harness)
    await advance_time(harness, 30.0)
    assert len((await harness.claim()).deliveries) == 1
    await harness.endpoints.set_state(TENANT, endpoint, EndpointState.ACTIVE)
    assert (await harness.claim()).deliveries == []


async def test_url_change_resets_breaker_and_hold(harness: Harness) -> None:
    endpoint = await trip_breaker(harness)
    await harness.sql("update endpoint_state set held_until = now() + interval '1 h', held_reason = 'retry_after'")
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, rate_per_second=7.0))
    assert (await harness.claim()).deliveries == []
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, url="http://127.0.0.1:9099/other"))
    assert await breaker(harness) == ("closed", 0, 0)
    assert len((await harness.claim()).deliveries) == 1


async def test_disabling_breaker_closes_open_breakers(harness: Harness) -> None:
    await trip_breaker(harness)
    await harness.queue.close_breakers()
    assert await breaker(harness) == ("open", 0, 1)
    await Queue(harness.database, harness.database, QueueLimits(breaker=None)).close_breakers()
    assert await breaker(harness) == ("closed", 0, 0)


async def test_claim_returns_deferral_count(harness: Harness) -> None:
    await trip_breaker(harness)
    await harness.claim()
    await advance_time(harness, 31.0)
    assert (await harness.claim()).deferrals == 1


async def test_endpoint_timeout_is_capped_by_lease(harness: Harness) -> None:
    slow = await harness.add_endpoint(replace(UNLIMITED, name="slow", timeout_seconds=50.0))
    quick = await harness.add_endpoint(replace(UNLIMITED, name="quick", timeout_seconds=3.0))
    destinations = Destinations(harness.database, harness.vault, default_retry=DEFAULT, max_timeout_seconds=15.0)
    found = await destinations.read([slow, quick])
    assert [found[each].options.timeout_seconds for each in (slow, quick)] == [15.0, 3.0]
    assert [capped.name for capped in await destinations.exceeding_max_timeout()] == ["slow"]


async def test_suspect_status_is_tracked_without_breaker(harness: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(harness, backlog=30)
    queue = Queue(harness.database, harness.database, QueueLimits(breaker=None))
    claimed = (await harness.claim(batch=2)).deliveries
    await queue.record([attempt(claimed[0], DeliveryTransition.RETRY, delay=60.0, feedback=FAILED)])
    suspect_claim = await claim_due(queue, batch=10, token=new_id(), lease_seconds=60.0)
    assert (len(suspect_claim.deliveries), suspect_claim.suspect) == (1, frozenset({endpoint}))
    await queue.record([attempt(claimed[1], feedback=RESPONDED)])
    healthy = await claim_due(queue, batch=10, token=new_id(), lease_seconds=60.0)
    assert (len(healthy.deliveries), healthy.suspect) == (10, frozenset())


async def test_endpoint_without_recent_response_is_suspect(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=30)
    await harness.sql("update endpoint_state set answered_at = now() - interval '601 s'")
    assert len((await harness.claim(batch=10)).deliveries) == 1


async def test_claim_does_not_clear_the_suspect_status(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=30)
    await harness.sql("update endpoint_state set answered_at = now() - interval '601 s'")
    assert [len((await harness.claim(batch=10)).deliveries) for _ in range(2)] == [1, 1]


async def test_success_after_a_quiet_period_writes_no_endpoint_state(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=30)
    await harness.sql("update endpoint_state set answered_at = now() - interval '5 min'")
    (claimed,) = (await harness.claim(batch=1)).deliveries
    written = "select xmin::text from endpoint_state"
    before = await harness.value(written)
    await harness.record(attempt(claimed, feedback=RESPONDED))
    assert await harness.value(written) == before


async def test_response_time_is_written_once_per_minute(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=30)
    claimed = (await harness.claim(batch=3)).deliveries
    written = "select xmin::text from endpoint_state"
    before = await harness.value(written)
    await harness.record(attempt(claimed[0], feedback=RESPONDED))
    assert await harness.value(written) == before
    await harness.sql("update endpoint_state set answered_at = now() - interval '61 s'")
    await harness.record(attempt(claimed[1], feedback=RESPONDED))
    assert await harness.value("select answered_at > now() - interval '60 s' from endpoint_state")


async def test_record_returns_every_endpoint_it_blocked(harness: Harness) -> None:
    throttled, sibling, gone, dead = [await add_endpoint_with_backlog(harness, backlog=5) for _ in range(4)]
    await harness.sql("update endpoints set credential = 'one' where id = any ($1)", [throttled, sibling])
    claimed = (await harness.claim()).deliveries
    by_endpoint = {
        endpoint: [each for each in claimed if each.endpoint_id == endpoint] for endpoint in (throttled, gone, dead)
    }
    recorded = await harness.record(
        attempt(by_endpoint[throttled][0], DeliveryTransition.RETRY, feedback=throttled_for(30.0)),
        attempt(by_endpoint[gone][0], DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE, feedback=GONE),
        *(attempt(each, DeliveryTransition.RETRY, feedback=FAILED) for each in by_endpoint[dead]),
    )
    assert recorded.blocked == {throttled, sibling, gone, dead}


async def test_delivery_awaiting_ack_uses_no_slot(harness: Harness) -> None:
    endpoint = await harness.add_endpoint(replace(UNLIMITED, name="narrow", max_in_flight=1))
    await harness.enqueue(2, endpoint)
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RECEIVE, feedback=RESPONDED))
    assert await harness.value("select is_full(s) from endpoint_state s") is False


async def test_one_delivery_probes_after_429(harness: Harness) -> None:
    await add_endpoint_with_backlog(harness, backlog=30)
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY, feedback=throttled_for(30.0)))
    await advance_time(harness, 31.0)
    (probe,) = (await harness.claim()).deliveries
    await harness.record(attempt(probe, feedback=RESPONDED))
    assert len((await harness.claim()).deliveries) > 1


async def test_url_change_makes_endpoint_suspect(harness: Harness) -> None:
    endpoint = await add_endpoint_with_backlog(harness, backlog=10)
    await harness.endpoints.update(TENANT, endpoint, lambda config: replace(config, url="http://127.0.0.1:9099/other"))
    claim = await harness.claim()
    assert (len(claim.deliveries), claim.suspect) == (1, frozenset({endpoint}))
