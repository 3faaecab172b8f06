"""A minimal keep-alive HTTP client for the load generator.

It has no SSRF checks, response size limit or TLS, which halves its CPU cost on the machine under test. Each request is
reported exactly once, with its response or error. Requests are not pipelined.
"""

from __future__ import annotations

import asyncio
import math
import time
from collections import deque
from collections.abc import Callable, Sequence
from typing import cast
from urllib.parse import urlsplit

import httptools

CONNECTIONS = 1_024
"""Maximum concurrent requests. Further requests queue here, and the wait counts toward their latency."""

SWEEP_SECONDS = 1.0

CONNECTION_LOST = "connection"
TIMED_OUT = "timeout"
NO_HTTP = "protocol"
"""Errors that are reported in place of a status code."""

Landed = Callable[[int, str, bytes], None]
"""A callback that receives a request's index, its status code or error, and the response body."""


def request(url: str, headers: Sequence[tuple[str, str]], body: bytes) -> bytes:
    """Serialize a POST request."""
    parts = urlsplit(url)
    lines = [f"POST {parts.path} HTTP/1.1", f"Host: {parts.netloc}", f"Content-Length: {len(body)}"]
    lines += [f"{name}: {value}" for name, value in headers]
    return "\r\n".join((*lines, "", "")).encode() + body


class Poster:
    """A pool of connections to one address."""

    def __init__(self, url: str, landed: Landed, *, timeout_seconds: float, connections: int = CONNECTIONS) -> None:
        parts = urlsplit(url)
        self._host, self._port = parts.hostname or "", parts.port or 80
        self._landed = landed
        self._timeout_seconds = timeout_seconds
        self._max_connections = connections
        self._idle: list[_Connection] = []
        self._all: set[_Connection] = set()
        self._waiting: deque[tuple[int, bytes, float]] = deque()
        self._dialling: set[asyncio.Task[None]] = set()

    def post(self, place: int, text: bytes) -> None:
        """Send a request now, or as soon as a connection is available."""
        if self._idle:
            self._idle.pop().send(place, text)
            return
        self._waiting.append((place, text, time.monotonic()))
        self._ask()

    def _ask(self) -> None:
        """Open another connection unless the pool is full."""
        if len(self._all) + len(self._dialling) < self._max_connections:
            dialling = asyncio.create_task(self._dial(), name="connect")
            self._dialling.add(dialling)
            dialling.add_done_callback(self._dialling.discard)

    def sweep(self, now: float) -> None:
        """Time out requests that have waited too long for a connection or a response."""
        while self._waiting and now - self._waiting[0][2] > self._timeout_seconds:
            place, _, _ = self._waiting.popleft()
            self._landed(place, TIMED_OUT, b"")
        for connection in tuple(self._all):
            if now - connection.sent_at > self._timeout_seconds:
                connection.give_up(TIMED_OUT)

    def close(self) -> None:
        """Abort all connections without reporting their requests."""
        self._landed = _nobody
        self._waiting.clear()
        for dialling in self._dialling:
            dialling.cancel()
        for connection in tuple(self._all):
            connection.give_up(CONNECTION_LOST)

    def opened(self, connection: _Connection) -> None:
        """Add a new connection to the pool."""
        self._all.add(connection)
        self.freed(connection)

    def freed(self, connection: _Connection) -> None:
        """Send the next queued request on a free connection, or mark it idle."""
        if self._waiting:
            place, text, _ = self._waiting.popleft()
            connection.send(place, text)
        else:
            self._idle.append(connection)

    def lost(self, connection: _Connection) -> None:
        """Remove a closed connection, and replace it if requests are queued."""
        self._all.discard(connection)
        if connection in self._idle:
            self._idle.remove(connection)
        if self._waiting:
            self._ask()

    def landed(self, place: int, answer: str, body: bytes) -> None:
        """Report a request's result."""
        self._landed(place, answer, body)

    async def _dial(self) -> None:
        loop = asyncio.get_running_loop()
        try:
            async with asyncio.timeout(self._timeout_seconds):
                await loop.create_connection(lambda: _Connection(self), self._host, self._port)
        except (OSError, TimeoutError):
            if self._waiting:
                place, _, _ = self._waiting.popleft()
                self._landed(place, CONNECTION_LOST, b"")


class _Connection(asyncio.Protocol):
    """A connection that carries one request at a time."""

    def __init__(self, poster: Poster) -> None:
        self._poster = poster
        self._transport: asyncio.Transport | None = None
        self._place: int | None = None
        self._parser = httptools.HttpResponseParser(self)
        self._body: list[bytes] = []
        self._whole: tuple[str, bool] | None = None
        self.sent_at = math.inf

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._poster.opened(self)

    def send(self, place: int, text: bytes) -> None:
        """Send a request on this idle connection."""
        assert self._transport is not None, "an idle connection has a transport"
        self._place = place
        self.sent_at = time.monotonic()
        self._transport.write(text)

    def data_received(self, data: bytes) -> None:
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserError:
            self.give_up(NO_HTTP)
            return
        if self._whole is not None:
            (status, is_kept), self._whole = self._whole, None
            self._answered(status, is_kept=is_kept)

    def on_body(self, body: bytes) -> None:
        """Collect a body chunk from the parser."""
        self._body.append(body)

    def on_message_complete(self) -> None:
        """Record that the parser has a complete response."""
        self._whole = str(self._parser.get_status_code()), self._parser.should_keep_alive()

    def _answered(self, status: str, *, is_kept: bool) -> None:
        place, self._place = self._place, None
        self.sent_at = math.inf
        body = b"".join(self._body)
        self._body.clear()
        # Report the result before reusing the connection, so that a bug in the callback cannot affect another request.
        if place is not None:
            self._poster.landed(place, status, body)
        if is_kept:
            self._poster.freed(self)
        elif self._transport is not None:
            self._transport.close()

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - required by asyncio
        self.give_up(CONNECTION_LOST)

    def give_up(self, why: str) -> None:
        """Close the connection and fail its request, if any."""
        place, self._place = self._place, None
        self.sent_at = math.inf
        if self._transport is not None:
            transport, self._transport = self._transport, None
            transport.abort()
            self._poster.lost(self)
        if place is not None:
            self._poster.landed(place, why, b"")


def _nobody(_: int, __: str, ___: bytes) -> None:
    """Discard the result."""
