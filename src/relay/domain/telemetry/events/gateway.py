"""Telemetry events from accepting and storing events."""

from relay.domain.delivery.trace_context import RequestTrace
from relay.domain.events.ingest_failure import IngestFailureReason, RejectReason
from relay.domain.telemetry.declaration import DEBUG, ERROR, INFO, WARNING, TelemetryEvent, telemetry_event


@telemetry_event(DEBUG)  # Any client can trigger these, so they are only counted.
class RequestRefused(TelemetryEvent):
    """A request was rejected before anything was stored."""

    reason: RejectReason


@telemetry_event(DEBUG)
class VendorRequestRejected(TelemetryEvent):
    """A request to a known ingest URL got an error response."""

    provider: str


@telemetry_event(DEBUG)  # The underlying cause is logged separately.
class RequestFailed(TelemetryEvent):
    """A request, or one event in a batch, failed because of a server-side error."""

    reason: IngestFailureReason


@telemetry_event(DEBUG)
class RequestServed(TelemetryEvent):
    """An ingest request finished, successfully or not, after `seconds`. `trace` is used only to build spans."""

    seconds: float
    trace: RequestTrace | None = None


@telemetry_event(DEBUG)
class EventsAccepted(TelemetryEvent):
    """The new events in a request were stored durably. `unrouted` counts those that matched no routing rule."""

    count: int
    deliveries: int
    unrouted: int = 0


@telemetry_event(DEBUG)
class IdempotentReplay(TelemetryEvent):
    """A duplicate request received the original request's response."""


@telemetry_event(DEBUG)
class AppendCommitted(TelemetryEvent):
    """Events were written to the journal and stored on the required number of database servers.

    `seconds` holds each event's time from acceptance until the servers confirmed the write.
    """

    events: int
    deliveries: int
    seconds: tuple[float, ...]


@telemetry_event(DEBUG)  # The start and end of an outage are logged separately.
class QuorumFailed(TelemetryEvent):
    """A journal write failed because replication to the required number of database servers timed out.

    The write that timed out may be this one or an earlier one.
    """

    events: int


@telemetry_event(DEBUG)  # The failed append is logged separately.
class JournalCouldNotWrite(TelemetryEvent):
    """The database rejected a journal write because the server is out of disk space or is a standby."""


@telemetry_event(ERROR)
class QuorumLost(TelemetryEvent):
    """Too few database servers are confirming journal writes, so no events are accepted."""

    why: str


@telemetry_event(WARNING)
class QuorumRegained(TelemetryEvent):
    """Enough database servers are confirming journal writes again, after an outage that lasted `seconds`."""

    seconds: float


@telemetry_event(DEBUG)
class RedundancyMeasured(TelemetryEvent):
    """The database's available standbys were counted."""

    lost: bool


@telemetry_event(INFO)
class DurabilityKnown(TelemetryEvent):
    """Relay determined how many database servers must store each event before it is accepted.

    `confirmed` is that number, and `of` is the total number of servers. This is emitted again if the number changes.
    """

    confirmed: int
    of: int
