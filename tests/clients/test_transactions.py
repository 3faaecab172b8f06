"""The outbox and the inbox join the caller's transaction, whichever object of whichever library they are given."""

# ruff: noqa: PLC0415 - only the slow tests pay for importing SQLAlchemy and Django

import asyncio
import inspect
import sqlite3
from contextlib import asynccontextmanager, closing, contextmanager, suppress
from datetime import UTC, datetime
from fractions import Fraction
from urllib.parse import quote, urlencode

import aiosqlite
import asyncpg
import psycopg
import pytest

from relay_client import Relay, inbox, outbox


class Rollback(Exception):
    pass


@pytest.fixture
def db(shared_dsn):
    with psycopg.connect(shared_dsn, autocommit=True) as connection:
        outbox.create_table(connection)
        inbox.create_table(connection)
        connection.execute("truncate relay_outbox, relay_inbox")
        yield connection


@contextmanager
def with_psycopg(dsn):
    with psycopg.connect(dsn, row_factory=psycopg.rows.dict_row) as connection, connection.pipeline():
        yield connection, connection.cursor()


@contextmanager
def with_sqlalchemy(dsn):
    from sqlalchemy import NullPool, create_engine, orm

    engine = create_engine("postgresql+psycopg://", creator=lambda: psycopg.connect(dsn), poolclass=NullPool)
    scoped = orm.scoped_session(orm.sessionmaker(engine))
    with scoped() as session, session.begin():
        yield scoped, session, session.connection(), session.connection().connection


@contextmanager
def with_django(dsn):
    import django
    from django.conf import settings
    from django.db import connection, connections, transaction

    if not settings.configured:
        options = psycopg.conninfo.conninfo_to_dict(dsn)
        database = {"ENGINE": "django.db.backends.postgresql", "NAME": options.pop("dbname"), "OPTIONS": options}
        settings.configure(DATABASES={"default": database}, LOGGING_CONFIG=None)
        django.setup()
    try:
        with transaction.atomic(), connection.cursor() as cursor:
            yield connection, connections["default"], cursor
    finally:
        connection.close()


@asynccontextmanager
async def with_async_psycopg(dsn):
    async with await psycopg.AsyncConnection.connect(dsn) as connection:
        yield connection, connection.cursor()


@asynccontextmanager
async def with_async_sqlalchemy(dsn):
    from sqlalchemy import NullPool
    from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

    engine = create_async_engine(
        "postgresql+asyncpg://", async_creator=lambda: asyncpg.connect(dsn), poolclass=NullPool
    )
    async with AsyncSession(engine) as session, session.begin():
        yield session, await session.connection()


@asynccontextmanager
async def with_asyncpg(dsn):
    async with asyncpg.create_pool(dsn, min_size=1) as pool, pool.acquire() as connection, connection.transaction():
        yield (connection,)


def slow(transaction):
    """These libraries take seconds to import."""
    return pytest.param(transaction, marks=pytest.mark.slow)


def assert_stored(db, keys):
    rows = db.execute("select idempotency_key, payload from relay_outbox order by id").fetchall()
    assert rows == [(key, b'"%s :a\\u0000"') for key in keys]


@pytest.mark.parametrize("transaction", [with_psycopg, slow(with_sqlalchemy), slow(with_django)])
def test_only_a_commit_counts(db, shared_dsn, transaction):
    with suppress(Rollback), transaction(shared_dsn) as handles:
        for number, handle in enumerate(handles):
            outbox.enqueue(handle, "a", {})
            assert inbox.claim(handle, str(number))
        raise Rollback
    with transaction(shared_dsn) as handles:
        keys = [outbox.enqueue(handle, "a", "%s :a\0") for handle in handles]
        for number, handle in enumerate(handles):
            outbox.create_table(handle)
            assert [inbox.claim(handle, str(number)) for _ in range(2)] == [True, False]
        assert_stored(db, [])
    assert_stored(db, keys)


@pytest.mark.parametrize("transaction", [with_async_psycopg, with_asyncpg, slow(with_async_sqlalchemy)])
async def test_only_an_async_commit_counts(db, shared_dsn, transaction):
    with suppress(Rollback):
        async with transaction(shared_dsn) as handles:
            for number, handle in enumerate(handles):
                await outbox.enqueue(handle, "a", {})
                assert await inbox.claim(handle, str(number))
            raise Rollback
    async with transaction(shared_dsn) as handles:
        keys = [await outbox.enqueue(handle, "a", "%s :a\0") for handle in handles]
        for number, handle in enumerate(handles):
            assert [await inbox.claim(handle, str(number)) for _ in range(2)] == [True, False]
    assert_stored(db, keys)


def test_bad_arguments_leave_the_transaction_usable(db):
    bad = [("a\0", {}), ("\ud800", {}), (None, {}), ("a", float("nan")), ("a", b'1,"type":"b"'), ("a", b"NaN")]
    with db.transaction():
        for event_type, payload in bad:
            with pytest.raises((TypeError, ValueError)):
                outbox.enqueue(db, event_type, payload)
        with pytest.raises(TypeError):
            outbox.enqueue("default", "a", {})
        key = outbox.enqueue(db, "a", "%s :a\0")
    assert_stored(db, [key])


def test_the_forwarder_accepts_a_sqlalchemy_url(db, shared_dsn):
    url = "postgresql+psycopg://?" + urlencode(psycopg.conninfo.conninfo_to_dict(shared_dsn), quote_via=quote)
    with Relay("http://127.0.0.1") as relay:  # The outbox is empty, so nothing is sent.
        assert outbox.forward(url, relay, once=True) == 0


def test_an_envelope_and_an_encoder_shape_the_stored_bytes(db):
    options = {"envelope": True, "idempotency_key": "k", "encoder": str}
    with pytest.raises(ValueError, match="timestamp"):
        outbox.enqueue(db, "a", {}, **options)
    outbox.enqueue(db, "a", Fraction(1, 3), timestamp=datetime(2026, 1, 2, tzinfo=UTC), **options)
    expected = b'{"type":"a","timestamp":"2026-01-02T00:00:00Z","data":"1/3"}'
    assert db.execute("select payload from relay_outbox").fetchall() == [(expected,)]


@pytest.mark.parametrize("driver", ["psycopg", "sqlite3"])
def test_a_claim_raises_outside_a_transaction(db, driver):
    with closing(db if driver == "psycopg" else sqlite3.connect(":memory:", isolation_level=None)) as connection:
        inbox.create_table(connection)
        for handle in (connection, connection.cursor()):
            with pytest.raises(RuntimeError, match="transaction"):
                inbox.claim(handle, "a")
        connection.execute("begin")
        assert inbox.claim(connection, "a")


@pytest.mark.parametrize(
    "connect",
    [
        asyncpg.connect,
        lambda dsn: psycopg.AsyncConnection.connect(dsn, autocommit=True),
        lambda _: aiosqlite.connect(":memory:", isolation_level=None),
    ],
    ids=["asyncpg", "psycopg", "aiosqlite"],
)
async def test_an_async_claim_needs_a_transaction_and_an_await(db, shared_dsn, connect):
    connection = await connect(shared_dsn)
    try:
        await inbox.create_table(connection)
        with pytest.raises(TypeError):
            bool(inbox.claim(connection, "a"))
        with pytest.raises(RuntimeError, match="transaction"):
            await inbox.claim(connection, "a")
        await connection.execute("begin")
        claim = inbox.claim(connection, "a")
        assert inspect.iscoroutine(claim)
        assert await asyncio.create_task(claim) is True
    finally:
        await connection.close()


async def test_a_pool_is_rejected(shared_dsn):
    async with asyncpg.create_pool(shared_dsn, min_size=0) as pool:
        with pytest.raises(TypeError):
            outbox.enqueue(pool, "a", {})


def test_only_a_commit_counts_on_sqlite():
    with closing(sqlite3.connect(":memory:")) as connection:
        outbox.create_table(connection)
        outbox.enqueue(connection, "a", {})
        connection.rollback()
        assert_stored(connection, [outbox.enqueue(connection, "a", "%s :a\0")])
