"""Store the status of backups, so that any process can report it.

A series is one installation's backup files, whose names share an ID. The installation regularly renews a claim on its
series, by recording the time in both the database and the backup directory. A later claim in the directory reveals a
second copy of the installation: see `relay.domain.backups`. An inventory lists the files that Relay last saw.

A restored database gets a new status and a new series. A trial restore therefore cannot rotate away the backups of the
installation that it came from.
"""

from collections.abc import AsyncIterator
from contextlib import asynccontextmanager
from dataclasses import astuple, replace
from datetime import datetime

from relay.domain.backups import ARCHIVE_DELAY, BackupStatus, Inventory, Series
from relay.store.db.calls import on
from relay.store.db.database import Database, discard_connection

_SCHEDULE_LOCK = 0x52454C4B  # The key of an advisory lock.


class BackupStore:
    """The status of backups. All methods can raise `StoreUnavailable`."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def status(self) -> BackupStatus:
        status = await self._database.fetch_one("read_backup_status", into=BackupStatus) or BackupStatus()
        if not status.has_wal_archive:
            return status
        since = await self._database.fetch_value("oldest_unarchived_wal", ARCHIVE_DELAY)
        return replace(status, archive_failing_since=since)

    async def register(self, directory: str | None, *, is_embedded: bool, is_off: bool = False) -> str:
        """Store the configuration of `relay up`, and return the ID of this installation's series."""
        await self._database.execute("register_backups", is_embedded, directory, is_off)
        return (await self.series()).id

    async def set_off(self, *, is_off: bool) -> None:
        """Store whether an external database's backups are off. If they are not, any schedule is still expected."""
        if is_off:
            await self.register(None, is_embedded=False, is_off=True)
        else:
            await self._database.execute("expect_backups")

    async def series(self) -> Series:
        series = await self._database.fetch_one("read_backup_series", into=Series)
        assert series is not None, "`register` creates the row"
        return series

    async def start_series(self) -> Series:
        """Forget the backups so far, and return a new series."""
        await self._database.execute("start_backup_series")
        return await self.series()

    async def record_claim(self, series: str, at: datetime) -> None:
        await self._database.execute("record_backup_claim", series, at)

    async def record_file(self, series: str, name: str) -> None:
        await self._database.execute("record_backup_file", series, name)

    async def record_scheduled(self, series: str, at: datetime | None) -> None:
        """Store the time of the newest scheduled backup, or None if the directory has none."""
        await self._database.execute("record_scheduled_backup", series, at)

    async def inventory(self, series: str) -> Inventory:
        (inventory,) = await self._database.fetch("read_backup_inventory", series, into=Inventory)
        return inventory

    async def record_inventory(self, series: str, inventory: Inventory) -> None:
        await self._database.execute("record_backup_inventory", series, *astuple(inventory))

    async def record_error(self, error: str | None) -> None:
        """Store why backups fail, or None after a success. `failing_since` keeps the time of the first failure."""
        await self._database.execute("record_backup_error", error)

    async def record_manual(self, seconds_ago: float) -> None:
        """Store the time of a manual backup, if this session can write it."""
        if await self._database.fetch_value("can_record_backup"):
            await self._database.execute("record_manual_backup", seconds_ago)

    @asynccontextmanager
    async def try_lock(self) -> AsyncIterator[bool]:
        """Yield whether this process may run the schedule during the block."""
        async with self._database.dedicated_connection() as connection:
            try:
                await on(connection).execute("prepare_bulk_session")
                yield await connection.fetchval("select pg_try_advisory_lock($1)", _SCHEDULE_LOCK)
            finally:
                discard_connection(connection)  # Ending the session releases the lock.
