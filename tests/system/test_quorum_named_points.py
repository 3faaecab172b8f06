"""A gateway crash or connection loss at any point between an append and its response loses and duplicates nothing.

A proxy between the gateway and the primary pauses the gateway at each point. The dispatcher connects directly.
"""

from __future__ import annotations

import asyncio
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial

import pytest

from relay.tools.testkit.arrivals import Arrival
from tests.support.accounting import event_of
from tests.support.cluster import Cluster
from tests.support.installation import Installation, Service, add_endpoint, eventually
from tests.support.producer import Event, ask, numbered, until_accepted
from tests.support.receiver import Receiver
from tests.support.tap import Moment, Place, Tap
from tests.support.wire import Cut, Reply, Wire
from tests.system.conftest import QUORUM, ended

DEADLINE = 60.0
JOURNAL_TIMEOUT_MS = "3000"
"""Long enough that a paused request does not time out before the test acts."""

APPENDS, BARRIER = "relay gateway appends", "relay gateway barrier"


WAITED_FOR = "pg_logical_emit_message"
"""The barrier's write, which is sent only when the standbys lag behind."""


@dataclass(frozen=True, slots=True)
class Point:
    """A named point between an append and its 202."""

    name: str
    moment: Moment
    connection: str
    statement: str


POINTS = (
    Point("append sent", Moment.SENT, APPENDS, "append_events"),
    Point("append committed", Moment.COMMITTED, APPENDS, "append_events"),
    Point("barrier sent", Moment.SENT, BARRIER, WAITED_FOR),
    Point("barrier returned", Moment.ANSWERED, BARRIER, WAITED_FOR),
    Point("confirmation requested", Moment.SENT, BARRIER, "listed_standbys"),
    Point("confirmation read", Moment.ANSWERED, BARRIER, "listed_standbys"),
)
COMMITTED, PROVEN = POINTS[1], POINTS[-1]
each_point = pytest.mark.parametrize("point", POINTS, ids=lambda point: point.name.replace(" ", "-"))


@dataclass(frozen=True, slots=True)
class Tapped:
    """An installation whose gateway reaches its database through a pausing proxy."""

    installation: Installation
    gateway: Service
    tap: Tap
    receiver: Receiver

    def at(self, point: Point, event: Event) -> Place:
        """Set a breakpoint at this point. For appends, it matches only this event."""
        about = event.key.encode() if point.connection == APPENDS else b""
        return self.tap.at(point.moment, connection=point.connection, statement=point.statement, about=about)

    async def stands(self, point: Point, event: Event, cluster: Cluster) -> tuple[Place, asyncio.Task[Reply]]:
        """Post an event and wait until the gateway is paused. Return the breakpoint and the pending request."""
        place = self.at(point, event)
        if point.statement == WAITED_FOR:
            cluster.freeze()
        asked = asyncio.create_task(ask(self.gateway.url, event, DEADLINE))
        if (point.statement, point.moment) == (WAITED_FOR, Moment.ANSWERED):
            await eventually(partial(barrier_waits, cluster), DEADLINE, "the barrier waits")
            cluster.thaw()
        await place.reached(DEADLINE)
        cluster.thaw()
        return place, asked

    async def kill(self) -> None:
        """Kill and restart the gateway, and wait until it is running."""
        await asyncio.to_thread(self.gateway.kill)
        self.gateway.start()
        assert await asyncio.to_thread(lambda: self.gateway.started)

    async def arrivals_of(self, event: Event) -> list[Arrival]:
        """Wait until the event's receipt closes, and return its requests at the receiver."""

        async def closed() -> bool:
            outcome = "select outcome = 'delivered' from receipts where event_id = $1 and void_at is null"
            return [bool(row[0]) for row in await self.installation.fetch(outcome, event.key)] == [True]

        await eventually(closed, DEADLINE, f"{event.key} has exactly one receipt and is delivered")
        return [arrival for arrival in self.receiver.received() if event_of(arrival) == event.key]

    async def is_one_event(self, event: Event, accepted: Reply) -> None:
        """Assert that the event was stored once and delivered as its 202 said, and that a retry replays that 202."""
        again = await until_accepted(self.gateway.url, event, DEADLINE)
        assert (again.status, again.body, again.headers["relay-idempotent-replay"]) == (202, accepted.body, "true")
        (promised,) = (owed["id"] for owed in accepted.json()["deliveries"])
        assert {arrival.delivery_id for arrival in await self.arrivals_of(event)} == {promised}
        assert await self.installation.value("select count(*) from journal where event_id = $1", event.key) == 1


async def barrier_waits(cluster: Cluster) -> bool:
    waiting = "select from pg_stat_activity where wait_event = 'SyncRep' and application_name = $1"
    return bool(await cluster.fetch(cluster.primary, waiting, BARRIER))


@pytest.fixture(scope="module")
def tapped(
    session_cluster: Cluster, tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[Tapped]:
    """One installation for the module. Each test uses its own event."""

    async def database() -> str:
        await session_cluster.heal()
        return await session_cluster.create_database()

    name = asyncio.run(database())
    made = Installation(tmp_path_factory.mktemp("tapped"), session_cluster.dsn(name), QUORUM)
    # The proxy must outlive the gateway.
    with Tap(session_cluster.dsn(name, only=session_cluster.primary)) as tap, Receiver() as receiver:
        for installation in ended(made, request):
            direct = installation.environment["DATABASE_URL"]
            installation.environment["DATABASE_URL"] = tap.dsn
            gateway = installation.gateway(journal_timeout_ms=JOURNAL_TIMEOUT_MS)
            installation.environment["DATABASE_URL"] = direct
            installation.dispatcher()
            add_endpoint(gateway, receiver.url())
            yield Tapped(installation, gateway, tap, receiver)


@pytest.fixture
def event(request: pytest.FixtureRequest) -> Event:
    """An event that is unique to the test."""
    return numbered(1, prefix=request.node.name)[0]


@pytest.mark.slow
@each_point
async def test_a_gateway_killed_there_loses_nothing_and_the_retry_gets_its_202_for_one_event(
    cluster: Cluster, tapped: Tapped, event: Event, point: Point
) -> None:
    place, asked = await tapped.stands(point, event, cluster)
    await tapped.kill()
    place.pass_on()
    with pytest.raises(Cut):
        await asked
    await tapped.is_one_event(event, await until_accepted(tapped.gateway.url, event, DEADLINE))


@each_point
async def test_a_connection_cut_there_loses_nothing_and_the_retry_gets_its_202_for_one_event(
    cluster: Cluster, tapped: Tapped, event: Event, point: Point
) -> None:
    place, asked = await tapped.stands(point, event, cluster)
    place.cut_off()
    assert (await asked).status in (202, 503)
    await tapped.is_one_event(event, await until_accepted(tapped.gateway.url, event, DEADLINE))


async def test_what_a_dead_gateway_committed_and_nobody_was_answered_is_delivered_once_it_is_on_the_quorum(
    cluster: Cluster, tapped: Tapped, event: Event
) -> None:
    place, asked = await tapped.stands(COMMITTED, event, cluster)
    await tapped.kill()
    place.cut_off()
    with pytest.raises(Cut):
        await asked
    assert len({arrival.delivery_id for arrival in await tapped.arrivals_of(event)}) == 1


@pytest.mark.slow
async def test_an_event_whose_void_was_written_by_a_dying_gateway_comes_only_if_it_is_sent_again(
    cluster: Cluster, tapped: Tapped, event: Event
) -> None:
    cluster.freeze()
    place = tapped.tap.at(Moment.COMMITTED, connection=APPENDS, statement="void_events")
    asked = asyncio.create_task(ask(tapped.gateway.url, event, DEADLINE))
    await place.reached(DEADLINE)
    assert await tapped.installation.value("select void_at is not null from receipts where event_id = $1", event.key)
    await tapped.kill()
    place.cut_off()
    (told,) = await asyncio.gather(asked, return_exceptions=True)
    # The gateway waits only briefly for the void, so the sender may already have received a 503.
    assert isinstance(told, Cut) or (isinstance(told, Reply) and told.status == 503)
    cluster.thaw()
    (later,) = numbered(1, prefix=f"after-{event.key}")
    await tapped.is_one_event(later, await until_accepted(tapped.gateway.url, later, DEADLINE))
    assert event.key not in map(event_of, tapped.receiver.received())
    await tapped.is_one_event(event, await until_accepted(tapped.gateway.url, event, DEADLINE))


async def test_a_sender_that_is_gone_before_its_202_gets_the_same_one_when_it_asks_again(
    cluster: Cluster, tapped: Tapped, event: Event
) -> None:
    place = tapped.at(PROVEN, event)
    async with await Wire.connect(tapped.gateway.url) as wire:
        await wire.write(event.bytes)
        await place.reached(DEADLINE)
    place.pass_on()
    accepted = await until_accepted(tapped.gateway.url, event, DEADLINE)
    assert accepted.headers["relay-idempotent-replay"] == "true"
    await tapped.is_one_event(event, accepted)
