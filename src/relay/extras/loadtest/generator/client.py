"""A minimal keep-alive HTTP client for the load generator.

To use less CPU on the machine under test, it omits SSRF checks, response size limits and TLS, which halves its cost. It
reports one result (a response or an error) per request, and does not pipeline requests.
"""

import asyncio
import math
import time
from collections import deque
from collections.abc import Callable, Sequence
from typing import cast
from urllib.parse import urlsplit

import httptools

MAX_CONNECTIONS = 1_024
"""Maximum concurrent requests. Further requests queue here, and the wait counts toward their latency."""

SWEEP_SECONDS = 1.0

CONNECTION_LOST = "connection"
TIMED_OUT = "timeout"
PROTOCOL_ERROR = "protocol"
"""These three error names are reported in place of a status code when a request gets no valid response."""

ResultCallback = Callable[[int, str, bytes], None]
"""A callback that receives a request's index, its status code or error, and the response body."""


def encode_request(url: str, headers: Sequence[tuple[str, str]], body: bytes) -> bytes:
    """Serialize a POST request."""
    parts = urlsplit(url)
    lines = [f"POST {parts.path} HTTP/1.1", f"Host: {parts.netloc}", f"Content-Length: {len(body)}"]
    lines += [f"{name}: {value}" for name, value in headers]
    return "\r\n".join((*lines, "", "")).encode() + body


class LoadClient:
    """An HTTP client that keeps a pool of connections to one address."""

    def __init__(
        self, url: str, on_result: ResultCallback, *, timeout_seconds: float, connections: int = MAX_CONNECTIONS
    ) -> None:
        parts = urlsplit(url)
        self._host, self._port = parts.hostname or "", parts.port or 80
        self._on_result = on_result
        self._timeout_seconds = timeout_seconds
        self._max_connections = connections
        self._idle: list[_Connection] = []
        self._all: set[_Connection] = set()
        # The requests that wait for a connection: each one's index, its bytes, and when it was queued.
        self._waiting: deque[tuple[int, bytes, float]] = deque()
        self._connecting: set[asyncio.Task[None]] = set()

    def post(self, index: int, data: bytes) -> None:
        """Send a request now, or as soon as a connection is available."""
        if self._idle:
            self._idle.pop().send(index, data)
            return
        self._waiting.append((index, data, time.monotonic()))
        self._start_connection()

    def _start_connection(self) -> None:
        """Open another connection unless the pool is full."""
        if len(self._all) + len(self._connecting) < self._max_connections:
            task = asyncio.create_task(self._connect(), name="connect")
            self._connecting.add(task)
            task.add_done_callback(self._connecting.discard)

    def sweep(self, now: float) -> None:
        """Time out requests that have waited too long for a connection or a response."""
        while self._waiting and now - self._waiting[0][2] > self._timeout_seconds:
            index, _, _ = self._waiting.popleft()
            self._on_result(index, TIMED_OUT, b"")
        for connection in tuple(self._all):
            if now - connection.sent_at > self._timeout_seconds:
                connection.abort(TIMED_OUT)

    def close(self) -> None:
        """Abort all connections without reporting their requests."""
        self._on_result = lambda *_: None
        self._waiting.clear()
        for task in self._connecting:
            task.cancel()
        for connection in tuple(self._all):
            connection.abort(CONNECTION_LOST)

    def on_opened(self, connection: _Connection) -> None:
        self._all.add(connection)
        self.on_idle(connection)

    def on_idle(self, connection: _Connection) -> None:
        """Send the next queued request on a free connection, or mark it idle."""
        if self._waiting:
            index, data, _ = self._waiting.popleft()
            connection.send(index, data)
        else:
            self._idle.append(connection)

    def on_lost(self, connection: _Connection) -> None:
        """Remove a closed connection, and replace it if requests are queued."""
        self._all.discard(connection)
        if connection in self._idle:
            self._idle.remove(connection)
        if self._waiting:
            self._start_connection()

    def on_result(self, index: int, status: str, body: bytes) -> None:
        self._on_result(index, status, body)

    async def _connect(self) -> None:
        loop = asyncio.get_running_loop()
        try:
            async with asyncio.timeout(self._timeout_seconds):
                await loop.create_connection(lambda: _Connection(self), self._host, self._port)
        except OSError, TimeoutError:
            if self._waiting:
                index, _, _ = self._waiting.popleft()
                self._on_result(index, CONNECTION_LOST, b"")


class _Connection(asyncio.Protocol):
    """A connection that carries one request at a time."""

    def __init__(self, client: LoadClient) -> None:
        self._client = client
        self._transport: asyncio.Transport | None = None
        self._index: int | None = None  # The request in progress.
        self._parser = httptools.HttpResponseParser(self)
        self._body: list[bytes] = []
        self._completed: tuple[str, bool] | None = None  # A parsed response's status, and whether to keep alive.
        self.sent_at = math.inf  # Infinite while idle, so that the connection never times out.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._client.on_opened(self)

    def send(self, index: int, data: bytes) -> None:
        assert self._transport is not None, "an idle connection has a transport"
        self._index = index
        self.sent_at = time.monotonic()
        self._transport.write(data)

    def data_received(self, data: bytes) -> None:
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserError:
            self.abort(PROTOCOL_ERROR)
            return
        if self._completed is not None:
            (status, keep_alive), self._completed = self._completed, None
            self._finish_response(status, keep_alive=keep_alive)

    def on_body(self, body: bytes) -> None:
        self._body.append(body)

    def on_message_complete(self) -> None:
        self._completed = str(self._parser.get_status_code()), self._parser.should_keep_alive()

    def _finish_response(self, status: str, *, keep_alive: bool) -> None:
        index, self._index = self._index, None
        self.sent_at = math.inf
        body = b"".join(self._body)
        self._body.clear()
        # Report the result before reusing the connection, so that a bug in the callback cannot affect another request.
        if index is not None:
            self._client.on_result(index, status, body)
        if keep_alive:
            self._client.on_idle(self)
        elif self._transport is not None:
            self._transport.close()

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - required by asyncio
        self.abort(CONNECTION_LOST)

    def abort(self, reason: str) -> None:
        """Close the connection and fail its request, if any."""
        index, self._index = self._index, None
        self.sent_at = math.inf
        if self._transport is not None:
            transport, self._transport = self._transport, None
            transport.abort()
            self._client.on_lost(self)
        if index is not None:
            self._client.on_result(index, reason, b"")
