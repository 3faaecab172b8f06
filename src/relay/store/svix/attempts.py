"""List attempts by message or endpoint, and erase their responses."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime
from typing import NamedTuple
from uuid import UUID

from relay.domain.auth.audit import AuditAction, AuditActor
from relay.store.auth import audit
from relay.store.db.calls import on
from relay.store.db.database import Database
from relay.store.db.paging import Page
from relay.store.svix.messages import LAST_ID, Selection

MAX_DELIVERIES = 2_500
"""Number of an endpoint's latest deliveries in each status whose attempts one request examines."""

ERASED_RESPONSE = "EXPUNGED"

_CLOCK_MARGIN = 1_000 << 80  # One second in an ID.


@dataclass(frozen=True, slots=True)
class AttemptFilter:
    """The attempts to list. It needs a receipt, an endpoint or both.

    `status_class` is a multiple of 100, and 0 selects attempts without a response.
    """

    receipt: UUID | None = None
    endpoint: UUID | None = None
    is_success: bool | None = None
    status_class: int | None = None


class Attempt(NamedTuple):
    """A request to an endpoint. `response` is the start of the response body, or the error if there was no response."""

    id: UUID
    at: datetime
    is_success: bool
    is_manual: bool
    status_code: int | None
    response: str | None
    total_ms: float | None
    display_url: str | None
    delivery_id: UUID
    receipt_id: UUID
    endpoint_id: UUID


class AttemptedEndpoint(NamedTuple):
    """An endpoint that a message was sent to, and the result of the latest attempt."""

    endpoint_id: UUID
    is_success: bool
    next_attempt: datetime | None


class AttemptStore:
    """The attempts of all tenants. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, *, max_deliveries: int = MAX_DELIVERIES) -> None:
        self._database = database
        self._max_deliveries = max_deliveries

    async def list(self, tenant: str, selection: Selection, wanted: AttemptFilter) -> Page[Attempt, UUID]:
        attempts = await self._database.fetch(
            "list_attempts",
            tenant=tenant,
            low_id=selection.low,
            high_id=selection.high,
            is_ascending=selection.is_ascending,
            limit=selection.limit + 1,
            types=selection.types,
            channel=selection.channel,
            receipt=wanted.receipt,
            endpoint=wanted.endpoint,
            is_success=wanted.is_success,
            status_class=wanted.status_class,
            max_deliveries=self._max_deliveries,
            # A delivery's ID has the gateway's time, which may be ahead of the database's.
            last_delivery=UUID(int=min(selection.high.int + _CLOCK_MARGIN, LAST_ID.int)),
            into=Attempt,
        )
        limit = selection.limit
        return Page(tuple(attempts[:limit]), attempts[limit - 1].id if len(attempts) > limit else None)

    async def endpoints(self, tenant: str, receipt: UUID, selection: Selection) -> Sequence[AttemptedEndpoint]:
        """List the endpoints that a message was sent to, except removed ones."""
        bounds = (selection.low, selection.high, selection.is_ascending, selection.limit)
        return await self._database.fetch("attempted_endpoints", tenant, receipt, *bounds, into=AttemptedEndpoint)

    async def erase_response(self, tenant: str, attempt: Attempt, author: AuditActor | None = None) -> None:
        async with self._database.transaction() as connection:
            await on(connection).execute("erase_response", tenant, attempt.delivery_id, attempt.at, ERASED_RESPONSE)
            await audit.append(connection, author, tenant, AuditAction.RESPONSE_ERASE, str(attempt.delivery_id))
