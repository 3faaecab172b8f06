"""The outbox and the inbox join the caller's transaction, whichever object of whichever library they are given."""

# ruff: noqa: PLC0415 - only the slow tests pay for importing SQLAlchemy and Django

from contextlib import asynccontextmanager, contextmanager, suppress
from urllib.parse import quote, urlencode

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
    import asyncpg
    from sqlalchemy import NullPool
    from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine

    engine = create_async_engine(
        "postgresql+asyncpg://", async_creator=lambda: asyncpg.connect(dsn), poolclass=NullPool
    )
    async with AsyncSession(engine) as session, session.begin():
        yield session, await session.connection()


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


@pytest.mark.parametrize("transaction", [with_async_psycopg, slow(with_async_sqlalchemy)])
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
