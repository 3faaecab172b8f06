"""Append events with their receipts, idempotency keys and deliveries in one transaction and one round trip.

A batch is atomic: when `append` returns, every appended event and all of its deliveries are on the primary's disk.
Events that do not reach enough standbys in time can be canceled afterward with `Journal.void`.

A single event without special options first tries a cheaper statement, the fast path. If that returns no rows, the
general statement for batches runs.
"""

from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import date
from enum import StrEnum
from operator import itemgetter
from typing import NamedTuple
from uuid import UUID

import asyncpg
import msgspec

from relay.domain import ids
from relay.domain.auth.signed_requests import REPLAY_RETENTION_SECONDS
from relay.domain.auth.tenants import Customer
from relay.domain.events.envelope import Envelope, JournalPosition
from relay.domain.events.idempotency import VENDOR_KEY_SECONDS
from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.db.errors import StoreBusy, WriteRejected
from relay.store.disk.guard import UNGUARDED
from relay.store.queue.claims import LeaseOffer

ROW_BYTES = 500
"""The approximate size of an envelope, a receipt or a delivery, with its index entries."""

LARGE_PAYLOAD_BYTES = 4 * 1024 * 1024
"""A larger payload is stored before its partition is locked, because that can take seconds."""

MIN_BYTES_PER_SECOND = 1024 * 1024
"""An append has time to store its largest payload at this rate, even beyond the pool's time limit."""


@dataclass(slots=True)
class IdempotencyKey:
    """A sender's idempotency key and the response to replay for it.

    The response contains the event's journal position, which is not known until the event is stored. It is therefore
    kept in two parts and assembled as `response_head + str(position) + response_tail`.
    """

    key: str
    fingerprint: bytes
    response_head: bytes
    response_tail: bytes
    signed: bool = False
    """Whether the request has a signature, which could be replayed."""
    is_from_vendor: bool = False


@dataclass(slots=True)  # A frozen dataclass takes three times as long to create.
class NewEvent:
    """An event to append to the journal. `fan_out` holds its deliveries as (delivery id, endpoint id) pairs.

    An event without deliveries is normally a dead letter. `is_unwanted` marks the exceptions: filters rejected the
    event, or a vendor sent it. The deliveries in `unfilterable` are stored as dead letters. So are those to
    the endpoints in `skipping`, which are disabled with `skip`.
    """

    envelope: Envelope
    partition: int
    key: IdempotencyKey | None
    fan_out: tuple[tuple[UUID, UUID], ...]
    is_unwanted: bool = False
    unfilterable: tuple[UUID, ...] = ()
    skipping: tuple[UUID, ...] | None = None


@dataclass(frozen=True, slots=True)
class Versions:
    """The version numbers of a gateway's cached rules, credentials and schemas. Appending fails if any is outdated."""

    rules: int
    credentials: int
    schemas: int


class AppendResult(StrEnum):
    """The result for one event in a batch."""

    APPENDED = "appended"
    REVIVED = "revived"
    """The event had been canceled because it was not replicated in time, and this retry of the request restored it."""
    REPLAYED = "replayed"
    """The request is a duplicate of an earlier one, whose response it gets."""
    CONFLICT = "conflict"
    """The idempotency key was used for other content, or an event id that must be unique is taken."""
    RATE_LIMITED = "rate_limited"


class Appended(NamedTuple):
    """The result of appending one event to the journal.

    Attributes:
        position: The event's journal position, or None for a conflict or if the event was rate limited.
        response: If the request is a retry, the response to the original request.
        original_receipt_id: If the request is a retry, the original receipt id.
        lsn_before: A WAL position before the commit, or 0 for a conflict or without a quorum.
        timeline: The commit's PostgreSQL timeline, for `QuorumBarrier.confirmed`, or 0 if there is nothing to wait for.
        is_closed: Whether the receipt closed at once with the outcome `no_subscribers`.
        wait_seconds: If the event was rate limited, the time until its tenant may post again.
        has_newer_rules: Whether the routing rules have changed, though not for this event's tenant.
    """

    result: AppendResult
    position: JournalPosition | None
    response: bytes | None
    original_receipt_id: UUID | None = None
    lsn_before: int = 0
    timeline: int = 0
    is_closed: bool = False
    wait_seconds: float = 0.0
    has_newer_rules: bool = False


class VoidResult(StrEnum):
    """The result of trying to cancel an event that did not reach enough standbys in time."""

    VOID = "void"
    """The event was not sent and never will be."""
    CONFIRMED = "confirmed"
    """The event reached enough standbys after all, so it is kept."""
    UNKNOWN = "unknown"
    """The event may have reached enough standbys and been sent, so it is kept."""


class StaleSnapshot(Exception):
    """The cached routing rules, credentials or schemas are outdated, so nothing was written. Reload them and retry."""


class RolledBack(Exception):
    """The caller rejected the results before the commit, so nothing was written."""

    def __init__(self, results: Sequence[Appended]) -> None:
        super().__init__()
        self.results = results


class CustomersChanged(Exception):
    """Some customers were deleted, or no longer have the uids that the requests used. Nothing was written."""

    def __init__(self, customers: set[Customer]) -> None:
        super().__init__(f"{len(customers)} customers changed")
        self.customers = customers


class Journal:
    """Write access to the journal.

    Idempotency keys are kept for `key_retention_seconds`, and those of vendors for at least `vendor_key_seconds`.
    """

    def __init__(
        self, database: Database, *, key_retention_seconds: float, vendor_key_seconds: float = VENDOR_KEY_SECONDS
    ) -> None:
        self._database = database
        self._key_retention_seconds = key_retention_seconds
        self._vendor_key_seconds = max(vendor_key_seconds, key_retention_seconds)

    async def append(  # noqa: PLR0913 - the options are passed by keyword
        self,
        versions: Versions,
        group: Sequence[NewEvent],
        *,
        quorum: bool = False,
        customers: Sequence[Customer] = (),
        lock_timeout: str | None = None,
        rules_mark: UUID | None = None,
        offer: LeaseOffer | None = None,
        are_repeats: bool = False,
        may_commit: Callable[[Sequence[Appended]], bool] | None = None,
    ) -> list[Appended]:
        """Append a batch of events and return one result per event, in order.

        The batch must not repeat an idempotency key for the same tenant and source.

        - `quorum` also reads the WAL position and timeline that a quorum confirmation needs.
        - `customers` are the events' cached customers. The append checks that they are still current.
        - `lock_timeout` limits each wait for a rate limit's token bucket or for an idempotency key.
        - `rules_mark` is the UUID of the cached rules' version. With it, changes to other tenants' endpoints do not
          make `versions` outdated.
        - `offer` comes from a dispatcher that is ready to send. The fast path may lease the deliveries to it.
        - `are_repeats` skips the check for disk space. Set it if `find_repeats` found every event to be a duplicate.
        - `may_commit` sees the results before the commit. If it returns False, this raises `RolledBack`.

        Nothing was stored if this raises `StaleSnapshot` (`versions` is outdated), `CustomersChanged`, `StoreBusy` or
        `WriteRejected`. After a plain `StoreUnavailable`, the outcome is unknown.
        """
        # How long to keep each idempotency key. The shortest is the batch's default, and `_event_options` has the rest.
        lifetimes = [self._lifetime(event.key) if event.key else None for event in group]
        key_seconds = min(
            (seconds for seconds in lifetimes if seconds is not None), default=self._key_retention_seconds
        )
        shared = {
            "rules_version": versions.rules,
            "credentials_version": versions.credentials,
            "schemas_version": versions.schemas,
            "key_seconds": key_seconds,
            "lock_timeout": lock_timeout,
            "quorum": quorum,
        }
        timeout = self._longer_timeout(group)
        disk = self._database.disk
        disk_guard = UNGUARDED if disk is None or are_repeats else disk.writing(_stored_bytes(group))
        dead = [delivery for event in group for delivery in event.unfilterable]
        borrow = self._database.transaction if may_commit or dead else self._database.connection
        borrowed = self._database.long_transaction(timeout) if timeout else borrow()
        fast_rows: Sequence[asyncpg.Record] = ()
        async with disk_guard, _release_if_unknown(offer, group), borrowed as connection:
            if len(group) == 1 and len(customers) <= 1 and _fits_fast_path(group[0]):
                arguments = shared | _one_event_arguments(group[0], customers) | (offer.arguments() if offer else {})
                name = "append_and_lease" if offer else "append_one_event"
                fast_rows = await connection.fetch(*statements.bind(name, **arguments), timeout=timeout)
            if not fast_rows:
                arguments = shared | _batch_arguments(group, customers)
                options = _event_options(group, lifetimes, key_seconds)
                general = statements.bind("append_events", **arguments, options=options, rules_mark=rules_mark)
                general_rows = await connection.fetch(*general, timeout=timeout)
                results = _batch_results(general_rows[0], group, customers)
                if may_commit and not may_commit(results):
                    raise RolledBack(results)
                if dead:
                    await connection.execute(statements.text("dead_letter_unfilterable"), dead)
                return results
        # The commit can come at the end of the block above, so the leases are valid only now.
        if offer:
            offer.accept(fast_rows, group[0].envelope.payload)
        return [_one_event_result(fast_rows[0], group[0])]

    async def review_duplicate(self, key: tuple[str, str, str], first: UUID, *, has_subject: bool) -> bool:
        """Return whether the first copy of an event that a vendor sent again is lost.

        `first` is that copy's receipt ID, and `key` is its (tenant, source, idempotency key). The copy is lost if
        retention removed its payload before it reached an endpoint. The idempotency key is then freed for the new copy.
        If the event `has_subject`, it does not count as lost after a later erasure, which may have covered it.
        """
        async with self._database.connection() as connection:
            (row,) = await connection.fetch(statements.text("review_duplicate"), *key, first, has_subject)
        return bool(row["is_lost"])

    async def find_same_content(self, envelope: Envelope, keys: Sequence[tuple[str, bytes]]) -> list[tuple[str, bytes]]:
        """Return the stored (idempotency key, fingerprint) pairs among `keys` whose event has this type and body."""
        query = statements.bind(
            "find_same_content",
            tenant=envelope.tenant,
            source=envelope.source,
            keys=[key for key, _ in keys],
            fingerprints=[fingerprint for _, fingerprint in keys],
            type=envelope.type,
            payload_sha256=envelope.payload_sha256,
        )
        async with self._database.connection() as connection:
            return [(row["key"], row["fingerprint"]) for row in await connection.fetch(*query)]

    async def contended_tenants(self, group: Sequence[NewEvent]) -> set[str]:
        """Return the tenants whose events would now wait for a token bucket or an idempotency key."""
        async with self._database.connection() as connection:
            rows = await connection.fetch(statements.text("contended_tenants"), *_key_columns(group))
        return {row[0] for row in rows}

    async def find_repeats(self, group: Sequence[NewEvent]) -> list[int]:
        """Return the indexes of the events whose idempotency keys are in use."""
        if not any(event.key for event in group):
            return []
        async with self._database.connection() as connection:
            rows = await connection.fetch(statements.text("find_repeated_keys"), *_key_columns(group))
        return [row["ordinal"] - 1 for row in rows]  # An ordinal is a position in the batch, counted from 1.

    def _longer_timeout(self, group: Sequence[NewEvent]) -> float | None:
        """Return the time needed to store the largest payload, or None if the pool's time limit is enough."""
        needed = max((len(event.envelope.payload) for event in group), default=0) / MIN_BYTES_PER_SECOND
        return needed if needed > self._database.timeout else None

    def _lifetime(self, key: IdempotencyKey) -> float:
        if key.is_from_vendor:
            return self._vendor_key_seconds
        if key.signed:  # The key must last as long as the request can be replayed.
            return max(self._key_retention_seconds, REPLAY_RETENTION_SECONDS)
        return self._key_retention_seconds

    async def void(
        self,
        receipts: Sequence[UUID],
        *,
        lsn_before: int,
        timeline: int,
        standbys: int,
        names: Sequence[str],
        standby_setting: str | None,
    ) -> dict[UUID, VoidResult]:
        """Cancel events that did not reach enough standbys in time, and return the result for each receipt.

        Events that have been replicated by now are confirmed instead. If this raises `StoreUnavailable`, the events may
        still have been canceled.

        Args:
            lsn_before: A WAL position before the events were committed.
            timeline: The PostgreSQL timeline on which they were committed.
            standbys: The number of standbys that must have the events.
            names: The names of the standbys.
            standby_setting: The expected value of `synchronous_standby_names`. Events are confirmed only if it still
                has this value.
        """
        async with self._database.connection() as connection:
            rows = await connection.fetch(
                statements.text("void_events"),
                list(receipts),
                lsn_before,
                timeline,
                standbys,
                list(names),
                standby_setting,
            )
        return {receipt: VoidResult(result) for receipt, result in rows}

    async def not_voided(self, receipts: Sequence[UUID]) -> set[UUID]:
        """Return the receipts whose events have not been canceled, after waiting for concurrent cancellations."""
        async with self._database.transaction() as connection:
            return {row[0] for row in await connection.fetch(statements.text("lock_not_voided"), list(receipts))}


_RESULTS = {result.value: result for result in AppendResult}


def _key_columns(group: Sequence[NewEvent]) -> tuple[list[str], list[str], list[str | None]]:
    return (
        [event.envelope.tenant for event in group],
        [event.envelope.source for event in group],
        [event.key.key if event.key else None for event in group],
    )


def _stored_bytes(group: Sequence[NewEvent]) -> int:
    """Estimate the disk space for the events. Each has an envelope, a receipt and its deliveries."""
    return sum(len(event.envelope.payload) + ROW_BYTES * (2 + len(event.fan_out)) for event in group)


def _one_event_result(row: asyncpg.Record, event: NewEvent) -> Appended:
    position = JournalPosition(event.partition, row["number"])
    return Appended(AppendResult.APPENDED, position, None, None, row["lsn_before"] or 0, row["timeline"] or 0)


def _batch_results(batch: asyncpg.Record, group: Sequence[NewEvent], customers: Sequence[Customer]) -> list[Appended]:
    """Return the results in the order of `group`, or raise if the whole batch was rejected."""
    if batch["is_stale"]:
        raise StaleSnapshot
    if changed := batch["changed_customers"]:
        raise CustomersChanged({customers[ordinal - 1] for ordinal in changed})
    assert len(batch["results"]) == len(group), "an existing idempotency key stays locked until its row is read"
    rows = sorted(batch["results"], key=itemgetter("ordinal"))
    lsn_before, timeline, has_newer_rules = batch["lsn_before"] or 0, batch["timeline"] or 0, batch["has_newer_rules"]
    return [
        _appended(row, event.partition, lsn_before, timeline, has_newer_rules=has_newer_rules)
        for row, event in zip(rows, group, strict=True)
    ]


def _appended(
    row: asyncpg.Record, partition: int, lsn_before: int, timeline: int, *, has_newer_rules: bool
) -> Appended:
    """Convert a row of the SQL type `append_result`."""
    _ordinal, result_name, number, is_closed, wait_ms, original_id, head, tail = row
    result = _RESULTS[result_name]
    if result is AppendResult.CONFLICT:
        return Appended(result, None, None)
    if result is AppendResult.RATE_LIMITED:
        return Appended(result, None, None, wait_seconds=wait_ms / 1000)
    assert number is not None, "a journal partition is not dropped while an idempotency key refers to it"
    position = JournalPosition(partition, number)
    response = None if head is None or tail is None else head + str(position).encode() + tail
    return Appended(
        result, position, response, original_id, lsn_before, timeline, bool(is_closed), has_newer_rules=has_newer_rules
    )


@asynccontextmanager
async def _release_if_unknown(offer: LeaseOffer | None, group: Sequence[NewEvent]) -> AsyncIterator[None]:
    """Release the offered leases if the append fails but may have committed.

    Otherwise, its deliveries would wait until their leases expire.
    """
    try:
        yield
    except BaseException as error:
        if offer and not isinstance(error, StoreBusy | WriteRejected | StaleSnapshot | CustomersChanged):
            offer.release([delivery for delivery, _ in group[0].fan_out])
        raise


def _fits_fast_path(event: NewEvent) -> bool:
    """Return whether `append_one_event` can store the event."""
    envelope = event.envelope
    is_small = len(envelope.payload) <= LARGE_PAYLOAD_BYTES
    has_options = envelope.subject_digest or envelope.has_unique_id or envelope.deliver_at
    return bool(event.fan_out) and is_small and not has_options and not event.unfilterable


def _event_fields(event: NewEvent, day: date) -> dict[str, object]:
    """Return the fields of the SQL type `new_event` in order, except for the ordinal."""
    envelope = event.envelope
    return {
        "receipt": envelope.receipt_id,
        "day": day,
        "partition": event.partition,
        "tenant": envelope.tenant,
        "source": envelope.source,
        # The default event ID follows from the receipt ID, so it is not stored.
        "event_id": None if envelope.event_id == ids.write(ids.EVENT, envelope.receipt_id) else envelope.event_id,
        "type": envelope.type,
        "schema": envelope.schema,
        "received_at": envelope.received_at,
        "content_type": envelope.content_type,
        "payload_sha256": envelope.payload_sha256,
        "forwarded": msgspec.json.encode(envelope.forwarded).decode() if envelope.forwarded else None,
        "hops": envelope.hops,
        "checked_us": envelope.checked_us,
        "assigned_us": envelope.assigned_us,
        "channels": envelope.channels or None,
        "fan_out": None if event.is_unwanted else len(event.fan_out),
    }


def _schema_pin(envelope: Envelope) -> bool | None:
    """Return whether the sender chose the event's schema, or None if the event has no schema."""
    return None if envelope.schema is None else envelope.is_schema_pinned


def _one_event_arguments(event: NewEvent, customers: Sequence[Customer]) -> dict[str, object]:
    key = event.key
    customer = customers[0] if customers else None
    deliveries, endpoints = zip(*event.fan_out, strict=True)
    return {
        **_event_fields(event, ids.day_of(event.envelope.receipt_id)),
        "payload": event.envelope.payload,
        "is_schema_pinned": _schema_pin(event.envelope),
        "retention": event.envelope.payload_retention_seconds,
        "deliveries": deliveries,
        "endpoints": endpoints,
        "skipping": event.skipping,
        "customer": customer.id if customer else None,
        "customer_uid": customer.uid if customer else None,
        "key": key.key if key else None,
        "fingerprint": key.fingerprint if key else None,
        "response_head": key.response_head if key else None,
        "response_tail": key.response_tail if key else None,
    }


def _batch_arguments(group: Sequence[NewEvent], customers: Sequence[Customer]) -> dict[str, object]:
    events, deliveries, keys, endpoints = [], [], [], set()
    for ordinal, event in enumerate(group, 1):
        receipt, tenant = event.envelope.receipt_id, event.envelope.tenant
        day = ids.day_of(receipt)
        events.append((ordinal, *_event_fields(event, day).values()))
        for delivery, endpoint in event.fan_out:
            deliveries.append((ordinal, delivery, receipt, endpoint, tenant, day))  # The SQL type `new_delivery`.
            endpoints.add(endpoint)
        if event.key is not None:
            keys.append(_key_fields(ordinal, event.envelope, event.key, day))
    return {
        "customers": [customer.id for customer in customers] or None,
        "customer_uids": [customer.uid for customer in customers] or None,
        "tenants": list({event.envelope.tenant for event in group}),
        "endpoints": list(endpoints),
        "events": events,
        "payloads": [event.envelope.payload for event in group],
        "schema_pins": [_schema_pin(event.envelope) for event in group],
        "deliveries": deliveries,
        "keys": keys or None,
    }


def _key_fields(ordinal: int, envelope: Envelope, key: IdempotencyKey, day: date) -> dict[str, object]:
    """Return the fields of the SQL type `new_key`."""
    return {
        "ordinal": ordinal,
        "tenant": envelope.tenant,
        "source": envelope.source,
        "key": key.key,
        "fingerprint": key.fingerprint,
        "receipt": envelope.receipt_id,
        "day": day,
        "answer_head": key.response_head,
        "answer_tail": key.response_tail,
    }


def _event_options(
    group: Sequence[NewEvent], lifetimes: Sequence[float | None], key_seconds: float
) -> list[tuple[object, ...]] | None:
    """Return a row of the SQL type `event_options` for each event, or None if no event needs one."""
    envelopes = [event.envelope for event in group]
    has_options = any(
        envelope.subject_digest or envelope.has_unique_id or envelope.payload_retention_seconds or envelope.deliver_at
        for envelope in envelopes
    )
    if not has_options and set(lifetimes) <= {None, key_seconds}:  # Every key has the batch's default lifetime.
        return None
    return [
        (
            envelope.subject_digest,
            envelope.has_unique_id,
            envelope.payload_retention_seconds,
            lifetime,
            envelope.deliver_at,
        )
        for envelope, lifetime in zip(envelopes, lifetimes, strict=True)
    ]
