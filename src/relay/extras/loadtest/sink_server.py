"""The sink: a minimal HTTP server that stands in for all endpoints in load tests and benchmarks.

It has fewer features than the `testkit` receiver, and uses much less CPU time. The query of each URL says how to
respond. Its only client is Relay, so it expects valid requests, one at a time on each connection.

The process prints its loopback ports as JSON. SIGUSR1 prints its counters, and SIGUSR2 prints each delivery's arrival
time. Use it through `sink.start_sink`.
"""

import argparse
import asyncio
import functools
import gc
import random
import signal
import ssl
import time
from dataclasses import asdict, dataclass, field
from typing import cast
from urllib.parse import parse_qsl

import httptools
import msgspec
import uvloop

from relay.extras.loadtest.processes import print_json
from relay.extras.loadtest.sink import Behavior, SinkCounts
from relay.portability.resources import raise_open_file_limit

MAX_CONNECTIONS = 4_096

RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 2\r\n\r\nok"
FAILED = b"HTTP/1.1 500 Internal Server Error\r\nContent-Type: text/plain\r\nContent-Length: 6\r\n\r\nfailed"
_THROTTLED = b"HTTP/1.1 429 Too Many Requests\r\nRetry-After: %.0f\r\nContent-Length: 0\r\n\r\n"
# A response to SQS's SendMessage, with zeros for the message ID and the two checksums.
_SQS_BODY = b'{"MessageId":"%b","MD5OfMessageBody":"%b","MD5OfMessageAttributes":"%b"}' % (b"0" * 36, *[b"0" * 32] * 2)
_SQS_RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(_SQS_BODY), _SQS_BODY)


@functools.lru_cache
def _behavior(url: bytes) -> Behavior:
    return msgspec.convert(dict(parse_qsl(url.decode().partition("?")[2])), Behavior, strict=False)


@dataclass(frozen=True, slots=True)
class _State:
    """The state that all connections share."""

    rng: random.Random
    counts: SinkCounts = field(default_factory=SinkCounts)
    arrivals: dict[str, float] = field(default_factory=dict)


class _Connection(asyncio.Protocol):
    def __init__(self, state: _State) -> None:
        self._state = state
        self._url = b""
        self._headers: dict[bytes, bytes] = {}
        self._delayed: asyncio.TimerHandle | None = None
        # The parser calls this for every header. Using the dictionary's own method avoids a Python call.
        self.on_header = self._headers.__setitem__

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._parser = httptools.HttpRequestParser(self)
        self._state.counts.connections += 1

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - required by asyncio
        del self._parser  # It refers to this object, and the cycle would keep the TLS buffers alive.
        if self._delayed is not None:
            self._delayed.cancel()
            self._state.counts.cut += 1

    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def on_url(self, part: bytes) -> None:
        self._url += part

    def on_message_begin(self) -> None:
        self._url = b""
        self._headers.clear()

    def on_message_complete(self) -> None:
        behavior, rng = _behavior(self._url), self._state.rng
        self._state.counts.requests += 1
        if behavior.arrival == "request":
            self._record_arrival()
        roll = rng.random()
        # `behavior.slow` and `behavior.fail` are shares of the requests. Failures take the lowest rolls and delays the
        # highest, so a request gets both only if the shares add up to more than 1.
        if roll >= 1 - behavior.slow and (delay := behavior.delay + rng.random() * behavior.jitter):
            self._delayed = asyncio.get_running_loop().call_later(delay, self._respond_late, behavior, roll)
        else:
            self._respond(behavior, roll)

    def _respond_late(self, behavior: Behavior, roll: float) -> None:
        if not self._transport.is_closing():
            self._delayed = None
            self._state.counts.slow += 1
            self._respond(behavior, roll)

    def _respond(self, behavior: Behavior, roll: float) -> None:
        if roll < behavior.fail:
            self._state.counts.failed += 1
            self._transport.write(FAILED)
        elif roll < behavior.fail + behavior.throttle:
            self._state.counts.throttled += 1
            self._transport.write(_THROTTLED % behavior.retry_after)
        else:
            self._transport.write(_SQS_RESPONSE if b"AmazonSQS.SendMessage" in self._headers.values() else RESPONSE)
            if behavior.arrival == "success":
                self._record_arrival()

    def _record_arrival(self) -> None:
        if delivery := self._headers.get(b"Relay-Delivery-Id"):
            self._state.arrivals.setdefault(delivery.decode(), time.monotonic())
            self._state.counts.arrived = len(self._state.arrivals)


async def serve(ports: int, pem_file: str | None, seed: int) -> None:
    """Serve until SIGTERM or SIGINT."""
    loop, stop, context = asyncio.get_running_loop(), asyncio.Event(), None
    state = _State(random.Random(seed))  # noqa: S311 - must be reproducible, not secure
    if pem_file:
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(pem_file)
    raise_open_file_limit(ports + MAX_CONNECTIONS)
    servers = [
        await loop.create_server(
            lambda: _Connection(state), "127.0.0.1", 0, ssl=context, backlog=MAX_CONNECTIONS, reuse_address=False
        )
        for _ in range(ports)
    ]
    loop.add_signal_handler(signal.SIGUSR1, lambda: print_json(asdict(state.counts)))
    loop.add_signal_handler(signal.SIGUSR2, print_json, state.arrivals)
    for stop_signal in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(stop_signal, stop.set)
    gc.freeze()  # A collection that scanned every server would delay arrivals.
    print_json({"ports": [server.sockets[0].getsockname()[1] for server in servers]})
    await stop.wait()


if __name__ == "__main__":
    parser = argparse.ArgumentParser()
    parser.add_argument("--ports", type=int, required=True)
    parser.add_argument("--seed", type=int, required=True)
    parser.add_argument("--pem-file")
    uvloop.run(serve(**vars(parser.parse_args())))
