"""Explain a backlog that one of Relay's own limits causes.

A `BacklogLimited` notice has the limit, the backlog's size, and a command that raises the limit.
"""

from relay.domain.telemetry.maintenance import BacklogLimit, BacklogLimited
from relay.wording.durations import format_duration

_LIMITS = {
    BacklogLimit.RATE_LIMIT: "the endpoint's rate limit of {:g} per second",
    BacklogLimit.ENDPOINT_CONCURRENCY: "the endpoint's concurrency limit of {:g} per dispatcher worker",
    BacklogLimit.DISPATCHER_CAPACITY: "their share of the {:g} concurrent requests per dispatcher worker",
}


def describe_bottleneck(notice: BacklogLimited) -> str:
    """Explain a backlog that a limit causes. The text leads up to the notice's command."""
    if notice.limit is BacklogLimit.DISPATCHER_CAPACITY:
        return f"{_describe_cause(notice)} To allow more, restart Relay with a higher limit."
    return f"{_describe_cause(notice)} If the receiver can take more, run:"


def describe_bottleneck_for_button(notice: BacklogLimited) -> str | None:
    """Explain a backlog on a page that replaces the command with a button. Return None if a button cannot help."""
    if not notice.suggested_options:
        return None
    return f"{_describe_cause(notice)} If the receiver can take more, raise the limit."


def _describe_cause(notice: BacklogLimited) -> str:
    limit = _LIMITS[notice.limit].format(notice.value)
    drain_time = format_duration(notice.drain_seconds * 1000)
    return f"{notice.backlog:,} deliveries are waiting for {limit}. Without new events, they drain in {drain_time}."
