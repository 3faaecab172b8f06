"""Find the background loops that may have work, with one read-only query."""

from relay.domain.telemetry.events import Loop
from relay.store.db.database import Database


class PendingWork:
    """The background work of the whole installation."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def idle_loops(self) -> set[Loop]:
        """Return the loops that certainly have nothing to do."""
        (row,) = await self._database.fetch("find_pending_work")
        return {Loop(name) for name, has_work in row.items() if not has_work}
