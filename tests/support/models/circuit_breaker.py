"""A model of the circuit breaker that SQL statements implement. Times are seconds on the database's clock."""

from dataclasses import dataclass, field, replace
from uuid import UUID

from relay.domain.delivery.backoff import exponential_delay
from relay.domain.delivery.breaker_policy import BreakerPolicy
from relay.domain.delivery.circuit_breaker import BreakerState
from scripts.docs.state_tables import BREAKER_TRANSITIONS, BreakerTransition


@dataclass(frozen=True, slots=True)
class Breaker:
    """The full state of one circuit breaker.

    `failures` counts consecutive failures while closed. `trips` counts how often the breaker opened since it was last
    closed, most recently at `opened_at`. `until` is the end of the cooldown while open, and the probe's deadline while
    half-open. `probe` is the probe's lease token.
    """

    state: BreakerState = BreakerState.CLOSED
    failures: int = 0
    trips: int = 0
    opened_at: float = float("-inf")
    until: float = float("-inf")
    probe: UUID | None = None
    cooldown_until: float = field(default=float("-inf"), compare=False)


@dataclass(frozen=True, slots=True)
class BreakerObservation:
    """The result of a send: its lease token, its claim time and whether the endpoint responded.

    `responded` is None if the send was inconclusive, as after a local error, a blocked address or a hand-back.
    """

    token: UUID
    started_at: float
    responded: bool | None


def observe(breaker: Breaker, policy: BreakerPolicy, observation: BreakerObservation, now: float) -> Breaker:
    """Return the breaker's state after a send has finished."""
    transition = _transition_for(breaker, policy, observation)
    if transition is None:
        return breaker
    state = BREAKER_TRANSITIONS[breaker.state, transition]
    if transition is BreakerTransition.RELEASE:
        until = max(now, breaker.cooldown_until)
        return replace(breaker, state=state, until=until, cooldown_until=until, probe=None)
    if state is BreakerState.OPEN:
        trips = breaker.trips + 1
        until = now + cooldown(policy, trips)
        return Breaker(state, trips=trips, opened_at=now, until=until, cooldown_until=until)
    failures = breaker.failures + 1 if transition is BreakerTransition.COUNT else 0
    return Breaker(state, failures=failures, opened_at=breaker.opened_at)


def _transition_for(
    breaker: Breaker, policy: BreakerPolicy, observation: BreakerObservation
) -> BreakerTransition | None:
    if breaker.state is BreakerState.HALF_OPEN and observation.token == breaker.probe:
        is_early = observation.started_at < breaker.cooldown_until
        if observation.responded is None or (is_early and not observation.responded):
            return BreakerTransition.RELEASE
        return BreakerTransition.RECOVER if observation.responded else BreakerTransition.RELAPSE
    if observation.started_at < breaker.opened_at or observation.responded is None:
        return None
    if breaker.state is not BreakerState.CLOSED:
        return BreakerTransition.RECOVER if observation.responded else None
    if observation.responded:
        return BreakerTransition.RESET
    return BreakerTransition.TRIP if breaker.failures + 1 >= policy.threshold else BreakerTransition.COUNT


def cooldown(policy: BreakerPolicy, trips: int) -> float:
    """Return the cooldown in seconds after the breaker has opened `trips` times in a row.

    The default policy gives 30, 60, 120, 240 and then 300 seconds.
    """
    return exponential_delay(policy.cooldown_seconds, trips - 1, policy.max_cooldown_seconds)
