"""The replication barrier: confirmation, cleanup of waiting sessions, and outages."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable

import asyncpg
import pytest
import pytest_asyncio

from relay.domain.quorum import ReplicationSettings, SynchronousStandbys
from relay.domain.telemetry.events import QuorumLost, QuorumRegained
from relay.store.db.calls import Connection
from relay.store.db.database import CommitMode, Database
from relay.store.db.errors import QuorumNotConfigured
from relay.store.replication import barrier as module
from relay.store.replication.barrier import APPLICATION_NAME, QuorumBarrier, commit_barrier
from relay.store.replication.quorum import ReplicatedSnapshot, ReplicationStatus, XidEpoch
from tests.store.timeouts import DEADLINE, AdjustableBarrier
from tests.support.installation import eventually
from tests.support.runtime import EventRecorder, real_runtime
from tests.support.servers.cluster import Cluster

WAITING = "select pid from pg_stat_activity where application_name = $1 and wait_event = 'SyncRep'"
TERMINATE = "select pg_terminate_backend(pid) from pg_stat_activity where application_name = $1"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def cluster_database(session_cluster: Cluster) -> AsyncIterator[str]:
    """Yield the name of one database for all tests, because none of them writes to a table."""
    await session_cluster.heal()
    async with session_cluster.database() as name:
        yield name


@pytest.fixture
async def database(cluster: Cluster, cluster_database: str) -> AsyncIterator[Database]:
    pool = await Database.connect(
        cluster.dsn(cluster_database), name=APPLICATION_NAME, size=1, commits=CommitMode.SERVER_DEFAULT
    )
    yield pool
    cluster.thaw()
    await pool.close()


@pytest.fixture
async def local_database(cluster: Cluster, cluster_database: str) -> AsyncIterator[Database]:
    pool = await Database.connect(cluster.dsn(cluster_database), name="relay-tests", size=1)
    yield pool
    await pool.close()


async def commit(local_database: Database) -> None:
    """Commit on the primary without waiting for standbys."""
    async with local_database.connection() as connection:
        await commit_barrier(connection)


@pytest.fixture
def recorder() -> EventRecorder:
    return EventRecorder()


@pytest.fixture
def barrier(database: Database, recorder: EventRecorder) -> AdjustableBarrier:
    return AdjustableBarrier(database, quorum=2, runtime=real_runtime(), emit=recorder)


@pytest.fixture
def impatient_barrier(database: Database, recorder: EventRecorder) -> AdjustableBarrier:
    """Return a barrier that quickly replaces a commit that the standbys have not confirmed."""
    return AdjustableBarrier(database, quorum=2, runtime=real_runtime(), emit=recorder, longest_seconds=0.4)


async def times_out(barrier: AdjustableBarrier, *, now: bool = False) -> bool:
    with barrier.short_timeout():
        return not await barrier.confirmed(now=now)


async def test_concurrent_callers_are_all_confirmed(barrier: AdjustableBarrier) -> None:
    async with barrier.running():
        assert all(await asyncio.gather(*(barrier.confirmed() for _ in range(200))))
    assert barrier.durability == (2, 3)


async def test_caller_arriving_during_barrier_waits_for_next_one(
    database: Database, recorder: EventRecorder, monkeypatch: pytest.MonkeyPatch
) -> None:
    """The caller's commit may be later than the barrier that is in progress."""
    checks: list[asyncio.Future[ReplicationStatus]] = []
    called = asyncio.Event()

    async def check_standbys(_: QuorumBarrier, *, probing: bool) -> ReplicationStatus:
        del probing
        checks.append(asyncio.get_running_loop().create_future())
        called.set()
        return await checks[-1]

    monkeypatch.setattr(QuorumBarrier, "_check_standbys", check_standbys)
    barrier = QuorumBarrier(database, quorum=2, seconds=30.0, runtime=real_runtime(), emit=recorder)
    async with barrier.running():
        first = asyncio.create_task(barrier.confirmed())
        await called.wait()
        called.clear()
        second = asyncio.create_task(barrier.confirmed())
        checks[0].set_result(replication_status(1))
        assert await first
        await called.wait()
        assert not second.done()
        checks[1].set_result(replication_status(1))
        assert await second


async def test_no_barrier_is_sent_if_standbys_catch_up(
    database: Database, recorder: EventRecorder, local_database: Database, monkeypatch: pytest.MonkeyPatch
) -> None:
    async def fail_if_called(_: Connection) -> int:
        raise AssertionError("a barrier was sent")

    barrier = AdjustableBarrier(
        database, quorum=2, runtime=real_runtime(), emit=recorder, longest_seconds=60.0, watch_seconds=60.0
    )
    monkeypatch.setattr(module, "commit_barrier", fail_if_called)
    async with barrier.running():
        for _ in range(20):
            await commit(local_database)
            assert await barrier.confirmed()


async def test_confirming_now_detects_unresponsive_standbys(
    barrier: AdjustableBarrier, cluster: Cluster, local_database: Database
) -> None:
    async with barrier.running():
        await commit(local_database)
        assert await barrier.confirmed()
        cluster.freeze()
        assert await times_out(barrier, now=True)


@pytest.mark.parametrize("standby_names", ["ANY 2 ({}, {})", "FIRST 1 ({}, {})"])
async def test_confirmation_honors_synchronous_standby_names(
    barrier: AdjustableBarrier, cluster: Cluster, local_database: Database, standby_names: str
) -> None:
    await cluster.alter_system(synchronous_standby_names=standby_names.format(*cluster.standbys))
    try:
        async with barrier.running():
            assert await barrier.confirmed()
            cluster.freeze(cluster.standbys[0])
            await commit(local_database)
            assert await times_out(barrier)
            cluster.thaw()
    finally:
        await cluster.alter_system(synchronous_standby_names=None)


async def test_outage_and_recovery_are_reported_once(
    barrier: AdjustableBarrier, cluster: Cluster, local_database: Database, recorder: EventRecorder
) -> None:
    async with barrier.running():
        cluster.freeze()
        await commit(local_database)
        for _ in range(3):
            assert await times_out(barrier)
        cluster.thaw()
        await recorder.until(lambda: recorder.of_type(QuorumRegained) != [])
        assert await barrier.confirmed()
    assert len(recorder.of_type(QuorumLost)) == 1
    assert barrier.unavailable_reason is None


async def test_long_outage_leaves_one_connection_waiting(
    impatient_barrier: AdjustableBarrier, cluster: Cluster, local_database: Database, recorder: EventRecorder
) -> None:
    async with impatient_barrier.running():
        cluster.freeze()
        await commit(local_database)
        assert await times_out(impatient_barrier)
        seen = await _wait_for_barriers(cluster, 3)
        assert len(seen) >= 3
        await eventually(_one_barrier_waiting(cluster), DEADLINE, "exactly one barrier is waiting")
        cluster.thaw()
        await recorder.until(lambda: recorder.of_type(QuorumRegained) != [])


async def test_barrier_abandoned_by_killed_process_is_terminated(
    impatient_barrier: AdjustableBarrier, cluster: Cluster, cluster_database: str
) -> None:
    dsn = cluster.dsn(cluster_database)
    orphan = await asyncpg.connect(
        dsn, server_settings={"application_name": APPLICATION_NAME, "synchronous_commit": "on"}
    )
    pid = orphan.get_server_pid()
    cluster.freeze()
    hanging = asyncio.create_task(orphan.execute("select pg_logical_emit_message(true, 'relay', '')"))
    async with impatient_barrier.running():
        assert await times_out(impatient_barrier, now=True)

        async def is_gone() -> bool:
            return pid not in await waiting(cluster)

        await eventually(is_gone, DEADLINE, "the abandoned barrier was terminated")
    await hanging
    orphan.terminate()


async def test_shutdown_leaves_no_barrier_waiting(
    barrier: AdjustableBarrier, cluster: Cluster, local_database: Database
) -> None:
    async with barrier.running():
        cluster.freeze()
        await commit(local_database)
        assert await times_out(barrier)

    async def none_waiting() -> bool:
        return not await waiting(cluster)

    await eventually(none_waiting, DEADLINE, "no barrier waits")


async def test_check_rejects_weaker_replication_settings(barrier: AdjustableBarrier, cluster: Cluster) -> None:
    await barrier.check()
    await cluster.alter_system(synchronous_standby_names="ANY 1 (*)")
    try:
        with pytest.raises(QuorumNotConfigured, match=r"synchronous_standby_names.*\*"):
            await barrier.check()
    finally:
        await cluster.alter_system(synchronous_standby_names=None)


async def test_check_names_grant_needed_to_see_standbys(barrier: AdjustableBarrier, cluster: Cluster) -> None:
    await cluster.fetch(cluster.primary, "revoke pg_monitor from relay")
    try:
        with pytest.raises(QuorumNotConfigured, match="GRANT pg_monitor"):
            await barrier.check()
    finally:
        await cluster.fetch(cluster.primary, "grant pg_monitor to relay")


async def test_barrier_reconnects_after_connection_loss(barrier: AdjustableBarrier, cluster: Cluster) -> None:
    async with barrier.running():
        assert await barrier.confirmed()
        await cluster.fetch(cluster.primary, TERMINATE, APPLICATION_NAME)

        async def is_confirmed() -> bool:
            return await barrier.confirmed()

        await eventually(is_confirmed, DEADLINE, "the barrier has a new connection")


EPOCH = XidEpoch(timeline=1, session=10)
XID_MODULUS = 1 << 32
SETTINGS = ReplicationSettings("ANY 1 (a, b)", ("on",), "on", sees_standbys=True)


def replication_status(
    standbys: int, settings: ReplicationSettings = SETTINGS, *, releasing: int = 2, awaited: int = 1
) -> ReplicationStatus:
    return ReplicationStatus(
        1000, standbys, 2, releasing, ReplicatedSnapshot(EPOCH, 700), settings, SynchronousStandbys(awaited, ("a", "b"))
    )


@pytest.mark.parametrize(("standbys", "quorum", "confirms"), [(0, 2, False), (1, 2, True), (2, 2, True), (1, 3, False)])
def test_quorum_counts_primary_and_standbys(standbys: int, quorum: int, confirms: bool) -> None:
    assert replication_status(standbys).confirms(quorum) is confirms


@pytest.mark.parametrize(
    ("standbys", "releasing", "awaited", "replaces"),
    [(1, 1, 1, True), (1, 0, 1, False), (1, 1, 2, False), (2, 2, 2, True), (0, 1, 1, False)],
)
def test_poll_replaces_barrier_that_would_return_immediately(
    standbys: int, releasing: int, awaited: int, replaces: bool
) -> None:
    assert replication_status(standbys, releasing=releasing, awaited=awaited).replaces_barrier(2) is replaces


def test_nothing_is_confirmed_without_synchronous_standbys() -> None:
    assert not replication_status(2, ReplicationSettings("", ("on",), "on", sees_standbys=True)).confirms(2)


@pytest.mark.parametrize(
    ("xid", "epoch", "before_xid", "written_by", "covers"),
    [
        (700, EPOCH, 800, 699, True),
        (700, EPOCH, 800, 700, False),
        (700, EPOCH, 800, 799, False),
        (700, XidEpoch(2, 10), 800, 699, False),
        (700, XidEpoch(1, 11), 800, 699, False),  # After a crash, the server reuses transaction ids.
        (XID_MODULUS + 5, EPOCH, XID_MODULUS + 9, 4, True),
        (XID_MODULUS + 5, EPOCH, XID_MODULUS + 9, XID_MODULUS - 10, True),
        (XID_MODULUS + 5, EPOCH, XID_MODULUS + 9, 6, False),
        (700, EPOCH, 3 * XID_MODULUS + 600, 500, False),  # Much newer than the snapshot, despite its low 32 bits.
        (700, EPOCH, 700, 700, True),  # Written one wraparound ago.
    ],
)
def test_snapshot_covers_earlier_transactions(
    xid: int, epoch: XidEpoch, before_xid: int, written_by: int, covers: bool
) -> None:
    assert ReplicatedSnapshot(EPOCH, xid).covers(epoch, before_xid, written_by) is covers


def test_snapshot_excludes_running_transactions() -> None:
    snapshot = ReplicatedSnapshot(EPOCH, 700, end=710, running=frozenset({700, 705}))
    covered = [xid for xid in range(695, 715) if snapshot.covers(EPOCH, 800, xid)]
    assert covered == [695, 696, 697, 698, 699, 701, 702, 703, 704, 706, 707, 708, 709]


async def waiting(cluster: Cluster) -> set[int]:
    """Return the pids of the backends whose barrier is waiting for standbys."""
    return {row["pid"] for row in await cluster.fetch(cluster.primary, WAITING, APPLICATION_NAME)}


def _one_barrier_waiting(cluster: Cluster) -> Callable[[], Awaitable[bool]]:
    async def one_is_waiting() -> bool:
        return len(await waiting(cluster)) == 1

    return one_is_waiting


async def _wait_for_barriers(cluster: Cluster, number: int) -> set[int]:
    """Wait for `number` successive barriers and return their backend pids."""
    seen: set[int] = set()

    async def enough() -> bool:
        seen.update(await waiting(cluster))
        return len(seen) >= number

    await eventually(enough, DEADLINE, f"{number} barriers were sent")
    return seen
