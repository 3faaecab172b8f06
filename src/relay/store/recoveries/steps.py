"""Carry out recoveries in short steps.

A recovery searches its tenants for endpoints that need it, adds a task for each, and is done when no task is left.
Tasks are jobs of their own, so tenants take turns and a stuck one holds up no other.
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
        return await self._recoveries.take_step(self._search)

    async def advance_task(self) -> int | None:
        """Take a step for the next endpoint, and return the number of deliveries that it queued."""
        return await self._tasks.take_step(self._step)

    async def _search(self, connection: Connection, job: asyncpg.Record) -> int:
        after, size, counts = job["search_after"], self._limits.tenants, RecoveryCounts()
        if after is not None:
            rows = await connection.fetch(
                statements.text("tenants_to_recover"), job["tenant"], job["scope"], after, size
            )
            tenants = [row["id"] for row in rows]
            counts.found = await connection.fetchval(
                statements.text("add_recovery_tasks"), job["id"], tenants, job["endpoint_id"], job["since"]
            )
            await _add_counts(connection, job["id"], counts)
            after = tenants[-1] if len(tenants) == size else None
        await connection.execute(statements.text("advance_recovery"), job["id"], after, self._limits.poll_seconds)
        return counts.found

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
