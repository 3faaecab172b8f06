"""Prevent sending events that a database failover could still lose.

A delivery is sent only after a check, before or after the claim, has shown that its event is stored on enough database
servers (a quorum).

One successful check covers every event committed before it. A backlog therefore needs no further checks, and can still
be delivered while replicas are down.

PostgreSQL can reuse transaction ids after a failover or a crash. Ids are therefore compared only if they have the same
`numbering`, which identifies the timeline and the session in which they were read.

A replication status has a WAL position (`lsn`) and a snapshot of the transactions committed up to there (`horizon`).
"""

from collections.abc import Sequence
from uuid import UUID

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, QuorumLost, QuorumRegained
from relay.store.queue.claims import NO_XID_EPOCH, Claim
from relay.store.queue.deliveries import Queue
from relay.store.replication.quorum import VOID_AFTER_SECONDS, ReplicatedSnapshot, ReplicationStatus

MIN_PAUSE_SECONDS = 0.001
MAX_PAUSE_SECONDS = 0.02
"""The pause between replication checks doubles from the minimum to this maximum."""

NOTHING_CONFIRMED = ReplicatedSnapshot(NO_XID_EPOCH, xid=0)


class QuorumCheck:
    """Checks that events are replicated to `quorum` servers, including the primary, waiting up to `timeout` seconds."""

    def __init__(self, *, queue: Queue, quorum: int, timeout: float, runtime: Runtime, emit: Listener) -> None:
        self._queue = queue
        self._quorum = quorum
        self._timeout = timeout
        self._runtime = runtime
        self._emit = emit
        # The latest snapshot whose committed transactions have all reached the quorum.
        self._confirmed = NOTHING_CONFIRMED
        # The WAL position for which a wait timed out, until the replicas catch up.
        self._unconfirmed: ReplicationStatus | None = None
        # When the quorum was lost, or None while it is available.
        self._missing_since: float | None = None

    @property
    def is_needed(self) -> bool:
        return self._quorum > 1

    async def sendable(self, claim: Claim, requested_at: float) -> Sequence[ClaimedDelivery]:
        """Return the claimed deliveries that may be sent. Raises `StoreUnavailable`.

        `requested_at` is the monotonic time at which the claim was requested.
        """
        if self._quorum == 1:
            return claim.deliveries
        # The event's age in seconds, for each delivery that no earlier check covers.
        unconfirmed_ages: dict[UUID, float] = {}
        for delivery, written_by, age in zip(claim.deliveries, claim.written_by, claim.event_ages, strict=True):
            if not self._confirmed.covers(claim.numbering, claim.before_xid, written_by):
                unconfirmed_ages[delivery.id] = age
        if not unconfirmed_ages:
            return claim.deliveries
        is_new_server = self._confirmed.numbering != claim.numbering
        has_quorum = await self._wait_for_quorum()
        # A server promoted in the meantime confirms its own journal, not the old primary's.
        is_confirmed = has_quorum and self._confirmed.numbering == claim.numbering
        withheld = set(unconfirmed_ages)
        if is_confirmed:
            # The gateway cancels an event that is not replicated within `VOID_AFTER_SECONDS`, which ends its leases.
            # A younger event is safe to send. An older one is sent only if its lease is still held. After a change of
            # server, the ages may come from another clock, so every event counts as old.
            if not is_new_server:
                elapsed = self._runtime.monotonic() - requested_at
                withheld = {
                    delivery_id for delivery_id, age in unconfirmed_ages.items() if age + elapsed >= VOID_AFTER_SECONDS
                }
            leases = [(delivery.id, delivery.lease_token) for delivery in claim.deliveries if delivery.id in withheld]
            if leases:
                withheld -= await self._queue.still_held(leases)
        return [delivery for delivery in claim.deliveries if delivery.id not in withheld]

    async def refresh(self) -> None:
        """Record how far replication has progressed. Call this after an empty claim. Raises `StoreUnavailable`."""
        # A busy endpoint's deliveries may not be claimed until after the replicas have failed. Recording now that their
        # events are replicated allows them to be sent even then.
        if self._quorum > 1:
            status = await self._queue.replication_status()
            if self._confirms(status, target=status):
                self._mark_confirmed(status)

    async def _wait_for_quorum(self) -> bool:
        """Wait for everything committed so far to reach enough replicas, and return whether it did so in time.

        Return without waiting if an earlier wait timed out and the replicas have still not caught up.
        """
        started = self._runtime.monotonic()
        deadline = started + self._timeout
        if self._unconfirmed is not None:
            status = await self._queue.replication_status(self._unconfirmed.lsn)
            if self._confirms(status, self._unconfirmed):
                self._mark_confirmed(self._unconfirmed)
            else:
                deadline = started  # Check once, without waiting.
        # The replicas must reach the position that the primary has now.
        target = await self._queue.replication_status()
        status = target
        pause = MIN_PAUSE_SECONDS
        while not self._confirms(status, target):
            if self._runtime.monotonic() >= deadline:
                self._mark_quorum_lost(target, status)
                return False
            await self._runtime.sleep(pause)
            pause = min(2 * pause, MAX_PAUSE_SECONDS)
            status = await self._queue.replication_status(target.lsn)
        self._mark_confirmed(target)
        return True

    def _confirms(self, status: ReplicationStatus, target: ReplicationStatus) -> bool:
        """Return whether `status` shows enough replicas caught up, with no failover since `target` was read."""
        return status.confirms(self._quorum) and status.horizon.numbering == target.horizon.numbering

    def _mark_confirmed(self, confirmed: ReplicationStatus) -> None:
        self._confirmed = confirmed.horizon
        self._unconfirmed = None
        if self._missing_since is not None:
            self._emit(QuorumRegained(self._runtime.monotonic() - self._missing_since))
            self._missing_since = None

    def _mark_quorum_lost(self, target: ReplicationStatus, latest: ReplicationStatus) -> None:
        # Keep the oldest unconfirmed position on the current server, because it will be confirmed first.
        if self._unconfirmed is None or self._unconfirmed.horizon.numbering != target.horizon.numbering:
            self._unconfirmed = target
        if self._missing_since is None:
            self._missing_since = self._runtime.monotonic()
            self._emit(QuorumLost(latest.describe_missing(self._quorum)))
