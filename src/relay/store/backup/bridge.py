"""Lend one of Relay's database sessions to `pg_dump` through a private Unix socket.

The bundled `pg_dump` is built without TLS, so it cannot connect to most servers by itself. Relay logs in instead, and
then forwards bytes in both directions. `DATABASE_URL` therefore means the same for a backup as for the services, and
no password is passed to another process.
"""

import asyncio
import struct
import tempfile
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, closing, contextmanager
from typing import cast

from relay.store.db.calls import Connection, on
from relay.store.db.database import Database, discard_connection

_PARAMETERS = ("server_version", "client_encoding", "standard_conforming_strings", "integer_datetimes")
_LENGTH = struct.Struct("!I")


class NoTemporaryDirectory(Exception):
    """`/tmp` is not writable. This is not an `OSError`, which the store would take for a lost connection."""


@contextmanager
def private_directory() -> Iterator[str]:
    """Yield a temporary directory with mode 0700. It is not in TMPDIR, whose path may be too long for a socket."""
    try:
        directory = tempfile.TemporaryDirectory(prefix="relay-dump-", dir="/tmp")
    except OSError as error:
        raise NoTemporaryDirectory(error.strerror) from error
    with directory as path:
        yield path


@asynccontextmanager
async def dump_session(database: Database) -> AsyncIterator[str]:
    """Yield a libpq connection string that is good for one connection. The pool must allow two connections.

    May raise `StoreUnavailable`, `NoTemporaryDirectory` or `OSError`.
    """
    # `guard` keeps retention from dropping partitions during the dump. `lent` is the session that `pg_dump` gets.
    async with database.transaction() as guard, database.dedicated_connection() as lent:
        for connection in (guard, lent):
            await on(connection).execute("prepare_bulk_session")
        await on(guard).execute("hold_partitions")
        client = _Client(lent._transport, _greeting(lent))  # type: ignore[union-attr] # asyncpg has no public API for this
        try:
            with private_directory() as directory:
                listener = await asyncio.get_running_loop().create_unix_server(
                    lambda: client, f"{directory}/.s.PGSQL.5432"
                )
                with closing(listener):
                    yield f"host={directory} port=5432 user=relay dbname=relay"
        finally:
            client.close()
            discard_connection(lent)


def _greeting(connection: Connection) -> bytes:
    """Return the messages that end a login: AuthenticationOk, ParameterStatus and ReadyForQuery."""
    settings = connection.get_settings()
    parameters = [(b"S", f"{name}\0{getattr(settings, name)}\0".encode()) for name in _PARAMETERS]
    messages = [(b"R", _LENGTH.pack(0)), *parameters, (b"Z", b"I")]
    return b"".join(kind + _LENGTH.pack(_LENGTH.size + len(body)) + body for kind, body in messages)


class _Forwarder(asyncio.Protocol):
    """Writes what it receives to `peer`, and pauses the peer while its own connection is congested."""

    def __init__(self, peer: asyncio.Transport) -> None:
        self._peer = peer

    def data_received(self, data: bytes) -> None:
        if not self._peer.is_closing():
            self._peer.write(data)

    def pause_writing(self) -> None:
        self._peer.pause_reading()

    def resume_writing(self) -> None:
        self._peer.resume_reading()

    def connection_lost(self, _: Exception | None) -> None:
        # A second close() breaks asyncio's TLS transport, and asyncpg still uses it to end the session.
        if not self._peer.is_closing():
            self._peer.close()


class _Client(_Forwarder):
    """The connection from `pg_dump`.

    The session is already logged in, so this replies to the startup message with `greeting`. It forwards all later data
    to the server.
    """

    def __init__(self, server: asyncio.Transport, greeting: bytes) -> None:
        super().__init__(server)
        self._greeting = greeting
        self._startup: bytes | None = b""  # The startup message so far, or None once it is complete.
        self._transport: asyncio.Transport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._peer.set_protocol(_Forwarder(self._transport))

    def data_received(self, data: bytes) -> None:
        if self._startup is None:
            super().data_received(data)
            return
        self._startup += data
        # The message begins with its own length.
        if len(self._startup) >= _LENGTH.size and len(self._startup) >= _LENGTH.unpack_from(self._startup)[0]:
            assert self._transport is not None, "data arrives only on a connection"
            self._startup = None
            self._transport.write(self._greeting)

    def close(self) -> None:
        if self._transport is not None:
            self._transport.abort()
