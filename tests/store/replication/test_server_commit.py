"""At quorum 1, the barrier gives earlier commits the server's own guarantee."""

import asyncio

import pytest

from relay.store.db.database import CommitMode, Database
from relay.store.db.errors import CommitUnconfirmed
from relay.store.maintenance.health import HealthStore
from relay.store.replication.barrier import APPLICATION_NAME, QuorumBarrier
from tests.support.installation import eventually
from tests.support.runtime import real_runtime

DEADLINE = 30.0
CANCEL = "select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'SyncRep'"


@pytest.fixture
async def pool(cluster, cluster_database):
    dsn = cluster.dsn(cluster_database)
    database = await Database.connect(dsn, name=APPLICATION_NAME, size=1, commits=CommitMode.SERVER_DEFAULT)
    yield database
    await database.close()


async def cancel_a_wait(cluster):
    await eventually(lambda: cluster.fetch(cluster.primary, CANCEL), DEADLINE, "a commit waits for a standby")


async def test_only_the_standbys_of_the_same_server_confirm(cluster, pool):
    epoch = (await HealthStore(pool).commit_settings()).epoch
    barrier = QuorumBarrier(pool, quorum=1, seconds=DEADLINE, runtime=real_runtime(), emit=lambda _: None)
    async with barrier.running():
        assert not await barrier.confirmed(epoch - 1)
        cluster.freeze()
        confirming = asyncio.create_task(barrier.confirmed(epoch))
        for _ in range(2):
            await cancel_a_wait(cluster)
        assert not confirming.done()
        cluster.thaw()
        assert await confirming


async def test_canceled_wait_is_an_error(cluster, pool):
    async def write():
        async with pool.transaction() as connection:
            await connection.execute("update versions set rules = rules + 1")

    cluster.freeze()
    writing = asyncio.create_task(write())
    await cancel_a_wait(cluster)
    with pytest.raises(CommitUnconfirmed):
        await writing
