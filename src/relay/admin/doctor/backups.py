"""Report the last backup's age. Problems are only warnings, because Relay still accepts and delivers events."""

from __future__ import annotations

from dataclasses import replace

from relay.admin.doctor.findings import Findings, ok, warning
from relay.app.installation import one_line
from relay.domain.backups import BackupState
from relay.store.backup.status import BackupStore
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.wording.backups import describe_backups


async def diagnose_backups(database: Database, *, is_embedded: bool) -> Findings:
    try:
        status = await BackupStore(database).status()
    except StoreUnavailable as error:
        return (warning("backups", f"Not checked. {one_line(error)}"),)
    if is_embedded:  # The stored status lacks this until `relay up` has started.
        status = replace(status, is_embedded=True)
    finding = ok if status.state in (BackupState.RECENT, BackupState.EXTERNAL) else warning
    return (finding("backups", describe_backups(status)),)
