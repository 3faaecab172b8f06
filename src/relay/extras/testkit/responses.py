"""Write each kind of `Reply` to the connection.

Some replies, such as `Hang`, keep the connection open. Such a connection is closed when the client disconnects, when
the server stops, or after `MAX_HOLD_SECONDS`.
"""

import asyncio
import socket
import struct
import zlib
from collections.abc import Iterator
from functools import cache
from typing import assert_never

from starlette.types import Receive, Scope, Send

from relay.extras.testkit.acks import Acknowledger
from relay.extras.testkit.modes import (
    AckLater,
    DelayedResponse,
    GzipBomb,
    Hang,
    HeaderLines,
    LargeBody,
    PlainResponse,
    Reply,
    Reset,
    Trickle,
    problem,
)
from relay.web.bodies import ABORT_RESPONSE
from relay.web.server.connection import TRANSPORT

MAX_HOLD_SECONDS = 3600.0

_ABORT = {"type": ABORT_RESPONSE}
_MEBIBYTE = 1024 * 1024
_CHUNK = bytes(range(32, 127)).ljust(64, b"-") * 690  # About 64 KiB of printable ASCII.
_YIELD_EVERY = 16
"""The number of chunks to send before yielding to the event loop."""

_GZIP_HEADER = bytes((0x1F, 0x8B, 8, 0, 0, 0, 0, 0, 2, 255))
_NO_LINGER = struct.pack("ii", 1, 0)  # With this `SO_LINGER`, closing the socket sends a TCP RST.
_BINARY: HeaderLines = ((b"content-type", b"application/octet-stream"),)
_GZIP: HeaderLines = ((b"content-type", b"text/plain"), (b"content-encoding", b"gzip"))


async def perform(reply: Reply, acknowledger: Acknowledger, scope: Scope, receive: Receive, send: Send) -> None:
    """Send the reply. The request body must already have been read."""
    match reply:
        case PlainResponse():
            await send_response(reply, send)
        case DelayedResponse():
            if not await _wait_for_disconnect(reply.seconds, receive):
                await send_response(reply.response, send)
        case LargeBody():
            await _stream(reply.status, _BINARY, reply.size, _filler_chunks(reply.size), send)
        case GzipBomb():
            await _stream(reply.status, _GZIP, _bomb_size(reply.mebibytes), _bomb(reply.mebibytes), send)
        case Trickle():
            await _trickle(reply, receive, send)
        case Hang():
            await _wait_for_disconnect(MAX_HOLD_SECONDS, receive)
            await send(_ABORT)
        case Reset():
            await _reset(reply, send, scope[TRANSPORT])
        case AckLater():
            await _ack_later(reply, acknowledger, send)
        case _:
            assert_never(reply)


async def _ack_later(reply: AckLater, acknowledger: Acknowledger, send: Send) -> None:
    if acknowledger.schedule(reply.receipt_id, reply.delivery_id, reply.seconds):
        await send_response(PlainResponse(reply.status, body=b"the ack follows\n"), send)
    else:
        await send_response(problem(503, "too_many_acks", "Too many acks are pending."), send)


async def send_response(reply: PlainResponse, send: Send) -> None:
    headers = [*reply.headers]
    if reply.status not in (204, 304):
        headers.append((b"content-length", b"%d" % len(reply.body)))
    await send({"type": "http.response.start", "status": reply.status, "headers": headers})
    await send({"type": "http.response.body", "body": reply.body})


async def _wait_for_disconnect(seconds: float, receive: Receive) -> bool:
    """Return whether the client disconnected within `seconds`."""
    try:
        async with asyncio.timeout(seconds):
            while (await receive())["type"] != "http.disconnect":
                pass
    except TimeoutError:
        return False
    return True


async def _stream(status: int, headers: HeaderLines, size: int, chunks: Iterator[bytes], send: Send) -> None:
    """Send a body of known size in chunks, with backpressure."""
    length = (b"content-length", b"%d" % size)
    await send({"type": "http.response.start", "status": status, "headers": [*headers, length]})
    for number, chunk in enumerate(chunks, start=1):
        await send({"type": "http.response.body", "body": chunk, "more_body": True})
        if number % _YIELD_EVERY == 0:
            await asyncio.sleep(0)
    await send({"type": "http.response.body"})


def _filler_chunks(size: int) -> Iterator[bytes]:
    for start in range(0, size, len(_CHUNK)):
        yield _CHUNK[: size - start]


async def _trickle(reply: Trickle, receive: Receive, send: Send) -> None:
    await send({"type": "http.response.start", "status": reply.status, "headers": [*_BINARY]})
    for _ in range(int(MAX_HOLD_SECONDS / reply.seconds) + 1):
        await send({"type": "http.response.body", "body": b".", "more_body": True})
        if await _wait_for_disconnect(reply.seconds, receive):
            return
    await send(_ABORT)


async def _reset(reply: Reset, send: Send, transport: asyncio.Transport) -> None:
    """Close the connection with a TCP RST, optionally after sending part of a response."""
    if reply.status is not None:
        length = (b"content-length", b"%d" % len(_CHUNK))
        await send({"type": "http.response.start", "status": reply.status, "headers": [*_BINARY, length]})
        await send({"type": "http.response.body", "body": _CHUNK[:1024], "more_body": True})
        await _wait_for_flush(transport)
    transport.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, _NO_LINGER)
    await send(_ABORT)


async def _wait_for_flush(transport: asyncio.Transport) -> None:
    """Wait up to a second for the write buffer to drain."""
    for _ in range(100):
        if transport.is_closing() or transport.get_write_buffer_size() == 0:
            return
        await asyncio.sleep(0.01)


@cache
def _bomb_parts() -> tuple[bytes, bytes]:
    """Return the two parts of a gzip bomb: a deflate block that expands to 1 MiB of zeros, and the stream's end marker.

    The block can be repeated any number of times before the end marker.
    """
    # A full flush aligns the block to a byte and resets the history, which makes it repeatable.
    compressor = zlib.compressobj(9, zlib.DEFLATED, -zlib.MAX_WBITS)
    block = compressor.compress(bytes(_MEBIBYTE)) + compressor.flush(zlib.Z_FULL_FLUSH)
    return block, compressor.flush(zlib.Z_FINISH)


def _bomb_size(mebibytes: int) -> int:
    block, end = _bomb_parts()
    return len(_GZIP_HEADER) + mebibytes * len(block) + len(end) + 8  # The trailer has a checksum and a size.


def _bomb(mebibytes: int) -> Iterator[bytes]:
    block, end = _bomb_parts()
    zeros, checksum = bytes(_MEBIBYTE), 0
    yield _GZIP_HEADER
    for _ in range(mebibytes):
        checksum = zlib.crc32(zeros, checksum)
        yield block
    yield end + struct.pack("<II", checksum, mebibytes * _MEBIBYTE % 2**32)
