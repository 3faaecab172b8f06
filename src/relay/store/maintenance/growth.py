"""Measure how fast the database grows, without scanning a table."""

from dataclasses import dataclass

from relay.store.db.database import Database
from relay.store.maintenance.retention import RetentionPeriods


@dataclass(frozen=True, slots=True)
class Growth:
    """The database's size and its recent growth.

    `history_bytes` is the part of `database_bytes` that grows with traffic, and that retention limits. `events`,
    `event_bytes` and `attempt_bytes` were added in the last `days` days.
    """

    database_bytes: int
    history_bytes: int
    days: float
    events: int
    event_bytes: int
    attempt_bytes: int

    def projected_bytes(self, periods: RetentionPeriods) -> int:
        """Return the size at which the database levels off if this traffic continues."""
        # Retention deletes whole days, so data stays up to one day longer than its period.
        history = self.event_bytes * (periods.delivered_days + 1) + self.attempt_bytes * (periods.attempts_days + 1)
        return self.database_bytes - self.history_bytes + round(history / self.days)


async def measure_growth(database: Database, periods: RetentionPeriods) -> Growth:
    """Measure the last week, or fewer days if retention deletes data sooner."""
    days = min(7, periods.delivered_days, periods.attempts_days)
    (growth,) = await database.fetch("measure_growth", days, into=Growth)
    return growth
