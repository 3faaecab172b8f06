"""Start, supervise and stop the embedded PostgreSQL servers for `relay up`.

While a server restarts, the services wait as they would for any database outage. An interrupted start is fully cleaned
up before the cancellation propagates.
"""

from __future__ import annotations

import asyncio
import contextlib
import threading
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path
from typing import TypeVar

from relay.app.connections import of_server
from relay.app.installation import KEY_FILE, Installation, away, keys_of_folder, one_line, read_keys
from relay.domain.auth.secret import Secret
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.store.db.errors import StoreUnavailable
from relay.store.encryption.keys import is_sealed
from relay.tools.embedded import EmbeddedFault, EmbeddedReplicas, running_dsn

LOOK_SECONDS = 1.0
"""How often to check that the server processes are alive. Standbys are queried less often."""

RETRY_SECONDS = 5.0
"""The delay after a failed restart."""

Say = Callable[[str], None]
T = TypeVar("T")


@asynccontextmanager
async def local_database(
    settings: Settings, replicas: int, *, say: Say, notice: Say
) -> AsyncIterator[asyncio.Task[None]]:
    """Run `replicas` servers during the block, ensure that an encryption key exists, and yield the supervisor task.

    The task ends only on an unexpected exception. `log` receives progress messages and `warn` receives problems. May
    raise `CannotRun`.
    """
    folder = settings.data_dir.expanduser().absolute()
    database = EmbeddedReplicas(folder, replicas, quorum=settings.journal_quorum, connections=of_server(settings))
    servers = "" if replicas == 1 else f" ({replicas} servers, quorum {settings.journal_quorum})"
    say(f"Starting the database{servers} in {folder}")
    try:
        async with contextlib.AsyncExitStack() as stack:
            stack.push_async_callback(_stop, database)
            await _in_thread(database.start, say)
            stack.callback(say, "Stopping the database")
            await _keys(settings, folder)
            keeper = asyncio.create_task(_keep(database, notice), name="database")
            stack.push_async_callback(_cancelled, keeper)
            yield keeper
    except EmbeddedFault as fault:
        raise CannotRun(one_line(fault)) from fault


async def _keys(settings: Settings, folder: Path) -> None:
    """Create an encryption key if there is none, unless the database holds secrets encrypted with a missing key."""
    if settings.secret_keys is not None or read_keys(folder) is not None:
        return
    dsn = running_dsn(folder)
    if dsn is None:
        raise CannotRun(f"The database in {folder} stopped unexpectedly. Check its log there, then try again.")
    async with Installation(Secret(dsn), ()).database("relay up", 1) as database:
        try:
            sealed = await is_sealed(database)
        except StoreUnavailable as fault:
            raise away(fault) from fault
    if sealed:
        raise CannotRun(
            f"{folder / KEY_FILE} is missing, and the database holds secrets encrypted with its key. Restore "
            "the file from a backup, or set RELAY_SECRET_KEYS. To start over, use another data directory."
        )
    keys_of_folder(folder)


async def _in_thread(work: Callable[..., T], say: Say) -> T:
    """Run `work` in a thread and forward its messages. On cancellation, ask it to stop and wait for it."""
    loop = asyncio.get_running_loop()
    give_up = threading.Event()

    def say_from_thread(line: str) -> None:
        loop.call_soon_threadsafe(say, line)

    doing = asyncio.ensure_future(asyncio.to_thread(work, say_from_thread, give_up=give_up))
    try:
        return await asyncio.shield(doing)
    except asyncio.CancelledError:
        give_up.set()
        await asyncio.wait([doing])
        if not doing.cancelled():
            doing.exception()  # Discard the error that the cancellation caused.
        raise


async def _stop(database: EmbeddedReplicas) -> None:
    """Stop the servers, and finish doing so even if canceled."""
    stop = asyncio.ensure_future(asyncio.to_thread(database.stop))
    try:
        await asyncio.shield(stop)
    except asyncio.CancelledError:
        await asyncio.wait([stop])
        raise


async def _keep(database: EmbeddedReplicas, notice: Say) -> None:
    """Restart or rebuild servers that have failed."""
    while True:
        await asyncio.sleep(LOOK_SECONDS)
        try:
            well = await _in_thread(database.mend, notice)
        except EmbeddedFault as fault:
            notice(f"The database failed to restart: {one_line(fault)}")
            well = False
        if not well:
            await asyncio.sleep(RETRY_SECONDS)


async def _cancelled(task: asyncio.Task[None]) -> None:
    task.cancel()
    await asyncio.wait([task])
