"""Stored retry times are jittered, bounded, and never earlier than Retry-After."""

import random
from collections import Counter
from datetime import timedelta

import pytest

from relay.domain.delivery.backoff import DEFAULT, RetryPolicy
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeliveryTransition
from relay.domain.delivery.outcome import Retry, decide
from relay.domain.delivery.request import SendResult
from relay.domain.endpoints.config import AckMode
from tests.store.harness import Harness, attempt
from tests.support.variants import slow_after

HOUR = 3600.0
FAILED = 1_000


def retry_delay(claimed: ClaimedDelivery, retry: RetryPolicy, *headers: tuple[str, str]) -> float:
    """Return the retry delay for a 503 response."""
    decision = decide(
        SendResult(503, headers=headers),
        ack=AckMode.RESPONSE,
        retry=retry,
        generation_attempt=claimed.generation_attempt,
        draw=random.random(),
        now=claimed.claimed_at,
    )
    assert isinstance(decision.verdict, Retry)
    return decision.verdict.delay_seconds


async def fail_together(world: Harness, *headers: tuple[str, str], attempt_number: int) -> list[float]:
    """Fail 1,000 deliveries at once, and return each due time in seconds after the earliest one."""
    await world.enqueue(FAILED, await world.add_endpoint())
    claimed = (await world.claim(batch=FAILED)).deliveries
    rounds = [each._replace(generation_attempt=attempt_number) for each in claimed]
    await world.record(
        *(attempt(each, DeliveryTransition.RETRY, delay=retry_delay(each, DEFAULT, *headers)) for each in rounds)
    )
    earliest = await world.value("select min(due_at) from deliveries")
    return [(row[0] - earliest).total_seconds() for row in await world.sql("select due_at from deliveries")]


async def test_simultaneous_failures_are_spread_out(harness: Harness) -> None:
    """A 64-second delay is spread over 25 seconds, with microsecond resolution."""
    offsets = await fail_together(harness, attempt_number=6)
    assert 0.95 * 64 * 0.4 <= max(offsets) <= 64 * 0.4
    assert max(Counter(map(int, offsets)).values()) < 2 * FAILED / (64 * 0.4)
    assert len(set(offsets)) > FAILED * 0.99


async def test_same_retry_after_is_spread_out_and_respected(
    harness: Harness,
) -> None:
    """The delay is 60 seconds plus up to 20 percent."""
    before = await harness.value("select now()")
    offsets = await fail_together(harness, ("retry-after", "60"), attempt_number=1)
    assert 0.95 * 60 * 0.2 <= max(offsets) <= 60 * 0.2
    assert len(set(offsets)) > FAILED * 0.99
    assert await harness.value("select min(due_at) from deliveries") - before >= timedelta(seconds=60)


@pytest.mark.parametrize(
    ("base", "attempt_number"),
    slow_after(4, [(base, number) for number in (15, 1999, 64, 1023, 1024, 1100) for base in (1.0, 30 * 24 * HOUR)]),
)
async def test_delay_is_capped_after_many_attempts(harness: Harness, base: float, attempt_number: int) -> None:
    policy = RetryPolicy(2000, base_seconds=base, max_seconds=HOUR, window_seconds=1e9, jitter=0.2)
    await harness.enqueue(1, await harness.add_endpoint())
    await harness.sql("update deliveries set attempts = $1, generation_attempts = $1", attempt_number - 1)
    claimed = await harness.claim_one()
    assert claimed.generation_attempt == attempt_number
    await harness.record(attempt(claimed, DeliveryTransition.RETRY, delay=retry_delay(claimed, policy)))
    wait = await harness.value("select extract(epoch from due_at - now())::float8 from deliveries")
    assert 0.7 * HOUR < wait <= 1.2 * HOUR


async def test_maximum_delay_gives_valid_timestamp(harness: Harness) -> None:
    """Use a one-week delay with the maximum jitter."""
    policy = RetryPolicy(1000, base_seconds=24 * HOUR, max_seconds=168 * HOUR, window_seconds=90 * 24 * HOUR, jitter=1)
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = (await harness.claim_one())._replace(generation_attempt=10)
    await harness.record(attempt(claimed, DeliveryTransition.RETRY, delay=retry_delay(claimed, policy)))
    assert await harness.value("select due_at < now() + interval '15 days' and due_at >= now() from deliveries")
