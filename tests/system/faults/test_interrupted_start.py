"""A service that loses its database while it starts exits with a plain error."""

import asyncio

import asyncpg
import pytest

from tests.support.installation import START_SECONDS, eventually

DISCONNECT_BLOCKED = """
    select pg_terminate_backend(pid) from pg_locks
    where not granted and pg_backend_pid() = any (pg_blocking_pids(pid))
"""


@pytest.mark.parametrize("role", ["gateway", "dispatcher"])
async def test_lost_connection_is_not_a_crash(installation, database_owner_dsn, role):
    connection = await asyncpg.connect(database_owner_dsn)
    try:
        await connection.execute("begin; lock table endpoints")
        service = getattr(installation, role)()

        async def has_exited():
            await connection.execute(DISCONNECT_BLOCKED)
            return not service.is_running()

        await eventually(has_exited, START_SECONDS, "the service exits")
    finally:
        await connection.close()
    log = await asyncio.to_thread(service.log.read_text)
    assert service.wait() == 1
    assert "DATABASE_URL" in log
    assert "Traceback" not in log
