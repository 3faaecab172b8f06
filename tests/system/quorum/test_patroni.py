"""Accepted events survive node failures in a three-node Patroni cluster configured as in `ops/patroni`.

Patroni, etcd, PostgreSQL, the gateway and the dispatcher are all real. Waiting for etcd leases to expire takes minutes,
so only `make test-ha` runs these tests. They need no root. `tests/system/containers/cluster` loses whole hosts.
"""

import asyncio
import os
import time
from collections import Counter
from collections.abc import AsyncIterator, Iterator
from contextlib import asynccontextmanager, suppress
from dataclasses import dataclass, field
from itertools import pairwise
from pathlib import Path

import pytest

from tests.support.delivery_assertions import assert_all_delivered, event_id_of
from tests.support.installation import Installation, Service, add_endpoint, api, eventually
from tests.support.producer import Event, numbered_events, post_once
from tests.support.raw_http import Reply
from tests.support.servers.patroni import NAMES, PatroniCluster, find_tools, patroni_nodes
from tests.support.servers.receiver import Receiver
from tests.system.conftest import QUORUM, managed

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(os.environ.get("RELAY_TEST_HA") != "1", reason="takes many minutes: `make test-ha` runs it"),
    pytest.mark.timeout(3600),
]

DEADLINE = 180.0
RATE = 200.0
"""Events per second."""

EVENTS_BETWEEN_FAULTS = 400

CONCURRENCY = 32
REQUEST_SECONDS = 30.0
RETRY_DELAYS = (0.5, 1.0, 2.0, 4.0, 8.0)
LEASE_SECONDS = 20.0
"""The ttl of ops/patroni/patroni.yml."""


@dataclass(slots=True)
class OpenLoop:
    """An open-loop load generator, which sends on a fixed schedule regardless of the responses.

    It retries each event with the same idempotency key and increasing delays until the event is accepted.
    """

    url: str
    sent: list[Event] = field(default_factory=list)
    accepted: dict[str, Reply] = field(default_factory=dict)
    accepted_at: list[float] = field(default_factory=list)
    rejections: Counter[str] = field(default_factory=Counter)
    lost_responses: int = 0
    _slots: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(CONCURRENCY))

    @asynccontextmanager
    async def running(self) -> AsyncIterator[None]:
        """Generate load inside the block. On exit, wait until every event is accepted."""
        async with asyncio.TaskGroup() as posts:
            pacing = asyncio.create_task(self._pace(posts))
            try:
                yield
            finally:
                pacing.cancel()
                with suppress(asyncio.CancelledError):
                    await pacing

    async def wait_for_progress(self) -> None:
        """Wait until enough events that were first posted after this call have been accepted."""
        start = len(self.sent)

        async def progressed() -> bool:
            return sum(event.key in self.accepted for event in self.sent[start:]) >= EVENTS_BETWEEN_FAULTS

        await eventually(progressed, DEADLINE, "events are accepted")

    def longest_pause(self, since: float) -> float:
        """Return the longest gap between 202 responses in seconds, starting at the last one before `since`."""
        first = max((number for number, at in enumerate(self.accepted_at) if at <= since), default=0)
        return max((after - before for before, after in pairwise(self.accepted_at[first:])), default=0.0)

    async def _pace(self, posts: asyncio.TaskGroup) -> None:
        began = time.monotonic()
        while True:
            due = int((time.monotonic() - began) * RATE) + 1
            while len(self.sent) < due:
                (event,) = numbered_events(1, prefix=f"load-{len(self.sent)}")
                self.sent.append(event)
                posts.create_task(self._post(event))
            await asyncio.sleep(1 / RATE)

    async def _post(self, event: Event) -> None:
        tries = 0
        while not await self._is_accepted(event):
            await asyncio.sleep(RETRY_DELAYS[min(tries, len(RETRY_DELAYS) - 1)])
            tries += 1

    async def _is_accepted(self, event: Event) -> bool:
        async with self._slots:
            try:
                reply = await post_once(self.url, event, REQUEST_SECONDS)
            except OSError, TimeoutError:
                self.lost_responses += 1
                return False
        if reply.status == 202:
            self.accepted[event.key] = reply
            self.accepted_at.append(time.monotonic())
            return True
        assert reply.status == 503, f"{event.key} got status {reply.status}: {reply.body!r}"
        self.rejections[reply.json()["code"]] += 1
        return False


@dataclass(frozen=True, slots=True)
class Scenario:
    """Relay on the Patroni cluster, under load."""

    installation: Installation
    nodes: PatroniCluster
    gateway: Service
    receiver: Receiver
    load: OpenLoop

    async def assert_nothing_lost(self) -> None:
        """Assert that every event arrived unchanged and that `relay admin verify` passes. Report the duplicates."""
        await self.installation.wait_until_delivered(len(self.load.sent), DEADLINE)
        arrivals = self.receiver.received()
        assert self.load.accepted.keys() == {event.key for event in self.load.sent}
        assert_all_delivered(arrivals, self.load.accepted, self.load.sent)
        verified = await asyncio.to_thread(self.installation.run, "admin", "verify")
        assert verified.returncode == 0, verified.stdout + verified.stderr
        duplicates = len(arrivals) - len({event_id_of(arrival) for arrival in arrivals})
        report(
            f"{len(self.load.accepted)} accepted, all delivered, {duplicates} of {len(arrivals)} requests were "
            f"duplicates; rejections: {dict(self.load.rejections)}, lost responses: {self.load.lost_responses}; "
            f"verify: {' '.join(verified.stdout.split())}"
        )


def report(line: str) -> None:
    print(f"\n{time.strftime('%H:%M:%S')} {line}", flush=True)  # noqa: T201 - `make test-ha` shows the measurements


@pytest.fixture(scope="module")
def nodes() -> Iterator[PatroniCluster]:
    """The cluster that the module's tests share. Each test must leave it healthy."""
    with patroni_nodes(find_tools()) as running:
        yield running


@pytest.fixture
def patroni_installation(
    nodes: PatroniCluster, tmp_path: Path, request: pytest.FixtureRequest
) -> Iterator[Installation]:
    """An installation with its own migrated database in the cluster."""
    dsn = nodes.dsn(asyncio.run(nodes.create_database()))
    for installation in managed(Installation(tmp_path, dsn, QUORUM), request):
        migrated = installation.run("migrate")
        assert migrated.returncode == 0, migrated.stderr
        yield installation
        asyncio.run(nodes.wait_until_healthy())


@pytest.fixture
def scenario(patroni_installation: Installation, nodes: PatroniCluster, receiver: Receiver) -> Scenario:
    """A gateway and a dispatcher that deliver to a receiver."""
    gateway = patroni_installation.gateway()
    assert patroni_installation.dispatcher().started, "its port may have been taken by another run on this machine"
    add_endpoint(gateway, receiver.url())
    return Scenario(patroni_installation, nodes, gateway, receiver, OpenLoop(gateway.url))


async def test_postgres_crash_on_the_leader_fails_over_immediately(scenario: Scenario) -> None:
    """Patroni survives and releases the leader lease, so the failover does not wait for it to expire."""
    async with scenario.load.running():
        await scenario.load.wait_for_progress()
        lost, at = await scenario.nodes.wait_until_healthy(), time.monotonic()
        scenario.nodes.kill_server(lost)
        await scenario.nodes.leader(excluding=lost)
        await scenario.load.wait_for_progress()
        report(f"server killed: {scenario.load.longest_pause(at):.1f} s without a 202")
        await scenario.nodes.wait_until_healthy()
    await scenario.assert_nothing_lost()


async def test_switchover_loses_no_event(scenario: Scenario) -> None:
    async with scenario.load.running():
        await scenario.load.wait_for_progress()
        await scenario.nodes.wait_until_healthy()
        at = time.monotonic()
        await scenario.nodes.switch_over()
        await scenario.load.wait_for_progress()
        report(f"switchover: {scenario.load.longest_pause(at):.1f} s without a 202")
        await scenario.nodes.wait_until_healthy()
    await scenario.assert_nothing_lost()


async def test_etcd_outage_does_not_interrupt_relay(scenario: Scenario) -> None:
    """With `failsafe_mode`, the leader keeps its role while it can reach all other nodes."""
    async with scenario.load.running():
        await scenario.load.wait_for_progress()
        leader, at = await scenario.nodes.wait_until_healthy(), time.monotonic()
        scenario.nodes.kill_etcd()
        # The sleep is deliberate: the leader must keep its role beyond the lease's expiry.
        await asyncio.sleep(2 * LEASE_SECONDS)
        await scenario.load.wait_for_progress()
        assert await scenario.nodes.leader() == leader
        scenario.nodes.start_etcd()
        assert await scenario.nodes.wait_until_healthy() == leader
        report(f"etcd down for {2 * LEASE_SECONDS:.0f} s: {scenario.load.longest_pause(at):.1f} s without a 202")
    await scenario.assert_nothing_lost()


async def test_resumed_former_leader_cannot_confirm_events(scenario: Scenario) -> None:
    """Without a watchdog, it briefly acts as a leader after resuming. No standby follows it, so it has no quorum."""
    async with scenario.load.running():
        await scenario.load.wait_for_progress()
        frozen, at = await scenario.nodes.wait_until_healthy(), time.monotonic()
        scenario.nodes.freeze(frozen)
        await scenario.nodes.leader(excluding=frozen)
        await scenario.load.wait_for_progress()
        pause = scenario.load.longest_pause(at)
        scenario.nodes.thaw(frozen)
        thawed = time.monotonic()
        await eventually(lambda: _is_replica(scenario.nodes, frozen), DEADLINE, f"{frozen} has become a standby")
        report(f"frozen: {pause:.1f} s without a 202; thawed: a standby after {time.monotonic() - thawed:.1f} s")
        await scenario.nodes.wait_until_healthy()
        await scenario.load.wait_for_progress()
    await scenario.assert_nothing_lost()


async def _is_replica(nodes: PatroniCluster, name: str) -> bool:
    response = await nodes.get(name, "/replica")
    return response is not None and response.status_code == 200


@pytest.mark.parametrize("strict", [False, True], ids=["not-strict", "strict"])
async def test_events_are_rejected_with_a_reason_when_no_standby_is_left(scenario: Scenario, strict: bool) -> None:
    """Patroni empties `synchronous_standby_names`, or sets it to `*` in strict mode, while Relay runs."""
    await scenario.nodes.configure(synchronous_mode_strict=strict)
    leader = await scenario.nodes.wait_until_healthy()
    standbys = [name for name in NAMES if name != leader]
    first, second, third = numbered_events(3)
    assert (await post_once(scenario.gateway.url, first, REQUEST_SECONDS)).status == 202
    for name in standbys:
        scenario.nodes.kill(name)
    expected_names = "ANY 1 (*)" if strict else ""

    async def given_up() -> bool:
        return await scenario.nodes.synchronous_standby_names(leader) == expected_names

    await eventually(given_up, DEADLINE, "Patroni has no standby left to wait for")
    rejected = await post_once(scenario.gateway.url, second, REQUEST_SECONDS)
    assert (rejected.status, rejected.json()["code"]) == (503, "journal_quorum")
    reason = await eventually(lambda: _journal_error(scenario.gateway), DEADLINE, "readiness reports the reason")
    assert reason is not None
    report(f"strict {strict}: {reason}")
    # In strict mode the commit hangs, so readiness cannot read the setting.
    assert strict or "synchronous_standby_names" in reason
    late = scenario.installation.gateway()
    assert late.wait(DEADLINE) == 1
    assert "RELAY_JOURNAL_QUORUM" in late.log_tail()
    scenario.nodes.start(standbys[0])

    async def accepted() -> bool:
        return (await post_once(scenario.gateway.url, third, REQUEST_SECONDS)).status == 202

    await eventually(accepted, DEADLINE, "events are accepted with one standby, without a restart")
    scenario.nodes.start(standbys[1])
    await scenario.nodes.wait_until_healthy()
    await scenario.nodes.configure(synchronous_mode_strict=None)


async def _journal_error(gateway: Service) -> str | None:
    with api(gateway) as client:
        response = client.get("/readyz")
    journal = response.json()["checks"]["journal"]
    return None if journal == "ok" else journal
