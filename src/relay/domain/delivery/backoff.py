"""Exponential backoff, limited by a number of attempts and a time window.

A delay is always finite and non-negative. It never exceeds the policy's maximum plus jitter, unless the endpoint asks
for more with `Retry-After`.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from functools import lru_cache

_MAX_DOUBLINGS = 1023
"""The largest exponent for which `2.0 ** n` fits in a float. A larger one would raise `OverflowError`."""

MAX_OWN_ATTEMPTS = 1_000
"""The highest `max_attempts` that an endpoint can have."""


@dataclass(frozen=True, slots=True)
class RetryPolicy:
    """The retry policy for a delivery. The attempt count and the time window restart when the delivery is re-driven."""

    max_attempts: int
    base_seconds: float
    max_seconds: float
    # How long after the first attempt retries may be scheduled.
    window_seconds: float
    # The random variation as a fraction of the delay: 0.2 means up to 20% shorter or longer.
    jitter: float
    # Fixed delays in seconds between attempts, used instead of doubling. The last delay repeats if attempts remain.
    schedule: tuple[float, ...] = ()
    # The policy for vendors' events, unless they follow this one: see `vendor_retries`.
    for_vendors: RetryPolicy | None = field(default=None, compare=False, repr=False)

    def numbers(self) -> dict[str, float]:
        """Return the policy as an endpoint's `retry` option, without any fixed schedule."""
        return {name: getattr(self, name) for name in ("max_attempts", "base_seconds", "max_seconds", "window_seconds")}

    def with_overrides(self, overrides: Mapping[str, object]) -> RetryPolicy:
        """Return this policy with an endpoint's validated overrides applied.

        The overrides are either a `preset` from `PRESETS` or any of `max_attempts`, `base_seconds`, `max_seconds` and
        `window_seconds`.
        """
        if not overrides:
            return self
        if "preset" in overrides:
            return PRESETS[str(overrides["preset"])]
        policy = replace(self, **overrides)  # type: ignore[arg-type] # validated when saved
        if "max_seconds" in overrides or policy.base_seconds <= policy.max_seconds:
            return policy
        # The inherited maximum is below the new base delay, so raise it to match.
        return replace(policy, max_seconds=policy.base_seconds)


# If every attempt fails immediately, this policy makes attempts at 0, 2, 6, 14, 30, 62, 126, 254, 510, 810, 1110 and
# 1410 s. Jitter can push the twelfth to 1692 s, which is still inside the 1800 s window. Fewer attempts may fit if they
# time out or if the endpoint is blocked in between.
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

SVIX = replace(PATIENT, max_attempts=8, max_seconds=10 * _HOUR, schedule=(*PATIENT.schedule[:6], 10 * _HOUR))
"""The schedule of Svix: eight attempts over 27 h 35 min."""


# These settings allow 57 attempts in one day, or up to 70 if jitter shortens the delays.
CHAT_RETRY_OVERRIDES: Mapping[str, object] = {"max_attempts": 75, "max_seconds": 1800.0, "window_seconds": _DAY}
"""The retry settings for chat endpoints, which can be rate limited for hours."""

PRESETS = {"patient": PATIENT, "svix": SVIX}


def delay(policy: RetryPolicy, failed_attempt: int, draw: float) -> float:
    """Return the seconds to wait after a failed attempt (the first is 1). `draw` is a random number in [0, 1)."""
    return _base_delay(policy, failed_attempt) * (1 + policy.jitter * (2 * draw - 1))


def next_retry_delay(
    policy: RetryPolicy, *, failed_attempt: int, age: float, draw: float, retry_after: float = 0.0
) -> float | None:
    """Return the seconds until the next attempt, or None if the delivery has run out of attempts or time.

    - `age`: seconds from the start of the first attempt to the end of the failed one.
    - `retry_after`: the delay that the endpoint requested. The caller must cap it.
    """
    planned = delay(policy, failed_attempt, draw)
    # A retry is scheduled only if the policy's own delay ends within the window. For example, under `DEFAULT`, a
    # failure at age 1600 s with a delay of 300 s is not retried, because 1900 s is past the 1800 s window.
    #
    # Once scheduled, an attempt is always made, however long a circuit breaker, rate limit, pause or 429 delays it. For
    # example, a failure at 62 s schedules an attempt at 126 s. If the circuit breaker stays open until 2400 s, the
    # attempt is made then. It is the last one, because the window has ended.
    if failed_attempt >= policy.max_attempts or age + planned > policy.window_seconds:
        return None
    # A longer `Retry-After` is honored even past the window, and jitter only lengthens it. For example, under
    # `DEFAULT`, an endpoint that responds to the first attempt with `Retry-After: 3600` gets one last attempt an hour
    # later.
    return max(planned, retry_after * (1 + policy.jitter * draw))


@lru_cache(maxsize=256)
def planned_retries(policy: RetryPolicy, draw: float = 0.5) -> tuple[int, float]:
    """Return the number of attempts and the seconds until the last one, if each fails at once."""
    attempts, age = 1, 0.0
    while wait := next_retry_delay(policy, failed_attempt=attempts, age=age, draw=draw):
        attempts, age = attempts + 1, age + wait
    return attempts, age


def exponential_delay(seconds: float, times: int, maximum: float) -> float:
    """Return `seconds * 2**times`, capped at `maximum`, without overflowing."""
    product: float = seconds * 2.0 ** min(times, _MAX_DOUBLINGS)
    return min(product, maximum)


def _base_delay(policy: RetryPolicy, failed_attempt: int) -> float:
    if policy.schedule:
        return policy.schedule[min(failed_attempt, len(policy.schedule)) - 1]
    return exponential_delay(policy.base_seconds, failed_attempt - 1, policy.max_seconds)
