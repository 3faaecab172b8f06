"""Release parked deliveries in order, and reorder a backlog after its endpoint's options change.

At an ordered endpoint, only the first delivery of each ordering key can be due. The others are parked. Releasing a
delivery makes it due. A mark is a row in `order_marks`, which says that a key's next delivery may be ready for release.

At an endpoint with `latest_only`, a later delivery of the same series replaces an earlier one. A series is the
deliveries that share an ordering key, a type and a vendor source.
"""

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
"""The number of deliveries that one step reorders.

The request that changes an endpoint runs two steps of `FIRST_CHANGE_BATCH`. A background job does the rest in steps of
`CHANGE_BATCH`.
"""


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
    """Releases parked deliveries. `releases` is a connection pool, which must not share a connection with claims."""

    def __init__(self, releases: Database) -> None:
        self._releases = releases
        self._next_tenant = ""  # The tenant at which the next release starts, so that tenants take turns.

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
    """The background job that reorders an endpoint's backlog, one batch per step."""

    kind = ORDER_CHANGES

    def __init__(self, database: Database, *, batch: int = CHANGE_BATCH) -> None:
        super().__init__(database)
        self._batch = batch

    async def step(self, connection: Connection, job: asyncpg.Record) -> StepResult:
        await on(connection).execute("apply_order_change", job["endpoint_id"], self._batch)
        return StepResult(has_new_deliveries=True, endpoint_id=job["endpoint_id"])


async def apply_order_change(database: Database, endpoint: UUID) -> None:
    """Run the first two steps of an endpoint's ordering change without waiting for the background job.

    The steps reorder the backlog first. If `latest_only` was turned on, they then assign delivered events to their
    series, because such an event can replace an older dead letter.
    """
    async with database.connection() as connection:
        for _ in range(2):  # Each step locks its own deliveries, so it needs its own transaction.
            await connection.execute(statements.text("apply_order_change"), endpoint, FIRST_CHANGE_BATCH)


async def replace_outdated(
    connection: Connection, tenant: str, endpoint_by_delivery: Mapping[UUID, UUID]
) -> Counter[ReceiptOutcome]:
    """Mark this transaction's new deliveries as replaced if their series has a later event.

    Return the number of receipts that this closes, by outcome.
    """
    endpoints = list(set(endpoint_by_delivery.values()))
    # This locks the endpoints that have `latest_only`, and returns a row for each.
    locked = await on(connection).fetch("hold_latest_only", tenant, endpoints)
    if not locked:
        return Counter()
    rows = await on(connection).fetch("replace_outdated", tenant, list(endpoint_by_delivery))
    return Counter(ReceiptOutcome(row["outcome"]) for row in rows)
