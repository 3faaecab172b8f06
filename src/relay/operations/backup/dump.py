"""Write a backup to a file or a stream.

A backup's "obstacles" are the dependencies of Relay's tables on other objects that would prevent a restore into an
empty database.
"""

import asyncio
import os
import select
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from contextlib import AsyncExitStack, asynccontextmanager, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from relay.app.installation import Installation, database_errors
from relay.app.local_database import LogMessage
from relay.app.wiring.runtime import background_task
from relay.operations.backup.archive import Archive
from relay.operations.backup.files import Headroom, in_thread, new_file
from relay.operations.backup.programs import (
    TIMEOUT_SECONDS,
    ProgramFailed,
    configured_program,
    format_size,
    run_program,
    show_progress,
)
from relay.operations.backup.selection import summarize
from relay.operations.database import existing_database
from relay.portability.paths import is_present
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.backup.bridge import NoTemporaryDirectory, dump_session, private_directory
from relay.store.backup.objects import DumpScope, find_dump_scope, find_lock_wait, find_outside_dependencies
from relay.store.backup.status import BackupStore
from relay.store.db.database import Database
from relay.store.db.errors import NotMigrated, StoreUnavailable
from relay.store.db.migrate import find_later_schema

HEADROOM_BYTES = 32 * 1024 * 1024
"""The space that a manual backup leaves on the embedded database's volume, which is two WAL segments."""

LOCK_SECONDS = 20
"""How long `pg_dump` waits for a table before the backup releases its locks and starts again.

A backup uses two database sessions. `pg_dump` may be queued behind a statement that waits for the other session, which
is a deadlock that PostgreSQL cannot detect.
"""

WATCH_SECONDS = 0.05
PROGRESS_CHECK_SECONDS = 1.0
LOCK_QUERY_SECONDS = 10.0

_CHUNK_BYTES = 1024 * 1024


async def back_up(
    settings: Settings, path: Path, *, overwrite: bool, programs: Path | None, pg_dump: Path | None, log: LogMessage
) -> int:
    """Back up the database without migrating it, and return the file's size. May raise `CannotRun`.

    `programs` is a directory of PostgreSQL executables that replace the bundled ones to start the embedded server.
    """
    headroom = Headroom(settings.data_dir.expanduser(), HEADROOM_BYTES) if settings.database_url is None else None
    # The stack keeps the dump's context open until the file is complete, so only a complete backup is recorded.
    async with AsyncExitStack() as stack:
        with file_errors(path), new_file(path, overwrite=overwrite) as file:
            dump = await stack.enter_async_context(_manual_dump(settings, str(path), programs, pg_dump, log))
            obstacles = await dump.to_file(file, headroom)
        if obstacles:
            raise CannotRun(f"{path} was written, but {describe_obstacles(obstacles)}")
    return dump.size


async def stream_backup(
    settings: Settings, descriptor: int, *, programs: Path | None, pg_dump: Path | None, log: LogMessage
) -> int:
    """Like `back_up`, but write to a file descriptor."""
    async with _manual_dump(settings, "the backup", programs, pg_dump, log) as dump:
        with file_errors("stdout"):
            obstacles = await dump.to_stream(descriptor)
        if obstacles:
            raise CannotRun(f"The backup was written, but {describe_obstacles(obstacles)}")
    return dump.size


@asynccontextmanager
async def _manual_dump(
    settings: Settings, name: str, programs: Path | None, pg_dump: Path | None, log: LogMessage
) -> AsyncIterator[Dump]:
    """Start the database if needed, and show progress. Record the backup if the block succeeds."""
    async with existing_database(settings, log, programs) as dsn:
        pg_dump = pg_dump or configured_program(settings, "pg_dump")
        dump = Dump(Installation(dsn, ()), log, pg_dump)
        started = time.monotonic()
        async with show_progress(log, lambda: f"Writing {name}: {dump.describe_progress()}"):
            yield dump
        try:
            async with dump.installation.database("relay backup", 1) as database:
                with database_errors(NotMigrated):
                    await BackupStore(database).record_manual(time.monotonic() - started)
        except CannotRun as error:
            log(f"Warning: the backup is complete, but the console will not show it. {error}")


@contextmanager
def file_errors(destination: Path | str) -> Iterator[None]:
    """Convert a failure to write a backup to `CannotRun`."""
    try:
        yield
    except FileExistsError as error:
        raise CannotRun(f"{destination} already exists. Choose another name, or use --force to replace it.") from error
    except OSError as error:
        raise CannotRun(f"Cannot write to {destination}: {error.strerror}.") from error
    except ProgramFailed as error:
        advice = ""
        if "version mismatch" in str(error):
            advice = ". Set RELAY_POSTGRES_BIN to a directory with the pg_dump and pg_restore of the server's version."
        raise CannotRun(f"The backup to {destination} failed: {error}{advice}") from error


def describe_obstacles(obstacles: list[str]) -> str:
    return (
        f"cannot be restored into an empty database: {summarize(obstacles)}. "
        "Remove these additions from Relay's tables, and back up again."
    )


@dataclass(slots=True)
class Dump:
    """One backup. `size` counts the bytes written so far. Its methods can raise `CannotRun` or `OSError`.

    The backup fails if it writes nothing for `stall_seconds`, whatever the cause.
    """

    installation: Installation
    warn: LogMessage
    pg_dump: Path | None = None
    lock_seconds: int = LOCK_SECONDS
    stall_seconds: float = TIMEOUT_SECONDS
    size: int = 0
    waiting_for: str | None = None  # The likely cause of a stall, for messages.

    def describe_progress(self) -> str:
        return format_size(self.size) + (f", waiting for {self.waiting_for}" if self.waiting_for else "")

    async def to_file(self, file: Path, headroom: Headroom | None) -> list[str]:
        """Write the dump, and return the dependencies that would prevent its restore."""

        def measure() -> None:
            self.size = file.stat().st_size
            if headroom is not None:
                headroom.check(file.parent)

        async def watch_file(process: asyncio.subprocess.Process) -> None:
            while process.returncode is None:
                await asyncio.sleep(WATCH_SECONDS)
                await _access_destination(measure)

        await _access_destination(measure)
        async with self._open() as (database, scope):
            await self._run(database, scope, watch_file, f"--file={file}")
            await _access_destination(measure)
            return await self._find_obstacles(database, scope, file)

    async def to_stream(self, descriptor: int) -> list[str]:
        """Like `to_file`. A stream cannot be read back, so the checks use a small dump without rows."""

        async def copy_output(process: asyncio.subprocess.Process) -> None:
            assert process.stdout is not None, "the output is a pipe"
            while chunk := await process.stdout.read(_CHUNK_BYTES):
                await _access_destination(partial(_write_all, descriptor, chunk))
                self.size += len(chunk)

        async with self._open() as (database, scope):
            with private_directory() as directory:
                outline = Path(directory, "outline.dump")
                await self._run(database, scope, lambda process: process.wait(), "--schema-only", f"--file={outline}")
                obstacles = await self._find_obstacles(database, scope, outline, has_rows=False)
            await self._run(database, scope, copy_output)
        return obstacles

    @asynccontextmanager
    async def _open(self) -> AsyncIterator[tuple[Database, DumpScope]]:
        """Connect and find the schema to dump. Stop the block if the backup stalls."""
        async with (
            self.installation.database("relay backup", 3, timeout=TIMEOUT_SECONDS) as database,
            self._limit_stalls(database),
        ):
            with database_errors():
                if (scope := await find_dump_scope(database)) is None:
                    raise CannotRun("The database has no Relay tables. Check DATABASE_URL or RELAY_DATA_DIR.")
                try:
                    yield database, scope
                except NoTemporaryDirectory as error:
                    raise CannotRun(
                        f"A backup needs a writable /tmp: {error}. For a read-only container, add `--tmpfs /tmp`."
                    ) from error

    @asynccontextmanager
    async def _limit_stalls(self, database: Database) -> AsyncIterator[None]:
        deadline = asyncio.timeout(self.stall_seconds)
        try:
            async with deadline, background_task(self._watch_progress(database, deadline), name="watching the backup"):
                yield
        except TimeoutError as error:
            if not deadline.expired():
                raise
            cause = f"It waited for {self.waiting_for}." if self.waiting_for else "Check the database and the disks."
            raise CannotRun(
                f"The backup made no progress for {self.stall_seconds:,g} s, so Relay stopped it. {cause}"
            ) from error

    async def _watch_progress(self, database: Database, deadline: asyncio.Timeout) -> None:
        """Extend the deadline while the backup grows. Otherwise find out whether it waits for a lock."""
        size = self.size
        while True:
            await asyncio.sleep(PROGRESS_CHECK_SECONDS)
            if deadline.expired():
                return
            if self.size != size:
                size, self.waiting_for = self.size, None
                deadline.reschedule(asyncio.get_running_loop().time() + self.stall_seconds)
                continue
            try:
                self.waiting_for = await find_lock_wait(database, LOCK_QUERY_SECONDS)
            except StoreUnavailable as error:  # Only this check needs another connection, so the backup can go on.
                self.waiting_for = f"pg_dump or the database (cannot check for locks: {error})"

    async def _run(
        self,
        database: Database,
        scope: DumpScope,
        follow: Callable[[asyncio.subprocess.Process], Awaitable[object]],
        *extra: str,
    ) -> None:
        """Run `pg_dump`, and start it again whenever it times out waiting for its locks.

        It writes nothing until it has the locks, so a stream can start again too. `follow` waits for the process to
        finish.
        """
        options = ["--format=custom", "--compress=1", "--encoding=UTF8", f"--schema={scope.schema}", *extra]
        options.append(f"--lock-wait-timeout={self.lock_seconds}s")
        options += [f"--exclude-table={name}" for name in scope.unreadable]
        while True:
            started = time.monotonic()
            try:
                async with (
                    dump_session(database) as session,
                    run_program(self.pg_dump or "pg_dump", *options, session) as process,
                ):
                    await follow(process)
            except ProgramFailed as error:
                # The server may report the timeout in any language.
                is_lock_timeout = "LOCK TABLE" in str(error) and time.monotonic() - started >= self.lock_seconds
                if self.size or not is_lock_timeout:
                    raise
            else:
                return

    async def _find_obstacles(
        self, database: Database, scope: DumpScope, file: Path, *, has_rows: bool = True
    ) -> list[str]:
        """Return the obstacles of the dump in `file`, and warn about the tables that a restore may lack."""
        selection = await Archive(file, _pg_restore_beside(self.pg_dump)).select(has_rows=has_rows)
        if scope.unreadable:
            self.warn(f"Warning: the backup omits tables that Relay's role cannot read: {summarize(scope.unreadable)}")
        if await _has_later_schema(database):
            # The checks below would mistake that version's objects for another application's.
            self.warn("Warning: a later version of Relay has migrated the database. Restore this backup with that one.")
            return []
        # `selection.entries` are Relay's objects, and `selection.others` are the rest of the schema.
        if tables := [str(entry) for entry in selection.others if entry.kind == "table"]:
            self.warn(
                f"Warning: a restore skips these if the target lacks something that they need: {summarize(tables)}"
            )
        return await find_outside_dependencies(database, [entry.oid for entry in selection.entries])


async def _access_destination(work: Callable[[], None]) -> None:
    """Run file I/O in a thread. Convert an `OSError` here, or the store would mistake it for a lost connection."""
    try:
        await in_thread(work)
    except OSError as error:
        raise CannotRun(f"Cannot write the backup: {error.strerror}.") from error


def _write_all(descriptor: int, data: bytes) -> None:
    rest = memoryview(data)
    while rest:
        select.select([], [descriptor], [])  # The parent process may have made the descriptor non-blocking.
        rest = rest[os.write(descriptor, rest) :]


async def _has_later_schema(database: Database) -> bool:
    """Return whether a later version of Relay has migrated the database."""
    try:
        return await find_later_schema(database) is not None
    except NotMigrated:  # A database whose migrations differ can still be backed up.
        return True


def _pg_restore_beside(pg_dump: Path | None) -> Path | None:
    if pg_dump is None:
        return None
    path = pg_dump.with_name("pg_restore")
    return path if is_present(path) else None
