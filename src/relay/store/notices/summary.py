"""Read the open problems, even for tenants that have no recipients of notices.

In this module, a subject is an endpoint or a source that may have a problem.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import timedelta
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.auth.tenants import TenantKind
from relay.domain.endpoints.health import MAX_BACKLOG_COUNT
from relay.domain.notices.problems import BACKLOG_AGE, FAILING_EVENT_TIME, FAILING_TIME
from relay.domain.notices.subjects import WatchedEndpoint
from relay.domain.notices.summary import OpenProblem, ProblemSummary, summarize
from relay.store.db.database import Database
from relay.store.notices.channels import ChannelChecks
from relay.store.notices.problems import ProblemStore
from relay.store.notices.setup import NoticeSetup

MAX_SUBJECTS = 500
FEW_SUBJECTS = 50
"""If a standard tenant has at most this many subjects, all of them are checked.

That is cheaper than searching the installation for likely problems, which is slow during other tenants' outages.
"""

MAX_CUSTOMER_SUBJECTS = 20
"""The most subjects of customers to check. Each costs hundreds of blocks, and thousands of customers can fail."""

_UNNOTIFIED_AGE = timedelta(days=30)
"""How long a customer's disabled endpoint is listed. A customer that has left never repairs it."""

_ANY_AGE = timedelta(days=36_500)
"""The maximum age of dead letters to search for. Old ones cause no new notice, but must still be listed."""


class ProblemReader:
    """Lists the open problems, without changing anything.

    With `checks_channels`, it searches for types without a default channel, instead of using the last search's result.
    """

    def __init__(self, database: Database, *, checks_channels: bool = False) -> None:
        self._checks_channels = checks_channels
        self._database = database

    async def read(self, tenant: str | None) -> ProblemSummary:
        """Return the problems of a tenant and its customers, or of all tenants. Raises `StoreUnavailable`."""
        kind = await self._database.fetch_value("read_tenant_kind", tenant) if tenant else None
        rows = await self._find_subjects(tenant, kind)
        own = await self._read_own(tenant, kind, [row for row in rows if not row["is_customer"]])
        return replace(own, of_customers=await self._read_customers([row for row in rows if row["is_customer"]]))

    async def read_source(self, tenant: str, source_id: UUID) -> list[OpenProblem]:
        """Return the problems of one source and its keys. Raises `StoreUnavailable`."""
        watched = (await ProblemStore(self._database).watch({tenant: [source_id]}))[tenant]
        now = await self._database.fetch_value("read_transaction_time")
        reference = ids.write(ids.SOURCE, source_id)
        return [
            problem
            for problem in summarize([watched], now, is_complete=True).problems
            if problem.subject_id == reference or (problem.producer and problem.producer.source_id == source_id)
        ]

    async def _read_own(self, tenant: str | None, kind: str | None, rows: Sequence[asyncpg.Record]) -> ProblemSummary:
        unnotified = await self._find_unnotified(tenant) if kind in (None, TenantKind.ORGANIZATION) else {}
        missed = await ChannelChecks(self._database).check_now(tenant) if self._checks_channels else {}
        if not (rows or missed or unnotified):
            return ProblemSummary((), is_complete=True)
        subjects: dict[str, list[UUID]] = {organization: [] for organization in (*missed, *unnotified)}
        tenants = await ProblemStore(self._database).watch(subjects | _by_tenant(rows))
        for organization, types in missed.items():
            tenants[organization] = replace(tenants[organization], missed_types=tuple(types))
        for organization, endpoints in unnotified.items():
            tenants[organization] = replace(tenants[organization], unnotified=tuple(endpoints))
        now = rows[0]["at"] if rows else await self._database.fetch_value("read_transaction_time")
        return await self._with_missing(summarize(tenants.values(), now, is_complete=len(rows) <= MAX_SUBJECTS))

    async def _read_customers(self, rows: Sequence[asyncpg.Record]) -> ProblemSummary:
        if not rows:
            return ProblemSummary((), is_complete=True)
        customers = await ProblemStore(self._database).watch(_by_tenant(rows[:MAX_CUSTOMER_SUBJECTS]))
        is_complete = len(rows) <= MAX_CUSTOMER_SUBJECTS
        return await self._with_missing(summarize(customers.values(), rows[0]["at"], is_complete=is_complete))

    async def _with_missing(self, summary: ProblemSummary) -> ProblemSummary:
        """Count the missing events, but only of the endpoints that are listed."""
        endpoints = [
            ids.parse(ids.ENDPOINT, each.subject_id or "") for each in summary.problems if each.endpoint_status
        ]
        if not endpoints:
            return summary
        rows = await self._database.fetch("count_missing_events", endpoints, MAX_BACKLOG_COUNT)
        missing = {ids.write(ids.ENDPOINT, row["id"]): row["dead"] + row["skipped"] for row in rows}
        problems = [replace(each, missing=missing.get(each.subject_id or "", 0)) for each in summary.problems]
        return replace(summary, problems=problems)

    async def _find_unnotified(self, organization: str | None) -> dict[str, list[WatchedEndpoint]]:
        settings = await NoticeSetup(self._database).settings()
        store = ProblemStore(self._database)
        return await store.unnotified(_UNNOTIFIED_AGE, sends_email=settings.may_send_email, organization=organization)

    async def _find_subjects(self, tenant: str | None, kind: str | None) -> list[asyncpg.Record]:
        """Return rows of `tenant`, `subject`, `is_customer` and the current time, `at`.

        A null subject stands for the tenant itself. A row beyond a limit shows that the list is incomplete.
        """
        database = self._database
        if kind and kind != TenantKind.ORGANIZATION:
            rows = await database.fetch("list_own_subjects", tenant, MAX_SUBJECTS + 1)
            # The search below starts from a top-level tenant, so it cannot serve a customer.
            if kind == TenantKind.CUSTOMER or len(rows) <= FEW_SUBJECTS:
                return rows
        limits = MAX_SUBJECTS + 1, MAX_CUSTOMER_SUBJECTS + 1
        return await database.fetch(
            "find_problem_subjects", tenant, _ANY_AGE, BACKLOG_AGE, *limits, FAILING_TIME, FAILING_EVENT_TIME
        )


def _by_tenant(rows: Sequence[asyncpg.Record]) -> dict[str, list[UUID]]:
    subjects: dict[str, list[UUID]] = {row["tenant"]: [] for row in rows}
    for row in rows:
        if row["subject"] is not None:
            subjects[row["tenant"]].append(row["subject"])
    return subjects
