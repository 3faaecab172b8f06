"""The sink: a minimal HTTP/1.1 server that stands in for all endpoints during a load test.

It counts requests and returns 200. It can also record arrival times, and fail or delay a fraction of requests. It has
fewer features than the `testkit` receiver, but uses a quarter of the CPU time.

Run it as `python -m relay.tools.loadtest.sink --bind 127.0.0.1:0`. It first prints its host, port and pid as JSON.
SIGUSR1 prints the current counts. SIGTERM and SIGINT print the final counts and stop it.
"""

from __future__ import annotations

import argparse
import asyncio
import os
import random
import signal
import struct
import time
from array import array
from collections import deque
from collections.abc import Iterator
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import cast

import httptools
import uvloop

from relay.tools.loadtest.processes import print_json
from relay.tools.loadtest.receivers import ALL_HEALTHY, ReceiverBehavior, TimedShare, parse_share

RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nok"
BACKLOG = 4096

FAILED = b"HTTP/1.1 500 Internal Server Error\r\nContent-Type: text/plain\r\nContent-Length: 6\r\n\r\nfailed"
_THROTTLED = "HTTP/1.1 429 Too Many Requests\r\nRetry-After: {:.0f}\r\nContent-Length: 0\r\n\r\n"
_BAD_REQUEST = b"HTTP/1.1 400 Bad Request\r\nContent-Length: 0\r\nConnection: close\r\n\r\n"
_DELIVERY_ID = b"Relay-Delivery-Id"
_ID_LENGTH = 36
_ROW = struct.Struct("<36sd")


@dataclass(slots=True)
class SinkCounts:
    """The request counters of the sink (the load test's HTTP receiver)."""

    requests: int = 0
    """All well-formed requests. Those not counted in `failed`, `throttled` or `cut` got a 200."""
    bytes_in: int = 0
    """Bytes received, including headers."""
    connections: int = 0
    malformed: int = 0
    """Requests that got a 400."""
    failed: int = 0
    """Requests that got a 500."""
    throttled: int = 0
    """Requests that got a 429."""
    slow: int = 0
    """Requests that got a delayed 200."""
    cut: int = 0
    """Requests whose client disconnected before the response."""
    recorded: int = 0
    unrecorded: int = 0
    """Requests that had no delivery ID or did not fit in the arrival log."""
    cpu_seconds: float = 0.0
    """User and system CPU time since the sink started listening."""
    unix: float = 0.0
    monotonic: float = 0.0
    """The monotonic clock, read at the same moment as `unix`. Use the pair to convert arrival times to Unix time."""


class ArrivalLog:
    """A preallocated log of delivery IDs and their arrival times."""

    def __init__(self, capacity: int) -> None:
        self._ids = bytearray(_ID_LENGTH * capacity)
        self._times = array("d", bytes(8 * capacity))
        self._capacity = capacity
        self.count = 0

    def add(self, delivery_id: bytes, at: float) -> None:
        """Record an arrival at the monotonic time `at`. Ignore it if the ID is invalid or the log is full."""
        position = self.count
        if len(delivery_id) == _ID_LENGTH and position < self._capacity:
            offset = position * _ID_LENGTH
            self._ids[offset : offset + _ID_LENGTH] = delivery_id
            self._times[position] = at
            self.count = position + 1

    def write(self, path: Path) -> None:
        """Write the arrivals in order, each as a 36-byte ID and a little-endian double."""
        with path.open("wb") as file:
            for position in range(self.count):
                offset = position * _ID_LENGTH
                file.write(_ROW.pack(self._ids[offset : offset + _ID_LENGTH], self._times[position]))


def read_arrivals(path: Path) -> Iterator[tuple[str, float]]:
    """Read the delivery IDs and monotonic times that a sink wrote. Raise `struct.error` if the file is truncated."""
    return ((text.decode("latin-1"), at) for text, at in _ROW.iter_unpack(path.read_bytes()))


class _Sink:
    """The state that all connections share."""

    def __init__(self, counts: SinkCounts, record: ArrivalLog | None, receivers: ReceiverBehavior) -> None:
        self.counts = counts
        self.record = record
        self.connections: set[_Connection] = set()
        self.picker = None if receivers.always_succeed else _ResponsePicker(receivers)

    def protocol(self) -> _Connection:
        if self.picker is not None:
            return _MixedConnection(self, self.record or ArrivalLog(0), self.picker)
        return _Connection(self) if self.record is None else _RecordingConnection(self, self.record)

    def close(self) -> None:
        for connection in tuple(self.connections):
            connection.abort()


class _ResponsePicker:
    """Randomly chooses each request's response and delay, at the configured failure rates."""

    def __init__(self, receivers: ReceiverBehavior) -> None:
        self._rng = random.Random(receivers.seed)  # noqa: S311 - must be reproducible, not secure
        self._failing = receivers.failing
        self._throttled = self._failing + receivers.throttled.share
        self._slow = self._throttled + receivers.slow.share
        self._delay = receivers.slow.seconds
        self._throttled_response = _THROTTLED.format(receivers.throttled.seconds).encode()

    def next(self) -> tuple[bytes, float]:
        roll = self._rng.random()
        if roll >= self._slow:
            return RESPONSE, 0.0
        if roll < self._failing:
            return FAILED, 0.0
        return (self._throttled_response, 0.0) if roll < self._throttled else (RESPONSE, self._delay)


class _Connection(asyncio.Protocol):
    """One client connection, with support for keep-alive and pipelining.

    Each request gets exactly one response, in order, after it has been read in full.
    """

    def __init__(self, sink: _Sink) -> None:
        self._sink = sink
        self._counts = sink.counts
        self._complete = 0
        self._is_last = False
        # This class defines no `on_header` callback, so the parser skips headers entirely.
        self._parser = httptools.HttpRequestParser(self)
        self._transport: asyncio.Transport | None = None

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._sink.connections.add(self)
        self._counts.connections += 1

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - required by asyncio
        self._sink.connections.discard(self)
        self._transport = None

    def data_received(self, data: bytes) -> None:
        transport = self._transport
        if transport is None or self._is_last:
            return
        self._counts.bytes_in += len(data)
        try:
            self._parser.feed_data(data)
        except httptools.HttpParserUpgrade:
            self._is_last = True
        except httptools.HttpParserError:
            self._reject(transport)
        self._respond(transport)
        self._close_at_end(transport)

    def on_message_complete(self) -> None:
        self._complete += 1
        if not self._parser.should_keep_alive():
            self._is_last = True

    def _close_at_end(self, transport: asyncio.Transport) -> None:
        if self._is_last:
            transport.close()

    def pause_writing(self) -> None:
        """Stop reading requests until the client reads its responses."""
        if self._transport is not None:
            self._transport.pause_reading()

    def resume_writing(self) -> None:
        if self._transport is not None:
            self._transport.resume_reading()

    def abort(self) -> None:
        if self._transport is not None:
            self._transport.abort()

    def _reject(self, transport: asyncio.Transport) -> None:
        """Handle invalid HTTP data: respond to the valid requests that preceded it, then send a 400.

        No 400 is sent if an earlier request already asked to close the connection.
        """
        self._respond(transport)
        if not self._is_last:
            self._counts.malformed += 1
            transport.write(_BAD_REQUEST)
            self._is_last = True

    def _respond(self, transport: asyncio.Transport) -> None:
        complete = self._complete
        if not complete:
            return
        self._complete = 0
        self._counts.requests += complete
        transport.write(RESPONSE if complete == 1 else RESPONSE * complete)


class _RecordingConnection(_Connection):
    """A connection that also records each request's delivery ID."""

    def __init__(self, sink: _Sink, record: ArrivalLog) -> None:
        self._record = record
        self._headers: dict[bytes, bytes] = {}
        # The parser calls this for every header. Using the dictionary's own method avoids a Python call.
        self.on_header = self._headers.__setitem__
        super().__init__(sink)

    def on_message_complete(self) -> None:
        super().on_message_complete()
        headers = self._headers
        self._arrived(headers.get(_DELIVERY_ID) or _find_delivery_id(headers))
        headers.clear()

    def _arrived(self, delivery: bytes) -> None:
        self._record.add(delivery, time.monotonic())


class _MixedConnection(_RecordingConnection):
    """A connection that fails or delays some requests. Responses stay in order, so a delay holds up later ones."""

    def __init__(self, sink: _Sink, record: ArrivalLog, picker: _ResponsePicker) -> None:
        self._picker = picker
        self._pending: deque[bytes] = deque()
        self._is_delayed = False
        super().__init__(sink, record)

    def connection_lost(self, exc: Exception | None) -> None:
        super().connection_lost(exc)
        self._counts.cut += len(self._pending)
        self._pending.clear()

    def _arrived(self, delivery: bytes) -> None:
        self._pending.append(delivery)

    def _respond(self, transport: asyncio.Transport) -> None:
        self._counts.requests += self._complete
        self._complete = 0
        while self._pending and not self._is_delayed:
            response, seconds = self._picker.next()
            if seconds:
                self._is_delayed = True
                asyncio.get_running_loop().call_later(seconds, self._respond_after_delay, response)
            else:
                self._write(transport, response)

    def _respond_after_delay(self, response: bytes) -> None:
        self._is_delayed = False
        transport = self._transport
        if transport is not None:
            self._counts.slow += 1
            self._write(transport, response)
            self._respond(transport)
            self._close_at_end(transport)

    def _write(self, transport: asyncio.Transport, response: bytes) -> None:
        delivery = self._pending.popleft()
        transport.write(response)
        if response is RESPONSE:
            self._record.add(delivery, time.monotonic())
        elif response is FAILED:
            self._counts.failed += 1
        else:
            self._counts.throttled += 1

    def _close_at_end(self, transport: asyncio.Transport) -> None:
        if not self._pending:
            super()._close_at_end(transport)


def _find_delivery_id(headers: dict[bytes, bytes]) -> bytes:
    """Find the delivery ID header case-insensitively. Return empty bytes if it is missing."""
    return next((value for name, value in headers.items() if name.lower() == _DELIVERY_ID.lower()), b"")


async def run(
    bind: tuple[str, int], record_to: Path | None, capacity: int, receivers: ReceiverBehavior = ALL_HEALTHY
) -> None:
    """Serve until SIGTERM or SIGINT, printing JSON lines to stdout. Write the arrival log on exit."""
    loop = asyncio.get_running_loop()
    stop = asyncio.Event()
    record = None if record_to is None else ArrivalLog(capacity)
    counts = SinkCounts(unix=time.time(), monotonic=time.monotonic())
    sink = _Sink(counts, record, receivers)
    server = await loop.create_server(sink.protocol, *bind, backlog=BACKLOG)
    cpu_at_start = time.process_time()

    def report() -> None:
        counts.recorded = 0 if record is None else record.count
        counts.unrecorded = counts.requests - counts.recorded - counts.failed - counts.throttled
        counts.cpu_seconds = time.process_time() - cpu_at_start
        print_json(asdict(counts))

    for number in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(number, stop.set)
    loop.add_signal_handler(signal.SIGUSR1, report)
    host, port = server.sockets[0].getsockname()[:2]
    print_json({"host": host, "port": port, "pid": os.getpid()})
    await stop.wait()
    server.close()
    sink.close()
    report()
    if record is not None and record_to is not None:
        record.write(record_to)


def main(arguments: list[str] | None = None) -> None:
    parser = argparse.ArgumentParser(
        prog="python -m relay.tools.loadtest.sink",
        description="A minimal HTTP/1.1 server that returns 200 for every request.",
        epilog="Example: python -m relay.tools.loadtest.sink --bind 127.0.0.1:0 --record arrivals.bin",
    )
    parser.add_argument("--bind", type=_bind, default="127.0.0.1:0", metavar="HOST:PORT")
    parser.add_argument("--record", type=Path, metavar="FILE", help="record each delivery ID and its arrival time")
    parser.add_argument("--capacity", type=int, default=1_000_000, metavar="N", help="maximum arrivals to record")
    parser.add_argument("--fail", type=float, default=0.0, metavar="SHARE", help="fraction of requests that get a 500")
    parser.add_argument(
        "--throttle",
        type=parse_share,
        default=TimedShare(),
        metavar="SHARE:SECONDS",
        help="fraction of requests that get a 429, and the Retry-After value in seconds",
    )
    parser.add_argument(
        "--slow",
        type=parse_share,
        default=TimedShare(),
        metavar="SHARE:SECONDS",
        help="fraction of requests that get a delayed 200, and the delay in seconds",
    )
    parser.add_argument("--seed", type=int, default=0, help="random seed")
    options = parser.parse_args(arguments)
    receivers = ReceiverBehavior(options.fail, options.throttle, options.slow, seed=options.seed)
    with asyncio.Runner(loop_factory=uvloop.new_event_loop) as runner:
        runner.run(run(options.bind, options.record, options.capacity, receivers))


def _bind(text: str) -> tuple[str, int]:
    host, _, port = text.rpartition(":")
    if not host or not port.isdecimal() or int(port) > 65535:
        raise argparse.ArgumentTypeError("expected an address such as 127.0.0.1:9100 or [::1]:9100")
    return host.strip("[]"), int(port)


if __name__ == "__main__":
    main()
