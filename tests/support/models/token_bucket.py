"""The token bucket that enforces an endpoint's rate limit.

The state lives in the database, where all dispatchers share it and SQL statements implement the same logic. Times are
seconds on the database's clock. Concurrent transactions may supply times out of order, which adds no tokens. A larger
backward jump of the clock refills the bucket. Without such a jump, at most `burst + rate * t` tokens are consumed in
any `t` seconds.
"""

from dataclasses import dataclass

CLOCK_RESET_SECONDS = 60.0
"""A stored time further in the future than this means that the clock was set back. Waiting for the clock to catch up
would block every active endpoint for that long.
"""


@dataclass(frozen=True, slots=True)
class TokenBucket:
    """A bucket that held `tokens` at time `at` and refills at `rate` tokens per second, up to `burst`.

    `rate` is positive and `burst` is at least 1. Both may change between calls; tokens above `burst` are discarded.
    """

    rate: float
    burst: float
    tokens: float
    at: float

    def available(self, now: float) -> float:
        """Return the number of tokens at `now`, including fractions."""
        if self._clock_was_reset(now):
            return self.burst
        return min(self.burst, self.tokens + self.rate * max(0.0, now - self.at))

    def after_refund(self, now: float, unused: int, taken_at: float) -> float:
        """Return the number of tokens after a refund of `unused` tokens that were taken at `taken_at`.

        A full bucket would have discarded the refill since then. Only tokens in excess of that refill are returned, so
        that the same period is not credited twice.
        """
        wasted = self.rate * max(0.0, now - taken_at)
        returned = max(0.0, unused - wasted)
        return min(self.burst, self.available(now) + returned)

    def _clock_was_reset(self, now: float) -> bool:
        return self.at - now > CLOCK_RESET_SECONDS
