"""Wakeups reach every listener, and a lost connection raises an error."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager, suppress

import pytest

from relay.store.db.errors import StoreUnavailable
from relay.store.queue.wakeups import WakeupListener, WakeupSender
from tests.store.world import World
from tests.support.link import Link

LIMIT_SECONDS = 30.0


class Ear:
    """A callback that counts wakeups and lets a test wait for them."""

    def __init__(self) -> None:
        self.heard = 0
        self._changed = asyncio.Event()

    def __call__(self) -> None:
        self.heard += 1
        self._changed.set()

    async def hears(self, number: int) -> None:
        """Wait until the total count reaches `number`."""
        async with asyncio.timeout(LIMIT_SECONDS):
            while self.heard < number:
                self._changed.clear()
                await self._changed.wait()


@asynccontextmanager
async def listening(dsn: str, ear: Ear) -> AsyncIterator[asyncio.Task[None]]:
    """Start a listener and wait for the initial wakeup that shows it is listening."""
    task = asyncio.create_task(WakeupListener(dsn, name="ear").listen(ear))
    await ear.hears(1)
    try:
        yield task
    finally:
        task.cancel()
        with suppress(asyncio.CancelledError, StoreUnavailable):
            await task


async def test_who_begins_to_listen_is_woken_for_what_came_before(database_dsn: str) -> None:
    ear = Ear()
    async with listening(database_dsn, ear):
        assert ear.heard == 1


async def test_a_wake_up_reaches_every_listener(world: World, database_dsn: str) -> None:
    first, second = Ear(), Ear()
    async with listening(database_dsn, first), listening(database_dsn, second):
        await WakeupSender(world.database).send()
        await first.hears(2)
        await second.hears(2)


async def test_a_link_that_dies_without_a_word_is_noticed(database_dsn: str) -> None:
    async with Link(database_dsn) as link, asyncio.timeout(LIMIT_SECONDS):
        with pytest.raises(StoreUnavailable):
            await WakeupListener(link.dsn, name="ear", quiet_seconds=0.05, answer_seconds=0.3).listen(link.freeze)


async def test_a_connection_on_which_nothing_happens_is_known_to_live(database_dsn: str) -> None:
    woken, answered = Ear(), Ear()
    task = asyncio.create_task(
        WakeupListener(database_dsn, name="ear", quiet_seconds=0.05, answer_seconds=LIMIT_SECONDS).listen(
            woken, answered
        )
    )
    await answered.hears(3)
    assert woken.heard == 1, "A keepalive response must not count as a wakeup."
    task.cancel()
    await asyncio.wait([task])


async def test_losing_the_connection_is_told(world: World, database_dsn: str) -> None:
    async with listening(database_dsn, Ear()) as task:
        await world.sql("select pg_terminate_backend(pid) from pg_stat_activity where application_name = 'ear'")
        with pytest.raises(StoreUnavailable):
            async with asyncio.timeout(LIMIT_SECONDS):
                await task


async def test_a_listener_that_finds_no_server_says_so() -> None:
    with pytest.raises(StoreUnavailable):
        await WakeupListener("postgresql://nobody@127.0.0.1:1/none", name="ear").listen(Ear())


async def test_a_cancelled_listener_leaves_no_connection(world: World, database_dsn: str) -> None:
    async with listening(database_dsn, Ear()):
        pass
    there = "select count(*) from pg_stat_activity where application_name = 'ear'"
    async with asyncio.timeout(LIMIT_SECONDS):
        while await world.value(there):
            pass
