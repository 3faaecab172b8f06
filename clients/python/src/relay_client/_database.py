"""Run statements in the caller's transaction, without depending on the caller's library.

Every function returns its result directly for a sync connection, and returns a coroutine for an async one.
"""

# ruff: noqa: PLC0415 - every database library is optional

import inspect
from collections.abc import Callable, Coroutine, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, field
from typing import Any, Protocol

from relay_client._orm_rows import flush_session


class AsyncConnection(Protocol):
    """An async connection, session or cursor."""

    @property
    def execute(self) -> Callable[..., Coroutine[Any, Any, Any]]: ...


@dataclass(frozen=True, slots=True)
class Query:
    """Statements with `%(name)s` placeholders. The last one gives the result."""

    statements: Sequence[str]
    params: Mapping[str, object] = field(default_factory=dict)
    sqlite_statements: Sequence[str] | None = None
    """The statements for SQLite, if they differ."""
    flush: bool = False
    """Whether a SQLAlchemy session writes its pending changes first."""
    on_autocommit: Callable[[], None] | None = None
    """A function to call first if the statements would commit by themselves."""

    @property
    def returns_rows(self) -> bool:
        return self.statements[-1].startswith("select ") or " returning " in self.statements[-1]

    def prepare(self, driver: Any, placeholder: str) -> list[str]:
        """Check the driver's transaction, and return the statements in its dialect."""
        if self.on_autocommit and _autocommits(driver):
            self.on_autocommit()
        statements = self.sqlite_statements if self.sqlite_statements and _is_sqlite(driver) else self.statements
        names = {name: placeholder.format(name=name, number=number) for number, name in enumerate(self.params, 1)}
        return [statement % names for statement in statements]


def execute[T](
    connection: Any, query: Query, result: Callable[[list[tuple[Any, ...]]], T]
) -> T | Coroutine[Any, Any, T]:
    """Run the query, and return `result` of its rows."""

    def finish(rows: Sequence[Any]) -> T:
        return result([tuple(row.values() if isinstance(row, Mapping) else row) for row in rows])

    connection = _unwrap(connection)
    run = _runner(connection)

    async def run_async() -> T:
        return finish(await run(connection, query))

    return run_async() if inspect.iscoroutinefunction(run) else finish(run(connection, query))


def run_sync(connection: Any, function: Callable[[Any], object]) -> object:
    """Call `function` with the connection, in a context in which SQLAlchemy's sync API works."""
    connection = _unwrap(connection)
    return connection.run_sync(function) if _runner(connection) is _run_async_sqlalchemy else function(connection)


def _is_from(value: object, *modules: str) -> bool:
    """Return whether the value's class, or one of its bases, belongs to one of these modules or packages."""
    prefixes = tuple(f"{name}." for name in modules)
    return any(f"{kind.__module__}.".startswith(prefixes) for kind in value.__class__.__mro__)


def _is_sqlite(driver: object) -> bool:
    return _is_from(getattr(driver, "driver_connection", driver), "sqlite3", "aiosqlite")


def _autocommits(driver: Any) -> bool:
    """Return whether a driver's connection, or SQLAlchemy's adapter for it, would commit the next statement."""
    native = getattr(driver, "driver_connection", driver)
    if _is_sqlite(native):
        return not native.in_transaction and (
            native.isolation_level is None or getattr(native, "autocommit", None) is True
        )
    if hasattr(native, "is_in_transaction"):  # asyncpg always autocommits, unless SQLAlchemy manages it.
        return getattr(driver, "autocommit", True) and not native.is_in_transaction()
    if not getattr(native, "autocommit", False):
        return False
    if hasattr(native, "info"):  # In psycopg 2 and 3, status 0 is idle.
        return bool(native.info.transaction_status == 0)
    return not getattr(native, "_in_transaction", False)  # pg8000 has no public equivalent.


def _unwrap(connection: Any) -> Any:
    """Return the current session of a scoped session, or the connection of a cursor."""
    if _is_from(connection, "sqlalchemy.orm.scoping", "sqlalchemy.ext.asyncio.scoping"):
        return connection()
    if _is_from(connection, "aiosqlite.cursor"):
        # Its public `connection` belongs to another thread, so find aiosqlite's wrapper by its type.
        return next((each for each in vars(connection).values() if _is_from(each, "aiosqlite")), connection)
    if hasattr(connection, "fetchone"):
        # Use a new cursor, because the caller may still be reading from this one. Django's has its connection in `db`.
        return getattr(connection, "db", None) or connection.connection
    return connection


def _runner(connection: Any) -> Callable[[Any, Query], Any]:
    if hasattr(connection, "execute"):
        if _is_from(connection, "sqlalchemy.ext.asyncio"):
            return _run_async_sqlalchemy
        if _is_from(connection, "sqlalchemy.engine.base", "sqlalchemy.orm"):
            return _run_sqlalchemy
    if not hasattr(connection, "cursor"):
        raise TypeError(
            "Expected a connection, session or cursor of psycopg, asyncpg, SQLAlchemy, Django or SQLite, "
            f"not {type(connection).__name__}. An engine or a pool has no transaction to join."
        )
    if _is_from(connection, "asyncpg"):
        return _run_asyncpg
    return _run_async_cursor if inspect.iscoroutinefunction(getattr(connection, "commit", None)) else _run_cursor


def _prepare_cursor(connection: Any, cursor: Any, query: Query) -> list[str]:
    if _is_from(cursor, "psycopg"):
        from psycopg.rows import tuple_row

        cursor.row_factory = tuple_row
    if hasattr(connection, "in_atomic_block"):  # Django translates placeholders itself.
        return query.prepare(connection.connection, "%({name})s")
    return query.prepare(connection, ":{name}" if _is_sqlite(connection) else "%({name})s")


def _run_cursor(connection: Any, query: Query) -> Any:
    with closing(connection.cursor()) as cursor:
        for statement in _prepare_cursor(connection, cursor, query):
            cursor.execute(statement, query.params)
        return cursor.fetchall() if query.returns_rows else []


async def _run_async_cursor(connection: Any, query: Query) -> Any:
    async with connection.cursor() as cursor:
        for statement in _prepare_cursor(connection, cursor, query):
            await cursor.execute(statement, query.params)
        return await cursor.fetchall() if query.returns_rows else []


async def _run_asyncpg(connection: Any, query: Query) -> Any:
    return [await connection.fetch(each, *query.params.values()) for each in query.prepare(connection, "${number}")][-1]


async def _run_async_sqlalchemy(connection: Any, query: Query) -> Any:
    return await connection.run_sync(_run_sqlalchemy, query)


def _run_sqlalchemy(target: Any, query: Query) -> Any:
    from sqlalchemy import orm, text

    connection, options = target, {}
    # SQLModel overrides `execute` only to deprecate it.
    run: Any = orm.Session.execute if _is_from(target, "sqlmodel") else target.__class__.execute
    if isinstance(target, orm.Session):
        if query.flush:
            flush_session(target)
        bind = _session_bind(target, text(query.statements[-1]))
        connection, options = target.connection(bind_arguments={"bind": bind}), {"bind_arguments": {"bind": bind}}
    statements = query.prepare(connection.connection, ":{name}")
    results = [run(target, text(statement), query.params, **options) for statement in statements]
    return results[-1].all() if query.returns_rows else []


def _session_bind(session: Any, clause: object) -> Any:
    """Return the session's default engine or connection, or else the only one in its `binds`."""
    from sqlalchemy.exc import UnboundExecutionError

    try:
        return session.get_bind(clause=clause)
    except UnboundExecutionError:
        # The attribute is private before SQLAlchemy 2.1.
        binds = set((getattr(session, "binds", None) or getattr(session, "_Session__binds", {})).values())
    if len(binds) != 1:
        raise TypeError(
            "The session has no default `bind`, and its `binds` do not name exactly one database. Flush it, and pass "
            "`session.connection(bind_arguments={'mapper': YourModel})` instead."
        )
    return binds.pop()
