"""Log problems with the database's configuration at service startup."""

import logging

from relay.app.installation import Installation, database_errors
from relay.store.db.database import Database
from relay.store.db.inspection import DatabaseInspector
from relay.store.maintenance.health import HealthStore
from relay.store.replication.commit_settings import FSYNC_OFF

logger = logging.getLogger("relay")


async def log_database_warnings(installation: Installation, database: Database) -> None:
    """Warn of ignored connection parameters, an encoding other than UTF8, and `fsync=off`. May raise `CannotRun`."""
    for message in installation.warnings():
        logger.warning("connection_parameter_ignored", extra={"fields": {"detail": message}})
    with database_errors():
        settings = await HealthStore(database).commit_settings()
        server = await DatabaseInspector(database).server()
    if problem := server.encoding_warning():
        logger.warning("database_not_utf8", extra={"fields": {"detail": problem}})
    if not settings.fsync:
        logger.warning("fsync_off", extra={"fields": {"detail": FSYNC_OFF}})
