"""Wait for a database session that a test's lock blocks."""

from tests.store.timeouts import DEADLINE
from tests.support.installation import eventually


async def blocked_session(connection):
    """Wait until a session waits for a lock that this connection holds, and return its process ID."""

    async def find():
        await connection.execute("select pg_stat_clear_snapshot()")
        text = "select pid from pg_stat_activity where pg_backend_pid() = any (pg_blocking_pids(pid))"
        return await connection.fetchval(text)

    return await eventually(find, DEADLINE, "a session waits for the lock")
