"""Write daily backups for `relay up`, and rotate them.

The files decide when a backup is due, so a restart or a lost file needs no special care. Old files are deleted only
after a new one is on disk. A failure is logged, stored and retried, and never stops Relay.
"""

from __future__ import annotations

import asyncio
import logging
import os
from collections.abc import AsyncIterator
from concurrent.futures import Future
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from pathlib import Path

from relay.admin.backup.dump import Dump, describe_obstacles, file_errors
from relay.admin.backup.files import PARTIAL_SUFFIX, Headroom, new_file
from relay.admin.backup.programs import configured_program, format_size
from relay.admin.threads import DaemonThreadExecutor
from relay.app.installation import KEY_FILE, Installation, database_errors, find_installation, one_line
from relay.app.local_database import LogMessage
from relay.app.wiring.runtime import background_task, system_runtime
from relay.domain import backups
from relay.domain.backups import BackupFile
from relay.domain.runtime import Runtime
from relay.portability.files import is_on_volume
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.backup.status import BackupStore
from relay.store.disk.volume import Volume

START_SECONDS = 3.0
"""The delay of the first check. It lets the dispatcher create partitions before a backup locks their tables."""

CHECK_SECONDS = 60.0
MAX_RETRY_SECONDS = 3600.0
STATEMENT_SECONDS = 10.0
STOP_SECONDS = 5.0


@dataclass(frozen=True, slots=True)
class Schedule:
    """The backups in one directory. Its methods block on file operations, so they need their own event loop."""

    settings: Settings
    directory: Path
    log: LogMessage
    warn: LogMessage

    async def run(self, runtime: Runtime) -> None:
        await runtime.sleep(START_SECONDS)
        retry = CHECK_SECONDS
        while True:
            started = runtime.monotonic()
            try:
                delay, retry = await self.check(runtime.now()), CHECK_SECONDS
            except CannotRun as error:
                self.warn(f"The daily backup failed and will be retried. {error}")
                # Retention waits for a backup's locks, so a long attempt gets a long pause.
                delay = min(max(retry, runtime.monotonic() - started), MAX_RETRY_SECONDS)
                retry = min(2 * retry, MAX_RETRY_SECONDS)
            except Exception:
                logging.getLogger("relay").exception("notice", extra={"fields": {"detail": "The backup crashed."}})
                delay = MAX_RETRY_SECONDS
            await runtime.sleep(delay)

    async def check(self, now: datetime) -> float:
        """Write a backup if one is due, and return the seconds until the next check. May raise `CannotRun`."""
        installation = find_installation(self.settings)
        async with installation.database("relay backup", 2, timeout=STATEMENT_SECONDS) as database:
            store = BackupStore(database)
            with database_errors():
                series = await store.register(str(self.directory), is_embedded=self.settings.database_url is None)
                async with store.try_lock() as is_locked:
                    if not is_locked:
                        return CHECK_SECONDS
                    try:
                        with file_errors(self.directory):
                            newest = await self._update(installation, store, series, now)
                    except Exception as error:
                        await store.record_error(series, one_line(error) or repr(error))
                        raise
                    await store.record_error(series, None)
        # A file server with a wrong clock makes every file look old. That must not cause a backup every minute.
        return backups.INTERVAL.total_seconds() if backups.is_due(newest, now) else CHECK_SECONDS

    async def _update(
        self, installation: Installation, store: BackupStore, series: str, now: datetime
    ) -> BackupFile | None:
        """Write and delete files as needed, and return the newest."""
        with suppress(FileExistsError):  # If it is not a directory, listing it gives a clearer error.
            self.directory.mkdir(mode=0o700, parents=True)
        prefix = f".relay-{series}-"
        for leftover in self.directory.glob(f"{prefix}*{PARTIAL_SUFFIX}"):
            leftover.unlink(missing_ok=True)
        newest = await self._record_newest(store, series)
        if not os.access(self.directory, os.W_OK):  # Report this now, not when the next backup is due.
            raise CannotRun(f"Cannot write to {self.directory}. Check its owner, its mode and how it is mounted.")
        if backups.is_due(newest, now):
            await self._write(installation, backups.next_file(series, newest, now), prefix)
            newest = await self._record_newest(store, series)
            for each in backups.expired_files(self._list(series)):
                (self.directory / each.name).unlink(missing_ok=True)
        return newest

    async def _record_newest(self, store: BackupStore, series: str) -> BackupFile | None:
        newest = max(self._list(series), default=None)
        await store.record_scheduled(series, None if newest is None else newest.at)
        return newest

    def _list(self, series: str) -> list[BackupFile]:
        """List the series. A file is as old as its name or its modification time says, whichever is earlier."""
        return [
            replace(file, at=min(file.at, datetime.fromtimestamp(status.st_mtime, UTC)))
            for path in self.directory.iterdir()
            if (file := backups.parse_file(series, path.name)) and path.is_file() and (status := path.stat()).st_size
        ]

    async def _write(self, installation: Installation, backup: BackupFile, prefix: str) -> None:
        dump = Dump(installation, self.warn, configured_program(self.settings, "pg_dump"))
        path = self.directory / backup.name
        with new_file(path, prefix=prefix) as file:
            if obstacles := await dump.to_file(file, self._headroom()):
                raise CannotRun(f"A new backup {describe_obstacles(obstacles)}")
            with suppress(OSError):  # Some network file systems allow only their own clock.
                os.utime(file, (backup.at.timestamp(), backup.at.timestamp()))
        keys = "RELAY_SECRET_KEYS" if self.settings.secret_keys else self.settings.data_dir / KEY_FILE
        self.log(f"Wrote {path} ({format_size(dump.size)}). A restore also needs {keys}, so keep a copy elsewhere.")

    def _headroom(self) -> Headroom | None:
        if self.settings.database_url is not None:
            return None
        data_dir = self.settings.data_dir.expanduser()
        # Stay well above the reserve, at which Relay rejects events.
        return Headroom(data_dir, Volume(data_dir).measure().reserve * 3 // 2)


@asynccontextmanager
async def daily_backups(
    settings: Settings, *, container: bool, log: LogMessage, warn: LogMessage
) -> AsyncIterator[None]:
    """Store the backup settings, and run the schedule during the block if there is a backup directory.

    It runs in a daemon thread, so that a directory that hangs cannot block ingest or the exit.
    """
    directory = None if settings.backup_dir is None else settings.backup_dir.expanduser().absolute()
    await _register(settings, directory, warn)
    if directory is None:
        yield
        return
    stop: Future[None] = Future()

    async def run() -> None:
        async with background_task(Schedule(settings, directory, log, warn).run(system_runtime()), name="backups"):
            with suppress(OSError, RuntimeError):  # The schedule reports an invalid path, such as a loop of links.
                _check_location(settings, directory, warn, container=container)
            await asyncio.wrap_future(stop)

    thread = asyncio.wrap_future(DaemonThreadExecutor().submit(asyncio.run, run()))
    try:
        yield
    finally:
        stop.set_result(None)
        await asyncio.wait([thread], timeout=STOP_SECONDS)


def _check_location(settings: Settings, directory: Path, warn: LogMessage, *, container: bool) -> None:
    if settings.database_url is None and directory.is_relative_to(settings.data_dir.expanduser().absolute()):
        warn(f"{directory} is in the data directory, so its backups would be lost with the database. Use another disk.")
    elif container and is_on_volume(directory) is False:
        warn(f"{directory} is not on a volume, so removing this container deletes its backups. Mount one there.")


async def _register(settings: Settings, directory: Path | None, warn: LogMessage) -> None:
    name = None if directory is None else str(directory)
    try:
        async with find_installation(settings).database("relay up", 1, timeout=STATEMENT_SECONDS) as database:
            with database_errors():
                await BackupStore(database).register(name, is_embedded=settings.database_url is None)
    except CannotRun as error:
        warn(f"The console may show an outdated backup status. {error}")
