"""Exponential backoff, limited by a number of attempts and a time window.

A delay is always finite and non-negative. It never exceeds the policy's maximum plus jitter, unless the endpoint asks
for more with `Retry-After`.

If every attempt fails immediately, `DEFAULT` makes attempts at 0, 2, 6, 14, 30, 62, 126, 254, 510, 810, 1110 and 1410
s. Jitter can push the twelfth to 1692 s, which is still inside the 1800 s window. Fewer attempts may fit if they time
out or if the endpoint is blocked in between.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, replace

_MAX_DOUBLINGS = 1023
"""The largest exponent for which `2.0 ** n` fits in a float. A larger one would raise `OverflowError`."""


@dataclass(frozen=True, slots=True)
class RetryPolicy:
    """The retry policy for a delivery. Its limits start over when the delivery is re-driven.

    Times are in seconds. `window_seconds` is how long after the first attempt retries may be scheduled. `jitter` is a
    fraction of the delay (0.2 means up to 20% either way). `schedule` replaces doubling with fixed delays, starting
    before the second attempt. The schedule's last delay repeats if more attempts remain.
    """

    max_attempts: int
    base_seconds: float
    max_seconds: float
    window_seconds: float
    jitter: float
    schedule: tuple[float, ...] = ()

    def with_overrides(self, overrides: Mapping[str, object]) -> RetryPolicy:
        """Return this policy with an endpoint's validated overrides applied.

        The overrides are either `{"preset": "patient"}` or any of `max_attempts`, `base_seconds`, `max_seconds` and
        `window_seconds`. If `max_seconds` is not given, it is raised to at least `base_seconds`.
        """
        if "preset" in overrides:
            return PRESETS[str(overrides["preset"])]
        policy = replace(self, **overrides)  # type: ignore[arg-type] # validated when the endpoint was saved
        if "max_seconds" in overrides or policy.base_seconds <= policy.max_seconds:
            return policy
        return replace(policy, max_seconds=policy.base_seconds)


DEFAULT = RetryPolicy(max_attempts=12, base_seconds=2.0, max_seconds=300.0, window_seconds=1800.0, jitter=0.2)

_MINUTE, _HOUR, _DAY = 60.0, 3600.0, 86_400.0

PATIENT = RetryPolicy(
    max_attempts=10,
    base_seconds=5.0,
    max_seconds=_DAY,
    window_seconds=4 * _DAY,
    jitter=0.2,
    schedule=(
        5.0,
        5 * _MINUTE,
        30 * _MINUTE,
        2 * _HOUR,
        5 * _HOUR,
        10 * _HOUR,
        14 * _HOUR,
        20 * _HOUR,
        24 * _HOUR,
    ),
)
"""The example schedule from Standard Webhooks 1.0.0: ten attempts over 75 h 35 min. Jitter can stretch that to 90 h 42
min, which is still within `window_seconds`.
"""


CHAT_RETRY_OVERRIDES: Mapping[str, object] = {"max_attempts": 75, "max_seconds": 1800.0, "window_seconds": _DAY}
"""The retry settings of chat endpoints, which a platform may throttle for hours. These settings allow 57 attempts in
one day, or up to 70 if jitter shortens the delays.
"""

PRESETS = {"patient": PATIENT}


def delay(policy: RetryPolicy, failed_attempt: int, draw: float) -> float:
    """Return the seconds to wait after attempt `failed_attempt` (from 1). `draw` is a random number in [0, 1)."""
    return _base_delay(policy, failed_attempt) * (1 + policy.jitter * (2 * draw - 1))


def next_retry_delay(
    policy: RetryPolicy, *, failed_attempt: int, age: float, draw: float, retry_after: float = 0.0, soon: bool = False
) -> float | None:
    """Return the seconds until the next attempt, or None if the delivery has run out of retries.

    `age` is the time in seconds from the start of the first attempt to the end of the failed one. `retry_after` is the
    delay that the endpoint requested, already capped. If `soon` is true, the first retry's delay is used. This is
    meant for failures that the endpoint did not cause.

    1. No attempt is made beyond `max_attempts`.
    2. No attempt is scheduled if the policy's own delay would end after `window_seconds`.
    3. A scheduled attempt is always made, however long a circuit breaker, rate limit, pause or 429 delays it. If it is
       delayed past the window, rule 2 makes it the last.
    4. A `Retry-After` longer than the policy's delay is honored, even past the window. Rule 2 again makes that attempt
       the last. Jitter only lengthens this delay.

    For example, under `DEFAULT`, a failure at age 1600 with a delay of 300 s is not retried, because 1900 > 1800.
    A failure at age 62 schedules an attempt at 126. If the circuit breaker stays open until 2400, that attempt is made
    at 2400 and is the last. An endpoint that responds to the first attempt with `Retry-After: 3600` gets one more
    attempt, an hour later.
    """
    planned = delay(policy, 1 if soon else failed_attempt, draw)
    if failed_attempt >= policy.max_attempts or age + planned > policy.window_seconds:
        return None
    return max(planned, retry_after * (1 + policy.jitter * draw))


def exponential_delay(seconds: float, times: int, maximum: float) -> float:
    """Return `seconds * 2**times`, capped at `maximum`, without overflowing."""
    product: float = seconds * 2.0 ** min(times, _MAX_DOUBLINGS)
    return min(product, maximum)


def _base_delay(policy: RetryPolicy, failed_attempt: int) -> float:
    if policy.schedule:
        return policy.schedule[min(failed_attempt, len(policy.schedule)) - 1]
    return exponential_delay(policy.base_seconds, failed_attempt - 1, policy.max_seconds)
