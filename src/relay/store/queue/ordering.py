"""Release parked deliveries in order, and reorder a backlog after its endpoint's options change.

At an ordered endpoint, only the first delivery of each ordering key can be due. The others are parked. Releasing a
delivery makes it due. A mark is a row in `order_marks`, which says that a key's next delivery may be ready for release.

With `latest_only`, a delivery is replaced by a later one of its series: the same ordering key, type and vendor source.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from uuid import UUID

import asyncpg

from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import ReceiptsClosed
from relay.store.db import statements
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.jobs.kinds import ORDER_CHANGES
from relay.store.jobs.steps import JobSteps, StepResult

RELEASE_BATCH = 200
"""The number of marks that one release consumes. Each ordered delivery waits for one or two releases."""

FIRST_CHANGE_BATCH, CHANGE_BATCH = 2_500, 1_000
"""The deliveries that one step reorders. The request that changes an endpoint takes two steps of the first size."""


@dataclass(frozen=True, slots=True)
class ParkedReleaseResult:
    """The result of one attempt to release parked deliveries.

    Attributes:
        released: The number of deliveries that became due.
        endpoints: Their endpoints.
        has_more: Whether marks may be left, for example because another process was releasing deliveries.
        is_used: Whether any endpoint is ordered.
        closed: The telemetry for the receipts that replacements closed.
        next_timer_seconds: The time until the next key with `latest_only` is due, if there is one.
    """

    released: int
    endpoints: Sequence[UUID]
    has_more: bool
    is_used: bool
    closed: Sequence[ReceiptsClosed]
    next_timer_seconds: float | None


class OrderingStore:
    """The queue operations of ordered delivery. Claims must not share a connection with `releases`."""

    def __init__(self, releases: Database) -> None:
        self._releases = releases
        self._next_tenant = ""

    async def release(self, *, batch: int = RELEASE_BATCH) -> ParkedReleaseResult:
        """Check `batch` marked keys, divided between tenants, and release each key's next delivery if it is ready."""
        async with self._releases.connection() as connection:
            (row,) = await connection.fetch(statements.text("release_ordered"), batch, self._next_tenant)
        self._next_tenant = row["resume_from"]
        outcomes = Counter(ReceiptOutcome(outcome) for _, outcome in row["closed"])
        closed = [ReceiptsClosed(outcome, count) for outcome, count in outcomes.items()]
        return ParkedReleaseResult(
            row["released"], row["endpoints"], row["has_more"], row["is_used"], closed, row["next_timer_seconds"]
        )


class OrderChangeSteps(JobSteps):
    """Reorders some of an endpoint's backlog."""

    kind = ORDER_CHANGES

    def __init__(self, database: Database, *, batch: int = CHANGE_BATCH) -> None:
        super().__init__(database)
        self._batch = batch

    async def step(self, connection: Connection, job: asyncpg.Record) -> StepResult:
        await on(connection).execute("apply_order_change", job["endpoint_id"], self._batch)
        return StepResult(has_new_deliveries=True)


async def apply_order_change(database: Database, endpoint: UUID) -> None:
    """Reorder the first deliveries of an endpoint's backlog, and then add the first delivered ones to their series."""
    async with database.connection() as connection:
        for _ in range(2):  # Each step locks its own deliveries, so it needs its own transaction.
            await connection.execute(statements.text("apply_order_change"), endpoint, FIRST_CHANGE_BATCH)


async def replace_outdated(
    connection: Connection, tenant: str, endpoint_by_delivery: Mapping[UUID, UUID]
) -> Counter[ReceiptOutcome]:
    """Replace this transaction's new deliveries that a later event has outdated. Count the receipts that close."""
    if not await on(connection).fetch("hold_latest_only", tenant, list(set(endpoint_by_delivery.values()))):
        return Counter()
    rows = await on(connection).fetch("replace_outdated", tenant, list(endpoint_by_delivery))
    return Counter(ReceiptOutcome(row["outcome"]) for row in rows)
