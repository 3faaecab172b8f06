"""No delivery is lost when the broker or dispatchers fail under load."""

from __future__ import annotations

import asyncio
import signal
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from relay.broker.address import STREAM
from tests.support.accounting import assert_complete
from tests.support.installation import (
    BRIEF_LEASE,
    LOOPBACK,
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    free_port,
    kill,
    metrics,
    replaced,
)
from tests.support.producer import Producer, numbered
from tests.support.receiver import Receiver
from tests.support.stream_server import StreamServer, valkey

EVENTS = 6_000
DEADLINE = 120.0

QUICK = {"broker_sweep_secs": "2", "poll_secs": "0.5"}


@pytest.fixture
def broker(tmp_path: Path) -> Iterator[StreamServer]:
    """A dedicated broker."""
    with StreamServer(valkey(), tmp_path / "broker") as running:
        yield running


@pytest.fixture
def fleet(installation: Installation, broker: StreamServer) -> Installation:
    """An installation whose dispatchers use the broker."""
    installation.environment |= {f"RELAY_{key.upper()}": value for key, value in QUICK.items()}
    installation.environment["RELAY_BROKER_URL"] = broker.url
    return installation


async def in_mode(dispatcher: Service, mode: int) -> None:
    """Wait until a dispatcher uses the broker (mode 1) or polls (mode 0)."""

    async def is_in_it() -> bool:
        return metrics(dispatcher)["relay_broker_mode"] == mode

    await eventually(is_in_it, DEADLINE, f"{dispatcher} is in mode {mode}")


async def emptied(broker: StreamServer) -> None:
    """Wait until the stream and its pending list are empty."""

    async def is_empty() -> bool:
        if not broker.client.exists(STREAM):
            return False
        groups = broker.client.xinfo_groups(STREAM)
        return not broker.client.xlen(STREAM) and not sum(group["pending"] for group in groups)

    await eventually(is_empty, DEADLINE, "the stream and its pending list are empty")


def readiness(dispatcher: Service) -> tuple[int, str]:
    """Return the status code of the dispatcher's `/readyz` and its `broker` check."""
    with api(dispatcher) as client:
        answer = client.get("/readyz")
    return answer.status_code, answer.json()["checks"]["broker"]


@pytest.mark.slow
async def test_a_broker_flushed_three_times_a_dispatcher_killed_and_one_stopped_lose_nothing(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    """The first dispatcher, which announces the deliveries, is also frozen until its lease expires."""
    gateway = fleet.gateway(workers="2")
    stalled = fleet.dispatcher(**BRIEF_LEASE)
    await in_mode(stalled, 1)
    killed, steady = fleet.dispatcher(**BRIEF_LEASE), fleet.dispatcher(**BRIEF_LEASE)
    for number in range(4):
        add_endpoint(gateway, receiver.url(f"/ok/{number}"), event_types=[f"load.{number}"])
    await fleet.all_answering()
    events = [
        each for number in range(4) for each in numbered(EVENTS // 4, prefix=f"e{number}", event_type=f"load.{number}")
    ]
    producer = Producer([gateway.url], connections=32)
    await asyncio.gather(in_mode(killed, 1), in_mode(steady, 1))
    began = time.monotonic()
    posting = asyncio.create_task(producer.post(events, DEADLINE))

    await producer.has_accepted(EVENTS // 8, DEADLINE)
    broker.client.flushall()
    standing_still = stalled.worker()
    kill(standing_still, signal.SIGSTOP)
    stopped_at = time.monotonic()
    await producer.has_accepted(EVENTS // 3, DEADLINE)
    dead = killed.worker()
    kill(dead, signal.SIGKILL)
    broker.client.flushall()
    await producer.has_accepted(EVENTS * 2 // 3, DEADLINE)
    broker.client.flushall()
    await posting
    took = time.monotonic() - began
    await replaced(killed, dead)

    async def lease_is_over() -> bool:
        return time.monotonic() - stopped_at > float(BRIEF_LEASE["lease_secs"]) + 5

    await eventually(lease_is_over, DEADLINE, "the frozen dispatcher's lease has expired")
    kill(standing_still, signal.SIGCONT)
    await fleet.all_closed(EVENTS, DEADLINE)
    arrivals = receiver.received()
    assert_complete(arrivals, producer.accepted, events)
    await emptied(broker)
    doubles = len(arrivals) - EVENTS
    print(f"{EVENTS / took:.0f} events/s accepted, {doubles} sent twice")  # noqa: T201 - informational
    assert await fleet.value("select sum(attempts) from deliveries") >= len(arrivals)
    # Each duplicate corresponds to a recorded attempt that got no response.
    assert doubles <= await fleet.value("select count(*) from delivery_attempts where error_class is not null")


def restart(broker: StreamServer) -> None:
    """Restart the broker, which loses its data."""
    broker.kill()
    broker.start()


LOSSES: tuple[Callable[[StreamServer], object], ...] = (
    lambda broker: broker.client.flushall(),
    lambda broker: broker.client.xgroup_destroy(STREAM, "dispatchers"),
    lambda broker: broker.client.delete(STREAM),
    restart,
)


@pytest.mark.usefixtures("patient")
@pytest.mark.parametrize("count", [1, pytest.param(2, marks=pytest.mark.slow)], ids=["one-dispatcher", "two"])
async def test_every_way_of_losing_the_stream_is_mended_without_a_restart(
    fleet: Installation, broker: StreamServer, receiver: Receiver, count
) -> None:
    """The stream is flushed, loses its group, is deleted, and its server restarts, each time with a backlog."""
    gateway = fleet.gateway()
    dispatchers = [fleet.dispatcher() for _ in range(count)]
    await asyncio.gather(*(in_mode(each, 1) for each in dispatchers))
    add_endpoint(gateway, receiver.url(), rate_per_second=50, burst=5)
    await fleet.all_answering()
    events, producer = [], Producer([gateway.url])
    for number, lose in enumerate(LOSSES):
        batch = numbered(30, prefix=f"loss-{number}")
        await producer.post(batch, DEADLINE)
        await receiver.arrive(len(events) + 1, DEADLINE)
        events += batch
        lose(broker)
    await fleet.all_closed(len(events), DEADLINE)
    arrivals = receiver.received()
    assert_complete(arrivals, producer.accepted, events)
    assert len(arrivals) == len(events), "a delivery that was announced twice must be sent once"
    await asyncio.gather(*(in_mode(each, 1) for each in dispatchers))
    await emptied(broker)
    for dispatcher in dispatchers:
        told = [line for line in dispatcher.log.read_text().splitlines() if '"broker_' in line]
        assert 0 < len(told) <= 3 * len(LOSSES), told


@pytest.mark.slow
@pytest.mark.usefixtures("patient")
async def test_a_broker_that_hangs_is_done_without_and_used_again_when_it_answers(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    """The broker freezes during a blocking read, and the connection stays open."""
    gateway, dispatcher = fleet.gateway(), fleet.dispatcher()
    add_endpoint(gateway, receiver.url())
    await in_mode(dispatcher, 1)
    assert readiness(dispatcher) == (200, "ok")
    broker.freeze()
    await in_mode(dispatcher, 0)
    status, says = readiness(dispatcher)
    assert (status, says != "ok") == (503, True)
    await Producer([gateway.url]).post(numbered(100, prefix="without"), DEADLINE)
    await fleet.all_closed(100, DEADLINE)
    broker.thaw()
    await in_mode(dispatcher, 1)
    await Producer([gateway.url]).post(numbered(100, prefix="with"), DEADLINE)
    await fleet.all_closed(200, DEADLINE)
    assert len(receiver.received()) == 200
    log = dispatcher.log.read_text()
    assert log.count('"broker_mode_changed"') == 3


@pytest.mark.slow
@pytest.mark.usefixtures("patient")
async def test_a_primary_that_is_demoted_is_done_without_and_used_again_when_it_is_promoted(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    """After a manual failover the URL still points to the old primary. Each mode change is logged once."""
    gateway, dispatcher = fleet.gateway(), fleet.dispatcher()
    add_endpoint(gateway, receiver.url())
    await in_mode(dispatcher, 1)
    broker.client.replicaof(LOOPBACK, free_port())
    for number in range(1, 5):
        await Producer([gateway.url]).post(numbered(50, prefix=f"without-{number}"), DEADLINE)
        await fleet.all_closed(50 * number, DEADLINE)
        await in_mode(dispatcher, 0)
    broker.client.replicaof("NO", "ONE")
    await in_mode(dispatcher, 1)
    await Producer([gateway.url]).post(numbered(100, prefix="with"), DEADLINE)
    await fleet.all_closed(300, DEADLINE)
    assert len(receiver.received()) == 300
    assert dispatcher.log.read_text().count('"broker_mode_changed"') == 3


@pytest.mark.slow
@pytest.mark.usefixtures("patient")
async def test_a_dispatcher_that_is_stopped_returns_what_it_has_read(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    gateway = fleet.gateway()
    first = fleet.dispatcher()
    await in_mode(first, 1)
    add_endpoint(gateway, receiver.url("/slow?ms=200"), max_in_flight=8)
    await Producer([gateway.url]).post(numbered(200), DEADLINE)
    await receiver.arrive(20, DEADLINE)
    fleet.dispatcher()
    first.signal(signal.SIGTERM)
    assert first.wait() == 0
    await fleet.all_closed(200, DEADLINE)
    assert len(receiver.received()) == 200
    await emptied(broker)
