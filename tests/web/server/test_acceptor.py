"""Tests for sharing a listening socket among workers."""

import asyncio
import errno
import socket
from collections import Counter
from collections.abc import Iterator
from functools import partial

import pytest

from relay.process.sockets import listen
from relay.settings import BindAddress
from relay.web.anonymous import AnonymousConnections, AnonymousLimits, ConnectionMemoryAccount
from relay.web.server.acceptor import Acceptor

TIMEOUT_SECONDS = 20.0


class NamedProtocol(asyncio.Protocol):
    """A protocol that sends its worker's name and closes the connection."""

    def __init__(self, name: str, _account) -> None:
        self._name = name

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.WriteTransport)
        transport.write(self._name.encode())
        transport.close()


def anonymous():
    return AnonymousConnections(AnonymousLimits())


@pytest.fixture
def listener() -> Iterator[socket.socket]:
    with listen(BindAddress("127.0.0.1", 0), "RELAY_BIND") as bound:
        yield bound


async def accepting_worker(address: tuple[str, int]) -> bytes:
    async with asyncio.timeout(TIMEOUT_SECONDS):
        reader, writer = await asyncio.open_connection(*address)
        try:
            return await reader.read()
        finally:
            writer.close()


async def test_connection_burst_is_spread_across_workers(listener: socket.socket) -> None:
    with listener.dup() as duplicate:
        workers = [
            Acceptor(each, partial(NamedProtocol, name), anonymous(), None, 1.0)
            for name, each in (("a", listener), ("b", duplicate))
        ]
        counts = Counter(await asyncio.gather(*(accepting_worker(listener.getsockname()) for _ in range(40))))
        for worker in workers:
            worker.close()
            await worker.wait_closed()
    assert min(counts[b"a"], counts[b"b"]) >= 10


async def test_accept_on_empty_backlog_is_harmless(listener: socket.socket) -> None:
    acceptor = Acceptor(listener, partial(NamedProtocol, "a"), anonymous(), None, 1.0)
    acceptor._accept()
    assert await accepting_worker(listener.getsockname()) == b"a"
    acceptor.close()


class ExhaustedSocket:
    """A listening socket whose first `accept` fails with EMFILE."""

    def __init__(self, listener: socket.socket) -> None:
        self._listener = listener
        self.accept_calls = 0

    def accept(self) -> tuple[socket.socket, object]:
        self.accept_calls += 1
        if self.accept_calls == 1:
            raise OSError(errno.EMFILE, "Too many open files")
        return self._listener.accept()

    def setblocking(self, flag: bool) -> None:
        self._listener.setblocking(flag)

    def fileno(self) -> int:
        return self._listener.fileno()


async def test_accept_retries_after_running_out_of_descriptors(listener: socket.socket) -> None:
    exhausted = ExhaustedSocket(listener)
    connections, shed = anonymous(), []
    for age in ("old", "new"):
        ConnectionMemoryAccount(connections, partial(shed.append, age), is_tls=False)
    acceptor = Acceptor(exhausted, partial(NamedProtocol, "a"), connections, None, 1.0, pause_seconds=0.01)
    assert await accepting_worker(listener.getsockname()) == b"a"
    assert exhausted.accept_calls == 2
    assert shed == ["old"]
    acceptor.close()
