"""Write daily backups for `relay up`, and rotate them.

A backup is due when the newest file is a day old, so a restart or a lost file needs no special care. A file is
ignored unless the database has recorded it. Old files are deleted only after a new one is on disk. A failure or a stall
is logged, stored and retried, and never stops Relay.

An installation's numbered backups are its "series". A copy of the installation has the same series ID. To detect a
copy, each check writes a "claim", which is a timestamp, to the database and to the directory. If the directory's claim
is later than the database's, a copy wrote it. The installation whose process started later then begins a new series.
"""

import asyncio
import logging
import os
from collections.abc import AsyncIterator
from concurrent.futures import Future
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from datetime import UTC, datetime
from functools import cached_property, partial
from pathlib import Path

from relay.app.installation import KEY_FILE, Installation, database_errors, find_installation, one_line
from relay.app.local_database import LogMessage
from relay.app.wiring.runtime import background_task, system_runtime
from relay.domain import backups
from relay.domain.backups import BackupFile, BackupState, Claim, Inventory
from relay.domain.runtime import Runtime
from relay.operations.backup.copies import find_copy_problem
from relay.operations.backup.directory import SeriesDirectory, is_on_database_disk
from relay.operations.backup.dump import Dump, describe_obstacles, file_errors
from relay.operations.backup.files import STALL_SECONDS, Headroom, in_thread, new_file_in_thread
from relay.operations.backup.programs import configured_program, format_size
from relay.operations.threads import DaemonThreadExecutor
from relay.portability.files import is_on_volume
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.settings.parsers import OFF
from relay.store.backup.status import BackupStore
from relay.store.disk.volume import Volume
from relay.wording.backups import describe_backups

START_SECONDS = 3.0
"""The delay of the first check. It lets the dispatcher create partitions before a backup locks their tables."""

CHECK_SECONDS = 60.0
MAX_RETRY_SECONDS = 3600.0
STATEMENT_SECONDS = 10.0
STOP_SECONDS = 5.0


@dataclass(frozen=True)
class Schedule:
    """The daily backups in one directory. `started` is when this process began to make them."""

    settings: Settings
    directory: Path
    log: LogMessage
    warn: LogMessage
    started: datetime = field(default_factory=lambda: datetime.now(UTC))
    stall_seconds: float = STALL_SECONDS

    @cached_property
    def _installation(self) -> Installation:
        """The database. Finding it again would forget a rotated login, and try the rejected one at every check."""
        return find_installation(self.settings)

    async def run(self, runtime: Runtime) -> None:
        """Repeat `check` until canceled, with exponential backoff after failures."""
        await runtime.sleep(START_SECONDS)
        backoff = CHECK_SECONDS
        while True:
            check_started = runtime.monotonic()
            try:
                delay = await self.check(runtime.now())
                backoff = CHECK_SECONDS
            except CannotRun as error:
                self.warn(f"The daily backup failed and will be retried. {error}")
                # A backup's locks block retention, so a long attempt is followed by a long pause.
                attempt_seconds = runtime.monotonic() - check_started
                delay = min(max(backoff, attempt_seconds), MAX_RETRY_SECONDS)
                backoff = min(2 * backoff, MAX_RETRY_SECONDS)
            except Exception:
                logging.getLogger("relay").exception("notice", extra={"fields": {"detail": "The backup crashed."}})
                delay = MAX_RETRY_SECONDS
            await runtime.sleep(delay)

    async def check(self, now: datetime) -> float:
        """Write a backup if one is due, and return the seconds until the next check. May raise `CannotRun`."""
        async with self._installation.database("relay backup", 2, timeout=STATEMENT_SECONDS) as database:
            store = BackupStore(database)
            with database_errors():
                await store.register(str(self.directory), is_embedded=self.settings.database_url is None)
                async with store.try_lock() as is_locked:
                    if not is_locked:
                        return CHECK_SECONDS
                    try:
                        with file_errors(self.directory):
                            newest = await self._update(store, now)
                    except Exception as error:
                        await store.record_error(one_line(error) or repr(error))
                        raise
                    await store.record_error(await in_thread(partial(find_copy_problem, self.settings, now)))
        # A file server with a wrong clock makes every file look old. That must not cause a backup every minute.
        is_still_due = backups.is_due(newest, now)
        return backups.INTERVAL.total_seconds() if is_still_due else CHECK_SECONDS

    async def _update(self, store: BackupStore, now: datetime) -> BackupFile | None:
        """Write a backup if one is due, and then delete old ones. Return the newest backup."""
        files = await self._claim(store, now)
        newest = await self._record_files(store, files, now)
        if backups.is_due(newest, now):
            await self._write(store, files, backups.next_file(files.series.id, newest, now))
            # Read the series again, because it now lists the new file.
            files = SeriesDirectory(self.directory, await store.series())
            newest = await self._record_files(store, files, now)
            await in_thread(files.rotate)
        return newest

    async def _claim(self, store: BackupStore, now: datetime) -> SeriesDirectory:
        """Renew the claim on the series, or start a new series if another copy of this installation has it."""
        files = SeriesDirectory(self.directory, await store.series())
        new_claim = Claim(now, self.started)
        await in_thread(files.prepare)
        claim = backups.renew_claim(files.series, await in_thread(files.read_claim), new_claim)
        if claim is None:
            old_series_id = files.series.id
            files = SeriesDirectory(self.directory, await store.start_series())
            claim = new_claim
            self.warn(
                f"Another copy of this installation has used {self.directory}, so this one's backups now have the ID "
                f"{files.series.id}. If that copy is gone, delete the files with the ID {old_series_id} when you no "
                "longer need them."
            )
        await in_thread(files.delete_partial_files)
        # The database comes first. Otherwise a crash would leave a claim that looks like another copy's.
        await store.record_claim(files.series.id, claim.at)
        await in_thread(partial(files.write_claim, claim))
        return files

    async def _record_files(self, store: BackupStore, files: SeriesDirectory, now: datetime) -> BackupFile | None:
        """Store which backups exist, and return the newest."""
        present = await in_thread(files.backups)
        shares_disk = await in_thread(partial(is_on_database_disk, self.directory, self.settings))
        names = sorted(file.name for file in present)
        on_disk = Inventory(str(self.directory), names, is_on_other_disk=not shares_disk)
        known = await store.inventory(files.series.id)
        inventory = backups.update_inventory(known, on_disk, now)
        if inventory != known:
            await store.record_inventory(files.series.id, inventory)
            if inventory.missing_since is not None:
                self.warn(f"The earlier backups have vanished from {self.directory}. Check that its disk is mounted.")
        newest = max(present, default=None)
        await store.record_scheduled(files.series.id, None if newest is None else newest.at)
        return newest

    async def _write(self, store: BackupStore, files: SeriesDirectory, backup: BackupFile) -> None:
        program = configured_program(self.settings, "pg_dump")
        dump = Dump(self._installation, self.warn, program, stall_seconds=self.stall_seconds)
        path = self.directory / backup.name
        async with new_file_in_thread(path, prefix=files.partial_prefix) as file:
            if obstacles := await dump.to_file(file, self._headroom()):
                raise CannotRun(f"A new backup {describe_obstacles(obstacles)}")
            with suppress(OSError):  # Some network file systems allow only their own clock.
                await in_thread(partial(os.utime, file, (backup.at.timestamp(), backup.at.timestamp())))
            # Record the file before it gets its final name, so that a crash leaves no unrecorded backup.
            await store.record_file(files.series.id, backup.name)
        keys = "RELAY_SECRET_KEYS" if self.settings.secret_keys else self.settings.data_dir / KEY_FILE
        self.log(f"Wrote {path} ({format_size(dump.size)}). A restore also needs {keys}, so keep a copy elsewhere.")

    def _headroom(self) -> Headroom | None:
        """Return the free space that a backup must leave for the embedded database, or None for an external one."""
        if self.settings.database_url is not None:
            return None
        data_dir = self.settings.data_dir.expanduser()
        # Relay rejects events when free space falls to the reserve, so leave one and a half times as much.
        return Headroom(data_dir, Volume(data_dir).measure().reserve * 3 // 2)


@asynccontextmanager
async def daily_backups(
    settings: Settings, *, container: bool, log: LogMessage, warn: LogMessage
) -> AsyncIterator[None]:
    """Store the backup settings, and run the schedule during the block if there is a backup directory.

    It runs in a daemon thread, so that a directory that hangs cannot block ingest or the exit.
    """
    directory = settings.backup_dir.expanduser().absolute() if isinstance(settings.backup_dir, Path) else None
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
    """Store the backup settings in the database, and warn if the backups have stopped."""
    name = None if directory is None else str(directory)
    try:
        async with find_installation(settings).database("relay up", 1, timeout=STATEMENT_SECONDS) as database:
            with database_errors():
                store = BackupStore(database)
                await store.register(name, is_embedded=settings.database_url is None, is_off=settings.backup_dir == OFF)
                status = await store.status()
                if status.state is BackupState.STOPPED:
                    warn(describe_backups(status))
    except CannotRun as error:
        warn(f"The console may show an outdated backup status. {error}")
