"""Tests for the statistics buffer, which writes every count exactly once in the background."""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from dataclasses import replace

import pytest

from relay.app.wiring.stats_buffer import EVERY_SECONDS, Tally, tallying
from relay.domain.delivery.attempt import AckFact
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry.events import (
    AppendCommitted,
    DeadLettered,
    DeliveriesAcked,
    Loop,
    LoopHeldUp,
    LoopSucceeded,
)
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.history.signals import Signals
from tests.support.deliveries import new_id
from tests.support.world import Ear, real_ambient

TENANT = "acct_default"
DEADLINE = 20.0


class Moves(Signals):
    """A signals store whose writes can be made to fail."""

    is_away = False

    async def add_commits(self, counts: Sequence[int]) -> None:
        if self.is_away:
            raise StoreUnavailable("away")
        await super().add_commits(counts)


async def total(database: Database, sql: str) -> int:
    async with database.connection() as connection:
        return int(await connection.fetchval(sql) or 0)


COMMITS = "select sum(commits)::bigint from commit_minutes"
ACKS = "select sum(acks)::bigint from acks_counted"


def committed(number: int) -> AppendCommitted:
    return AppendCommitted(number, number, (0.007,) * number)


async def test_two_workers_commits_and_acks_are_added(database: Database) -> None:
    for _ in range(2):
        tally = Tally(Signals(database), real_ambient())
        tally(committed(3))
        tally(DeliveriesAcked((AckFact(new_id(), new_id(), TENANT, "ledger", 0.1),)))
        await tally.write()
        await tally.write()
    assert await total(database, COMMITS) == 6
    assert await total(database, ACKS) == 2


async def test_nothing_is_written_while_nothing_happens(database: Database) -> None:
    tally = Tally(Signals(database), real_ambient())
    await tally.write()
    assert await total(database, "select count(*) from commit_minutes") == 0
    assert await total(database, "select count(*) from acks_counted") == 0


async def test_what_could_not_be_written_is_written_with_what_comes_next(database: Database) -> None:
    store = Moves(database)
    tally = Tally(store, real_ambient())
    tally(committed(2))
    store.is_away = True
    with pytest.raises(StoreUnavailable):
        await tally.write()
    tally(committed(1))
    store.is_away = False
    await tally.write()
    assert await total(database, COMMITS) == 3


async def test_a_database_that_is_away_holds_the_loop_up_and_is_told(database: Database) -> None:
    store, ear = Moves(database), Ear()
    store.is_away = True
    ambient = replace(real_ambient(), sleep=_at_once)
    tally = Tally(store, ambient)
    tally(committed(1))
    async with asyncio.timeout(DEADLINE), tallying(tally, ambient, ear):
        await ear.until(lambda: len(ear.of(LoopHeldUp)) >= 2)
        store.is_away = False
        await ear.until(lambda: len(ear.of(LoopSucceeded)) >= 1)
    assert {each.loop for each in ear.of(LoopHeldUp)} == {Loop.TALLY}
    assert await total(database, COMMITS) == 1


async def test_what_was_counted_last_is_written_at_the_end(database: Database) -> None:
    tally = Tally(Signals(database), real_ambient())
    async with asyncio.timeout(DEADLINE), tallying(tally, real_ambient(), Ear()):
        tally(committed(5))
    assert await total(database, COMMITS) == 5


async def test_what_is_lost_at_the_end_is_told(database: Database) -> None:
    store, ear = Moves(database), Ear()
    store.is_away = True
    tally = Tally(store, real_ambient())
    async with asyncio.timeout(DEADLINE), tallying(tally, real_ambient(), ear):
        tally(committed(5))
    (told,) = ear.of(LoopHeldUp)
    assert (told.loop, "away" in told.reason) == (Loop.TALLY, True)


async def test_a_worker_writes_every_ten_seconds_at_most(database: Database) -> None:
    asked: asyncio.Queue[float] = asyncio.Queue()

    async def sleep(seconds: float) -> None:
        asked.put_nowait(seconds)
        await asyncio.Event().wait()

    ambient = replace(real_ambient(), sleep=sleep)
    async with asyncio.timeout(DEADLINE), tallying(Tally(Signals(database), ambient), ambient, Ear()):
        assert await asked.get() == EVERY_SECONDS


async def test_unrouted_events_are_added_up_where_no_dispatcher_runs(database: Database) -> None:
    async with database.connection() as connection:
        await connection.execute("insert into dead_letters_noted (tenant, reason) values ($1, 'no_route')", TENANT)
    tally = Tally(Signals(database), real_ambient())
    await tally.write()
    assert await total(database, "select count(*) from dead_letters_noted") == 1
    tally(DeadLettered("", DeadReason.NO_ROUTE))
    await tally.write()
    assert await total(database, "select count(*) from dead_letters_noted") == 0
    assert await total(database, "select letters from dead_letter_minutes") == 1


async def _at_once(_: float) -> None:
    await asyncio.sleep(0)
