"""Tests for the proxy that system tests use to pause a database connection at an exact point."""

import asyncio
from collections.abc import AsyncIterator, Iterator

import asyncpg
import pytest

from tests.support.installation import eventually
from tests.support.servers.pausing_proxy import PausingProxy, Phase

pytestmark = pytest.mark.own_database

DEADLINE = 60.0
INSERT = "insert into notes values ($1)"


@pytest.fixture
def proxy(database_dsn: str) -> Iterator[PausingProxy]:
    with PausingProxy(database_dsn) as running:
        yield running


@pytest.fixture
async def direct(database_dsn: str) -> AsyncIterator[asyncpg.Connection]:
    """A direct connection to the server."""
    connection = await asyncpg.connect(database_dsn)
    await connection.execute("create table notes (number int)")
    yield connection
    await connection.close()


@pytest.fixture
async def client(proxy: PausingProxy, direct: asyncpg.Connection) -> AsyncIterator[asyncpg.Connection]:
    """A proxied connection whose `application_name` is `writer`."""
    connection = await asyncpg.connect(proxy.dsn, server_settings={"application_name": "writer"})
    yield connection
    connection.terminate()


async def numbers(connection: asyncpg.Connection) -> list[int]:
    return [row["number"] for row in await connection.fetch("select number from notes order by 1")]


async def test_paused_statement_has_no_effect_until_resumed(
    proxy: PausingProxy, client: asyncpg.Connection, direct: asyncpg.Connection
) -> None:
    point = proxy.break_at(Phase.SENT, connection="writer", statement=INSERT)
    writing = asyncio.create_task(client.execute(INSERT, 1))
    await point.reached(DEADLINE)
    assert await numbers(direct) == []
    point.resume()
    assert await writing == "INSERT 0 1"
    assert await numbers(direct) == [1]


async def test_dead_clients_statement_is_forwarded_on_resume_only(
    proxy: PausingProxy, client: asyncpg.Connection, direct: asyncpg.Connection
) -> None:
    other = await asyncpg.connect(proxy.dsn, server_settings={"application_name": "other"})
    late = proxy.break_at(Phase.SENT, connection="writer", statement=INSERT)
    lost = proxy.break_at(Phase.SENT, connection="other", statement=INSERT)
    writing = [asyncio.create_task(client.execute(INSERT, 1)), asyncio.create_task(other.execute(INSERT, 2))]
    await late.reached(DEADLINE)
    await lost.reached(DEADLINE)
    client.terminate()
    other.terminate()
    late.resume()
    lost.disconnect()
    await asyncio.gather(*writing, return_exceptions=True)

    async def has_arrived() -> bool:
        return await numbers(direct) == [1]

    await eventually(has_arrived, DEADLINE, "the dead client's statement is executed")


async def test_response_is_held_after_the_statement_runs(
    proxy: PausingProxy, client: asyncpg.Connection, direct: asyncpg.Connection
) -> None:
    point = proxy.break_at(Phase.RESPONDED, connection="writer", statement=INSERT)
    writing = asyncio.create_task(client.execute(INSERT, 1))
    await point.reached(DEADLINE)
    assert await numbers(direct) == [1]
    assert not writing.done()
    point.disconnect()
    with pytest.raises(asyncpg.ConnectionDoesNotExistError):
        await writing


async def test_commit_response_is_held_after_the_transaction_commits(
    proxy: PausingProxy, client: asyncpg.Connection, direct: asyncpg.Connection
) -> None:
    point = proxy.break_at(Phase.COMMITTED, connection="writer", statement=INSERT)

    async def write() -> None:
        async with client.transaction():
            await client.execute(INSERT, 1)
            assert not point.is_reached
            await client.execute(INSERT, 2)

    writing = asyncio.create_task(write())
    await point.reached(DEADLINE)
    assert await numbers(direct) == [1, 2]
    point.resume()
    await writing


async def test_breakpoint_matches_connection_and_argument_once(
    proxy: PausingProxy, client: asyncpg.Connection, direct: asyncpg.Connection
) -> None:
    insert = "insert into notes select length($1)"
    point = proxy.break_at(Phase.SENT, connection="writer", statement=insert, containing=b"marked")
    other = await asyncpg.connect(proxy.dsn, server_settings={"application_name": "other"})
    await other.execute(insert, "marked")
    await client.execute(insert, "plain")
    assert not point.is_reached
    writing = asyncio.create_task(client.execute(insert, "marked"))
    await point.reached(DEADLINE)
    point.resume()
    await writing
    assert await client.execute(insert, "marked") == "INSERT 0 1"
    await other.close()
