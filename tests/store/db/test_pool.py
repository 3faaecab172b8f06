"""How a pool keeps a connection for its next caller, and shares connections among tenants."""

import asyncio

import pytest

from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.db.pool import borrowing_for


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


async def test_tenant_whose_queries_are_stuck_leaves_a_connection_to_others(database_dsn):
    database, unstuck, holding = await Database.connect(database_dsn, name="api", size=3), asyncio.Event(), []

    async def stuck():
        with borrowing_for("busy"):
            async with database.connection() as connection:
                holding.append(connection)
                await unstuck.wait()

    try:
        async with asyncio.timeout(30), asyncio.TaskGroup() as group:
            for _ in range(5):
                group.create_task(stuck())
            await asyncio.sleep(0)  # Let them ask first.
            with borrowing_for("quiet"):
                await session(database)
            assert len(holding) <= 2
            unstuck.set()
        assert len(holding) == 5
    finally:
        await database.close()


async def test_canceled_waiters_do_not_block_later_callers(single):
    async with asyncio.timeout(30):
        async with single.connection():
            waiters = [asyncio.create_task(session(single)) for _ in range(4)]
            await asyncio.sleep(0)  # Let them queue.
            waiters[1].cancel()
        waiters[0].cancel()  # The connection has just been kept for it.
        await asyncio.wait(waiters)
    assert [each.cancelled() for each in waiters] == [True, True, False, False]
    assert waiters[2].result() == waiters[3].result()


async def test_waiter_gets_a_new_connection_when_the_borrowed_one_is_lost(single):
    async with asyncio.timeout(30):
        async with single.connection() as connection:
            lost, waiter = connection.get_server_pid(), asyncio.create_task(session(single))
            await asyncio.sleep(0)  # Let it queue.
            connection.terminate()
        assert await waiter != lost
