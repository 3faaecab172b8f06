"""Record and read the three health signals: commit latency, age of the oldest open receipt and new dead letters.

A dead letter is counted when it is created, and stays counted if it is re-driven later. The cost of a read grows with
the tenant's number of endpoints, not its number of deliveries. Daily rollups are in `signal_rollup`.
"""

from __future__ import annotations

import json
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from uuid import UUID

from relay.domain import ids
from relay.domain.delivery.backoff import PATIENT
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import NormalRange, SignalVerdict, Thresholds
from relay.store.db import statements
from relay.store.db.database import Connection, Database
from relay.store.maintenance.health import DEFAULT_DEADLINES, PRESENT_SECONDS, DeliveryDeadlines
from relay.store.stats.attempts import AttemptStatsStore
from relay.store.stats.customers import CustomerHealthReader

GATEWAY_SESSION = "relay gateway checks"
"""The `application_name` used to count gateway workers. Each worker has exactly one database session with this name."""

COMMIT_MINUTES = 5
"""Number of minutes over which the p99 commit latency is computed. The commit latency alert uses the same period."""

MAX_CONSUMERS = 100
"""Maximum number of endpoints in each list in a `SignalsSnapshot`."""

MAX_CONSUMERS_FROM_YESTERDAY = 20
"""Maximum number of additional endpoints that are listed because they had dead letters yesterday."""

MAX_COUNTED = 10_000
"""Delivery counts stop at this number to bound the cost of a read."""

ACCEPTED_SECONDS = 60.0
MAX_ACCEPTED = 2_000
"""The ingest rate is measured over the last `ACCEPTED_SECONDS`, using at most the latest `MAX_ACCEPTED` events."""

ACKED_SECONDS = 60.0

AGGREGATION_BATCH_SIZE = 10_000


@dataclass(frozen=True, slots=True)
class Signal:
    """A signal's current value, normal range and thresholds. The value and the range are None when unknown."""

    value: float | None
    normal: NormalRange | None
    marks: Thresholds
    verdict: SignalVerdict


@dataclass(frozen=True, slots=True)
class DeadLetterInflow:
    """An endpoint's dead letters in the last 15 minutes, by reason. `consumer` is empty for unrouted events."""

    consumer: str
    letters: int
    reasons: Mapping[DeadReason, int]
    normal: NormalRange | None
    verdict: SignalVerdict


@dataclass(frozen=True, slots=True)
class EndpointRef:
    """An endpoint's name and id."""

    consumer: str
    endpoint: UUID


@dataclass(frozen=True, slots=True)
class BlockedEndpoints:
    """The endpoints that are blocked for the same reason. `total` counts them, and `first` lists the first few."""

    total: int
    first: Sequence[EndpointRef]


@dataclass(frozen=True, slots=True)
class EndpointQueueSummary:
    """A tenant's worst delivery lag, its blocked endpoints by reason (`gates`), and its open circuit breakers."""

    late_seconds: float
    gates: Mapping[str, BlockedEndpoints]
    open_breakers: int
    with_open_breaker: Sequence[EndpointRef]


@dataclass(frozen=True, slots=True)
class QueueDepth:
    """Delivery counts, each capped at `MAX_COUNTED`."""

    pending: int
    in_flight: int
    dead: int


@dataclass(frozen=True, slots=True)
class SignalsSnapshot:
    """A tenant's three health signals, with its throughput, queue depth and the number of running processes.

    Durations are in seconds. Commit statistics cover all tenants, because they share the journal.
    """

    at: datetime
    commit: Signal
    commits: int
    oldest_open: Signal
    oldest_receipt: UUID | None
    inflow: Sequence[DeadLetterInflow]
    more_inflow: int
    accepted_per_second: float
    acked_per_second: float
    depth: QueueDepth
    queues: EndpointQueueSummary
    gateways: int
    dispatchers: int


class SignalStore:
    """Storage for the health signals and related statistics. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, deadlines: DeliveryDeadlines = DEFAULT_DEADLINES) -> None:
        self._database = database
        self._deadlines = deadlines
        self.attempts = AttemptStatsStore(database)
        self.customers = CustomerHealthReader(database)

    async def read(self, tenant: str) -> SignalsSnapshot:
        async with self._database.connection() as connection:
            processes = await connection.fetchrow(
                statements.text("count_running_processes"), GATEWAY_SESSION, PRESENT_SECONDS
            )
            assert processes is not None, "expected one row, got none"
            commit, commits = await _commit(connection)
            oldest, receipt = await self._oldest_open(connection, tenant)
            inflow, more = await _inflow(connection, tenant)
            if await connection.fetchval(statements.text("is_customer"), tenant):
                oldest = replace(oldest, verdict=signals.at_most_warning(oldest.verdict))
                inflow = [replace(each, verdict=signals.at_most_warning(each.verdict)) for each in inflow]
            return SignalsSnapshot(
                at=processes["now"],
                commit=commit,
                commits=commits,
                oldest_open=oldest,
                oldest_receipt=receipt,
                inflow=inflow,
                more_inflow=more,
                accepted_per_second=await _accepted(connection, tenant, processes["now"]),
                acked_per_second=await connection.fetchval(statements.text("count_recent_acks"), tenant)
                / ACKED_SECONDS,
                depth=await _depth(connection, tenant),
                queues=await _queue_summary(connection, tenant),
                gateways=processes["gateways"],
                dispatchers=processes["dispatchers"],
            )

    async def add_commits(self, counts: Sequence[int]) -> None:
        """Add a histogram of commit latencies to the current minute."""
        async with self._database.connection() as connection:
            await connection.execute(statements.text("add_commits"), sum(counts), counts)

    async def add_acks(self, acks: Mapping[str, int]) -> None:
        async with self._database.connection() as connection:
            await connection.execute(statements.text("add_acks"), list(acks), list(acks.values()))

    async def aggregate_dead_letters(self) -> int:
        """Aggregate a batch of newly recorded dead letters by minute, and return the number of rows processed."""
        async with self._database.connection() as connection:
            added: int = await connection.fetchval(statements.text("aggregate_dead_letters"), AGGREGATION_BATCH_SIZE)
        return added

    async def _oldest_open(self, connection: Connection, tenant: str) -> tuple[Signal, UUID | None]:
        deadlines = self._deadlines
        row = await connection.fetchrow(
            statements.text("oldest_open"),
            tenant,
            deadlines.retry_window_seconds,
            PATIENT.window_seconds,
            deadlines.ack_seconds,
        )
        days = await connection.fetch(
            statements.text("oldest_open_baseline"), tenant, signals.BASELINE_DAYS, *signals.DAILY_QUANTILES
        )
        age = 0.0 if row is None else max(row["age"], 0.0)
        marks = signals.OPEN_SECONDS
        found = Signal(age, signals.normal_range([tuple(day) for day in days]), marks, marks.verdict(age))
        return found, None if row is None else row["receipt_id"]


async def delete_tenant_signals(connection: Connection, tenant: str) -> None:
    await connection.execute(statements.text("delete_tenant_signals"), tenant)


async def _depth(connection: Connection, tenant: str) -> QueueDepth:
    row = await connection.fetchrow(statements.text("tenant_queue_depth"), tenant, MAX_COUNTED)
    assert row is not None, "expected one row, got none"
    pending, in_flight, dead = (min(row[name], MAX_COUNTED) for name in ("pending", "in_flight", "dead"))
    return QueueDepth(pending, in_flight, dead)


async def _commit(connection: Connection) -> tuple[Signal, int]:
    rows = await connection.fetch(statements.text("recent_commits"), COMMIT_MINUTES)
    days = await connection.fetch(statements.text("commit_baseline"), signals.BASELINE_DAYS)
    p99 = signals.percentile(signals.merge_histograms(row["counts"] for row in rows), 0.99)
    marks = signals.COMMIT_SECONDS
    normal = signals.normal_range([tuple(day) for day in days])
    return Signal(p99, normal, marks, marks.verdict(p99)), sum(row["commits"] for row in rows)


async def _inflow(connection: Connection, tenant: str) -> tuple[list[DeadLetterInflow], int]:
    """Return each endpoint's recent dead-letter counts, and the number of endpoints left out to keep the list short.

    Endpoints with the most dead letters come first, followed by some that had dead letters yesterday.
    """
    found: dict[str, dict[DeadReason, int]] = {}
    for row in await connection.fetch(statements.text("recent_dead_letters"), tenant):
        found.setdefault(row["consumer"], {})[DeadReason(row["reason"])] = row["letters"]
    named = sorted(found, key=lambda each: (each != "", -sum(found[each].values()), each))[:MAX_CONSUMERS]
    others = await connection.fetch(statements.text("top_dead_letter_endpoints"), tenant, MAX_CONSUMERS_FROM_YESTERDAY)
    named += [row["consumer"] for row in others if row["consumer"] not in found]
    rows = await connection.fetch(statements.text("dead_letter_baseline"), tenant, signals.BASELINE_DAYS, named)
    past = {row["consumer"]: list(zip(row["lows"], row["highs"], strict=True)) for row in rows}
    known = await connection.fetch(statements.text("days_counted"), tenant, named)
    days = {row["consumer"]: min(row["days"], signals.BASELINE_DAYS) for row in known}
    inflow = [_consumer_inflow(each, found.get(each, {}), past.get(each, []), days.get(each, 0)) for each in named]
    return inflow, max(len(found) - MAX_CONSUMERS, 0)


async def _queue_summary(connection: Connection, tenant: str) -> EndpointQueueSummary:
    row = await connection.fetchrow(statements.text("endpoint_queue_summary"), tenant, MAX_CONSUMERS)
    assert row is not None, "expected one row, got none"
    gates = {
        limit: BlockedEndpoints(total, _endpoint_refs(first))
        for limit, (total, first) in json.loads(row["blocked"] or "{}").items()
    }
    return EndpointQueueSummary(
        row["late"] or 0.0, gates, row["open_breakers"], _endpoint_refs(json.loads(row["breakers"] or "[]"))
    )


def _endpoint_refs(pairs: Sequence[tuple[str, str]]) -> list[EndpointRef]:
    return [EndpointRef(consumer, UUID(endpoint)) for consumer, endpoint in pairs]


def _consumer_inflow(
    consumer: str, reasons: Mapping[DeadReason, int], past: Sequence[tuple[float, float]], days: int
) -> DeadLetterInflow:
    """Summarize an endpoint's recent dead letters, with the range that is normal for it based on earlier days.

    `past` holds one (low, high) pair per day. It is padded with zeros to cover `days` days.
    """
    letters = sum(reasons.values())
    normal = signals.normal_range([*past, *([(0.0, 0.0)] * (days - len(past)))])
    return DeadLetterInflow(consumer, letters, reasons, normal, signals.dead_letter_verdict(letters, reasons))


async def _accepted(connection: Connection, tenant: str, now: datetime) -> float:
    since = ids.first_at(now - timedelta(seconds=ACCEPTED_SECONDS))
    row = await connection.fetchrow(statements.text("count_recent_events"), tenant, since, MAX_ACCEPTED)
    assert row is not None, "expected one row, got none"
    if row["events"] < MAX_ACCEPTED:
        return float(row["events"]) / ACCEPTED_SECONDS
    # Ids use the gateways' clocks, which may be ahead of the database's.
    return float(row["events"]) / max(now.timestamp() - ids.unix_ms(row["first"]) / 1000, 0.1)
