"""Run a statement in the caller's PostgreSQL transaction, without depending on the caller's library."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Coroutine, Mapping, Sequence
from typing import Any, Protocol, TypeVar

T = TypeVar("T")

_SQLALCHEMY_MODULES = ("sqlalchemy.engine.base", "sqlalchemy.orm", "sqlalchemy.ext.asyncio")


class AsyncConnection(Protocol):
    """An async connection, session or cursor of psycopg or SQLAlchemy."""

    @property
    def execute(self) -> Callable[..., Coroutine[Any, Any, Any]]: ...


def execute(
    connection: Any, statements: Sequence[str], params: Mapping[str, object], result: Callable[[int], T]
) -> T | Coroutine[Any, Any, T]:
    """Run statements with `%(name)s` placeholders, and return `result` of the last one's row count.

    For an async connection, return a coroutine that does this.
    """
    modules = [kind.__module__ for kind in type(connection).__mro__]
    if hasattr(connection, "execute") and any(name.startswith(_SQLALCHEMY_MODULES) for name in modules):
        return _execute_sqlalchemy(connection, statements, params, result)
    if hasattr(connection, "fetchone"):
        # Use a new cursor, because the caller may still be reading from this one. Django's has its connection in `db`.
        connection = getattr(connection, "db", None) or connection.connection
    if not hasattr(connection, "cursor"):
        raise TypeError(
            "Expected a connection, session or cursor of psycopg, SQLAlchemy or Django, "
            f"not {type(connection).__name__}. An engine or a pool has no transaction to join."
        )
    cursor = connection.cursor()

    async def run_async() -> T:
        async with cursor:
            for statement in statements:
                await cursor.execute(statement, params)
            if cursor.rowcount < 0 and " returning " in statements[-1]:
                await cursor.fetchall()
            return result(cursor.rowcount)

    if inspect.iscoroutinefunction(cursor.execute):
        return run_async()
    with cursor:
        for statement in statements:
            cursor.execute(statement, params)
        if cursor.rowcount < 0 and " returning " in statements[-1]:
            cursor.fetchall()  # In psycopg's pipeline mode, the count is unknown until the result is fetched.
        return result(cursor.rowcount)


def _execute_sqlalchemy(
    connection: Any, statements: Sequence[str], params: Mapping[str, object], result: Callable[[int], T]
) -> T | Coroutine[Any, Any, T]:
    from sqlalchemy import text  # noqa: PLC0415 - SQLAlchemy is optional

    clauses = [text(statement % {name: f":{name}" for name in params}) for statement in statements]

    async def run_async() -> T:
        return result([await connection.execute(clause, params) for clause in clauses][-1].rowcount)

    if inspect.iscoroutinefunction(connection.execute):
        return run_async()
    return result([connection.execute(clause, params) for clause in clauses][-1].rowcount)


def libpq_url(url: str) -> str:
    """Remove the driver from a SQLAlchemy URL such as `postgresql+psycopg://`, which libpq cannot parse."""
    return re.sub(r"^postgres(ql)?\+\w+://", "postgresql://", url)


def check_text(name: str, value: object) -> None:
    """Reject a value that PostgreSQL cannot store or index, before it aborts the caller's transaction."""
    if not isinstance(value, str):
        raise TypeError(f"`{name}` must be a string, not {type(value).__name__}.")
    if not value or re.search(r"[\x00\ud800-\udfff]", value) or len(value.encode()) > 1024:
        raise ValueError(f"`{name}` must be 1 to 1,024 bytes of valid Unicode without NUL characters.")
