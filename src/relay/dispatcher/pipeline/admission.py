"""Admit claimed deliveries for sending.

A delivery is admitted if its event has reached the quorum and its endpoint is usable. Every other delivery in the claim
is released unsent, even after an exception.
"""

from __future__ import annotations

from collections.abc import Sequence

from relay.dispatcher.pipeline.endpoint_cache import Address, Directory
from relay.dispatcher.pipeline.executor import LOCAL_DELAY_SECONDS, Launcher
from relay.dispatcher.pipeline.in_flight import Flight
from relay.dispatcher.pipeline.quorum_check import Proofs
from relay.dispatcher.pipeline.recorder import Recorder
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.runtime import Ambient
from relay.store.queue.deliveries import Claim

UNPROVEN_DELAY_SECONDS = 0.5
"""Delay for a delivery whose event has not reached the quorum yet."""

UNUSABLE_DELAY_SECONDS = 30.0
"""Delay for a delivery whose endpoint is currently unusable."""


class Boarding:
    """The checks between claiming a delivery and sending it."""

    def __init__(
        self,
        *,
        proofs: Proofs,
        directory: Directory,
        launcher: Launcher,
        recorder: Recorder,
        lease_seconds: float,
        ambient: Ambient,
    ) -> None:
        self._proofs = proofs
        self._directory = directory
        self._launcher = launcher
        self._recorder = recorder
        self._lease_seconds = lease_seconds
        self._ambient = ambient
        self._timeline: int | None = None

    async def board(self, claim: Claim, asked_at: float) -> None:
        """Admit a claim's deliveries and start as many sends as possible. Raises `StoreUnavailable`.

        `requested_at` is the monotonic time at which the claim was requested.
        """
        claimed_at = self._ambient.monotonic()
        if claim.numbering.timeline != self._timeline:
            # After a failover, the cache may hold changes that only the old primary had.
            self._timeline = claim.numbering.timeline
            self._directory.forget()
        try:
            sendable = await self._proofs.sendable(claim, asked_at)
            addresses = await self._directory.addresses(sendable)
        except Exception:
            self._hand_back(claim.deliveries, HandBackReason.LOCAL, LOCAL_DELAY_SECONDS)
            raise
        except BaseException:
            self.give_up(claim)
            raise
        flights: list[Flight] = []
        unusable: list[ClaimedDelivery] = []
        for delivery in sendable:
            address = addresses[delivery.endpoint_id]
            if isinstance(address, Address):
                flights.append(
                    Flight(
                        delivery, address, asked_at=asked_at, claimed_at=claimed_at, lease_seconds=self._lease_seconds
                    )
                )
            else:
                unusable.append(delivery)
        self._launcher.flights.board(flights, claimed_at)
        self._launcher.flights.lanes.doubt(claim.doubtful)
        self._hand_back(_others(claim, sendable), HandBackReason.QUORUM, UNPROVEN_DELAY_SECONDS)
        self._hand_back(unusable, HandBackReason.LOCAL, UNUSABLE_DELAY_SECONDS)
        self._launcher.launch()

    async def look_ahead(self) -> None:
        """Update the known replication progress after an empty claim. Raises `StoreUnavailable`."""
        await self._proofs.look_ahead()

    def give_up(self, claim: Claim) -> None:
        """Release a whole claim because the process is stopping."""
        self._hand_back(claim.deliveries, HandBackReason.DRAINING, 0.0)

    def _hand_back(self, deliveries: Sequence[ClaimedDelivery], reason: HandBackReason, delay_seconds: float) -> None:
        leases = [(delivery.id, delivery.lease_token) for delivery in deliveries]
        if leases:
            self._recorder.hand_back(leases, reason, delay_seconds)


def _others(claim: Claim, sendable: Sequence[ClaimedDelivery]) -> Sequence[ClaimedDelivery]:
    if len(sendable) == len(claim.deliveries):
        return ()
    chosen = {delivery.id for delivery in sendable}
    return [delivery for delivery in claim.deliveries if delivery.id not in chosen]
