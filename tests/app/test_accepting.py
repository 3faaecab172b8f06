"""Tests for sharing a listening socket among workers."""

from __future__ import annotations

import asyncio
import errno
import socket
from collections import Counter
from collections.abc import Iterator
from functools import partial

import pytest

from relay.process.sockets import listen
from relay.settings import Bind
from relay.web.server.acceptor import Acceptor

PATIENCE_SECONDS = 20.0


class Counted(asyncio.Protocol):
    """A protocol that sends its worker's name and closes the connection."""

    def __init__(self, name: str) -> None:
        self._name = name

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.WriteTransport)
        transport.write(self._name.encode())
        transport.close()


@pytest.fixture
def listener() -> Iterator[socket.socket]:
    with listen(Bind("127.0.0.1", 0), "RELAY_BIND") as bound:
        yield bound


async def owner(address: tuple[str, int]) -> bytes:
    async with asyncio.timeout(PATIENCE_SECONDS):
        reader, writer = await asyncio.open_connection(*address)
        try:
            return await reader.read()
        finally:
            writer.close()


async def test_a_burst_of_connections_is_not_all_one_workers(listener: socket.socket) -> None:
    with listener.dup() as of_the_other:
        workers = [
            Acceptor(each, partial(Counted, name), None, 1.0) for name, each in (("a", listener), ("b", of_the_other))
        ]
        whose = Counter(await asyncio.gather(*(owner(listener.getsockname()) for _ in range(40))))
        for worker in workers:
            worker.close()
            await worker.wait_closed()
    assert min(whose[b"a"], whose[b"b"]) >= 10


async def test_a_socket_that_another_worker_emptied_is_no_trouble(listener: socket.socket) -> None:
    acceptor = Acceptor(listener, partial(Counted, "a"), None, 1.0)
    acceptor._accept()
    assert await owner(listener.getsockname()) == b"a"
    acceptor.close()


class Exhausted:
    """A listening socket whose first `accept` fails with EMFILE."""

    def __init__(self, listener: socket.socket) -> None:
        self._listener = listener
        self.asked = 0

    def accept(self) -> tuple[socket.socket, object]:
        self.asked += 1
        if self.asked == 1:
            raise OSError(errno.EMFILE, "Too many open files")
        return self._listener.accept()

    def setblocking(self, flag: bool) -> None:
        self._listener.setblocking(flag)

    def fileno(self) -> int:
        return self._listener.fileno()


async def test_a_system_without_descriptors_is_given_a_moment(listener: socket.socket) -> None:
    exhausted = Exhausted(listener)
    acceptor = Acceptor(exhausted, partial(Counted, "a"), None, 1.0, pause_seconds=0.01)
    assert await owner(listener.getsockname()) == b"a"
    assert exhausted.asked == 2
    acceptor.close()
