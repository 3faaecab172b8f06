"""The circuit breaker's state machine."""

from dataclasses import replace
from uuid import UUID

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from relay.domain.delivery.backoff import DEFAULT, next_retry_delay
from relay.domain.delivery.breaker_policy import BreakerPolicy
from relay.domain.delivery.circuit_breaker import (
    BreakerState,
    free_attempt_policy,
    reduced_concurrency,
    slots_after_failure,
)
from relay.domain.delivery.request import ErrorClass, PhaseTimings, SendResult
from scripts.docs.state_tables import BREAKER_TRANSITIONS
from tests.support.models.circuit_breaker import Breaker, BreakerObservation, cooldown, grant_probe, may_probe, observe

POLICY = BreakerPolicy()
DEADLINE = 15.0
OTHER, PROBE = UUID(int=1), UUID(int=2)
CLOSED, OPEN, HALF_OPEN = BreakerState.CLOSED, BreakerState.OPEN, BreakerState.HALF_OPEN


def observe_all(breaker: Breaker, *outcomes: bool | None, now: float = 100.0, started_at: float = 99.0) -> Breaker:
    for responded in outcomes:
        breaker = observe(breaker, POLICY, BreakerObservation(OTHER, started_at, responded), now)
    return breaker


def with_probe(breaker: Breaker, now: float, token: UUID = PROBE) -> Breaker:
    probing = grant_probe(breaker, token, now, DEADLINE)
    assert probing is not None
    return probing


def observe_probe(breaker: Breaker, responded: bool | None, now: float, token: UUID = PROBE) -> Breaker:
    return observe(breaker, POLICY, BreakerObservation(token, now, responded), now)


OPENED = observe_all(Breaker(), *[False] * 5)
PROBING = with_probe(OPENED, 130.0)


def test_five_consecutive_failures_open_breaker() -> None:
    assert observe_all(Breaker(), *[False] * 4).state is CLOSED
    assert Breaker(OPEN, trips=1, opened_at=100.0, until=130.0) == OPENED


def test_response_resets_failure_count() -> None:
    assert observe_all(Breaker(), False, False, False, False, True, False) == Breaker(failures=1)


def test_simultaneous_failures_count_separately() -> None:
    assert observe_all(Breaker(), False, False, now=100.0).failures == 2


def test_inconclusive_result_changes_nothing() -> None:
    assert observe_all(Breaker(failures=4), None) == Breaker(failures=4)


def test_threshold_of_one_opens_on_first_failure() -> None:
    assert observe(Breaker(), BreakerPolicy(threshold=1), BreakerObservation(OTHER, 0.0, False), 1.0).state is OPEN


def test_cooldown_doubles_up_to_maximum() -> None:
    assert [cooldown(POLICY, trips) for trips in (1, 2, 3, 4, 5, 6, 5000)] == [30, 60, 120, 240, 300, 300, 300]


def test_sends_started_before_breaker_opened_are_ignored() -> None:
    assert observe_all(OPENED, True, False, now=101.0) == OPENED

    recovered = observe_probe(PROBING, True, 131.0)
    assert observe_all(recovered, *[False] * 5, now=132.0, started_at=99.9) == recovered
    assert observe_all(recovered, *[False] * 5, now=132.0, started_at=131.5).state is OPEN


def test_no_probe_during_cooldown_or_while_closed() -> None:
    assert grant_probe(OPENED, PROBE, 129.9, DEADLINE) is None
    assert grant_probe(Breaker(), PROBE, 1e9, DEADLINE) is None
    assert may_probe(OPENED, 130.0)


def test_only_one_probe_is_granted() -> None:
    assert Breaker(HALF_OPEN, trips=1, opened_at=100.0, until=145.0, probe=PROBE) == PROBING
    assert grant_probe(PROBING, OTHER, 130.0, DEADLINE) is None


@pytest.mark.parametrize("responded", [False, None])
def test_only_probe_reopens_half_open_breaker(responded: bool | None) -> None:
    assert observe_probe(PROBING, responded, 131.0, token=OTHER) == PROBING


def test_successful_probe_closes_breaker_and_resets_trips() -> None:
    assert observe_probe(PROBING, True, 131.0) == Breaker(CLOSED, opened_at=100.0)


@pytest.mark.parametrize("breaker", [OPENED, PROBING])
def test_response_to_a_first_attempt_closes_breaker(breaker: Breaker) -> None:
    assert observe_all(breaker, True, now=132.0, started_at=131.0) == Breaker(CLOSED, opened_at=100.0)


def test_failed_probe_doubles_cooldown() -> None:
    assert observe_probe(PROBING, False, 140.0) == Breaker(OPEN, trips=2, opened_at=140.0, until=200.0)


def test_inconclusive_probe_allows_another() -> None:
    released = observe_probe(PROBING, None, 131.0)

    assert released == Breaker(OPEN, trips=1, opened_at=100.0, until=131.0)
    assert with_probe(released, 131.0, OTHER).probe == OTHER


def test_lost_probe_is_replaced_after_deadline() -> None:
    assert grant_probe(PROBING, OTHER, 144.9, DEADLINE) is None
    replaced = with_probe(PROBING, 145.0, OTHER)

    assert replaced == replace(PROBING, until=160.0, probe=OTHER)
    assert observe_probe(replaced, False, 146.0, token=PROBE) == replaced


def test_failing_endpoint_gets_one_probe_per_cooldown() -> None:
    breaker, probes = OPENED, []
    for now in range(100, 1400):
        for _ in range(3):  # Three dispatchers check at the same time.
            if (probing := grant_probe(breaker, PROBE, now, DEADLINE)) is not None:
                probes.append(now)
                breaker = observe_probe(probing, False, now)

    assert probes == [130, 190, 310, 550, 850, 1150]


@settings(max_examples=60)
@given(st.binary(min_size=120, max_size=120))
def test_breaker_follows_transition_table_for_any_sequence(data: bytes) -> None:
    breaker, now, policy = Breaker(), 0.0, BreakerPolicy(threshold=2)
    claims: list[tuple[UUID, float]] = []
    for pause, which, action in zip(*[iter(data)] * 3, strict=False):
        now += (0, 1, 5, 15, 30, 300)[pause % 6]
        before = breaker
        if action >= 128:
            token = UUID(int=len(claims))
            probing = grant_probe(breaker, token, now, DEADLINE)
            assert (probing is not None) == (before.state is not CLOSED and now >= before.until)
            breaker = probing or breaker
            if probing or before.state is CLOSED:
                claims.append((token, now))
        elif which % 4 < len(claims):
            token, started_at = claims[-1 - which % 4]
            responded = (False, False, True, None)[action % 4]
            breaker = observe(breaker, policy, BreakerObservation(token, started_at, responded), now)
            is_other_failure = before.state is not CLOSED and token != before.probe and not responded
            assert not (started_at < before.opened_at or is_other_failure) or breaker == before

        assert (breaker.probe is not None) == (breaker.state is HALF_OPEN)
        assert breaker.failures < policy.threshold
        assert breaker == before or breaker.state in {
            to for (state, _), to in BREAKER_TRANSITIONS.items() if state is before.state
        }


def test_free_attempt_never_exhausts_a_delivery():
    last = {"failed_attempt": DEFAULT.max_attempts, "draw": 0.5}
    assert next_retry_delay(DEFAULT, **last) is None
    assert next_retry_delay(free_attempt_policy(DEFAULT), **last) == DEFAULT.max_seconds


def test_reduced_concurrency_is_below_the_limit_and_capped():
    assert [reduced_concurrency(limit) for limit in (1, 2, 32, 256)] == [1, 1, 24, 32]


@pytest.mark.parametrize(
    ("status", "error_class", "total_ms", "slots"),
    [
        (500, None, 5.0, 1),
        (500, None, 1_000.0, 10),
        (None, ErrorClass.SILENCE_TIMEOUT, 15_000.0, 24),
        (None, ErrorClass.CONNECT_TIMEOUT, 3_000.0, 1),
    ],
)
def test_only_slow_failures_at_a_connected_receiver_keep_slots(status, error_class, total_ms, slots):
    result = SendResult(status_code=status, error_class=error_class, phases=PhaseTimings(total_ms=total_ms))
    assert slots_after_failure(result, 24, 10) == slots
