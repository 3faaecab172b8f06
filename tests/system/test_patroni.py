"""Accepted events survive node failures in a three-node Patroni cluster configured as in `ops/patroni`.

Patroni, etcd, PostgreSQL, the gateway and the dispatcher are all real. Waiting for etcd leases to expire takes minutes,
so only `make test-ha` runs these tests. `RELAY_HA_KILLS` sets how many leaders are killed.
"""

from __future__ import annotations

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

from tests.support.accounting import assert_complete, event_of
from tests.support.installation import Installation, Service, add_endpoint, api, eventually
from tests.support.patroni import NAMES, Patroni, find_tools, patroni_nodes
from tests.support.producer import Event, ask, numbered
from tests.support.receiver import Receiver
from tests.support.wire import Reply
from tests.system.conftest import QUORUM, ended

pytestmark = [
    pytest.mark.slow,
    pytest.mark.skipif(os.environ.get("RELAY_TEST_HA") != "1", reason="takes many minutes: `make test-ha` runs it"),
    pytest.mark.timeout(3600),
]

DEADLINE = 180.0
KILLS = int(os.environ.get("RELAY_HA_KILLS", "10"))
RATE = 200.0
"""Events per second."""

SOME = 400

AT_ONCE = 32
ASK_SECONDS = 30.0
AGAIN_SECONDS = (0.5, 1.0, 2.0, 4.0, 8.0)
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
    refused: Counter[str] = field(default_factory=Counter)
    unanswered: int = 0
    _room: asyncio.Semaphore = field(default_factory=lambda: asyncio.Semaphore(AT_ONCE))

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

    async def goes_on(self) -> None:
        """Wait until enough events that were first posted after this call have been accepted."""
        begun = len(self.sent)

        async def some() -> bool:
            return sum(event.key in self.accepted for event in self.sent[begun:]) >= SOME

        await eventually(some, DEADLINE, "events are accepted")

    def longest_pause(self, since: float) -> float:
        """Return the longest gap between 202 responses in seconds, starting at the last one before `since`."""
        first = max((number for number, at in enumerate(self.accepted_at) if at <= since), default=0)
        return max((after - before for before, after in pairwise(self.accepted_at[first:])), default=0.0)

    async def _pace(self, posts: asyncio.TaskGroup) -> None:
        began = time.monotonic()
        while True:
            due = int((time.monotonic() - began) * RATE) + 1
            while len(self.sent) < due:
                (event,) = numbered(1, prefix=f"load-{len(self.sent)}")
                self.sent.append(event)
                posts.create_task(self._post(event))
            await asyncio.sleep(1 / RATE)

    async def _post(self, event: Event) -> None:
        tries = 0
        while not await self._is_accepted(event):
            await asyncio.sleep(AGAIN_SECONDS[min(tries, len(AGAIN_SECONDS) - 1)])
            tries += 1

    async def _is_accepted(self, event: Event) -> bool:
        async with self._room:
            try:
                reply = await ask(self.url, event, ASK_SECONDS)
            except (OSError, TimeoutError):
                self.unanswered += 1
                return False
        if reply.status == 202:
            self.accepted[event.key] = reply
            self.accepted_at.append(time.monotonic())
            return True
        assert reply.status == 503, f"{event.key} got status {reply.status}: {reply.body!r}"
        self.refused[reply.json()["code"]] += 1
        return False


@dataclass(frozen=True, slots=True)
class Run:
    """Relay on the Patroni cluster, under load."""

    installation: Installation
    nodes: Patroni
    gateway: Service
    receiver: Receiver
    load: OpenLoop

    async def nothing_is_lost(self) -> None:
        """Assert that every event was delivered unchanged and that `relay verify` passes. Report the duplicates."""
        await self.installation.all_closed(len(self.load.sent), DEADLINE)
        arrivals = self.receiver.received()
        assert self.load.accepted.keys() == {event.key for event in self.load.sent}
        assert_complete(arrivals, self.load.accepted, self.load.sent)
        verified = await asyncio.to_thread(self.installation.run, "verify")
        assert verified.returncode == 0, verified.stdout + verified.stderr
        twice = len(arrivals) - len({event_of(arrival) for arrival in arrivals})
        tell(
            f"{len(self.load.accepted)} accepted, all delivered, {twice} of {len(arrivals)} requests were "
            f"duplicates; rejections: {dict(self.load.refused)}, lost responses: {self.load.unanswered}; "
            f"verify: {' '.join(verified.stdout.split())}"
        )


def tell(line: str) -> None:
    print(f"\n{time.strftime('%H:%M:%S')} {line}", flush=True)  # noqa: T201 - `make test-ha` shows the measurements


@pytest.fixture(scope="module")
def nodes() -> Iterator[Patroni]:
    """The cluster that the module's tests share. Each test must leave it healthy."""
    with patroni_nodes(find_tools()) as running:
        yield running


@pytest.fixture
def on_nodes(nodes: Patroni, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Installation]:
    """An installation with its own migrated database in the cluster."""
    dsn = nodes.dsn(asyncio.run(nodes.create_database()))
    for made in ended(Installation(tmp_path, dsn, QUORUM), request):
        migrated = made.run("migrate")
        assert migrated.returncode == 0, migrated.stderr
        yield made
        asyncio.run(nodes.whole())


@pytest.fixture
def run(on_nodes: Installation, nodes: Patroni, receiver: Receiver) -> Run:
    """A gateway and a dispatcher that deliver to a receiver."""
    gateway = on_nodes.gateway()
    assert on_nodes.dispatcher().started, "its port may have been taken by another run on this machine"
    add_endpoint(gateway, receiver.url())
    return Run(on_nodes, nodes, gateway, receiver, OpenLoop(gateway.url))


async def test_leaders_that_are_killed_under_load_cost_no_event_that_was_accepted(run: Run) -> None:
    async with run.load.running():
        await run.load.goes_on()
        for number in range(1, KILLS + 1):
            lost = await run.nodes.whole()
            at = time.monotonic()
            run.nodes.kill(lost)
            leader = await run.nodes.leader(but=lost)
            led = time.monotonic() - at
            await run.load.goes_on()
            pause = run.load.longest_pause(at)
            run.nodes.start(lost)
            await run.nodes.whole()
            tell(f"kill {number}: {lost} lost, {leader} leads after {led:.1f} s, {pause:.1f} s without a 202")
        await run.load.goes_on()
    await run.nothing_is_lost()


async def test_a_leader_whose_server_alone_is_killed_is_replaced_at_once(run: Run) -> None:
    """Patroni survives and releases the leader lease, so the failover does not wait for it to expire."""
    async with run.load.running():
        await run.load.goes_on()
        lost, at = await run.nodes.whole(), time.monotonic()
        run.nodes.kill_server(lost)
        await run.nodes.leader(but=lost)
        await run.load.goes_on()
        tell(f"server killed: {run.load.longest_pause(at):.1f} s without a 202")
        await run.nodes.whole()
    await run.nothing_is_lost()


async def test_a_switchover_costs_no_event(run: Run) -> None:
    async with run.load.running():
        await run.load.goes_on()
        await run.nodes.whole()
        at = time.monotonic()
        await run.nodes.switch_over()
        await run.load.goes_on()
        tell(f"switchover: {run.load.longest_pause(at):.1f} s without a 202")
        await run.nodes.whole()
    await run.nothing_is_lost()


async def test_while_etcd_is_away_the_leader_goes_on_and_so_does_relay(run: Run) -> None:
    """With `failsafe_mode`, the leader keeps its role while it can reach all other nodes."""
    async with run.load.running():
        await run.load.goes_on()
        leader, at = await run.nodes.whole(), time.monotonic()
        run.nodes.kill_etcd()
        # The sleep is deliberate: the leader must keep its role beyond the lease's expiry.
        await asyncio.sleep(2 * LEASE_SECONDS)
        await run.load.goes_on()
        assert await run.nodes.leader() == leader
        run.nodes.start_etcd()
        assert await run.nodes.whole() == leader
        tell(f"etcd down for {2 * LEASE_SECONDS:.0f} s: {run.load.longest_pause(at):.1f} s without a 202")
    await run.nothing_is_lost()


async def test_a_leader_that_stood_still_and_goes_on_is_believed_by_nobody(run: Run) -> None:
    """Without a watchdog, it briefly acts as a leader after resuming. No standby follows it, so it has no quorum."""
    async with run.load.running():
        await run.load.goes_on()
        frozen, at = await run.nodes.whole(), time.monotonic()
        run.nodes.freeze(frozen)
        await run.nodes.leader(but=frozen)
        await run.load.goes_on()
        pause = run.load.longest_pause(at)
        run.nodes.thaw(frozen)
        thawed = time.monotonic()
        await eventually(lambda: _follows(run.nodes, frozen), DEADLINE, f"{frozen} has become a standby")
        tell(f"frozen: {pause:.1f} s without a 202; thawed: a standby after {time.monotonic() - thawed:.1f} s")
        await run.nodes.whole()
        await run.load.goes_on()
    await run.nothing_is_lost()


async def _follows(nodes: Patroni, name: str) -> bool:
    answer = await nodes.ask(name, "/replica")
    return answer is not None and answer.status_code == 200


@pytest.mark.parametrize("strict", [False, True], ids=["not-strict", "strict"])
async def test_with_no_standby_left_nothing_is_accepted_and_it_is_said_why(run: Run, strict: bool) -> None:
    """Patroni empties `synchronous_standby_names`, or sets it to `*` in strict mode, while Relay runs."""
    await run.nodes.configure(synchronous_mode_strict=strict)
    leader = await run.nodes.whole()
    standbys = [name for name in NAMES if name != leader]
    first, second, third = numbered(3)
    assert (await ask(run.gateway.url, first, ASK_SECONDS)).status == 202
    for name in standbys:
        run.nodes.kill(name)
    nobody = "ANY 1 (*)" if strict else ""

    async def given_up() -> bool:
        return await run.nodes.names_waited_for(leader) == nobody

    await eventually(given_up, DEADLINE, "Patroni has no standby left to wait for")
    refused = await ask(run.gateway.url, second, ASK_SECONDS)
    assert (refused.status, refused.json()["code"]) == (503, "journal_quorum")
    why = await eventually(lambda: _told_by_readiness(run.gateway), DEADLINE, "readiness reports the reason")
    assert why is not None
    tell(f"strict {strict}: {why}")
    # In strict mode the commit hangs, so readiness cannot read the setting.
    assert strict or "synchronous_standby_names" in why
    late = run.installation.gateway()
    assert late.wait(DEADLINE) == 1
    assert "RELAY_JOURNAL_QUORUM" in late.log_tail()
    run.nodes.start(standbys[0])

    async def accepted() -> bool:
        return (await ask(run.gateway.url, third, ASK_SECONDS)).status == 202

    await eventually(accepted, DEADLINE, "events are accepted with one standby, without a restart")
    run.nodes.start(standbys[1])
    await run.nodes.whole()
    await run.nodes.configure(synchronous_mode_strict=None)


async def _told_by_readiness(gateway: Service) -> str | None:
    with api(gateway) as client:
        answer = client.get("/readyz")
    journal = answer.json()["checks"]["journal"]
    return None if journal == "ok" else journal
