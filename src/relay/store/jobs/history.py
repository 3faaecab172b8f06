"""Limit, prune, read and cancel the background jobs that users start.

The `JobKind` must have a `history`, which describes how its table keeps these jobs.
"""

from uuid import UUID

import asyncpg

from relay.store.db.calls import StatementRunner
from relay.store.db.errors import NoSuchTenant
from relay.store.jobs.kinds import JobKind

MAX_RUNNING = 10
"""Maximum number of running jobs of one kind per owner, which is a tenant or an endpoint."""

KEPT = 100
"""Number of an owner's newest jobs of one kind that are kept. Starting a job deletes older finished ones."""


class TooManyJobs(Exception):
    """The owner already has `MAX_RUNNING` running jobs of this kind."""


async def lock_tenant_jobs(transaction: StatementRunner, tenant: str) -> None:
    """Serialize the creation of a tenant's jobs. Can raise `NoSuchTenant`."""
    if not await transaction.fetch_value("lock_tenant_jobs", tenant):
        raise NoSuchTenant


async def admit_job(transaction: StatementRunner, kind: JobKind, owner: str | UUID) -> None:
    """Prune old jobs before a new one, or raise `TooManyJobs`. Lock the owner first, and insert the job afterward."""
    if await transaction.fetch_value(kind.statement("count_running"), owner) >= MAX_RUNNING:
        raise TooManyJobs
    await transaction.execute(kind.statement("prune"), owner, KEPT - 1)  # The new job also counts.


async def get_job(database: StatementRunner, kind: JobKind, tenant: str, job_id: UUID) -> asyncpg.Record | None:
    return await database.fetch_one(kind.statement("get"), tenant, job_id)


async def cancel_job(database: StatementRunner, kind: JobKind, tenant: str, job_id: UUID) -> asyncpg.Record | None:
    """Cancel a job and return its row. Return None unless it was running."""
    return await database.fetch_one(kind.statement("cancel"), tenant, job_id)
