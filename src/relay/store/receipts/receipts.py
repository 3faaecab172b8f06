"""Read individual receipts, deliveries, attempts and payloads.

Every query filters by tenant or takes ids that were already checked against the tenant.
"""

import hashlib
import json
from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from datetime import UTC, datetime, timedelta
from uuid import UUID

from relay.domain import ids
from relay.domain.delivery.lifecycle import CanceledBy, DeadReason, DeliveryState, DeliveryStatus
from relay.domain.endpoints.config import EndpointState
from relay.domain.events.envelope import JournalPosition
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.events.status import ShownStatus, classify_delivery
from relay.domain.transformations.runs import ScriptRun
from relay.store.db.calls import Connection, Queryable, Row, on, read_row, read_rows
from relay.store.db.database import Database
from relay.store.journal import payload_memory
from relay.store.journal.withholding import find_withheld, read_ack
from relay.store.maintenance.health import DEFAULT_DEADLINES
from relay.store.queue.script_runs import parse_runs
from relay.store.receipts.evidence import DeliveryEvidence, Evidence, read_delivery_evidence

MAX_ATTEMPTS = 1_000
"""Maximum number of attempts and deferrals shown for a delivery."""

_EMPTY_SHA256 = hashlib.sha256().digest()


@dataclass(frozen=True, slots=True)
class AwaitedEvent:
    """The event that an ordered delivery waits for, and its delivery to the same endpoint."""

    delivery_id: UUID
    receipt_id: UUID
    event_id: str


@dataclass(frozen=True, slots=True)
class Cancellation:
    """The record that a user canceled a delivery, or that a newer event replaced it.

    `replaced_by` is the newer event's receipt ID. `newer_event_id` is its event ID, or None once it is pruned.
    """

    at: datetime
    replaced_by: UUID | None
    newer_event_id: str | None


@dataclass(frozen=True, slots=True)
class DeliveryView:
    """A delivery as users see it.

    Attributes:
        awaits_ack: Whether the endpoint returned a 2xx and its explicit ack is still expected.
        was_received: Whether the endpoint returned a 2xx that did not count as an ack. A re-drive resets this.
        held_reason: Why sending to the endpoint is blocked, or None if it is not.
        held_until: When that block ends.
        awaited: The earlier event that this ordered delivery waits for.
        is_behind_backlog: Whether earlier deliveries will still use up the rate limit when this one is due.
        history_omitted: Whether some of its attempts were not stored, because the disk was nearly full.
        event_id: The event's id. Like `event_type` and `is_test`, it is set only in an endpoint's list.
    """

    id: UUID
    receipt_id: UUID
    endpoint_id: UUID
    consumer: str
    status: DeliveryStatus
    state: DeliveryState
    attempts: int
    generation: int
    due_at: datetime
    acked_at: datetime | None
    dead_at: datetime | None
    dead_reason: DeadReason | None
    last_error: str | None
    redriven_at: datetime | None
    discarded_at: datetime | None
    awaits_ack: bool
    was_received: bool
    endpoint_state: EndpointState
    endpoint_removed: bool
    held_reason: str | None
    held_until: datetime | None
    event_id: str | None = None
    event_type: str | None = None
    is_test: bool | None = None
    scheduled_for: datetime | None = None
    awaited: AwaitedEvent | None = None
    script_runs: tuple[ScriptRun, ...] = ()
    history_omitted: bool = False
    is_behind_backlog: bool = False
    cancellation: Cancellation | None = None
    receipt_outcome: str | None = None  # This and the next are read only for a discarded delivery.
    is_event_canceled: bool = False
    acked_via: str | None = None
    acked_by: str | None = None

    @property
    def shown_status(self) -> ShownStatus:
        return classify_delivery(
            self.state, self.dead_reason, outcome=self.receipt_outcome, is_event_canceled=self.is_event_canceled
        )

    @property
    def canceled_by(self) -> CanceledBy | None:
        """The cause of the delivery's cancellation or replacement, or None if there was neither."""
        if self.cancellation:
            return CanceledBy.NEWER_EVENT if self.cancellation.replaced_by else CanceledBy.USER
        return CanceledBy.TRANSFORMATION if self.state is DeliveryState.CANCELED else None


@dataclass(frozen=True, slots=True)
class PastGeneration:
    """The state that a delivery had just before it was re-driven."""

    delivery_id: UUID
    redriven_at: datetime
    acked_at: datetime | None
    dead_at: datetime | None
    canceled_at: datetime | None
    replaced_by: UUID | None
    acked_via: str | None
    acked_by: str | None


@dataclass(frozen=True, slots=True)
class ReceiptView:
    """A receipt with its event's metadata and its deliveries, but no payload.

    In a list of receipts, `deliveries` may be truncated.

    Attributes:
        checked_us: The microseconds from the event's arrival until it was validated.
        assigned_us: The microseconds from its arrival until it had a receipt ID.
        rules_version: The version of the routing rules with which the event was routed.
        expected: The total number of deliveries.
        discarded: The number of discarded dead letters.
        unrouted_at: When the event was dead-lettered for matching no routing rule.
        routed_at: When a re-drive later routed the event.
        past: The state of each delivery before each of its re-drives.
        evidence: Facts about its unacknowledged deliveries. A list of receipts omits them.
        query: The query string of a vendor's request. A list of receipts omits it.
        is_unreadable: Whether its type should have come from a body that does not parse. A list of receipts omits it.
        names_no_customer: Whether an organization's application sent the event to the organization itself, and no
            endpoint got it. A list of receipts omits it.
    """

    id: UUID
    event_id: str
    type: str
    schema: str | None
    tenant: str
    source: str
    received_at: datetime
    position: JournalPosition
    content_type: str
    payload_sha256: bytes
    payload_bytes: int
    checked_us: int
    assigned_us: int
    committed_at: datetime
    rules_version: int
    expected: int
    acked: int
    discarded: int
    redriven: bool
    reason: DeadReason | None
    outcome: ReceiptOutcome | None
    closed_at: datetime | None
    unrouted_at: datetime | None
    routed_at: datetime | None
    deliveries: tuple[DeliveryView, ...]
    past: tuple[PastGeneration, ...] = ()
    erased_at: datetime | None = None
    canceled_at: datetime | None = None
    deliver_at: datetime | None = None
    channels: Sequence[str] = ()
    evidence: Evidence | None = None
    query: str | None = None
    is_test: bool = False
    is_from_vendor: bool = False
    is_unreadable: bool = False
    names_no_customer: bool = False
    is_sealed: bool = False  # Whether it is canceled, or a running erasure covers it.
    has_passed_endpoint: bool = False  # Whether any endpoint was turned off when it arrived. A list omits this.


@dataclass(frozen=True, slots=True)
class AttemptView:
    """An attempt to send a delivery, or a record that a limit postponed it (a deferral)."""

    attempt: int
    generation: int
    at: datetime
    outcome_class: str
    reason: str | None
    deferred_for_ms: int | None
    status_code: int | None
    error_class: str | None
    snippet: str | None
    wait_ms: float | None
    connect_ms: float | None
    send_ms: float | None
    first_byte_ms: float | None
    total_ms: float | None
    display_url: str | None
    response_headers: str | None = None


@dataclass(frozen=True, slots=True)
class DeliveryEvent:
    """The event data that a delivery's request headers are built from, and when its endpoint last changed.

    `hops` counts the Relay installations that the event had already passed through. `is_for_handler` means that the
    endpoint has `sign_as_vendor`.
    """

    event_id: str
    type: str
    received_at: datetime
    position: JournalPosition
    content_type: str
    payload_sha256: bytes
    forwarded: tuple[tuple[str, str], ...]
    hops: int
    is_erased: bool
    is_test: bool
    endpoint_updated_at: datetime
    is_for_handler: bool
    source: str = ""
    schema: str | None = None


@dataclass(frozen=True, slots=True)
class Payload:
    """An event's original bytes and content type."""

    content_type: str
    body: bytes
    is_erased: bool = False


class ReceiptReader:
    """Read access to individual receipts and deliveries. `ack_seconds` is the deadline of an explicit ack."""

    def __init__(self, database: Database, ack_seconds: float = DEFAULT_DEADLINES.ack_seconds) -> None:
        self._database = database
        self._ack_seconds = ack_seconds

    async def get(self, tenant: str, receipt: UUID, *, credentials_version: int | None = None) -> ReceiptView | None:
        """Read a receipt. Also return None if `credentials_version` is no longer current.

        A closed receipt takes one statement, unless a delivery was resent or discarded.
        """
        first, last = ids.delivery_range(receipt)
        rows = await self._database.fetch(
            "get_receipt_and_closed_deliveries", tenant, receipt, ids.day_of(receipt), first, last, credentials_version
        )
        if not rows:
            return None
        # The receipt and its deliveries have columns of the same name, so split each row by position.
        names = list(rows[0].keys())
        split = names.index("delivery_columns")
        own_columns = dict(zip(names[:split], rows[0][:split], strict=True))
        others = [dict(zip(names[split:], row[split:], strict=True)) for row in rows]
        found = [delivery for delivery in others if delivery["id"] is not None]
        needs_history = any(each["generation"] or each["status"] != DeliveryStatus.DELIVERED for each in found)
        if own_columns["outcome"] is None or needs_history:
            return await self.get_with_history(tenant, receipt)
        deliveries = delivery_views(found)
        view = replace(receipt_view(own_columns, deliveries), evidence=Evidence({}))
        return (await withhold_receipts(self._database, [view]))[0]

    async def get_with_history(self, tenant: str, receipt: UUID) -> ReceiptView | None:
        """Read any receipt, in several statements. `get` returns the same."""
        first, last = ids.delivery_range(receipt)
        async with self._database.snapshot() as connection:
            row = await on(connection).fetch_one("get_receipt", tenant, receipt, ids.day_of(receipt))
            if row is None:
                return None
            deliveries = await on(connection).fetch("receipt_deliveries", tenant, receipt, first, last)
            shown = delivery_views(deliveries)
            view = receipt_view(row, shown, await past_generations(connection, shown))
            facts = await _read_delivery_evidence(connection, tenant, shown, self._ack_seconds)
            view = replace(view, evidence=Evidence(facts))
            return (await withhold_receipts(connection, [view]))[0]

    async def closed_among(self, receipts: Collection[UUID]) -> set[UUID]:
        """Return the receipts that are closed. The caller must already have checked their tenant."""
        return {row[0] for row in await self._database.fetch("closed_receipts", list(receipts))}

    async def payload(self, tenant: str, receipt: UUID) -> Payload | None:
        await payload_memory.reserve_for(self._database, tenant, [receipt])
        payload = await self._database.fetch_one("read_payload", tenant, receipt, ids.day_of(receipt), into=Payload)
        if payload is not None and await find_withheld(self._database, [receipt]):
            return Payload(payload.content_type, b"", is_erased=True)
        return payload

    async def payload_starts(self, tenant: str, receipts: Collection[UUID], size: int) -> dict[UUID, bytes]:
        """Return the first `size` bytes of each receipt's payload."""
        days = [ids.day_of(receipt) for receipt in receipts]
        rows = await self._database.fetch("read_payload_starts", tenant, list(receipts), days, size)
        withheld = await find_withheld(self._database, receipts)
        return {row["receipt_id"]: row["start"] for row in rows if row["receipt_id"] not in withheld}

    async def delivery(self, tenant: str, delivery: UUID) -> DeliveryView | None:
        row = await self._database.fetch_one("get_delivery", tenant, delivery)
        return (await withhold_deliveries(self._database, delivery_views([row])))[0] if row else None

    async def oldest_waiting(
        self, tenant: str, endpoints: Collection[UUID]
    ) -> list[tuple[DeliveryView, DeliveryEvidence]]:
        """Return the delivery that has waited longest at each endpoint that has a backlog, with its evidence."""
        async with self._database.snapshot() as connection:
            deliveries = delivery_views(await on(connection).fetch("oldest_waiting", tenant, list(endpoints)))
            facts = await _read_delivery_evidence(connection, tenant, deliveries, self._ack_seconds)
        return [(delivery, facts[delivery.id]) for delivery in deliveries]

    async def attempts(self, delivery: DeliveryView, limit: int = MAX_ATTEMPTS) -> list[AttemptView]:
        """Return a delivery's latest attempts, oldest first."""
        not_before = _earliest_attempt(delivery.id)
        latest = await self._database.fetch("delivery_attempts", delivery.id, not_before, limit, into=AttemptView)
        if await find_withheld(self._database, [delivery.receipt_id]):
            latest = list(map(_attempt_without_content, latest))
        return latest[::-1]

    async def event_of(self, tenant: str, receipt: UUID, endpoint_id: UUID) -> DeliveryEvent | None:
        """Return a delivery's event without its payload, or None if the event is no longer stored."""
        row = await self._database.fetch_one("delivery_event", tenant, receipt, ids.day_of(receipt), endpoint_id)
        if row is None:
            return None
        forwarded = json.loads(row["forwarded"] or "[]")
        event = read_row(row, DeliveryEvent, position=read_row(row, JournalPosition), forwarded=forwarded)
        if await find_withheld(self._database, [receipt]):
            return replace(event, payload_sha256=_EMPTY_SHA256, forwarded=(), is_erased=True)
        return event


async def withhold_receipts(connection: Queryable, receipts: Sequence[ReceiptView]) -> tuple[ReceiptView, ...]:
    """Remove the content that the caller may not read. See `relay.store.journal.withholding`."""
    withheld = await find_withheld(connection, (receipt.id for receipt in receipts if receipt.canceled_at))
    return tuple(_receipt_without_content(each) if each.id in withheld else each for each in receipts)


async def withhold_deliveries(connection: Queryable, deliveries: Sequence[DeliveryView]) -> tuple[DeliveryView, ...]:
    withheld = await find_withheld(connection, (delivery.receipt_id for delivery in deliveries))
    return tuple(_delivery_without_content(each) if each.receipt_id in withheld else each for each in deliveries)


def _receipt_without_content(receipt: ReceiptView) -> ReceiptView:
    return replace(
        receipt,
        payload_sha256=_EMPTY_SHA256,
        payload_bytes=0,
        query=None,
        deliveries=tuple(map(_delivery_without_content, receipt.deliveries)),
        evidence=receipt.evidence and receipt.evidence.without_errors(),
    )


def _delivery_without_content(delivery: DeliveryView) -> DeliveryView:
    runs = tuple(replace(run, sha256=None) for run in delivery.script_runs)
    return replace(delivery, last_error=None, script_runs=runs)


def _attempt_without_content(attempt: AttemptView) -> AttemptView:
    if attempt.outcome_class == "deferred":  # Its reason only names a limit.
        return attempt
    return replace(attempt, reason=None, snippet=None, response_headers=None)


async def _read_delivery_evidence(
    connection: Connection, tenant: str, deliveries: Sequence[DeliveryView], ack_seconds: float
) -> dict[UUID, DeliveryEvidence]:
    # This maps each unacknowledged delivery to the one that it waits for, if any.
    awaited: dict[UUID, UUID | None] = {}
    for delivery in deliveries:
        if delivery.status is not DeliveryStatus.DELIVERED:
            awaited[delivery.id] = delivery.awaited.delivery_id if delivery.awaited else None
    if not awaited:
        return {}
    return await read_delivery_evidence(connection, tenant, awaited, _earliest_attempt(min(awaited)), ack_seconds)


def _earliest_attempt(receipt_or_delivery: UUID) -> datetime:
    # The id uses the gateway's clock and attempts use the database's, so allow for clock skew.
    return datetime.fromtimestamp(ids.unix_ms(receipt_or_delivery) / 1000, UTC) - timedelta(days=1)


def delivery_views(rows: Sequence[Row]) -> tuple[DeliveryView, ...]:
    return tuple(read_rows(rows, DeliveryView, _computed_fields))


def _computed_fields(row: Row) -> dict[str, object]:
    """Return the fields of a `DeliveryView` that cannot be copied from the row's column of the same name."""
    awaited = row["awaited"]  # Null, or the delivery ID, receipt ID and event ID as text.
    state, scheduled_for, is_behind_backlog = row["state_and_schedule"]
    # The reason `endpoint_removed` is also stored when an endpoint changes to another source. So if the endpoint still
    # exists, show `source_changed`. The SQL function `shown_reason` has the same rule.
    has_other_source = row["dead_reason"] == DeadReason.ENDPOINT_REMOVED and not row["endpoint_removed"]
    reason = DeadReason.SOURCE_CHANGED if has_other_source else row["dead_reason"]
    receipt_outcome, is_event_canceled = row["receipt_ending"] or (None, False)
    return {
        **read_ack(row),
        "receipt_outcome": receipt_outcome,
        "is_event_canceled": is_event_canceled,
        "dead_reason": DeadReason(reason) if reason else None,
        "awaits_ack": row["received_at"] is not None and row["status"] == DeliveryStatus.IN_FLIGHT,
        "was_received": row["received_at"] is not None,
        "endpoint_state": row["endpoint_status"],
        "scheduled_for": scheduled_for,
        "is_behind_backlog": is_behind_backlog,
        "state": DeliveryState(state),
        "is_test": row.get("is_test"),
        "event_id": row.get("event_id"),
        "event_type": row.get("event_type"),
        "awaited": _awaited_event(UUID(awaited[0]), UUID(awaited[1]), awaited[2]) if awaited else None,
        "script_runs": parse_runs(row["script_runs"]),
        "cancellation": _cancellation(*row["cancellation"]) if row["cancellation"] else None,
    }


def _cancellation(at: datetime, newer: UUID | None, is_stored: bool, stored_event_id: str | None) -> Cancellation:
    if newer is None or not is_stored:
        return Cancellation(at, newer, newer_event_id=None)
    # An event ID that Relay generated is not stored, because it derives from the receipt ID.
    return Cancellation(at, newer, stored_event_id or ids.write(ids.EVENT, newer))


def _awaited_event(delivery: UUID, receipt: UUID, stored_event_id: str | None) -> AwaitedEvent:
    return AwaitedEvent(delivery, receipt, stored_event_id or ids.write(ids.EVENT, receipt))


async def past_generations(connection: Connection, deliveries: Sequence[DeliveryView]) -> tuple[PastGeneration, ...]:
    """Load the state that these deliveries had before each re-drive."""
    redriven = [delivery.id for delivery in deliveries if delivery.generation]
    if not redriven:
        return ()
    return tuple(read_rows(await on(connection).fetch("past_generations", redriven), PastGeneration, read_ack))


def receipt_view(row: Row, deliveries: tuple[DeliveryView, ...], past: tuple[PastGeneration, ...] = ()) -> ReceiptView:
    position = JournalPosition(row["partition"], row["number"])
    return read_row(
        row,
        ReceiptView,
        position=position,
        deliveries=deliveries,
        past=past,
        evidence=None,
        query=row.get("query"),
        is_unreadable=row.get("is_unreadable", False),
        names_no_customer=row.get("names_no_customer", False),
        is_sealed=row.get("is_sealed", False),
        has_passed_endpoint=row.get("has_passed_endpoint", False),
    )
