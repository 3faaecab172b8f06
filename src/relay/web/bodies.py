"""Read request bodies within size and time limits, and send responses.

The limits apply to both fixed-length and chunked bodies, whatever `Content-Length` claims. Incomplete bodies use at
most `MAX_BUFFERED_BYTES` in total. If a response is sent before the body has been read, the connection is closed.
"""

from __future__ import annotations

import asyncio

from starlette.types import Message, Receive, Scope, Send

from relay.web.problems import ErrorCode, Refused, refuse
from relay.web.responses import Answer

READ_SECONDS = 30.0
"""Time limit for reading a whole body, accurate to about a second."""

DISCARD_SECONDS = 2.0
DISCARD_BYTES = 32 * 1024 * 1024
"""How long, and how much, to keep reading from a client after its response, before closing the connection."""

MOST_UNDER_READ = 128 * 1024 * 1024
"""Maximum total size of incomplete bodies in one process."""

_SWEEP_SECONDS = 1.0
_CLOSE = (b"connection", b"close")


class Disconnected(Exception):
    """The client disconnected before sending the whole request."""


class Heap:
    """The memory budget for incomplete bodies. A single body may exceed it if it is the only one."""

    def __init__(self, most: int = MOST_UNDER_READ) -> None:
        self.bytes = 0
        self._most = most

    def grow(self, own: int, more: int) -> None:
        """Reserve `size` more bytes for a body that already has `held`. Raises `Refused` (`overloaded`)."""
        if self.bytes + more > self._most and self.bytes > own:
            raise refuse(ErrorCode.OVERLOADED, "Too many large requests are in progress. Try again in a moment.")
        self.bytes += more


_HEAP = Heap()


class Intake:
    """An incoming request body. `ended` is true once there is nothing more to read."""

    __slots__ = ("_receive", "declared", "ended")

    def __init__(self, receive: Receive, *, declared: bytes | None, chunked: bool) -> None:
        self._receive = receive
        self.declared = int(declared) if declared is not None and declared.isdigit() else 0
        # If Content-Length is invalid, assume that there is a body and let the server report its end.
        self.ended = not chunked and (declared is None or (declared.isdigit() and not self.declared))

    @classmethod
    def of(cls, scope: Scope, receive: Receive) -> Intake:
        headers = dict(scope["headers"])
        return cls(receive, declared=headers.get(b"content-length"), chunked=b"transfer-encoding" in headers)

    async def receive(self) -> Message:
        """Return the next ASGI message."""
        message = await self._receive()
        if not message.get("more_body", False):
            self.ended = True
        return message

    async def read(self, limit: int, heap: Heap = _HEAP) -> bytes:
        """Read the whole body. Raises `Refused` (`payload_too_large`, `overloaded`) or `Disconnected`.

        A `Content-Length` above `limit` is rejected before reading. `BodyReader` applies the time limit.
        """
        if self.declared > limit:
            raise too_large(limit)
        body = bytearray()
        try:
            return await self._gather(body, limit, heap)
        finally:
            heap.bytes -= len(body)

    async def _gather(self, body: bytearray, limit: int, heap: Heap) -> bytes:
        while not self.ended:
            message = await self._receive()
            if message["type"] == "http.disconnect":
                self.ended = True
                raise Disconnected
            self.ended = not message.get("more_body", False)
            part: bytes = message.get("body", b"")
            if len(body) + len(part) > limit:
                raise too_large(limit)
            if self.ended and not body:
                return part
            heap.grow(len(body), len(part))
            body += part
        return bytes(body)

    async def discard(self, seconds: float = DISCARD_SECONDS) -> None:
        """Read and drop the rest of the body, up to a time and size limit."""
        left = DISCARD_BYTES
        try:
            async with asyncio.timeout(seconds):
                while not self.ended and left > 0:
                    left -= len((await self.receive()).get("body", b""))
        except TimeoutError:
            return


def too_large(limit: int) -> Refused:
    return refuse(ErrorCode.PAYLOAD_TOO_LARGE, f"The request body can be at most {limit} bytes.", limit_bytes=limit)


class BodyReader:
    """A reader that limits each body to `limit` bytes and `READ_SECONDS`.

    A single timer checks all reads once a second. A timer per read would add a tenth to the cost of ingesting an event.
    """

    def __init__(
        self,
        limit: int,
        *,
        seconds: float = READ_SECONDS,
        sweep_seconds: float = _SWEEP_SECONDS,
        heap: Heap = _HEAP,
    ) -> None:
        self.limit = limit
        self._heap = heap
        self._seconds = seconds
        self._sweep_seconds = sweep_seconds
        self._reading: dict[asyncio.Task[object], float] = {}
        self._late: set[asyncio.Task[object]] = set()
        self._sweeping = False

    async def read(self, intake: Intake) -> bytes:
        """Read the body. Raises `Refused` (`payload_too_large`, `body_timeout`, `overloaded`) or `Disconnected`."""
        task = asyncio.current_task()
        if task is None:
            raise RuntimeError("a body must be read inside a task")
        loop = task.get_loop()
        self._reading[task] = loop.time()
        if not self._sweeping:
            self._sweeping = True
            loop.call_later(self._sweep_seconds, self._sweep, loop)
        try:
            return await intake.read(self.limit, self._heap)
        except asyncio.CancelledError:
            # Like asyncio.timeout, let any other cancellation propagate.
            if task in self._late and task.uncancel() == 0:
                raise refuse(
                    ErrorCode.BODY_TIMEOUT, f"The request body did not arrive within {self._seconds:.0f} seconds."
                ) from None
            raise
        finally:
            self._reading.pop(task, None)
            self._late.discard(task)

    def _sweep(self, loop: asyncio.AbstractEventLoop) -> None:
        """Cancel the reads that have timed out."""
        began_before = loop.time() - self._seconds
        late = [task for task, began in self._reading.items() if began <= began_before]
        for task in late:
            del self._reading[task]
            self._late.add(task)
            task.cancel()
        self._sweeping = bool(self._reading)
        if self._sweeping:
            loop.call_later(self._sweep_seconds, self._sweep, loop)


async def send_answer(answer: Answer, intake: Intake, send: Send, discard_seconds: float = DISCARD_SECONDS) -> None:
    """Send a response, and close the connection if the request body has not been fully read.

    Closing a socket with unread data resets it, and the client could lose the response. The rest of the body is
    therefore discarded for a moment before closing.
    """
    headers = [
        (b"content-type", answer.media_type),
        (b"content-length", b"%d" % len(answer.body)),
        *answer.headers,
    ]
    if intake.ended:
        await send({"type": "http.response.start", "status": answer.status, "headers": headers})
        await send({"type": "http.response.body", "body": answer.body})
        return
    headers.append(_CLOSE)
    await send({"type": "http.response.start", "status": answer.status, "headers": headers})
    await send({"type": "http.response.body", "body": answer.body, "more_body": True})
    await intake.discard(discard_seconds)
    await send({"type": "http.response.body", "body": b""})
