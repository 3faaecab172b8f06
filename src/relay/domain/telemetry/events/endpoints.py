"""Telemetry events about endpoints' health and the emails that report it."""

from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.telemetry.declaration import INFO, WARNING, EndpointEvent, TelemetryEvent, telemetry_event


def _breaker_level(event: BreakerMoved) -> int:
    """warning when the circuit breaker opens, otherwise info"""
    return WARNING if event.state is BreakerState.OPEN else INFO


@telemetry_event(_breaker_level)
class BreakerMoved(EndpointEvent):
    """An endpoint's circuit breaker changed state.

    `trips` is the number of times that it has opened since it was last closed, and `seconds` is the latest cooldown.
    """

    state: BreakerState
    trips: int
    seconds: float


@telemetry_event(INFO, log_name="lane_held")
class EndpointThrottled(EndpointEvent):
    """An endpoint returned 429, so sending to it is paused for `seconds`."""

    seconds: float


@telemetry_event(WARNING)
class EndpointDisabled(EndpointEvent):
    """An endpoint reported that it no longer exists, or failed for too long. It is disabled until you resume it."""

    reason: str


@telemetry_event(INFO)
class EmailSent(TelemetryEvent):
    """The mail server accepted a notification email about `count` problems, or 0 for a widespread failure or a test."""

    tenant: str
    count: int


@telemetry_event(WARNING)
class EmailNotSent(TelemetryEvent):
    """A notification email failed. It is retried in `retry_seconds` if it is still needed."""

    tenant: str
    reason: str
    retry_seconds: float
