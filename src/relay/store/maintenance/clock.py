"""Notice that the database's clock was set back, and shift Relay's own times with it.

Gateways and dispatchers watch the clock, and dispatchers do the shift. The rules are in `functions/clock/`.

History keeps the wrong clock's times, which can lie in the future. Recoveries include those events, as do resends and
exports without an `until`. If the clock was only briefly behind, the shifted waits end early. To be safe, a step can
extend `max_age_seconds` and dead letters' retention by its own length, to at most double.
"""

from datetime import datetime, timedelta

from relay.domain.telemetry.events import ClockSetBack, Listener
from relay.store.db.calls import StatementRunner
from relay.store.db.database import Database

READING_INTERVAL = timedelta(seconds=30)
"""How often a process stores a reading of the clock. A step can be underestimated by this much."""

BATCH = 500


async def end_of_history(database: StatementRunner, now: datetime) -> datetime:
    """Return the end of a period that covers every event so far. It is after `now` if the clock was ahead."""
    reading: datetime | None = await database.fetch_value("last_reading_before_step")
    return now if reading is None else max(now, reading + 2 * READING_INTERVAL)


class ClockWatch:
    """One process's view of the database's clock."""

    def __init__(self, database: Database, emit: Listener) -> None:
        self._database = database
        self._emit = emit
        self._stored_at: datetime | None = None
        self._has_shift = False

    async def observe(self, database_time: datetime) -> None:
        """Store a reading of the clock if it went back, or if the last reading is old."""
        if self._stored_at is not None and timedelta() <= database_time - self._stored_at < READING_INTERVAL:
            return
        (row,) = await self._database.fetch("watch_clock")
        self._stored_at, self._has_shift = database_time, row["has_shift"]
        if row["step"] is not None:
            self._emit(ClockSetBack(row["step"].total_seconds()))

    async def record_intake(self, *, was_interrupted: bool) -> None:
        """Record that a gateway can accept events. Without an interruption, a long silence is a step of the clock."""
        await self._database.execute("record_intake", was_interrupted)

    async def shift(self, batch: int = BATCH) -> bool:
        """Shift a batch of rows if a step is unfinished and no other process is at work. Return whether to go on."""
        if self._has_shift:
            self._has_shift = await self._database.fetch_value("shift_times", batch)
        return self._has_shift
