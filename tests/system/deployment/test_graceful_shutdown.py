"""On SIGTERM, work in progress is finished or released, no accepted event is lost, and the exit status is 0."""

import asyncio
import signal

import pytest

from relay.process.signals import DUPLICATE_SIGNAL_SECONDS
from tests.support.installation import Installation, Service, add_endpoint, eventually
from tests.support.producer import Producer, numbered_events
from tests.support.raw_http import RawConnection, request
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver

DEADLINE = 60.0


@pytest.mark.slow
@pytest.mark.parametrize("last_responds", [True, False], ids=["error", "timeout"])
@pytest.mark.usefixtures("long_timeouts")
async def test_dispatcher_finishes_in_flight_requests_and_releases_the_rest(
    installation: Installation, last_responds
) -> None:
    sending, claimed = 4, 20
    async with ManualReceiver() as receiver:
        gateway = installation.gateway()
        dispatcher = installation.dispatcher(global_concurrency=str(sending), endpoint_concurrency="2")
        add_endpoint(gateway, receiver.url, max_in_flight=2, name="one")
        add_endpoint(gateway, receiver.url, max_in_flight=2, name="two")
        await installation.mark_endpoints_responsive()
        await Producer([gateway.url]).post(numbered_events(claimed), DEADLINE)
        requests = await receiver.next_requests(sending, DEADLINE)

        dispatcher.signal(signal.SIGTERM)
        ending = asyncio.create_task(asyncio.to_thread(dispatcher.wait))

        async def drains() -> bool:
            async with await RawConnection.connect(dispatcher.url) as connection:
                return (await connection.exchange(request("GET", "/healthz"))).status == 503

        await eventually(drains, DEADLINE, "the dispatcher reports that it is draining")
        for held in requests[:3]:
            held.respond(200)
        if last_responds:
            requests[3].respond(500)
        assert await ending == 0
        assert receiver.waiting == 0, "a new request was sent during the drain"

    states = {
        (r[0], r[1]): r[2]
        for r in await installation.fetch("select status::text, attempts, count(*) from deliveries group by 1, 2")
    }
    # The last request failed or timed out, and waits for its retry.
    assert states == {("delivered", 1): 3, ("pending", 1): 1, ("pending", 0): 2 * claimed - sending}
    assert await installation.value("select count(*) = 0 from deliveries where lease_token is not null")
    await installation.wait_for_no_orphans()


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_dispatcher_shutdown_under_load_leaves_nothing_in_flight(
    installation: Installation, receiver: Receiver
) -> None:
    gateway = installation.gateway()
    add_endpoint(gateway, receiver.url("/slow?ms=100"), max_in_flight=8)
    events = numbered_events(300)
    await Producer([gateway.url]).post(events, DEADLINE)
    dispatcher = installation.dispatcher(workers="2")
    await receiver.wait_for_async(20, DEADLINE)
    assert await asyncio.to_thread(dispatcher.stop) == 0

    assert await installation.value("select count(*) from deliveries where status = 'in_flight'") == 0
    arrived = len(receiver.received())
    assert arrived < len(events), "the dispatcher finished before it was stopped"
    # Each request is exactly one recorded attempt.
    assert await installation.value("select sum(attempts) from deliveries") == arrived
    assert await installation.value("select count(*) from deliveries where status = 'delivered'") == arrived
    # Waiting for the endpoint's concurrency limit adds deferral records.
    assert await installation.value("select count(*) from all_attempts where outcome_class <> 'deferred'") == arrived

    dispatcher.start()
    await installation.wait_until_delivered(len(events), DEADLINE)
    assert len(receiver.received()) == len(events), "a delivery was sent twice"


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_gateway_shutdown_under_load_loses_no_accepted_event(
    installation: Installation, receiver: Receiver
) -> None:
    staying, leaving = installation.gateway(), installation.gateway(workers="2")
    installation.dispatcher()
    add_endpoint(staying, receiver.url())
    events = numbered_events(2_000)
    producer = Producer([leaving.url, staying.url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))
    await producer.wait_for_accepted(200, DEADLINE)
    leaving.signal(signal.SIGTERM)
    assert len(producer.accepted) < len(events) / 2, "the signal came too late to test anything"
    assert await asyncio.to_thread(leaving.wait) == 0
    await posting

    assert await installation.value("select count(*) from journal") == len(events)
    await installation.wait_until_delivered(len(events), DEADLINE)
    assert len(receiver.received()) == len(events)


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_gateway_finishes_a_partly_read_request(
    installation: Installation,
) -> None:
    await _stop_during_a_request(installation.gateway())
    assert await installation.value("select count(*) from journal") == 1


async def _stop_during_a_request(gateway):
    """Send SIGTERM while the gateway reads a request, and check that it accepts the event before it exits."""
    body = b'{"type": "order.paid"}'
    post = request("POST", "/v1/events", headers={"content-type": "application/json"}, body=body)
    async with await RawConnection.connect(gateway.url) as connection:
        await connection.write(post[:-5])
        # Once a later connection gets a response, the worker has read the partial request.
        async with await RawConnection.connect(gateway.url) as other:
            assert (await other.exchange(request("GET", "/healthz"))).status == 200

        gateway.signal(signal.SIGTERM)
        ending = asyncio.create_task(asyncio.to_thread(gateway.wait))

        async def drains() -> bool:
            try:
                async with await RawConnection.connect(gateway.url):
                    return False
            except ConnectionRefusedError, ConnectionResetError:  # Closing the listener resets queued connections.
                return True

        await eventually(drains, DEADLINE, "the gateway has stopped listening")
        await connection.write(post[-5:])
        reply = await connection.read_response()
        assert reply.status == 202, reply.body
        assert await ending == 0


async def _reports_shutdown(gateway: Service) -> bool:
    async with await RawConnection.connect(gateway.url) as connection:
        reply = await connection.exchange(request("GET", "/readyz?for=intake"))
    return reply.status == 503 and "gateway" in reply.json()["checks"]


async def _begin_shutdown(gateway: Service) -> float:
    """Send SIGTERM, and return the time at which readiness reported it."""
    assert gateway.started
    gateway.signal(signal.SIGTERM)
    await eventually(lambda: _reports_shutdown(gateway), DEADLINE, "readiness reports the shutdown")
    return asyncio.get_running_loop().time()


@pytest.mark.parametrize("workers", [1, pytest.param(2, marks=pytest.mark.slow)])
@pytest.mark.usefixtures("long_timeouts")
async def test_shutdown_delay_accepts_events_until_a_second_signal(installation: Installation, workers) -> None:
    gateway = installation.gateway(workers=str(workers), shutdown_delay_secs="600")
    signaled_at = await _begin_shutdown(gateway)
    await Producer([gateway.url]).post(numbered_events(20), DEADLINE)

    async def is_another_signal() -> bool:
        return asyncio.get_running_loop().time() > signaled_at + DUPLICATE_SIGNAL_SECONDS

    await eventually(is_another_signal, DEADLINE, "another signal counts as a second one")
    await _stop_during_a_request(gateway)
    assert gateway.log.read_text().count('"process_stopped"') == workers
    assert await installation.value("select count(*) from journal") == 20 + 1


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_gateway_exits_after_the_shutdown_delay(installation: Installation) -> None:
    gateway = installation.gateway(shutdown_delay_secs="2")
    assert gateway.started
    signaled_at = asyncio.get_running_loop().time()
    assert await asyncio.to_thread(gateway.stop) == 0
    assert asyncio.get_running_loop().time() >= signaled_at + 2.0
    assert '"process_stopped"' in gateway.log_tail()


@pytest.mark.slow
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
async def test_relay_up_stops_cleanly_and_leaves_no_process(
    embedded_installation: Installation, number: signal.Signals
) -> None:
    service = embedded_installation.up("--dev")
    receiver = service.started["receiver"]
    add_endpoint(service, f"{receiver}/ok")
    await Producer([service.url]).post(numbered_events(50), DEADLINE)
    assert len(embedded_installation.processes()) >= 4
    service.signal(number)
    assert service.wait() == 0
    await embedded_installation.wait_for_no_orphans()
