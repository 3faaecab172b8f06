"""Start the embedded database, if needed, for commands that access it directly."""

from __future__ import annotations

import re
from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from pathlib import Path

from relay.app.installation import Installation, find
from relay.app.local_database import Say, local_database
from relay.app.migration import migrate_database
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.tools.embedded import EmbeddedFault, running_dsn

_REPLICA = re.compile(r"r[1-9]")


@asynccontextmanager
async def at_hand(settings: Settings, say: Say) -> AsyncIterator[Installation]:
    """Yield the installation with its database running. A database started here is stopped afterward."""
    folder = settings.data_dir.expanduser().absolute()
    try:
        is_running = settings.database_url is not None or running_dsn(folder) is not None
    except EmbeddedFault as fault:
        raise CannotRun(str(fault)) from fault
    if is_running:
        yield find(settings)
        return
    async with local_database(settings, _replicas(folder), say=say, notice=say):
        installation = find(settings)
        await migrate_database(installation, say)
        yield installation


def _replicas(folder: Path) -> int:
    """Return the number of servers in the data directory, or 1 if there are none yet."""
    home = folder / "pg"
    return max(1, sum(1 for each in home.iterdir() if _REPLICA.fullmatch(each.name))) if home.is_dir() else 1
