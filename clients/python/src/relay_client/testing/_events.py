"""Recorded events, which look the same whether they were sent or enqueued."""

import json
from collections.abc import Coroutine
from dataclasses import KW_ONLY, dataclass, fields
from datetime import datetime
from typing import Any, overload

from relay_client._database import AsyncConnection
from relay_client._models import Event, to_channels
from relay_client._outbox_rows import read_events


@dataclass(frozen=True, slots=True)
class RecordedEvent:
    """An event as Relay would store it. `payload` has the bytes that a receiver would get."""

    type: str
    payload: bytes
    _: KW_ONLY
    idempotency_key: str
    tenant: str | None = None
    ordering_key: str | None = None
    subject: str | None = None
    schema: str | None = None
    content_type: str = "application/json"
    deliver_at: datetime | None = None
    channels: tuple[str, ...] = ()

    def __post_init__(self) -> None:
        object.__setattr__(self, "channels", to_channels(self.channels))

    def json(self, **options: Any) -> Any:
        """Parse the payload. `options` are those of `json.loads`, such as `parse_float=Decimal`."""
        return json.loads(self.payload, **options)


@overload
def read_outbox(connection: AsyncConnection) -> Coroutine[Any, Any, list[RecordedEvent]]: ...  # type: ignore[overload-overlap]  # async first
@overload
def read_outbox(connection: object) -> list[RecordedEvent]: ...
def read_outbox(connection: object) -> object:
    """Return the outbox's events, oldest first, including those that the connection has not committed.

    It takes the same connections as `outbox.enqueue`. If the connection is async, await the result.
    """
    events = read_events(connection)
    return _recorded(events) if isinstance(events, list) else _recorded_async(events)


def _recorded(events: list[Event]) -> list[RecordedEvent]:
    names = [field.name for field in fields(RecordedEvent) if field.name != "content_type"]
    return [RecordedEvent(**{name: getattr(event, name) for name in names}) for event in events]


async def _recorded_async(events: Coroutine[Any, Any, list[Event]]) -> list[RecordedEvent]:
    return _recorded(await events)
