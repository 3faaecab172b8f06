"""Telemetry events about the embedded database's volume."""

from relay.domain.telemetry.declaration import DEBUG, ERROR, INFO, WARNING, TelemetryEvent, telemetry_event


@telemetry_event(DEBUG)
class DiskMeasured(TelemetryEvent):
    """The embedded database's volume was measured."""

    size_bytes: int
    available_bytes: int
    seconds_left: float


@telemetry_event(WARNING)
class DiskSpaceLow(TelemetryEvent):
    """The embedded database's volume is nearly full, or will be within a week."""

    available_bytes: int
    days_left: float | None
    remedy: str


@telemetry_event(ERROR)
class DiskFilled(TelemetryEvent):
    """The embedded database's volume is down to its reserve. New events get 503, and deliveries continue."""

    available_bytes: int
    remedy: str


@telemetry_event(INFO)
class DiskAcceptsEvents(TelemetryEvent):
    """The embedded database's volume is no longer full, so new events are accepted again."""

    available_bytes: int


@telemetry_event(INFO)
class DiskRecovered(TelemetryEvent):
    """The embedded database's volume has enough space again."""

    available_bytes: int
    days_left: float | None
