"""Find the open transaction that keeps PostgreSQL from removing Relay's old row versions."""

from relay.domain.snapshots import OldSnapshot
from relay.store.db.database import Database


class SnapshotStore:
    """The server's open transactions. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def slowing(self) -> OldSnapshot | None:
        """Return the oldest snapshot if it slows Relay."""
        oldest = await self._database.fetch_one("find_oldest_snapshot", into=OldSnapshot)
        return oldest if oldest is not None and oldest.slows_relay else None
