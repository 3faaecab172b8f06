"""The per-endpoint circuit breaker.

The state lives in the database, where SQL statements implement the logic. Times are seconds on the database's clock.

- After a cooldown, one trial request (the probe) is allowed. If its outcome is not recorded in time, another is
  allowed.
- A user's action or a customer's new event can probe early, during the cooldown. If an early probe fails, the cooldown
  and the delivery's retry budget do not change.
- While the breaker is half-open, only the probe's outcome changes its state.
- The outcome of a request that started before the breaker opened is ignored.
"""

from __future__ import annotations

import math
from dataclasses import dataclass, replace
from enum import StrEnum

from relay.domain.delivery.backoff import RetryPolicy, exponential_delay


class BreakerState(StrEnum):
    """A circuit breaker's state. `closed` allows all requests, `open` none, and `half_open` one trial request."""

    CLOSED = "closed"
    OPEN = "open"
    HALF_OPEN = "half_open"


@dataclass(frozen=True, slots=True)
class BreakerPolicy:
    """A circuit breaker's settings. `threshold` consecutive failures open the breaker for `cooldown_seconds`. Each
    failed probe doubles the cooldown, up to `max_cooldown_seconds`.
    """

    threshold: int = 5
    cooldown_seconds: float = 30.0
    max_cooldown_seconds: float = 300.0


def cooldown(policy: BreakerPolicy, trips: int) -> float:
    """Return the cooldown in seconds after the breaker has opened `trips` times in a row.

    The default policy gives 30, 60, 120, 240 and then 300 seconds.
    """
    return exponential_delay(policy.cooldown_seconds, trips - 1, policy.max_cooldown_seconds)


def early_probe_policy(retry: RetryPolicy) -> RetryPolicy:
    """Return the retry policy for an early probe, whose failure must not exhaust the delivery."""
    return replace(retry, max_attempts=retry.max_attempts + 1, window_seconds=math.inf)
