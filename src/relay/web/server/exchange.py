"""One HTTP request and its response, as an ASGI application sees them."""

import asyncio
import logging
import re
import socket
import struct
import time
from email.utils import formatdate
from functools import lru_cache
from http import HTTPStatus
from typing import NamedTuple, Protocol

from starlette.types import ASGIApp, Message, Scope

from relay.web.bodies import ABORT_RESPONSE, ARRIVED_BODY, HALF_CLOSED, WHOLE_RESPONSE
from relay.web.errors import INTERNAL_ERROR, Problem
from relay.web.responses import Headers

UNREAD_BODY_BYTES = 64 * 1024
"""Reading pauses while the application has more than this much of a body left to receive."""

_TLS_READ_AHEAD_BYTES = (256 + 32) * 1024
"""How far the TLS layer reads while paused: its buffer, plus the records in progress.

If it reaches the end of the connection while paused, it drops that data.
"""

# A larger body is written separately from the response's head (its status line and headers), to avoid a copy.
_MAX_COPIED_BYTES = 1024 * 1024

_HEADER_NAME = re.compile(rb"[!#$%&'*+.^_`|~0-9A-Za-z-]+")
_HEADER_VALUE = re.compile(rb"[\t -~\x80-\xff]*")
_PHRASES = {status.value: status.phrase.encode() for status in HTTPStatus}
_RESET_ON_CLOSE = struct.pack("ii", 1, 0)  # SO_LINGER with a timeout of 0, which makes a close send a TCP reset.
_WITHOUT_BODY = (HTTPStatus.NO_CONTENT, HTTPStatus.NOT_MODIFIED)

logger = logging.getLogger(__name__)


class Channel(Protocol):
    """The connection that carries an exchange. `writable` is clear while the transport's write buffer is full."""

    transport: asyncio.Transport
    writable: asyncio.Event

    def write(self, data: bytes) -> None: ...

    def pause_reading(self) -> None: ...

    def resume_reading(self) -> None: ...


class _Head(NamedTuple):
    """An encoded status line and headers. `length` is the length of the body, or None if the body is streamed."""

    data: bytes
    length: int | None
    keep_alive: bool


class Exchange:
    """A request and its response. `more_body` is true until the whole request has arrived."""

    def __init__(self, channel: Channel, scope: Scope, keep_alive: bool, expects_continue: bool) -> None:
        self.scope = scope
        self.keep_alive = keep_alive
        self.more_body = True
        self.has_started = False  # Whether `run` has called the application.
        self.response_started = False
        self.response_complete = False
        self._channel = channel
        self._disconnected = False
        self._is_input_ended = False  # Whether the client has shut down its sending side.
        self._is_end_reported = False  # Whether `receive` has reported that to the application.
        self._body: bytes | bytearray = bytearray()  # The part of the body that `receive` has not returned yet.
        self._body_size = 0  # All the bytes of the body that have arrived.
        # The request's Content-Length: 0 if it has none, or None until it is needed.
        self._content_length: int | None = None
        self._expects_continue = expects_continue
        self._is_body_received = False  # Whether `receive` has nothing more of the body to return.
        self._changed: asyncio.Event | None = None  # Created on demand, because most requests never wait.
        self._can_chunk = scope["http_version"] != "1.0"
        self._unsent_head = b""
        self._remaining: int | None = None  # The response bytes still to send, or None without a Content-Length.

    @property
    def is_full(self) -> bool:
        """Whether reading should pause until the application has received more of the body."""
        return len(self._body) > UNREAD_BODY_BYTES and not self._could_lose_end()

    def add_body(self, chunk: bytes) -> None:
        if self.response_complete:
            return
        self._body += chunk
        self._body_size += len(chunk)
        if self.is_full:
            self._channel.pause_reading()
        elif len(self._body) > UNREAD_BODY_BYTES:
            self._channel.resume_reading()  # A pause now could lose the end of the body.
        self._notify()

    def _could_lose_end(self) -> bool:
        """Return whether the rest of the body fits in the TLS layer's read-ahead, where a pause could lose it."""
        if self.scope.get("scheme") != "https":
            return False
        if self._content_length is None:
            length = dict(self.scope["headers"]).get(b"content-length", b"").strip().lstrip(b"0")
            self._content_length = int(length) if length.isdigit() else 0
        return 0 < self._content_length - self._body_size <= _TLS_READ_AHEAD_BYTES

    def end_body(self) -> None:
        self.more_body = False
        self._notify()

    def end_input(self) -> None:
        """Note that the client has stopped sending. TCP cannot tell a close from a half-close.

        `receive` reports a disconnect after the body, but the application can still send a response.
        """
        self._is_input_ended = True
        self._notify()

    def disconnect(self, *, keeps_whole_body: bool = False) -> None:
        """End the exchange without a response. With `keeps_whole_body`, a complete body can still be received."""
        self._disconnected = True
        if self.more_body or not keeps_whole_body:
            self._body, self._is_body_received = b"", True
        self._notify()

    async def run(self, app: ASGIApp) -> None:
        """Call the application. If it fails or is canceled, return 500 if possible, and close the connection."""
        self.has_started = True
        if not self.more_body:  # The application can take a complete body from the scope, without calling `receive`.
            self._body = self.scope[ARRIVED_BODY] = bytes(self._body)
        try:
            await app(self.scope, self.receive, self.send)
            assert self.response_complete or self._disconnected or self._is_end_reported, (
                "the application must complete its response"
            )
        except asyncio.CancelledError:
            task = asyncio.current_task()
            if task is None or task.cancelling():
                raise
            logger.exception("request_met_bug")  # The application awaited something that was canceled.
        except Exception:
            logger.exception("request_met_bug")
        finally:
            if not self.response_complete and not self._disconnected:
                if not self.response_started and not self._is_end_reported:
                    self._channel.transport.write(encode_closing(INTERNAL_ERROR))
                self._channel.transport.close()
            self.scope = {}  # An application may have stored `receive` there, and that cycle would hold the body.

    async def receive(self) -> Message:
        """Wait for the next part of the body. After the last part, wait for a disconnect or the end of the response."""
        if self._expects_continue and not self._channel.transport.is_closing():
            self._expects_continue = False
            self._channel.transport.write(b"HTTP/1.1 100 Continue\r\n\r\n")
        while not (self._disconnected and self._is_body_received) and not self.response_complete:
            is_last_part_ready = not self.more_body and not self._is_body_received  # That part can be empty.
            if self._body or is_last_part_ready:
                body, self._body = bytes(self._body), bytearray()
                self._is_body_received = not self.more_body
                self._channel.resume_reading()
                return {"type": "http.request", "body": body, "more_body": self.more_body}
            if self._is_input_ended:
                self._is_end_reported = True
                return {"type": "http.disconnect", HALF_CLOSED: True}
            self._changed = self._changed or asyncio.Event()
            self._changed.clear()
            await self._changed.wait()
        return {"type": "http.disconnect"}

    async def send(self, message: Message) -> None:
        """Send an ASGI message. `ABORT_RESPONSE` and `WHOLE_RESPONSE` are Relay's own extensions of ASGI."""
        if message["type"] == ABORT_RESPONSE:
            self._abort()
            self.disconnect()
        elif not self._channel.writable.is_set():
            await self._channel.writable.wait()
        if self._disconnected:
            return
        if message["type"] == WHOLE_RESPONSE and not self.response_started:
            response = message["response"]
            self._start_response(response.status, response.all_headers())
            self._write_body(response.body, more_body=False)
        elif message["type"] == "http.response.start" and not self.response_started:
            headers = tuple((name, value) for name, value in message.get("headers", ()))
            self._start_response(message["status"], headers)
        elif message["type"] == "http.response.body" and self.response_started and not self.response_complete:
            self._write_body(message.get("body", b""), message.get("more_body", False))
        else:
            raise RuntimeError(f"the ASGI message {message['type']} is out of order")

    def _abort(self) -> None:
        """End the connection so that the client can tell that the response is incomplete."""
        transport = self._channel.transport
        # Without chunks, a normal close would look like the end of the body.
        if not self._can_chunk and not transport.is_closing():
            transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _RESET_ON_CLOSE)
        transport.abort()

    def _notify(self) -> None:
        """Wake the application if it is waiting in `receive`."""
        if self._changed is not None:
            self._changed.set()

    def _start_response(self, status: int, headers: Headers) -> None:
        head, self._remaining, self.keep_alive = _encode_head(
            status, headers, self.keep_alive, self.scope["method"] == "HEAD", int(time.time()), self._can_chunk
        )
        self.response_started, self._expects_continue = True, False
        if self._remaining is None:
            self._channel.transport.write(head)  # A stream's first chunk may not follow soon.
        else:
            self._unsent_head = head  # One write for the head and the body saves a system call and a packet.

    def _write_body(self, body: bytes, more_body: bool) -> None:
        if self.scope["method"] == "HEAD":
            body = b""
        if self._remaining is None and not self._can_chunk:
            data = body  # The end of the connection ends the body.
        elif self._remaining is None:
            data = b"%x\r\n%b\r\n" % (len(body), body) if body else b""
            if not more_body:
                data += b"0\r\n\r\n"  # An empty chunk ends the body.
        else:
            self._remaining -= len(body)
            if self._remaining < 0 or (self._remaining and not more_body):
                raise RuntimeError("the response body does not match its Content-Length")
            if len(body) > _MAX_COPIED_BYTES:
                self._channel.write(self._unsent_head)
                self._unsent_head = b""
            data, self._unsent_head = self._unsent_head + body, b""
        self._channel.write(data)
        if not more_body:
            self.response_complete = True
            self._notify()
            if not self.keep_alive:
                self._channel.transport.close()


def encode_closing(problem: Problem) -> bytes:
    """Return a complete response that reports `problem` and announces that the connection will close."""
    response = problem.to_response()
    head = _encode_head(response.status, response.all_headers(), keep_alive=False, is_head=False, now=int(time.time()))
    return head.data + response.body


@lru_cache(maxsize=128)
def _encode_head(
    status: int, headers: Headers, keep_alive: bool, is_head: bool, now: int, can_chunk: bool = True
) -> _Head:
    """Validate and encode a response's head. It is cached because most responses within a second share a few heads."""
    lines = [b"HTTP/1.1 %d %b" % (status, _PHRASES.get(status, b"")), b"date: " + formatdate(now, usegmt=True).encode()]
    length, says_close = None, False
    for name, value in headers:
        if not _HEADER_NAME.fullmatch(name) or not _HEADER_VALUE.fullmatch(value):
            raise RuntimeError(f"the response header {name!r} contains an invalid character")
        lowercase = name.lower()
        if lowercase == b"content-length":
            length = int(value)
        elif lowercase == b"connection" and value.lower() == b"close":
            says_close = True
        lines.append(b"%b: %b" % (lowercase, value))
    if not keep_alive and not says_close:
        lines.append(b"connection: close")
    if is_head or status in _WITHOUT_BODY:
        length = 0
    elif length is None and can_chunk:
        lines.append(b"transfer-encoding: chunked")
    return _Head(b"\r\n".join([*lines, b"", b""]), length, keep_alive and not says_close)
