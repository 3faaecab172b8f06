"""Broker backends for the conformance suite. Each creates consumers and can simulate data loss."""

import itertools
from abc import ABC, abstractmethod
from collections.abc import Coroutine
from contextlib import contextmanager
from functools import cache
from typing import Any
from uuid import UUID

import pytest

from relay.broker import Broker, BrokerUnavailable, Message, RedisStreams, parse_broker_url
from relay.broker.redis_streams import CONSUMER_IDLE_SECONDS
from relay.domain.telemetry.events import TelemetryEvent
from tests.support.servers.memory_broker import MemoryBroker, MemoryStream
from tests.support.servers.stream_server import StreamServer

parse_url = cache(parse_broker_url)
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


class Backend(ABC):
    """A broker implementation under test. `events` holds its consumers' telemetry events."""

    def __init__(self) -> None:
        self.events: list[TelemetryEvent] = []
        self._brokers: list[Broker] = []

    def consumer(self, name: str = "a") -> Broker:
        """Create a consumer that is closed after the test."""
        broker = self._make(name)
        self._brokers.append(broker)
        return broker

    async def close(self) -> None:
        """Close every consumer."""
        for broker in self._brokers:
            await broker.close()

    @abstractmethod
    def _make(self, name: str) -> Broker: ...

    @abstractmethod
    def flush(self) -> None:
        """Delete all data on the server."""

    @abstractmethod
    def insert_foreign_entry(self) -> None:
        """Add an entry that Relay did not write."""

    @abstractmethod
    def consumers(self) -> set[str]:
        """Return the names of the consumers that the server knows."""


class MemoryBackend(Backend):
    """The in-memory broker."""

    def __init__(self, stream: MemoryStream) -> None:
        super().__init__()
        self.stream = stream

    def _make(self, name: str) -> Broker:
        return MemoryBroker(self.stream, consumer=name, emit=self.events.append)

    def flush(self) -> None:
        self.stream.flush()

    def insert_foreign_entry(self) -> None:
        self.stream.insert_foreign_entry()

    def consumers(self) -> set[str]:
        return self.stream.consumers


class RedisBackend(Backend):
    """Redis Streams on a real server."""

    def __init__(self, server: StreamServer, url: str | None = None) -> None:
        super().__init__()
        self.server = server
        self.consumer_idle_seconds = CONSUMER_IDLE_SECONDS
        self.url = server.url if url is None else url
        self.stream = parse_url(self.url).stream

    def _make(self, name: str) -> RedisStreams:
        return RedisStreams(
            parse_url(self.url), consumer=name, emit=self.events.append, gone_seconds=self.consumer_idle_seconds
        )

    def flush(self) -> None:
        self.server.client.flushall()

    def insert_foreign_entry(self) -> None:
        self.server.client.xadd(self.stream, {"payload": "hello"})

    def consumers(self) -> set[str]:
        found = self.server.client.xinfo_consumers(self.stream, "dispatchers")
        return {each["name"].decode() for each in found}
