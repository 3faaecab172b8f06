"""Measure the throughput and backlog of a set of tenants."""

from collections.abc import Mapping, Sequence
from dataclasses import astuple, dataclass
from datetime import datetime, timedelta
from operator import add
from uuid import UUID

import asyncpg
import msgspec

from relay.domain import ids
from relay.domain.delivery.backoff import PATIENT
from relay.domain.delivery.lifecycle import DeadReason
from relay.store.db.calls import Connection, on
from relay.store.maintenance.health import DeliveryDeadlines, OpenReceipt

MAX_CONSUMERS = 100
"""Maximum number of endpoints in each list in a `SignalsSnapshot`."""

MAX_COUNTED = 10_000
"""Delivery counts stop at this number to bound the cost of a read."""

ACCEPTED_SECONDS = 60.0
MAX_ACCEPTED = 2_000
"""The ingest rate is measured over the last `ACCEPTED_SECONDS`, using at most the latest `MAX_ACCEPTED` events."""

ACKED_SECONDS = 60.0
"""The period over which the acknowledgment rate is measured."""


@dataclass(frozen=True, slots=True)
class WorkloadEndpoint:
    """An endpoint's name (`consumer`) and id (`endpoint`), and its tenant."""

    consumer: str
    endpoint: UUID
    tenant: str
    tenant_name: str


@dataclass(frozen=True, slots=True)
class BlockedEndpoints:
    """The endpoints that are blocked for the same reason. `total` counts them, and `first` lists the first few."""

    total: int
    first: Sequence[WorkloadEndpoint]

    def __add__(self, other: BlockedEndpoints) -> BlockedEndpoints:
        return BlockedEndpoints(self.total + other.total, [*self.first, *other.first][:MAX_CONSUMERS])


_NONE_BLOCKED = BlockedEndpoints(0, [])


@dataclass(frozen=True, slots=True)
class EndpointQueueSummary:
    """The worst delivery lag, the blocked endpoints by reason (`gates`), and the open circuit breakers."""

    late_seconds: float
    gates: Mapping[str, BlockedEndpoints]
    open_breakers: int
    with_open_breaker: Sequence[WorkloadEndpoint]

    def __add__(self, other: EndpointQueueSummary) -> EndpointQueueSummary:
        return EndpointQueueSummary(
            late_seconds=max(self.late_seconds, other.late_seconds),
            gates={
                reason: self.gates.get(reason, _NONE_BLOCKED) + other.gates.get(reason, _NONE_BLOCKED)
                for reason in {**self.gates, **other.gates}
            },
            open_breakers=self.open_breakers + other.open_breakers,
            with_open_breaker=[*self.with_open_breaker, *other.with_open_breaker][:MAX_CONSUMERS],
        )


@dataclass(frozen=True, slots=True)
class QueueDepth:
    """Delivery counts, each capped at `MAX_COUNTED`."""

    pending: int
    in_flight: int
    dead: int
    scheduled: int = 0
    """It has a default because stored counts may lack it."""

    def __add__(self, other: QueueDepth) -> QueueDepth:
        sums = map(add, astuple(self), astuple(other), strict=True)
        return _capped_depth(*sums)


@dataclass(frozen=True, slots=True)
class Workload:
    """The throughput and backlog of some tenants. `new_dead_letters` covers the last 15 minutes."""

    at: datetime
    oldest_open: OpenReceipt | None
    new_dead_letters: Mapping[DeadReason, int]
    accepted_per_second: float
    acked_per_second: float
    depth: QueueDepth
    queues: EndpointQueueSummary

    @property
    def oldest_open_seconds(self) -> float:
        return 0.0 if self.oldest_open is None else max(self.oldest_open.age, 0.0)


@dataclass(frozen=True, slots=True)
class BusyTenants:
    """Some tenants' combined counts, and those of them that a measurement must query. The others would add nothing."""

    backlogged: Sequence[str] = ()
    """The tenants that may have a backlog, a failing endpoint or an open circuit breaker."""
    with_new_dead_letters: Sequence[str] = ()
    senders: Sequence[str] = ()
    """The tenants that may have an event from the last `ACCEPTED_SECONDS`."""
    acks: int = 0
    """The number of acknowledgments for all tenants in `ACKED_SECONDS`."""
    pending: int = 0
    in_flight: int = 0
    dead: int = 0


async def read_workload(connection: Connection, tenants: Sequence[str], deadlines: DeliveryDeadlines) -> Workload:
    """Measure a few tenants together."""
    acks = await on(connection).fetch_value("count_recent_acks", tenants)
    [(pending, in_flight, dead, scheduled)] = await on(connection).fetch("tenant_queue_depth", tenants, MAX_COUNTED)
    # The query ignores deliveries that are past their ack deadline or retry window. An endpoint's window may be the
    # default one or that of the `PATIENT` retry preset.
    oldest = await on(connection).fetch_one(
        "oldest_open", tenants, deadlines.retry_window_seconds, PATIENT.window_seconds, deadlines.ack_seconds
    )
    busy = BusyTenants(tenants, tenants, tenants, acks, pending, in_flight, dead)
    return await read_busy_workload(connection, busy, scheduled, OpenReceipt(*oldest) if oldest else None)


async def read_busy_workload(
    connection: Connection, busy: BusyTenants, scheduled: int, oldest: OpenReceipt | None, timeout: float | None = None
) -> Workload:
    """Measure the rest of the busy tenants' workload. `timeout` applies to each query."""
    now: datetime = await on(connection).fetch_value("read_transaction_time")
    first_id = ids.first_at(now - timedelta(seconds=ACCEPTED_SECONDS))  # IDs sort by time.
    [events] = await on(connection).fetch("count_recent_events", busy.senders, first_id, MAX_ACCEPTED, timeout=timeout)
    [queues] = await on(connection).fetch("endpoint_queue_summary", busy.backlogged, MAX_CONSUMERS, timeout=timeout)
    letters = await on(connection).fetch("count_new_dead_letters", busy.with_new_dead_letters, timeout=timeout)
    return Workload(
        at=now,
        oldest_open=oldest,
        new_dead_letters={DeadReason(row["reason"]): row["letters"] for row in letters},
        accepted_per_second=_accepted_per_second(events, now),
        acked_per_second=busy.acks / ACKED_SECONDS,
        depth=_capped_depth(busy.pending, busy.in_flight, busy.dead, scheduled),
        queues=_queue_summary(queues),
    )


def _capped_depth(*counts: int) -> QueueDepth:
    return QueueDepth(*(min(count, MAX_COUNTED) for count in counts))


def _queue_summary(row: asyncpg.Record) -> EndpointQueueSummary:
    # The query returns the open circuit breakers as if they were one more reason.
    by_reason = msgspec.json.decode(row["lists"], type=dict[str, BlockedEndpoints])
    breakers = by_reason.pop("open_breakers", _NONE_BLOCKED)
    return EndpointQueueSummary(row["late"], by_reason, breakers.total, breakers.first)


def _accepted_per_second(row: asyncpg.Record, now: datetime) -> float:
    if row["events"] < MAX_ACCEPTED:
        return float(row["events"]) / ACCEPTED_SECONDS
    # The count stopped at its limit, so divide by the time since the oldest event that it includes.
    elapsed_seconds = now.timestamp() - ids.unix_ms(row["first"]) / 1000
    # That time can be negative, because ids use the gateways' clocks, which may be ahead of the database's.
    return float(row["events"]) / max(elapsed_seconds, 0.1)
