"""Claim due deliveries, record their outcomes and recover expired leases.

A claim issues a lease token, and every later write checks that the token is still current. Callers decide what to send
and how to classify responses.

An apply (`relay apply`) changes a tenant's configuration in one long transaction, which locks its endpoints.
"""

from collections import Counter
from collections.abc import Mapping, Sequence
from uuid import UUID

import asyncpg

from relay.domain.delivery.attempt import AttemptRecord
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import classify
from relay.domain.delivery.request import ErrorClass, SendResult
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.telemetry.events import DeadLettered
from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.queue.claims import ClaimStore
from relay.store.queue.limits import DEFAULT_LIMITS, QueueLimits
from relay.store.queue.outcomes import RecordResult, record_outcomes
from relay.store.queue.scans import ScanStore
from relay.store.queue.script_runs import ScriptRuns
from relay.store.queue.sweep import Sweep
from relay.store.replication.quorum import ReplicationStatus, read_replication_status

_LEASE_EXPIRED = (
    f"{ErrorClass.LEASE_EXPIRED}: no response was recorded before the lease expired; the dispatcher may have "
    "crashed or stalled, and the endpoint may have received the request"
)


def _released_endpoint(row: asyncpg.Record) -> EndpointRef:
    name, tenant = row["names"]
    return EndpointRef(name, tenant, row["endpoint_id"])


class Queue:
    """The delivery queue.

    It uses two connection pools. `claims` leases deliveries and may commit asynchronously. `records` stores their
    outcomes and must wait for the disk.
    """

    def __init__(self, claims: Database, records: Database, limits: QueueLimits = DEFAULT_LIMITS) -> None:
        self._claims = claims
        self._records = records
        self._removed_endpoints_sweep = Sweep(records, "dead_letter_removed")
        self._limits = limits
        self.claims = ClaimStore(claims, limits)
        self.script_runs = ScriptRuns(records)
        self.scans = ScanStore(claims, limits)

    async def record(self, attempts: Sequence[AttemptRecord], *, may_postpone: bool = False) -> RecordResult:
        """Store attempts and update their deliveries, receipts and endpoint states.

        Recording the same attempt again changes nothing and returns the same result. An attempt is stored even if its
        lease was lost. Each attempt is recorded atomically, but an error can leave part of the batch unrecorded.
        With `may_postpone`, do not wait for the endpoints that an apply has locked.
        """
        return await record_outcomes(self._records, attempts, self._limits.breaker, may_postpone=may_postpone)

    async def changed_since(self, revisions: Mapping[UUID, int]) -> set[UUID]:
        """Return the endpoints whose configuration has changed since the given revisions, except disabled ones."""
        async with self._records.connection() as connection:
            rows = await connection.fetch(statements.text("changed_since"), list(revisions), list(revisions.values()))
        return {row[0] for row in rows}

    async def release(
        self,
        leases: Sequence[tuple[UUID, UUID]],
        *,
        delay_seconds: float = 0.0,
        error: str | None = None,
        may_postpone: bool = False,
    ) -> int:
        """Release the leases of deliveries that were not sent, without counting an attempt.

        `leases` holds (delivery id, lease token) pairs. `error` describes an internal failure, which is counted and
        stored as the last error. Return the number released. With `may_postpone`, a lease stays valid if an apply has
        locked its endpoint.
        """
        return len(await self._release(leases, delay_seconds, error, None, may_postpone=may_postpone))

    async def release_by_endpoint(
        self, leases: Sequence[tuple[UUID, UUID]], *, delay_seconds: float, error: str | None, may_postpone: bool
    ) -> Mapping[EndpointRef, Sequence[UUID]]:
        """Like `release`, but return the released deliveries of each endpoint."""
        released: dict[EndpointRef, list[UUID]] = {}
        for row in await self._release(leases, delay_seconds, error, None, may_postpone=may_postpone):
            released.setdefault(_released_endpoint(row), []).append(row["id"])
        return released

    async def dead_letter_unsent(
        self, leases: Sequence[tuple[UUID, UUID]], reason: DeadReason, error: str, *, may_postpone: bool = False
    ) -> Mapping[EndpointRef, int]:
        """Fail claimed deliveries without counting an attempt. Return the new dead letters' counts by endpoint."""
        rows = await self._release(leases, 0.0, error, reason, may_postpone=may_postpone)
        return Counter(_released_endpoint(row) for row in rows if row["is_dead_letter"])

    async def track_signing_failures(self, leases: Sequence[tuple[UUID, UUID]]) -> None:
        """Mark the endpoints of these leases as failing. Call this before the leases are released."""
        await self._records.execute("track_signing_failures", *zip(*leases, strict=True))

    async def release_unrecorded(self, lease: tuple[UUID, UUID], delay_seconds: float | None) -> bool:
        """Release the lease of an attempt whose record the database rejected. Return whether it was still valid.

        The attempt counts as cut short, which means that its result is lost. The delivery is retried after the delay,
        or dead-lettered if the delay is None.
        """
        error = "the database rejected the record of the last attempt; the endpoint may have received the event"
        reason = DeadReason.INTERNAL_ERROR if delay_seconds is None else None
        return bool(await self._release([lease], delay_seconds or 0.0, error, reason, was_sent=True))

    async def _release(
        self,
        leases: Sequence[tuple[UUID, UUID]],
        delay_seconds: float,
        error: str | None,
        reason: DeadReason | None,
        *,
        was_sent: bool = False,
        may_postpone: bool = False,
    ) -> list[asyncpg.Record]:
        async with self._records.connection() as connection:
            rows = await connection.fetch(
                statements.text("release_leases"),
                [delivery for delivery, _ in leases],
                [token for _, token in leases],
                delay_seconds,
                error,
                reason,
                was_sent,
                may_postpone,
            )
            if len(rows) < len(leases):
                # An erasure may have ended the other leases. It holds their ordering keys until the dispatcher is done.
                await connection.execute(statements.text("end_erased_claims"), [delivery for delivery, _ in leases])
        return list(rows)

    async def still_held(self, leases: Sequence[tuple[UUID, UUID]]) -> set[UUID]:
        """Return the ids of the deliveries whose leases are still valid, after waiting for concurrent updates."""
        async with self._claims.transaction() as connection:
            rows = await connection.fetch(
                statements.text("lock_leased_deliveries"),
                [delivery for delivery, _ in leases],
                [token for _, token in leases],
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
        rows = await self._removed_endpoints_sweep.next_batch(batch)
        counts = Counter(map(tuple, rows))  # There is one row per delivery, without the delivery's id.
        dead = []
        for (*endpoint, is_customer, is_source_test), count in counts.items():
            if not is_source_test:  # An event from `relay sources test` is not reported.
                reason = DeadReason.ENDPOINT_REMOVED
                dead.append(DeadLettered(EndpointRef(*endpoint), reason, count, is_customer=is_customer))
        return dead

    async def unknown_ids(self, deliveries: Sequence[UUID]) -> list[UUID]:
        async with self._claims.connection() as connection:
            return [row[0] for row in await connection.fetch(statements.text("unknown_deliveries"), deliveries)]
