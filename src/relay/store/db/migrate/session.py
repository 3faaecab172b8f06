"""Run a migration's transactions without making other sessions wait, and report progress.

A session that waits for a table lock blocks every later query on that table. A migration therefore waits only briefly.
Then it rolls back, lets the other sessions continue, and tries again.
"""

import asyncio
from collections.abc import Awaitable, Callable, Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass

import asyncpg

from relay.store.db.calls import Connection
from relay.store.db.database import transaction
from relay.store.db.errors import NotMigrated

_EXISTING_TABLES = """
select string_agg(c.oid::regclass::text, ', ') from unnest($1::text[]) as t (name)
join pg_class c on c.oid = to_regclass(t.name)"""

# Lists the sessions that hold a table lock in a transaction older than $1 seconds. PostgreSQL hides the start time and
# state of another role's transaction, so those are listed too.
_LONG_LOCK_HOLDERS = """
select string_agg(distinct a.pid::text, ', ') from pg_stat_activity a join pg_locks l on l.pid = a.pid
where a.datname = current_database() and a.pid <> pg_backend_pid() and l.locktype = 'relation' and l.granted
  and coalesce(a.xact_start <= now() - $1 * interval '1 second', a.state is null)"""


@dataclass(frozen=True, slots=True)
class Pacing:
    """How long a transaction keeps trying to get its locks, and how often a long step reports progress."""

    lock_seconds: float = 60.0
    report_seconds: float = 5.0


class MigrationSession:
    """The connection that holds the migration lock. Set `status` to describe the current step's progress."""

    def __init__(self, connection: Connection, report: Callable[[str], None], pacing: Pacing) -> None:
        self.connection = connection
        self.status = ""
        self._step = ""
        self._report = report
        self._pacing = pacing

    @contextmanager
    def step(self, name: str) -> Iterator[None]:
        """Report `status` at intervals until the block ends."""
        loop = asyncio.get_running_loop()
        started = loop.time()
        self._step, self.status = name, "running"
        timer: asyncio.TimerHandle

        def tick() -> None:
            nonlocal timer
            self._report(f"{name}: {self.status} ({loop.time() - started:.0f} s)")
            timer = loop.call_later(self._pacing.report_seconds, tick)

        timer = loop.call_later(self._pacing.report_seconds, tick)
        try:
            yield
        finally:
            timer.cancel()

    async def transact[T](self, work: Callable[[], Awaitable[T]], tables: Sequence[str] = ()) -> T:
        """Run `work` in a transaction, and repeat it after a lock conflict. `tables` are those that it alters.

        Raise `NotMigrated` if the conflicts do not end in time.
        """
        loop = asyncio.get_running_loop()
        deadline = loop.time() + self._pacing.lock_seconds
        original_status = self.status
        while True:
            try:
                async with transaction(self.connection):
                    await self._interrupt_autovacuum(tables)
                    await self.connection.execute("set local lock_timeout = '100ms'")
                    result = await work()
            except (asyncpg.LockNotAvailableError, asyncpg.DeadlockDetectedError) as error:
                if loop.time() >= deadline:
                    raise NotMigrated(await self._describe_conflict()) from error
                self.status = "retrying after a lock conflict with another session"
                await self.pause()
            else:
                self.status = original_status
                return result

    async def pause(self) -> None:
        await self.connection.execute("select pg_sleep(0.2 + 0.2 * random())")

    async def _describe_conflict(self) -> str:
        seconds = self._pacing.lock_seconds
        holders = await self.connection.fetchval(_LONG_LOCK_HOLDERS, seconds / 2)
        suspects = f"PostgreSQL process {holders}" if holders else "see pg_stat_activity"
        return (
            f"{self._step} did not get its locks within {seconds:g} s. Let backups and long transactions end "
            f"({suspects}), then run `relay migrate` again. Running processes keep working"
        )

    async def _interrupt_autovacuum(self, tables: Sequence[str]) -> None:
        """Take the lock that autovacuum uses. It blocks neither reads nor writes, so a longer wait is harmless.

        PostgreSQL cancels an autovacuum only for a session that has waited for `deadlock_timeout`, a second by default.
        """
        if tables and (existing := await self.connection.fetchval(_EXISTING_TABLES, tables)):
            await self.connection.execute(
                f"set local lock_timeout = '10s'; lock table {existing} in share update exclusive mode"
            )
