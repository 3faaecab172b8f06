"""A server becomes read-only and keeps its connections. Later, its address leads to a writable server."""

import asyncio
from contextlib import AsyncExitStack
from urllib.parse import urlsplit

import asyncpg
import pytest

from relay.store.db.database import Database
from relay.store.db.errors import CannotWrite, StoreUnavailable
from relay.store.db.switchover import ServerWatch
from relay.store.queue.wakeups import WakeupListener
from tests.support.servers.pausing_proxy import PausingProxy
from tests.support.servers.pgbouncer import PgBouncer

DEADLINE = 30.0
READ_ONLY = "show transaction_read_only"


@pytest.fixture
async def stack(cluster):
    async with AsyncExitStack() as opened:
        yield opened
    await cluster.heal()


async def open_pool(stack, dsn, name="relay-tests", **options):
    database = await Database.connect(dsn, name=name, size=1, **options)
    stack.push_async_callback(database.close)
    return database


async def value(database, sql):
    async with database.connection() as connection:
        return await connection.fetchval(sql)


async def test_readers_move_once_a_writable_server_responds(cluster, stack):
    new = cluster.standbys[0]
    address = stack.enter_context(PausingProxy(cluster.dsn(only=cluster.primary)))
    reader, idle = await open_pool(stack, address.dsn), await open_pool(stack, address.dsn)
    backup = await open_pool(stack, address.dsn, "relay backup")
    listens = asyncio.Event()
    listening = asyncio.create_task(WakeupListener(address.dsn, name="relay-tests").listen(lambda _: listens.set()))
    await asyncio.wait_for(listens.wait(), DEADLINE)

    await cluster.alter_system(default_transaction_read_only="on")
    assert await value(reader, READ_ONLY) == "on"
    stack.callback(cluster.destroy, new)
    await cluster.fetch(new, "select pg_promote(true, 60)")
    address.set_upstream(cluster.dsn(only=new))

    with pytest.raises(StoreUnavailable):
        await asyncio.wait_for(listening, DEADLINE)
    assert await value(reader, READ_ONLY) == "off"
    assert await value(idle, READ_ONLY) == "off"
    assert await value(backup, READ_ONLY) == "on"

    address.set_upstream(cluster.dsn(only=cluster.primary))  # One DNS server still has the old address.
    with pytest.raises(StoreUnavailable):
        await open_pool(stack, address.dsn)


async def test_read_only_sessions_end_once_their_database_is_writable(cluster, cluster_database, stack):
    dsn = stack.enter_context(PausingProxy(cluster.dsn(cluster_database, only=cluster.primary))).dsn
    await cluster.fetch(cluster.primary, f"alter database {cluster_database} set default_transaction_read_only = on")
    database = await open_pool(stack, dsn)
    assert await value(database, READ_ONLY) == "on"
    await cluster.fetch(cluster.primary, f"alter database {cluster_database} reset default_transaction_read_only")
    await open_pool(stack, dsn)
    assert await value(database, READ_ONLY) == "off"


async def test_load_balanced_reads_do_not_look_like_a_switchover(cluster, stack):
    class Balanced(asyncpg.Connection):
        """A writable session whose reads go to a standby unless they start with the hint, as in Pgpool-II."""

        async def fetchval(self, query):
            if query.startswith("/*NO LOAD BALANCE*/"):
                return await super().fetchval(query)
            return (await cluster.fetch(cluster.standbys[0], query))[0][0]

    dsn = cluster.dsn(only=cluster.primary)
    watch, connections = ServerWatch(dsn), []
    for kind in (asyncpg.Connection, Balanced):
        connections.append(await asyncpg.connect(dsn, connection_class=kind))
        stack.push_async_callback(connections[-1].close)
        await watch.add(connections[-1])
    assert [await each.execute("select") for each in connections] == ["SELECT 1"] * 2


async def test_role_may_be_denied_the_start_time(cluster, cluster_database, stack):
    superuser = await open_pool(stack, cluster.superuser_dsn(cluster.primary, cluster_database))
    await value(superuser, "revoke execute on function pg_postmaster_start_time from public")
    database = await open_pool(stack, cluster.dsn(cluster_database))
    assert await value(database, READ_ONLY) == "off"


@pytest.mark.parametrize("poolers", [1, 2])
async def test_pooler_reads_but_does_not_write(cluster, stack, pgbouncer_program, tmp_path, poolers):
    pooler = stack.enter_context(PgBouncer(pgbouncer_program, tmp_path / "pooler", cluster.dsn(only=cluster.primary)))
    host = urlsplit(pooler.dsn).netloc.rpartition("@")[2]
    database = await open_pool(stack, pooler.dsn.replace(host, ",".join([host] * poolers)), pooled=True)
    write = "create temporary table written () on commit drop"
    await cluster.alter_system(default_transaction_read_only="on")
    with pytest.raises(CannotWrite):
        await value(database, write)
    session = await value(database, "select pg_backend_pid()")
    assert await value(database, "select pg_backend_pid()") != session, "the pooler must reconnect"
    await cluster.alter_system(default_transaction_read_only=None)
    await value(database, write)
