"""A gateway crash or connection loss at any point between an append and its response loses and duplicates nothing.

A proxy between the gateway and the primary pauses the gateway at each point. The dispatcher connects directly.
"""

import asyncio
from collections.abc import Iterator
from dataclasses import dataclass
from functools import partial

import pytest

from relay.extras.testkit.arrivals import Arrival
from tests.support.delivery_assertions import event_id_of
from tests.support.installation import Installation, Service, add_endpoint, eventually
from tests.support.producer import Event, numbered_events, post_once, post_until_accepted
from tests.support.raw_http import ConnectionClosed, RawConnection, Reply
from tests.support.servers.cluster import Cluster
from tests.support.servers.pausing_proxy import Breakpoint, PausingProxy, Phase
from tests.support.servers.receiver import Receiver
from tests.system.conftest import QUORUM, managed

pytestmark = pytest.mark.slow

DEADLINE = 60.0
JOURNAL_TIMEOUT_MS = "3000"
"""Long enough that a paused request does not time out before the test acts."""

APPENDS, BARRIER = "relay gateway appends", "relay gateway barrier"


BARRIER_WRITE = "pg_logical_emit_message"
"""The barrier's write, which is sent only when the standbys lag behind."""


@dataclass(frozen=True, slots=True)
class FaultPoint:
    """A named point between an append and its 202."""

    name: str
    phase: Phase
    connection: str
    statement: str


POINTS = (
    FaultPoint("append sent", Phase.SENT, APPENDS, "append_events"),
    FaultPoint("append committed", Phase.COMMITTED, APPENDS, "append_events"),
    FaultPoint("barrier sent", Phase.SENT, BARRIER, BARRIER_WRITE),
    FaultPoint("barrier returned", Phase.RESPONDED, BARRIER, BARRIER_WRITE),
    FaultPoint("confirmation requested", Phase.SENT, BARRIER, "listed_standbys"),
    FaultPoint("confirmation read", Phase.RESPONDED, BARRIER, "listed_standbys"),
)
COMMITTED, CONFIRMED = POINTS[1], POINTS[-1]
each_point = pytest.mark.parametrize("point", POINTS, ids=lambda point: point.name.replace(" ", "-"))


@dataclass(frozen=True, slots=True)
class ProxiedRelay:
    """An installation whose gateway reaches its database through a pausing proxy."""

    installation: Installation
    gateway: Service
    proxy: PausingProxy
    receiver: Receiver

    def break_at(self, point: FaultPoint, event: Event) -> Breakpoint:
        """Set a breakpoint at this point. For appends, it matches only this event."""
        containing = event.key.encode() if point.connection == APPENDS else b""
        return self.proxy.break_at(
            point.phase, connection=point.connection, statement=point.statement, containing=containing
        )

    async def post_and_pause(
        self, point: FaultPoint, event: Event, cluster: Cluster
    ) -> tuple[Breakpoint, asyncio.Task[Reply]]:
        """Post an event and wait until the gateway is paused. Return the breakpoint and the pending request."""
        pause = self.break_at(point, event)
        if point.statement == BARRIER_WRITE:
            cluster.freeze()
        posting = asyncio.create_task(post_once(self.gateway.url, event, DEADLINE))
        if (point.statement, point.phase) == (BARRIER_WRITE, Phase.RESPONDED):
            await eventually(partial(barrier_waits, cluster), DEADLINE, "the barrier waits")
            cluster.thaw()
        await pause.reached(DEADLINE)
        cluster.thaw()
        return pause, posting

    async def kill(self) -> None:
        """Kill and restart the gateway, and wait until it is running."""
        await asyncio.to_thread(self.gateway.kill)
        self.gateway.start()
        assert await asyncio.to_thread(lambda: self.gateway.started)

    async def wait_for_arrivals(self, event: Event) -> list[Arrival]:
        """Wait until the event's receipt closes, and return its requests at the receiver."""

        async def closed() -> bool:
            outcome = "select outcome = 'delivered' from receipts where event_id = $1 and void_at is null"
            return [bool(row[0]) for row in await self.installation.fetch(outcome, event.key)] == [True]

        await eventually(closed, DEADLINE, f"{event.key} has exactly one receipt and is delivered")
        return [arrival for arrival in self.receiver.received() if event_id_of(arrival) == event.key]

    async def assert_single_event(self, event: Event, accepted: Reply) -> None:
        """Assert that the event was stored once and delivered as its 202 said, and that a retry replays that 202."""
        again = await post_until_accepted(self.gateway.url, event, DEADLINE)
        assert (again.status, again.body, again.headers["relay-idempotent-replay"]) == (202, accepted.body, "true")
        (delivery_id,) = (delivery["id"] for delivery in accepted.json()["deliveries"])
        assert {arrival.delivery_id for arrival in await self.wait_for_arrivals(event)} == {delivery_id}
        assert await self.installation.value("select count(*) from journal where event_id = $1", event.key) == 1


async def barrier_waits(cluster: Cluster) -> bool:
    waiting = "select from pg_stat_activity where wait_event = 'SyncRep' and application_name = $1"
    return bool(await cluster.fetch(cluster.primary, waiting, BARRIER))


@pytest.fixture(scope="module")
def proxied(
    session_cluster: Cluster, tmp_path_factory: pytest.TempPathFactory, request: pytest.FixtureRequest
) -> Iterator[ProxiedRelay]:
    """One installation for the module. Each test uses its own event."""

    async def database() -> str:
        await session_cluster.heal()
        return await session_cluster.create_database()

    name = asyncio.run(database())
    unmanaged = Installation(tmp_path_factory.mktemp("tapped"), session_cluster.dsn(name), QUORUM)
    # The proxy must outlive the gateway.
    with PausingProxy(session_cluster.dsn(name, only=session_cluster.primary)) as proxy, Receiver() as receiver:
        for installation in managed(unmanaged, request):
            direct = installation.environment["DATABASE_URL"]
            installation.environment["DATABASE_URL"] = proxy.dsn
            gateway = installation.gateway(journal_timeout_ms=JOURNAL_TIMEOUT_MS)
            installation.environment["DATABASE_URL"] = direct
            installation.dispatcher()
            add_endpoint(gateway, receiver.url())
            yield ProxiedRelay(installation, gateway, proxy, receiver)


@pytest.fixture
def event(request: pytest.FixtureRequest) -> Event:
    """An event that is unique to the test."""
    return numbered_events(1, prefix=request.node.name)[0]


@each_point
async def test_retry_after_gateway_crash_creates_one_event(
    cluster: Cluster, proxied: ProxiedRelay, event: Event, point: FaultPoint
) -> None:
    pause, posting = await proxied.post_and_pause(point, event, cluster)
    await proxied.kill()
    pause.resume()
    with pytest.raises(ConnectionClosed):
        await posting
    await proxied.assert_single_event(event, await post_until_accepted(proxied.gateway.url, event, DEADLINE))


@each_point
async def test_retry_after_connection_loss_creates_one_event(
    cluster: Cluster, proxied: ProxiedRelay, event: Event, point: FaultPoint
) -> None:
    pause, posting = await proxied.post_and_pause(point, event, cluster)
    pause.disconnect()
    assert (await posting).status in (202, 503)
    await proxied.assert_single_event(event, await post_until_accepted(proxied.gateway.url, event, DEADLINE))


async def test_event_committed_by_a_crashed_gateway_is_delivered(
    cluster: Cluster, proxied: ProxiedRelay, event: Event
) -> None:
    pause, posting = await proxied.post_and_pause(COMMITTED, event, cluster)
    await proxied.kill()
    pause.disconnect()
    with pytest.raises(ConnectionClosed):
        await posting
    assert len({arrival.delivery_id for arrival in await proxied.wait_for_arrivals(event)}) == 1


async def test_voided_event_is_delivered_only_after_a_retry(
    cluster: Cluster, proxied: ProxiedRelay, event: Event
) -> None:
    cluster.freeze()
    pause = proxied.proxy.break_at(Phase.COMMITTED, connection=APPENDS, statement="void_events")
    posting = asyncio.create_task(post_once(proxied.gateway.url, event, DEADLINE))
    await pause.reached(DEADLINE)
    assert await proxied.installation.value("select void_at is not null from receipts where event_id = $1", event.key)
    await proxied.kill()
    pause.disconnect()
    (result,) = await asyncio.gather(posting, return_exceptions=True)
    # The gateway waits only briefly for the void, so the sender may already have received a 503.
    assert isinstance(result, ConnectionClosed) or (isinstance(result, Reply) and result.status == 503)
    cluster.thaw()
    (later,) = numbered_events(1, prefix=f"after-{event.key}")
    await proxied.assert_single_event(later, await post_until_accepted(proxied.gateway.url, later, DEADLINE))
    assert event.key not in map(event_id_of, proxied.receiver.received())
    await proxied.assert_single_event(event, await post_until_accepted(proxied.gateway.url, event, DEADLINE))


async def test_sender_that_disconnects_before_its_202_gets_a_replay(
    cluster: Cluster, proxied: ProxiedRelay, event: Event
) -> None:
    pause = proxied.break_at(CONFIRMED, event)
    async with await RawConnection.connect(proxied.gateway.url) as connection:
        await connection.write(event.bytes)
        await pause.reached(DEADLINE)
    pause.resume()
    accepted = await post_until_accepted(proxied.gateway.url, event, DEADLINE)
    assert accepted.headers["relay-idempotent-replay"] == "true"
    await proxied.assert_single_event(event, accepted)
