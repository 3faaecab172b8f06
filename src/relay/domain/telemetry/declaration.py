"""Declare a telemetry event, with its log level and log name."""

import re
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any, ClassVar, dataclass_transform

from relay.domain.endpoints.reference import EndpointRef

# These are the values of the `logging` module.
DEBUG, INFO, WARNING, ERROR = 10, 20, 30, 40

LogLevel = int | Callable[[Any], int]
"""A level, or a function that chooses one for each event. The function's docstring appears in the log reference."""


@dataclass(frozen=True, slots=True)
class TelemetryEvent:
    """The base class of telemetry events. Decorate each subclass with `telemetry_event`."""

    log_level: ClassVar[LogLevel]
    log_name: ClassVar[str]


@dataclass(frozen=True, slots=True)
class EndpointEvent(TelemetryEvent):
    """The base class of events about one endpoint. Their log lines have its `consumer`, `tenant` and `endpoint_id`."""

    endpoint: EndpointRef

    @property
    def consumer(self) -> str:
        return self.endpoint.name


EVENT_TYPES: list[type[TelemetryEvent]] = []
"""Every declared event. Import this from `relay.domain.telemetry.events`, which loads all of them."""


@dataclass_transform(frozen_default=True)
def telemetry_event[E: TelemetryEvent](level: LogLevel, *, log_name: str = "") -> Callable[[type[E]], type[E]]:
    """Make a class a frozen dataclass that is logged at `level`.

    The log name is public. By default it comes from the class, such as `leases_reaped` for `LeasesReaped`.
    """

    def declare(undecorated: type[E]) -> type[E]:
        event_class = dataclass(frozen=True, slots=True)(undecorated)
        event_class.log_level = level
        event_class.log_name = log_name or re.sub(r"(?<=[a-z])(?=[A-Z])", "_", event_class.__name__).lower()
        EVENT_TYPES.append(event_class)
        return event_class

    return declare
