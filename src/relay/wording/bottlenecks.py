"""Explain a backlog that one of Relay's own limits causes."""

from __future__ import annotations

from relay.domain.telemetry.maintenance import BacklogLimit, BacklogLimited
from relay.wording.durations import format_duration

_RAISE_IT = "If the receiver can take more, run:"
_BOTTLENECKS = {
    BacklogLimit.RATE_LIMIT: ("the endpoint's rate limit of {:g} per second", _RAISE_IT),
    BacklogLimit.ENDPOINT_CONCURRENCY: ("the endpoint's concurrency limit of {:g} per dispatcher worker", _RAISE_IT),
    BacklogLimit.DISPATCHER_CAPACITY: (
        "their share of the {:g} concurrent requests per dispatcher worker",
        "To allow more, restart Relay with this setting:",
    ),
}


def describe_bottleneck(notice: BacklogLimited) -> str:
    """Explain a backlog that a limit causes. The text leads up to the notice's command."""
    limit, remedy = _BOTTLENECKS[notice.limit]
    return (
        f"{notice.backlog:,} deliveries are waiting for {limit.format(notice.value)}. "
        f"Without new events, they drain in {format_duration(notice.drain_seconds * 1000)}. {remedy}"
    )


def without_update_command(text: str) -> str:
    """End a bottleneck's description before its `relay endpoints update`, for a page that offers a button instead."""
    cause, leads_to_command, _ = text.partition(_RAISE_IT)
    return f"{cause}If the receiver can take more, raise the limit." if leads_to_command else text
