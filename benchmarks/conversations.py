"""A client and a receiver for loads in which each request depends on an earlier one, as an ack does on its delivery.

Both speak just enough HTTP/1.1 for Relay. A general client would take more CPU time than the gateway that it measures.
"""

import asyncio
import contextlib
import ssl
from collections import defaultdict
from collections.abc import Mapping
from typing import Any
from urllib.parse import urlsplit

import msgspec

from benchmarks.load import TIMEOUT_SECONDS


async def _read_message(reader: asyncio.StreamReader) -> tuple[str, dict[str, str], bytes]:
    """Return the first line, the headers with lowercase names, and the body of a request or a response."""
    first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
    headers = {name.lower(): value for name, _, value in (line.partition(": ") for line in lines)}
    return first, headers, await reader.readexactly(int(headers["content-length"]))


class Client:
    """A caller of the API that keeps its connections, and has one for each request in progress."""

    def __init__(self, url: str, *, key: str | None = None, tls: ssl.SSLContext | None = None) -> None:
        self._address, self._tls = urlsplit(url), tls
        self._headers = {"Host": self._address.netloc, "Content-Type": "application/json"}
        if key:
            self._headers["Authorization"] = f"Bearer {key}"
        self._idle: list[tuple[asyncio.StreamReader, asyncio.StreamWriter]] = []

    async def call(self, method: str, path: str, body: bytes = b"", headers: Mapping[str, str] | None = None) -> Any:
        """Return the response's JSON. Raise `RuntimeError` unless its status is 2xx."""
        fields = {**self._headers, **(headers or {}), "Content-Length": len(body)}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        async with asyncio.timeout(TIMEOUT_SECONDS):
            reader, writer = self._idle.pop() if self._idle else await self._connect()
            writer.write(f"{method} {path} HTTP/1.1\r\n{head}\r\n".encode() + body)
            status, _, response = await _read_message(reader)
        self._idle.append((reader, writer))
        if not status.startswith("HTTP/1.1 2"):
            raise RuntimeError(f"{method} {path} failed with {status}: {response[:300]!r}")
        return msgspec.json.decode(response)

    def close(self) -> None:
        for _, writer in self._idle:
            writer.transport.abort()

    async def _connect(self) -> tuple[asyncio.StreamReader, asyncio.StreamWriter]:
        return await asyncio.open_connection(self._address.hostname, self._address.port, ssl=self._tls)


class Inbox:
    """A receiver that responds with 200 at once, and lets the load wait for each delivery."""

    def __init__(self) -> None:
        self.url = ""
        self._arrived = defaultdict[str, asyncio.Event](asyncio.Event)

    async def listen(self, stack: contextlib.AsyncExitStack) -> None:
        server = await asyncio.start_server(self._serve, "127.0.0.1", 0)
        stack.callback(server.close)
        self.url = f"http://127.0.0.1:{server.sockets[0].getsockname()[1]}/hooks"

    async def wait_for(self, delivery_id: str) -> None:
        await asyncio.wait_for(self._arrived[delivery_id].wait(), TIMEOUT_SECONDS)
        del self._arrived[delivery_id]

    async def _serve(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        with contextlib.closing(writer), contextlib.suppress(asyncio.IncompleteReadError, ConnectionResetError):
            while True:  # Until the dispatcher closes the connection.
                _, headers, _ = await _read_message(reader)
                writer.write(b"HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n")
                self._arrived[headers["relay-delivery-id"]].set()
