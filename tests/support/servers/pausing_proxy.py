"""A PostgreSQL proxy that pauses a connection at an exact point, so that a test can act there.

It knows enough of the wire protocol (PostgreSQL 18, chapter 54) to detect when a statement or its response is about to
be forwarded. It never modifies the traffic. It has its own thread and event loop, so a test may block while Relay keeps
running.
"""

import asyncio
import struct
import threading
from contextlib import suppress
from dataclasses import dataclass, field
from enum import Enum, auto
from types import TracebackType
from typing import Self
from urllib.parse import urlsplit, urlunsplit

from tests.support.installation import WaitTimeout
from tests.support.servers.faulty_proxy import dial

LOOPBACK = "127.0.0.1"
START_SECONDS = STOP_SECONDS = 20.0

_VERSION_3 = 3
_ENCRYPTION_REQUESTS = (80877103, 80877104)  # TLS and GSSAPI. The server declines with one byte.


class Phase(Enum):
    """The point in a statement's round trip at which a connection pauses."""

    SENT = auto()
    """The client has sent the statement, but the server has not received it."""

    RESPONDED = auto()
    """The server has executed the statement, but the client has not received the response."""

    COMMITTED = auto()
    """The server has committed the statement's transaction, but the client has not received the response."""


@dataclass(eq=False, slots=True)
class Breakpoint:
    """Pauses the first connection that matches. Later connections pass through.

    `connection` is the client's `application_name`. `statement` is a substring of the SQL, and `containing` is a
    substring of the message that carries the arguments.
    """

    phase: Phase
    connection: str
    statement: str
    containing: bytes
    _reached: threading.Event = field(default_factory=threading.Event)
    _resumed: asyncio.Event = field(default_factory=asyncio.Event)
    _loop: asyncio.AbstractEventLoop | None = None
    _is_disconnected: bool = False

    async def reached(self, timeout: float) -> None:
        """Wait until a connection is paused here. Raises `WaitTimeout`."""
        if not await asyncio.to_thread(self._reached.wait, timeout):
            raise WaitTimeout(
                f"{self.connection} did not reach {self.phase.name} of {self.statement} within {timeout:g} s"
            )

    @property
    def is_reached(self) -> bool:
        """Whether a connection is or was paused here."""
        return self._reached.is_set()

    def resume(self) -> None:
        """Resume the connection. The held statement reaches the server even if its client has died."""
        assert self._loop is not None
        self._loop.call_soon_threadsafe(self._resumed.set)

    def disconnect(self) -> None:
        """Close the connection and drop the held data."""
        self._is_disconnected = True
        self.resume()

    def matches(self, connection: str, statement: bytes, message: bytes) -> bool:
        return connection == self.connection and self.statement.encode() in statement and self.containing in message

    async def pause(self) -> None:
        self._reached.set()
        await self._resumed.wait()
        if self._is_disconnected:
            raise ConnectionAbortedError("disconnected by the test")


class PausingProxy:
    """A proxy for the server in a DSN. Use it as a context manager."""

    def __init__(self, dsn: str) -> None:
        self.upstream_dsn = dsn
        self._breakpoints: list[Breakpoint] = []
        self._armed: list[Breakpoint] = []
        self._errors: list[Exception] = []
        self._sessions: dict[asyncio.Task[None], asyncio.StreamWriter] = {}
        self._loop: asyncio.AbstractEventLoop | None = None
        self._stopping: asyncio.Event | None = None
        self._port = 0
        self._running = threading.Event()
        self._thread = threading.Thread(target=lambda: asyncio.run(self._run()), name="tap", daemon=True)

    def __enter__(self) -> Self:
        self._thread.start()
        assert self._running.wait(START_SECONDS), "the proxy did not start"
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        assert self._loop is not None
        assert self._stopping is not None
        self._loop.call_soon_threadsafe(self._stopping.set)
        self._thread.join(STOP_SECONDS)
        assert not self._thread.is_alive(), "the proxy did not stop"
        if self._errors and error is None:
            raise ExceptionGroup("the proxy could not parse the traffic", self._errors)

    @property
    def dsn(self) -> str:
        """The DSN that reaches the same database through the proxy."""
        parts = urlsplit(self.upstream_dsn)
        user, break_at, _ = parts.netloc.rpartition("@")
        return urlunsplit(
            parts._replace(netloc=f"{user}{break_at}{LOOPBACK}:{self._port}", query="target_session_attrs=any")
        )

    def set_upstream(self, dsn: str) -> None:
        """Send new connections to another server."""
        self.upstream_dsn = dsn

    def break_at(self, phase: Phase, *, connection: str, statement: str, containing: bytes = b"") -> Breakpoint:
        """Set a breakpoint for the next matching statement."""
        point = Breakpoint(phase, connection, statement, containing, _loop=self._loop)
        self._armed.append(point)
        self._breakpoints.append(point)
        return point

    def take(self, connection: str, statement: bytes, message: bytes) -> list[Breakpoint]:
        """Return the breakpoints that match a statement, and disarm them."""
        found = [point for point in self._armed if point.matches(connection, statement, message)]
        self._armed = [point for point in self._armed if point not in found]
        return found

    async def _run(self) -> None:
        self._loop, self._stopping = asyncio.get_running_loop(), asyncio.Event()
        server = await asyncio.start_server(self._accept, LOOPBACK, 0)
        self._port = server.sockets[0].getsockname()[1]
        self._running.set()
        await self._stopping.wait()
        server.close()
        for point in self._breakpoints:
            point.disconnect()
        for writer in self._sessions.values():
            writer.transport.abort()
        await asyncio.gather(*self._sessions)
        await server.wait_closed()

    async def _accept(self, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        session = asyncio.current_task()
        assert session is not None
        self._sessions[session] = writer
        try:
            with suppress(OSError, asyncio.IncompleteReadError):
                upstream_reader, upstream_writer = await dial(self.upstream_dsn)
                try:
                    await _Session(self, (reader, writer), (upstream_reader, upstream_writer)).run()
                finally:
                    upstream_writer.close()
        except Exception as error:  # noqa: BLE001 - __exit__ re-raises it
            self._errors.append(error)
        finally:
            writer.close()
            del self._sessions[session]


StreamPair = tuple[asyncio.StreamReader, asyncio.StreamWriter]


class _Session:
    """One proxied connection. The client must wait for each response before the next statement, as asyncpg does."""

    def __init__(self, proxy: PausingProxy, client: StreamPair, server: StreamPair) -> None:
        self._proxy = proxy
        self._from_client, self._to_client = client
        self._from_server, self._to_server = server
        self._name = ""
        self._texts: dict[bytes, bytes] = {}
        self._awaited: list[Breakpoint] = []

    async def run(self) -> None:
        """Forward traffic in both directions until either side disconnects."""
        await self._forward_startup()
        sides = [asyncio.create_task(self._forward_requests()), asyncio.create_task(self._forward_responses())]
        try:
            await asyncio.wait(sides, return_when=asyncio.FIRST_COMPLETED)
        finally:
            for side in sides:
                side.cancel()
            for error in await asyncio.gather(*sides, return_exceptions=True):
                if isinstance(error, Exception):
                    raise error

    async def _forward_startup(self) -> None:
        """Forward the untyped messages up to the startup message, which names the connection."""
        while True:
            head = await self._from_client.readexactly(8)
            length, code = struct.unpack("!II", head)
            body = await self._from_client.readexactly(length - 8)
            self._to_server.write(head + body)
            if code in _ENCRYPTION_REQUESTS:
                self._to_client.write(await self._from_server.readexactly(1))
                continue
            if code >> 16 == _VERSION_3:
                words = body.split(b"\0")
                names = dict(zip(words[::2], words[1::2], strict=False))
                self._name = names.get(b"application_name", b"").decode()
            return

    async def _forward_requests(self) -> None:
        while True:
            kind, message = await _read_message(self._from_client)
            body = message[5:]
            if kind == b"P":
                name, text, _ = body.split(b"\0", 2)
                self._texts[name] = text
            elif kind == b"B":
                await self._statement(self._texts[body.split(b"\0", 2)[1]], body)
            elif kind == b"Q":
                await self._statement(body, body)
            self._to_server.write(message)
            await self._to_server.drain()

    async def _statement(self, text: bytes, body: bytes) -> None:
        for point in self._proxy.take(self._name, text, body):
            if point.phase is Phase.SENT:
                await point.pause()
            else:
                self._awaited.append(point)

    async def _forward_responses(self) -> None:
        held = b""
        while True:
            kind, message = await _read_message(self._from_server)
            held += message
            if self._awaited and kind != b"Z":
                continue
            if kind == b"Z":
                is_idle = message.endswith(b"I")
                for point in [each for each in self._awaited if is_idle or each.phase is Phase.RESPONDED]:
                    await point.pause()
                    self._awaited.remove(point)
            self._to_client.write(held)
            await self._to_client.drain()
            held = b""


async def _read_message(reader: asyncio.StreamReader) -> tuple[bytes, bytes]:
    """Return the next message's type and its complete bytes. Raises `IncompleteReadError` at the end of the stream."""
    head = await reader.readexactly(5)
    (length,) = struct.unpack("!I", head[1:])
    return head[:1], head + await reader.readexactly(length - 4)
