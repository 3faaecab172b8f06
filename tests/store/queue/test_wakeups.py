"""Wakeups reach every listener, and a lost connection raises an error."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress
from uuid import uuid4

import pytest

from relay.store.db.errors import StoreUnavailable
from relay.store.queue.wakeups import (
    BACKUP_SECONDS,
    CHANNEL,
    MAX_BACKUP_SECONDS,
    MAX_ENDPOINTS,
    WakeupListener,
    WakeupSender,
    next_pause,
)
from tests.store.harness import POLL_SECONDS, Harness
from tests.support.servers.faulty_proxy import FaultyProxy

TIMEOUT_SECONDS = 30.0


class WakeupCounter:
    """A callback that counts wakeups and lets a test wait for them."""

    def __init__(self) -> None:
        self.count = 0
        self._changed = asyncio.Event()

    def __call__(self, endpoints=()) -> None:
        self.endpoints = list(endpoints)
        self.count += 1
        self._changed.set()

    async def wait_for(self, number: int) -> None:
        """Wait until the total count reaches `number`."""
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while self.count < number:
                self._changed.clear()
                await self._changed.wait()


@asynccontextmanager
async def listening(dsn: str, counter: WakeupCounter) -> AsyncIterator[asyncio.Task[None]]:
    """Start a listener and wait for the initial wakeup that shows it is listening."""
    task = asyncio.create_task(WakeupListener(dsn, name="listener").listen(counter))
    await counter.wait_for(1)
    try:
        yield task
    finally:
        task.cancel()
        with suppress(asyncio.CancelledError, StoreUnavailable):
            await task


async def test_new_listener_gets_initial_wakeup(database_dsn: str) -> None:
    counter = WakeupCounter()
    async with listening(database_dsn, counter):
        assert counter.count == 1


async def test_wakeup_reaches_every_listener(harness: Harness, database_dsn: str) -> None:
    first, second = WakeupCounter(), WakeupCounter()
    async with listening(database_dsn, first), listening(database_dsn, second):
        await WakeupSender(harness.database).send()
        await first.wait_for(2)
        await second.wait_for(2)


async def test_listener_detects_silently_dead_connection(database_dsn: str) -> None:
    async with FaultyProxy(database_dsn) as link, asyncio.timeout(TIMEOUT_SECONDS):
        with pytest.raises(StoreUnavailable):
            await WakeupListener(link.dsn, name="listener", quiet_seconds=0.05, ping_timeout_seconds=0.3).listen(
                lambda _: link.freeze()
            )


async def test_listener_asks_the_server_to_detect_a_dead_machine() -> None:
    """Otherwise a dead first responder would keep its lock. No session can read another's settings."""
    startup = asyncio.get_running_loop().create_future()

    async def read_startup(reader, writer):
        length = int.from_bytes(await reader.readexactly(4))
        startup.set_result(await reader.readexactly(length - 4))
        writer.close()

    async with await asyncio.start_server(read_startup, "127.0.0.1", 0) as server:
        dsn = f"postgresql://relay@127.0.0.1:{server.sockets[0].getsockname()[1]}/relay?sslmode=disable"
        with pytest.raises(StoreUnavailable):
            await WakeupListener(dsn, name="listener").listen(WakeupCounter())
    assert b"tcp_keepalives_idle=10" in startup.result()


async def test_idle_connection_reports_keepalives(database_dsn: str) -> None:
    woken, keepalives = WakeupCounter(), WakeupCounter()
    task = asyncio.create_task(
        WakeupListener(database_dsn, name="listener", quiet_seconds=0.05, ping_timeout_seconds=TIMEOUT_SECONDS).listen(
            woken, keepalives
        )
    )
    await keepalives.wait_for(3)
    assert woken.count == 1, "A keepalive response must not count as a wakeup."
    task.cancel()
    await asyncio.wait([task])


async def test_lost_connection_raises(harness: Harness, database_dsn: str) -> None:
    async with listening(database_dsn, WakeupCounter()) as task:
        await harness.sql("select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'listener'")
        with pytest.raises(StoreUnavailable):
            async with asyncio.timeout(TIMEOUT_SECONDS):
                await task


async def test_listener_raises_if_server_is_unreachable() -> None:
    with pytest.raises(StoreUnavailable):
        await WakeupListener("postgresql://unknown@127.0.0.1:1/none", name="listener").listen(WakeupCounter())


async def test_canceled_listener_closes_its_connection(harness: Harness, database_dsn: str) -> None:
    async with listening(database_dsn, WakeupCounter()):
        pass
    count_sessions = "select count(*) from pg_stat_activity where application_name = 'listener'"
    async with asyncio.timeout(TIMEOUT_SECONDS):
        while await harness.value(count_sessions):  # noqa: ASYNC110 - polls the server
            await asyncio.sleep(POLL_SECONDS)


@pytest.mark.parametrize("count", [1, MAX_ENDPOINTS, MAX_ENDPOINTS + 1])
async def test_wakeup_lists_its_endpoints_if_they_fit(harness: Harness, database_dsn: str, count: int) -> None:
    counter, endpoints = WakeupCounter(), [uuid4() for _ in range(count)]
    async with listening(database_dsn, counter):
        await WakeupSender(harness.database).send(endpoints)
        await counter.wait_for(2)
    assert counter.endpoints == (endpoints if count <= MAX_ENDPOINTS else [])


async def test_unreadable_wakeup_stands_for_any_endpoint(harness: Harness, database_dsn: str) -> None:
    counter = WakeupCounter()
    async with listening(database_dsn, counter):
        await harness.sql("select pg_notify($1, 'hello')", CHANNEL)
        await counter.wait_for(2)
    assert counter.endpoints == []


async def test_only_the_first_responder_gets_endpoints_until_it_stops(harness: Harness, database_dsn: str) -> None:
    first, second, endpoint = WakeupCounter(), WakeupCounter(), uuid4()

    async def wake_second():
        count = second.count
        await WakeupSender(harness.database).send([endpoint])
        await second.wait_for(count + 1)
        return second.endpoints

    async with listening(database_dsn, first) as task, listening(database_dsn, second):
        assert await wake_second() == []
        await first.wait_for(2)
        assert first.endpoints == [endpoint]
        task.cancel()
        async with asyncio.timeout(TIMEOUT_SECONDS):
            while await wake_second() != [endpoint]:
                pass


@pytest.mark.parametrize(
    ("previous", "quiet_seconds", "has_claimed", "expected"),
    [
        (0.0, 0.0, False, BACKUP_SECONDS),
        (BACKUP_SECONDS, 0.0, False, 2 * BACKUP_SECONDS),
        (MAX_BACKUP_SECONDS, 0.0, False, MAX_BACKUP_SECONDS),
        (MAX_BACKUP_SECONDS, 0.0, True, BACKUP_SECONDS),
        (MAX_BACKUP_SECONDS, MAX_BACKUP_SECONDS, False, BACKUP_SECONDS),
    ],
)
def test_pause_grows_only_while_wakeups_bring_no_work(previous, quiet_seconds, has_claimed, expected):
    assert next_pause(previous, quiet_seconds, has_claimed=has_claimed) == expected
