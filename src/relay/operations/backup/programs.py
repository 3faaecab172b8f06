"""Run `pg_dump` and `pg_restore`, and report the progress of long steps."""

import asyncio
import math
import os
import signal
import tempfile
import time
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager, suppress
from pathlib import Path

from relay.app.installation import one_line
from relay.app.local_database import LogMessage
from relay.app.wiring.runtime import background_task
from relay.embedded import EmbeddedError
from relay.embedded.programs import find_programs, program_environment
from relay.process.errors import CannotRun
from relay.settings import Settings

TIMEOUT_SECONDS = 86_400.0
"""The time limit for a backup or a restore."""

PROGRESS_SECONDS = 2.0
KILL_SECONDS = 30.0
"""How long to wait for a killed program to exit."""

_BUFFER_BYTES = 16 * 1024 * 1024
"""The size of the output buffer, which must hold all of a dump's table definitions."""

_MAX_ERROR_BYTES = 1_000


class ProgramFailed(CannotRun):
    """A program exited with an error. The message is the start of its error output."""


def configured_program(settings: Settings, name: str) -> Path | None:
    """Return the program's path in RELAY_POSTGRES_BIN, or None to use the bundled one."""
    return None if settings.postgres_bin is None else settings.postgres_bin.expanduser() / name


@asynccontextmanager
async def run_program(name: str | Path, *arguments: str) -> AsyncIterator[asyncio.subprocess.Process]:
    """Start a program, and wait for it after the block. Kill it if the block fails. May raise `CannotRun`.

    `name` is a path, or the name of a bundled program.
    """
    try:
        path = Path.cwd() / name if isinstance(name, Path) else find_programs().path(name)
    except EmbeddedError as error:
        raise CannotRun(f"Cannot run the bundled {name}. {one_line(error)}") from error
    with tempfile.TemporaryFile() as errors:
        try:
            process = await asyncio.create_subprocess_exec(
                path,
                *arguments,
                stdin=asyncio.subprocess.DEVNULL,
                stdout=asyncio.subprocess.PIPE,
                stderr=errors,
                env=program_environment(),
                limit=_BUFFER_BYTES,
                start_new_session=True,  # Ctrl-C reaches only Relay, which then stops the program.
            )
        except OSError as error:
            raise CannotRun(f"Cannot run {path}: {error.strerror}.") from error
        try:
            yield process
            await process.wait()
        finally:
            await _end(process)
        if process.returncode != 0:
            errors.seek(0)
            message = " ".join(errors.read(_MAX_ERROR_BYTES).decode(errors="replace").split())
            raise ProgramFailed(message or f"{name} exited with status {process.returncode}")


async def _end(process: asyncio.subprocess.Process) -> None:
    """Kill the program if it still runs, with the children that a wrapper script has started."""
    if process.returncode is None:
        with suppress(ProcessLookupError):
            os.killpg(process.pid, signal.SIGKILL)
    with suppress(TimeoutError):  # A process cannot die while its disk hangs. The caller reports why it was killed.
        await asyncio.wait_for(process.communicate(), KILL_SECONDS)


@asynccontextmanager
async def show_progress(log: LogMessage, status: Callable[[], str]) -> AsyncIterator[None]:
    """Log `status()` at the start of the block and then periodically."""
    started = time.monotonic()

    async def repeat() -> None:
        while True:
            await asyncio.sleep(PROGRESS_SECONDS)
            log(f"{status()} ({time.monotonic() - started:.0f} s)")

    log(status())
    async with background_task(repeat(), name="progress"):
        yield


def format_size(size: int) -> str:
    if size < 1e6:
        return f"{math.ceil(size / 1e3)} kB"
    return f"{size / 1e6:.1f} MB" if size < 1e9 else f"{size / 1e9:,.1f} GB"
