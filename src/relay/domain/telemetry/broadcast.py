"""Fan out telemetry events to several listeners."""

from __future__ import annotations

from dataclasses import dataclass

from relay.domain.telemetry.events import Listener, TelemetryEvent


@dataclass(frozen=True, slots=True)
class Broadcast:
    """A listener that forwards every event to each of its listeners, in order."""

    listeners: tuple[Listener, ...]

    def __call__(self, event: TelemetryEvent) -> None:
        for listener in self.listeners:
            listener(event)
