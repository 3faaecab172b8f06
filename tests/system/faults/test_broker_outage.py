"""No delivery is lost when the broker or dispatchers fail under load."""

import asyncio
import signal
import time
from collections.abc import Callable, Iterator
from pathlib import Path

import pytest

from relay.broker.address import DEFAULT_STREAM
from tests.support.delivery_assertions import assert_all_delivered
from tests.support.installation import (
    LOOPBACK,
    SHORT_LEASE,
    Installation,
    Service,
    add_endpoint,
    api,
    eventually,
    free_port,
    kill,
    wait_for_new_worker,
)
from tests.support.producer import Producer, numbered_events
from tests.support.servers.receiver import Receiver
from tests.support.servers.stream_server import StreamServer, valkey
from tests.system.conftest import SharedRelay
from tests.system.faults.broker_modes import DEADLINE, wait_for_mode, wait_until_empty

EVENTS = 6_000

FAST_SWEEP = {"broker_sweep_secs": "2", "poll_secs": "0.5"}


@pytest.fixture
def broker(tmp_path: Path) -> Iterator[StreamServer]:
    """A dedicated broker."""
    with StreamServer(valkey(), tmp_path / "broker") as running:
        yield running


@pytest.fixture
def fleet(installation: Installation, broker: StreamServer) -> Installation:
    """An installation whose dispatchers use the broker."""
    installation.environment |= {f"RELAY_{key.upper()}": value for key, value in FAST_SWEEP.items()}
    installation.environment["RELAY_BROKER_URL"] = broker.url
    return installation


def readiness(dispatcher: Service) -> tuple[int, str]:
    """Return the status code of the dispatcher's `/readyz` and its `broker` check."""
    with api(dispatcher) as client:
        response = client.get("/readyz")
    return response.status_code, response.json()["checks"]["broker"]


@pytest.mark.slow
async def test_broker_flushes_and_dispatcher_failures_lose_nothing(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    """The first dispatcher, which announces the deliveries, is also frozen until its lease expires."""
    gateway = fleet.gateway(workers="2")
    stalled = fleet.dispatcher(**SHORT_LEASE)
    await wait_for_mode(stalled, 1)
    killed, steady = fleet.dispatcher(**SHORT_LEASE), fleet.dispatcher(**SHORT_LEASE)
    for number in range(4):
        add_endpoint(gateway, receiver.url(f"/ok/{number}"), event_types=[f"load.{number}"])
    await fleet.mark_endpoints_responsive()
    events = [
        each
        for number in range(4)
        for each in numbered_events(EVENTS // 4, prefix=f"e{number}", event_type=f"load.{number}")
    ]
    producer = Producer([gateway.url], connections=32)
    await asyncio.gather(wait_for_mode(killed, 1), wait_for_mode(steady, 1))
    started = time.monotonic()
    posting = asyncio.create_task(producer.post(events, DEADLINE))

    await producer.wait_for_accepted(EVENTS // 8, DEADLINE)
    broker.client.flushall()
    frozen = stalled.worker()
    kill(frozen, signal.SIGSTOP)
    stopped_at = time.monotonic()
    await producer.wait_for_accepted(EVENTS // 3, DEADLINE)
    dead = killed.worker()
    kill(dead, signal.SIGKILL)
    broker.client.flushall()
    await producer.wait_for_accepted(EVENTS * 2 // 3, DEADLINE)
    broker.client.flushall()
    await posting
    elapsed = time.monotonic() - started
    await wait_for_new_worker(killed, dead)

    async def lease_is_over() -> bool:
        return time.monotonic() - stopped_at > float(SHORT_LEASE["lease_secs"]) + 5

    await eventually(lease_is_over, DEADLINE, "the frozen dispatcher's lease has expired")
    kill(frozen, signal.SIGCONT)
    await fleet.wait_until_delivered(EVENTS, DEADLINE)
    arrivals = receiver.received()
    assert_all_delivered(arrivals, producer.accepted, events)
    await wait_until_empty(broker)
    duplicates = len(arrivals) - EVENTS
    print(f"{EVENTS / elapsed:.0f} events/s accepted, {duplicates} sent twice")  # noqa: T201 - informational
    assert await fleet.value("select sum(attempts) from deliveries") >= len(arrivals)
    # Each duplicate corresponds to a recorded attempt that got no response.
    assert duplicates <= await fleet.value("select count(*) from all_attempts where error_class is not null")


def restart(broker: StreamServer) -> None:
    """Restart the broker, which loses its data."""
    broker.kill()
    broker.start()


LOSSES: tuple[Callable[[StreamServer], object], ...] = (
    lambda broker: broker.client.flushall(),
    lambda broker: broker.client.xgroup_destroy(DEFAULT_STREAM, "dispatchers"),
    lambda broker: broker.client.delete(DEFAULT_STREAM),
    restart,
)


@pytest.mark.parametrize("count", [1, pytest.param(2, marks=pytest.mark.slow)], ids=["one-dispatcher", "two"])
async def test_dispatchers_recover_from_stream_loss_without_restart(
    broker: StreamServer, gateways_only: SharedRelay, receiver: Receiver, count
) -> None:
    """The stream is flushed, loses its group, is deleted, and its server restarts, each time with a backlog."""
    installation, gateway = gateways_only.installation, gateways_only.gateway
    dispatchers = [installation.dispatcher(broker_url=broker.url, **FAST_SWEEP) for _ in range(count)]
    await asyncio.gather(*(wait_for_mode(each, 1) for each in dispatchers))
    add_endpoint(gateway, receiver.url(), rate_per_second=50, burst=5)
    await installation.mark_endpoints_responsive()
    events, producer = [], Producer([gateway.url])
    for number, lose in enumerate(LOSSES):
        batch = numbered_events(30, prefix=f"loss-{count}-{number}")
        await producer.post(batch, DEADLINE)
        await receiver.wait_for_async(len(events) + 1, DEADLINE)
        events += batch
        lose(broker)
    await gateways_only.wait_until_delivered(len(events), DEADLINE)
    arrivals = receiver.received()
    assert_all_delivered(arrivals, producer.accepted, events)
    assert len(arrivals) == len(events), "a delivery that was announced twice must be sent once"
    await asyncio.gather(*(wait_for_mode(each, 1) for each in dispatchers))
    await wait_until_empty(broker)
    for dispatcher in dispatchers:
        log_lines = [line for line in dispatcher.log.read_text().splitlines() if '"broker_' in line]
        assert 0 < len(log_lines) <= 3 * len(LOSSES), log_lines


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_dispatcher_polls_while_the_broker_hangs(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    """The broker freezes during a blocking read, and the connection stays open."""
    gateway, dispatcher = fleet.gateway(), fleet.dispatcher()
    add_endpoint(gateway, receiver.url())
    await wait_for_mode(dispatcher, 1)
    assert readiness(dispatcher) == (200, "ok")
    broker.freeze()
    await wait_for_mode(dispatcher, 0)
    status, check = readiness(dispatcher)
    assert (status, check != "ok") == (503, True)
    await Producer([gateway.url]).post(numbered_events(100, prefix="without"), DEADLINE)
    await fleet.wait_until_delivered(100, DEADLINE)
    broker.thaw()
    await wait_for_mode(dispatcher, 1)
    await Producer([gateway.url]).post(numbered_events(100, prefix="with"), DEADLINE)
    await fleet.wait_until_delivered(200, DEADLINE)
    assert len(receiver.received()) == 200
    log = dispatcher.log.read_text()
    assert log.count('"broker_mode_changed"') == 3


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_dispatcher_polls_while_the_broker_is_a_replica(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    """After a manual failover the URL still points to the old primary. Each mode change is logged once."""
    gateway, dispatcher = fleet.gateway(), fleet.dispatcher()
    add_endpoint(gateway, receiver.url())
    await wait_for_mode(dispatcher, 1)
    broker.client.replicaof(LOOPBACK, free_port())
    for number in range(1, 5):
        await Producer([gateway.url]).post(numbered_events(50, prefix=f"without-{number}"), DEADLINE)
        await fleet.wait_until_delivered(50 * number, DEADLINE)
        await wait_for_mode(dispatcher, 0)
    broker.client.replicaof("NO", "ONE")
    await wait_for_mode(dispatcher, 1)
    await Producer([gateway.url]).post(numbered_events(100, prefix="with"), DEADLINE)
    await fleet.wait_until_delivered(300, DEADLINE)
    assert len(receiver.received()) == 300
    assert dispatcher.log.read_text().count('"broker_mode_changed"') == 3


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_stopped_dispatcher_releases_its_messages(
    fleet: Installation, broker: StreamServer, receiver: Receiver
) -> None:
    gateway = fleet.gateway()
    first = fleet.dispatcher()
    await wait_for_mode(first, 1)
    add_endpoint(gateway, receiver.url("/slow?ms=200"), max_in_flight=8)
    await Producer([gateway.url]).post(numbered_events(200), DEADLINE)
    await receiver.wait_for_async(20, DEADLINE)
    fleet.dispatcher()
    first.signal(signal.SIGTERM)
    assert first.wait() == 0
    await fleet.wait_until_delivered(200, DEADLINE)
    assert len(receiver.received()) == 200
    await wait_until_empty(broker)
