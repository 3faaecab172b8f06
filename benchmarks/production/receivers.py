"""Serve a TLS receiver per customer: `python -m benchmarks.production.receivers CUSTOMERS CERTIFICATE KEY LOG`.

Each receiver has its own loopback port, so no two customers can share a connection. The process prints the ports as
JSON. SIGUSR1 prints its counters, and SIGTERM writes the arrival log and stops it.
"""

from __future__ import annotations

import asyncio
import functools
import gc
import random
import signal
import socket
import ssl
import sys
import time
from pathlib import Path
from typing import cast

import httptools
import uvloop

from benchmarks.production.population import FAILURE_PROBABILITY, RESPONSE_SECONDS, Behavior, behavior
from relay.portability.resources import raise_open_file_limit
from relay.tools.loadtest.processes import print_json
from relay.tools.loadtest.sink import FAILED, RESPONSE, ArrivalLog

MAX_ARRIVALS = 2_000_000
MAX_CONNECTIONS = 4_096


class Receivers:
    """The state that all connections share. Only the arrivals at healthy receivers are logged."""

    def __init__(self) -> None:
        self.arrivals = ArrivalLog(MAX_ARRIVALS)
        self.counts = dict.fromkeys(("requests", "healthy", "failed", "handshakes", "resumed"), 0)
        self.rng = random.Random(0)


class Connection(asyncio.Protocol):
    """A connection to one customer's receiver."""

    def __init__(self, receivers: Receivers, kind: Behavior) -> None:
        self._receivers = receivers
        self._kind = kind
        self._delivery = b""

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        self._transport = cast("asyncio.Transport", transport)
        self._parser = httptools.HttpRequestParser(self)
        self._receivers.counts["handshakes"] += 1
        self._receivers.counts["resumed"] += transport.get_extra_info("ssl_object").session_reused

    def connection_lost(self, exc: Exception | None) -> None:  # noqa: ARG002 - required by asyncio
        del self._parser  # It refers to this object, and the cycle would keep the TLS buffers alive.

    def data_received(self, data: bytes) -> None:
        self._parser.feed_data(data)

    def on_header(self, name: bytes, value: bytes) -> None:
        if name.lower() == b"relay-delivery-id":
            self._delivery = value

    def on_message_complete(self) -> None:
        counts, rng, response = self._receivers.counts, self._receivers.rng, RESPONSE
        counts["requests"] += 1
        if self._kind is Behavior.HANGING:
            return
        if self._kind is Behavior.HEALTHY:
            counts["healthy"] += 1
            self._receivers.arrivals.add(self._delivery, time.monotonic())
        elif rng.random() < FAILURE_PROBABILITY:
            counts["failed"] += 1
            response = FAILED
        asyncio.get_running_loop().call_later(rng.uniform(*RESPONSE_SECONDS), self._respond, response)

    def _respond(self, response: bytes) -> None:
        if not self._transport.is_closing():
            self._transport.write(response)


async def serve(customers: int, context: ssl.SSLContext, log: Path) -> None:
    loop, stop, receivers = asyncio.get_running_loop(), asyncio.Event(), Receivers()
    raise_open_file_limit(customers + MAX_CONNECTIONS)
    sockets = [socket.socket() for _ in range(customers)]
    for bound in sockets:
        bound.bind(("127.0.0.1", 0))
    ports = [bound.getsockname()[1] for bound in sockets]
    for number, bound in enumerate(sockets, start=1):
        if (kind := behavior(number)) is not Behavior.REFUSING:
            await loop.create_server(functools.partial(Connection, receivers, kind), sock=bound, ssl=context)
    loop.add_signal_handler(signal.SIGUSR1, print_json, receivers.counts)
    for each in (signal.SIGTERM, signal.SIGINT):
        loop.add_signal_handler(each, stop.set)
    gc.freeze()  # A collection that scanned every server would delay arrivals.
    print_json({"ports": ports})
    await stop.wait()
    receivers.arrivals.write(log)


def main() -> None:
    customers, certificate, key, log = sys.argv[1:]
    context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
    context.load_cert_chain(certificate, key)
    uvloop.run(serve(int(customers), context, Path(log)))


if __name__ == "__main__":
    main()
