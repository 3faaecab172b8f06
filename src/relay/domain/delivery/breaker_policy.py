"""The thresholds of the circuit breaker, whose rules are in `circuit_breaker`."""

from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class BreakerPolicy:
    """A circuit breaker's settings. `threshold` consecutive failures open the breaker for `cooldown_seconds`. Each
    failed probe doubles the cooldown, up to `max_cooldown_seconds`.
    """

    threshold: int = 5
    cooldown_seconds: float = 30.0
    max_cooldown_seconds: float = 300.0
