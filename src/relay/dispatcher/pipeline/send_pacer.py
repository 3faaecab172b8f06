"""Keep an endpoint's rate limit after its script has run.

A claim pays for the rate limit before the script runs. Deliveries that wait for a script worker can then become ready
together. Each process therefore keeps a second token bucket, which it charges when a request is ready.
"""

from collections import OrderedDict
from typing import NamedTuple
from uuid import UUID

from relay.domain.endpoints.config import DeliveryOptions


class _Bucket(NamedTuple):
    tokens: float  # Negative while requests wait.
    counted_at: float
    full_at: float


class SendPacer:
    """The token buckets of the endpoints that have sent lately. Times are monotonic seconds."""

    def __init__(self) -> None:
        self._buckets: OrderedDict[UUID, _Bucket] = OrderedDict()

    def reserve(self, endpoint: UUID, options: DeliveryOptions, now: float, *, max_wait: float) -> float:
        """Take a token, and return the seconds until it may be used.

        An earlier script's delay fitted in its lease, so it cannot explain a wait beyond `max_wait`. This bucket is
        then out of date, for example because an unsent delivery's claim got a refund. Take no token, and return zero.
        """
        self._forget_full(now)
        rate, tokens = options.rate_per_second, float(options.burst)
        if bucket := self._buckets.get(endpoint):
            tokens = min(tokens, bucket.tokens + rate * (now - bucket.counted_at))
        tokens -= 1
        wait = max(0.0, -tokens / rate)
        if wait > max_wait:
            return 0.0
        self._buckets[endpoint] = _Bucket(tokens, now, full_at=now + (options.burst - tokens) / rate)
        self._buckets.move_to_end(endpoint)
        return wait

    def _forget_full(self, now: float) -> None:
        while self._buckets and next(iter(self._buckets.values())).full_at <= now:
            self._buckets.popitem(last=False)
