"""Prevent sending events that a failover could still lose.

A delivery is sent only after a check of the standbys, before or after its claim, has shown its event on a quorum of
servers. If the confirmation came so late that the gateway may have voided the event, the delivery must also still have
its lease token.

Events older than the last confirmation need no new check. A backlog therefore adds no cost, and confirmed events are
still delivered while the quorum is unavailable.
"""

from __future__ import annotations

from collections.abc import Sequence

from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, QuorumLost, QuorumRegained
from relay.store.queue.deliveries import UNNUMBERED, Claim, Queue
from relay.store.replication.quorum import VOID_AFTER_SECONDS, Horizon, Sight

FIRST_PAUSE_SECONDS = 0.001
LONGEST_PAUSE_SECONDS = 0.02
"""The pause between replication checks doubles from the minimum to this maximum."""

NOTHING_PROVEN = Horizon(UNNUMBERED, xid=0)


class Proofs:
    """One process's view of replication progress. `quorum` includes the primary. A batch waits up to `timeout`."""

    def __init__(self, *, queue: Queue, quorum: int, seconds: float, ambient: Ambient, emit: Listener) -> None:
        self._queue = queue
        self._quorum = quorum
        self._seconds = seconds
        self._ambient = ambient
        self._emit = emit
        self._horizon = NOTHING_PROVEN
        self._unproven: Sight | None = None
        self._missing_since: float | None = None

    async def sendable(self, claim: Claim, asked_at: float) -> Sequence[ClaimedDelivery]:
        """Return the claimed deliveries that may be sent. Raises `StoreUnavailable`.

        `requested_at` is the monotonic time at which the claim was requested.
        """
        if self._quorum == 1:
            return claim.deliveries
        fresh = {
            each.id: age
            for each, written_by, age in zip(claim.deliveries, claim.written_by, claim.event_ages, strict=True)
            if written_by is not None and not self._horizon.covers(claim.numbering, claim.before_xid, written_by)
        }
        if not fresh:
            return claim.deliveries
        is_first = self._horizon.numbering != claim.numbering
        # A server promoted in the meantime confirms its own journal, not the old primary's.
        proven = await self._prove() and self._horizon.numbering == claim.numbering
        doubtful = set(fresh)
        if proven:
            elapsed = self._ambient.monotonic() - asked_at
            # After a change of server, the event ages may come from another clock, so recheck every lease.
            doubtful = {each for each, age in fresh.items() if is_first or age + elapsed >= VOID_AFTER_SECONDS}
            doubtful -= await self._held([each for each in claim.deliveries if each.id in doubtful])
        return [each for each in claim.deliveries if each.id not in doubtful]

    async def look_ahead(self) -> None:
        """Check replication progress while there is nothing to claim. Raises `StoreUnavailable`.

        An event for a full endpoint is claimed later, possibly after the quorum is lost. This check lets the dispatcher
        that was notified of the event learn that it was confirmed.
        """
        if self._quorum > 1:
            sight = await self._queue.look()
            if self._shows(sight, sight):
                self._learn(sight)

    async def _held(self, deliveries: Sequence[ClaimedDelivery]) -> set[object]:
        """Return the ids of the deliveries whose lease was not revoked during the wait."""
        if not deliveries:
            return set()
        return set(await self._queue.still_held([(each.id, each.lease_token) for each in deliveries]))

    async def _prove(self) -> bool:
        """Return whether everything committed so far reaches the quorum in time. Do not wait if the quorum is lost."""
        began = self._ambient.monotonic()
        ends = began + self._seconds if self._unproven is None else began
        if self._unproven is not None and self._shows(await self._queue.look(self._unproven.log_to), self._unproven):
            self._learn(self._unproven)
            ends = began + self._seconds
        first = sight = await self._queue.look()
        pause = FIRST_PAUSE_SECONDS
        while not self._shows(sight, first):
            if self._ambient.monotonic() >= ends:
                self._lose(first, sight)
                return False
            await self._ambient.sleep(pause)
            pause = min(2 * pause, LONGEST_PAUSE_SECONDS)
            sight = await self._queue.look(first.log_to)
        self._learn(first)
        return True

    def _shows(self, sight: Sight, first: Sight) -> bool:
        """Return whether `status` confirms the WAL position of `first` on the same server."""
        return sight.proves(self._quorum) and sight.horizon.numbering == first.horizon.numbering

    def _learn(self, proven: Sight) -> None:
        self._horizon = proven.horizon
        self._unproven = None
        if self._missing_since is not None:
            self._emit(QuorumRegained(self._ambient.monotonic() - self._missing_since))
            self._missing_since = None

    def _lose(self, first: Sight, last: Sight) -> None:
        # Keep the oldest unconfirmed position on the current server, because it will be confirmed first.
        if self._unproven is None or self._unproven.horizon.numbering != first.horizon.numbering:
            self._unproven = first
        if self._missing_since is None:
            self._missing_since = self._ambient.monotonic()
            self._emit(QuorumLost(last.missing(self._quorum)))
