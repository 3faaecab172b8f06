"""SIGKILL at each critical point loses no accepted event, and duplicates keep their delivery id."""

from __future__ import annotations

import asyncio
import signal

import asyncpg
import pytest

from tests.support.accounting import assert_complete
from tests.support.gate import Gate
from tests.support.installation import (
    BRIEF_LEASE,
    Installation,
    add_endpoint,
    eventually,
    kill,
    metrics,
    replaced,
)
from tests.support.leases import expire_leases
from tests.support.producer import Producer, numbered
from tests.support.receiver import Receiver

EVENTS = 1_000
DEADLINE = 90.0


async def nothing_in_flight(installation: Installation) -> bool:
    return bool(await installation.value("select count(*) = 0 from deliveries where status = 'in_flight'"))


@pytest.mark.slow
async def test_a_dispatcher_killed_in_the_middle_of_a_thousand_deliveries_loses_none(
    installation: Installation, receiver: Receiver
) -> None:
    gateway = installation.gateway()
    dispatcher = installation.dispatcher(**BRIEF_LEASE)
    # Slow responses and high concurrency ensure that many deliveries are in flight at the kill.
    add_endpoint(gateway, receiver.url("/slow?ms=300"), max_in_flight=128)
    events = numbered(EVENTS)
    producer = Producer([gateway.url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))

    await receiver.arrive(EVENTS // 4, DEADLINE)
    killed = dispatcher.worker()
    kill(killed, signal.SIGKILL)
    await posting
    await replaced(dispatcher, killed)
    await installation.all_closed(EVENTS, DEADLINE)

    arrivals = receiver.received()
    assert_complete(arrivals, producer.accepted, events)
    assert len(producer.accepted) == EVENTS
    assert len(arrivals) > EVENTS, "the in-flight deliveries were not sent again"
    assert await nothing_in_flight(installation)
    assert await installation.value("select sum(attempts) from deliveries") >= len(arrivals)


@pytest.mark.parametrize(
    ("count", "kills_at"),
    [pytest.param(150, [0.3], id="once"), pytest.param(EVENTS, [0.2, 0.6], id="twice", marks=pytest.mark.slow)],
)
async def test_gateways_killed_in_the_middle_of_posting_lose_nothing_that_was_accepted(
    installation: Installation, receiver: Receiver, count, kills_at
) -> None:
    gateway = installation.gateway()
    installation.dispatcher()
    add_endpoint(gateway, receiver.url())
    events = numbered(count)
    producer = Producer([gateway.url])
    posting = asyncio.create_task(producer.post(events, DEADLINE))
    for share in kills_at:
        await producer.has_accepted(int(count * share), DEADLINE)
        killed = gateway.worker()
        kill(killed, signal.SIGKILL)
        await replaced(gateway, killed)
    await posting

    assert len(producer.accepted) == count
    assert producer.unanswered > 0, "no kill interrupted a request"
    assert await installation.value("select count(*) from journal") == count
    await installation.all_closed(count, DEADLINE)
    assert_complete(receiver.received(), producer.accepted, events)
    numbers = [row[0] for row in await installation.fetch("select number from journal order by number")]
    assert numbers == list(range(1, count + 1)), "journal positions have a gap"


@pytest.mark.usefixtures("patient")
async def test_what_a_dead_dispatcher_held_is_sent_by_another_without_any_new_traffic(
    installation: Installation,
) -> None:
    """A dispatcher dies while waiting for responses. The other one is idle and gets no wake-up."""
    held = 10
    async with Gate() as gate:
        gateway = installation.gateway()
        doomed, heir = installation.dispatcher(), installation.dispatcher()
        idle = heir.worker()
        kill(idle, signal.SIGSTOP)  # Otherwise it would claim some deliveries itself.
        for number in range(held):
            add_endpoint(gateway, gate.url, name=f"consumer-{number}")
        await Producer([gateway.url]).post(numbered(1), DEADLINE)
        first = {visit.delivery_id: visit for visit in await gate.visits(held, DEADLINE)}
        doomed.kill()
        await expire_leases(installation)
        kill(idle, signal.SIGCONT)

        second = await gate.visits(held, DEADLINE)
        for visit in second:
            assert visit.body == first[visit.delivery_id].body
            assert (first[visit.delivery_id].attempt, visit.attempt) == (1, 2)
            visit.answer(200)
        assert {visit.delivery_id for visit in second} == first.keys()
        await installation.all_closed(1, DEADLINE)
        assert gate.waiting == 0

    async def none_expired() -> bool:
        return metrics(heir)["relay_leases_expired"] == 0

    await eventually(none_expired, DEADLINE, "all expired leases are reaped")
    assert await installation.value("select bool_and(attempts = 2) from deliveries")
    assert metrics(heir)["relay_leases_reaped_total"] == held
    tried = await installation.fetch(
        "select attempt, outcome_class::text, error_class, count(*) from delivery_attempts group by 1, 2, 3 order by 1"
    )
    assert [tuple(row) for row in tried] == [(1, "retryable", "lease_expired", held), (2, "success", None, held)]


@pytest.mark.slow
@pytest.mark.usefixtures("patient")
async def test_a_dispatcher_killed_between_the_answer_and_its_record_sends_again_under_the_same_id(
    installation: Installation,
) -> None:
    """The dispatcher dies after it gets a 200 but before it commits the outcome."""
    async with Gate() as gate:
        gateway = installation.gateway()
        dispatcher = installation.dispatcher()
        add_endpoint(gateway, gate.url)
        await Producer([gateway.url]).post(numbered(1), DEADLINE)
        first = await gate.visit(DEADLINE)

        holder = await asyncpg.connect(installation.dsn)
        holding = holder.transaction()
        await holding.start()
        await holder.execute("select from deliveries for update")
        first.answer(200)

        async def record_waits() -> list[asyncpg.Record]:
            waiting = "select pid from pg_stat_activity where wait_event_type = 'Lock' and query like $1"
            return await installation.fetch(waiting, "%record_outcomes%")

        (session,) = await eventually(record_waits, DEADLINE, "the outcome write is blocked on the row lock")
        kill(dispatcher.worker(), signal.SIGKILL)
        # The server would finish the pending statement even though its client is dead.
        assert await installation.value("select pg_terminate_backend($1, 10000)", session["pid"])
        await holding.rollback()
        await holder.close()
        await expire_leases(installation)

        second = await gate.visit(DEADLINE)
        assert (second.delivery_id, second.attempt) == (first.delivery_id, 2)
        second.answer(200)
        await installation.all_closed(1, DEADLINE)
    assert await installation.value("select attempts from deliveries") == 2


@pytest.mark.parametrize("kind", [pytest.param("gateway", marks=pytest.mark.slow), "dispatcher"])
async def test_workers_do_not_outlive_a_parent_that_was_killed(installation: Installation, kind: str) -> None:
    service = installation.gateway(workers="2") if kind == "gateway" else installation.dispatcher(workers="2")
    assert service.started["workers"] == 2
    assert len(service.workers()) == 2
    service.signal(signal.SIGKILL)
    service.wait()
    await installation.no_strays()
