"""Telemetry events from maintenance loops, and the pacing of those loops."""

import math
from dataclasses import field
from enum import StrEnum

from relay.domain.telemetry.declaration import DEBUG, INFO, WARNING, TelemetryEvent, telemetry_event


class DayTable(StrEnum):
    """The tables that are partitioned by UTC day."""

    JOURNAL = "journal"
    ATTEMPTS = "delivery_attempts"


IDLE_TO_WORK_RATIO = 19.0
"""Ratio of a polling loop's wait time to the duration of its last poll.

A ratio of 19 limits polling to 5% of the time. This matters when polls become slow, as they do when an old database
snapshot prevents dead rows from being vacuumed.
"""


def poll_delay(duration: float, *, interval: float, maximum: float, previous_duration: float = math.inf) -> float:
    """Return the seconds to wait after a poll. The wait grows from `interval` to `maximum` as polls get slower.

    `duration` and `previous_duration` are the seconds that this poll and the previous one took.
    """
    # Use the shorter of the two durations, so that a single slow poll does not lengthen the wait. One slow poll usually
    # means that the process or database stalled briefly and now has work to catch up on.
    return min(max(interval, IDLE_TO_WORK_RATIO * min(duration, previous_duration)), maximum)


# Queue measurements, taken by the process that holds the reporting lock.


@telemetry_event(DEBUG)
class QueueMeasured(TelemetryEvent):
    """The queue's depth and age were measured."""

    pending: int
    in_flight: int
    dead: int
    # Both ages are in seconds. `oldest_pending_age` is NaN if nothing is pending.
    oldest_pending_age: float
    oldest_open_receipt_age: float
    # The number of dead letters per endpoint. Endpoints without dead letters are omitted.
    dead_by_consumer: tuple[tuple[str, int], ...]
    # The names of the endpoints whose circuit breaker is not closed.
    open_breakers: tuple[str, ...]
    # Rows that landed in a table's default partition instead of a daily one.
    default_partition_rows: int
    journal_default_partition_rows: int
    # In-flight deliveries whose lease has expired and that have not been requeued yet.
    leases_expired: int = 0
    # Deliveries that the last integrity check could not account for. None if no check has run.
    unaccounted: int | None = None
    # The number of future daily partitions per table.
    days_ahead: tuple[tuple[DayTable, int], ...] = ()
    # `relay.domain.telemetry.customers` defines these three.
    active_customers: int = 0
    failing_customers: int = 0
    widespread_failures: int = 0
    # Deliveries whose planned wait has not ended. `pending` omits them.
    scheduled: int = 0


@telemetry_event(INFO)
class ReportingEnded(TelemetryEvent):
    """Another process took over measuring the queue, so this process's measurements are out of date."""


class BacklogLimit(StrEnum):
    """A limit that can cause a backlog. `dispatcher_capacity` is a worker's slots, or a tenant's share of them."""

    RATE_LIMIT = "rate_limit"
    ENDPOINT_CONCURRENCY = "endpoint_concurrency"
    DISPATCHER_CAPACITY = "dispatcher_capacity"


@telemetry_event(WARNING)
class BacklogLimited(TelemetryEvent):
    """One of Relay's own limits is causing an endpoint's backlog. `command` raises the limit from its current `value`.

    `drain_seconds` assumes that no more events arrive. `suggested_options` are the endpoint options that `command`
    sets. There are none if it changes a setting of the dispatcher.
    """

    consumer: str
    endpoint_id: str
    tenant: str
    limit: BacklogLimit
    value: float
    backlog: int
    drain_seconds: int
    command: str
    suggested_options: dict[str, int | bool] = field(default_factory=dict)


# Retention events.


@telemetry_event(INFO)
class DaysDropped(TelemetryEvent):
    """`count` daily partitions of a table were dropped because their retention period ended."""

    table: DayTable
    count: int


@telemetry_event(INFO)
class EventsPruned(TelemetryEvent):
    """Retention deleted `count` of the events that were received on `day`.

    `kept` is the number of that day's events that remain because they are pending, dead-lettered or too recent.
    """

    day: str
    count: int
    kept: int


@telemetry_event(DEBUG)
class RetentionMeasured(TelemetryEvent):
    """The days of events, attempts and payloads whose deletion is overdue were counted."""

    event_days: int
    attempt_days: int
    payload_days: float = 0


# Broker events.


@telemetry_event(WARNING, log_name="broker_strangers_found")
class UnknownBrokerEntriesFound(TelemetryEvent):
    """The broker's stream contained deliveries that are not in this database.

    This means that another Relay installation uses or used the same stream. Installations that share a stream consume
    each other's messages, which delays deliveries.
    """

    count: int
