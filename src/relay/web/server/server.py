"""Serve an ASGI app with uvicorn on an already bound socket, adding the limits that uvicorn lacks.

Request lines, headers and other non-body data have size and time limits. After `stop` is set, `serve` returns within
about `drain_seconds`. Plaintext connections are closed gracefully, so that a client that is sending a request does not
get a TCP reset.
"""

from __future__ import annotations

import asyncio
import socket
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING, cast

import httptools
import uvicorn
from starlette.types import ASGIApp
from uvicorn.protocols.http.httptools_impl import HttpToolsProtocol, RequestResponseCycle

from relay.process.sockets import BACKLOG
from relay.web.auth.certificates import PEER
from relay.web.problems import ErrorCode, Problem
from relay.web.server.acceptor import Acceptor
from relay.web.server.peers import PeerIdentifier
from relay.web.server.tls import TlsConfig

if TYPE_CHECKING:
    from uvicorn._types import ASGI3Application
    from uvicorn.server import ServerState


HEAD_BYTES = 64 * 1024
"""Size limit for the request line and headers together. It also applies to trailers and chunk extensions."""

_FRAMING = (b"content-length", b"transfer-encoding")


LINGER_SECONDS = 0.4
"""How long to discard input before closing a connection. Closing with unread data would send a TCP reset."""

TICK_SECONDS = 1.0
"""Interval between updates of the `Date` header."""


NO_PROXIES = PeerIdentifier()
"""The default `PeerIdentifier`, which trusts no proxies."""


@dataclass(frozen=True, slots=True)
class ConnectionTimeouts:
    """How long the server waits for a client, in seconds."""

    keep_alive: int = 75
    """Timeout for idle connections. Load balancers usually wait 60 seconds, and should be the ones to close them."""
    head: float = 20.0
    """Time limit for each of these: the TLS handshake, a new connection's first byte, and a request's line and headers.
    """
    half_closed: float = 10.0
    """Time left to respond after a client shuts down its sending side, which usually means that it has disconnected."""
    grace: float = 0.5
    """How long an idle connection may still send a request after shutdown begins. The response closes the connection.
    """


DEFAULT_TIMEOUTS = ConnectionTimeouts()


async def serve(
    app: ASGIApp,
    listener: socket.socket,
    *,
    stop: asyncio.Event,
    ready: Callable[[], None],
    drain_seconds: float,
    tls: TlsConfig | None = None,
    peers: PeerIdentifier = NO_PROXIES,
    timeouts: ConnectionTimeouts = DEFAULT_TIMEOUTS,
) -> None:
    """Serve until `stop` is set, then close the socket and give active requests `drain_seconds` to finish.

    `ready` is called once connections are being accepted. Raises `CannotRun` if the TLS files are unusable.
    """
    config = uvicorn.Config(
        cast("ASGI3Application", app),
        http=BoundedHttpProtocol,
        ws="none",
        lifespan="off",
        interface="asgi3",
        log_config=None,
        log_level="error",  # Any client can trigger uvicorn's warnings, without limit.
        access_log=False,
        proxy_headers=False,
        server_header=False,
        backlog=BACKLOG,
        timeout_keep_alive=timeouts.keep_alive,
        timeout_graceful_shutdown=max(1, round(drain_seconds)),
    )
    await _Server(config, stop, ready, tls=tls, peers=peers, timeouts=timeouts).serve([listener])


class _Server(uvicorn.Server):
    """A uvicorn server that stops when `stop` is set, instead of handling signals.

    It runs uvicorn's periodic tasks once a second, and accepts connections one at a time so that workers share them
    evenly.
    """

    def __init__(
        self,
        config: uvicorn.Config,
        stop: asyncio.Event,
        ready: Callable[[], None],
        *,
        tls: TlsConfig | None,
        peers: PeerIdentifier,
        timeouts: ConnectionTimeouts,
    ) -> None:
        super().__init__(config)
        self._stop = stop
        self._ready = ready
        self._tls = None if tls is None else tls.context()
        self._peers = peers
        self._timeouts = timeouts

    async def startup(self, sockets: list[socket.socket] | None = None) -> None:
        make_protocol = partial(BoundedHttpProtocol, self._peers, self._timeouts, self.config, self.server_state)
        self.servers = [Acceptor(each, make_protocol, self._tls, self._timeouts.head) for each in sockets or ()]  # type: ignore[misc] # Acceptor has the methods that uvicorn's shutdown calls
        self.started = True

    async def main_loop(self) -> None:
        await self.on_tick(0)
        self._ready()
        while not self._stop.is_set():
            try:
                async with asyncio.timeout(TICK_SECONDS):
                    await self._stop.wait()
            except TimeoutError:
                await self.on_tick(0)

    async def shutdown(self, sockets: list[socket.socket] | None = None) -> None:
        """Accept the pending connections, close the sockets, and wait for all connections to finish."""
        acceptors = cast("list[Acceptor]", self.servers)
        for each in acceptors:
            each.accept_backlog()
        for listener in sockets or ():
            listener.close()
        for each in acceptors:
            await each.wait_opened()
        await super().shutdown(sockets)

    @contextmanager
    def capture_signals(self) -> Iterator[None]:
        yield


class BoundedHttpProtocol(HttpToolsProtocol):
    """uvicorn's HTTP protocol, extended to limit the size of headers and other non-body data.

    It also reports protocol errors as RFC 9457 problem documents.
    """

    _overhead_bytes = 0
    _advanced = False
    _in_head = True
    _resuming = False
    _shutting_down = False
    _half_closed = False
    _head_timer: asyncio.TimerHandle | None = None

    def __init__(
        self, peers: PeerIdentifier, timeouts: ConnectionTimeouts, config: uvicorn.Config, server_state: ServerState
    ) -> None:
        super().__init__(config, server_state, app_state={})
        self._peers = peers
        self._timeouts = timeouts

    def connection_made(self, transport: asyncio.Transport) -> None:  # type: ignore[override] # same signature as in uvicorn
        """Identify the peer once per connection, and start the header timeout."""
        super().connection_made(transport)
        peer = self._peers.identify(transport, None if self.client is None else self.client[0])
        if peer is not None:
            self.app_state[PEER] = peer  # Each request gets a copy of this state.
        self._start_head_timer()

    def connection_lost(self, exc: Exception | None) -> None:
        self._cancel_head_timer()
        super().connection_lost(exc)

    def eof_received(self) -> bool | None:  # type: ignore[override] # uvicorn's version always closes
        """Keep a half-closed connection open until its response is sent. This is not possible over TLS."""
        cycle: RequestResponseCycle | None = self.cycle
        if cycle is None or cycle.response_complete or self.scheme == "https":
            return None
        if cycle.more_body:
            self._reject("The connection was closed before the request body was complete.")
            return None
        cycle.keep_alive = False
        self.loop.call_later(self._timeouts.half_closed, self.transport.close)
        return True

    # Closing keep-alive connections.

    def shutdown(self) -> None:
        """Begin a graceful shutdown of this connection.

        The connection closes after the current response. An idle connection stays open for a short grace period, so
        that it can serve one more request.
        """
        self._shutting_down = True
        cycle: RequestResponseCycle | None = self.cycle
        if cycle is None or cycle.response_started:
            self.loop.call_later(self._timeouts.grace, self._close_gracefully)
        else:
            cycle.keep_alive = False

    def timeout_keep_alive_handler(self) -> None:
        self._close_gracefully()

    def _close_gracefully(self) -> None:
        """Close a keep-alive connection with a TCP FIN instead of a reset.

        The FIN tells a client with a request in transit that the request was not read. TLS connections use the TLS
        close notification instead.
        """
        cycle: RequestResponseCycle | None = self.cycle
        if self.transport.is_closing():
            return
        if cycle is not None and not cycle.response_complete:
            cycle.keep_alive = False
        elif self.scheme == "https":
            self.transport.close()
        else:
            self._half_closed = True
            self._cancel_head_timer()
            self.transport.write_eof()
            self.loop.call_later(LINGER_SECONDS, self.transport.close)

    # Parser callbacks.

    def on_message_begin(self) -> None:
        if not self._resuming:
            self._in_head = True
            super().on_message_begin()

    def on_header(self, name: bytes, value: bytes) -> None:
        """Store a header without surrounding whitespace, and ignore trailers (RFC 9110, sections 5.5 and 6.5.1)."""
        if not self._in_head:
            return
        name = name.lower()
        value = value.rstrip(b" \t")
        if name == b"expect" and value.lower() == b"100-continue":
            self.expect_100_continue = True
        elif name == b"transfer-encoding" and value.lower() != b"chunked":
            # Relay would have to decode any other transfer coding.
            raise ValueError("only the chunked transfer coding is supported")
        self.headers.append((name, value))

    def on_headers_complete(self) -> None:
        if not self._resuming:
            self._in_head = False
            super().on_headers_complete()
            if self._shutting_down:
                self.cycle.keep_alive = False

    def on_body(self, body: bytes) -> None:
        self._advanced = True
        super().on_body(body)

    def on_message_complete(self) -> None:
        """Mark the request as complete, unless it is an `Upgrade` request with an unread body.

        For those requests, the parser calls this method too early, right after the headers.
        """
        if self.parser.should_upgrade() and self._framing():
            return
        self._advanced = True
        super().on_message_complete()

    # Reading from the socket.

    def data_received(self, data: bytes) -> None:
        if self._half_closed:
            return
        self._unset_keepalive_if_required()
        self._advanced = False
        if not self._parse(data):
            self._reject("The request is not valid HTTP.")
            return
        # Headers, trailers and chunk extensions share one size limit. The count restarts after each body chunk and each
        # completed request. The headers usually arrive in one read, so this check costs a single comparison.
        self._overhead_bytes = 0 if self._advanced else self._overhead_bytes + len(data)
        if self._overhead_bytes > HEAD_BYTES:
            subject = "The request line and headers" if self._in_head else "Trailers and chunk extensions"
            self._reject(f"{subject} can total at most {HEAD_BYTES} bytes.")
        elif not self._in_head:
            self._cancel_head_timer()
        elif self._head_timer is None:
            self._start_head_timer()

    def _parse(self, data: bytes) -> bool:
        """Feed all the data to the parser. Return False if it is not valid HTTP.

        An `Upgrade` header stops the parser, and Java's HTTP client sends one in every request. Relay ignores the
        header (RFC 9110, section 7.8) and resumes parsing.
        """
        while data:
            try:
                self.parser.feed_data(data)
            except httptools.HttpParserUpgrade as upgrade:
                self._resume_after_upgrade()
                data = data[upgrade.args[0] :]
            except httptools.HttpParserError:
                return False
            else:
                break
        return True

    def _resume_after_upgrade(self) -> None:
        """Start a new parser for the body of a request that offered an upgrade."""
        framing = self._framing()
        if not framing:
            return
        self.parser = httptools.HttpRequestParser(self)
        self._resuming = True
        self.parser.feed_data(b"POST / HTTP/1.1\r\n%b\r\n" % framing)
        self._resuming = False

    def _framing(self) -> bytes:
        """Return the request's `Content-Length` and `Transfer-Encoding` lines, or empty bytes if it has no body."""
        lines = (b"%b: %b\r\n" % header for header in self.headers if header[0] in _FRAMING and header[1] != b"0")
        return b"".join(lines)

    def _start_head_timer(self) -> None:
        self._head_timer = self.loop.call_later(self._timeouts.head, self._on_head_timeout)

    def _cancel_head_timer(self) -> None:
        if self._head_timer is not None:
            self._head_timer.cancel()
            self._head_timer = None

    def _on_head_timeout(self) -> None:
        self._head_timer = None
        self.transport.close()

    def _reject(self, detail: str) -> None:
        """Respond to invalid data with a 400 problem document, and close the connection.

        The 400 is sent only if no other response is in progress. If complete requests came before the invalid data,
        they get their normal responses and the connection then closes.
        """
        self._cancel_head_timer()
        if self.transport.is_closing():
            return
        cycle: RequestResponseCycle | None = self.cycle
        if cycle is not None and not cycle.response_complete:
            cycle.keep_alive = False
            if not cycle.more_body:
                return
            cycle.disconnected = True
            cycle.message_event.set()
        if cycle is None or cycle.response_complete or not (cycle.response_started or self.pipeline):
            response = Problem(ErrorCode.MALFORMED, detail).to_response()
            head = b"HTTP/1.1 400 Bad Request\r\ncontent-type: %b\r\ncontent-length: %d\r\nconnection: close\r\n\r\n"
            self.transport.write(head % (response.media_type, len(response.body)) + response.body)
        self.transport.close()
