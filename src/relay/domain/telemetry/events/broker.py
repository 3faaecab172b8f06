"""Telemetry events about the Redis broker."""

from relay.domain.telemetry.declaration import INFO, WARNING, TelemetryEvent, telemetry_event


def _broker_level(event: BrokerModeChanged) -> int:
    """warning when the broker becomes unavailable, info when it recovers"""
    return INFO if event.active else WARNING


@telemetry_event(_broker_level)
class BrokerModeChanged(TelemetryEvent):
    """The dispatcher switched between receiving work from the Redis broker (`active`) and polling the database."""

    active: bool
    reason: str


@telemetry_event(WARNING)
class BrokerEmptied(TelemetryEvent):
    """The broker lost its data in a restart, flush, eviction or failover. Due deliveries are published to it again."""


@telemetry_event(WARNING)
class BrokerEntriesDropped(TelemetryEvent):
    """Entries that are corrupt or were not written by Relay were removed from the broker's stream."""

    count: int
