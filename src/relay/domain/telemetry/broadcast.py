"""Fan out telemetry events to several listeners."""

from collections.abc import Sequence
from typing import Protocol, runtime_checkable

from relay.domain.telemetry.events import EVENT_TYPES, Listener, TelemetryEvent


@runtime_checkable
class SelectiveListener(Protocol):
    """A listener that ignores some classes of events."""

    def handles(self, kind: type[TelemetryEvent]) -> bool: ...


def _handles(listener: object, kind: type[TelemetryEvent]) -> bool:
    return not isinstance(listener, SelectiveListener) or listener.handles(kind)


class Broadcast:
    """A listener that forwards each event to its listeners, in order, and skips those that would ignore the event."""

    def __init__(self, listeners: Sequence[Listener]) -> None:
        self._listeners: dict[type[TelemetryEvent], list[Listener]] = {}
        for kind in EVENT_TYPES:
            self._listeners[kind] = [listener for listener in listeners if _handles(listener, kind)]

    def __call__(self, event: TelemetryEvent) -> None:
        for listener in self._listeners[type(event)]:
            listener(event)
