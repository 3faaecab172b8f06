"""Wake dispatchers with LISTEN/NOTIFY when deliveries become due.

A wake-up is only a hint. Dispatchers also poll, so a lost wake-up delays deliveries but loses none. It has no payload,
and it is sent in its own transaction because NOTIFY takes a server-wide lock at commit.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable

from relay.store.db import errors
from relay.store.db.address import connect
from relay.store.db.database import CONNECT_TIMEOUT, Database

CHANNEL = "relay_wakeups"

PING_INTERVAL_SECONDS = 30.0
"""Interval between the listener's pings, which detect a silently dropped connection."""

PING_TIMEOUT_SECONDS = 5.0


class WakeupSender:
    """Sends the PostgreSQL notifications that wake dispatchers. `database` should commit asynchronously."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def send(self) -> None:
        async with self._database.connection() as connection:
            await connection.execute("select pg_notify($1, '')", CHANNEL)


class WakeupListener:
    """A listener for wake-ups on a dedicated connection."""

    def __init__(
        self,
        dsn: str,
        *,
        name: str,
        quiet_seconds: float = PING_INTERVAL_SECONDS,
        ping_timeout_seconds: float = PING_TIMEOUT_SECONDS,
        connect_seconds: float = CONNECT_TIMEOUT,
    ) -> None:
        self._dsn = dsn
        self._name = name
        self._quiet_seconds = quiet_seconds
        self._ping_timeout_seconds = ping_timeout_seconds
        self._connect_seconds = connect_seconds

    async def listen(self, on_wakeup: Callable[[], None], on_ping: Callable[[], None] = lambda: None) -> None:
        """Call `on_wakeup` for each wake-up and `on_ping` after each successful ping, until canceled.

        Raise `StoreUnavailable` if the connection is lost.
        """
        with errors.translate_errors():
            connection = await connect(
                self._dsn,
                timeout=self._connect_seconds,
                command_timeout=self._ping_timeout_seconds,
                server_settings={"application_name": self._name},
            )
        lost = asyncio.Event()
        connection.add_termination_listener(lambda _: lost.set())
        try:
            with errors.translate_errors():
                await connection.add_listener(CHANNEL, lambda *_: on_wakeup())
                # Deliveries may have become due before the listener was connected.
                on_wakeup()
                while not await _is_set(lost, timeout=self._quiet_seconds):
                    await connection.execute("select 1")
                    on_ping()
            raise errors.StoreUnavailable("the connection that listens for wake-ups was lost")
        finally:
            connection.terminate()


async def _is_set(event: asyncio.Event, *, timeout: float) -> bool:
    try:
        async with asyncio.timeout(timeout):
            await event.wait()
    except TimeoutError:
        return False
    return True
