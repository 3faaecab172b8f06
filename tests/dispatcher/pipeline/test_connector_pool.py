"""Connectors are reused, bounded and closed, and their attempts always end."""

import asyncio
import socket
from dataclasses import replace

import pytest

from relay.dispatcher.pipeline.connector_pool import PoolLimits
from relay.dispatcher.pipeline.delivery_sender import DeliverySender
from relay.domain.delivery import results
from relay.domain.telemetry.events import SendsFailedLocally
from relay.transports.message import prepare_messages
from tests.support.connectors import cached, sending
from tests.support.deliveries import destination, new_id
from tests.support.servers.kafka_stub import StubBroker


class Connector:
    """Opens one connection. The payload `wait` waits for `proceed`, even if it is canceled."""

    def __init__(self, network, port):
        self.network, self.port, self.transport = network, port, None
        self.proceed, self.closed = asyncio.Event(), asyncio.Event()

    async def send(self, message, **_):
        if self.transport is None:
            self.transport, _ = await self.network.connect(
                asyncio.Protocol, "127.0.0.1", self.port, tls=False, standard_ports=()
            )
        if message.body == b"bug":
            raise ZeroDivisionError
        if message.body == b"wait":
            try:
                await self.proceed.wait()
            except asyncio.CancelledError:
                await self.proceed.wait()
        return results.confirmed("id 1")

    async def close(self):
        self.closed.set()


@pytest.fixture
async def made():
    connectors = []
    yield connectors
    for each in connectors:
        each.proceed.set()
        assert each.closed.is_set()
        assert each.transport is None or each.transport.is_closing()


@pytest.fixture
def endpoint(made):
    def connect(network):
        made.append(Connector(network, listener.getsockname()[1]))
        return made[-1]

    def build(tenant="acme"):
        target = destination(endpoint_id=new_id(), tenant=tenant)
        return cached(target, prepare_messages(target, connect, credentials=(), timeout_seconds=60, traces=False))

    with socket.create_server(("127.0.0.1", 0)) as listener:
        yield build


async def test_changed_endpoint_closes_its_connector_after_the_last_attempt(endpoint, made):
    async with sending() as sender:
        old = endpoint()
        await sender.send(old)
        pending = sender.send(old, payload=b"wait")
        await sender.send(replace(old, revision=old.revision + 1))
        assert [each.closed.is_set() for each in made] == [False, False]
        made[0].proceed.set()
        assert (await pending).snippet == b"id 1"
        await made[0].closed.wait()


@pytest.mark.parametrize("limit", [{"idle_seconds": 0.01}, {"idle_connectors": 1}, {"connections": 2}])
async def test_idle_connector_is_closed_at_each_limit(endpoint, made, limit):
    async with sending(**limit) as sender, asyncio.timeout(30):
        assert [(await sender.send(endpoint())).error_class for _ in range(2)] == [None, None]
        await made[0].closed.wait()


async def test_one_tenant_gets_half_of_the_connections_and_shutdown_ends_its_attempts(endpoint):
    async with sending(connections=4) as sender:
        pending = [sender.send(endpoint("noisy"), payload=b"wait") for _ in range(4)]
        assert (await sender.send(endpoint("quiet"))).error_class is None
    assert [each.result().error_class for each in pending] == ["cut_short", "cut_short", "local", "local"]


@pytest.mark.parametrize(("stall", "error"), [(0, "total_timeout"), (10, "cut_short")])
async def test_attempt_that_ignores_cancellation_ends_and_is_disconnected(endpoint, made, stall, error):
    now, target = 0, endpoint()
    async with sending(clock=lambda: now) as sender:
        pending = sender.send(replace(target, prepared=replace(target.prepared, timeout_seconds=0)), payload=b"wait")
        now += stall
        assert (await pending).error_class == error
        assert made[0].transport is None or made[0].transport.is_closing()


async def test_bug_is_reported_and_the_connector_is_replaced(endpoint, made):
    async with sending() as sender:
        target = endpoint()
        assert (await sender.send(target, payload=b"bug")).error_class == "cut_short"
        assert isinstance(sender.bugs.pop().error, ZeroDivisionError)
        assert ((await sender.send(target)).error_class, len(made)) == (None, 2)


async def test_missing_library_fails_only_its_endpoint(endpoint):
    def connect(_network):
        raise ModuleNotFoundError(name="aiokafka")

    async with sending() as sender:
        sent = await asyncio.gather(sender.send(replace(endpoint(), connect=connect)), sender.send(endpoint()))
        assert [each.error_class for each in sent] == ["local", None]
        assert "aiokafka" in sent[0].detail


async def test_overdue_connector_gets_no_new_attempts_and_its_stuck_ones_time_out(endpoint, made):
    target = endpoint()
    target = replace(target, prepared=replace(target.prepared, timeout_seconds=0.2))
    async with sending() as sender:
        stuck = [sender.send(target, payload=b"wait") for _ in range(2)]
        after_deadline = asyncio.Queue()
        asyncio.get_running_loop().call_later(0.21, lambda: after_deadline.put_nowait(sender.send(target)))
        await (await after_deadline.get())
        assert len(made) == 2
        assert [(await each).error_class for each in stuck] == ["total_timeout"] * 2
        assert [each.result().spares_endpoint for each in stuck].count(False) == 1


async def test_full_pool_never_dead_letters(harness, monkeypatch):
    monkeypatch.setitem(DeliverySender.__init__.__kwdefaults__, "limits", PoolLimits(connections=0))
    async with StubBroker() as broker:
        receipt = await harness.event(await harness.endpoint(broker.url, transport="kafka"))
        await harness.execute("update deliveries set internal_failures = 1000000")
        async with harness.dispatching():
            await harness.until(lambda: bool(harness.emitted(SendsFailedLocally)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == ("pending", 0)
