"""Serve the benchmarks' receivers: `python -m benchmarks.receiver_server PORTS [PEM_FILE]`.

The query of a request's URL says how to respond; see `Receivers.url`. The process prints its loopback ports as JSON.
SIGUSR1 prints its counters, and SIGUSR2 each delivery's first arrival.
"""

from __future__ import annotations

import asyncio
import functools
import gc
import random
import signal
import ssl
import sys
import time
from typing import cast
from urllib.parse import parse_qsl

import httptools
import uvloop

from relay.portability.resources import raise_open_file_limit
from relay.tools.loadtest.processes import print_json
from relay.tools.loadtest.sink import FAILED, RESPONSE

MAX_CONNECTIONS = 4_096
_SQS_BODY = b'{"MessageId":"%b","MD5OfMessageBody":"%b","MD5OfMessageAttributes":"%b"}' % (b"0" * 36, *[b"0" * 32] * 2)
SQS_RESPONSE = b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%b" % (len(_SQS_BODY), _SQS_BODY)


@functools.cache
def _behavior(url: bytes) -> dict[str, float]:
    return {name: float(value) for name, value in parse_qsl(url.decode().partition("?")[2])}


class State:
    """The state that all connections share."""

    def __init__(self) -> None:
        self.arrivals: dict[str, float] = {}
        self.counts = {"requests": 0, "connections": 0}
        self.rng = random.Random(0)


class Connection(asyncio.Protocol):
    """A connection to a receiver."""

    def __init__(self, state: State) -> None:
        self._state = state
        self._url = self._delivery = b""
        self._success = RESPONSE

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._parser = httptools.HttpRequestParser(self)
        self._state.counts["connections"] += 1

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - required by asyncio
        del self._parser  # It refers to this object, and the cycle would keep the TLS buffers alive.

    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def on_url(self, part: bytes) -> None:
        self._url += part

    def on_header(self, name: bytes, value: bytes) -> None:
        if name.lower() == b"relay-delivery-id":
            self._delivery = value
        elif value == b"AmazonSQS.SendMessage":
            self._success = SQS_RESPONSE

    def on_message_complete(self) -> None:
        state, behavior, self._url = self._state, _behavior(self._url), b""
        state.counts["requests"] += 1
        if "untracked" not in behavior:
            state.arrivals.setdefault(self._delivery.decode(), time.monotonic())
        response = FAILED if state.rng.random() < behavior.get("fail", 0) else self._success
        if delay := behavior.get("delay", 0) + state.rng.random() * behavior.get("jitter", 0):
            asyncio.get_running_loop().call_later(delay, self._respond, response)
        else:
            self._respond(response)

    def _respond(self, response: bytes) -> None:
        if not self._transport.is_closing():
            self._transport.write(response)


async def serve(ports: int, pem_file: str | None = None) -> None:
    loop, stop, state, context = asyncio.get_running_loop(), asyncio.Event(), State(), None
    if pem_file:
        context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
        context.load_cert_chain(pem_file)
    raise_open_file_limit(ports + MAX_CONNECTIONS)
    servers = [
        await loop.create_server(
            lambda: Connection(state), "127.0.0.1", 0, ssl=context, backlog=MAX_CONNECTIONS, reuse_address=False
        )
        for _ in range(ports)
    ]
    loop.add_signal_handler(signal.SIGUSR1, lambda: print_json(state.counts | {"arrived": len(state.arrivals)}))
    loop.add_signal_handler(signal.SIGUSR2, print_json, state.arrivals)
    for each in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(each, stop.set)
    gc.freeze()  # A collection that scanned every server would delay arrivals.
    print_json({"ports": [server.sockets[0].getsockname()[1] for server in servers]})
    await stop.wait()


if __name__ == "__main__":
    uvloop.run(serve(int(sys.argv[1]), *sys.argv[2:]))
