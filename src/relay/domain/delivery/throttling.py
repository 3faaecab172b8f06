"""Keep an endpoint's flow control from using up its deliveries' retries.

A delivery gets an extra attempt for each of its 429s, as long as the endpoint keeps accepting other events. Relay does
not try to tell why an event is throttled, so the number of extra attempts is limited. The SQL function
`has_recent_success` decides whether the endpoint keeps accepting events.
"""

from __future__ import annotations

from relay.domain.delivery.backoff import RetryPolicy

MAX_EXTRA_ATTEMPTS = 100


def extra_attempts(policy: RetryPolicy, throttled_attempts: int) -> int:
    """Return the attempts that a delivery gets beyond its policy. A policy that turns retries off allows none."""
    if policy.max_attempts == 1:
        return 0
    return min(throttled_attempts, MAX_EXTRA_ATTEMPTS)
