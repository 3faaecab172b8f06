"""Checks that deliveries end, and wait only for a reason. A slow machine cannot fail them."""

from datetime import UTC, datetime, timedelta

from tests.system.chaos.model import RETRY_BASE_SECONDS, RETRY_JITTER
from tests.system.chaos.responses import RETRY_AFTER_SECONDS, THROTTLED

SHORT_WAIT_SECONDS = 5
"""Longer than a cooldown, a 429's hold, and the delay of a delivery that a dispatcher released unsent."""

_DEFERRALS = """
    select distinct e.name, a.reason from delivery_attempts a
    join deliveries d on d.id = a.delivery_id join endpoints e on e.id = d.endpoint_id
    where a.outcome_class = 'deferred'
"""


def waits_have_a_cause(view):
    """A pending delivery waits only for its own endpoint's limits. A first attempt passes an open circuit breaker."""
    endpoint, shown = view
    absent = _absent_limits(endpoint)
    for event, row in shown.items():
        if row["waiting_for"] in absent or (row["waiting_for"] == "breaker" and not row["attempts"]):
            yield f"{endpoint.latest(event)} waits for a limit that does not apply to it: {row}"


def attempts_are_scheduled(view):
    """Unless an operation has blocked it, a delivery is due after its own planned wait, backoff or `Retry-After`."""
    endpoint, shown = view
    for event, row in shown.items():
        # During a probe, the other deliveries show its deadline.
        if row["next_attempt_at"] and row["waiting_for"] not in ("breaker", *endpoint.long_limits):
            latest = endpoint.latest(event)
            asked = [RETRY_AFTER_SECONDS.get(each.status, 0) for each in latest.arrivals]
            if event in endpoint.scheduled_for:
                asked.append((endpoint.scheduled_for[event] - event.posted_at).total_seconds())
            seconds = max(SHORT_WAIT_SECONDS, RETRY_BASE_SECONDS * 2**latest.attempts, *asked) * (1 + RETRY_JITTER)
            if datetime.fromisoformat(row["next_attempt_at"]) > datetime.now(UTC) + timedelta(seconds=seconds):
                yield f"{latest} is not due within {seconds:g} s, after {latest.arrivals}: {row}"


def deferrals_have_a_cause(world):
    """Relay's records also show the waits that ended between two polls."""
    for name, limit in world.fetch(_DEFERRALS):
        endpoint = world.all_endpoints.get(name)  # A deleted customer's endpoints lose their names.
        # A resume sets a hold that ends at once. A claim that began just before it can still record that hold.
        if endpoint and limit in _absent_limits(endpoint) and not (limit == "retry_after" and endpoint.was_stopped):
            yield f"deliveries to {endpoint} waited for {limit}, which never applied to it"


def _absent_limits(endpoint):
    """Return the limits that have never had a reason to block the endpoint."""
    applies = {
        "paused": endpoint.was_stopped,
        "rate_limit": endpoint.has_rate_limit,
        "retry_after": any(each.status == THROTTLED for each in endpoint.all_arrivals),
        "breaker": endpoint.breaker_may_have_opened(),
    }
    return {limit for limit, does_apply in applies.items() if not does_apply}
