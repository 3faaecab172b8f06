"""Track this process's deliveries and their concurrency slots, from claim to response.

A process claims only as many deliveries as it can send at once, so a claimed delivery waits only for its transformation
script. `admit` takes one of the endpoint's slots, one of the process's slots, and memory if the payload is large.
`finish` frees them all and is idempotent.

Slots and memory are charged to a `CapacityHolder`: one tenant's endpoints of similar health.
"""

from collections.abc import Hashable
from uuid import UUID

from relay.dispatcher.pipeline.endpoint_cache import CachedEndpoint
from relay.dispatcher.pipeline.endpoint_queues import EndpointQueue, EndpointQueues
from relay.dispatcher.pipeline.payloads import MIN_BUDGET_BYTES, Payloads
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.outcome import StatusRules
from relay.domain.delivery.shares import CapacityHolder, Shares
from relay.domain.delivery.vendor_retries import event_policy
from relay.domain.events.operational import is_notice
from relay.domain.events.routing import EXAMPLE_SOURCE_PREFIX

SMALL_OUTPUT_BYTES = 16 << 10
"""A script's output up to this size is not charged to the budget, because the concurrency limit bounds its memory."""

FEW_SLOTS = 8
"""Some slots are reserved for tenants that hold fewer than this many."""


class InFlightDelivery:
    """A claimed delivery that is being sent. Times are monotonic seconds.

    `requested_at` and `claimed_at` are the start and end of the claim query. `lease_ends_at` is the earliest time at
    which the lease can expire. `started_at` is set when the send starts. So is `trace_entropy`, the random bytes for
    the request's trace context.
    """

    __slots__ = (
        "claimed",
        "claimed_at",
        "endpoint",
        "is_finished",
        "lease_ends_at",
        "queue",
        "requested_at",
        "retry",
        "started_at",
        "trace_entropy",
        "vendor_credentials",
    )

    def __init__(
        self,
        claimed: ClaimedDelivery,
        endpoint: CachedEndpoint,
        *,
        requested_at: float,
        claimed_at: float,
        lease_seconds: float,
    ) -> None:
        self.claimed = claimed
        self.endpoint = endpoint
        # A vendor's event and a source's test event have their own retry policies. Their stored headers identify them.
        self.retry = event_policy(endpoint.retry, claimed.forwarded) if claimed.forwarded else endpoint.retry
        # Only an endpoint that is linked to a vendor source has a `test_retry` policy.
        if endpoint.test_retry is not None and self.is_handler_test:
            self.retry = endpoint.test_retry
        self.requested_at = requested_at
        self.claimed_at = claimed_at
        self.lease_ends_at = requested_at + lease_seconds
        self.started_at: float | None = None
        self.is_finished = False
        self.queue: EndpointQueue | None = None
        self.trace_entropy = b""
        # The signatures and passwords in the request, which must be redacted from its response.
        self.vendor_credentials: tuple[str, ...] = ()

    @property
    def has_vendor_retries(self) -> bool:
        """Whether the delivery follows the endpoint's retry policy for vendors' events."""
        return self.retry is self.endpoint.retry.for_vendors

    @property
    def is_handler_test(self) -> bool:
        """Whether this is a test event that was sent to a handler directly, and not through its source."""
        return self.endpoint.test_retry is not None and self.claimed.source.startswith(EXAMPLE_SOURCE_PREFIX)

    @property
    def status_rules(self) -> StatusRules:
        if self.endpoint.is_webhook and is_notice(self.claimed.type, self.claimed.source):
            return self.endpoint.status_rules.for_notices()
        return self.endpoint.vendor_status_rules if self.has_vendor_retries else self.endpoint.status_rules

    @property
    def lease(self) -> tuple[UUID, UUID]:
        return self.claimed.id, self.claimed.lease_token


class InFlightDeliveries:
    """The deliveries that one process is sending: up to `limit`, with `budget_bytes` for their large payloads."""

    def __init__(self, *, limit: int, budget_bytes: int = MIN_BUDGET_BYTES) -> None:
        # Each delivery's holder and, if its payload is large, the payload's key in `payloads`.
        self._sending: dict[InFlightDelivery, tuple[CapacityHolder, Hashable | None]] = {}
        self.finished_count = 0
        self.queues = EndpointQueues(limit)
        self.slots = Shares(limit, few=FEW_SLOTS)
        self.payloads = Payloads(budget_bytes)

    @property
    def sending(self) -> int:
        return len(self._sending)

    def admit(self, delivery: InFlightDelivery, holder: CapacityHolder, *, is_large: bool) -> None:
        """Add a claimed delivery, and charge it to the holder."""
        claimed = delivery.claimed
        delivery.queue = self.queues.acquire(claimed.endpoint_id, delivery.claimed_at)
        payload_key = claimed.receipt_id if is_large else None
        self._sending[delivery] = holder, payload_key
        self.slots.add(holder, 1)
        if is_large:
            self.payloads.acquire(holder, claimed.receipt_id, claimed.payload)

    def replace_payload(self, delivery: InFlightDelivery, output: bytes) -> bool:
        """Hold a script's output instead of the payload. Return False if it does not fit in the holder's share."""
        holder, key = self._sending[delivery]
        if key is not None:
            self.payloads.release(holder, key)
        self._sending[delivery] = holder, None
        delivery.claimed = delivery.claimed._replace(payload=output)
        if len(output) <= SMALL_OUTPUT_BYTES:
            return True
        if not self.payloads.shares.headroom(holder):
            return False
        # An event's deliveries share its payload, but each has its own output. The key is therefore the delivery.
        self._sending[delivery] = holder, delivery
        self.payloads.acquire(holder, delivery, output)
        return True

    def finish(self, delivery: InFlightDelivery) -> None:
        """Free the delivery's slots and memory."""
        if delivery.is_finished:
            return
        assert delivery.queue is not None, "a delivery must be admitted before it finishes"
        delivery.is_finished = True
        self.finished_count += 1
        self.queues.release(delivery.queue)
        holder, key = self._sending.pop(delivery)
        self.slots.add(holder, -1)
        if key is not None:
            self.payloads.release(holder, key)
