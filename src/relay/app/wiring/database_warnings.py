"""Log problems with the database's configuration at service startup."""

from __future__ import annotations

import logging

from relay.app.installation import Installation, database_errors
from relay.store.db.database import Database
from relay.store.maintenance.health import HealthStore
from relay.store.replication.commit_settings import FSYNC_OFF

logger = logging.getLogger("relay")


async def log_database_warnings(installation: Installation, database: Database) -> None:
    """Warn of ignored connection parameters and of `fsync=off`. May raise `CannotRun`."""
    for message in installation.warnings():
        logger.warning("connection_parameter_ignored", extra={"fields": {"detail": message}})
    with database_errors():
        settings = await HealthStore(database).commit_settings()
    if not settings.fsync:
        logger.warning("fsync_off", extra={"fields": {"detail": FSYNC_OFF}})
