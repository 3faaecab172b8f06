"""Describe the status of backups for the console and `relay doctor`."""

from __future__ import annotations

from relay.domain.backups import BackupState, BackupStatus
from relay.wording.durations import format_duration


def describe_backups(status: BackupStatus) -> str:
    if status.age is not None:
        last = f"The last backup is {format_duration(status.age.total_seconds() * 1000)} old."
    elif status.is_embedded:
        last = "The embedded database has no backup."
    else:
        last = "Relay has not backed up the database."
    if status.state is BackupState.FAILING:
        return f"{last} {status.error}"
    if status.state is BackupState.EXTERNAL:
        return f"{last} Backups by other tools are not shown."
    if status.directory is None:
        return f"{last} Set RELAY_BACKUP_DIR for daily backups."
    if status.state is BackupState.OVERDUE:
        return f"{last} Check that `relay up` is running and that {status.directory} responds."
    return f"{last} Daily backups go to {status.directory}."
