"""A database that its administrator has configured for other clients."""

from contextlib import ExitStack

import asyncpg
import pytest

from relay.store.db.database import Database
from relay.store.db.migrate.runner import migrate
from tests.support.servers.pgbouncer import PgBouncer

WITHOUT_IDENTITY = """
select c.relname from pg_class c
where c.relnamespace = 'public'::regnamespace and c.relkind = 'r' and c.relreplident <> 'f'
  and not exists (select from pg_index i where i.indrelid = c.oid and i.indisprimary and i.indimmediate)"""
SETTINGS = "select current_setting('transaction_isolation'), current_setting('transaction_timeout', true)"


async def test_every_table_can_be_published(empty_database):
    async with empty_database.connection() as connection:
        await connection.execute("create publication everything for all tables")
    await migrate(empty_database)
    async with empty_database.connection() as connection:
        assert await connection.fetch(WITHOUT_IDENTITY) == []
        await connection.execute("delete from dead_letters_noted; delete from recent_attempts")


@pytest.mark.parametrize("pooled", [False, True])
async def test_isolation_and_transaction_timeout_are_overridden(request, empty_dsn, tmp_path, pooled):
    admin = await asyncpg.connect(empty_dsn)
    name = await admin.fetchval("select current_database()")
    await admin.execute(f"alter database {name} set default_transaction_isolation = serializable")
    own, others = ("0", "1h") if admin.get_server_version().major >= 17 else (None, None)  # The timeout is new in 17.
    if others:
        await admin.execute(f"alter role current_user in database {name} set transaction_timeout = '{others}'")
    await admin.close()
    with ExitStack() as stack:
        dsn = empty_dsn
        if pooled:
            program = request.getfixturevalue("pgbouncer_program")
            dsn = stack.enter_context(PgBouncer(program, tmp_path / "pgbouncer", empty_dsn, connections=1)).dsn
        database = await Database.connect(dsn, name="relay-tests", size=1, pooled=pooled)
        found = []
        for block in (database.connection, database.transaction, database.snapshot):
            async with block() as connection:
                found.append(tuple(await connection.fetchrow(SETTINGS)))
        await database.close()
        other = await asyncpg.connect(dsn, statement_cache_size=0)
        async with other.transaction():
            found.append(tuple(await other.fetchrow(SETTINGS)))
        await other.close()
    assert found == [
        ("read committed", own),
        ("read committed", own),
        ("repeatable read", own),
        ("serializable", others),
    ]
