"""Describe the status of backups for the console, `relay doctor` and notices."""

from relay.domain.backups import BackupState, BackupStatus
from relay.wording.durations import format_duration

_TITLES = {
    BackupState.RECENT: "Backups work again",
    BackupState.OVERDUE: "Backups are overdue",
    BackupState.FAILING: "Backups are failing",
    BackupState.MISSING: "Backups have vanished",
    BackupState.STOPPED: "A restart switched off daily backups",
    BackupState.ARCHIVE_FAILING: "WAL archiving is failing",
    BackupState.NONE: "There is no backup yet",
    BackupState.EXTERNAL: "Daily backups are off",
}
_ARCHIVE_ERROR = (
    "PostgreSQL's archive_command is failing or too slow, so WAL is filling the disk. See pg/*.log in the data "
    "directory. Fix the cause, then make a new physical backup."
)


def backup_title(status: BackupStatus) -> str:
    """Return a headline for a problem, or for the state in which it ended."""
    return _TITLES[status.state]


def describe_backups(status: BackupStatus) -> str:
    if status.age is not None:
        last = f"The last backup is {format_duration(status.age.total_seconds() * 1000)} old."
    elif status.is_embedded:
        last = "The embedded database has no backup."
    else:
        last = "Relay has not backed up the database."
    if status.state in (BackupState.FAILING, BackupState.ARCHIVE_FAILING):
        return f"{last} {status.error or _ARCHIVE_ERROR}"
    if status.state is BackupState.MISSING:
        return (
            f"The earlier backups have vanished from {status.directory}. Check that its disk is mounted, because new "
            f"backups still go there. {last} If you deleted them yourself, start Relay once with RELAY_BACKUP_DIR=off."
        )
    if status.state is BackupState.STOPPED:
        return (
            f"Daily backups stopped, because Relay was restarted without RELAY_BACKUP_DIR. {last} "
            "Set it again, or set RELAY_BACKUP_DIR=off if you no longer want them."
        )
    if status.state is BackupState.EXTERNAL:
        return f"{last} Backups by other tools are not shown."
    if status.directory is None:
        return f"{last} Set RELAY_BACKUP_DIR for daily backups."
    if status.state is BackupState.OVERDUE:
        return (
            f"{last} Check that `relay up` is running and that {status.directory} responds. Separate services write no "
            "backups: run `relay admin backup FILE` every day, or use another tool and set RELAY_BACKUP_DIR=off."
        )
    return f"{last} While `relay up` runs, daily backups go to {status.directory}."
