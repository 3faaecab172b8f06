"""Check whether claimed deliveries may be sent, and send them if so.

A delivery may be sent if its event is stored on enough database replicas and its endpoint's configuration can be
loaded. The leases of all other claimed deliveries are released, even if an exception occurs.
"""

from collections.abc import Mapping, Sequence
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint, EndpointCache
from relay.dispatcher.pipeline.executor import Executor
from relay.dispatcher.pipeline.in_flight import InFlightDelivery
from relay.dispatcher.pipeline.quorum_check import QuorumCheck
from relay.dispatcher.pipeline.recorder import Recorder
from relay.dispatcher.pipeline.transformer import Transformer
from relay.domain.delivery.internal_failure import EVENT_MISSING
from relay.domain.delivery.lifecycle import ClaimedDelivery, DeadReason
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.delivery.shares import CapacityHolder
from relay.domain.runtime import Runtime
from relay.store.queue.claims import Claim

UNCONFIRMED_DELAY_SECONDS = 0.5
"""Seconds before retrying a delivery whose event is not replicated to enough servers yet."""

UNAVAILABLE_DELAY_SECONDS = 1.0
"""Seconds before retrying deliveries that could not be checked because a database query failed."""


class Admission:
    """The checks between claiming a delivery and sending it."""

    def __init__(
        self,
        *,
        quorum_check: QuorumCheck,
        endpoint_cache: EndpointCache,
        executor: Executor,
        transformer: Transformer,
        recorder: Recorder,
        lease_seconds: float,
        runtime: Runtime,
    ) -> None:
        self._quorum_check = quorum_check
        self._endpoint_cache = endpoint_cache
        self._executor = executor
        self._transformer = transformer
        self._recorder = recorder
        self._lease_seconds = lease_seconds
        self._runtime = runtime
        # The PostgreSQL timeline of the latest claim. A failover changes it.
        self._timeline: int | None = None

    async def admit(self, claim: Claim, holders: Mapping[UUID, CapacityHolder], requested_at: float) -> None:
        """Send the claimed deliveries that may be sent, and release the rest.

        `requested_at` is the monotonic time at which the claim was requested.
        Concurrency slots are divided into shares. `holders` maps each endpoint to the owner of the share that it uses.
        """
        claimed_at = self._runtime.monotonic()
        if claim.numbering.timeline != self._timeline:
            # After a failover, the cache may hold changes that only the old primary had.
            self._timeline = claim.numbering.timeline
            self._endpoint_cache.clear()
        try:
            sendable = await self._quorum_check.sendable(claim, requested_at)
            endpoints = await self._endpoint_cache.get_many(sendable)
        except Exception:
            self._release(claim.deliveries, HandBackReason.LOCAL, UNAVAILABLE_DELAY_SECONDS)
            raise
        except BaseException:  # Such as a cancellation at shutdown.
            self._release(claim.deliveries, HandBackReason.DRAINING, 0.0)
            raise
        admitted: list[InFlightDelivery] = []
        for delivery in sendable:
            endpoint = endpoints[delivery.endpoint_id]
            if isinstance(endpoint, CachedEndpoint):
                admitted.append(
                    InFlightDelivery(
                        delivery,
                        endpoint,
                        requested_at=requested_at,
                        claimed_at=claimed_at,
                        lease_seconds=self._lease_seconds,
                    )
                )
            else:  # The cache returned the reason why the endpoint cannot be loaded.
                self._executor.failures.add(delivery, endpoint, endpoint.reason, endpoint.error)
        for in_flight in admitted:
            is_large = in_flight.claimed.id in claim.large
            self._executor.in_flight.admit(in_flight, holders[in_flight.claimed.endpoint_id], is_large=is_large)
        # A suspect endpoint has not responded lately, so it gets one send at a time.
        self._executor.in_flight.queues.mark_suspect(claim.suspect, claimed_at)
        # `starts_from_demand` lists the healthy endpoints with `adaptive_concurrency`. If such an endpoint's events are
        # all new, it gets "credit": its next claim may exceed its concurrency limit.
        if claim.starts_from_demand:
            self._executor.in_flight.queues.grant_credit(_event_ages(claim))
        self._release(_unconfirmed(claim, sendable), HandBackReason.QUORUM, UNCONFIRMED_DELAY_SECONDS)
        # Deliveries to an endpoint with a script are transformed before they are sent.
        if scripted := [in_flight for in_flight in admitted if in_flight.endpoint.scripted is not None]:
            self._transformer.submit(scripted)
            admitted = [in_flight for in_flight in admitted if in_flight.endpoint.scripted is None]
        self._executor.send(admitted)

    def settle_unread(self, claim: Claim) -> None:
        """Handle the claimed deliveries that came without a payload.

        Release those whose payload did not fit in memory, and dead-letter those whose event is not in the journal.
        """
        if claim.over_budget:
            self._recorder.release(claim.over_budget, HandBackReason.MEMORY, 0.0)
        if claim.missing_events:
            self._recorder.dead_letter_unsent(claim.missing_events, DeadReason.EVENT_MISSING, EVENT_MISSING)

    @property
    def needs_quorum(self) -> bool:
        return self._quorum_check.is_needed

    async def refresh_quorum(self) -> None:
        await self._quorum_check.refresh()

    def release_claim(self, claim: Claim, reason: HandBackReason = HandBackReason.DRAINING) -> None:
        """Release all deliveries in a claim without sending them."""
        self._release(claim.deliveries, reason, 0.0)
        self.settle_unread(claim)

    def _release(self, deliveries: Sequence[ClaimedDelivery], reason: HandBackReason, delay_seconds: float) -> None:
        leases = [(delivery.id, delivery.lease_token) for delivery in deliveries]
        if leases:
            self._recorder.release(leases, reason, delay_seconds)


def _event_ages(claim: Claim) -> dict[UUID, list[float]]:
    """Return the ages of the claimed events, in seconds, for each endpoint in `starts_from_demand`."""
    ages: dict[UUID, list[float]] = {}
    for delivery, age in zip(claim.deliveries, claim.event_ages, strict=True):
        if delivery.endpoint_id in claim.starts_from_demand:
            ages.setdefault(delivery.endpoint_id, []).append(age)
    return ages


def _unconfirmed(claim: Claim, sendable: Sequence[ClaimedDelivery]) -> Sequence[ClaimedDelivery]:
    """Return the claimed deliveries whose events have not reached the quorum yet."""
    if len(sendable) == len(claim.deliveries):
        return ()
    sendable_ids = {delivery.id for delivery in sendable}
    return [delivery for delivery in claim.deliveries if delivery.id not in sendable_ids]
