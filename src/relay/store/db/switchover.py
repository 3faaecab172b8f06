"""Leave a server that has become read-only, once the same connection string leads to a writable one.

After a switchover, the old server may keep its connections and serve outdated reads, so no error ends them. When one
connection is read-only, the process therefore looks for a writable server. When any new connection reaches one, the
process closes its connections to other servers. Their users reconnect, as they do after a restart of the database.
"""

import asyncio
from contextlib import suppress
from datetime import datetime
from weakref import WeakKeyDictionary, WeakValueDictionary

import asyncpg

from relay.settings.conninfo import ConnectionString
from relay.store.db import errors
from relay.store.db.address import connect
from relay.store.db.calls import Connection

SEARCH_INTERVAL_SECONDS = 1.0
SEARCH_TIMEOUT_SECONDS = 5.0


class ServerWatch:
    """One process's direct connections for one connection string."""

    def __init__(self, dsn: str | ConnectionString) -> None:
        self._dsn = dsn
        # The start time identifies a server. Its copy can have the same address and system identifier.
        self._servers: WeakKeyDictionary[asyncpg.Connection, datetime | None] = WeakKeyDictionary()
        self._search: asyncio.Task[None] | None = None

    async def add(self, connection: asyncpg.Connection) -> None:
        """Track a new connection. If it is writable, close those that are read-only or lead to other servers.

        Raise `CannotWrite` if an outdated DNS record has led it back to the old server, where revoked keys work.
        """
        try:
            # Without the hint, Pgpool-II sends this to a standby for some of the sessions that can write.
            server = await connection.fetchval("/*NO LOAD BALANCE*/ select pg_postmaster_start_time()")
        except asyncpg.InsufficientPrivilegeError, asyncpg.UndefinedFunctionError:
            server = None  # Each old connection is then closed once it reports that it is read-only.
        others = [other for other in self._servers if not other.is_closed()]
        self._servers[connection] = server
        if is_read_only(connection):
            self.start_search()
            if any(self._servers[other] != server and not is_read_only(other) for other in others):
                raise errors.CannotWrite("the database's address led to a read-only server instead of the writable one")
            return
        for other in others:
            # A session stays read-only even after `alter database` or `alter role` has reset the setting.
            if self._servers[other] != server or is_read_only(other):
                # This looks like a lost connection. `terminate` can crash a task that is preparing a statement.
                other._transport.abort()  # type: ignore[attr-defined] # asyncpg has no public API for this

    def start_search(self) -> None:
        """Look for a writable server in the background, until one responds or every connection is closed."""
        if self._search is None or self._search.done():
            self._search = asyncio.create_task(self._find_writable())

    async def _find_writable(self) -> None:
        while True:
            await asyncio.sleep(SEARCH_INTERVAL_SECONDS)  # noqa: TID251 - connections use real time, like their timeouts
            if all(connection.is_closed() for connection in self._servers):
                return
            with suppress(errors.StoreUnavailable), errors.translate_errors():  # Failed writes report the outage.
                probe = await connect(self._dsn, timeout=SEARCH_TIMEOUT_SECONDS, command_timeout=SEARCH_TIMEOUT_SECONDS)
                try:
                    if not is_read_only(probe):
                        await self.add(probe)
                        return
                finally:
                    probe.terminate()


_watches: WeakValueDictionary[tuple[asyncio.AbstractEventLoop, str], ServerWatch] = WeakValueDictionary()


def watch_for(dsn: str | ConnectionString) -> ServerWatch:
    """Return the watch that this event loop's pools and listeners share. The caller must keep a reference to it."""
    text = dsn if isinstance(dsn, str) else dsn.expose()
    return _watches.setdefault((asyncio.get_running_loop(), text), ServerWatch(dsn))


def is_read_only(connection: Connection) -> bool:
    """Check the settings that the server reported with its last response. This sends no statement."""
    settings = connection.get_settings()
    return "on" in (getattr(settings, "default_transaction_read_only", ""), getattr(settings, "in_hot_standby", ""))
