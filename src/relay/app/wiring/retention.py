"""Build the retention periods that dispatchers enforce and `relay doctor` checks."""

from relay.settings import Settings
from relay.store.maintenance.retention import RetentionPeriods


def retention_windows(settings: Settings) -> RetentionPeriods:
    return RetentionPeriods(
        delivered_days=settings.retain_delivered_days,
        dead_days=settings.retain_dead_days,
        attempts_days=settings.retain_attempts_days,
    )
