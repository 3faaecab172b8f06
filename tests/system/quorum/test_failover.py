"""Every accepted event survives the loss of standbys or the primary under load, and is delivered.

`RELAY_FAILOVER_ROUNDS` sets the number of consecutive failovers. `make failover` runs twenty.
"""

import asyncio
import os
import signal
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager
from functools import partial

import pytest

from tests.support.delivery_assertions import assert_all_delivered
from tests.support.installation import Installation, Service, add_endpoint, eventually, kill
from tests.support.producer import Event, Producer, numbered_events, post_once, post_until_accepted
from tests.support.servers.cluster import Cluster
from tests.support.servers.receiver import Receiver

DEADLINE = 90.0
ROUNDS = int(os.environ.get("RELAY_FAILOVER_ROUNDS", "2"))
EVENTS_BETWEEN_FAULTS = 30


class Load:
    """A continuous stream of events."""

    def __init__(self, gateway: Service) -> None:
        self.sent: list[Event] = []
        self.producer = Producer([gateway.url], connections=4)
        self._ended = False

    def __iter__(self) -> Iterator[Event]:
        while not self._ended:
            (event,) = numbered_events(1, prefix=f"load-{len(self.sent)}")
            self.sent.append(event)
            yield event

    @asynccontextmanager
    async def running(self, timeout: float) -> AsyncIterator[None]:
        """Generate load inside the block. On exit, wait until every event is accepted."""
        posting = asyncio.create_task(self.producer.post(iter(self), timeout))
        try:
            yield
        finally:
            self._ended = True
            await posting

    async def wait_for_progress(self) -> None:
        """Wait until more events have been accepted."""
        await self.producer.wait_for_accepted(len(self.producer.accepted) + EVENTS_BETWEEN_FAULTS, DEADLINE)


async def assert_nothing_is_missing(installation: Installation, load: Load, receiver: Receiver) -> None:
    """Assert that every accepted event was stored once and delivered, and that journal positions have no gap."""
    assert load.producer.accepted.keys() == {event.key for event in load.sent}
    await installation.wait_until_delivered(len(load.sent), DEADLINE)
    assert_all_delivered(receiver.received(), load.producer.accepted, load.sent)
    positions = "select partition, min(number), max(number), count(*) from journal group by partition"
    for partition, first, last, count in await installation.fetch(positions):
        assert (first, last) == (1, count), f"partition {partition} has a gap"


@pytest.mark.slow
async def test_losing_standbys_under_load_loses_no_event(
    cluster_installation: Installation, cluster: Cluster, receiver: Receiver
) -> None:
    gateway = cluster_installation.gateway()
    assert cluster_installation.dispatcher().started  # It cannot start without its database.
    add_endpoint(gateway, receiver.url())
    load = Load(gateway)
    async with load.running(DEADLINE):
        await load.wait_for_progress()
        for name in cluster.standbys:
            await cluster.rebuild(name)
            await load.wait_for_progress()
        for name in cluster.standbys:
            cluster.destroy(name)
        rejections = load.producer.rejections[503]
        await eventually(lambda: _is(load.producer.rejections[503] > rejections), DEADLINE, "senders get a 503")
        for name in cluster.standbys:
            await cluster.rebuild(name)
        await load.wait_for_progress()
    await assert_nothing_is_missing(cluster_installation, load, receiver)


async def _is(condition: bool) -> bool:
    return condition


@pytest.mark.parametrize("rounds", [1, pytest.param(ROUNDS, marks=pytest.mark.slow)], ids=["once", "repeatedly"])
async def test_losing_the_primary_under_load_loses_no_event(
    cluster_installation: Installation, cluster: Cluster, receiver: Receiver, rounds
) -> None:
    gateway = cluster_installation.gateway()
    assert cluster_installation.dispatcher().started  # It cannot start without its database.
    add_endpoint(gateway, receiver.url())
    load = Load(gateway)
    async with load.running(DEADLINE * rounds):
        for _ in range(rounds):
            for lost in set(cluster.standbys) - set(cluster.alive):
                await cluster.rebuild(lost)
            await load.wait_for_progress()
            cluster.destroy(cluster.primary)
            await cluster.promote_furthest()
            await load.wait_for_progress()
    await assert_nothing_is_missing(cluster_installation, load, receiver)


@pytest.mark.slow
async def test_gateway_fails_over_from_an_unresponsive_primary(
    cluster_installation: Installation, cluster: Cluster, cluster_database: str
) -> None:
    """The old primary hangs without closing its connections, and is the first host in the DSN."""
    gateway = cluster_installation.gateway()
    before, during, after = numbered_events(3)
    await post_until_accepted(gateway.url, before, DEADLINE)
    lost = cluster.primary
    await cluster.disconnect(*cluster.standbys)
    cluster.freeze(lost)
    try:
        await cluster.promote_furthest()
        await post_until_accepted(gateway.url, during, DEADLINE)
        await post_until_accepted(cluster_installation.gateway().url, after, DEADLINE)
        cluster_installation.dsn = cluster.dsn(cluster_database)
        assert await journal_has(cluster_installation, 3)
    finally:
        cluster.destroy(lost)


async def test_new_primary_does_not_confirm_unreplicated_events(
    cluster_installation: Installation, cluster: Cluster
) -> None:
    """The primary is lost while events wait. The next barrier reaches a quorum, but on a journal without them."""
    gateway = cluster_installation.gateway(journal_timeout_ms="60000")
    worker = gateway.worker()
    lost = cluster.primary
    await cluster.disconnect(*cluster.standbys)
    requests = []
    # The first event's barrier is already running when the second is written, so the second waits for the next one.
    for number, event in enumerate(numbered_events(2), start=1):
        requests.append(asyncio.create_task(post_once(gateway.url, event, DEADLINE)))
        await eventually(partial(journal_has, cluster_installation, number), DEADLINE, "the event is written")
        await eventually(partial(barrier_waits, cluster), DEADLINE, "the barrier waits")
    kill(worker, signal.SIGSTOP)
    cluster.destroy(lost)
    await cluster.reconnect(*cluster.standbys)
    await cluster.promote_furthest()
    kill(worker, signal.SIGCONT)
    replies = await asyncio.gather(*requests)
    assert await journal_has(cluster_installation, 0)
    assert [reply.status for reply in replies] == [503, 503]


async def barrier_waits(cluster: Cluster) -> bool:
    waiting = "select from pg_stat_activity where wait_event = 'SyncRep' and application_name = 'relay gateway barrier'"
    return bool(await cluster.fetch(cluster.primary, waiting))


async def journal_has(installation: Installation, count: int) -> bool:
    return bool(await installation.value("select count(*) = $1 from journal", count))
