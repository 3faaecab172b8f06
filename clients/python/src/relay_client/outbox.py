"""A transactional outbox: store an event in your own PostgreSQL transaction, and forward it to Relay after the commit.

`connection` is a connection, session or cursor of psycopg, asyncpg, SQLAlchemy, Django or SQLite. If it is async, await
the result. No function commits your transaction.
"""

# ruff: noqa: A002 - `type` is the name in Relay's API

import threading
from collections.abc import Coroutine, Sequence
from datetime import datetime
from typing import Any, overload

from relay_client._client import Relay
from relay_client._database import AsyncConnection, Query, execute, run_sync
from relay_client._event_rules import check_event
from relay_client._json import Encoder
from relay_client._models import Event, new_key
from relay_client._orm_rows import find_rows, flush_row
from relay_client._outbox_function import CREATE_FUNCTION, FUNCTION_BLOCK
from relay_client._outbox_rows import insert_event
from relay_client._payload import encode_payload
from relay_client._tables import check_block, create_statement, do_block

__all__ = ["SCHEMA", "create_table", "enqueue", "forward"]

_TABLE = """create table if not exists relay_outbox (
    id bigint generated always as identity primary key,
    type text not null,
    payload bytea not null,
    tenant text,
    idempotency_key text not null default gen_random_uuid(),
    ordering_key text,
    subject text,
    created_at timestamptz not null default now(),
    rejected_at timestamptz,
    error text
)"""

SCHEMA = (
    _TABLE,
    "create index if not exists relay_outbox_rejected on relay_outbox (ordering_key) where rejected_at is not null",
    do_block(f"begin {check_block('relay_outbox')}; {FUNCTION_BLOCK}; end"),
)
"""The statements that create the table and the function `relay_enqueue`, for use in a migration.

Programs unpack them and refer to them by position, so their number and order are fixed.
"""

_GUARDED_SCHEMA = (create_statement("relay_outbox", _TABLE), SCHEMA[1], CREATE_FUNCTION)
"""Like `SCHEMA`, but rejects another program's table before any other statement runs."""

_SQLITE_SCHEMA = (
    _TABLE.replace("bigint generated always as identity", "integer not null")
    .replace("bytea", "blob")
    .replace("gen_random_uuid()", "(lower(hex(randomblob(16))))")
    .replace("timestamptz", "datetime")
    .replace("now()", "current_timestamp"),
    SCHEMA[1],
)


@overload
def create_table(connection: AsyncConnection) -> Coroutine[Any, Any, None]: ...  # type: ignore[overload-overlap]  # async first
@overload
def create_table(connection: object) -> None: ...
def create_table(connection: object) -> object:
    """Create the table `relay_outbox` unless it exists. On PostgreSQL, also create or update `relay_enqueue`."""
    return execute(connection, Query(_GUARDED_SCHEMA, sqlite_statements=_SQLITE_SCHEMA), lambda _: None)


@overload
def enqueue(  # type: ignore[overload-overlap]  # async first
    connection: AsyncConnection,
    type: str,
    payload: object,
    *,
    tenant: str | None = None,
    idempotency_key: str | None = None,
    ordering_key: str | None = None,
    subject: str | None = None,
    schema: str | None = None,
    channels: Sequence[str] | None = None,
    envelope: bool = False,
    timestamp: datetime | str | None = None,
    encoder: Encoder | None = None,
) -> Coroutine[Any, Any, str]: ...
@overload
def enqueue(
    connection: object,
    type: str,
    payload: object,
    *,
    tenant: str | None = None,
    idempotency_key: str | None = None,
    ordering_key: str | None = None,
    subject: str | None = None,
    schema: str | None = None,
    channels: Sequence[str] | None = None,
    envelope: bool = False,
    timestamp: datetime | str | None = None,
    encoder: Encoder | None = None,
) -> str: ...
def enqueue(  # noqa: PLR0913 - the options of `Relay.send`
    connection: object,
    type: str,
    payload: object,
    *,
    tenant: str | None = None,
    idempotency_key: str | None = None,
    ordering_key: str | None = None,
    subject: str | None = None,
    schema: str | None = None,
    channels: Sequence[str] | None = None,
    envelope: bool = False,
    timestamp: datetime | str | None = None,
    encoder: Encoder | None = None,
) -> object:
    """Insert an event in the current transaction, and return its idempotency key, which becomes the event's ID.

    `payload` is serialized as JSON, unless it is bytes that already are JSON. The options are those of `Relay.send`,
    except `deliver_at`. An event that Relay would always reject raises `TypeError` or `ValueError`, which leaves the
    transaction usable.

    A SQLAlchemy session is flushed first if there is an `ordering_key`, or if the payload contains one of its rows.
    """
    key = new_key() if idempotency_key is None else idempotency_key
    rows = find_rows(payload)

    def insert(target: object) -> object:
        for row in rows:
            flush_row(row)
        has_own_key = idempotency_key is not None
        body = encode_payload(
            type, payload, encoder=encoder, envelope=envelope, timestamp=timestamp, has_own_key=has_own_key
        )
        event = Event(
            type,
            body,
            tenant=tenant,
            idempotency_key=key,
            ordering_key=ordering_key,
            subject=subject,
            schema=schema,
            channels=channels,
        )
        check_event(event, body)
        return insert_event(target, event)

    return run_sync(connection, insert) if rows else insert(connection)


def forward(
    database_url: str,
    relay: Relay,
    *,
    once: bool = False,
    stop: threading.Event | None = None,
    batch_size: int = 500,
    poll_seconds: float = 0.2,
) -> int:
    """Post committed rows to Relay until `stop` is set, and return the number that Relay accepted.

    Failures of Relay or the database are logged and retried. With `once`, they are raised instead, and the function
    returns as soon as no row can be forwarded. Rejections that can heal are retried at the start, and without `once`
    also with backoff. It needs psycopg 3, which the `outbox` extra installs.
    """
    from relay_client._forwarder import Forwarder  # noqa: PLC0415 - psycopg is optional
    from relay_client._forwarder_connection import ForwarderConnection  # noqa: PLC0415 - psycopg is optional

    if not 1 <= batch_size <= 1000:
        raise ValueError("The batch size must be from 1 to 1,000.")
    if not 0 < poll_seconds <= 3600:
        raise ValueError("The poll interval must be more than 0 and at most 3,600 seconds.")
    stop = stop or threading.Event()
    return Forwarder(
        ForwarderConnection(database_url, stop), relay, batch_size, poll_seconds, stop=stop, once=once
    ).run()
