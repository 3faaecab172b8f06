"""Telemetry events from claiming, sending and recording deliveries."""

from collections.abc import Sequence
from uuid import UUID

from relay.domain.delivery.attempt import AckTelemetry, AttemptTelemetry
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import DeferralReason, HandBackReason
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.declaration import (
    DEBUG,
    ERROR,
    INFO,
    WARNING,
    EndpointEvent,
    TelemetryEvent,
    telemetry_event,
)

_LOGGED_WITH_ATTEMPT = frozenset({DeadReason.EXHAUSTED, DeadReason.PERMANENT_FAILURE, DeadReason.REFUSED})
"""Dead-letter reasons that already appear in the log line for the delivery attempt."""

_LOGGED_ELSEWHERE = frozenset({HandBackReason.GATE, HandBackReason.LOCAL, HandBackReason.SCRIPT})
"""Reasons for requeuing a delivery that are logged only at `debug`, because another event or a metric reports them."""


@telemetry_event(DEBUG)
class DeliveriesClaimed(TelemetryEvent):
    """A dispatcher claimed `count` deliveries from `lanes` endpoint queues in `seconds`."""

    count: int
    lanes: int
    seconds: float


@telemetry_event(INFO)  # One line per attempt.
class AttemptsRecorded(TelemetryEvent):
    """A batch of attempts was recorded in one transaction, which took `seconds`."""

    attempts: tuple[AttemptTelemetry, ...]
    seconds: float


@telemetry_event(DEBUG)
class RetriesScheduled(TelemetryEvent):
    """Retries were scheduled for `count` deliveries."""

    count: int


@telemetry_event(DEBUG, log_name="lane_found_closed")
class EndpointBlocked(EndpointEvent):
    """An endpoint's due deliveries are being postponed, for example by its rate limit or circuit breaker.

    This event is emitted once each time the endpoint becomes blocked.
    """

    reason: DeferralReason


@telemetry_event(DEBUG)
class DeferralsRecorded(TelemetryEvent):
    """Relay added `deferred` entries to the attempt history to record that deliveries were postponed."""

    count: int


def _hand_back_level(event: DeliveriesHandedBack) -> int:
    """debug for a blocked endpoint, a waiting script or a local error, otherwise info"""
    return DEBUG if event.reason in _LOGGED_ELSEWHERE else INFO


@telemetry_event(_hand_back_level)
class DeliveriesHandedBack(EndpointEvent):
    """Claimed deliveries were returned to the queue unsent, which does not count as an attempt."""

    count: int
    reason: HandBackReason
    delivery_ids: tuple[UUID, ...] = ()


@telemetry_event(WARNING, log_name="sends_failed_here")
class SendsFailedLocally(EndpointEvent):
    """Errors on this machine, such as running out of file descriptors, prevented `count` sends since the last report.

    `endpoint` and `detail` describe the last error.
    """

    count: int
    detail: str
    delivery_id: UUID | None = None


@telemetry_event(ERROR, log_name="delivery_met_bug")
class DeliveryCrashed(EndpointEvent):
    """An unexpected exception interrupted a delivery.

    The delivery is requeued, or dead-lettered if it has failed for too long.
    """

    delivery_id: UUID
    error: BaseException


@telemetry_event(DEBUG, log_name="permits_awaited")
class ConcurrencySlotAwaited(TelemetryEvent):
    """The dispatcher waited `seconds` for a free concurrency slot before claiming more deliveries."""

    seconds: float


@telemetry_event(DEBUG)
class InFlightChanged(TelemetryEvent):
    """The number of in-flight requests in this process changed."""

    count: int


@telemetry_event(DEBUG)
class ClockCompared(TelemetryEvent):
    """The local clock was compared with the database's. `ahead_seconds` is negative if the local clock is behind."""

    ahead_seconds: float


@telemetry_event(WARNING)
class ClockSetBack(TelemetryEvent):
    """The database's clock was set back by at least `seconds`, so Relay shifts its own waits by as much."""

    seconds: float


@telemetry_event(WARNING)
class LeasesLost(EndpointEvent):
    """Attempts finished after the dispatcher had lost its leases, so their results did not change the deliveries.

    The attempts were still added to the attempt history.
    """

    count: int
    delivery_ids: tuple[UUID, ...] = ()


@telemetry_event(WARNING)
class LeasesReaped(TelemetryEvent):
    """Deliveries were requeued because their leases expired before a dispatcher recorded a result."""

    count: int


def _dead_letter_level(event: DeadLettered) -> int:
    """debug if already logged with the delivery attempt, otherwise warning"""
    return DEBUG if event.reason in _LOGGED_WITH_ATTEMPT and not event.delivery_ids else WARNING


@telemetry_event(_dead_letter_level)
class DeadLettered(TelemetryEvent):
    """Deliveries were moved to the dead-letter queue.

    `endpoint` is None, and `consumer` empty, if the event matched no endpoint. `delivery_ids` is empty if the log
    lines for the failed attempts already contain the IDs. `is_customer` is true if a customer's endpoint caused them.
    """

    endpoint: EndpointRef | None
    reason: DeadReason
    count: int = 1
    delivery_ids: tuple[UUID, ...] = ()
    is_customer: bool = False

    @property
    def consumer(self) -> str:
        return "" if self.endpoint is None else self.endpoint.name


@telemetry_event(DEBUG)
class ReceiptsClosed(TelemetryEvent):
    """Receipts were closed with the given outcome."""

    outcome: ReceiptOutcome
    count: int


@telemetry_event(INFO)  # One line per acknowledgment.
class DeliveriesAcked(TelemetryEvent):
    """Endpoints acknowledged deliveries by calling the API."""

    acks: Sequence[AckTelemetry]


@telemetry_event(INFO)
class ReceiptsRedriven(TelemetryEvent):
    """Receipts were re-driven, either on request or because an explicit acknowledgment timed out."""

    count: int
