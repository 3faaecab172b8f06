"""A PostgreSQL proxy that injects network faults at exact points, such as between a commit and its response.

It runs on the test's event loop and knows a little of the wire protocol. Parse names a statement. Bind runs it, except
that `commit` is a simple query. The response ends with ReadyForQuery, which the server sends after the commit.
"""

import asyncio
import socket
import struct
from contextlib import suppress
from types import TracebackType
from typing import Self
from urllib.parse import parse_qs, urlsplit, urlunsplit

CHUNK_BYTES = 65536
PARSE = b"P"
BIND = b"B"
HEADER_BYTES = 5
COMMIT = b"COMMIT;"
READY_FOR_QUERY_IDLE = b"Z\x00\x00\x00\x05I"


class _Connection:
    """One proxied connection. Once it is `blackholed`, data is dropped in both directions."""

    def __init__(self, client: asyncio.StreamWriter) -> None:
        self.client = client
        self.dropping_response = asyncio.Event()
        self.blackholed = False
        self._statements: dict[bytes, bytes] = {}

    def executed_statement(self, data: bytes) -> bytes | None:
        """Return the text of the statement that this data executes, or None. Its Parse must have been seen before."""
        if data.startswith(PARSE):
            name, _, rest = data[HEADER_BYTES:].partition(b"\0")
            self._statements[name] = rest.partition(b"\0")[0]
        if data.startswith(BIND):
            return self._statements.get(data[HEADER_BYTES:].split(b"\0", 2)[1], b"")
        return data if COMMIT in data else None


class FaultyProxy:
    """A proxy for the server in a DSN. Use it as an async context manager.

    `blackholed_statements` counts the statements that `blackhole_next` hit, and `dropped_responses`
    those that `drop_next_response` hit. `latency` adds that many seconds to each request.
    """

    def __init__(self, dsn: str) -> None:
        self._parts = urlsplit(dsn)
        self._server: asyncio.Server | None = None
        self._armed = False
        self._drop_pattern = b""
        self._blackhole_pattern: bytes | None = None
        self._writers: set[asyncio.StreamWriter] = set()
        self._connections: set[_Connection] = set()
        self._flowing = asyncio.Event()
        self._flowing.set()
        self._is_down = False
        self._blackholes_new = False
        self.latency = 0.0
        self.dropped_responses = 0
        self.blackholed_statements = 0

    def freeze(self) -> None:
        """Hold all traffic, like a suspended server. Connections stay open, and new ones are accepted."""
        self._flowing.clear()

    def thaw(self) -> None:
        """Forward the held traffic and resume."""
        self._flowing.set()

    def blackhole(self, *, include_new: bool = False) -> None:
        """Silently drop all traffic on existing connections, like a router that has lost its state.

        Neither end sees the connection close. With `include_new`, this also applies to new connections until `come_up`.
        """
        self._blackholes_new = include_new
        for connection in self._connections:
            connection.blackholed = True

    def blackhole_next(self, containing: bytes) -> None:
        """Forward the next statement that contains this text, and then blackhole its connection."""
        self._blackhole_pattern = containing

    def go_down(self) -> None:
        """Reset all connections, including new ones."""
        self._is_down = True
        self.cut(reset=True)

    def come_up(self) -> None:
        """Accept connections again. Blackholed connections stay blackholed."""
        self._is_down = self._blackholes_new = False

    @property
    def dsn(self) -> str:
        """The DSN that reaches the same database through the proxy."""
        assert self._server is not None
        user, at, _ = self._parts.netloc.rpartition("@")
        host, port = self._server.sockets[0].getsockname()
        return urlunsplit(self._parts._replace(netloc=f"{user}{at}{host}:{port}", query=""))

    def drop_next_response(self, containing: bytes = b"") -> None:
        """Let the next statement commit, and close its connection before the client gets the response.

        Only a statement whose message includes `containing` is affected.
        """
        self._armed, self._drop_pattern = True, containing

    def inject(self, data: bytes) -> None:
        """Send data to every client, as if it came from the server."""
        for connection in self._connections:
            connection.client.write(data)

    def cut(self, *, reset: bool = False) -> None:
        """Close every connection, with a TCP reset if `reset` is true."""
        for client in [connection.client for connection in self._connections]:
            if reset:
                client.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
                client.transport.abort()
            else:
                client.close()

    async def __aenter__(self) -> Self:
        self._server = await asyncio.start_server(self._accept, "127.0.0.1", 0)
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        assert self._server is not None
        self._server.close()
        self.thaw()
        for writer in self._writers:
            writer.close()
        await self._server.wait_closed()

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if self._is_down:
            writer.transport.abort()
            return
        connection = _Connection(writer)
        self._writers.add(writer)
        self._connections.add(connection)
        try:
            if self._blackholes_new:
                connection.blackholed = True
                await _discard(reader)
            else:
                await self._proxy(connection, reader)
        finally:
            self._writers.discard(writer)
            self._connections.discard(connection)
            writer.close()

    async def _proxy(self, connection: _Connection, reader: asyncio.StreamReader) -> None:
        upstream_reader, upstream_writer = await dial(urlunsplit(self._parts))
        self._writers.add(upstream_writer)
        try:
            async with asyncio.TaskGroup() as group:
                group.create_task(self._forward_requests(reader, upstream_writer, connection))
                group.create_task(self._forward_responses(upstream_reader, connection))
        finally:
            self._writers.discard(upstream_writer)
            upstream_writer.close()

    async def _forward_requests(
        self, reader: asyncio.StreamReader, upstream: asyncio.StreamWriter, connection: _Connection
    ) -> None:
        with suppress(ConnectionError):
            while data := await reader.read(CHUNK_BYTES):
                await self._flowing.wait()
                if connection.blackholed:
                    continue
                statement = connection.executed_statement(data)
                if self._armed and statement is not None and self._drop_pattern in data:
                    connection.dropping_response.set()
                if self.latency:
                    await asyncio.sleep(self.latency)
                upstream.write(data)
                if (
                    self._blackhole_pattern is not None
                    and statement is not None
                    and self._blackhole_pattern in statement
                ):
                    self._blackhole_pattern, connection.blackholed = None, True
                    self.blackholed_statements += 1
        if not connection.blackholed:  # The server must not notice that a blackholed client closed.
            upstream.close()

    async def _forward_responses(self, upstream: asyncio.StreamReader, connection: _Connection) -> None:
        held = b""
        with suppress(ConnectionError):
            while data := await upstream.read(CHUNK_BYTES):
                await self._flowing.wait()
                if connection.blackholed:
                    continue
                if not connection.dropping_response.is_set():
                    connection.client.write(data)
                    continue
                held += data
                if held.endswith(READY_FOR_QUERY_IDLE):
                    self._armed = False
                    self.dropped_responses += 1
                    break
                if held.endswith((b"Z\x00\x00\x00\x05T", b"Z\x00\x00\x00\x05E")):
                    # The statement is inside a transaction, so wait for the commit.
                    connection.client.write(held)
                    held = b""
                    connection.dropping_response.clear()
        if not connection.blackholed:
            connection.client.close()


async def _discard(reader: asyncio.StreamReader) -> None:
    with suppress(ConnectionError):
        while await reader.read(CHUNK_BYTES):
            pass


async def dial(dsn: str) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
    """Open a raw connection to the server in a single-host DSN. Raises `OSError`."""
    parts = urlsplit(dsn)
    query = parse_qs(parts.query)
    port = int(query["port"][0]) if "port" in query else parts.port or 5432
    host = query["host"][0] if "host" in query else parts.hostname or "127.0.0.1"
    if host.startswith("/"):
        return await asyncio.open_unix_connection(f"{host}/.s.PGSQL.{port}")
    return await asyncio.open_connection(host, port)
