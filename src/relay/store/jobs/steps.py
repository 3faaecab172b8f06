"""Choose, lock and reschedule the steps of background jobs, such as replays, recoveries and erasures.

Tenants take turns. A step is one transaction that waits only briefly for locks. If it fails, the job stores the cause
and backs off, so it holds up no other job.
"""

from abc import ABC, abstractmethod
from collections.abc import Callable
from dataclasses import dataclass
from typing import ClassVar, Protocol
from uuid import UUID

import asyncpg

from relay.domain.telemetry.events import Loop, TelemetryEvent
from relay.store.auth.quotas import QuotaExceeded
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database, set_lock_timeout
from relay.store.db.errors import DiskFull, StoreBusy, StoreUnavailable
from relay.store.jobs.kinds import JobKind

DISK_RETRY_SECONDS = 15.0
RETRY_SECONDS = (1.0, 2.0, 4.0, 8.0, 15.0, 30.0, 60.0)
"""The waits after consecutive failed steps. The last one repeats."""

IDLE_RATIO_OF_DELETING = 2.0
"""The `idle_ratio` of steps that delete stored events, which cost the database the most."""

Entropy = Callable[[int], bytes]


@dataclass(frozen=True, slots=True)
class StepResult:
    """The result of a step. `handled` counts its items.

    After the commit, the caller emits `events`, and signals new work to claim if `has_new_deliveries` is set.
    If all of that work is for one endpoint, naming it saves a scan of the whole queue.
    """

    handled: int = 1
    events: tuple[TelemetryEvent, ...] = ()
    has_new_deliveries: bool = False
    endpoint_id: UUID | None = None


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


class Steps(Protocol):
    """Work that a background loop, named by `loop`, advances in steps.

    After each step, the loop pauses for `idle_ratio` times the step's duration.
    """

    idle_ratio: ClassVar[float]

    @property
    def loop(self) -> Loop: ...

    async def take_step(self) -> StepResult | None:
        """Return None if nothing is due. Can raise `StepFailed`."""


class JobSteps(ABC):
    """The steps of one kind of job, for all tenants. Several processes can take them concurrently."""

    kind: ClassVar[JobKind]
    idle_ratio: ClassVar[float] = 1.0
    required_reserve: ClassVar[float] = 0.0
    """The job waits while less than this share of the disk's reserve (space that new events cannot use) is free."""

    def __init__(self, database: Database) -> None:
        self._database = database
        self._last_tenant = ""  # The tenant that had the last turn. The empty string sorts before all tenants.

    @property
    def loop(self) -> Loop:
        return self.kind.loop

    @abstractmethod
    async def step(self, connection: Connection, job: asyncpg.Record) -> StepResult:
        """Do a little of a locked job's work and store its progress. `job` has the kind's `columns`, and `now`."""

    async def take_step(self) -> StepResult | None:
        """Advance the next tenant's job. Return None if no job is due. Can raise `StepFailed`."""
        if not await self._database.fetch_value(self.kind.statement("any_due")):  # An idle poll needs no transaction.
            return None
        job = None
        try:
            async with self._database.transaction() as connection:
                await set_lock_timeout(connection)
                job = await self._lock_next(connection)
                if job is None:
                    return None
                if self.required_reserve and self._database.disk is not None:
                    self._database.disk.check_reserve(self.required_reserve)
                if job["failures"] and self.kind.lock:
                    # Clear the count, the error and the delay. A failed step rolls this back.
                    await on(connection).execute(self.kind.statement("set_failures"), job[self.kind.key], 0, None, 0.0)
                return await self.step(connection, job)
        except Exception as error:
            if job is None:
                raise
            failure = await self._back_off(job, error)
            if isinstance(error, QuotaExceeded):  # A customer's quota must not raise the operator's alerts.
                return StepResult(handled=0)
            raise failure from error

    async def _lock_next(self, connection: Connection) -> asyncpg.Record | None:
        """Lock a due job of the tenant after the last one, and start over from the first tenant if there is none."""
        name, transaction = self.kind.statement("lock_next"), on(connection)
        job = await transaction.fetch_one(name, self._last_tenant) or await transaction.fetch_one(name, "")
        if job is not None:
            self._last_tenant = job["tenant"]
        return job

    async def _back_off(self, job: asyncpg.Record, error: Exception) -> StepFailed:
        """Store a step's failure, postpone its job, and return the error to raise."""
        key, failures = job[self.kind.key], job["failures"]
        delay = RETRY_SECONDS[min(failures, len(RETRY_SECONDS) - 1)]
        if isinstance(error, DiskFull):
            # Restart the count, so that a recovery does not give up because it had to wait for space.
            failures, delay = 0, DISK_RETRY_SECONDS
        await self._database.execute(self.kind.statement("set_failures"), key, failures + 1, _describe(error), delay)
        return StepFailed(f"job {key} in {self.kind.table}, of tenant {job['tenant']}: {error}", delay)


async def failing_jobs(database: Database, limit: int) -> list[FailingJob]:
    return await database.fetch("list_failing_jobs", limit, into=FailingJob)


def _describe(error: Exception) -> str:
    """Describe a failure without the database's message, because customers can read the result."""
    if isinstance(error, QuotaExceeded):
        return str(error)
    if isinstance(error, StoreBusy):
        return "Another database transaction holds a lock that this job needs."
    if isinstance(error, StoreUnavailable):
        return "The database was too slow or could not write."
    return "An internal error occurred. The dispatcher's log has the details."
