"""An inbox: drop duplicate deliveries inside the receiver's own PostgreSQL transaction.

`connection` is a connection, session or cursor of psycopg, SQLAlchemy or Django. If it is async, await the result.
No function commits your transaction.
"""

from __future__ import annotations

from collections.abc import Coroutine
from typing import Any, overload

from relay_client._database import AsyncConnection, check_text, execute

__all__ = ["SCHEMA", "claim", "create_table"]

SCHEMA = (
    """create table if not exists relay_inbox (
    id text primary key,
    created_at timestamptz not null default now()
)""",
)
"""The statements that create the table, for use in a migration."""

_INSERT = "insert into relay_inbox (id) values (%(id)s) on conflict do nothing returning 1"


@overload
def create_table(connection: AsyncConnection) -> Coroutine[Any, Any, None]: ...  # type: ignore[overload-overlap]  # async first
@overload
def create_table(connection: object) -> None: ...
def create_table(connection: object) -> object:
    """Create the table `relay_inbox` unless it exists."""
    return execute(connection, SCHEMA, {}, lambda _: None)


@overload
def claim(connection: AsyncConnection, delivery_id: str) -> Coroutine[Any, Any, bool]: ...  # type: ignore[overload-overlap]  # async first
@overload
def claim(connection: object, delivery_id: str) -> bool: ...
def claim(connection: object, delivery_id: str) -> object:
    """Record a delivery in the current transaction. Return True if it is new, and False if it is a duplicate.

    Apply the event in the same transaction, so that a rollback also undoes the claim. A concurrent duplicate waits for
    the first transaction to end.
    """
    check_text("delivery_id", delivery_id)
    return execute(connection, [_INSERT], {"id": delivery_id}, lambda rows: rows == 1)
