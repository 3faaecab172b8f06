"""SIGKILL at each critical point loses no accepted event, and duplicates keep their delivery id."""

import asyncio
import errno
import signal
import socket

import asyncpg
import pytest

from tests.support.delivery_assertions import assert_all_delivered
from tests.support.installation import (
    SHORT_LEASE,
    Installation,
    add_endpoint,
    eventually,
    free_port,
    kill,
    metrics,
    wait_for_new_worker,
)
from tests.support.leases import expire_leases
from tests.support.producer import Producer, numbered_events
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver

EVENTS = 1_000
DEADLINE = 90.0


async def nothing_in_flight(installation: Installation) -> bool:
    return bool(await installation.value("select count(*) = 0 from deliveries where status = 'in_flight'"))


async def test_killed_dispatcher_loses_no_delivery(installation: Installation, receiver: Receiver) -> None:
    gateway = installation.gateway()
    dispatcher = installation.dispatcher(**SHORT_LEASE)
    # Slow responses and high concurrency ensure that many deliveries are in flight at the kill.
    add_endpoint(gateway, receiver.url("/slow?ms=300"), max_in_flight=128)
    events = numbered_events(EVENTS)
    producer = Producer([gateway.url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))

    await receiver.wait_for_async(EVENTS // 4, DEADLINE)
    killed = dispatcher.worker()
    kill(killed, signal.SIGKILL)
    await posting
    await wait_for_new_worker(dispatcher, killed)
    await installation.wait_until_delivered(EVENTS, DEADLINE)

    arrivals = receiver.received()
    assert_all_delivered(arrivals, producer.accepted, events)
    assert len(producer.accepted) == EVENTS
    assert len(arrivals) > EVENTS, "the in-flight deliveries were not sent again"
    assert await nothing_in_flight(installation)
    assert await installation.value("select sum(attempts) from deliveries") >= len(arrivals)


@pytest.mark.parametrize(
    ("count", "kills_at"),
    [pytest.param(150, [0.3], id="once"), pytest.param(EVENTS, [0.2, 0.6], id="twice", marks=pytest.mark.slow)],
)
@pytest.mark.real_start
async def test_killed_gateway_loses_no_accepted_event(
    installation: Installation, receiver: Receiver, count, kills_at
) -> None:
    gateway = installation.gateway()
    installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    events = numbered_events(count)
    producer = Producer([gateway.url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))
    for share in kills_at:
        await producer.wait_for_accepted(int(count * share), DEADLINE)
        killed = gateway.worker()
        kill(killed, signal.SIGKILL)
        await wait_for_new_worker(gateway, killed)
    await posting

    assert len(producer.accepted) == count
    assert producer.lost_responses > 0, "no kill interrupted a request"
    assert await installation.value("select count(*) from journal") == count
    await installation.wait_until_delivered(count, DEADLINE)
    assert_all_delivered(receiver.received(), producer.accepted, events)
    positions = [row[0] for row in await installation.fetch("select number from journal order by number")]
    assert positions == list(range(1, count + 1)), "journal positions have a gap"


@pytest.mark.usefixtures("long_timeouts")
async def test_idle_dispatcher_takes_over_expired_leases(
    installation: Installation,
) -> None:
    """A dispatcher dies while waiting for responses. The other one is idle and gets no wake-up."""
    held = 10
    async with ManualReceiver() as receiver:
        gateway = installation.gateway()
        doomed, successor = installation.dispatcher(), installation.dispatcher()
        idle = successor.worker()
        kill(idle, signal.SIGSTOP)  # Otherwise it would claim some deliveries itself.
        for number in range(held):
            add_endpoint(gateway, receiver.url, name=f"consumer-{number}")
        await Producer([gateway.url]).post(numbered_events(1), DEADLINE)
        first = {request.delivery_id: request for request in await receiver.next_requests(held, DEADLINE)}
        doomed.kill()
        await expire_leases(installation)
        kill(idle, signal.SIGCONT)

        second = await receiver.next_requests(held, DEADLINE)
        for request in second:
            assert request.body == first[request.delivery_id].body
            assert (first[request.delivery_id].attempt, request.attempt) == (1, 2)
            request.respond(200)
        assert {request.delivery_id for request in second} == first.keys()
        await installation.wait_until_delivered(1, DEADLINE)
        assert receiver.waiting == 0

    async def none_expired() -> bool:
        return metrics(successor)["relay_leases_expired"] == 0

    await eventually(none_expired, DEADLINE, "all expired leases are reaped")
    assert await installation.value("select bool_and(attempts = 2) from deliveries")
    assert metrics(successor)["relay_leases_reaped_total"] == held
    attempts = await installation.fetch(
        "select attempt, outcome_class::text, error_class, count(*) from all_attempts group by 1, 2, 3 order by 1"
    )
    assert [tuple(row) for row in attempts] == [(1, "retryable", "lease_expired", held), (2, "success", None, held)]


@pytest.mark.slow
@pytest.mark.usefixtures("long_timeouts")
async def test_unrecorded_success_is_resent_with_the_same_id(
    installation: Installation,
) -> None:
    """The dispatcher dies after it gets a 200 but before it commits the outcome."""
    async with ManualReceiver() as receiver:
        gateway = installation.gateway()
        dispatcher = installation.dispatcher()
        add_endpoint(gateway, receiver.url)
        await Producer([gateway.url]).post(numbered_events(1), DEADLINE)
        first = await receiver.next_request(DEADLINE)

        holder = await asyncpg.connect(installation.dsn)
        holding = holder.transaction()
        await holding.start()
        await holder.execute("select from deliveries for update")
        first.respond(200)

        async def record_waits() -> list[asyncpg.Record]:
            waiting = "select pid from pg_stat_activity where wait_event_type = 'Lock' and query like $1"
            return await installation.fetch(waiting, "%record_successes%")

        (session,) = await eventually(record_waits, DEADLINE, "the outcome write is blocked on the row lock")
        kill(dispatcher.worker(), signal.SIGKILL)
        # The server would finish the pending statement even though its client is dead.
        assert await installation.value("select pg_terminate_backend($1, 10000)", session["pid"])
        await holding.rollback()
        await holder.close()
        await expire_leases(installation)

        second = await receiver.next_request(DEADLINE)
        assert (second.delivery_id, second.attempt) == (first.delivery_id, 2)
        second.respond(200)
        await installation.wait_until_delivered(1, DEADLINE)
    assert await installation.value("select attempts from deliveries") == 2


@pytest.mark.slow
@pytest.mark.parametrize("kind", ["gateway", "dispatcher"])
async def test_workers_exit_when_their_parent_is_killed(installation: Installation, kind: str) -> None:
    service = installation.gateway(workers="2") if kind == "gateway" else installation.dispatcher(workers="2")
    assert service.started["workers"] == 2
    assert len(service.workers()) == 2
    service.signal(signal.SIGKILL)
    service.wait()
    await installation.wait_for_no_orphans()


@pytest.mark.usefixtures("long_timeouts")
async def test_orphaned_dispatcher_frees_its_port_before_its_request_ends(installation: Installation) -> None:
    port = free_port()

    async def is_free() -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == errno.ECONNREFUSED

    async with ManualReceiver() as receiver:
        gateway, killed = installation.gateway(), installation.dispatcher(metrics_bind=f"127.0.0.1:{port}")
        add_endpoint(gateway, receiver.url)
        await Producer([gateway.url]).post(numbered_events(1), DEADLINE)
        request = await receiver.next_request(DEADLINE)
        killed.signal(signal.SIGKILL)
        killed.wait()
        await eventually(is_free, DEADLINE, "the orphaned worker frees its port")
        assert installation.dispatcher(metrics_bind=f"127.0.0.1:{port}").started
        request.respond(200)
        await installation.wait_until_delivered(1, DEADLINE)
    assert await installation.value("select attempts from deliveries") == 1
