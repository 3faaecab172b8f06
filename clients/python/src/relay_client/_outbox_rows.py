"""Store events as rows of `relay_outbox`, and read them back.

The table belongs to the application, so its columns never change. An event's channels and schema version are stored
after its type, as in `invoice.paid;channels=2026-03-01;schema=v1`. That is not a valid type, so a forwarder that
cannot read them never sends the event without them, as it would with separate columns.
"""

import re
from collections.abc import Coroutine, Sequence
from typing import Any

from relay_client._database import Query, execute
from relay_client._models import Event

SCHEMA_SEPARATOR = ";schema="
CHANNELS_SEPARATOR = ";channels="

# A row with an empty name does not match. It keeps its invalid type, which Relay rejects.
_WITH_CHANNELS = re.compile(f"([^;]*){CHANNELS_SEPARATOR}([^,]+(?:,[^,]+)*)")

_COLUMNS = "type, payload, tenant, idempotency_key, ordering_key, subject"

# `created_at` has no default in a table that Django created without migrations.
_INSERT = f"""insert into relay_outbox ({_COLUMNS}, created_at)
values (%(type)s, %(payload)s, %(tenant)s, %(idempotency_key)s, %(ordering_key)s, %(subject)s, current_timestamp)"""  # noqa: S608 - a constant


def insert_event(connection: object, event: Event) -> str | Coroutine[Any, Any, str]:
    """Insert an event whose payload is already encoded, and return its idempotency key."""
    params = {name: getattr(event, name) for name in _COLUMNS.split(", ")}
    if event.channels:
        params["type"] += CHANNELS_SEPARATOR + ",".join(event.channels)
    if event.schema is not None:
        params["type"] += SCHEMA_SEPARATOR + event.schema.rpartition("/")[2]
    # A session's pending updates must take their row locks before this row gets its ID, which decides the order.
    query = Query([_INSERT], params, flush=event.ordering_key is not None)
    return execute(connection, query, lambda _: event.idempotency_key)


def read_events(connection: object) -> list[Event] | Coroutine[Any, Any, list[Event]]:
    """Return every event that the connection can see, oldest first. Payloads are bytes."""
    query = Query([f"select {_COLUMNS} from relay_outbox order by id"])  # noqa: S608 - a constant
    return execute(connection, query, lambda rows: [to_event(row) for row in rows])


def to_event(row: Sequence[Any]) -> Event:
    stored_type, payload, tenant, key, ordering_key, subject = row
    event_type, has_schema, version = stored_type.partition(SCHEMA_SEPARATOR)
    channels = None
    if found := _WITH_CHANNELS.fullmatch(event_type):
        event_type, channels = found[1], found[2].split(",")
    return Event(
        event_type,
        bytes(payload),
        tenant=tenant,
        idempotency_key=key,
        ordering_key=ordering_key,
        subject=subject,
        schema=f"{event_type}/{version}" if has_schema else None,
        channels=channels,
    )
