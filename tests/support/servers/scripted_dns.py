"""A loopback DNS server whose responses a test controls."""

import socket
import struct
import threading
from collections import Counter
from collections.abc import Callable, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, replace
from types import TracebackType
from typing import Self

A, AAAA, SOA = 1, 28, 6


@dataclass(frozen=True, slots=True)
class Records:
    """A response with addresses and their TTL. Only addresses of the queried family are returned."""

    addresses: Sequence[str]
    ttl: int = 0


@dataclass(frozen=True, slots=True)
class NxDomain:
    """The hostname does not exist (NXDOMAIN)."""


@dataclass(frozen=True, slots=True)
class ServFail:
    """The server failed (SERVFAIL)."""


@dataclass(frozen=True, slots=True)
class NoResponse:
    """The server never responds. With `only_ipv6`, this applies only to AAAA queries."""

    only_ipv6: bool = False
    addresses: Sequence[str] = ()


DnsResponse = Records | NxDomain | ServFail | NoResponse
Zone = Callable[[str, int], DnsResponse]
"""Maps a hostname and the number of earlier queries for it (per family) to the response."""


class ScriptedDns:
    """A DNS server. Use it as a context manager. `queries` counts the queries by hostname and type."""

    def __init__(self, zone: Zone) -> None:
        self._zone = zone
        self._socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self._socket.bind(("127.0.0.1", 0))
        self.address = f"127.0.0.1:{self._socket.getsockname()[1]}"
        self.queries: Counter[tuple[str, int]] = Counter()
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._serve, name="scripted dns")

    def __enter__(self) -> Self:
        self._thread.start()
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        self._stopping.set()
        self._socket.sendto(b"", self._socket.getsockname())  # Wake the thread.
        self._thread.join()
        self._socket.close()

    def _serve(self) -> None:
        while True:
            query, client = self._socket.recvfrom(2048)
            if self._stopping.is_set():
                return
            reply = self._reply(query)
            if reply is not None:
                self._socket.sendto(reply, client)

    def _reply(self, query: bytes) -> bytes | None:
        name, end = _read_name(query)
        kind = int.from_bytes(query[end : end + 2], "big")
        question = query[12 : end + 4]
        dns_response = self._zone(name, self.queries[name, kind])
        self.queries[name, kind] += 1
        match dns_response:
            case NoResponse(only_ipv6=False):
                return None
            case NoResponse(addresses=addresses):
                return None if kind == AAAA else _message(query, question, 0, addresses, kind, 0)
            case NxDomain():
                return _message(query, question, 3, (), kind, 0)
            case ServFail():
                return _message(query, question, 2, (), kind, 0)
            case Records(addresses, ttl):
                return _message(query, question, 0, addresses, kind, ttl)


def _read_name(query: bytes) -> tuple[str, int]:
    labels, offset = [], 12
    while length := query[offset]:
        labels.append(query[offset + 1 : offset + 1 + length].decode("ascii").lower())
        offset += length + 1
    return ".".join(labels), offset + 1


def _message(query: bytes, question: bytes, code: int, addresses: Sequence[str], kind: int, ttl: int) -> bytes:
    family = socket.AF_INET6 if kind == AAAA else socket.AF_INET
    packed = [socket.inet_pton(family, each) for each in addresses if (":" in each) == (kind == AAAA)]
    records = [b"\xc0\x0c" + struct.pack("!HHIH", kind, 1, ttl, len(each)) + each for each in packed]
    header = query[:2] + bytes([0x81, 0x80 | code]) + struct.pack("!HHHH", 1, len(records), 0, 0)
    return header + question + b"".join(records)


@contextmanager
def scripted_resolver(limits):
    """Yield the sender's limits with a resolver that knows no hostname, unless they already name a resolver."""
    if limits.resolver.servers:
        yield limits
        return
    with ScriptedDns(lambda _name, _count: NxDomain()) as dns:
        yield replace(limits, resolver=replace(limits.resolver, servers=(dns.address,)))
