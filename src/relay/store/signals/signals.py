"""Record and read the three health signals: commit latency, age of the oldest open receipt and new dead letters.

A dead letter is counted when it is created, and stays counted if it is re-driven later. The cost of a read grows with
the tenant's number of endpoints, not its number of deliveries. Daily rollups are in `signal_rollup`.
"""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass, replace
from datetime import datetime

from relay.domain.auth.tenants import TenantKind
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry import signals
from relay.domain.telemetry.signals import NormalRange, SignalVerdict, Thresholds
from relay.store.db.calls import Connection, on
from relay.store.db.database import Database
from relay.store.maintenance.health import DEFAULT_DEADLINES, PRESENT_SECONDS, DeliveryDeadlines, OpenReceipt
from relay.store.notices.summary import ProblemReader
from relay.store.queue.limited_backlogs import LimitedBacklog, read_limited_backlogs
from relay.store.signals.customer_totals import CustomerTotals, read_customer_totals
from relay.store.signals.workload import MAX_CONSUMERS, EndpointQueueSummary, QueueDepth, read_workload
from relay.store.stats.attempts import AttemptStatsStore
from relay.store.stats.customers import CustomerHealthReader

GATEWAY_SESSION = "relay gateway checks"
"""The `application_name` used to count gateway workers. Each worker has exactly one database session with this name."""

COMMIT_MINUTES = 5
"""Number of minutes over which the p99 commit latency is computed. The commit latency alert uses the same period."""

MAX_CONSUMERS_FROM_YESTERDAY = 20
"""Maximum number of additional endpoints that are listed because they had dead letters yesterday."""

AGGREGATION_BATCH_SIZE = 10_000


@dataclass(frozen=True, slots=True)
class Signal:
    """A signal's current value, normal range and thresholds (`marks`). The value and range are None when unknown."""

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
class SignalsSnapshot:
    """A tenant's three health signals, with its throughput, queue depth and the number of running processes.

    Durations are in seconds. Commit statistics cover all tenants, because they share the journal. `inflow` lists new
    dead letters by endpoint, and `more_inflow` counts the endpoints that it leaves out.

    `commit` is the p99 latency of `commits` recent commits. `oldest_open` is the age of `oldest_receipt`.
    """

    at: datetime
    commit: Signal
    commits: int
    oldest_open: Signal
    oldest_receipt: OpenReceipt | None
    inflow: Sequence[DeadLetterInflow]
    more_inflow: int
    accepted_per_second: float
    acked_per_second: float
    depth: QueueDepth
    queues: EndpointQueueSummary
    gateways: int
    dispatchers: int
    is_organization: bool
    customers: CustomerTotals | None
    limited_backlogs: Sequence[LimitedBacklog]
    """The backlogs that one of Relay's own limits causes. An organization's list always includes its customers'."""

    def including_customers(self) -> SignalsSnapshot:
        """Add the workload of an organization's customers. Their open receipts cause at most a warning."""
        if self.customers is None:
            return self
        theirs = self.customers.workload
        oldest, receipt = self.oldest_open, self.oldest_receipt
        their_age = theirs.oldest_open_seconds
        if their_age > (oldest.value or 0.0):
            their_verdict = signals.at_most_warning(oldest.marks.verdict(their_age))
            oldest = replace(oldest, value=their_age, verdict=signals.worst([oldest.verdict, their_verdict]))
            receipt = theirs.oldest_open
        return replace(
            self,
            oldest_open=oldest,
            oldest_receipt=receipt,
            accepted_per_second=self.accepted_per_second + theirs.accepted_per_second,
            acked_per_second=self.acked_per_second + theirs.acked_per_second,
            depth=self.depth + theirs.depth,
            queues=self.queues + theirs.queues,
        )


class SignalStore:
    """Storage for the health signals and related statistics. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database, deadlines: DeliveryDeadlines = DEFAULT_DEADLINES) -> None:
        self._database = database
        self._deadlines = deadlines
        self.attempts = AttemptStatsStore(database)
        self.problems = ProblemReader(database)
        self.checked_problems = ProblemReader(database, checks_channels=True)
        self.customers = CustomerHealthReader(database)

    async def read(self, tenant: str) -> SignalsSnapshot:
        async with self._database.connection() as connection:
            processes = await on(connection).fetch_one("count_running_processes", GATEWAY_SESSION, PRESENT_SECONDS)
            assert processes is not None, "expected one row, got none"
            commit, commits = await _commit_latency(connection)
            workload = await read_workload(connection, [tenant], self._deadlines)
            oldest = await _oldest_open(connection, tenant, workload.oldest_open_seconds)
            inflow, more = await _inflow(connection, tenant)
            kind = await on(connection).fetch_value("read_tenant_kind", tenant)
            customers = None
            if kind == TenantKind.ORGANIZATION:
                customers = await read_customer_totals(connection, tenant, self._deadlines)
            elif kind == TenantKind.CUSTOMER:
                oldest = replace(oldest, verdict=signals.at_most_warning(oldest.verdict))
                inflow = [replace(entry, verdict=signals.at_most_warning(entry.verdict)) for entry in inflow]
            return SignalsSnapshot(
                at=processes["now"],
                commit=commit,
                commits=commits,
                oldest_open=oldest,
                oldest_receipt=workload.oldest_open,
                inflow=inflow,
                more_inflow=more,
                accepted_per_second=workload.accepted_per_second,
                acked_per_second=workload.acked_per_second,
                depth=workload.depth,
                queues=workload.queues,
                is_organization=kind == TenantKind.ORGANIZATION,
                customers=customers,
                limited_backlogs=await read_limited_backlogs(connection, tenant),
                gateways=processes["gateways"],
                dispatchers=processes["dispatchers"],
            )

    async def add_commits(self, counts: Sequence[int]) -> None:
        """Add a histogram of commit latencies to the current minute."""
        await self._database.execute("add_commits", sum(counts), counts)

    async def add_acks(self, acks: Mapping[str, int]) -> None:
        """Record a number of acks for each tenant."""
        await self._database.execute("add_acks", list(acks), list(acks.values()))

    async def aggregate_dead_letters(self) -> int:
        """Aggregate a batch of newly recorded dead letters by minute, and return the number of rows processed."""
        added: int = await self._database.fetch_value("aggregate_dead_letters", AGGREGATION_BATCH_SIZE)
        return added


async def delete_tenant_signals(connection: Connection, tenant: str) -> None:
    await on(connection).execute("delete_tenant_signals", tenant)


async def _oldest_open(connection: Connection, tenant: str, age: float) -> Signal:
    days = await on(connection).fetch("oldest_open_baseline", tenant, signals.BASELINE_DAYS, *signals.DAILY_QUANTILES)
    marks = signals.OPEN_SECONDS
    return Signal(age, signals.normal_range([tuple(day) for day in days]), marks, marks.verdict(age))


async def _commit_latency(connection: Connection) -> tuple[Signal, int]:
    """Return the signal for the p99 commit latency, and the number of commits that it covers."""
    rows = await on(connection).fetch("recent_commits", COMMIT_MINUTES)
    days = await on(connection).fetch("commit_baseline", signals.BASELINE_DAYS)
    p99 = signals.percentile(signals.merge_histograms(row["counts"] for row in rows), 0.99)
    marks = signals.COMMIT_SECONDS
    normal = signals.normal_range([tuple(day) for day in days])
    return Signal(p99, normal, marks, marks.verdict(p99)), sum(row["commits"] for row in rows)


async def _inflow(connection: Connection, tenant: str) -> tuple[list[DeadLetterInflow], int]:
    """Return each endpoint's recent dead-letter counts, and the number of endpoints left out to keep the list short.

    The order is: unrouted events, the endpoints with the most dead letters, and some that had dead letters yesterday.
    """
    recent: dict[str, dict[DeadReason, int]] = {}  # The counts by endpoint name and reason.
    for row in await on(connection).fetch("recent_dead_letters", tenant):
        recent.setdefault(row["consumer"], {})[DeadReason(row["reason"])] = row["letters"]
    # Unrouted events have an empty name.
    ranked = sorted(recent, key=lambda name: (name != "", -sum(recent[name].values()), name))
    names = ranked[:MAX_CONSUMERS]
    from_yesterday = await on(connection).fetch("top_dead_letter_endpoints", tenant, MAX_CONSUMERS_FROM_YESTERDAY)
    names += [row["consumer"] for row in from_yesterday if row["consumer"] not in recent]

    baselines = await on(connection).fetch("dead_letter_baseline", tenant, signals.BASELINE_DAYS, names)
    daily_ranges = {row["consumer"]: list(zip(row["lows"], row["highs"], strict=True)) for row in baselines}
    day_counts = await on(connection).fetch("days_counted", tenant, names)
    days_of_data = {row["consumer"]: min(row["days"], signals.BASELINE_DAYS) for row in day_counts}
    inflow = [
        _consumer_inflow(name, recent.get(name, {}), daily_ranges.get(name, []), days_of_data.get(name, 0))
        for name in names
    ]
    return inflow, max(len(recent) - MAX_CONSUMERS, 0)


def _consumer_inflow(
    consumer: str, reasons: Mapping[DeadReason, int], past: Sequence[tuple[float, float]], days: int
) -> DeadLetterInflow:
    """Summarize an endpoint's recent dead letters, with the range that is normal for it based on earlier days.

    `past` holds a (low, high) pair for each day that had dead letters. The rest of the `days` days count as zero.
    """
    letters = sum(reasons.values())
    quiet_days = [(0.0, 0.0)] * (days - len(past))
    normal = signals.normal_range([*past, *quiet_days])
    return DeadLetterInflow(consumer, letters, reasons, normal, signals.dead_letter_verdict(letters, reasons))
