"""The definition of every metric.

All labels except `consumer` have a fixed set of values, so their series exist from startup.

A `Trigger` names the telemetry event that updates a metric, and the field that holds the value. `Merge` says how the
values of an instance's worker processes are combined.
"""

from collections.abc import Iterable
from math import nan

from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.delivery.outcome import DeferralReason, HandBackReason, OutcomeClass
from relay.domain.events.ingest_failure import IngestFailureReason
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.open_enum import OpenEnum
from relay.domain.telemetry import events as t
from relay.domain.telemetry.events import Loop, Process, RejectReason
from relay.domain.telemetry.maintenance import DaysDropped, DayTable, EventsPruned, UnknownBrokerEntriesFound
from relay.domain.vendors.providers import PROVIDERS
from relay.observability.metrics.model import Label, Merge, Metric, MetricType, Trigger

CONSUMER = "consumer"
OTHER = "other"
"""The `consumer` label value shared by all endpoints beyond the series limit."""

_UNKNOWN = "unknown"


_GATEWAY = frozenset({Process.GATEWAY})
_DISPATCHER = frozenset({Process.DISPATCHER})
_BOTH = _GATEWAY | _DISPATCHER

_COMMIT = (0.001, 0.002, 0.003, 0.005, 0.0075, 0.01, 0.015, 0.02, 0.03, 0.05, 0.075, 0.1, 0.175, 0.25, 0.5, 1.0)
"""Histogram buckets for commit latency, dense near the alert thresholds (30, 50 ms) and default timeout (250 ms)."""
_REQUEST = (0.001, 0.0025, 0.005, 0.01, 0.015, 0.025, 0.05, 0.075, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0)
_SEND = (0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0, 60.0)
_DELIVERY = (
    *(0.005, 0.01, 0.015, 0.025, 0.05, 0.075, 0.1, 0.15, 0.25, 0.5, 1.0, 2.5, 5.0, 10.0, 30.0),
    *(60.0, 300.0, 900.0, 1800.0, 3600.0, 86_400.0),
)
"""Histogram buckets for delivery latency. Retries can delay a delivery by a day or more."""
_WAIT = (0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1.0, 5.0, 10.0)


def _enum_label(name: str, values: Iterable[str]) -> Label:
    return Label(name, tuple(str(value) for value in values))


def _reason_label(reasons: Iterable[OpenEnum]) -> Label:
    return _enum_label("reason", (*reasons, _UNKNOWN))


def label_value(value: str) -> str:
    """Return the value, or `unknown` for a reason that a later release added. Series are fixed at startup."""
    return _UNKNOWN if isinstance(value, OpenEnum) and not value.is_known else value


def _per_consumer(*labels: Label) -> tuple[Label, ...]:
    return (Label(CONSUMER, None), *labels)


def _counter(
    name: str, processes: frozenset[Process], description: str, *labels: Label, trigger: Trigger | None = None
) -> Metric:
    return Metric(name, MetricType.COUNTER, description, processes, labels, trigger=trigger)


def _gauge(
    name: str,
    processes: frozenset[Process],
    merge: Merge,
    description: str,
    *labels: Label,
    trigger: Trigger | None = None,
) -> Metric:
    return Metric(name, MetricType.GAUGE, description, processes, labels, merge, trigger=trigger)


def _reported_gauge(name: str, description: str, *labels: Label) -> Metric:
    """Define a gauge that comes from a single dispatcher process: the one that measures the delivery queue."""
    return _gauge(name, _DISPATCHER, Merge.REPORT, description, *labels)


def _histogram(
    name: str,
    processes: frozenset[Process],
    bounds: tuple[float, ...],
    description: str,
    trigger: Trigger | None = None,
) -> Metric:
    return Metric(name, MetricType.HISTOGRAM, description, processes, bounds=bounds, trigger=trigger)


GATEWAY_REJECTS = _counter(
    "gateway_rejects_total",
    _GATEWAY,
    "Requests rejected because of a client error, before anything was stored",
    _enum_label("reason", RejectReason),
    trigger=Trigger(t.RequestRefused),
)
VENDOR_REJECTS = _counter(
    "gateway_vendor_rejects_total",
    _GATEWAY,
    "Error responses at the ingest URLs of vendor sources. A source's `last_rejection` has the cause",
    _enum_label("provider", PROVIDERS),
    trigger=Trigger(t.VendorRequestRejected),
)
GATEWAY_FAILURES = _counter(
    "gateway_failures_total",
    _GATEWAY,
    "Events not accepted because of a server-side error, by error code",
    _enum_label("reason", IngestFailureReason),
    trigger=Trigger(t.RequestFailed),
)
GATEWAY_REQUEST = _histogram(
    "gateway_request_seconds",
    _GATEWAY,
    _REQUEST,
    "Duration of ingest requests, for all response statuses",
    trigger=Trigger(t.RequestServed, "seconds"),
)
JOURNAL_COMMIT = _histogram(
    "journal_commit_seconds",
    _GATEWAY,
    _COMMIT,
    "Time from accepting an event until the required number of database servers had stored it",
)
JOURNAL_QUORUM_FAILURES = _counter(
    "journal_quorum_failures_total",
    _GATEWAY,
    "Journal writes that were not replicated to the required number of database servers in time",
    trigger=Trigger(t.QuorumFailed),
)
JOURNAL_CANNOT_WRITE = _counter(
    "journal_cannot_write_total",
    _GATEWAY,
    "Journal writes that the database rejected because its disk is full or it is a standby",
    trigger=Trigger(t.JournalCouldNotWrite),
)
JOURNAL_BATCH = _gauge("journal_batch_size", _GATEWAY, Merge.LATEST, "Number of events in the latest journal write")
JOURNAL_DURABILITY = _gauge(
    "journal_durability",
    _GATEWAY,
    Merge.LATEST,
    (
        "Number of database servers: those that must store an event before Relay returns 202 (what=confirmed), "
        "and the total (what=of)"
    ),
    _enum_label("what", ("confirmed", "of")),
)
IDEMPOTENT_REPLAYS = _counter(
    "idempotent_replays_total",
    _GATEWAY,
    "Duplicate requests that received the original request's response",
    trigger=Trigger(t.IdempotentReplay),
)

QUEUE_DEPTH = _reported_gauge(
    "relay_queue_depth",
    "All tenants' deliveries by status, excluding delivered, scheduled and discarded ones",
    _enum_label("status", (DeliveryStatus.PENDING, DeliveryStatus.IN_FLIGHT, DeliveryStatus.DEAD)),
)
SCHEDULED = _reported_gauge(
    "relay_scheduled_deliveries",
    "Deliveries whose delay or delivery time is still ahead; above 2,000, the count can be several minutes old",
)
QUEUE_AGE = Metric(
    "relay_queue_oldest_pending_age_seconds",
    MetricType.GAUGE,
    (
        "Time that the oldest due delivery has been waiting; 0 if no pending delivery is due, NaN if there are no "
        "pending deliveries"
    ),
    _DISPATCHER,
    merge=Merge.REPORT,
    unreported=nan,
)
ATTEMPTS = _counter(
    "relay_delivery_attempts_total",
    _DISPATCHER,
    "Attempts recorded, by outcome class",
    _enum_label("outcome", OutcomeClass),
)
DEFERRED = _counter(
    "relay_deliveries_deferred_total",
    _DISPATCHER,
    "Number of times that an endpoint's limits postponed a delivery, by reason",
    _reason_label(DeferralReason),
    trigger=Trigger(t.EndpointBlocked),
)
HANDED_BACK = _counter(
    "relay_deliveries_handed_back_total",
    _DISPATCHER,
    (
        "Deliveries that a dispatcher claimed but returned to the queue unsent, by reason; these do not count as "
        "attempts"
    ),
    _enum_label("reason", HandBackReason),
    trigger=Trigger(t.DeliveriesHandedBack, "count"),
)
DELIVERY = _histogram(
    "relay_delivery_seconds",
    _BOTH,
    _DELIVERY,
    (
        "Time from accepting an event, or from the end of its planned wait, until its delivery was acknowledged; "
        "acknowledgments made through the API are reported by the gateway"
    ),
)
SEND = _histogram("relay_send_seconds", _DISPATCHER, _SEND, "Duration of outgoing requests")
IN_FLIGHT = _gauge(
    "relay_in_flight",
    _DISPATCHER,
    Merge.SUM,
    "Outgoing requests in flight",
    trigger=Trigger(t.InFlightChanged, "count"),
)
CLOCK_SKEW = _gauge(
    "relay_clock_skew_seconds",
    _BOTH,
    Merge.LATEST,
    "Seconds by which the local clock is ahead of the database's; negative if it is behind",
    trigger=Trigger(t.ClockCompared, "ahead_seconds"),
)
DISK_SIZE_BYTES = _gauge(
    "relay_disk_size_bytes",
    _GATEWAY,
    Merge.LATEST,
    "Size of the embedded database's volume; with an external database, all disk metrics are 0",
    trigger=Trigger(t.DiskMeasured, "size_bytes"),
)
DISK_AVAILABLE_BYTES = _gauge(
    "relay_disk_available_bytes",
    _GATEWAY,
    Merge.LATEST,
    "Space for new events on the embedded database's volume, without the reserve",
    trigger=Trigger(t.DiskMeasured, "available_bytes"),
)
DISK_TIME_LEFT = _gauge(
    "relay_disk_time_left_seconds",
    _GATEWAY,
    Merge.LATEST,
    "Time until the embedded database rejects events at the last week's traffic; +Inf if retention prevents that",
    trigger=Trigger(t.DiskMeasured, "seconds_left"),
)
BACKUP_AGE = _gauge(
    "relay_backup_age_seconds",
    _GATEWAY,
    Merge.LATEST,
    "Age of the last backup; +Inf before the first daily one; 0 if Relay does not back up this database",
    trigger=Trigger(t.BackupsMeasured, "age_seconds"),
)
BACKUP_FAILING = _gauge(
    "relay_backup_failing",
    _GATEWAY,
    Merge.LATEST,
    "1 while daily backups fail, have vanished or were switched off by a restart, or WAL archiving fails, otherwise 0",
    trigger=Trigger(t.BackupsMeasured, "failing"),
)
REDUNDANCY_LOST = _gauge(
    "relay_redundancy_lost",
    _GATEWAY,
    Merge.LATEST,
    "1 while a quorum of 2 or more has no spare standby, otherwise 0",
    trigger=Trigger(t.RedundancyMeasured, "lost"),
)
GLOBAL_WAIT = _histogram(
    "relay_global_wait_seconds",
    _DISPATCHER,
    _WAIT,
    "Time spent waiting for a concurrency slot in a dispatcher process",
    trigger=Trigger(t.ConcurrencySlotAwaited, "seconds"),
)
RETRIES = _counter(
    "relay_retries_scheduled_total", _DISPATCHER, "Retries scheduled", trigger=Trigger(t.RetriesScheduled, "count")
)
BREAKER_OPEN = _reported_gauge(
    "relay_breaker_open", "1 while the endpoint's circuit breaker is open or half-open", *_per_consumer()
)
CUSTOMERS_ACTIVE = _reported_gauge("relay_customers_active", "Recently active customers of all organizations")
CUSTOMERS_FAILING = _reported_gauge("relay_customers_failing", "Recently active customers that have a failing endpoint")
WIDESPREAD_FAILURES = _reported_gauge(
    "relay_widespread_failures",
    (
        "Organizations in which at least half of the recently active customers, and at least three, are failing; 1 if "
        "that is true only of all organizations together"
    ),
)
LEASES_REAPED = _counter(
    "relay_leases_reaped_total",
    _DISPATCHER,
    "Deliveries requeued after their lease expired",
    trigger=Trigger(t.LeasesReaped, "count"),
)
LEASES_EXPIRED = _reported_gauge(
    "relay_leases_expired", "In-flight deliveries whose lease has expired and that have not been requeued yet"
)
LEASES_LOST = _counter(
    "relay_leases_lost_total",
    _DISPATCHER,
    "Attempt results that had no effect because the dispatcher no longer held the delivery's lease",
    trigger=Trigger(t.LeasesLost, "count"),
)
DEFAULT_PARTITION = _reported_gauge(
    "relay_attempt_default_partition_rows",
    "Attempts stored in the table's default partition instead of a daily partition; should be 0",
)
JOURNAL_DEFAULT_PARTITION = _reported_gauge(
    "relay_journal_default_partition_rows",
    (
        "Events stored in the journal's default partition instead of a daily partition; if this is not 0, check "
        "the gateways' clocks"
    ),
)
PARTITIONS_AHEAD = _reported_gauge(
    "relay_partitions_ahead",
    (
        "Number of consecutive future days whose partitions already exist; Relay creates them 14 days ahead and "
        "checks every minute"
    ),
    _enum_label("table", DayTable),
)
DAYS_DROPPED = _counter(
    "relay_partitions_dropped_total",
    _DISPATCHER,
    "Daily partitions dropped by retention",
    _enum_label("table", DayTable),
    trigger=Trigger(DaysDropped, "count"),
)
EVENTS_PRUNED = _counter(
    "relay_events_pruned_total",
    _DISPATCHER,
    "Events deleted by retention, with their receipts and deliveries",
    trigger=Trigger(EventsPruned, "count"),
)
RETENTION_OVERDUE = _gauge(
    "relay_retention_overdue_seconds",
    _DISPATCHER,
    Merge.LATEST,
    "Time span of the data whose deletion is overdue by more than a day, or by 10 minutes for payloads",
    _enum_label("table", (*DayTable, "payloads")),
)
LOOP_BLOCKED = _counter(
    "relay_loop_held_up_total",
    _DISPATCHER,
    "Iterations of a background loop that were skipped because of lock contention, a database outage or a failing job",
    _enum_label("loop", Loop),
    trigger=Trigger(t.LoopRetrying),
)
LOOP_SUCCESS = _gauge(
    "relay_loop_last_success_timestamp_seconds",
    _DISPATCHER,
    Merge.MAX,
    "Unix time of the loop's last success, or of its start if it has not succeeded yet; 0 if it is not running",
    _enum_label("loop", Loop),
)
BROKER_MODE = _gauge(
    "relay_broker_mode",
    _DISPATCHER,
    Merge.LATEST,
    "1 while the dispatcher uses the broker, 0 while it polls",
    trigger=Trigger(t.BrokerModeChanged, "active"),
)
BROKER_EMPTIED = _counter(
    "relay_broker_emptied_total",
    _DISPATCHER,
    "Number of times that this process detected data loss in the broker",
    trigger=Trigger(t.BrokerEmptied),
)
BROKER_ENTRIES_DROPPED = _counter(
    "relay_broker_entries_dropped_total",
    _DISPATCHER,
    "Invalid entries removed from the broker's stream",
    trigger=Trigger(t.BrokerEntriesDropped, "count"),
)
BROKER_UNKNOWN_DELIVERIES = _counter(
    "relay_broker_strangers_total",
    _DISPATCHER,
    "Sampled broker messages that refer to a delivery that does not exist in this database",
    trigger=Trigger(UnknownBrokerEntriesFound, "count"),
)
UNACCOUNTED = _reported_gauge(
    "relay_unaccounted_deliveries",
    "Deliveries that the last integrity check (relay admin verify) could not account for",
)
DLQ_DEPTH = _reported_gauge(
    "dlq_depth",
    "Dead letters by endpoint, excluding customers' endpoints and events that matched no endpoint",
    *_per_consumer(),
)
DLQ_INFLOW = Metric(
    "dlq_inflow_total",
    MetricType.COUNTER,
    (
        "Deliveries moved to the dead-letter queue, by reason; the consumer label is empty if the event matched "
        "no endpoint (no_route)"
    ),
    _BOTH,
    _per_consumer(
        _reason_label(reason for reason in DeadReason if reason not in (DeadReason.NO_ROUTE, DeadReason.ERASED))
    ),
    extra=(("", DeadReason.NO_ROUTE.value),),
)
CUSTOMER_DLQ_INFLOW = Metric(
    "relay_customer_dlq_inflow_total",
    MetricType.COUNTER,
    "Deliveries to customers' endpoints that were moved to the dead-letter queue; dlq_inflow_total omits them",
    _BOTH,
)
RECEIPTS_OPEN_AGE = _reported_gauge(
    "receipts_open_age_seconds",
    (
        "Age of the oldest receipt that is still waiting for a delivery to an active endpoint, not "
        "counting a planned wait; deliveries past their retry period or acknowledgment deadline are ignored"
    ),
    _enum_label("stat", ("max",)),
)
RECEIPTS_CLOSED = _counter(
    "receipts_closed_total",
    _BOTH,
    "Receipts closed, by outcome",
    _enum_label("outcome", ReceiptOutcome),
    trigger=Trigger(t.ReceiptsClosed, "count"),
)
RECEIPTS_REDRIVEN = _counter(
    "receipts_redriven_total",
    _BOTH,
    "Receipts re-driven, either on request or automatically by a dispatcher",
    trigger=Trigger(t.ReceiptsRedriven, "count"),
)
EMAILS_SENT = _counter(
    "relay_emails_sent_total",
    _DISPATCHER,
    "Notification emails that the mail server accepted",
    trigger=Trigger(t.EmailSent),
)
EMAILS_FAILED = _counter(
    "relay_emails_failed_total",
    _DISPATCHER,
    "Failed attempts to send a notification email",
    trigger=Trigger(t.EmailNotSent),
)
WORKERS_LOST = _counter("relay_workers_lost_total", _BOTH, "Workers that exited unexpectedly and were replaced")
LOG_LINES_DROPPED = _counter(
    "relay_log_lines_dropped_total",
    _BOTH,
    "Log lines dropped because the reader was too slow or the disk was full",
    trigger=Trigger(t.LogLinesDropped, "count"),
)
SPANS_DROPPED = _counter(
    "relay_spans_dropped_total",
    _BOTH,
    "Spans dropped because the collector was unavailable or too slow",
    trigger=Trigger(t.SpansDropped, "count"),
)

ALL_METRICS = tuple(value for value in globals().values() if isinstance(value, Metric))
"""Every metric above. The reference lists them in this order."""


def exported_by(process: Process) -> tuple[Metric, ...]:
    return tuple(metric for metric in ALL_METRICS if process in metric.processes)
