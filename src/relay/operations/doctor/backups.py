"""Report the last backup's age. Problems are only warnings, because Relay still accepts and delivers events."""

import asyncio
from dataclasses import replace
from pathlib import Path

from relay.app.installation import one_line
from relay.domain.backups import OVERDUE, BackupState
from relay.operations.backup.copies import status_file
from relay.operations.backup.directory import is_on_database_disk
from relay.operations.doctor.findings import CHECK_TIMEOUT_SECONDS, NOT_CHECKED, Findings, ok, warning
from relay.portability.paths import is_present
from relay.settings import Settings
from relay.settings.parsers import OFF
from relay.store.backup.status import BackupStore
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.wording.backups import describe_backups


async def diagnose_backups(database: Database, settings: Settings) -> Findings:
    try:
        status = await BackupStore(database).status()
    except StoreUnavailable as error:
        return (warning("backups", f"{NOT_CHECKED}. {one_line(error)}"),)
    if settings.database_url is None:  # The stored status lacks this until `relay up` has started.
        status = replace(status, is_embedded=True)
    text = describe_backups(status)
    is_healthy = status.state in (BackupState.RECENT, BackupState.EXTERNAL)
    is_off = status.is_off or settings.backup_dir == OFF
    # Only the doctor warns of this, because a managed database has its own backups.
    if status.state is BackupState.EXTERNAL and not is_off and status.age is not None and status.age >= OVERDUE:
        is_healthy = False
        text += " Check the job that runs `relay admin backup`. If you use another tool, set RELAY_BACKUP_DIR=off."
    finding = ok("backups", text) if is_healthy else warning("backups", text)
    location = () if status.directory is None else await _diagnose_location(Path(status.directory), settings)
    return (finding, *location)


async def _diagnose_location(directory: Path, settings: Settings) -> Findings:
    try:
        async with asyncio.timeout(CHECK_TIMEOUT_SECONDS):
            if await asyncio.to_thread(is_present, status_file(settings)):  # The `backups` check covers the copies.
                return ()
            shares_disk = await asyncio.to_thread(is_on_database_disk, directory, settings)
    except OSError as error:
        return (
            warning("backup disk", f"{NOT_CHECKED}. {error.filename or directory}: {error.strerror or 'No response'}."),
        )
    text = (
        f"The backups in {directory} are on the same disk as the database, so one failure would lose both. "
        "Set RELAY_BACKUP_DIR to another disk, or copy them to another machine."
    )
    return (warning("backup disk", text),) if shares_disk else ()
