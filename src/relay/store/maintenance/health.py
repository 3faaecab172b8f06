"""Record heartbeats, check database health, measure the queue and create partitions.

At most one process at a time holds the reporting lock and measures the queue.
"""

import asyncio
import math
import sys
from collections.abc import AsyncIterator, Mapping
from contextlib import asynccontextmanager
from dataclasses import dataclass
from datetime import datetime, timedelta
from uuid import UUID

import asyncpg
import msgspec

from relay.domain.delivery.backoff import DEFAULT, PATIENT
from relay.domain.telemetry.customers import CustomerActivity
from relay.domain.telemetry.maintenance import DayTable, QueueMeasured
from relay.store.db.calls import Connection, Queryable, on
from relay.store.db.database import Database, discard_connection, set_lock_timeout
from relay.store.db.errors import CannotWrite, StoreBusy, StoreUnavailable
from relay.store.queue.scans import FIRST_ENDPOINT
from relay.store.replication.commit_settings import CommitSettings
from relay.store.stats.activity import read_installation_activity

DISPATCHER = "dispatcher"
GATEWAY = "gateway"

_REPORTING_LOCK = 0x52454C42

REPORTING_INTERVAL_SECONDS = 15.0

MEASUREMENT_TIMEOUT_SECONDS = 30.0
"""Timeout for each query that measures the queue. It overrides the pool's timeout because counting a large queue is
slow.
"""

REPORTER_IDLE_TIMEOUT_SECONDS = REPORTING_INTERVAL_SECONDS + MEASUREMENT_TIMEOUT_SECONDS + 5.0
"""Idle timeout of the database session that holds the lock for reporting queue metrics.

It exceeds one reporting interval plus one query timeout, so the lock cannot pass to a second process while the first is
still reporting.
"""

PRESENT_SECONDS = 30.0
"""A process counts as running if its last heartbeat is this recent. This is twice the longest heartbeat interval."""

HEARTBEAT_RETENTION_SECONDS = 3600.0
_HEARTBEAT_PRUNING_INTERVAL = timedelta(minutes=1)


@dataclass(frozen=True, slots=True)
class ConnectionsAllowed:
    """The lowest applicable connection limit and its name."""

    connections: int
    limit: str


@dataclass(frozen=True, slots=True)
class WalStats:
    """The total WAL bytes and write transactions of a server."""

    bytes: int
    transactions: int


@dataclass(frozen=True, slots=True)
class DeliveryDeadlines:
    """How long a delivery may be retried by default, and how long it may wait for an explicit ack, in seconds.

    Deliveries past these deadlines are ignored when computing the age of the oldest open receipt.
    """

    retry_window_seconds: float = DEFAULT.window_seconds
    ack_seconds: float = 300.0


DEFAULT_DEADLINES = DeliveryDeadlines()

PROBE_KILOBYTES = 1000
"""Amount of test data written to detect a full disk. It exceeds what PostgreSQL allocates at once to extend a table."""

SMALL_PROBE_KILOBYTES = 100
"""Enough to exceed the smallest `work_mem`, and so reach the disk."""

SCHEDULED_PER_MEASUREMENT, MAX_SKIPPED_COUNTS = 6_000, 20
"""Counting many scheduled deliveries is slow, so later measurements reuse the count.

For every `SCHEDULED_PER_MEASUREMENT` deliveries counted, one more measurement reuses it, up to `MAX_SKIPPED_COUNTS`.
"""

LAG_SCAN_SIZE = 20_000
"""Number of endpoints whose delivery lag is measured in one query. Such a query takes about 200 ms on the server."""


@dataclass(frozen=True, slots=True)
class LagSample:
    """The worst delivery lag in a range of endpoints.

    `late` is the lag in seconds, which is negative if nothing is due yet. It is None if no endpoint can be late, as
    when all are paused. `resume_after` is the cursor for the next range, or None after the last endpoint.
    """

    late: float | None
    resume_after: UUID | None


@dataclass(frozen=True, slots=True)
class OpenReceipt:
    """An open receipt and its age in seconds."""

    age: float
    id: UUID
    tenant: str


class QueueReporter:
    """Measures the delivery queue for metrics, using the connection that holds the lock for reporting them."""

    def __init__(
        self,
        connection: Connection,
        lag_scan_size: int = LAG_SCAN_SIZE,
        measuring_seconds: float = MEASUREMENT_TIMEOUT_SECONDS,
    ) -> None:
        self.connection = connection
        self._measuring_seconds = measuring_seconds
        self._lag_scan_size = lag_scan_size
        self._lost = asyncio.Event()
        self._oldest_open_ages: dict[str, float] = {}
        self._counts_to_skip = 0
        self.scheduled: Mapping[str | None, int] = {}
        """The number of scheduled deliveries of each organization's customers. None is the key of all other tenants."""
        self.oldest_open: Mapping[str | None, OpenReceipt] = {}
        """The oldest open receipt at the last measurement, with the same keys as `scheduled`."""
        self.activity: Mapping[str, CustomerActivity] = {}
        """The activity of each organization's customers, as of the last measurement."""
        self.backlog = 0
        """The pending deliveries at the last measurement, or 0 if none can be sent, as when all are paused."""
        connection.add_termination_listener(lambda _: self._lost.set())

    async def lost(self) -> None:
        """Wait until the database session ends, which releases the lock for reporting queue metrics."""
        await self._lost.wait()

    async def measure(self, deadlines: DeliveryDeadlines = DEFAULT_DEADLINES) -> QueueMeasured:
        """Return the queue metrics, including delivery counts, delivery lag and open circuit breakers."""
        connection, timeout = self.connection, self._measuring_seconds
        row = await on(connection).fetch_one(
            "measure_queue",
            deadlines.retry_window_seconds,
            PATIENT.window_seconds,
            deadlines.ack_seconds,
            timeout=timeout,
        )
        assert row is not None, "expected one row, got none"
        lag = await _max_lag(connection, self._lag_scan_size, timeout) if row["pending"] else None
        dead = await on(connection).fetch("dead_by_consumer", timeout=timeout) if row["dead"] else []
        breakers = await on(connection).fetch("open_breakers", timeout=timeout)
        customers = await read_installation_activity(connection, timeout)
        self.activity = customers.organizations
        can_send = row["in_flight"] or lag is not None
        self.backlog = row["pending"] if can_send else 0
        receipts = msgspec.json.decode(row["oldest_open"] or "[]", type=list[tuple[str | None, OpenReceipt]])
        self._oldest_open_ages = {receipt.tenant: max(receipt.age, 0.0) for _, receipt in receipts}
        self.oldest_open = dict(receipts)  # Each organization's oldest receipt comes last, and replaces the others.
        non_customer_ages = [receipt.age for organization, receipt in receipts if organization is None]
        return QueueMeasured(
            pending=row["pending"],
            scheduled=await self._count_scheduled(),
            in_flight=row["in_flight"],
            leases_expired=row["leases_expired"],
            dead=row["dead"],
            # The lag is zero if every endpoint with a backlog is paused, disabled or removed.
            oldest_pending_age=max(lag or 0.0, 0.0) if row["pending"] else math.nan,
            oldest_open_receipt_age=max([0.0, *non_customer_ages]),
            dead_by_consumer=tuple((count[0], count[1]) for count in dead),
            open_breakers=tuple(dict.fromkeys(breaker["name"] for breaker in breakers)),
            default_partition_rows=row["default_partition_rows"],
            journal_default_partition_rows=row["journal_default_partition_rows"],
            days_ahead=(
                (DayTable.JOURNAL, row["journal_days_ahead"]),
                (DayTable.ATTEMPTS, row["attempt_days_ahead"]),
            ),
            unaccounted=row["unaccounted"],
            active_customers=customers.total.active,
            failing_customers=customers.total.failing,
            widespread_failures=customers.widespread_failures,
        )

    async def _count_scheduled(self) -> int:
        if self._counts_to_skip:
            self._counts_to_skip -= 1
        else:
            rows = await on(self.connection).fetch("count_scheduled", timeout=self._measuring_seconds)
            self.scheduled = {row["organization"]: row["scheduled"] for row in rows}
            self._counts_to_skip = min(sum(self.scheduled.values()) // SCHEDULED_PER_MEASUREMENT, MAX_SKIPPED_COUNTS)
        return sum(self.scheduled.values())

    async def save_oldest_open(self) -> None:
        """Store the age of each tenant's oldest open receipt, as of the last measurement."""
        oldest = self._oldest_open_ages
        await on(self.connection).execute(
            "save_oldest_open", list(oldest), list(oldest.values()), timeout=self._measuring_seconds
        )


@dataclass(frozen=True, slots=True)
class Heartbeat:
    """A process and the seconds since its last heartbeat."""

    process: UUID
    kind: str
    seconds: float

    @property
    def is_present(self) -> bool:
        return self.seconds < PRESENT_SECONDS


class HealthStore:
    """Heartbeats, health checks and statistics."""

    def __init__(
        self,
        database: Database,
        *,
        lag_scan_size: int = LAG_SCAN_SIZE,
        silent_seconds: float = REPORTER_IDLE_TIMEOUT_SECONDS,
        measuring_seconds: float = MEASUREMENT_TIMEOUT_SECONDS,
    ) -> None:
        self._database = database
        self._lag_scan_size = lag_scan_size
        self._pruned_at: datetime | None = None
        self._idle_timeout_seconds = silent_seconds
        self._measuring_seconds = measuring_seconds

    async def check_writable(self, kilobytes: int = PROBE_KILOBYTES) -> None:
        """Check that the database can write to disk, leaving no data behind.

        Raise `CannotWrite` or `StoreUnavailable` if it cannot.
        """
        try:
            async with self._database.transaction() as connection:
                # With so little memory, the probe's sort has to write a temporary file.
                await connection.execute("set local work_mem = '64kB'")
                row = await on(connection).fetch_one("probe_writes", kilobytes)
        except StoreUnavailable as error:
            if not isinstance(error.__cause__, asyncpg.ConfigurationLimitExceededError):
                raise
            return  # The probe hit `temp_file_limit`, which does not indicate a full disk.
        assert row is not None, "expected one row, got none"
        if row["read_only"]:
            raise CannotWrite("the database cannot write: it is read-only or a standby")

    async def connections_allowed(self) -> ConnectionsAllowed:
        """Return the lowest of the server, database and role connection limits."""
        (row,) = await self._database.fetch("connections_allowed")
        limits = [
            ConnectionsAllowed(row["server"], "max_connections (minus reserved connections)"),
            ConnectionsAllowed(_limit_or_max(row["database"]), "connection limit of the database"),
            ConnectionsAllowed(_limit_or_max(row["role"]), "connection limit of the role"),
        ]
        return min(limits, key=lambda limit: limit.connections)

    async def identity(self) -> tuple[int, int]:
        """Return the running server's start time in microseconds, and the database's OID."""
        (row,) = await self._database.fetch("read_identity")
        return row["server"], row["database"]

    async def commit_settings(self) -> CommitSettings:
        (settings,) = await self._database.fetch("read_commit_settings", into=CommitSettings)
        return settings

    async def wal_stats(self) -> WalStats:
        (stats,) = await self._database.fetch("read_wal_stats", into=WalStats)
        return stats

    async def record_heartbeat(self, process: UUID, kind: str) -> datetime:
        """Record a heartbeat and return the database's current time."""
        async with self._database.connection() as connection:
            current_time: datetime = await on(connection).fetch_value("report_heartbeat", process, kind)
            if self._pruned_at is None or current_time - self._pruned_at >= _HEARTBEAT_PRUNING_INTERVAL:
                await on(connection).execute("prune_heartbeats", HEARTBEAT_RETENTION_SECONDS)
                self._pruned_at = current_time
        return current_time

    async def present(self, kind: str) -> int:
        """Count the processes of this kind with a recent heartbeat."""
        count: int = await self._database.fetch_value("count_recent_heartbeats", kind, PRESENT_SECONDS)
        return count

    async def heartbeats(self) -> tuple[Heartbeat, ...]:
        """Return the processes that sent a heartbeat in the last hour."""
        return tuple(await self._database.fetch("list_heartbeats", into=Heartbeat))

    async def current_time(self) -> datetime:
        current_time: datetime = await self._database.fetch_value("read_clock")
        return current_time

    async def seconds_since(self, kind: str) -> float | None:
        """Return the seconds since the last heartbeat of this kind, or None if there is none."""
        seconds: float | None = await self._database.fetch_value("last_heartbeat", kind)
        return seconds

    async def sample_lag(self, after: UUID = FIRST_ENDPOINT) -> LagSample:
        """Measure the delivery lag of the next `LAG_SCAN_SIZE` endpoints that have pending deliveries."""
        return await _sample_lag(self._database, after, self._lag_scan_size)

    async def backlog(self) -> int:
        """Count the pending and in-flight deliveries."""
        backlog: int = await self._database.fetch_value("count_backlog")
        return backlog

    @asynccontextmanager
    async def reporting(self) -> AsyncIterator[QueueReporter | None]:
        """Hold the lock for reporting queue metrics until the block ends. Yield None if another process holds it.

        Raise `StoreUnavailable` if the database becomes unavailable.
        """
        async with self._database.dedicated_connection() as connection:
            held = await on(connection).fetch_value("try_reporting_lock", _REPORTING_LOCK)
            try:
                if held:
                    await on(connection).execute(
                        "set_reporter_timeouts", f"{self._idle_timeout_seconds:.0f}s", f"{self._measuring_seconds:.0f}s"
                    )
                yield QueueReporter(connection, self._lag_scan_size, self._measuring_seconds) if held else None
            except BaseException:
                # Closing the session releases the lock, whatever state the session is in.
                discard_connection(connection)
                raise
            if held:
                await on(connection).execute("reset_reporter_timeouts")
                await on(connection).fetch_value("release_session_lock")

    async def ensure_partitions(self, days_ahead: int) -> int:
        """Create daily partitions from yesterday to `days_ahead`, and return the number created.

        Each table has its own transaction, so a locked table does not block the others. Raise `StoreBusy` if a lock
        could not be acquired.
        """
        created = 0
        busy: list[StoreBusy] = []
        for parent in DayTable:
            try:
                async with self._database.transaction() as connection:
                    await set_lock_timeout(connection)
                    created += await on(connection).fetch_value("ensure_partitions", parent, days_ahead)
            except StoreBusy as error:
                busy.append(error)
        if busy:
            raise busy[0]
        return created


async def _max_lag(connection: Connection, scan_size: int, timeout: float) -> float | None:
    """Return the worst lag across all endpoints. `timeout` applies to each query."""
    found: list[float] = []
    after: UUID | None = FIRST_ENDPOINT
    while after is not None:
        sample = await _sample_lag(connection, after, scan_size, timeout)
        if sample.late is not None:
            found.append(sample.late)
        after = sample.resume_after
    return max(found, default=None)


async def _sample_lag(connection: Queryable, after: UUID, scan_size: int, timeout: float | None = None) -> LagSample:
    row = await on(connection).fetch_one("measure_lag", after, scan_size, timeout=timeout)
    assert row is not None, "expected one row, got none"
    return LagSample(row["late"], row["last"])


def _limit_or_max(limit: int | None) -> int:
    return sys.maxsize if limit is None else limit
