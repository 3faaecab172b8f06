"""Carry out recoveries in short steps.

A recovery searches its tenants for endpoints that need it, adds a task for each, and is done when no task is left.
Tasks are jobs of their own, so tenants take turns and a stuck one holds up no other. The search pauses while a full
batch of tasks is at work, so that a large recovery neither holds ordered endpoints for long nor crowds out small ones.
"""

from __future__ import annotations

from uuid import UUID

import asyncpg
import msgspec

from relay.domain.delivery.recovery import RecoveryCounts
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.dead_letters.redrive import Entropy
from relay.store.maintenance.jobs import RECOVERIES, RECOVERY_TASKS, JobQueue
from relay.store.recoveries.task import RecoveryLimits, TaskStep


class RecoverySteps:
    """Advances the recoveries of all tenants. Several processes can do so concurrently.

    Both public methods return None if nothing is due, and can raise `StepFailed`.
    """

    def __init__(self, database: Database, *, entropy: Entropy, limits: RecoveryLimits | None = None) -> None:
        self._recoveries = JobQueue(database, RECOVERIES)
        self._tasks = JobQueue(database, RECOVERY_TASKS)
        self._entropy = entropy
        self._limits = limits or RecoveryLimits()

    async def advance_recovery(self) -> int | None:
        """Search the next recovery's next tenants, or check whether it is done. Return the number of new tasks."""
        return await self._recoveries.take_step(self._supervise)

    async def advance_task(self) -> int | None:
        """Take a step for the next endpoint, and return the number of deliveries that it queued."""
        return await self._tasks.take_step(self._step)

    async def _supervise(self, connection: Connection, job: asyncpg.Record) -> int:
        after, found, wait = job["search_after"], 0, self._limits.poll_seconds
        if after is not None and not await connection.fetchval(
            statements.text("has_enough_tasks"), job["id"], self._limits.tenants
        ):
            after, found = await self._search(connection, job)
            wait = 0.0
        await connection.execute(statements.text("advance_recovery"), job["id"], after, wait)
        return found

    async def _search(self, connection: Connection, job: asyncpg.Record) -> tuple[str | None, int]:
        """Add the next tenants' tasks. Return the last tenant, or None at the end, and the number of tasks."""
        scope, size = (job["tenant"], job["scope"]), self._limits.tenants
        rows = await connection.fetch(statements.text("tenants_to_recover"), *scope, job["search_after"], size)
        tenants = [row["id"] for row in rows]
        counts = RecoveryCounts(searched=len(tenants))
        if not job["search_after"]:
            counts.tenants = await connection.fetchval(statements.text("count_tenants_to_recover"), *scope)
        counts.found = await connection.fetchval(
            statements.text("add_recovery_tasks"), job["id"], tenants, job["endpoint_id"], job["since"]
        )
        await _add_counts(connection, job["id"], counts)
        return tenants[-1] if len(tenants) == size else None, counts.found

    async def _step(self, connection: Connection, job: asyncpg.Record) -> int:
        (task,) = await connection.fetch(statements.text("read_recovery_task"), job["id"])
        counts = await TaskStep(connection, task, self._entropy, self._limits).take(job["failures"])
        await _add_counts(connection, task["recovery_id"], counts)
        return 0 if task["dry_run"] else counts.queued


async def _add_counts(connection: Connection, recovery_id: UUID, counts: RecoveryCounts) -> None:
    if counts != RecoveryCounts():
        await connection.execute(
            statements.text("add_recovery_counts"), recovery_id, msgspec.json.encode(counts).decode()
        )
