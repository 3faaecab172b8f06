"""Read request bodies within size and time limits, and send responses.

The limits apply to both fixed-length and chunked bodies, regardless of `Content-Length`. Partially read bodies of
authenticated requests share `MAX_BUFFERED_BYTES` of memory. `relay.web.anonymous` limits the memory of unauthenticated
requests. If a response is sent before the body has been read, the connection is closed.
"""

import asyncio
import io
from collections import Counter
from collections.abc import Awaitable, Callable
from typing import Protocol

from starlette.types import Message, Receive, Scope, Send

from relay.domain import fair_share
from relay.portability.resources import buffer_limit
from relay.web.anonymous import ACCOUNT, ConnectionMemoryAccount
from relay.web.errors import ErrorCode, ProblemError, reject
from relay.web.responses import HttpResponse

READ_SECONDS = 30.0
"""Time limit for reading a whole body, accurate to about a second."""

DISCARD_SECONDS = 2.0
DISCARD_BYTES = 32 * 1024 * 1024
"""Limits on reading and dropping the rest of a request body after the response has been sent."""

MAX_BUFFERED_BYTES = buffer_limit(128 * 1024 * 1024)
"""The total size of the partially read request bodies in one process.

A tenant that uses little of this memory may go somewhat beyond the limit: see `fair_share`.
"""

ARRIVED_BODY = "relay.body"
"""The ASGI scope's key for a body that arrived completely before the application was called."""

ABORT_RESPONSE = "relay.abort"
"""An ASGI extension of Relay's server. It drops the connection, so that the client sees an incomplete response."""

WHOLE_RESPONSE = "relay.response"
"""An ASGI extension of Relay's server, which saves the ingest routes most of the protocol's overhead.

If the scope has `ARRIVED_BODY`, the application may send one `WHOLE_RESPONSE` message, whose `response` is an
`HttpResponse`.
"""

HALF_CLOSED = "relay.half_closed"
"""A key of `http.disconnect` messages. It is true if the client only ended its input, and may still read a response."""


LatestLimit = Callable[[], Awaitable[int]]
"""A function that reloads a size limit. It is called when a body exceeds the cached limit, which may be outdated."""


class Spool(Protocol):
    """Storage that keeps a body of more than `threshold` bytes out of memory.

    It has its own size limit, so `write` can raise `ProblemError`.
    """

    threshold: int

    def write(self, data: bytes) -> None: ...


class Disconnected(Exception):
    """The client disconnected before sending the whole request."""


class BodyBudget:
    """Limits the total memory of partly read request bodies. A body may exceed the limit if no other is being read."""

    def __init__(self, limit: int = MAX_BUFFERED_BYTES) -> None:
        self.bytes = 0
        self._limit = limit
        self._by_tenant: Counter[str] = Counter()

    def reserve(self, reserved: int, size: int, tenant: str) -> None:
        """Reserve `size` more bytes for a body that already holds `reserved` bytes.

        Raises `ProblemError` (`overloaded`) if that would exceed the limit.
        """
        held = self._by_tenant[tenant]
        others_are_reading = self.bytes > reserved
        if others_are_reading and not fair_share.fits(size, held=held, total=self.bytes, limit=self._limit):
            raise reject(ErrorCode.OVERLOADED, "Too many large requests are in progress. Try again in a moment.")
        self.bytes += size
        self._by_tenant[tenant] += size

    def release(self, size: int, tenant: str) -> None:
        self.bytes -= size
        self._by_tenant[tenant] -= size
        if not self._by_tenant[tenant]:
            del self._by_tenant[tenant]


_BUDGET = BodyBudget()


class RequestBody:
    """An incoming request body. `ended` is true once there is nothing more to read.

    `tenant` is the tenant whose share of the memory budget the body uses. It is empty before authentication.
    `arrived` is the whole body, if the server already has it. `account` counts the connection's memory until the
    request authenticates. A route may set `spool` to keep a large body out of memory.
    """

    __slots__ = ("_receive", "account", "arrived", "content_length", "ended", "spool", "tenant")

    def __init__(
        self,
        receive: Receive,
        *,
        content_length: bytes | None,
        chunked: bool,
        arrived: bytes | None = None,
        account: ConnectionMemoryAccount | None = None,
    ) -> None:
        self.account = account
        self._receive = receive
        self.arrived = arrived
        self.tenant = ""
        self.spool: Spool | None = None
        self.content_length = int(content_length) if content_length is not None and content_length.isdigit() else 0
        # If Content-Length is invalid, assume that there is a body and let the server report its end.
        declares_no_body = content_length is None or (content_length.isdigit() and not self.content_length)
        self.ended = not chunked and declares_no_body

    @classmethod
    def from_scope(cls, scope: Scope, receive: Receive) -> RequestBody:
        headers = dict(scope["headers"])
        length, chunked = headers.get(b"content-length"), b"transfer-encoding" in headers
        return cls(receive, content_length=length, chunked=chunked, account=scope.get(ACCOUNT))

    def authenticate(self, tenant: str) -> None:
        """Record that the request has authenticated, and count its body toward the tenant's share."""
        self.tenant = tenant
        if self.account is not None:
            self.account.authenticate()

    async def receive(self) -> Message:
        message = await self._receive()
        if not message.get("more_body", False):
            self.ended = True
        return message

    async def read(self, limit: int, budget: BodyBudget = _BUDGET, latest: LatestLimit | None = None) -> bytes:
        """Read the whole body. Raises `ProblemError` (`payload_too_large`, `overloaded`) or `Disconnected`.

        A `Content-Length` above `limit` is rejected before reading. `BodyReader` applies the time limit.
        The result is empty if the body went to `spool`.
        """
        if self.content_length > limit:
            limit = await _recheck_limit(self.content_length, limit, latest)
        body = io.BytesIO()  # Unlike a bytearray, this becomes bytes without a copy.
        size = 0  # The bytes received so far, including those that went to the spool.
        reserved = 0  # The bytes reserved in `budget`.
        try:
            while not self.ended:
                message = await self._receive()
                self.ended = not message.get("more_body", False)
                if message["type"] == "http.disconnect":
                    raise Disconnected
                chunk: bytes = message.get("body", b"")
                size += len(chunk)
                if size > limit:
                    limit = await _recheck_limit(size, limit, latest)
                if self.spool is not None and max(size, self.content_length) > self.spool.threshold:
                    self._release(body.tell() + len(chunk))
                    self.spool.write(body.getvalue() + chunk)
                    body = io.BytesIO()
                    continue
                if self.ended and not body.tell():  # The whole body came in one chunk, so it needs no buffer.
                    return chunk
                # The account already counts an unauthenticated request's memory.
                if self.account is None or not self.account.is_anonymous:
                    budget.reserve(reserved, len(chunk), self.tenant)
                    reserved += len(chunk)
                body.write(chunk)
            return body.getvalue()
        finally:
            if reserved:
                budget.release(reserved, self.tenant)

    def _release(self, size: int) -> None:
        """If the body has a spool, stop counting `size` spooled or discarded bytes toward the connection's memory."""
        if self.spool is not None and self.account is not None:
            self.account.release(size)

    def take_arrived(self, limit: int) -> bytes | None:
        """Return the body if the server already has all of it, and it is within `limit`."""
        if self.arrived is None or len(self.arrived) > limit:
            return None
        self.ended = True
        return self.arrived

    async def discard(self, timeout: float = DISCARD_SECONDS) -> None:
        """Read and drop the rest of the body, up to a time and size limit."""
        remaining = DISCARD_BYTES
        try:
            async with asyncio.timeout(timeout):
                while not self.ended and remaining > 0:
                    size = len((await self.receive()).get("body", b""))
                    remaining -= size
                    self._release(size)
        except TimeoutError:
            return


def too_large(limit: int) -> ProblemError:
    return reject(ErrorCode.PAYLOAD_TOO_LARGE, f"The request body can be at most {limit} bytes.", limit_bytes=limit)


async def _recheck_limit(size: int, cached: int, latest: LatestLimit | None) -> int:
    """Load the limit again in case it was raised, and return it. Raise `ProblemError` if `size` still exceeds it."""
    limit = cached if latest is None else await latest()
    if size > limit:
        raise too_large(limit)
    return limit


class BodyReader:
    """Reads request bodies with a size limit of `limit` bytes and a time limit of `READ_SECONDS`."""

    def __init__(
        self,
        limit: int,
        *,
        timeout: float = READ_SECONDS,
        sweep_seconds: float = 1.0,
        budget: BodyBudget = _BUDGET,
    ) -> None:
        self.limit = limit
        self._budget = budget
        self._timeout = timeout
        self._sweep_seconds = sweep_seconds
        self._reading: dict[asyncio.Task[object], float] = {}  # When each task started its read.
        self._timed_out: set[asyncio.Task[object]] = set()
        self._sweeping = False

    async def read(
        self, request_body: RequestBody, limit: int | None = None, latest: LatestLimit | None = None
    ) -> bytes:
        """Read the body. Raises `Disconnected`, or `ProblemError` if a size, time or memory limit is exceeded."""
        limit = limit or self.limit
        if (body := request_body.take_arrived(limit)) is not None:
            return body
        task = asyncio.current_task()
        if task is None:
            raise RuntimeError("a body must be read inside a task")
        loop = task.get_loop()
        self._reading[task] = loop.time()
        if not self._sweeping:
            # One timer checks all reads once a second. A timer per read would make ingesting an event 10% more
            # expensive.
            self._sweeping = True
            loop.call_later(self._sweep_seconds, self._sweep, loop)
        try:
            return await request_body.read(limit, self._budget, latest)
        except asyncio.CancelledError:
            # Like asyncio.timeout, let any other cancellation propagate.
            if task in self._timed_out and task.uncancel() == 0:
                raise reject(
                    ErrorCode.BODY_TIMEOUT, f"The request body did not arrive within {self._timeout:.0f} seconds."
                ) from None
            raise
        finally:
            self._reading.pop(task, None)
            self._timed_out.discard(task)

    def _sweep(self, loop: asyncio.AbstractEventLoop) -> None:
        """Cancel the reads that have timed out."""
        started_before = loop.time() - self._timeout
        expired = [task for task, started in self._reading.items() if started <= started_before]
        for task in expired:
            del self._reading[task]
            self._timed_out.add(task)
            task.cancel()
        self._sweeping = bool(self._reading)
        if self._sweeping:
            loop.call_later(self._sweep_seconds, self._sweep, loop)


async def send_response(
    response: HttpResponse, request_body: RequestBody, send: Send, discard_seconds: float = DISCARD_SECONDS
) -> None:
    """Send a response, and close the connection if the request body has not been fully read.

    Closing a socket with unread data resets it, and the client could lose the response. The rest of the body is
    therefore discarded for a moment before closing.
    """
    if request_body.arrived is not None and request_body.ended:
        await send({"type": WHOLE_RESPONSE, "response": response})
        return
    headers = [*response.all_headers()]
    if request_body.ended:
        await send({"type": "http.response.start", "status": response.status, "headers": headers})
        await send({"type": "http.response.body", "body": response.body})
        return
    headers.append((b"connection", b"close"))
    await send({"type": "http.response.start", "status": response.status, "headers": headers})
    await send({"type": "http.response.body", "body": response.body, "more_body": True})
    await request_body.discard(discard_seconds)
    await send({"type": "http.response.body", "body": b""})
