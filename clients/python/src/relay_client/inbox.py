"""An inbox: drop duplicate deliveries inside the receiver's own PostgreSQL transaction.

`connection` is a connection, session or cursor of psycopg, asyncpg, SQLAlchemy, Django or SQLite. If it is async, await
the result. No function commits your transaction.
"""

import re
from collections.abc import Coroutine, Generator
from types import CoroutineType
from typing import Any, NoReturn, overload

from relay_client._database import AsyncConnection, Query, execute
from relay_client._tables import create_statement

__all__ = ["SCHEMA", "claim", "create_table"]

_TABLE = """create table if not exists relay_inbox (
    id text primary key,
    created_at timestamptz not null default now()
)"""

SCHEMA = (create_statement("relay_inbox", _TABLE),)
"""The statements that create the table, for use in a migration. Programs rely on there being exactly one."""

_SQLITE_SCHEMA = (
    """create table if not exists relay_inbox (
    id text not null primary key,
    created_at datetime not null default current_timestamp
)""",
)

# `created_at` has no default in a table that Django created without migrations.
_INSERT = """insert into relay_inbox (id, created_at) values (%(id)s, current_timestamp)
on conflict do nothing returning 1"""


@overload
def create_table(connection: AsyncConnection) -> Coroutine[Any, Any, None]: ...  # type: ignore[overload-overlap]  # async first
@overload
def create_table(connection: object) -> None: ...
def create_table(connection: object) -> object:
    """Create the table `relay_inbox` unless it exists."""
    return execute(connection, Query(SCHEMA, sqlite_statements=_SQLITE_SCHEMA), lambda _: None)


@overload
def claim(connection: AsyncConnection, delivery_id: str) -> Coroutine[Any, Any, bool]: ...  # type: ignore[overload-overlap]  # async first
@overload
def claim(connection: object, delivery_id: str) -> bool: ...
def claim(connection: object, delivery_id: str) -> object:
    """Record a delivery in the current transaction. Return True if it is new, and False if it is a duplicate.

    Apply the event in the same transaction, so that a rollback also undoes the claim. A concurrent duplicate waits for
    the first transaction to end. Outside a transaction, this raises `RuntimeError` and writes nothing.
    """
    _check_id(delivery_id)
    result = execute(connection, Query([_INSERT], {"id": delivery_id}, on_autocommit=_reject_autocommit), bool)
    return result if isinstance(result, bool) else _PendingClaim(result)


def _reject_autocommit() -> NoReturn:
    raise RuntimeError(
        "inbox.claim was called outside a transaction, so a handler that fails would lose the event. "
        "Claim and apply the event in one transaction, such as Django's `transaction.atomic()`."
    )


def _check_id(value: object) -> None:
    """Reject a value that PostgreSQL cannot store or index, before it aborts the caller's transaction."""
    if not isinstance(value, str):
        raise TypeError(f"`delivery_id` must be a string, not {type(value).__name__}.")
    if not value or re.search(r"[\x00\ud800-\udfff]", value) or len(value.encode()) > 1024:
        raise ValueError("`delivery_id` must be 1 to 1,024 bytes of valid Unicode without NUL characters.")


class _PendingClaim(Coroutine[Any, Any, bool]):
    """A coroutine without a truth value. A plain one is true, so a missing `await` would let every duplicate in."""

    __class__ = CoroutineType  # type: ignore[assignment]  # for callers that check `inspect.iscoroutine`

    def __init__(self, coroutine: Coroutine[Any, Any, bool]) -> None:
        self._coroutine = coroutine

    def __bool__(self) -> NoReturn:
        self._coroutine.close()
        raise TypeError("This connection is async. Write `await inbox.claim(...)`.")

    def __await__(self) -> Generator[Any, Any, bool]:
        return self._coroutine.__await__()

    def __getattr__(self, name: str) -> Any:
        return getattr(self._coroutine, name)

    def send(self, value: Any) -> Any:
        return self._coroutine.send(value)

    def throw(self, *exception: Any) -> Any:
        return self._coroutine.throw(*exception)

    def close(self) -> None:
        self._coroutine.close()
