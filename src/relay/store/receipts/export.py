"""Read attempts for an export, one page at a time.

Attempts have no index by tenant or time, because every delivery would pay for it. An export therefore walks from
tenants to endpoints, deliveries and attempts. Each read is one statement, and nothing is held between reads.
"""

import asyncio
from collections.abc import AsyncIterator, Mapping, Sequence
from datetime import datetime, timedelta
from typing import NamedTuple
from uuid import UUID

import asyncpg

from relay.domain import ids
from relay.domain.auth.tenants import AllTenants
from relay.store.db.calls import read_rows
from relay.store.db.database import Database
from relay.store.journal.withholding import find_withheld, read_ack

_FIRST_ID = UUID(int=0)
_CLOCK_MARGIN = timedelta(minutes=5)  # A delivery's id has the gateway's time, and an attempt has the database's.
# How many pages of delivery IDs one query reads. It is large, because each query sorts the deliveries that were created
# before the export's period.
_DELIVERY_PAGES = 20


class ExportedAttempt(NamedTuple):
    """An attempt with its tenant, endpoint and event. `uid` is the tenant's."""

    at: datetime
    tenant: str
    uid: str | None
    endpoint_id: UUID
    endpoint: str
    display_url: str | None
    event_id: str
    type: str
    receipt_id: UUID
    delivery_id: UUID
    attempt: int
    is_success: bool
    status_code: int | None
    error_class: str | None
    reason: str | None
    total_ms: float | None
    snippet: str | None
    is_canceled: bool
    is_test: bool
    delivery_state: str
    acked_at: datetime | None
    acked_via: str | None
    acked_by: str | None


class ExportReader:
    """The reader for all of a process's exports. They take turns, so that together they use one connection."""

    def __init__(self, database: Database, page_size: int = 500) -> None:
        self._database = database
        self._page_size = page_size
        self._turn = asyncio.Lock()

    async def attempts(
        self, scope: str | AllTenants, only: list[UUID] | None, since: datetime, until: datetime
    ) -> AsyncIterator[list[ExportedAttempt]]:
        """Yield pages of attempts. Some are empty, so that the caller regains control during a long search.

        `only` limits the export to these endpoints. The caller must have checked that they are in `scope`.
        """
        async for endpoints in self._endpoints(scope, only):
            async for deliveries in self._deliveries(endpoints, since, until):
                async for rows in self._children("export_attempts", deliveries, {"at": ids.EPOCH}, since, until):
                    async with self._turn:
                        withheld = await find_withheld(self._database, (row["receipt_id"] for row in rows))
                    yield [
                        attempt._replace(reason=None, snippet=None) if attempt.receipt_id in withheld else attempt
                        for attempt in read_rows(rows, ExportedAttempt, read_ack)
                    ]

    async def _deliveries(self, endpoints: list[UUID], since: datetime, until: datetime) -> AsyncIterator[list[UUID]]:
        """Yield pages of the IDs of the deliveries that may have an attempt in the period."""
        earliest = max(since, ids.EPOCH) - _CLOCK_MARGIN
        from_id, before_id = ids.first_at(earliest), ids.first_at(until + _CLOCK_MARGIN)
        period = (from_id, before_id, earliest, until)
        after = {"id": _FIRST_ID}
        async for rows in self._children("export_deliveries", endpoints, after, *period, pages=_DELIVERY_PAGES):
            # Yield one page even if there are no rows.
            for start in range(0, max(len(rows), 1), self._page_size):
                yield _ids(rows[start : start + self._page_size])

    async def _endpoints(self, scope: str | AllTenants, only: list[UUID] | None) -> AsyncIterator[list[UUID]]:
        if only is not None:
            yield only
            return
        async for tenants in self._tenants(scope):
            async for endpoints in self._children("export_endpoints", tenants, {"name": "", "id": _FIRST_ID}):
                yield _ids(endpoints)

    async def _tenants(self, scope: str | AllTenants) -> AsyncIterator[list[str]]:
        if isinstance(scope, str):
            yield [scope]
            return
        if scope.organization is not None:
            yield [scope.organization]
            statement, arguments = "export_customers", [scope.organization]
        else:
            statement, arguments = "export_tenants", []
        after = ""
        while rows := await self._fetch_in_turn(statement, *arguments, after, self._page_size):
            yield [row["id"] for row in rows]
            after = rows[-1]["id"]

    async def _children(
        self, statement: str, parents: Sequence[object], after: Mapping[str, object], *filters: object, pages: int = 1
    ) -> AsyncIterator[list[asyncpg.Record]]:
        """Yield pages of the rows that belong to `parents`, such as the deliveries of some endpoints.

        `after` is the keyset cursor within a parent: the sort columns, each with the value to start from. `filters` are
        the statement's other arguments. Each query reads `pages` pages, which are yielded as one list.
        """
        while True:
            rows = await self._fetch_in_turn(statement, parents, *after.values(), *filters, pages * self._page_size)
            yield rows
            if len(rows) < pages * self._page_size:
                return
            last = rows[-1]
            # Continue with the last row's parent. `n` is its position in `parents`, starting at 1.
            parents = parents[last["n"] - 1 :]
            after = {column: last[column] for column in after}

    async def _fetch_in_turn(self, statement: str, *arguments: object) -> list[asyncpg.Record]:
        async with self._turn:
            return await self._database.fetch(statement, *arguments)


def _ids(rows: list[asyncpg.Record]) -> list[UUID]:
    return [row["id"] for row in rows]
