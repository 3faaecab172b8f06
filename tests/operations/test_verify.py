"""Tests for a whole verification run: its recorded result, cancellation and window sizing."""

import asyncio
import resource

import pytest

from relay.app.installation import Installation
from relay.operations.verify import AdaptiveWindow, verify
from relay.process.errors import CannotRun
from relay.settings.conninfo import ConnectionString
from relay.store.db.database import Database
from tests.store import bulk
from tests.store.harness import Harness, event
from tests.support.installation import eventually

MEBIBYTE = 1024  # `ru_maxrss` is in kibibytes.


@pytest.fixture
def installation(database_dsn: str) -> Installation:
    return Installation(ConnectionString(database_dsn), ())


@pytest.fixture
def harness(database: Database) -> Harness:
    return Harness.for_database(database)


def ignore(*_: object) -> None:
    """Discard progress updates and notes."""


async def test_completed_verification_is_recorded(harness: Harness, installation: Installation) -> None:
    await harness.append(event())
    assert (await verify(installation, ignore, ignore)).ok
    assert await harness.value("select ok and events = 1 and unaccounted = 0 from last_verification")


async def test_interrupted_verification_leaves_nothing(harness: Harness, installation: Installation) -> None:
    await harness.append(event())

    def interrupt(_: int, __: int) -> None:
        raise KeyboardInterrupt

    with pytest.raises(KeyboardInterrupt):
        await verify(installation, interrupt, ignore)
    assert await harness.count_rows("last_verification") == 0
    await wait_until_disconnected(harness)


async def test_canceled_verification_leaves_nothing(harness: Harness, installation: Installation) -> None:
    await harness.append(event())
    begun = asyncio.Event()
    task = asyncio.create_task(verify(installation, lambda *_: begun.set(), ignore))
    await begun.wait()
    task.cancel()
    with pytest.raises(asyncio.CancelledError):
        await task
    assert await harness.count_rows("last_verification") == 0
    await wait_until_disconnected(harness)


async def wait_until_disconnected(harness: Harness) -> None:
    """Wait until the verification's connections are closed, or raise `WaitTimeout`."""

    async def is_disconnected() -> bool:
        return not await harness.value("select count(*) from pg_stat_activity where application_name = 'relay verify'")

    await eventually(is_disconnected, 60, "the verification disconnects")


async def test_read_only_database_is_verified(harness: Harness, installation: Installation) -> None:
    await harness.append(event())
    name = await harness.value("select current_database()")
    await harness.sql(f"alter database {name} set default_transaction_read_only = on")
    notes: list[str] = []
    assert (await verify(installation, ignore, notes.append)).ok
    assert len(notes) == 1
    assert await harness.count_rows("last_verification") == 0


async def test_unmigrated_database_is_rejected(harness: Harness, installation: Installation) -> None:
    await harness.sql("delete from schema_migrations where number = 1")
    with pytest.raises(CannotRun, match="relay migrate"):
        await verify(installation, ignore, ignore)


async def test_journal_spanning_several_windows_is_fully_verified(harness: Harness, installation: Installation) -> None:
    async with harness.database.connection() as connection:
        await bulk.enqueue(connection, 2_500, await bulk.add_endpoints(connection, 10))
    assert (await verify(installation, ignore, ignore)).tally.events == 2_500


@pytest.mark.slow
async def test_memory_does_not_grow_with_journal_size(harness: Harness, installation: Installation) -> None:
    async with harness.database.connection() as connection:
        queues = await bulk.add_endpoints(connection, 10)
        await bulk.enqueue(connection, 20_000, queues)
    await verify(installation, ignore, ignore)
    before = resource.getrusage(resource.RUSAGE_SELF).ru_maxrss
    for _ in range(10):  # On a busy machine, one connection would reach its time limit.
        async with harness.database.connection() as connection:
            await bulk.enqueue(connection, 20_000, queues)
    found = await verify(installation, ignore, ignore)
    assert found.tally.events == 220_000
    assert resource.getrusage(resource.RUSAGE_SELF).ru_maxrss - before < 16 * MEBIBYTE


def test_window_grows_on_fast_queries_and_shrinks_on_slow_ones() -> None:
    window = AdaptiveWindow(window=100, minimum=50, maximum=300)
    windows = []
    for seconds in (0.01, 0.01, 0.2, 1.0, 1.0, 1.0):
        window.adjust(seconds)
        windows.append(window.window)
    assert windows == [200, 300, 300, 150, 75, 50]
