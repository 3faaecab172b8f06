"""Tests for the health, readiness and metrics routes."""

import asyncio
import re
import threading
from dataclasses import replace
from urllib.parse import urlsplit
from uuid import UUID

import pytest

from relay.services import readiness
from relay.store.db.database import Database
from relay.store.db.errors import DiskFull
from relay.store.maintenance.health import DISPATCHER, GATEWAY, HealthStore, LagSample
from relay.store.queue.scans import FIRST_ENDPOINT
from relay.store.replication.commit_settings import FSYNC_OFF, CommitSettings
from tests.gateway.api.harness import DEADLINE, Harness, new_id
from tests.support.quorum import single_node_barrier
from tests.support.runtime import real_runtime


def failing(checks) -> set[str]:
    return {name for name, outcome in checks.items() if outcome != "ok"}


@pytest.mark.own_database
async def test_healthz_needs_no_database(harness: Harness) -> None:
    await harness.database.close()
    reply = await harness.get("/healthz")
    assert (reply.status, reply.json()) == (200, {"status": "ok"})


async def test_ready_with_database_and_dispatcher(harness: Harness) -> None:
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    reply = await harness.get("/readyz")
    assert reply.status == 200
    checks = {"database": "ok", "journal": "ok", "dispatcher": "ok", "queue": "ok"}
    assert reply.json() == {"ready": True, "checks": checks, **TEST_SERVER}


async def test_not_ready_without_dispatcher(harness: Harness) -> None:
    await harness.health.record_heartbeat(new_id(), GATEWAY)
    reply = await harness.get("/readyz")
    assert (reply.status, reply.json()["ready"]) == (503, False)
    assert "relay dispatcher" in reply.json()["checks"]["dispatcher"]


async def test_stale_dispatcher_heartbeat_fails_readiness(harness: Harness) -> None:
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    await harness.sql("update heartbeats set reported_at = now() - interval '31 seconds'")
    reply = await harness.get("/readyz")
    assert reply.status == 503
    assert failing(reply.json()["checks"]) == {"dispatcher"}


async def test_one_live_dispatcher_is_enough(harness: Harness) -> None:
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    await harness.sql("update heartbeats set reported_at = now() - interval '1 hour'")
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    assert (await harness.get("/readyz")).status == 200


async def test_not_ready_while_draining(harness: Harness) -> None:
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    harness.draining.is_on = True
    reply = await harness.get("/readyz")
    assert (reply.status, reply.json()["ready"]) == (503, False)
    assert failing(reply.json()["checks"]) == {"gateway"}


@pytest.mark.own_database
async def test_not_ready_without_database(harness: Harness) -> None:
    await harness.database.close()
    reply = await harness.get("/readyz")
    assert reply.status == 503
    assert failing(reply.json()["checks"]) == {"database", "journal", "dispatcher", "queue"}


@pytest.mark.own_database
async def test_not_ready_with_read_only_database(harness: Harness) -> None:
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    await harness.sql(f"alter database {urlsplit(harness.dsn).path[1:]} set default_transaction_read_only = on")
    async with Harness.start(harness.dsn) as standby:
        reply = await standby.get("/readyz")
    assert reply.status == 503
    assert failing(reply.json()["checks"]) == {"database", "journal"}


async def test_hanging_database_does_not_hang_readiness(harness: Harness) -> None:
    class HangingHealth(HealthStore):
        """A store in which every check returns immediately, except the dispatcher check."""

        async def check_writable(self, _kilobytes):
            return

        async def commit_settings(self):
            return CommitSettings(fsync=True, standby_names="", level="on", epoch=None)

        async def sample_lag(self, _after):
            return LagSample(None, None)

    health = HangingHealth(harness.database)
    checker = readiness.Readiness(
        health=health,
        intake=health,
        barrier=harness.barrier,
        runtime=real_runtime(),
        late_seconds=60.0,
        check_seconds=0.1,
    )
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    async with asyncio.timeout(DEADLINE), harness.database.transaction() as holder:
        await holder.execute("lock table heartbeats in access exclusive mode")
        assert failing(await checker.checks()) == {"dispatcher"}


TEST_SERVER = {"durability": {"confirmed": 1, "of": 1}, "warnings": [FSYNC_OFF]}
INTAKE = "/readyz?for=intake"


async def test_intake_readiness_ignores_dispatcher_and_backlog(harness: Harness) -> None:
    await create_pending_delivery(harness, "-1 hour")
    await harness.sql("delete from heartbeats")
    reply = await harness.get(INTAKE)
    checks = {"database": "ok", "journal": "ok"}
    assert (reply.status, reply.json()) == (
        200,
        {"ready": True, "checks": checks, **TEST_SERVER},
    )
    assert (await harness.get("/readyz")).status == 503


async def test_intake_not_ready_while_draining(harness: Harness) -> None:
    harness.draining.is_on = True
    reply = await harness.get(INTAKE)
    assert (reply.status, reply.json()["ready"]) == (503, False)
    assert set(reply.json()["checks"]) == {"database", "journal", "gateway"}


@pytest.mark.own_database
async def test_intake_not_ready_without_database(harness: Harness) -> None:
    await harness.database.close()
    reply = await harness.get(INTAKE)
    assert (reply.status, failing(reply.json()["checks"])) == (503, {"database", "journal"})


async def test_unknown_readiness_target_is_rejected(harness: Harness) -> None:
    reply = await harness.get("/readyz?for=delivery")
    assert 400 <= reply.status < 500
    assert "intake" in reply.body.decode()


async def test_blocked_dispatcher_check_does_not_delay_intake_check(harness: Harness) -> None:
    """A lock on `heartbeats` blocks the dispatcher check, which then occupies its only connection."""
    checks = await Database.connect(harness.dsn, name="relay-tests checks", size=1)
    async with asyncio.timeout(DEADLINE), harness.database.transaction() as holder:
        checker = readiness.Readiness(
            health=HealthStore(checks),
            intake=harness.health,
            barrier=single_node_barrier(harness.database),
            runtime=real_runtime(),
            late_seconds=60.0,
            check_seconds=DEADLINE,
        )
        await holder.execute("lock table heartbeats in access exclusive mode")
        full_check = asyncio.create_task(checker.checks())
        assert set((await checker.ingest_checks()).values()) == {"ok"}
        assert not full_check.done()
        await holder.execute("rollback; begin")
        await full_check
    await checks.close()


async def create_pending_delivery(harness: Harness, due: str) -> str:
    """Record a dispatcher heartbeat, create a delivery that is due at `now() + due`, and return its endpoint's ID."""
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    endpoint = str((await harness.create())["id"])
    await harness.post_event()
    await harness.sql("update deliveries set due_at = now() + $1::text::interval", due)
    return endpoint


async def test_late_queue_fails_readiness_and_reports_delay(harness: Harness) -> None:
    await create_pending_delivery(harness, "-75 seconds")
    reply = await harness.get("/readyz")
    assert (reply.status, reply.json()["ready"]) == (503, False)
    message = reply.json()["checks"]["queue"]
    assert "RELAY_READY_LATE_SECS" in message
    assert max(map(int, re.findall(r"\d+", message))) >= 75


@pytest.mark.parametrize("due", ["-1 second", "1 hour"])
async def test_queue_is_ready_within_lateness_limit(harness: Harness, due: str) -> None:
    await create_pending_delivery(harness, due)
    assert (await harness.get("/readyz")).json()["checks"]["queue"] == "ok"


async def test_paused_endpoint_is_never_late(harness: Harness) -> None:
    endpoint = await create_pending_delivery(harness, "-1 hour")
    await harness.send("POST", f"/v1/endpoints/{endpoint}/pause")
    assert (await harness.get("/readyz")).json()["checks"]["queue"] == "ok"


@pytest.mark.parametrize(("reopened", "ok"), [("1 second", True), ("75 seconds", False)])
async def test_held_endpoint_is_late_only_after_hold_ends(harness: Harness, reopened: str, ok: bool) -> None:
    await create_pending_delivery(harness, "-1 hour")
    await harness.sql("update endpoint_state set held_until = now() - $1::text::interval", reopened)
    assert ((await harness.get("/readyz")).json()["checks"]["queue"] == "ok") is ok


async def test_claimed_delivery_is_not_late(harness: Harness) -> None:
    await create_pending_delivery(harness, "-1 hour")
    await harness.claim()
    assert (await harness.get("/readyz")).status == 200


class CountingHealth(HealthStore):
    """A store that counts rounds of checks."""

    rounds = 0

    async def sample_lag(self, after: UUID = FIRST_ENDPOINT) -> LagSample:
        self.rounds += 1
        return await super().sample_lag(after)


class Clock:
    """A clock that moves only when it is set."""

    now = 100.0

    def __call__(self) -> float:
        return self.now


@pytest.fixture
def counting(harness: Harness) -> CountingHealth:
    return CountingHealth(harness.database)


@pytest.fixture
def clock() -> Clock:
    return Clock()


@pytest.fixture
def checker(harness: Harness, counting: CountingHealth, clock: Clock) -> readiness.Readiness:
    runtime = replace(real_runtime(), monotonic=clock)
    return readiness.Readiness(
        health=counting,
        intake=counting,
        barrier=single_node_barrier(harness.database),
        runtime=runtime,
        late_seconds=60.0,
        check_seconds=DEADLINE,
    )


async def test_concurrent_checks_share_one_round(checker: readiness.Readiness, counting: CountingHealth) -> None:
    results = await asyncio.gather(*(checker.checks() for _ in range(200)))
    assert counting.rounds == 1
    assert {result["queue"] for result in results} == {"ok"}


async def test_first_heartbeat_is_noticed_before_the_other_checks_expire(
    harness: Harness, checker: readiness.Readiness, counting: CountingHealth, clock: Clock
) -> None:
    assert (await checker.checks())["dispatcher"] != "ok"
    await harness.health.record_heartbeat(new_id(), DISPATCHER)
    clock.now += 2 * readiness.HEARTBEAT_CACHE_SECONDS
    assert (await checker.checks())["dispatcher"] == "ok"
    assert counting.rounds == 1


async def test_result_is_cached_for_a_second(
    checker: readiness.Readiness, counting: CountingHealth, clock: Clock
) -> None:
    await checker.checks()
    clock.now += 0.9 * readiness.MIN_CACHE_SECONDS
    await checker.checks()
    assert counting.rounds == 1
    clock.now += 0.2 * readiness.MIN_CACHE_SECONDS
    await checker.checks()
    assert counting.rounds == 2


async def test_disk_gets_its_full_test_once_a_minute_and_after_a_failure(checker, clock, monkeypatch):
    sizes, free = [], 0

    async def write(_store, kilobytes):
        sizes.append(kilobytes)
        if kilobytes > free:
            raise DiskFull("full")

    monkeypatch.setattr(HealthStore, "check_writable", write)
    passed = []
    for seconds, free in [(0, 5000), (10, 5000), (50, 5000), (10, 0), (10, 500), (10, 5000), (10, 5000)]:  # noqa: B007 - `write` reads it
        clock.now += seconds
        passed.append((await checker.ingest_checks())["database"] == "ok")
    assert sizes == [1000, 100, 1000, 100, 1000, 1000, 100]
    assert passed == [True, True, True, False, False, True, True]


@pytest.mark.parametrize(("duration", "cache_seconds"), [(0.001, 1.0), (0.04, 2.0), (1.5, 5.0)])
async def test_slow_checks_are_cached_longer_up_to_limit(
    checker: readiness.Readiness, counting: CountingHealth, clock: Clock, monkeypatch: pytest.MonkeyPatch,
    duration: float, cache_seconds: float,
) -> None:  # fmt: skip # keeps the parameters apart from the fixtures
    async def slow_writes(_: HealthStore, _kilobytes: int) -> None:
        clock.now += duration

    monkeypatch.setattr(HealthStore, "check_writable", slow_writes)
    await checker.checks()
    clock.now += cache_seconds - 0.01
    await checker.checks()
    assert counting.rounds == 1
    clock.now += 0.02
    await checker.checks()
    assert counting.rounds == 2


async def test_canceled_caller_does_not_cancel_shared_round(harness: Harness, checker: readiness.Readiness) -> None:
    async with asyncio.timeout(DEADLINE), harness.database.transaction() as holder:
        await holder.execute("lock table heartbeats in access exclusive mode")
        first, second = asyncio.create_task(checker.checks()), asyncio.create_task(checker.checks())
        await asyncio.wait([first, second], timeout=0.05)
        first.cancel()
        await asyncio.wait([first])
        await holder.execute("rollback; begin")
        assert "relay dispatcher" in (await second)["dispatcher"]


async def test_metrics_honor_accept_header(harness: Harness) -> None:
    reply = await harness.get("/metrics", ("Accept", "application/openmetrics-text"))
    assert (reply.status, reply.body) == (200, b"relay_up 1\n")
    assert reply.headers["content-type"] == "text/plain; asked='application/openmetrics-text'"
    assert (await harness.get("/metrics")).headers["content-type"] == "text/plain; asked=''"


async def test_metrics_are_rendered_off_the_event_loop(harness: Harness) -> None:
    threads: list[threading.Thread] = []

    def exposition(_: str) -> tuple[str, bytes]:
        threads.append(threading.current_thread())
        return "text/plain", b""

    harness.api.state.exposition = exposition
    assert (await harness.get("/metrics")).status == 200
    assert threads != [threading.current_thread()]


async def test_lateness_scan_continues_across_rounds(
    checker: readiness.Readiness, counting: CountingHealth, clock: Clock
) -> None:
    """Each round scans one of three endpoint queues. The second counts as late until a full pass finds it on time."""
    lateness = {UUID(int=1): None, UUID(int=2): 75.0, UUID(int=3): None}

    async def scan_one_queue(after):
        queue = min((each for each in lateness if each > after), default=None)
        return LagSample(lateness.get(queue), queue)

    counting.sample_lag = scan_one_queue

    async def results(number: int) -> list[bool]:
        seen = []
        for _ in range(number):
            clock.now += 2 * readiness.MAX_CACHE_SECONDS
            seen.append((await checker.checks())["queue"] == "ok")
        return seen

    # A pass takes four rounds, because the fourth discovers that there are no more queues.
    assert await results(4) == [True, False, False, False]
    lateness[UUID(int=2)] = None
    assert await results(4) == [False, False, False, False]
    assert await results(4) == [True, True, True, True]
