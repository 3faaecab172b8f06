"""The connection that a pool keeps for its next caller."""

from __future__ import annotations

import asyncio

import pytest

from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable


@pytest.fixture
async def single(database_dsn):
    database = await Database.connect(database_dsn, name="single", size=1)
    yield database
    await database.close()


async def session(database):
    async with database.connection() as connection:
        return await connection.fetchval("select pg_backend_pid()")


async def test_waiting_callers_all_get_the_only_connection(single):
    assert len(set(await asyncio.gather(*(session(single) for _ in range(20))))) == 1


async def test_open_transaction_is_not_passed_on(single):
    asyncio.get_running_loop().set_exception_handler(lambda *_: None)  # asyncpg reports the rollback.
    async with single.connection() as connection:
        await connection.execute("begin")
    async with single.connection() as connection:
        assert not connection.is_in_transaction()


async def test_kept_connection_is_replaced_after_the_server_ends_it(single, database):
    ended = await session(single)
    async with database.connection() as connection:
        await connection.execute("select pg_terminate_backend($1, 30000)", ended)
    try:
        replacement = await session(single)
    except StoreUnavailable:  # The loss was not noticed before the query.
        replacement = await session(single)
    assert replacement != ended
