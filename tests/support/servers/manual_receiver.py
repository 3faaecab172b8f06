"""A receiver that responds only when the test says so, which lets a test act while a request is in flight.

It runs on the test's event loop. A request becomes available once its whole body has arrived. Its connection stays open
until the test responds.
"""

import asyncio
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from types import TracebackType
from typing import Self

LOOPBACK = "127.0.0.1"


@dataclass(frozen=True, slots=True)
class HeldRequest:
    """A request that is waiting for its response. Header names are lowercase."""

    headers: Mapping[str, str]
    body: bytes
    writer: asyncio.StreamWriter

    @property
    def delivery_id(self) -> str:
        return self.headers["relay-delivery-id"]

    @property
    def attempt(self) -> int:
        return int(self.headers["relay-attempt"])

    def respond(self, status: int = 200, *, retry_after: int | None = None) -> None:
        """Send a response and keep the connection open. The client may already have disconnected."""
        header = b"" if retry_after is None else b"retry-after: %d\r\n" % retry_after
        self.writer.write(b"HTTP/1.1 %d Said\r\n%bcontent-length: 0\r\n\r\n" % (status, header))


class ManualReceiver:
    """The receiver. Use it as an async context manager."""

    def __init__(self) -> None:
        self._requests: asyncio.Queue[HeldRequest] = asyncio.Queue()
        self._server: asyncio.Server | None = None
        self._writers: set[asyncio.StreamWriter] = set()
        self._port = 0

    async def __aenter__(self) -> Self:
        await self.start()
        return self

    async def __aexit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        await self.stop()

    async def start(self) -> None:
        """Start listening. A restart reuses the previous port."""
        self._server = await asyncio.start_server(self._serve, LOOPBACK, self._port, backlog=1024)
        self._port = self._server.sockets[0].getsockname()[1]

    async def stop(self) -> None:
        """Stop listening, and close all connections without responding."""
        assert self._server is not None
        self._server.close()
        for writer in self._writers:
            writer.close()
        await self._server.wait_closed()

    @property
    def url(self) -> str:
        return f"http://{LOOPBACK}:{self._port}/gate"

    @property
    def waiting(self) -> int:
        """The number of requests that the test has not taken yet."""
        return self._requests.qsize()

    async def next_request(self, timeout: float) -> HeldRequest:
        """Return the next request. Raises `TimeoutError`."""
        async with asyncio.timeout(timeout):
            return await self._requests.get()

    async def next_requests(self, count: int, timeout: float) -> list[HeldRequest]:
        """Return the next `count` requests. Raises `TimeoutError`."""
        async with asyncio.timeout(timeout):
            return [await self._requests.get() for _ in range(count)]

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        self._writers.add(writer)
        try:
            with suppress(asyncio.IncompleteReadError, ConnectionError):
                while True:
                    head = await reader.readuntil(b"\r\n\r\n")
                    lines = [line.partition(b":") for line in head.split(b"\r\n")[1:] if line]
                    headers = {name.decode().lower(): value.strip().decode("latin-1") for name, _, value in lines}
                    body = await reader.readexactly(int(headers["content-length"]))
                    await self._requests.put(HeldRequest(headers, body, writer))
        finally:
            self._writers.discard(writer)
            writer.close()
