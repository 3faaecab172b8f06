"""Reuse one database and its open connections for many tests.

A clone costs more than most tests do, mainly because its new sessions have to plan every statement again. A reset
restores only rows and sequences, so the plans stay valid. If a test changed anything else, the database is replaced.
"""

from collections import defaultdict
from contextlib import AsyncExitStack, asynccontextmanager
from dataclasses import dataclass
from unittest.mock import patch

import asyncpg

from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable

MAX_TABLE_BYTES = 1024 * 1024
"""A database with a larger table is replaced. Vacuuming the deleted rows would change statistics and query plans."""

CACHED_STATEMENTS = 1000
"""More than Relay has. The tests that share a connection use them all, and an evicted one has to be planned again."""

# A change to a row changes its xmin. Objects below OID 16384 are PostgreSQL's own.
_FINGERPRINT = """
select count(*), sum(hashtext(xmin::text)),
       (select sum(reltuples::bigint) from pg_class where relnamespace = 'public'::regnamespace),
       (now() at time zone 'UTC')::date  -- Migrations create the partitions around the current day.
from (
    select xmin from pg_class where oid >= 16384
    union all select xmin from pg_attribute where attrelid >= 16384 and attnum > 0
    union all select xmin from pg_proc where oid >= 16384
    union all select xmin from pg_type where oid >= 16384
    union all select xmin from pg_constraint where oid >= 16384
    union all select xmin from pg_rewrite where oid >= 16384
    union all select xmin from pg_index
    union all select xmin from pg_trigger
    union all select xmin from pg_enum
    union all select xmin from pg_sequence
    union all select xmin from pg_namespace
              where nspname !~ '^pg_(toast_)?temp_'  -- A session's temporary schema outlives its objects.
    union all select xmin from pg_database where datname = current_database()
    union all select s.xmin from pg_db_role_setting s join pg_database d on d.oid = s.setdatabase
              where datname = current_database()
    union all select xmin from schema_migrations
    union all select xmin from schema_functions
) definitions
"""
_WRITTEN_TABLES = """
select oid::regclass::text, pg_relation_size(oid) from pg_class
where relkind = 'r' and relnamespace = 'public'::regnamespace and pg_relation_size(oid) > 0
  and relname not in ('schema_migrations', 'schema_functions')
"""
_TABLE_AS_TEXT = "array(select t::text from {table} t order by 1)"
# Unchanged rows stay, because rewriting them for every test would bloat their tables.
_DELETE_NEW_ROWS = "delete from {table} t where t::text <> all ($1::text[])"
_INSERT_MISSING_ROWS = """
insert into {table} overriding system value
select (saved::{table}).* from unnest($1::text[]) saved where saved not in (select t::text from {table} t)
"""
_SAVE_SEQUENCES = """
select string_agg(format('select setval(%L, %s, %L);',
                         sequencename, coalesce(last_value, start_value), last_value is not null), '')
from pg_sequences where schemaname = 'public'
"""
_END_ABANDONED_SESSIONS = """
select pg_terminate_backend(pid, 30000) from pg_stat_activity
where datname = current_database() and backend_type = 'client backend' and pid <> pg_backend_pid()
  and (state <> 'idle' or application_name like 'relay %'
       or pid in (select pid from pg_locks where locktype = 'advisory'))
"""


@asynccontextmanager
async def without_triggers(superuser_dsn):
    """Yield a connection on which triggers and foreign keys are not enforced."""
    connection = await asyncpg.connect(superuser_dsn, server_settings={"session_replication_role": "replica"})
    try:
        yield connection
    finally:
        await connection.close()


@dataclass(frozen=True, slots=True)
class SavedRows:
    """The rows and sequence values of a database."""

    rows: dict[str, list[str]]
    sequences_sql: str

    @classmethod
    async def read(cls, connection):
        rows = await _read_tables(connection, dict(await connection.fetch(_WRITTEN_TABLES)))
        return cls(rows, await connection.fetchval(_SAVE_SEQUENCES))

    async def restore(self, connection):
        """Restore the rows on a connection from `without_triggers`. Return the size of the largest table."""
        await connection.fetch(_END_ABANDONED_SESSIONS)
        sizes = dict(await connection.fetch(_WRITTEN_TABLES))
        deletes = "".join(f"delete from {table};" for table in sizes if table not in self.rows)  # noqa: S608 - names from the catalog
        await connection.execute(deletes + self.sequences_sql)
        current = await _read_tables(connection, self.rows)
        for table, rows in self.rows.items():
            if current[table] != rows:
                await connection.execute(_DELETE_NEW_ROWS.format(table=table), rows)
                await connection.execute(_INSERT_MISSING_ROWS.format(table=table), rows)
        return max(sizes.values())


async def _read_tables(connection, tables):
    columns = ", ".join(_TABLE_AS_TEXT.format(table=table) for table in tables)
    return dict(zip(tables, await connection.fetchrow(f"select {columns}"), strict=True))


class Pools:
    """The connection pools of one database, which stay open between borrowers."""

    def __init__(self, dsn):
        self.dsn = dsn
        self._idle = defaultdict(list)

    @asynccontextmanager
    async def borrow(self, **options):
        """Yield a pool with these options of `Database.connect`. The borrower may close it."""
        idle = self._idle[frozenset(options.items())]
        pool = idle.pop() if idle else None
        if pool is None or not await _is_open(pool):
            with patch("relay.store.db.database.STATEMENT_CACHE_SIZE", CACHED_STATEMENTS):
                pool = await Database.connect(self.dsn, **options)
        try:
            yield pool
        finally:
            idle.append(pool)

    async def aclose(self):
        for pools in self._idle.values():
            for pool in pools:
                await pool.close()


async def _is_open(pool):
    try:
        async with pool.connection():
            return True
    except StoreUnavailable:
        return False


class ReusedDatabase:
    """A database that tests use in turn. `create` is a context manager that yields the `Pools` of a new database."""

    def __init__(self, create):
        self._create = create
        self._stack = AsyncExitStack()
        self._pools = self._admin = self._rows = self._fingerprint = None

    async def reset(self):
        """Return the pools of a database in its newly migrated state."""
        if self._fingerprint is None or not await self._try_restore():
            await self._replace()
        return self._pools

    async def aclose(self):
        self._fingerprint = None
        await self._stack.aclose()

    async def _try_restore(self):
        try:
            largest_table = await self._rows.restore(self._admin)
            return largest_table <= MAX_TABLE_BYTES and await self._admin.fetchrow(_FINGERPRINT) == self._fingerprint
        except asyncpg.PostgresError, asyncpg.InterfaceError, asyncpg.InternalClientError, ConnectionError:
            return False  # The previous test changed a table or ended this session.

    async def _replace(self):
        await self.aclose()
        self._pools = await self._stack.enter_async_context(self._create())
        self._admin = await self._stack.enter_async_context(without_triggers(self._pools.dsn))
        self._rows = await SavedRows.read(self._admin)
        self._fingerprint = await self._admin.fetchrow(_FINGERPRINT)
