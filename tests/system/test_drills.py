"""One drill per failure mode: the right alert fires, nothing else pages, and no event is lost.

`tests/support/drill.py` and the table in `docs/operations.md` list the failure modes. Each drill breaks a real Relay
under a real Prometheus, waits for the alert, and repairs the failure. It then waits until every accepted event is
acknowledged and the alert has resolved.
"""

import asyncio
import time
from collections.abc import AsyncIterator, Callable, Iterator
from contextlib import asynccontextmanager
from pathlib import Path

import pytest

from tests.docs.tree import ROOT
from tests.support.delivery_assertions import assert_all_delivered
from tests.support.drill import DEADLINE, FAILURE_MODES, Drill, running_drill
from tests.support.installation import Installation, add_endpoint, eventually
from tests.support.servers.cluster import Cluster
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.manual_receiver import HeldRequest, ManualReceiver
from tests.support.servers.prometheus_programs import PrometheusPrograms
from tests.support.servers.receiver import Receiver
from tests.support.small_disk import SmallDisk, server_on, small_disk
from tests.system.conftest import managed

pytestmark = pytest.mark.slow

EVENTS = 30
CUT_SECONDS = 10.0

CLOCK_SHIM = ROOT / "tests" / "support" / "jumping"
SHORT_COOLDOWN = {"breaker_cooldown_secs": "0.5", "breaker_max_cooldown_secs": "1"}


@asynccontextmanager
async def responding(
    receiver: ManualReceiver, acked: set[str], respond: Callable[[HeldRequest], bool]
) -> AsyncIterator[None]:
    """Respond to every request inside the block. Add a delivery id to `acked` when the callback returns True."""

    async def serve() -> None:
        while True:
            request = await receiver.next_request(10 * DEADLINE)
            if respond(request):
                acked.add(request.delivery_id)

    task = asyncio.create_task(serve())
    try:
        yield
    finally:
        task.cancel()


def respond_ok(request: HeldRequest) -> bool:
    request.respond(200)
    return True


def respond_429(request: HeldRequest) -> bool:
    request.respond(429, retry_after=1)
    return False


async def queue_is_not_late(drill: Drill) -> bool:
    """Return whether the gateway passes all readiness checks, which an endpoint's failure must not affect."""
    return await drill.readiness() == (200, dict.fromkeys(("database", "journal", "dispatcher", "queue"), "ok"))


async def test_slow_endpoint(programs: PrometheusPrograms, long_timeouts: Installation) -> None:
    acked: set[str] = set()
    async with (
        ManualReceiver() as receiver,
        running_drill(FAILURE_MODES["slow_endpoint"], programs, long_timeouts) as drill,
    ):
        add_endpoint(drill.gateway, receiver.url, name="crm", max_in_flight=2)
        await long_timeouts.mark_endpoints_responsive()
        await drill.post(EVENTS)
        await drill.wait_for_alert()
        assert await queue_is_not_late(drill), "an endpoint at its concurrency limit must not make the queue late"
        async with responding(receiver, acked, respond_ok):
            await drill.assert_recovered()
        assert acked == drill.accepted_delivery_ids()


async def test_dead_endpoint(programs: PrometheusPrograms, installation: Installation) -> None:
    acked: set[str] = set()
    async with (
        ManualReceiver() as receiver,
        running_drill(FAILURE_MODES["dead_endpoint"], programs, installation, **SHORT_COOLDOWN) as drill,
    ):
        add_endpoint(drill.gateway, receiver.url, name="crm")
        async with responding(receiver, acked, respond_ok):
            await drill.post(1)
            await installation.wait_until_delivered(1, DEADLINE)
            await receiver.stop()
            await drill.post(EVENTS)
            assert (await drill.wait_for_alert()).labels["consumer"] == "crm"
            assert await queue_is_not_late(drill), "an open circuit breaker must not make the queue late"
            await receiver.start()
            await drill.assert_recovered()
        assert acked == drill.accepted_delivery_ids()


async def test_endpoint_that_limits_us(programs: PrometheusPrograms, installation: Installation) -> None:
    acked: set[str] = set()
    async with (
        ManualReceiver() as receiver,
        running_drill(FAILURE_MODES["endpoint_that_limits_us"], programs, installation) as drill,
    ):
        add_endpoint(drill.gateway, receiver.url, name="crm")
        async with responding(receiver, acked, respond_429):
            await drill.post(EVENTS)
            await drill.wait_for_alert()
            assert await queue_is_not_late(drill), "Retry-After must not make the queue late"
        async with responding(receiver, acked, respond_ok):
            await drill.assert_recovered()
        assert acked == drill.accepted_delivery_ids()


async def test_database_cut_for_ten_seconds(
    programs: PrometheusPrograms, installation: Installation, receiver: Receiver
) -> None:
    assert installation.dsn is not None
    async with FaultyProxy(installation.dsn) as proxy:
        installation.environment["DATABASE_URL"] = proxy.dsn
        async with running_drill(FAILURE_MODES["database_cut_for_ten_seconds"], programs, installation) as drill:
            await asyncio.to_thread(add_endpoint, drill.gateway, receiver.url("/slow?ms=20"), max_in_flight=4)
            await drill.post(EVENTS)
            proxy.go_down()
            down_until = time.monotonic() + CUT_SECONDS
            posting = asyncio.create_task(drill.post(EVENTS))
            await drill.wait_for_alert()

            async def is_long_enough() -> bool:
                status, checks = await drill.readiness()
                assert (status, checks["database"] != "ok") == (503, True)
                return time.monotonic() > down_until

            await eventually(is_long_enough, DEADLINE, f"the outage has lasted {CUT_SECONDS:g} s")
            assert drill.producer.rejections[503] > 0, "senders got no 503"
            proxy.come_up()
            await posting
            await drill.assert_recovered()
            assert_all_delivered(receiver.received(), drill.producer.accepted, drill.events)


async def test_dead_dispatchers(programs: PrometheusPrograms, installation: Installation, receiver: Receiver) -> None:
    async with running_drill(FAILURE_MODES["dead_dispatchers"], programs, installation, workers="2") as drill:
        add_endpoint(drill.gateway, receiver.url("/slow?ms=200"), max_in_flight=4)
        await drill.post(EVENTS)
        await receiver.wait_for_async(1, DEADLINE)
        drill.dispatcher.kill()
        await drill.post(EVENTS)
        await drill.wait_for_alert()
        assert len(drill.producer.accepted) == 2 * EVENTS, "the gateway must accept events without a dispatcher"
        drill.dispatcher.start()
        await drill.assert_recovered()
        assert_all_delivered(receiver.received(), drill.producer.accepted, drill.events)


async def test_quorum_gone(
    programs: PrometheusPrograms, cluster_installation: Installation, cluster: Cluster, receiver: Receiver
) -> None:
    async with running_drill(FAILURE_MODES["quorum_gone"], programs, cluster_installation) as drill:
        add_endpoint(drill.gateway, receiver.url())
        await drill.post(EVENTS)
        cluster.freeze()
        posting = asyncio.create_task(drill.post(EVENTS))
        await drill.wait_for_alert()
        status, checks = await drill.readiness()
        assert (status, checks["database"]) == (503, "ok")
        assert checks["journal"] != "ok"
        cluster.thaw()
        await posting
        await drill.assert_recovered()
        assert_all_delivered(receiver.received(), drill.producer.accepted, drill.events)


@pytest.fixture
def clock(installation: Installation) -> Path:
    """A file with the wall clock offset of the installation's processes, in seconds."""
    offset = installation.directory / "offset"
    set_clock_offset(offset, 0)
    installation.environment |= {"PYTHONPATH": str(CLOCK_SHIM), "CLOCK_OFFSET_FILE": str(offset)}
    return offset


def set_clock_offset(clock: Path, seconds: int) -> None:
    """Change the clock offset atomically."""
    new = clock.with_suffix(".new")
    new.write_text(str(seconds))
    new.replace(clock)


@pytest.mark.parametrize("seconds", [3600, -3600])
async def test_clock_jump(programs: PrometheusPrograms, installation: Installation, clock: Path, seconds: int) -> None:
    """The gateway's and dispatcher's clocks jump with deliveries in flight. The database's clock does not."""
    acked: set[str] = set()
    async with (
        ManualReceiver() as receiver,
        running_drill(FAILURE_MODES["clock_jump"], programs, installation) as drill,
    ):
        add_endpoint(drill.gateway, receiver.url, name="crm")
        await drill.post(EVENTS)
        set_clock_offset(clock, seconds)
        await drill.post(EVENTS)
        await drill.wait_for_alert()
        for job in ("relay-gateway", "relay-dispatcher"):
            expression = f'ALERTS{{alertname="{drill.mode.alert}", alertstate="firing", job="{job}"}}'
            await drill.prometheus.until(expression, DEADLINE)
        async with responding(receiver, acked, respond_ok):
            set_clock_offset(clock, 0)
            await drill.assert_recovered()
        assert acked == drill.accepted_delivery_ids()


@pytest.fixture
def disk() -> Iterator[SmallDisk]:
    with small_disk() as mounted:
        yield mounted


@pytest.fixture
def on_small_disk(disk: SmallDisk, tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Installation]:
    """An installation whose database is on the small disk."""
    with server_on(disk) as server:
        yield from managed(Installation(tmp_path, server.dsn), request)


async def test_full_disk(
    programs: PrometheusPrograms, on_small_disk: Installation, disk: SmallDisk, receiver: Receiver
) -> None:
    assert on_small_disk.run("migrate").returncode == 0
    async with running_drill(FAILURE_MODES["full_disk"], programs, on_small_disk) as drill:
        add_endpoint(drill.gateway, receiver.url())
        await drill.post(EVENTS)
        disk.fill()
        posting = asyncio.create_task(drill.post(EVENTS, kilobytes=100))
        await drill.wait_for_alert()
        status, checks = await drill.readiness()
        assert (status, "disk" in checks["database"]) == (503, True)
        disk.empty()
        await posting
        await drill.assert_recovered()
        assert_all_delivered(receiver.received(), drill.producer.accepted, drill.events)
