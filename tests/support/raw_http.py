"""A raw HTTP/1.1 client, for malformed requests and for sending many requests at once.

It writes bytes unchanged and parses the response. A response that arrived before a connection reset can still be read.
Every wait has a timeout.
"""

import asyncio
import json
import ssl
from collections.abc import Mapping
from dataclasses import dataclass
from types import TracebackType
from typing import Any, Self, cast
from urllib.parse import urlsplit

import httptools

TIMEOUT_SECONDS = 30.0


class ConnectionClosed(ConnectionError):
    """The connection closed before the response was complete."""


@dataclass(frozen=True, slots=True)
class Reply:
    """A complete response. Header names are lowercase."""

    status: int
    headers: Mapping[str, str]
    body: bytes

    def json(self) -> Any:
        return json.loads(self.body)


def request(method: str, path: str, *, headers: Mapping[str, str] | None = None, body: bytes = b"") -> bytes:
    """Return a well-formed request as bytes."""
    lines = [f"{method} {path} HTTP/1.1", "host: relay.test", f"content-length: {len(body)}"]
    lines += [f"{name}: {value}" for name, value in (headers or {}).items()]
    return "\r\n".join([*lines, "", ""]).encode("latin-1") + body


class RawConnection(asyncio.Protocol):
    """One connection. Create it with `connect`, and use it as an async context manager."""

    def __init__(self) -> None:
        self._transport: asyncio.Transport | None = None
        self._buffer = bytearray()
        self._changed = asyncio.Event()
        self._writable = asyncio.Event()
        self._writable.set()
        self._lost = asyncio.Event()

    @classmethod
    async def connect(cls, url: str, tls: ssl.SSLContext | None = None) -> Self:
        """Connect to a URL's host and port. Only `tls`, not the scheme, enables TLS. Raises `OSError`."""
        parts = urlsplit(url)
        assert parts.hostname is not None
        assert parts.port is not None
        async with asyncio.timeout(TIMEOUT_SECONDS):
            _, connection = await asyncio.get_running_loop().create_connection(cls, parts.hostname, parts.port, ssl=tls)
        return connection

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.close()

    async def close(self) -> None:
        """Close the connection and drop unsent data."""
        if self._transport is not None and not self._lost.is_set():
            self._transport.abort()
        await self._lost.wait()

    async def write(self, data: bytes) -> None:
        """Write bytes, waiting while the peer is not reading. Raises `ConnectionClosed` or `TimeoutError`."""
        assert self._transport is not None
        self._transport.write(data)
        await asyncio.sleep(0)  # Let the event loop notice a closed connection.
        async with asyncio.timeout(TIMEOUT_SECONDS):
            await self._writable.wait()
        if self._lost.is_set():
            raise ConnectionClosed("the connection closed during a write")

    def write_eof(self) -> None:
        """Close the sending half of the connection."""
        assert self._transport is not None
        self._transport.write_eof()

    async def read_response(self, timeout: float = TIMEOUT_SECONDS) -> Reply:
        """Read the next response. Pipelining is not supported. Raises `ConnectionClosed` or `TimeoutError`."""
        response = _ParsedResponse()
        parser = httptools.HttpResponseParser(response)
        async with asyncio.timeout(timeout):
            while not response.complete:
                while not self._buffer:
                    if self._lost.is_set():
                        raise ConnectionClosed("the connection closed before the response was complete")
                    self._changed.clear()
                    await self._changed.wait()
                parser.feed_data(bytes(self._buffer))
                self._buffer.clear()
        return Reply(parser.get_status_code(), response.headers, b"".join(response.chunks))

    async def wait_closed(self, timeout: float = TIMEOUT_SECONDS) -> None:
        """Wait until the peer closes the connection. Raises `TimeoutError`."""
        async with asyncio.timeout(timeout):
            await self._lost.wait()

    async def exchange(self, data: bytes, timeout: float = TIMEOUT_SECONDS) -> Reply:
        """Write a request and read its response."""
        await self.write(data)
        return await self.read_response(timeout)

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)

    def connection_lost(self, _: Exception | None) -> None:
        self._lost.set()
        self._changed.set()
        self._writable.set()

    def data_received(self, data: bytes) -> None:
        self._buffer += data
        self._changed.set()

    def pause_writing(self) -> None:
        self._writable.clear()

    def resume_writing(self) -> None:
        self._writable.set()


class _ParsedResponse:
    """Collects the parser's callbacks."""

    def __init__(self) -> None:
        self.headers: dict[str, str] = {}
        self.chunks: list[bytes] = []
        self.complete = False

    def on_header(self, name: bytes, value: bytes) -> None:
        self.headers[name.decode("latin-1").lower()] = value.decode("latin-1")

    def on_body(self, chunk: bytes) -> None:
        self.chunks.append(chunk)

    def on_message_complete(self) -> None:
        self.complete = True
