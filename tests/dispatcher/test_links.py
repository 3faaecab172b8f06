"""Database connections that die silently.

Each loop notices within its timeout and recovers. No work in progress is lost or repeated.
"""

from __future__ import annotations

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest

from relay.domain.telemetry.events import Loop, LoopCrashed, LoopHeldUp, LoopSucceeded, ReceiptsClosed
from relay.store.db.database import Database
from tests.support.dispatching import TUNING, House
from tests.support.installation import eventually
from tests.support.link import Link
from tests.support.receiver import Receiver
from tests.support.variants import slow_after
from tests.support.world import hurried_ambient

WITHIN_SECONDS = 1.0
EVENTS = 5
DEADLINE = 90.0
"""This exceeds the lease duration: on a busy machine, a healthy claim can also time out, and its lease must expire."""

PERIOD = 0.2
QUICK = replace(TUNING, heartbeat_seconds=PERIOD, quiet_seconds=PERIOD, condense_seconds=PERIOD)

STATEMENTS = {
    Loop.CLAIMER: b"with recursive announced",
    Loop.RECORDER: b"record_outcomes",
    Loop.REAPER: b"reaped as (",
    Loop.RECONCILER: b"with late as materialized",
    Loop.HEARTBEAT: b"insert into heartbeats",
    Loop.MAINTAINER: b"ensure_day_partitions",
    Loop.PRUNER: b"delete from idempotency_keys",
    Loop.CONDENSER: b"insert into dead_letter_days",
    Loop.REPORTER: b"journal_default_partition_rows",
}
"""A fragment of each loop's SQL."""


async def until_recovered(house, holds):
    """Wait for a condition, and meanwhile end abandoned transactions as the server would after ten seconds."""

    async def is_recovered():
        await house.execute(
            "select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database()"
            " and state like 'idle in transaction%' and state_change < now() - $1::float8 * interval '1 second'",
            WITHIN_SECONDS,
        )
        return holds()

    await eventually(is_recovered, DEADLINE, "the loops recover")


@pytest.fixture
async def link(database_dsn: str) -> AsyncIterator[Link]:
    async with Link(database_dsn) as made:
        yield made


def rounds(house: House, loop: Loop) -> int:
    """Return the number of successful rounds of a loop."""
    return sum(each.loop is loop for each in house.heard(LoopSucceeded))


def is_held_up(house: House, loop: Loop) -> bool:
    return any(each.loop is loop for each in house.heard(LoopHeldUp))


def closed(house: House) -> int:
    return sum(each.count for each in house.heard(ReceiptsClosed))


@pytest.mark.parametrize("loop", slow_after(2, STATEMENTS))
async def test_a_link_that_dies_in_the_middle_of_a_statement_holds_up_its_loop_alone_and_loses_nothing(
    link: Link, database: Database, receiver: Receiver, loop: Loop
) -> None:
    """The server executes the statement, but its response never arrives."""
    house = House(link.dsn, database)
    endpoint = await house.endpoint(receiver.url("/ok"))
    async with house.dispatching(QUICK, within=WITHIN_SECONDS, ambient=hurried_ambient(PERIOD)):
        await house.until(lambda: rounds(house, loop) > 0)
        link.strand_next(STATEMENTS[loop])
        await house.events(EVENTS, endpoint)
        await house.until(lambda: link.strandings == 1 and is_held_up(house, loop), DEADLINE)
        before = rounds(house, loop)
        if loop is Loop.CLAIMER:  # No dispatcher knows of this lease, so it must expire.
            await house.execute("update deliveries set lease_until = now() - interval '1 second' where attempts = 1")
        await until_recovered(house, lambda: closed(house) == EVENTS and rounds(house, loop) > before)
    assert link.strandings == 1
    assert len(receiver.received()) == EVENTS
    assert house.heard(LoopCrashed) == []


async def test_every_loop_goes_on_by_itself_when_all_links_have_died_and_new_ones_are_there_again(
    link: Link, database: Database, receiver: Receiver
) -> None:
    house = House(link.dsn, database)
    loops = {*STATEMENTS, Loop.WAKEUPS}
    endpoint = await house.endpoint(receiver.url("/ok"))
    async with house.dispatching(QUICK, within=WITHIN_SECONDS, ambient=hurried_ambient(PERIOD)):
        await house.until(lambda: all(rounds(house, loop) for loop in loops))
        await house.events(EVENTS, endpoint)
        link.strand(new_ones_too=True)
        await house.until(lambda: all(is_held_up(house, loop) for loop in loops - {Loop.RECORDER}), DEADLINE)
        link.come_up()
        await house.execute(
            "update deliveries set lease_until = now() - interval '1 second' where status = 'in_flight'"
        )
        before = {loop: rounds(house, loop) for loop in loops}
        await house.events(EVENTS, endpoint)
        await until_recovered(house, lambda: all(rounds(house, loop) > before[loop] for loop in loops))
        await until_recovered(house, lambda: closed(house) == 2 * EVENTS)
    assert house.heard(LoopCrashed) == []
