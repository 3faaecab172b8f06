"""Tests for the connection and lock checks of `relay doctor`."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager

import asyncpg

from relay.operations.doctor.findings import Level
from relay.operations.doctor.sessions import diagnose_connections, diagnose_locks
from relay.settings import read
from relay.store.db.database import Database
from relay.store.db.migrate import migrations
from tests.operations.doctor.running import run_doctor
from tests.store.harness import Harness
from tests.support.messages import numbers


@asynccontextmanager
async def connected(dsn: str, *names: str) -> AsyncIterator[None]:
    """Open one session for each application name, as Relay's processes do."""
    async with AsyncExitStack() as stack:
        for name in names:
            session = await asyncpg.connect(dsn, server_settings={"application_name": name})
            stack.push_async_callback(session.close)
        yield


async def connections_finding(database: Database, pool: str = "9") -> tuple[Level, str]:
    (found,) = await diagnose_connections(database, read({"RELAY_DATABASE_POOL": pool}))
    assert found.check == "connections"
    return found.level, found.text


GATEWAY = ("relay gateway wake-ups", "relay gateway appends", "relay gateway appends", "relay gateway checks")
DISPATCHER = ("relay dispatcher wake-ups", "relay dispatcher claims", "relay dispatcher records")


async def test_connections_are_counted_by_process(database: Database, database_dsn: str) -> None:
    async with connected(database_dsn, *GATEWAY, *GATEWAY, *DISPATCHER):
        level, text = await connections_finding(database)
    assert level is Level.OK
    # Connections for these settings, gateways, dispatchers, and their connections.
    assert numbers(text) == [18, 2, 1, 27]


async def test_potential_connections_above_limit_are_a_warning(database: Database, database_dsn: str) -> None:
    """No pool is full yet, so nothing has failed so far."""
    async with database.connection() as connection:
        max_connections = await connection.fetchval("select current_setting('max_connections')::integer")
    pool = str(max_connections // 2 - 10)
    assert (await connections_finding(database, pool))[0] is Level.OK
    async with connected(database_dsn, *GATEWAY, *DISPATCHER, *DISPATCHER):
        level, text = await connections_finding(database, pool)
    assert (level, numbers(text)[:2]) == (Level.WARNING, [1, 2])
    assert "max_connections" in text


async def test_no_connected_processes_is_ok(database: Database) -> None:
    level, text = await connections_finding(database)
    assert (level, numbers(text)) == (Level.OK, [18])


async def test_blocking_session_is_reported_with_its_table(database: Database, database_dsn: str) -> None:
    holder = await asyncpg.connect(database_dsn, server_settings={"application_name": "psql"})
    dispatcher = {"application_name": "relay dispatcher claims", "relay.schema": str(migrations()[-1].number)}
    waiter = await asyncpg.connect(database_dsn, server_settings=dispatcher)
    try:
        async with asyncio.timeout(20):
            await holder.execute("begin; lock table endpoint_state in access exclusive mode")
            waiting = asyncio.create_task(waiter.execute("select count(*) from endpoint_state"))
            await Harness.for_database(database).until_blocked(waiting)
            (found,) = await diagnose_locks(database, held_seconds=0.0)
            await holder.execute("commit")
            await waiting
        assert (found.check, found.level) == ("locks", Level.WARNING)
        assert ("psql" in found.text, "endpoint_state" in found.text) == (True, True)
        assert 1 in numbers(found.text)
        assert f"pg_terminate_backend({holder.get_server_pid()})" in found.text
    finally:
        await waiter.close()
        await holder.close()


async def test_no_lock_finding_without_waiters(database: Database) -> None:
    assert await diagnose_locks(database) == ()


async def test_lock_blocking_the_doctor_is_reported(database_dsn: str) -> None:
    """No Relay process is running, and the doctor's own query on the table times out."""
    holder = await asyncpg.connect(database_dsn)
    pid = holder.get_server_pid()
    try:
        await holder.execute("begin; lock table endpoint_state in access exclusive mode")
        found = await run_doctor(database_dsn)
    finally:
        await holder.close()
    assert pid in numbers(found["locks"].text)
    assert "endpoint_state" in found["locks"].text
