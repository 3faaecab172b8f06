"""Let a module's tests use one database and its open connections in turn, with the rows reset before each test.

Cloning a database and warming up its connections costs more than most tests do. Connections belong to an event loop, so
a module opts in with `pytestmark = REUSE_DATABASE`, which runs its tests on one loop. Mark a test `FRESH_DATABASE` if
it changes the schema or settings, closes the harness's pool, or also uses the `database` fixture.
"""

import asyncio
from collections import defaultdict
from contextlib import asynccontextmanager

import asyncpg
import pytest
import pytest_asyncio

from relay.store.db.database import Database

REUSE_DATABASE = pytest.mark.asyncio(loop_scope="module")
FRESH_DATABASE = pytest.mark.asyncio(loop_scope="function")

_SAVE_ROWS = """
create schema saved;
do $$ declare name text; has_rows boolean; body text := ''; begin
    for name in select relname from pg_class
                where relnamespace = 'public'::regnamespace and relkind in ('r', 'p') and not relispartition loop
        body := body || format('delete from public.%I;', name);
        execute format('select exists (table public.%I)', name) into has_rows;
        if has_rows then
            execute format('create table saved.%1$I as table public.%1$I', name);
            body := body || format('insert into public.%1$I table saved.%1$I;', name);
        end if;
    end loop;
    execute format('create procedure saved.restore() language plpgsql as %L', 'begin ' || body || ' end');
end $$
"""
# A statement that the previous test abandoned may still be running.
_RESTORE_ROWS = """
select pg_terminate_backend(pid, 30000) from pg_stat_activity
where datname = current_database() and backend_type = 'client backend' and state <> 'idle' and pid <> pg_backend_pid();
call saved.restore()
"""


@asynccontextmanager
async def _without_triggers(superuser_dsn):
    """Yield a connection on which triggers and foreign keys are not enforced."""
    connection = await asyncpg.connect(superuser_dsn, server_settings={"session_replication_role": "replica"})
    try:
        yield connection
    finally:
        await connection.close()


class ReusedDatabase:
    """A database whose rows can be reset, and the connection pools that earlier tests have opened to it."""

    def __init__(self, dsn, connection):
        self.dsn = dsn
        self.idle_pools = defaultdict(list)
        self._connection = connection

    async def reset(self):
        """Restore the rows of a newly migrated database."""
        await self._connection.execute(_RESTORE_ROWS)

    @asynccontextmanager
    async def pool(self, **options):
        """Borrow a pool with these options of `Database.connect`, and leave it open for the next borrower."""
        idle = self.idle_pools[frozenset(options.items())]
        pool = idle.pop() if idle else await Database.connect(self.dsn, **options)
        try:
            yield pool
        finally:
            idle.append(pool)


def reuses_database(request):
    """Return whether the requesting test runs on its module's database."""
    return request.node.get_closest_marker("asyncio").kwargs.get("loop_scope") == "module"


@pytest_asyncio.fixture(scope="module", loop_scope="module")
async def module_database(shared_dsn):
    async with _without_triggers(shared_dsn) as connection:
        await connection.execute(_SAVE_ROWS)
        database = ReusedDatabase(shared_dsn, connection)
        yield database
        for pools in database.idle_pools.values():
            for pool in pools:
                await pool.close()


@pytest_asyncio.fixture(loop_scope="module")
async def reused_database(module_database):
    """The module's database, with the rows of a newly migrated one."""
    await module_database.reset()
    return module_database


@pytest.fixture(scope="module")
def module_cluster_database(session_cluster):
    async def create():
        await session_cluster.heal()
        name = await session_cluster.create_database()
        await _run_on_primary(session_cluster, name, _SAVE_ROWS)
        return name

    async def drop(name):
        await session_cluster.heal()
        await session_cluster.fetch(session_cluster.primary, f"drop database {name} with (force)")

    name = asyncio.run(create())
    yield name
    asyncio.run(drop(name))


@pytest.fixture
async def reused_cluster_database(cluster, module_cluster_database):
    """The name of the module's database in the cluster, with its rows reset. This needs no shared event loop."""
    await _run_on_primary(cluster, module_cluster_database, _RESTORE_ROWS)
    await cluster.wait_until_streaming()
    return module_cluster_database


async def _run_on_primary(cluster, database, sql):
    async with _without_triggers(cluster.superuser_dsn(cluster.primary, database)) as connection:
        await connection.execute(sql)
