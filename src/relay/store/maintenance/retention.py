"""Delete expired idempotency keys, attempts, events and related rows.

Each step is one transaction, so the next run can continue after a crash. Expiry is checked under a row lock, so an
idempotency key that was just reused is kept. The journal positions of deleted events are recorded, which distinguishes
them from lost events.
"""

from dataclasses import dataclass
from datetime import date
from enum import StrEnum

from relay.domain import ids
from relay.domain.telemetry.maintenance import DayTable
from relay.store.db.calls import on
from relay.store.db.database import Database, set_lock_timeout
from relay.store.erasure.expiry import overdue_payload_days

STEP_TIMEOUT_SECONDS = 30.0
STEP_ROWS = 1000
STEP_BYTES = 8 * 1024 * 1024
"""A pruning step stops after the event that brings it to `STEP_ROWS` deliveries or to this many stored bytes."""


@dataclass(frozen=True, slots=True)
class RetentionPeriods:
    """Retention periods in days.

    An event is kept for `delivered_days` after its receipt closes. A dead letter is kept for `dead_days` after it
    failed. Attempt records are kept for `attempts_days`.
    """

    delivered_days: int = 30
    dead_days: int = 90
    attempts_days: int = 30


DEFAULT_RETENTION = RetentionPeriods()


class PruneResult(StrEnum):
    """The result of one step in pruning a daily partition of the journal."""

    UNFINISHED = "unfinished"
    DROPPED = "dropped"
    THINNED = "thinned"
    """The expired events were deleted, and others remain."""
    KEPT = "kept"
    """No event has expired."""
    ELSEWHERE = "elsewhere"
    """Another process is pruning this daily partition."""
    ABSENT = "absent"


@dataclass(frozen=True, slots=True)
class PrunedDay:
    """The result of pruning a daily partition of the journal, with the numbers of deleted and kept events."""

    day: date
    result: PruneResult
    gone: int
    kept: int


@dataclass(frozen=True, slots=True)
class ExpiredDeadLetters:
    """The number of dead letters that expired and of receipts that closed as a result."""

    dead_letters: int
    closed: int


@dataclass(frozen=True, slots=True)
class RetentionBacklog:
    """The number of days of expired data that have not been deleted yet.

    `attempts` counts the days with expired attempts, and `events` counts the days with expired events.
    `payloads` is the number of days by which payload expiry is behind.
    """

    attempts: int
    events: int
    payloads: float


class Retention:
    """Operations that delete expired data. All methods can raise `StoreUnavailable` or its subclass `StoreBusy`."""

    def __init__(self, database: Database, *, step_seconds: float = STEP_TIMEOUT_SECONDS) -> None:
        self._database = database
        self._step_seconds = step_seconds

    async def prune_idempotency_keys(self, *, batch: int) -> int:
        """Delete up to `batch` expired ingest idempotency keys and return the count."""
        return await self._remove("prune_idempotency_keys", batch)

    async def prune_request_keys(self, *, batch: int) -> int:
        """Delete up to `batch` expired idempotency keys of re-drive and discard requests. Return the count."""
        return await self._remove("prune_request_keys", batch)

    async def prune_signed_requests(self, *, batch: int) -> int:
        """Delete up to `batch` signed requests that can no longer be replayed and return the count."""
        return await self._remove("prune_signed_requests", batch)

    async def prune_rejections(self, days: float, *, batch: int) -> int:
        """Delete up to `batch` stored vendor requests that were rejected, and return the count.

        They expire after `days`, or with their payload retention.
        """
        deleted: int = await self._database.fetch_value("prune_rejections", days, batch, timeout=self._step_seconds)
        return deleted

    async def expire_dead_letters(self, days: float, *, batch: int) -> ExpiredDeadLetters:
        """Discard about `batch` dead letters older than `days`, and close the finished receipts as `expired`."""
        async with self._database.transaction(self._step_seconds) as connection:
            await set_lock_timeout(connection)
            row = await on(connection).fetch_one("expire_dead_letters", days, batch)
        assert row is not None, "expected one row, got none"
        return ExpiredDeadLetters(row["deliveries"] + row["events"], row["closed"])

    async def turn_off_abandoned_endpoints(self, days: float, *, batch: int) -> int:
        """Turn off up to `batch` endpoints that have been disabled with `skip` for `days`. Return their number."""
        async with self._database.transaction(self._step_seconds) as connection:
            await set_lock_timeout(connection)
            count: int = await on(connection).fetch_value("turn_off_abandoned_endpoints", days, batch)
        return count

    async def drop_day_of_attempts(self, days: float) -> date | None:
        """Drop the oldest daily partition of attempts if its day ended at least `days` days ago, and return its date.

        Return None if there is no such partition or another process holds the lock.
        """
        async with self._database.transaction(self._step_seconds) as connection:
            await set_lock_timeout(connection)
            day: date | None = await on(connection).fetch_value("drop_oldest_day", DayTable.ATTEMPTS.value, days)
        return day

    async def expire_successes(self, days: float, *, batch: int) -> int:
        """Clear the attempts older than `days` from up to `batch` delivery rows. Return the number of rows examined.

        A successful first attempt can be stored in its delivery's row, so dropping a day of attempts leaves it there.
        """
        async with self._database.transaction(self._step_seconds) as connection:
            await set_lock_timeout(connection)
            return int(await on(connection).fetch_value("expire_successes", days, batch))

    async def prune_secrets(self, *, grace_seconds: float, batch: int) -> int:
        """Delete about `batch` secrets that have been unused for `grace_seconds`. Return the number of rows changed."""
        changed = 0
        async with self._database.transaction(self._step_seconds) as connection:
            await set_lock_timeout(connection)
            for statement in (
                "detach_endpoint_secrets",
                "detach_source_secrets",
                "delete_unused_transformations",
                "delete_unused_secrets",
            ):
                changed += len(await on(connection).fetch(statement, batch, grace_seconds))
        return changed

    async def days_to_prune(self, days: float) -> list[date]:
        """Return the dates of the daily journal partitions that are due for pruning, oldest first.

        Only days that ended at least `days` days ago are included.
        """
        return [row["day"] for row in await self._database.fetch("days_to_prune", days, timeout=self._step_seconds)]

    async def prune_step(self, day: date, days: float, *, rows: int = STEP_ROWS, size: int = STEP_BYTES) -> PrunedDay:
        """Take the next step in deleting the events of `day` whose receipts closed at least `days` days ago.

        Repeat this while the result is `UNFINISHED`. advance_pruning.sql describes the steps.
        """
        async with self._database.transaction(self._step_seconds) as connection:
            await set_lock_timeout(connection)
            row = await on(connection).fetch_one(
                "advance_pruning", day, ids.first_of(day), ids.last_of(day), days, rows, size
            )
            assert row is not None, "expected one row, got none"
            result = PruneResult(row["result"])
            if result is PruneResult.UNFINISHED and (disk := self._database.disk) is not None:
                # Pruning frees space by copying the remaining events to a new table. Skip that if the disk is too full.
                needed_bytes = await on(connection).fetch_value("bytes_to_copy", day)
                if needed_bytes and not disk.prepare_copy(needed_bytes):
                    await on(connection).execute("abandon_day_copy", day)
                    result = PruneResult.THINNED if row["gone"] else PruneResult.KEPT
        return PrunedDay(day, result, row["gone"], row["kept"])

    async def overdue(self, periods: RetentionPeriods) -> RetentionBacklog:
        """Count the days of data whose deletion is at least a day overdue."""
        async with self._database.connection(self._step_seconds) as connection:
            row = await on(connection).fetch_one(
                "overdue_days", float(periods.attempts_days), float(min(periods.delivered_days, periods.dead_days))
            )
            payloads = await overdue_payload_days(connection)
        assert row is not None, "expected one row, got none"
        return RetentionBacklog(row["attempts"], row["events"], payloads)

    async def _remove(self, statement: str, batch: int) -> int:
        return len(await self._database.fetch(statement, batch, timeout=self._step_seconds))
