"""Wake dispatchers with LISTEN/NOTIFY when deliveries become due.

A wake-up is only a hint. Dispatchers also poll, so a lost wake-up delays deliveries but loses none. It is sent in its
own transaction, because NOTIFY takes a server-wide lock at commit. Its payload lists the endpoints that have new
deliveries. An empty payload means that any endpoint may have some.

PostgreSQL wakes every listener for every notification, so only one dispatcher listens all the time. It holds an
advisory lock, and is called the first responder.

The other dispatchers are backups. After a wake-up, each stops listening for `BACKUP_SECONDS` and then scans the queue.
The scan finds deliveries if the first responder is busy, slow or gone. While wake-ups keep coming and a backup's scans
find nothing, its pause doubles.
"""

import asyncio
from collections.abc import Callable, Collection, Sequence
from uuid import UUID

import asyncpg

from relay.settings.conninfo import ConnectionString
from relay.store.db import errors
from relay.store.db.address import connect
from relay.store.db.database import CONNECT_TIMEOUT, TCP_SETTINGS, Database
from relay.store.db.switchover import watch_for

CHANNEL = "relay_wakeups"

MAX_ENDPOINTS = 200
"""The most endpoints that one wake-up lists. PostgreSQL limits a payload to 8,000 bytes."""

FIRST_RESPONDER_LOCK = 0x52454C57
_TRY_LOCK = "select pg_try_advisory_lock($1)"

BACKUP_SECONDS, MAX_BACKUP_SECONDS = 0.2, 1.0
"""Bounds of the time for which a dispatcher that is not the first responder ignores wake-ups."""

PING_INTERVAL_SECONDS = 30.0
"""Interval between the listener's pings, which detect a silently dropped connection."""

PING_TIMEOUT_SECONDS = 5.0


class WakeupSender:
    """Sends the PostgreSQL notifications that wake dispatchers. `database` should commit asynchronously."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def send(self, endpoints: Collection[UUID] = ()) -> None:
        """Announce new deliveries for the given endpoints, or for any endpoint if none are given."""
        payload = " ".join([endpoint.hex for endpoint in endpoints]) if len(endpoints) <= MAX_ENDPOINTS else ""
        async with self._database.connection() as connection:
            await connection.execute("select pg_notify($1, $2)", CHANNEL, payload)


class WakeupListener:
    """A listener for wake-ups on a dedicated connection."""

    def __init__(
        self,
        dsn: str | ConnectionString,
        *,
        name: str,
        quiet_seconds: float = PING_INTERVAL_SECONDS,
        ping_timeout_seconds: float = PING_TIMEOUT_SECONDS,
        connect_seconds: float = CONNECT_TIMEOUT,
    ) -> None:
        self._dsn = dsn
        self._name = name
        self._ping_interval_seconds = quiet_seconds
        self._ping_timeout_seconds = ping_timeout_seconds
        self._connect_seconds = connect_seconds

    async def listen(
        self,
        on_wakeup: Callable[[Sequence[UUID]], None],
        on_ping: Callable[[], None] = lambda: None,
        *,
        always: bool = False,
        has_claimed: Callable[[], bool] = lambda: True,
    ) -> None:
        """Call `on_wakeup` with each wake-up's endpoints and `on_ping` after each successful ping, until canceled.

        With `always`, act as the first responder even without the lock. `has_claimed` returns whether this process
        has claimed deliveries since the previous call. Raise `StoreUnavailable` if the connection is lost.
        """
        with errors.translate_errors():
            connection = await connect(
                self._dsn,
                timeout=self._connect_seconds,
                command_timeout=self._ping_timeout_seconds,
                server_settings={"application_name": self._name, **TCP_SETTINGS},
            )
        # `interrupted` ends a period of listening: the connection was lost, or a backup got a wake-up.
        lost, interrupted = asyncio.Event(), asyncio.Event()
        connection.add_termination_listener(lambda _: lost.set())
        connection.add_termination_listener(lambda _: interrupted.set())

        def on_notification(_connection: object, _pid: int, _channel: str, payload: object) -> None:
            if is_first_responder:  # The loop below sets this before it listens.
                on_wakeup(_endpoints(str(payload)))
            else:
                interrupted.set()

        clock = asyncio.get_running_loop().time
        pause = 0.0
        watch = watch_for(self._dsn)
        try:
            with errors.translate_errors():
                await watch.add(connection)
                while not lost.is_set():
                    interrupted.clear()
                    is_first_responder = always or await connection.fetchval(_TRY_LOCK, FIRST_RESPONDER_LOCK)
                    await connection.add_listener(CHANNEL, on_notification)
                    # Deliveries may have become due while this connection was not listening.
                    on_wakeup(())
                    listening_since = clock()
                    while not await _wait_until_set(interrupted, timeout=self._ping_interval_seconds):
                        await connection.execute("select 1")
                        on_ping()
                    await connection.remove_listener(CHANNEL, on_notification)
                    pause = next_pause(pause, clock() - listening_since, has_claimed=has_claimed())
                    await _wait_until_set(lost, timeout=pause)
            raise errors.StoreUnavailable("the connection that listens for wake-ups was lost")
        except asyncpg.InterfaceError as error:  # asyncpg reports a lost connection as a usage error.
            raise errors.StoreUnavailable("the connection that listens for wake-ups was lost") from error
        finally:
            connection.terminate()


def next_pause(previous: float, quiet_seconds: float, *, has_claimed: bool) -> float:
    """Return how long a backup ignores wake-ups. It had listened for `quiet_seconds` when the last one arrived."""
    if has_claimed or quiet_seconds >= MAX_BACKUP_SECONDS:
        return BACKUP_SECONDS
    return min(max(2 * previous, BACKUP_SECONDS), MAX_BACKUP_SECONDS)


def _endpoints(payload: str) -> Sequence[UUID]:
    """Parse a wake-up's payload. An unknown format gives no endpoints, which stands for any endpoint."""
    try:
        return [UUID(text) for text in payload.split()]
    except ValueError:
        return ()


async def _wait_until_set(event: asyncio.Event, *, timeout: float) -> bool:
    """Return True as soon as the event is set, or False after `timeout` seconds."""
    try:
        async with asyncio.timeout(timeout):
            await event.wait()
    except TimeoutError:
        return False
    return True
