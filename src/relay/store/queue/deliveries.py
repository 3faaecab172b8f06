"""Claim due deliveries, record their outcomes and recover expired leases.

A claim issues a lease token, and every later write checks that the token is still current. Callers decide what to send
and how to classify responses.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field, replace
from uuid import UUID

import asyncpg
import msgspec

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.circuit_breaker import BreakerPolicy
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason
from relay.domain.delivery.outcome import DeferralReason, classify
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.domain.events.envelope import JournalPosition
from relay.domain.telemetry.events import DeadLettered
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.queue.outcomes import RecordResult, record_outcomes
from relay.store.replication.quorum import ReplicationStatus, XidEpoch, read_replication_status

NO_XID_EPOCH = XidEpoch(timeline=-1, session=-1)
"""The `XidEpoch` of a claim that returned no deliveries. It matches no real database session."""


FIRST_ENDPOINT = UUID(int=0)

_LEASE_EXPIRED = (
    f"{ErrorClass.LEASE_EXPIRED}: no response was recorded before the lease expired; the dispatcher may have "
    "crashed or stalled, and the endpoint may have received the request"
)

UNBOUNDED = 1_000_000

PROBE_GRACE_SECONDS = 5.0
"""How long to wait after a circuit breaker's trial request times out before allowing another one."""

_PAIRS = msgspec.json.Decoder(tuple[tuple[str, str], ...])


@dataclass(frozen=True, slots=True)
class Claim:
    """The result of one attempt to lease a batch of due deliveries.

    Attributes:
        resume_after: The cursor for the next claim, or `FIRST_ENDPOINT` if this one visited every endpoint.
        wrapped_around: Whether the scan passed the last endpoint.
        contended: Whether an eligible endpoint was skipped because another process had locked it. If so, claiming
            again may find more deliveries.
        newly_blocked: (endpoint name, reason) pairs for endpoints that a limit has just started to block.
        suspect: Endpoints that did not respond to their last request or have not responded recently.
        deferrals: The number of `deferred` attempts that this claim recorded: one per delivery and limit.
        missing_events: The (delivery id, lease token) pairs of claimed deliveries whose event is not in the journal.
            They are not in `deliveries`.
        written_by: The low 32 bits of the transaction id that queued each delivery.
        event_ages: The seconds since each delivery's event was appended.
        before_xid: An upper bound on the transaction ids in `written_by`.
        numbering: The timeline and session within which those transaction ids can be compared.
        left_over: Deliveries from the broker that are still due but were not claimed, mapped to their endpoints.
    """

    deliveries: tuple[ClaimedDelivery, ...]
    resume_after: UUID
    wrapped_around: bool
    contended: bool = False
    newly_blocked: tuple[tuple[str, DeferralReason], ...] = ()
    suspect: frozenset[UUID] = frozenset()
    deferrals: int = 0
    missing_events: tuple[tuple[UUID, UUID], ...] = ()
    written_by: tuple[int, ...] = ()
    event_ages: tuple[float, ...] = ()
    before_xid: int = 0
    numbering: XidEpoch = NO_XID_EPOCH
    left_over: Mapping[UUID, UUID] = field(default_factory=dict)


@dataclass(frozen=True, slots=True)
class Allowance:
    """Limits on how many more deliveries this process may claim for each endpoint.

    Attributes:
        endpoints: The endpoints that have their own limit. `busy` and `windows` are in the same order.
        busy: The number of deliveries in flight to each endpoint.
        windows: Each endpoint's concurrency limit. The process may claim this number minus `busy`.
        others: The limit for each endpoint that is not in `endpoints`.
        suspect: The combined limit for all unresponsive endpoints.
        stuck: Endpoints that have been at their concurrency limit long enough to record the delay as a deferral.
    """

    endpoints: Sequence[UUID] = ()
    busy: Sequence[int] = ()
    windows: Sequence[int] = ()
    others: int = UNBOUNDED
    suspect: int = UNBOUNDED
    stuck: Sequence[UUID] = ()


FULL_ALLOWANCE = Allowance()


@dataclass(frozen=True, slots=True)
class QueueLimits:
    """The queue's circuit breaker settings. A `breaker` of None disables circuit breaking.

    `timeout_seconds` is the request timeout for endpoints that do not set their own.
    """

    breaker: BreakerPolicy | None = field(default_factory=BreakerPolicy)
    timeout_seconds: float = 10.0


DEFAULT_LIMITS = QueueLimits()


class Queue:
    """The delivery queue.

    It uses two connection pools. `claims` leases deliveries and may commit asynchronously. `records` stores their
    outcomes and must wait for the disk.
    """

    def __init__(self, claims: Database, records: Database, limits: QueueLimits = DEFAULT_LIMITS) -> None:
        self._claims = claims
        self._records = records
        self._limits = limits

    async def claim_due(
        self,
        *,
        after: UUID,
        batch: int,
        token: UUID,
        lease_seconds: float,
        allowance: Allowance = FULL_ALLOWANCE,
        narrow: bool = False,
        announced: Sequence[UUID] | None = None,
        quorum: bool = False,
    ) -> Claim:
        """Lease up to `batch` (at least 1) due deliveries, visiting endpoints round-robin from `after`.

        Args:
            allowance: This process's limits per endpoint, which apply in addition to each endpoint's own limits.
            narrow: Scan only the recent part of each endpoint's queue. This stays fast when vacuum cannot remove old
                rows, but can miss deliveries.
            announced: Delivery ids received from the broker. If given, only these can be claimed, under the same
                limits.
            quorum: Also read the server's timeline, which a quorum check needs.
        """
        # A `narrow` scan starts where the previous claim stopped, so it misses a delivery that is due before that point
        # but was committed after that claim. It also visits idle endpoints, so it reaches fewer endpoints with pending
        # deliveries when many are idle.
        async with self._claims.connection() as connection:
            session = connection.get_server_pid()
            rows = await connection.fetch(
                statements.text("claim_due"),
                after,
                batch,
                token,
                lease_seconds,
                allowance.endpoints,
                allowance.busy,
                allowance.windows,
                allowance.others,
                allowance.suspect,
                allowance.stuck,
                self._limits.breaker is not None,
                self._limits.timeout_seconds,
                PROBE_GRACE_SECONDS,
                narrow,
                announced,
                quorum,
            )
        return _claim(rows, token, session)

    async def record(self, attempts: Sequence[AttemptRecord]) -> RecordResult:
        """Store attempts and update their deliveries, receipts and endpoint states.

        Recording the same attempt again changes nothing and returns the same result. An attempt is stored even if its
        lease was lost. Each attempt is recorded atomically, but an error can leave part of the batch unrecorded.
        """
        return await record_outcomes(self._records, attempts, self._limits.breaker)

    async def changed_since(self, revisions: Mapping[UUID, int]) -> set[UUID]:
        async with self._records.connection() as connection:
            rows = await connection.fetch(statements.text("changed_since"), list(revisions), list(revisions.values()))
        return {row[0] for row in rows}

    async def release(
        self, leases: Sequence[tuple[UUID, UUID]], *, delay_seconds: float = 0.0, error: str | None = None
    ) -> int:
        """Release the leases of deliveries that were not sent, without counting an attempt.

        `leases` holds (delivery id, lease token) pairs. `error` describes an internal failure, which is counted and
        stored as the last error. Return the number of leases that were still valid.
        """
        return len(await self._release(leases, delay_seconds, error, None))

    async def dead_letter_unsent(
        self, leases: Sequence[tuple[UUID, UUID]], reason: DeadReason, error: str
    ) -> Mapping[str, int]:
        """Dead-letter claimed deliveries without counting an attempt. Return the counts by endpoint name."""
        return Counter(await self._release(leases, 0.0, error, reason))

    async def _release(
        self, leases: Sequence[tuple[UUID, UUID]], delay_seconds: float, error: str | None, reason: DeadReason | None
    ) -> list[str]:
        async with self._records.connection() as connection:
            rows = await connection.fetch(
                statements.text("release_leases"),
                [delivery for delivery, _ in leases],
                [token for _, token in leases],
                delay_seconds,
                error,
                reason,
            )
        return [row["consumer"] for row in rows]

    async def still_held(self, leases: Sequence[tuple[UUID, UUID]]) -> set[UUID]:
        """Return the ids of the deliveries whose leases are still valid, after waiting for concurrent updates."""
        async with self._claims.transaction() as connection:
            rows = await connection.fetch(
                statements.text("lock_held"), [delivery for delivery, _ in leases], [token for _, token in leases]
            )
        return {row[0] for row in rows}

    async def replication_status(self, lsn: int | None = None) -> ReplicationStatus:
        """Return which standbys have flushed the WAL up to `lsn`, which defaults to the primary's flush position."""
        async with self._claims.connection() as connection:
            return await read_replication_status(connection, lsn)

    async def close_breakers(self) -> None:
        """Close all stored circuit breakers if circuit breaking is disabled."""
        if self._limits.breaker is None:
            async with self._records.connection() as connection:
                await connection.execute(statements.text("close_breakers"))

    async def reap(self, *, batch: int, record_attempts: bool = True) -> int:
        """Requeue up to `batch` deliveries whose lease has expired, and return the count.

        Each expiry is stored as a failed attempt. If the database rejects those rows (`WriteRejected`), call this again
        with `record_attempts=False`, which only increments the attempt counts.
        """
        # If the original worker reports a result later, that result is stored as a separate attempt row.
        result = SendResult(error_class=ErrorClass.LEASE_EXPIRED)
        async with self._records.connection() as connection:
            rows = await connection.fetch(
                statements.text("reap_expired"),
                batch,
                classify(result),
                result.error_class,
                _LEASE_EXPIRED,
                record_attempts,
            )
        return len(rows)

    async def dead_letter_removed(self, *, batch: int) -> list[DeadLettered]:
        """Dead-letter a batch of deliveries to removed endpoints. Return the counts by endpoint."""
        async with self._records.connection() as connection:
            rows = await connection.fetch(statements.text("dead_letter_removed"), batch)
        return [
            DeadLettered(consumer, DeadReason.ENDPOINT_REMOVED, count, is_customer=is_customer)
            for (consumer, is_customer), count in Counter(map(tuple, rows)).items()
        ]

    async def unknown_ids(self, deliveries: Sequence[UUID]) -> list[UUID]:
        async with self._claims.connection() as connection:
            return [row[0] for row in await connection.fetch(statements.text("unknown_deliveries"), deliveries)]

    async def seconds_to_next_due(self, allowance: Allowance = FULL_ALLOWANCE) -> float | None:
        """Return the seconds until a delivery can be claimed: negative if one is due, and None if none is scheduled.

        The caller can sleep for this long after an empty claim. The result accounts for rate limits and circuit
        breakers, but ignores endpoints that have no free concurrency slot in `allowance`.
        """
        async with self._claims.connection() as connection:
            return await read_next_due(connection, self._limits, allowance)


async def read_next_due(connection: Connection, limits: QueueLimits, allowance: Allowance) -> float | None:
    # An endpoint with no free concurrency slot is ignored, because it is not known when a slot will be free. An
    # endpoint whose circuit breaker has a trial request in flight is rechecked soon.
    #
    # The query checks only the first 512 endpoints with pending deliveries, because checking them all would add up to
    # 80 ms to every call. A retry for any other endpoint can be late by `RELAY_POLL_SECS` plus two scans of all
    # endpoints, at 10 ms per 512 endpoints. With the default poll interval and 10,000 endpoints with pending
    # deliveries, the delay is at most 1.4 s.
    seconds: float | None = await connection.fetchval(
        statements.text("next_due"),
        allowance.endpoints,
        allowance.busy,
        allowance.windows,
        allowance.others,
        limits.breaker is not None,
        allowance.suspect,
    )
    return seconds


def _claim(rows: Sequence[asyncpg.Record], token: UUID, session: int) -> Claim:
    first = rows[0]
    claim = Claim(
        deliveries=(),
        resume_after=first["last_endpoint"] or FIRST_ENDPOINT,
        wrapped_around=first["wrapped_around"],
        contended=first["contended"],
        newly_blocked=tuple(
            zip(first["blocked_names"] or (), map(DeferralReason, first["blocked_reasons"] or ()), strict=True)
        ),
        suspect=frozenset(first["suspect_endpoints"] or ()),
        deferrals=first["deferrals"],
        left_over=dict(zip(first["left_over"] or (), first["left_over_endpoints"] or (), strict=True)),
    )
    if first["id"] is None:
        return claim
    missing_events = tuple([(row["id"], token) for row in rows if row["event_id"] is None])
    if missing_events:
        rows = [row for row in rows if row["event_id"] is not None]
    return replace(
        claim,
        missing_events=missing_events,
        deliveries=tuple([_claimed(row, token) for row in rows]),
        written_by=tuple([row["written_by"] for row in rows]),
        event_ages=tuple([row["event_age"] for row in rows]),
        before_xid=first["before_xid"],
        numbering=XidEpoch(first["timeline"], session),
    )


def _claimed(row: asyncpg.Record, token: UUID) -> ClaimedDelivery:
    (
        _,
        _,
        delivery,
        receipt,
        endpoint,
        revision,
        with_previous,
        attempts,
        generation,
        generation_attempts,
        generation_age,
        claimed_at,
        event_id,
        event_type,
        received_at,
        partition,
        number,
        content_type,
        payload,
        sha256,
        forwarded,
        hops,
        internal_failures,
        cut_short_tries,
        *_,
    ) = row
    # Positional access is four times faster than access by name, and this runs for every delivery.
    return ClaimedDelivery(
        delivery,
        token,
        receipt,
        endpoint,
        revision,
        with_previous,
        attempts,
        generation,
        generation_attempts,
        generation_age,
        claimed_at,
        event_id,
        event_type,
        received_at,
        JournalPosition(partition, number),
        content_type,
        payload,
        sha256,
        _PAIRS.decode(forwarded) if forwarded else (),
        hops,
        internal_failures,
        cut_short_tries,
    )
