"""Choose, lock and reschedule the steps of background jobs, such as replays, recoveries and erasures.

Tenants take turns. A step is one transaction that waits only briefly for locks. If it fails, the job stores the cause
and backs off, so it holds up no other job.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from typing import TypeVar

import asyncpg

from relay.store.db import statements
from relay.store.db.database import Connection, Database, set_lock_timeout
from relay.store.db.errors import StoreBusy, StoreUnavailable

RETRY_SECONDS = (1.0, 2.0, 4.0, 8.0, 15.0, 30.0, 60.0)
"""The waits after consecutive failed steps. The last one repeats."""

_Result = TypeVar("_Result")


@dataclass(frozen=True, slots=True)
class JobKind:
    """A kind of job, and the names of its statements in jobs.sql."""

    name: str
    any_due: str
    lock_next: str
    set_failures: str


REPLAYS = JobKind("replay", "any_replay_due", "lock_next_replay", "set_replay_failures")
RECOVERIES = JobKind("recovery", "any_recovery_due", "lock_next_recovery", "set_recovery_failures")
RECOVERY_TASKS = JobKind("recovery task", "any_task_due", "lock_next_task", "set_task_failures")
BULK_JOBS = JobKind("bulk action", "any_bulk_job_due", "lock_next_bulk_job", "set_bulk_job_failures")
ORDER_CHANGES = JobKind(
    "ordering change", "any_order_change_due", "lock_next_order_change", "set_order_change_failures"
)
ERASURES = JobKind("erasure", "any_erasure_due", "lock_next_erasure", "set_erasure_failures")
DELETIONS = JobKind("deletion", "any_deletion_due", "lock_next_deletion", "set_deletion_failures")


@dataclass(frozen=True, slots=True)
class FailingJob:
    """A running job whose last step failed."""

    kind: str
    tenant: str
    last_error: str


class StepFailed(Exception):
    """A step was rolled back, and its job is tried again in `retry_seconds`. `__cause__` is the step's error."""

    def __init__(self, message: str, retry_seconds: float) -> None:
        super().__init__(message)
        self.retry_seconds = retry_seconds


class JobQueue:
    """The due jobs of one kind. Several processes can take steps concurrently."""

    def __init__(self, database: Database, kind: JobKind) -> None:
        self._database = database
        self._kind = kind
        self._last_tenant = ""

    async def take_step(self, step: Callable[[Connection, asyncpg.Record], Awaitable[_Result]]) -> _Result | None:
        """Call `step` with the next job's locked row. Return None if no job is due. Can raise `StepFailed`."""
        async with self._database.connection() as connection:  # An idle poll needs no transaction.
            if not await connection.fetchval(statements.text(self._kind.any_due)):
                return None
        job = None
        try:
            async with self._database.transaction() as connection:
                await set_lock_timeout(connection)
                job = await self._lock_next(connection)
                if job is None:
                    return None
                if job["failures"]:
                    await connection.execute(statements.text(self._kind.set_failures), job["id"], 0, None, 0.0)
                return await step(connection, job)
        except Exception as error:
            if job is None:
                raise
            raise await self._back_off(job, error) from error

    async def _lock_next(self, connection: Connection) -> asyncpg.Record | None:
        statement = statements.text(self._kind.lock_next)
        job = await connection.fetchrow(statement, self._last_tenant) or await connection.fetchrow(statement, "")
        if job is not None:
            self._last_tenant = job["tenant"]
        return job

    async def _back_off(self, job: asyncpg.Record, error: Exception) -> StepFailed:
        delay = RETRY_SECONDS[min(job["failures"], len(RETRY_SECONDS) - 1)]
        async with self._database.connection() as connection:
            await connection.execute(
                statements.text(self._kind.set_failures), job["id"], job["failures"] + 1, _describe(error), delay
            )
        return StepFailed(f"{self._kind.name} {job['id']} in tenant {job['tenant']}: {error}", delay)


async def failing_jobs(database: Database, limit: int) -> list[FailingJob]:
    async with database.connection() as connection:
        return [FailingJob(*row) for row in await connection.fetch(statements.text("list_failing_jobs"), limit)]


def _describe(error: Exception) -> str:
    """Describe a failure without the database's message, because customers can read the result."""
    if isinstance(error, StoreBusy):
        return "Another database transaction holds a lock that this job needs."
    if isinstance(error, StoreUnavailable):
        return "The database was too slow or could not write."
    return "An internal error occurred. The dispatcher's log has the details."
