"""Telemetry events from maintenance loops, and the pacing of those loops."""

from __future__ import annotations

import math
from dataclasses import dataclass
from enum import StrEnum


class DayTable(StrEnum):
    """The tables that are partitioned by UTC day."""

    JOURNAL = "journal"
    ATTEMPTS = "delivery_attempts"


# Queue measurements, taken by the process that holds the reporting lock.


IDLE_TO_WORK_RATIO = 19.0
"""A polling loop waits this many times as long as its last poll took, so it spends at most a twentieth of the time
polling. Polls slow down when an old snapshot keeps dead rows from being vacuumed.
"""


def poll_delay(duration: float, *, interval: float, maximum: float, previous_duration: float = math.inf) -> float:
    """Return the seconds to wait after a poll: `interval` while polls are fast, and at most `maximum`.

    The shorter of the last two durations is used. Real slowness persists, whereas a single slow poll usually means that
    the process or database stalled, which leaves more work to do.
    """
    return min(max(interval, IDLE_TO_WORK_RATIO * min(duration, previous_duration)), maximum)


@dataclass(frozen=True, slots=True)
class QueueMeasured:
    """The queue's depth and age were measured.

    The ages are in seconds, and `oldest_pending_age` is NaN if nothing is pending. `leases_expired` counts in-flight
    deliveries that are waiting for the reaper. `dead_by_consumer` and `open_breakers` list only the affected endpoints.
    `unaccounted` comes from the last verification, and is None before the first. `days_ahead` is the number of future
    daily partitions per table.
    """

    pending: int
    in_flight: int
    dead: int
    oldest_pending_age: float
    oldest_open_receipt_age: float
    dead_by_consumer: tuple[tuple[str, int], ...]
    open_breakers: tuple[str, ...]
    default_partition_rows: int
    journal_default_partition_rows: int
    leases_expired: int = 0
    unaccounted: int | None = None
    days_ahead: tuple[tuple[DayTable, int], ...] = ()


@dataclass(frozen=True, slots=True)
class ReportingEnded:
    """Another process took over measuring the queue, so this one's measurements no longer apply."""


# Retention events.


@dataclass(frozen=True, slots=True)
class DaysDropped:
    """Retention dropped `count` daily partitions of a table."""

    table: DayTable
    count: int


@dataclass(frozen=True, slots=True)
class EventsPruned:
    """Retention deleted `count` events of one day and kept `kept` that are pending, dead-lettered or too recent."""

    day: str
    count: int
    kept: int


# Broker events.


@dataclass(frozen=True, slots=True)
class BrokerStrangersFound:
    """The broker announced deliveries that are not in this database.

    Another installation uses or used the same stream. Each then consumes the other's messages, which delays deliveries.
    """

    count: int
