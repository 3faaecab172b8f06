"""Run database migrations for `relay migrate` and `relay up`."""

from __future__ import annotations

from collections.abc import Callable

from relay.app.installation import Installation, away
from relay.process.errors import CannotRun
from relay.store.db.errors import NotMigrated, StoreRefused, StoreUnavailable
from relay.store.db.migrate import MIGRATION_SECONDS, migrate


async def migrate_database(installation: Installation, tell: Callable[[str], None]) -> list[str]:
    """Apply pending migrations and return their names. `log` receives progress messages. May raise `CannotRun`."""
    async with installation.database("relay migrate", 1, within=MIGRATION_SECONDS) as database:
        try:
            return await migrate(database, tell)
        except (NotMigrated, StoreRefused) as fault:
            raise CannotRun(str(fault)) from fault
        except StoreUnavailable as fault:
            raise away(fault) from fault
