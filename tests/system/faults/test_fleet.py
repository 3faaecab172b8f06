"""Relay's guarantees hold for four dispatchers and two gateways on one database, while processes come and go.

The tests check the requests at the receiver, the leases in the recorded attempts, and each process's metrics.
"""

import asyncio
import os
import random
import signal
from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from itertools import pairwise

import pytest

from relay.extras.testkit.arrivals import Arrival
from tests.support.database import Server
from tests.support.delivery_assertions import assert_all_delivered
from tests.support.installation import (
    SHORT_LEASE,
    Installation,
    Service,
    WaitTimeout,
    add_endpoint,
    api,
    eventually,
    kill,
    metrics,
)
from tests.support.producer import Producer, numbered_events
from tests.support.servers.receiver import Receiver
from tests.system.conftest import fresh_database, managed

pytestmark = pytest.mark.slow

DISPATCHERS, GATEWAYS = 4, 2
DEADLINE = 90.0

LEASE_SECONDS = float(SHORT_LEASE["lease_secs"])
RESPONSE_DELAY_SECONDS = 0.3

SEED = int(os.environ.get("RELAY_FLEET_SEED", "11"))
ROUNDS = int(os.environ.get("RELAY_FLEET_ROUNDS", "6"))
EVENTS_PER_ROUND, EVENTS_BEFORE_FAULT = 80, 20
"""`make fleet` runs more rounds, with a different seed each time."""

ROUNDING = 0.001
"""Tolerance in seconds. Attempt durations are 4-byte floats, and an expired lease is recorded a microsecond before its
claim.
"""


@dataclass(frozen=True, slots=True)
class Fleet:
    """The gateways and dispatchers of one installation."""

    installation: Installation
    gateways: Sequence[Service]
    dispatchers: Sequence[Service]

    @property
    def services(self) -> Sequence[Service]:
        return [*self.gateways, *self.dispatchers]

    async def wait_until_up(self) -> None:
        """Wait until every service has started."""
        await asyncio.to_thread(lambda: [service.started for service in self.services])

    def producer(self) -> Producer:
        """Return a producer that fails over between the gateways."""
        return Producer([gateway.url for gateway in self.gateways])

    async def all_delivered(self, number: int) -> None:
        """Wait until at least this many receipts have closed as delivered. Raises `WaitTimeout`."""

        async def reached() -> bool:
            return await self.delivered() >= number

        await eventually(reached, DEADLINE, f"{number} receipts closed as delivered")

    async def delivered(self) -> int:
        """Return the number of receipts that closed as delivered."""
        return int(await self.installation.value("select count(*) from receipts where outcome = 'delivered'"))


@pytest.fixture(scope="module")
def fleet(
    database_server: Server,
    template_database: str,
    transport: Mapping[str, str],
    tmp_path_factory: pytest.TempPathFactory,
    request: pytest.FixtureRequest,
) -> Iterator[Fleet]:
    """A running fleet that the module's tests share. Each test must leave every service running."""
    with fresh_database(database_server, template_database) as dsn:
        settings = {f"RELAY_{name.upper()}": value for name, value in SHORT_LEASE.items()}
        # A one-second delay at the receiver opens the circuit breaker, so keep its cooldown short.
        settings |= {"RELAY_BREAKER_COOLDOWN_SECS": "0.5", "RELAY_BREAKER_MAX_COOLDOWN_SECS": "1"}
        installation = Installation(tmp_path_factory.mktemp("fleet"), dsn, {**settings, **transport})
        for running in managed(installation, request):
            gateways = [running.gateway() for _ in range(GATEWAYS)]
            yield Fleet(running, gateways, [running.dispatcher() for _ in range(DISPATCHERS)])


COUNTERS = {
    "accepted": "journal_commit_seconds_count",
    "acked": "relay_delivery_seconds_count",
    "success": 'relay_delivery_attempts_total{outcome="success"}',
    "permanent": 'relay_delivery_attempts_total{outcome="permanent"}',
    "closed": 'receipts_closed_total{outcome="delivered"}',
    "dead": 'dlq_inflow_total{consumer="no-such-page",reason="permanent_failure"}',
    "reaped": "relay_leases_reaped_total",
    "lost": "relay_leases_lost_total",
}


async def read_counters(fleet: Fleet) -> dict[str, float]:
    """Return each counter's sum over all processes."""
    samples = await asyncio.to_thread(lambda: [metrics(service) for service in fleet.services])
    return {key: sum(each.get(name, 0.0) for each in samples) for key, name in COUNTERS.items()}


async def test_counters_add_up_across_processes(fleet: Fleet, receiver: Receiver) -> None:
    await fleet.wait_until_up()
    add_endpoint(fleet.gateways[0], receiver.url(), event_types=["counted.*"])
    add_endpoint(fleet.gateways[1], receiver.url("/status/404"), event_types=["counted.no"], name="no-such-page")
    before = await read_counters(fleet)
    await fleet.producer().post(numbered_events(60, prefix="yes", event_type="counted.yes"), DEADLINE)
    await fleet.producer().post(numbered_events(20, prefix="no", event_type="counted.no"), DEADLINE)
    happened = {"accepted": 80, "acked": 80, "success": 80, "permanent": 20, "closed": 60, "dead": 20}
    expected = {key: count + happened.get(key, 0) for key, count in before.items()}

    async def matches() -> bool:
        return await read_counters(fleet) == expected

    try:
        await eventually(matches, DEADLINE, "the counters add up")
    except WaitTimeout:
        assert await read_counters(fleet) == expected
        raise


WAITING = 'relay_queue_depth{status="pending"}'


async def test_one_dispatcher_reports_queue_depth_and_fails_over(fleet: Fleet, receiver: Receiver) -> None:
    await fleet.wait_until_up()
    waiting, gateway, before = 30, fleet.gateways[0], await fleet.delivered()
    endpoint = add_endpoint(gateway, receiver.url(), event_types=["waiting.here"])
    with api(gateway) as client:
        assert client.post(f"/v1/endpoints/{endpoint['id']}/pause").status_code == 200
    await fleet.producer().post(numbered_events(waiting, prefix="waiting", event_type="waiting.here"), DEADLINE)

    async def reporter(*others: Service) -> Service | None:
        """Return the service that reports the full backlog, if any."""
        depths = await asyncio.to_thread(lambda: [(service, metrics(service)[WAITING]) for service in others])
        # The depth may be stale, from partway through the posts or from the previous test.
        assert sum(depth > 0 for _, depth in depths) <= 1, "more than one dispatcher reports the queue depth"
        return next((service for service, depth in depths if depth == waiting), None)

    first = await eventually(lambda: reporter(*fleet.dispatchers), DEADLINE, "a dispatcher reports the backlog")
    assert first is not None
    first.kill()
    others = [service for service in fleet.dispatchers if service is not first]
    second = await eventually(lambda: reporter(*others), DEADLINE, "another dispatcher reports the backlog")
    first.start()
    await fleet.wait_until_up()
    assert await reporter(*fleet.dispatchers) is second, "the restarted dispatcher took over reporting"
    with api(gateway) as client:
        assert client.post(f"/v1/endpoints/{endpoint['id']}/resume").status_code == 200
    await receiver.wait_for_async(waiting, DEADLINE)
    await fleet.all_delivered(before + waiting)


@dataclass(slots=True)
class FaultInjector:
    """Injects seeded random faults. At most one service is frozen at a time."""

    fleet: Fleet
    rng: random.Random
    frozen: Service | None = None
    log: list[str] = field(default_factory=list)

    async def inject(self) -> None:
        """Apply a random fault to a random service, and restart the service if it exited."""
        faults = [self._terminate, self._kill, self._kill_worker]
        if self.frozen is None:
            faults.append(self._freeze)
        fault = self.rng.choice(faults)
        service = self.rng.choice([each for each in self.fleet.services if each is not self.frozen])
        self.log.append(f"{fault.__name__.strip('_')} {service}")
        await asyncio.to_thread(lambda: service.started)
        await fault(service)

    async def resume(self) -> None:
        """Resume the frozen service, and wait until every service is running."""
        if self.frozen is not None:
            for pid in self.frozen.workers().values():
                kill(pid, signal.SIGCONT)
            self.frozen = None
        await self.fleet.wait_until_up()

    async def _terminate(self, service: Service) -> None:
        assert await asyncio.to_thread(service.stop) == 0, service.log_tail()
        service.start()

    async def _kill(self, service: Service) -> None:
        service.kill()
        service.start()

    async def _kill_worker(self, service: Service) -> None:
        for pid in service.workers().values():
            kill(pid, signal.SIGKILL)

    async def _freeze(self, service: Service) -> None:
        for pid in service.workers().values():
            kill(pid, signal.SIGSTOP)
        self.frozen = service


async def test_random_process_faults_lose_nothing_and_never_overlap_leases(fleet: Fleet, receiver: Receiver) -> None:
    """A frozen dispatcher stays frozen until its leases expire, and then resumes its stale work."""
    await fleet.wait_until_up()
    injector, producer, before = FaultInjector(fleet, random.Random(SEED)), fleet.producer(), await fleet.delivered()
    events = numbered_events(ROUNDS * EVENTS_PER_ROUND, prefix=f"struck-{SEED}", event_type="struck.twice")
    for name in ("left", "right"):
        url = receiver.url(f"/slow/{name}?ms={RESPONSE_DELAY_SECONDS * 1000:.0f}")
        add_endpoint(fleet.gateways[0], url, event_types=["struck.twice"])
    await fleet.installation.mark_endpoints_responsive()
    for start in range(0, len(events), EVENTS_PER_ROUND):
        posting = asyncio.create_task(producer.post(events[start : start + EVENTS_PER_ROUND], DEADLINE))
        await producer.wait_for_accepted(start + EVENTS_BEFORE_FAULT, DEADLINE)
        await injector.inject()
        if injector.frozen in fleet.gateways:  # The other gateway accepts all but the in-progress requests.
            await producer.wait_for_accepted(start + EVENTS_PER_ROUND - producer.connections, DEADLINE)
            await injector.resume()
        await posting
    await fleet.all_delivered(before + len(events))
    await injector.resume()
    print(f"seed {SEED}: {', '.join(injector.log)}")  # noqa: T201 - informational

    assert len(producer.accepted) == len(events)
    arrivals = receiver.received()
    assert_all_delivered(arrivals, producer.accepted, events)
    print(f"{len(arrivals) - 2 * len(events)} of {len(arrivals)} arrivals are duplicates")  # noqa: T201 - informational
    assert_no_concurrent_duplicates(arrivals)
    await assert_no_lease_held_twice(fleet.installation)


def assert_no_concurrent_duplicates(arrivals: Sequence[Arrival]) -> None:
    """Assert that each duplicate arrived after the response to the previous request was sent."""
    arrival_times = defaultdict(list)
    for arrival in arrivals:
        arrival_times[arrival.delivery_id].append(arrival.at)
    gaps = [b - a for times in arrival_times.values() for a, b in pairwise(times)]
    assert min(gaps, default=1.0) > RESPONSE_DELAY_SECONDS


async def assert_no_lease_held_twice(installation: Installation) -> None:
    """Assert that each counted claim has one attempt record, and that a delivery's leases never overlap.

    A lease lasts until its attempt ends or it expires. Late records are excluded, because their lease already has a
    record.
    """
    uncounted = await installation.value(
        "select count(*) from deliveries d where attempts <> (select count(*) from all_attempts a"
        " where a.delivery_id = d.id and not a.late and a.outcome_class <> 'deferred')"
    )
    assert uncounted == 0
    held = await installation.fetch(
        "select delivery_id, attempt, lease_token, at - coalesce(wait_ms, 0) * interval '1 millisecond' as since,"
        " at + case when error_class = 'lease_expired' then $1 else coalesce(total_ms, 0) / 1000 end"
        "      * interval '1 second' as until"
        " from all_attempts where not late and outcome_class <> 'deferred' order by delivery_id, attempt",
        LEASE_SECONDS - ROUNDING,
    )
    again = [(a, b) for a, b in pairwise(held) if a["delivery_id"] == b["delivery_id"]]
    assert [pair for pair in again if pair[1]["since"] < pair[0]["until"]] == []
    assert all(a["lease_token"] != b["lease_token"] for a, b in again)
