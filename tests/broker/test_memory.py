"""The in-memory broker simulates the failures that its callers must tolerate."""

import asyncio

import pytest

from relay.domain.telemetry.events import TelemetryEvent
from tests.broker.backends import deliveries, ids, unavailable_because, writes
from tests.support.servers.memory_broker import MemoryBroker, MemoryStream


@pytest.fixture
def stream() -> MemoryStream:
    return MemoryStream(timeout_seconds=0.02)


@pytest.fixture
def broker(stream: MemoryStream) -> MemoryBroker:
    events: list[TelemetryEvent] = []
    return MemoryBroker(stream, consumer="a", emit=events.append)


async def test_outage_raises_and_keeps_data(stream: MemoryStream, broker: MemoryBroker) -> None:
    await broker.announce([ids(1)])
    stream.is_down = True
    for call in (broker.backlog(), broker.receive(count=1, wait_seconds=0), broker.announce([ids(1, first=2)])):
        with unavailable_because("unreachable"):
            await call
    stream.is_down = False
    assert deliveries(tuple(await broker.receive(count=9, wait_seconds=0))) == ids(1)


async def test_demoted_broker_is_read_only(stream: MemoryStream, broker: MemoryBroker) -> None:
    await broker.announce([ids(1)])
    stream.demote()
    assert (await broker.backlog()).unread == 1
    for call in writes(broker):
        with unavailable_because("READONLY"):
            await call
    stream.promote()
    assert deliveries(tuple(await broker.receive(count=9, wait_seconds=0))) == ids(1)


async def test_frozen_broker_times_out(stream: MemoryStream, broker: MemoryBroker) -> None:
    stream.freeze()
    with unavailable_because("timeout"):
        await broker.backlog()
    stream.thaw()
    await broker.backlog()


async def test_blocking_read_notices_outage(stream: MemoryStream, broker: MemoryBroker) -> None:
    waiting = asyncio.create_task(broker.receive(count=1, wait_seconds=5))
    await asyncio.sleep(0)
    await asyncio.sleep(0)
    stream.go_down()
    with unavailable_because("unreachable"):
        await waiting


async def test_calls_are_counted(stream: MemoryStream, broker: MemoryBroker) -> None:
    await broker.announce([ids(1)])
    await broker.backlog()
    await broker.backlog()
    assert stream.calls == {"announce": 1, "backlog": 2}
    assert stream.announced == [tuple(ids(1))]
