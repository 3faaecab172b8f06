"""Start, supervise and stop the embedded PostgreSQL servers for `relay up`.

While a server restarts, the gateway and dispatcher wait as they would for any database outage. If startup is canceled,
everything started so far is stopped before the cancellation propagates.
"""

import asyncio
import contextlib
import threading
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from pathlib import Path

from relay.app.connections import embedded_max_connections
from relay.app.installation import (
    KEY_FILE,
    Installation,
    database_errors,
    ensure_keys,
    one_line,
    read_keys,
)
from relay.app.wiring.runtime import background_task
from relay.embedded import EmbeddedError, running_dsn
from relay.embedded.replication.replicas import EmbeddedReplicas
from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.settings.conninfo import ConnectionString
from relay.store.encryption.keys import has_encrypted_data

POLL_SECONDS = 1.0
"""How often to check that the database processes are alive. Standby servers are also queried, but less often."""

RETRY_SECONDS = 5.0
"""The delay after a failed restart."""

LogMessage = Callable[[str], None]


@asynccontextmanager
async def local_database(
    settings: Settings, replicas: int, *, log: LogMessage, warn: LogMessage, programs: Path | None = None
) -> AsyncIterator[asyncio.Task[None]]:
    """Run `replicas` embedded database servers during the block, creating an encryption key if there is none.

    Yield the supervisor task, which restarts failed servers and ends only if it crashes. `log` receives progress
    messages and `warn` receives warnings. `programs` is a directory of PostgreSQL executables to use instead of the
    configured ones. May raise `CannotRun`.
    """
    directory = settings.data_dir.expanduser().absolute()
    database = EmbeddedReplicas(
        directory,
        replicas,
        quorum=settings.journal_quorum,
        connections=embedded_max_connections(settings),
        bin_dir=programs or settings.postgres_bin,
    )
    servers = "" if replicas == 1 else f" ({replicas} servers, quorum {settings.journal_quorum})"
    log(f"Starting the database{servers} in {directory}")
    try:
        async with contextlib.AsyncExitStack() as stack:
            stack.push_async_callback(_stop, database)
            await _in_thread(database.start, log)
            stack.callback(log, "Stopping the database")
            await _ensure_key(settings, directory)
            async with background_task(_supervise(database, warn), name="database") as supervisor:
                yield supervisor
    except EmbeddedError as error:
        raise CannotRun(one_line(error)) from error


async def _ensure_key(settings: Settings, directory: Path) -> None:
    """Create an encryption key if there is none. Raise `CannotRun` if stored secrets need a key that is missing."""
    if settings.secret_keys is not None or read_keys(directory) is not None:
        return
    dsn = running_dsn(directory)
    if dsn is None:
        raise CannotRun(f"The database in {directory} stopped unexpectedly. Check its log there, then try again.")
    async with Installation(ConnectionString(dsn), ()).database("relay up", 1) as database:
        with database_errors():
            has_secrets = await has_encrypted_data(database)
    if has_secrets:
        raise CannotRun(
            f"{directory / KEY_FILE} is missing, and the database holds secrets encrypted with its key. Restore "
            "the file from a backup, or set RELAY_SECRET_KEYS. If the key is lost, put a new one from "
            "`relay admin secret-key` in that file, and run `relay admin reencrypt --give-up`."
        )
    ensure_keys(directory)


async def _in_thread[T](work: Callable[..., T], log: LogMessage) -> T:
    """Run `work` in a thread and forward its messages to `log`. If canceled, stop `work` and wait for it."""
    loop = asyncio.get_running_loop()
    cancel = threading.Event()

    def log_from_thread(line: str) -> None:
        loop.call_soon_threadsafe(log, line)

    future = asyncio.ensure_future(asyncio.to_thread(work, log_from_thread, cancel=cancel))
    try:
        return await asyncio.shield(future)
    except asyncio.CancelledError:
        cancel.set()
        await asyncio.wait([future])
        if not future.cancelled():
            future.exception()  # Retrieve and discard the error that the cancellation caused.
        raise


async def _stop(database: EmbeddedReplicas) -> None:
    """Stop the database servers. Cancellation does not interrupt the shutdown."""
    stop = asyncio.ensure_future(asyncio.to_thread(database.stop))
    try:
        await asyncio.shield(stop)
    except asyncio.CancelledError:
        await asyncio.wait([stop])
        raise


async def _supervise(database: EmbeddedReplicas, warn: LogMessage) -> None:
    """Restart or rebuild servers that have failed."""
    while True:
        await asyncio.sleep(POLL_SECONDS)
        try:
            healthy = await _in_thread(database.repair, warn)
        except EmbeddedError as error:
            warn(f"The database failed to restart: {one_line(error)}")
            healthy = False
        if not healthy:
            await asyncio.sleep(RETRY_SECONDS)
