"""The doctor reports privileges that keep Relay from removing data."""

import asyncpg

from relay.operations.doctor import Level
from tests.operations.doctor.running import run_doctor
from tests.support.database import TEMPLATE


async def test_revoked_privilege_is_a_failure(database_server):
    await database_server.run("create role revoked login password 'pw'")
    async with database_server.copy_of(TEMPLATE) as dsn:
        connection = await asyncpg.connect(dsn)
        try:
            for (table,) in await connection.fetch("select tablename from pg_tables where schemaname = 'public'"):
                await connection.execute(f"alter table {table} owner to revoked")
            await connection.execute("revoke delete on deliveries from revoked")
        finally:
            await connection.close()
        finding = (await run_doctor("postgresql://revoked:pw@" + dsn.partition("@")[2]))["privileges"]
    assert finding.level not in (Level.OK, Level.WARNING)
    assert "DELETE ON deliveries" in finding.text
