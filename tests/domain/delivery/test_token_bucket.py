"""The token bucket. Times and rates are binary fractions, so that all arithmetic is exact."""

from dataclasses import replace

from hypothesis import given, settings
from hypothesis import strategies as st

from tests.support.models.token_bucket import CLOCK_RESET_SECONDS, TokenBucket

FULL = TokenBucket(rate=10.0, burst=20.0, tokens=20.0, at=100.0)
TICK = 1 / 64


def test_full_bucket_allows_exactly_its_burst() -> None:
    bucket, taken = FULL.take(100.0, 500)

    assert taken == 20
    assert bucket.take(100.0, 1) == (bucket, 0)


def test_take_grants_requested_tokens() -> None:
    bucket, taken = FULL.take(100.0, 7)

    assert (taken, bucket.available(100.0)) == (7, 13)


def test_tokens_refill_continuously_up_to_burst() -> None:
    empty = replace(FULL, tokens=0.0)

    assert [empty.available(100.0 + seconds) for seconds in (0, 0.25, 1, 2, 1e9)] == [0, 2.5, 10, 20, 20]


def test_fractional_tokens_are_kept() -> None:
    bucket, taken = replace(FULL, tokens=0.0).take(100.25, 5)

    assert (taken, bucket.tokens) == (2, 0.5)


def test_next_token_time_is_exact() -> None:
    empty = replace(FULL, rate=4.0, tokens=0.5)

    assert empty.next_token_in(100.0) == 0.125
    assert empty.take(100.125, 1)[1] == 1
    assert FULL.next_token_in(100.0) == 0


def test_slightly_earlier_timestamp_adds_no_tokens() -> None:
    bucket, _ = FULL.take(100.0, 20)
    earlier, taken = bucket.take(100.0 - CLOCK_RESET_SECONDS, 20)

    assert (taken, earlier.at) == (0, 100.0)
    assert earlier.available(100.5) == 5


def test_clock_reset_restarts_with_one_burst() -> None:
    bucket, _ = FULL.take(100.0, 20)
    earlier, taken = bucket.take(10.0, 50)

    assert (taken, earlier.at) == (20, 10.0)
    assert earlier.take(10.5, 50)[1] == 5


def test_immediate_refund_restores_tokens() -> None:
    bucket, taken = FULL.take(100.0, 20)

    assert bucket.refund(100.0, taken, taken_at=100.0) == FULL


def test_refund_never_exceeds_burst() -> None:
    assert FULL.refund(100.0, 5, taken_at=100.0) == FULL


def test_refund_after_refill_adds_nothing() -> None:
    first, _ = FULL.take(100.0, 20)
    second, taken = first.take(102.0, 20)

    assert taken == 20
    assert second.refund(102.0, 20, taken_at=100.0).available(102.0) == 0


def test_lowering_burst_drops_excess_tokens() -> None:
    assert replace(FULL, burst=3.0).take(100.0, 20)[1] == 3


@settings(max_examples=80)
@given(st.integers(1, 40), st.integers(1, 20), st.binary(min_size=40, max_size=40))
def test_no_interval_exceeds_burst_plus_refill(rate: int, burst: int, data: bytes) -> None:
    bucket, now = TokenBucket(float(rate), float(burst), float(burst), 0.0), 0.0
    used: list[tuple[float, int]] = []
    for ticks, requested, earlier, unused in zip(*[iter(data)] * 4, strict=False):
        now += ticks % 64 * TICK
        if earlier % 16 < len(used):
            at, count = used[earlier % 16]
            bucket = bucket.refund(now, min(unused, count), taken_at=at)
            used[earlier % 16] = (at, count - min(unused, count))
        bucket, taken = bucket.take(now, requested % 32)
        used.append((now, taken))

    for first, (start, _) in enumerate(used):
        for last in range(first, len(used)):
            assert sum(count for _, count in used[first : last + 1]) <= burst + rate * (used[last][0] - start)


@settings(max_examples=40)
@given(st.integers(1, 64), st.binary(min_size=20, max_size=20))
def test_busy_endpoint_gets_its_full_rate(rate: int, pauses: bytes) -> None:
    bucket, now, taken = TokenBucket(float(rate), burst=500.0, tokens=0.0, at=0.0), 0.0, 0
    for ticks in pauses:
        now += ticks * TICK
        bucket, got = bucket.take(now, 500)
        taken += got

    assert taken == int(rate * now)
