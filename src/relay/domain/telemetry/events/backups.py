"""Telemetry events about backups."""

from relay.domain.telemetry.declaration import DEBUG, TelemetryEvent, telemetry_event


@telemetry_event(DEBUG)
class BackupsMeasured(TelemetryEvent):
    """The status of backups was read."""

    age_seconds: float
    failing: bool
