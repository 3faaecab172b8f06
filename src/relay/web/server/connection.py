"""Serve the HTTP/1.1 requests of one connection, one after another.

Request lines, headers and other non-body data have size and time limits, and protocol errors are reported as RFC 9457
problem documents. Plaintext connections are closed gracefully, so that a client that is sending a request does not get
a TCP reset.

An `Exchange` is one request with its response. A request's head is its request line and headers. Until a request
authenticates, the connection is anonymous. A `ConnectionMemoryAccount` then counts its memory, and
`relay.web.anonymous` may shed (close) it.
"""

import asyncio
from collections import deque
from dataclasses import dataclass
from typing import Protocol, cast

from starlette.types import ASGIApp, Scope

from relay.store.journal.payload_memory import RESERVATION, Reservation
from relay.web.anonymous import ACCOUNT, ConnectionMemoryAccount
from relay.web.auth.certificates import PEER
from relay.web.errors import ErrorCode, Problem
from relay.web.server.exchange import Exchange, encode_closing
from relay.web.server.parser import RequestParser
from relay.web.server.peers import PeerIdentifier

TRANSPORT = "relay.transport"
"""The key of the connection's transport in an ASGI scope."""

LINGER_SECONDS = 0.4
"""How long to discard input before closing a connection. Closing with unread data would send a TCP reset."""

_TLS_HOLD_SECONDS = 0.01
"""How long a TLS connection stops reading when unauthenticated connections use too much memory."""

_SHED = Problem(ErrorCode.BODY_TIMEOUT, "Too many requests are waiting to authenticate. Send the request again.")


@dataclass(frozen=True, slots=True)
class ConnectionTimeouts:
    """How long the server waits for a client, in seconds."""

    keep_alive: float = 75.0
    """Timeout for idle connections. Load balancers usually wait 60 seconds, and should be the ones to close them."""
    head: float = 20.0
    """Time limit for each of these: the TLS handshake, a new connection's first byte, and a request's line and headers.
    """
    half_closed: float = 10.0
    """Time left to respond after a client shuts down its sending side, which usually means that it has disconnected."""
    grace: float = 0.5
    """How long an idle connection may still send a request after shutdown begins. The response closes the connection.
    """


class _TlsTransport(Protocol):
    def set_read_buffer_limits(self, high: int | None) -> None: ...


class HttpConnection(asyncio.Protocol):
    """A client's connection. Its tasks are in `active` until it is closed and all its requests have returned.

    `is_lenient` relaxes the parser's header checks and size limits.
    """

    transport: asyncio.Transport
    _scope: Scope
    _task: asyncio.Task[None]

    def __init__(
        self,
        app: ASGIApp,
        peers: PeerIdentifier,
        timeouts: ConnectionTimeouts,
        active: dict[asyncio.Task[None], HttpConnection],
        account: ConnectionMemoryAccount,
        *,
        is_lenient: bool = False,
    ) -> None:
        self.writable = asyncio.Event()
        self.writable.set()
        self._app = app
        self._peers = peers
        self._timeouts = timeouts
        self._active = active
        self._account = account
        self._reservation = Reservation()  # The memory reserved for a large stored payload that a request reads.
        self._loop = asyncio.get_running_loop()
        self._parser = RequestParser(self._start_request, is_lenient=is_lenient)
        # The request being served, followed by any pipelined ones.
        self._exchanges: deque[Exchange] = deque()
        self._wakeup: asyncio.Future[None] | None = None  # `_serve` waits on this while it has no request to run.
        self._head_timer: asyncio.TimerHandle | None = None
        self._idle_timer: asyncio.TimerHandle | None = None
        self._idle_since = 0.0
        self._is_paused = False  # Whether reading is paused.
        self._ignores_input = False  # Whether further input is discarded.
        self._is_shutting_down = False
        self._is_lost = False  # Whether the connection has ended.
        self._is_parse_scheduled = False  # Whether `_parse_next_slice` is scheduled.
        self._is_tls_held = False  # Whether `_hold_tls_input` has stopped the TLS layer from reading.
        self._has_hung_up = False  # Whether the client closed the connection with one request left to run.

    # Transport callbacks.

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        """Identify the peer once per connection, and start the header timeout."""
        self.transport = cast("asyncio.Transport", transport)
        client, server = (_address(transport.get_extra_info(name)) for name in ("peername", "sockname"))
        self._scope = {
            "type": "http",
            "asgi": {"version": "3.0", "spec_version": "2.3"},
            "server": server,
            "client": client,
            "scheme": "http" if transport.get_extra_info("sslcontext") is None else "https",
            "root_path": "",
            ACCOUNT: self._account,
            TRANSPORT: transport,
            PEER: self._peers.identify(self.transport, None if client is None else client[0]),
        }
        self._start_head_timer()
        self._start_task()
        if self._account.is_closed:  # The connection was shed while it was being opened.
            self._shed()
        else:
            self._account.on_shed = self._shed
            if self._scope["scheme"] == "https":
                self._account.on_overflow = self._hold_tls_input

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - required by asyncio
        self._is_lost = True
        self._reservation.end_sending()
        for exchange in self._exchanges:
            # A request that has fully arrived keeps its body, because the client may never send it again.
            exchange.disconnect(keeps_whole_body=True)
        self.writable.set()
        self._wake()

    def data_received(self, data: bytes) -> None:
        if self._ignores_input:
            return
        error = self._parser.feed(self._parser.unparsed + data)
        self._account.add(len(data) + self._parser.allocated)
        if error is not None:
            self._parser.close()
            self._ignores_input = True
            self._reject(error)
        elif self._parser.unparsed:
            # The parser stopped early to let other connections run. `resume_reading` schedules the rest of the parsing,
            # but only on a paused connection.
            self.pause_reading()
            self.resume_reading()
        elif self._head_timer is None and self._parser.in_head and not self._ignores_input:
            self._start_head_timer()

    def eof_received(self) -> bool:
        """Return True to keep a half-closed connection open until its response is sent. TLS does not allow this."""
        exchange = self._unanswered()
        if exchange is None or self._scope["scheme"] == "https":
            # The connection closes now. A request that arrived together with the TLS close notification still runs.
            self._has_hung_up = len(self._exchanges) == 1 and not self.transport.is_closing()
            return False
        if exchange.more_body:
            self._reject(
                Problem(ErrorCode.MALFORMED, "The connection was closed before the request body was complete.")
            )
            return False
        exchange.keep_alive = False
        exchange.end_input()
        self._loop.call_later(self._timeouts.half_closed, self.transport.close)
        return True

    def pause_writing(self) -> None:
        """Make the response wait for a slow client. Its reserved memory counts as unsent until writing resumes."""
        self.writable.clear()
        self._reservation.start_sending(self.abort)

    def resume_writing(self) -> None:
        self.writable.set()
        self._reservation.end_sending()

    # Serving requests.

    def _start_request(self, request: Scope, keep_alive: bool, expects_continue: bool) -> Exchange:
        """Queue a request whose head has arrived. `request` has the request's own part of the ASGI scope."""
        self._cancel_head_timer()
        exchange = Exchange(
            self, {**self._scope, **request}, keep_alive and not self._is_shutting_down, expects_continue
        )
        if self._exchanges and not self._exchanges[-1].response_complete:
            self.pause_reading()  # This request is pipelined, so it waits for the previous response.
        elif self._exchanges:
            # The previous request has responded, but still runs background work. Serve this one in a new task.
            self._exchanges.clear()
            if not self._account.is_anonymous:
                self._account.end_request(has_more=False, unsent=0)
            self._start_task()
        if not self._exchanges:
            # The account looks for an API key in the current request's headers.
            self._account.headers = request["headers"]
        self._exchanges.append(exchange)
        self._wake()
        return exchange

    def write(self, data: bytes) -> None:
        self.transport.write(data)
        self._account.add(len(data))

    def pause_reading(self) -> None:
        if not self._is_paused:
            self._is_paused = True
            self.transport.pause_reading()

    def resume_reading(self) -> None:
        """Resume reading, unless a pipelined request or an unread body is waiting. Parse leftover data first."""
        if not self._is_paused or len(self._exchanges) > 1 or self.transport.is_closing():
            return
        if not self._ignores_input and self._exchanges and self._exchanges[0].is_full:
            return
        if self._ignores_input or not self._parser.unparsed:
            self._is_paused = False
            self.transport.resume_reading()
        elif not self._is_parse_scheduled:
            self._is_parse_scheduled = True
            self._account.take_turn(self._parse_next_slice)

    def _parse_next_slice(self) -> None:
        self._is_parse_scheduled = False
        if not self.transport.is_closing():
            self.data_received(b"")
            self.resume_reading()

    def _start_task(self) -> None:
        self._task = self._loop.create_task(self._serve(), name="connection")
        self._active[self._task] = self

    async def _serve(self) -> None:
        """Run the application for each request. One task for all of them is cheaper than one for each."""
        task = self._task
        RESERVATION.set(self._reservation)
        try:
            while not self._is_lost:
                if not self._exchanges or (self.transport.is_closing() and not self._has_hung_up):
                    self._wakeup = self._loop.create_future()
                    await self._wakeup
                    continue
                await self._exchanges[0].run(self._app)
                if task is not self._task:  # `_start_request` has handed the connection to a new task.
                    return
                while task.uncancel():
                    pass  # A cancellation that this request absorbed would break the next one's timeouts.
                self._exchanges.popleft()
                self._end_request()
                self.resume_reading()
                self._idle_since = self._loop.time()
                if self._idle_timer is None:
                    self._check_idle()
                if self._exchanges:
                    # Let other connections run between pipelined requests.
                    turn = asyncio.Event()
                    self._account.take_turn(turn.set)
                    await turn.wait()
        except asyncio.CancelledError:
            # After `_shed`, the task returns normally. If it ended as canceled, it would keep its frames, and the body
            # in them, until the next garbage collection.
            if not self._account.is_closed:
                raise
        finally:
            del self._active[task]
            if task is self._task:
                self._release()

    def _end_request(self) -> None:
        """Release the finished request's payload memory, and update the connection's memory account."""
        if self._reservation.size:
            self._reservation.release()
        has_more = bool(self._exchanges or self._parser.unparsed) or self._parser.in_head
        unsent = self.transport.get_write_buffer_size() if self._account.is_anonymous and not self._is_lost else 0
        self._account.end_request(has_more=has_more, unsent=unsent)
        if self.transport.is_closing() and not self._is_lost:
            self._account.begin_closing()

    def _release(self) -> None:
        """Close the connection, and free its memory and timers."""
        self._reservation.release()
        self._ignores_input = True
        self._account.close()
        self._parser.close()
        self._exchanges.clear()
        self._cancel_head_timer()
        if self._idle_timer is not None:
            self._idle_timer.cancel()
        self.transport.close()

    def _wake(self) -> None:
        if self._wakeup is not None and not self._wakeup.done():
            self._wakeup.set_result(None)

    def _unanswered(self) -> Exchange | None:
        """Return the latest request, unless its response is complete."""
        return self._exchanges[-1] if self._exchanges and not self._exchanges[-1].response_complete else None

    # Timeouts and closing.

    def shutdown(self) -> None:
        """Begin a graceful shutdown of this connection.

        The connection closes after the current response. An idle connection stays open for a short grace period, so
        that it can serve one more request.
        """
        self._is_shutting_down = True
        exchange = self._unanswered()
        if exchange is None or exchange.response_started:
            self._loop.call_later(self._timeouts.grace, self._close_gracefully)
        else:
            exchange.keep_alive = False

    def _shed(self) -> None:
        """Close an anonymous connection, and free its memory before the event loop reads from the next one.

        A request in progress is canceled, so that it cannot take effect after its 408.
        """
        current = self._exchanges[0] if self._exchanges else None
        awaits_response = self._parser.in_head if current is None else not current.response_started
        self._ignores_input = True
        self._parser.close()
        self._exchanges.clear()
        if current is not None and current.has_started:
            self._exchanges.append(current)
            current.disconnect()
            self._task.cancel()
        if not self.transport.is_closing():
            if awaits_response:
                self.transport.write(encode_closing(_SHED))
            self.transport.close()
        self._loop.call_soon(self.abort)  # The event loop sends the response first.

    def _hold_tls_input(self) -> None:
        """Stop reading for a moment. `pause_reading` would not, because the TLS layer reads ahead."""
        if not self._is_tls_held:
            self._set_tls_held(True)
            self._loop.call_later(_TLS_HOLD_SECONDS, self._set_tls_held, False)

    def _set_tls_held(self, is_held: bool) -> None:
        self._is_tls_held = is_held
        if not self._is_lost and not self.transport.is_closing():
            cast("_TlsTransport", self.transport).set_read_buffer_limits(0 if is_held else None)

    def abort(self) -> None:
        if not self._is_lost:
            self.transport.abort()

    def _check_idle(self) -> None:
        """Close the connection if it has been idle for too long. This is cheaper than a new timer for each request."""
        self._idle_timer = None
        if self._exchanges or self._head_timer is not None:
            return  # The end of that request starts the timer again.
        remaining = self._idle_since + self._timeouts.keep_alive - self._loop.time()
        if remaining > 0:
            self._idle_timer = self._loop.call_later(remaining, self._check_idle)
        else:
            self._close_gracefully()

    def _close_gracefully(self) -> None:
        """Close a keep-alive connection with a TCP FIN instead of a reset.

        The FIN tells a client with a request in transit that the request was not read. TLS connections use the TLS
        close notification instead.
        """
        if self.transport.is_closing():
            return
        if (exchange := self._unanswered()) is not None:
            exchange.keep_alive = False
        elif self._scope["scheme"] == "https":
            self._close()
        else:
            self._ignores_input = True
            self._cancel_head_timer()
            self.transport.write_eof()
            self._loop.call_later(LINGER_SECONDS, self.transport.close)

    def _close(self) -> None:
        self.transport.close()
        self._account.begin_closing()

    def _start_head_timer(self) -> None:
        self._head_timer = self._loop.call_later(self._timeouts.head, self._close)

    def _cancel_head_timer(self) -> None:
        if self._head_timer is not None:
            self._head_timer.cancel()
            self._head_timer = None

    def _reject(self, problem: Problem) -> None:
        """Respond to invalid data with a problem document, and close the connection.

        The problem is sent only if no other response is in progress. If complete requests came before the invalid data,
        they get their normal responses and the connection then closes.
        """
        self._cancel_head_timer()
        if self.transport.is_closing():
            return
        if len(self._exchanges) > 1 and self._exchanges[-1].more_body:
            self._exchanges.pop()  # The invalid request is pipelined, so the application has not seen it.
        exchange = self._unanswered()
        if exchange is not None:
            exchange.keep_alive = False
            if not exchange.more_body:
                self.resume_reading()  # Discard what has arrived. Unread data turns a close into a reset.
                return
            exchange.disconnect()
        if exchange is None or not exchange.response_started:
            self.transport.write(encode_closing(problem))
        self._close()


def _address(info: tuple[str, int] | None) -> tuple[str, int] | None:
    """Return the host and port of a socket address. An IPv6 address has two more items."""
    if info is None:
        return None
    # A dual-stack socket reports IPv4 addresses in IPv6 form.
    return (info[0].removeprefix("::ffff:") if "." in info[0] else info[0], info[1])
