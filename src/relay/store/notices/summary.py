"""Read the open problems by the rules of notices, whether or not anyone receives those.

In this module, a subject is an endpoint or a source that may have a problem.
"""

from __future__ import annotations

from datetime import timedelta
from uuid import UUID

import asyncpg

from relay.domain.auth.tenants import TenantKind
from relay.domain.notices.problems import BACKLOG_AGE
from relay.domain.notices.summary import ProblemSummary, summarize
from relay.store.db.database import Database
from relay.store.notices.problems import ProblemStore

MAX_SUBJECTS = 500
FEW_SUBJECTS = 50
"""Checking this many is cheaper than a search of the installation, which other tenants' outages slow down."""

_ANY_AGE = timedelta(days=36_500)
"""Old dead letters start no notice, but stay listed."""


class ProblemReader:
    """Lists the problems that notices would report, without changing anything."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def read(self, tenant: str | None) -> ProblemSummary:
        """Return the problems that a tenant can fix, or those of all top-level tenants. Raises `StoreUnavailable`."""
        rows = await self._find_subjects(tenant)
        if not rows:
            return ProblemSummary((), is_complete=True)
        subjects: dict[str, list[UUID]] = {row["tenant"]: [] for row in rows}
        for row in rows:
            if row["subject"] is not None:
                subjects[row["tenant"]].append(row["subject"])
        tenants = await ProblemStore(self._database).watch(subjects)
        return summarize(tenants.values(), rows[0]["at"], is_complete=len(rows) <= MAX_SUBJECTS)

    async def _find_subjects(self, tenant: str | None) -> list[asyncpg.Record]:
        database = self._database
        kind = tenant and await database.fetch_value("read_tenant_kind", tenant)
        if kind and kind != TenantKind.ORGANIZATION:
            rows = await database.fetch("list_own_subjects", tenant, MAX_SUBJECTS + 1)
            if kind == TenantKind.CUSTOMER or len(rows) <= FEW_SUBJECTS:
                return rows
        return await database.fetch("find_problem_subjects", tenant, _ANY_AGE, BACKLOG_AGE, MAX_SUBJECTS + 1)
