"""A transactional outbox: store an event in your own PostgreSQL transaction, and forward it to Relay after the commit.

`connection` is a connection, session or cursor of psycopg, SQLAlchemy or Django. If it is async, await the result.
No function commits your transaction.
"""

# ruff: noqa: A002 - `type` is the name in Relay's API

from __future__ import annotations

import threading
from collections.abc import Coroutine
from typing import Any, overload

from relay_client._client import Relay
from relay_client._database import AsyncConnection, check_text, execute, libpq_url
from relay_client._models import new_key
from relay_client._payload import encode_payload

__all__ = ["SCHEMA", "create_table", "enqueue", "forward"]

SCHEMA = (
    """create table if not exists relay_outbox (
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
)""",
    "create index if not exists relay_outbox_rejected on relay_outbox (ordering_key) where rejected_at is not null",
)
"""The statements that create the table, for use in a migration."""

_INSERT = """insert into relay_outbox (type, payload, tenant, idempotency_key, ordering_key, subject)
values (%(type)s, %(payload)s, %(tenant)s, %(idempotency_key)s, %(ordering_key)s, %(subject)s)"""


@overload
def create_table(connection: AsyncConnection) -> Coroutine[Any, Any, None]: ...  # type: ignore[overload-overlap]  # async first
@overload
def create_table(connection: object) -> None: ...
def create_table(connection: object) -> object:
    """Create the table `relay_outbox` unless it exists."""
    return execute(connection, SCHEMA, {}, lambda _: None)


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
) -> str: ...
def enqueue(
    connection: object,
    type: str,
    payload: object,
    *,
    tenant: str | None = None,
    idempotency_key: str | None = None,
    ordering_key: str | None = None,
    subject: str | None = None,
) -> object:
    """Insert an event in the current transaction, and return its idempotency key, which becomes the event's ID.

    `payload` is serialized as JSON, unless it is bytes that already are JSON. A `TypeError` or `ValueError` leaves the
    transaction usable.
    """
    key = new_key() if idempotency_key is None else idempotency_key
    fields = {"type": type, "tenant": tenant, "idempotency_key": key, "ordering_key": ordering_key, "subject": subject}
    for name, value in fields.items():
        if value is not None or name == "type":
            check_text(name, value)
    return execute(connection, [_INSERT], {**fields, "payload": encode_payload(type, payload)}, lambda _: key)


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
    returns as soon as no row can be forwarded. It needs psycopg 3, which the `outbox` extra installs.
    """
    from relay_client._forwarder import Forwarder  # noqa: PLC0415 - psycopg is optional

    if not 1 <= batch_size <= 1000:
        raise ValueError("The batch size must be from 1 to 1,000.")
    if not 0 < poll_seconds <= 3600:
        raise ValueError("The poll interval must be more than 0 and at most 3,600 seconds.")
    return Forwarder(relay, batch_size, poll_seconds, stop or threading.Event(), once=once).run(libpq_url(database_url))
