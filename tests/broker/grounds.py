"""Broker backends for the conformance suite. Each creates consumers and can simulate data loss."""

from __future__ import annotations

import itertools
from abc import ABC, abstractmethod
from collections.abc import Coroutine
from contextlib import contextmanager
from functools import cache
from typing import Any
from uuid import UUID

import pytest

from relay.broker import Broker, BrokerUnavailable, Message, RedisStreams, read_address
from relay.broker.redis_streams import GONE_SECONDS
from relay.domain.telemetry.events import Happening
from tests.support.memory_broker import MemoryBroker, MemoryStream
from tests.support.stream_server import StreamServer

address_of = cache(read_address)
"""Parsing a URL loads the system's CA certificates, which takes longer than most tests."""


def ids(count: int, first: int = 1) -> list[UUID]:
    """Return `count` sequential delivery IDs."""
    return [UUID(int=number) for number in range(first, first + count)]


def deliveries(messages: list[Message] | tuple[Message, ...]) -> list[UUID]:
    """Return the delivery IDs in the messages, in order."""
    return list(itertools.chain.from_iterable(message.deliveries for message in messages))


def writes(broker: Broker) -> list[Coroutine[Any, Any, object]]:
    """Return a coroutine for each broker call that writes to the server."""
    return [
        broker.announce([ids(1)]),
        broker.receive(count=1, wait_seconds=0),
        broker.reclaim(idle_seconds=0, count=1),
        broker.acknowledge(["1-0"]),
    ]


@contextmanager
def unavailable_because(*reasons):
    """Expect `BrokerUnavailable` with one of these reasons."""
    with pytest.raises(BrokerUnavailable) as raised:
        yield raised
    assert raised.value.reason in reasons, raised.value


class Ground(ABC):
    """A broker implementation under test. `events` holds its consumers' telemetry events."""

    def __init__(self) -> None:
        self.told: list[Happening] = []
        self._made: list[Broker] = []

    def consumer(self, name: str = "a") -> Broker:
        """Create a consumer that is closed after the test."""
        made = self._make(name)
        self._made.append(made)
        return made

    async def close(self) -> None:
        """Close every consumer."""
        for made in self._made:
            await made.close()

    @abstractmethod
    def _make(self, name: str) -> Broker: ...

    @abstractmethod
    def flush(self) -> None:
        """Delete all data on the server."""

    @abstractmethod
    def insert_alien(self) -> None:
        """Add an entry that Relay did not write."""

    @abstractmethod
    def consumers(self) -> set[str]:
        """Return the names of the consumers that the server knows."""


class MemoryGround(Ground):
    """The in-memory broker."""

    def __init__(self, stream: MemoryStream) -> None:
        super().__init__()
        self.stream = stream

    def _make(self, name: str) -> Broker:
        return MemoryBroker(self.stream, consumer=name, emit=self.told.append)

    def flush(self) -> None:
        self.stream.flush()

    def insert_alien(self) -> None:
        self.stream.insert_alien()

    def consumers(self) -> set[str]:
        return self.stream.consumers


class RedisGround(Ground):
    """Redis Streams on a real server."""

    def __init__(self, server: StreamServer, url: str | None = None) -> None:
        super().__init__()
        self.server = server
        self.gone_seconds = GONE_SECONDS
        self.url = server.url if url is None else url
        self.stream = address_of(self.url).stream

    def _make(self, name: str) -> RedisStreams:
        return RedisStreams(address_of(self.url), consumer=name, emit=self.told.append, gone_seconds=self.gone_seconds)

    def flush(self) -> None:
        self.server.client.flushall()

    def insert_alien(self) -> None:
        self.server.client.xadd(self.stream, {"payload": "hello"})

    def consumers(self) -> set[str]:
        found = self.server.client.xinfo_consumers(self.stream, "dispatchers")
        return {each["name"].decode() for each in found}
