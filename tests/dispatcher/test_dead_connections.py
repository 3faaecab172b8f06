"""Database connections that die silently.

Each loop notices within its timeout and recovers. No work in progress is lost or repeated.
"""

from collections.abc import AsyncIterator
from dataclasses import replace

import pytest

from relay.domain.telemetry.events import Loop, LoopCrashed, LoopRetrying, LoopSucceeded, ReceiptsClosed
from relay.store.db import statements
from relay.store.db.database import Database
from tests.support.dispatching import TUNING, DispatchHarness
from tests.support.installation import eventually
from tests.support.runtime import fast_runtime
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.receiver import Receiver
from tests.support.variants import slow_after

TIMEOUT_SECONDS = 1.0
EVENTS = 5
DEADLINE = 90.0
"""This exceeds the lease duration: on a busy machine, a healthy claim can also time out, and its lease must expire."""

PERIOD = 0.2
QUICK = replace(TUNING, heartbeat_seconds=PERIOD, quiet_seconds=PERIOD, condense_seconds=PERIOD)

STATEMENTS = {
    Loop.RECORDER: b"record_successes",
    Loop.CLAIMER: b"), spent as (",
    Loop.REAPER: b"reaped as (",
    Loop.RECONCILER: statements.text("reconcile").encode(),
    Loop.EXPIRER: b"expire_deliveries",
    Loop.SEQUENCER: b"advance_order_keys",
    Loop.REPLAYER: statements.text("any_due_in_replays").encode(),
    Loop.HEARTBEAT: b"insert into heartbeats",
    Loop.MAINTAINER: b"ensure_day_partitions",
    Loop.PRUNER: b"delete from idempotency_keys",
    Loop.ERASER: statements.text("any_due_in_erasures").encode(),
    Loop.POLLER: b"as reconciler",
    Loop.CONDENSER: b"insert into dead_letter_days",
    Loop.INDEXER: b"delete from search_blocks",
    Loop.REPORTER: b"journal_default_partition_rows",
}
"""A fragment of each loop's SQL."""


async def until_recovered(harness, condition):
    """Wait for a condition, and meanwhile end abandoned transactions as the server would after ten seconds."""

    async def is_recovered():
        await harness.execute(
            "select pg_terminate_backend(pid) from pg_stat_activity where datname = current_database()"
            " and state like 'idle in transaction%' and state_change < now() - $1::float8 * interval '1 second'",
            TIMEOUT_SECONDS,
        )
        return condition()

    await eventually(is_recovered, DEADLINE, "the loops recover")


@pytest.fixture
async def link(database_dsn: str) -> AsyncIterator[FaultyProxy]:
    async with FaultyProxy(database_dsn) as started_link:
        yield started_link


def rounds(harness: DispatchHarness, loop: Loop) -> int:
    """Return the number of successful rounds of a loop."""
    return sum(each.loop is loop for each in harness.emitted(LoopSucceeded))


def is_blocked(harness: DispatchHarness, loop: Loop) -> bool:
    return any(each.loop is loop for each in harness.emitted(LoopRetrying))


def closed(harness: DispatchHarness) -> int:
    return sum(each.count for each in harness.emitted(ReceiptsClosed))


def test_each_fragment_is_in_a_statement() -> None:
    """Most cases of the next test are slow, so `make test-ci` would not otherwise notice a rewritten statement."""
    texts = [statements.text(name).encode() for name in statements.load()]
    assert [loop for loop, fragment in STATEMENTS.items() if not any(fragment in text for text in texts)] == []


@pytest.mark.parametrize("loop", slow_after(1, STATEMENTS))
async def test_connection_lost_mid_statement_blocks_only_its_loop(
    link: FaultyProxy, database: Database, receiver: Receiver, loop: Loop
) -> None:
    """The server executes the statement, but its response never arrives."""
    harness = DispatchHarness(link.dsn, database)
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUICK, database_timeout=TIMEOUT_SECONDS, runtime=fast_runtime(PERIOD)):
        await harness.until(lambda: rounds(harness, loop) > 0)
        link.blackhole_next(STATEMENTS[loop])
        await harness.events(EVENTS, endpoint)
        await harness.until(lambda: link.blackholed_statements == 1 and is_blocked(harness, loop), DEADLINE)
        before = rounds(harness, loop)
        if loop is Loop.CLAIMER:  # No dispatcher knows of this lease, so it must expire.
            await harness.execute("update deliveries set lease_until = now() - interval '1 second' where attempts = 1")
        await until_recovered(harness, lambda: closed(harness) == EVENTS and rounds(harness, loop) > before)
    assert link.blackholed_statements == 1
    assert len(receiver.received()) == EVENTS
    assert harness.emitted(LoopCrashed) == []


async def test_all_loops_recover_after_all_connections_die(
    link: FaultyProxy, database: Database, receiver: Receiver
) -> None:
    harness = DispatchHarness(link.dsn, database)
    loops = {*STATEMENTS, Loop.WAKEUPS}
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(QUICK, database_timeout=TIMEOUT_SECONDS, runtime=fast_runtime(PERIOD)):
        await harness.until(lambda: all(rounds(harness, loop) for loop in loops))
        await harness.events(EVENTS, endpoint)
        link.blackhole(include_new=True)
        await harness.until(lambda: all(is_blocked(harness, loop) for loop in loops - {Loop.RECORDER}), DEADLINE)
        link.come_up()
        await harness.execute(
            "update deliveries set lease_until = now() - interval '1 second' where status = 'in_flight'"
        )
        before = {loop: rounds(harness, loop) for loop in loops}
        await harness.events(EVENTS, endpoint)
        await until_recovered(harness, lambda: all(rounds(harness, loop) > before[loop] for loop in loops))
        await until_recovered(harness, lambda: closed(harness) == 2 * EVENTS)
    assert harness.emitted(LoopCrashed) == []
