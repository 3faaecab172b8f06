"""Wake dispatchers with LISTEN/NOTIFY when deliveries become due.

A wake-up is only a hint. Dispatchers also poll, so a lost wake-up delays deliveries but loses none. It is sent in its
own transaction, because NOTIFY takes a server-wide lock at commit. Its payload lists the endpoints that have new
deliveries. An empty payload means that any endpoint may have some.

Every dispatcher receives every wake-up. So that they do not all claim at once, one listener holds an advisory lock that
makes it the first responder.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection, Sequence
from uuid import UUID

from relay.store.db import errors
from relay.store.db.address import connect
from relay.store.db.database import CONNECT_TIMEOUT, Connection, Database

CHANNEL = "relay_wakeups"

MAX_ENDPOINTS = 200
"""The most endpoints that one wake-up lists. PostgreSQL limits a payload to 8,000 bytes."""

FIRST_RESPONDER_LOCK = 0x52454C57

TAKEOVER_SECONDS = 2.0
"""Interval at which the other listeners try to become the first responder."""

PING_INTERVAL_SECONDS = 30.0
"""Interval between the listener's pings, which detect a silently dropped connection."""

PING_TIMEOUT_SECONDS = 5.0


class WakeupSender:
    """Sends the PostgreSQL notifications that wake dispatchers. `database` should commit asynchronously."""

    def __init__(self, database: Database) -> None:
        self._database = database

    async def send(self, endpoints: Collection[UUID] = ()) -> None:
        """Announce new deliveries for the given endpoints, or for any endpoint if none are given."""
        payload = " ".join([each.hex for each in endpoints]) if len(endpoints) <= MAX_ENDPOINTS else ""
        async with self._database.connection() as connection:
            await connection.execute("select pg_notify($1, $2)", CHANNEL, payload)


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
        self.is_first_responder = False

    async def listen(
        self, on_wakeup: Callable[[Sequence[UUID]], None], on_ping: Callable[[], None] = lambda: None
    ) -> None:
        """Call `on_wakeup` with each wake-up's endpoints and `on_ping` after each successful ping, until canceled.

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
                await self._ping(connection)
                await connection.add_listener(CHANNEL, lambda *args: on_wakeup(_endpoints(args[-1])))
                # Deliveries may have become due before the listener was connected.
                on_wakeup(())
                while not await _is_set(lost, timeout=self._ping_interval):
                    await self._ping(connection)
                    on_ping()
            raise errors.StoreUnavailable("the connection that listens for wake-ups was lost")
        finally:
            connection.terminate()

    async def _ping(self, connection: Connection) -> None:
        # This also succeeds if the session already holds the lock.
        self.is_first_responder = await connection.fetchval("select pg_try_advisory_lock($1)", FIRST_RESPONDER_LOCK)

    @property
    def _ping_interval(self) -> float:
        return self._quiet_seconds if self.is_first_responder else min(self._quiet_seconds, TAKEOVER_SECONDS)


def _endpoints(payload: str) -> Sequence[UUID]:
    """Parse a wake-up's payload. One in an unknown format still counts as a wake-up."""
    try:
        return [UUID(each) for each in payload.split()]
    except ValueError:
        return ()


async def _is_set(event: asyncio.Event, *, timeout: float) -> bool:
    try:
        async with asyncio.timeout(timeout):
            await event.wait()
    except TimeoutError:
        return False
    return True
