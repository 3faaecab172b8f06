"""Workers that share a port expose one aggregated set of metrics, even while they are being killed."""

import asyncio
import signal
from collections import Counter
from itertools import pairwise

import pytest

from relay.domain.telemetry.events import Process
from relay.observability.metrics.definitions import exported_by
from relay.observability.metrics.model import MetricType
from tests.support.installation import Installation, Service, add_endpoint, eventually, kill, metrics
from tests.support.producer import Producer, numbered_events
from tests.support.servers.manual_receiver import ManualReceiver

pytestmark = pytest.mark.slow

EVENTS = 1_000
SCRAPES = 50
WORKERS = 4
ROUNDS = 2
DEADLINE = 90.0
IN_FLIGHT = 7
COUNTER_SUFFIXES = ("_total", "_count", "_sum", "_bucket")


def counters(service: Service) -> dict[str, float]:
    """Scrape over a new connection, which any worker may accept, and return the monotonic series."""
    return {
        name: value for name, value in metrics(service).items() if name.partition("{")[0].endswith(COUNTER_SUFFIXES)
    }


def decreased(scrapes: list[dict[str, float]]) -> Counter[str]:
    """Count the series that decreased or disappeared between consecutive scrapes."""
    return Counter(
        name for before, after in pairwise(scrapes) for name, value in before.items() if after.get(name, -1.0) < value
    )


def metrics_files(installation: Installation, role: str) -> list[str]:
    """Return the names of the metrics files of a role's workers."""
    (directory,) = installation.directory.glob(f"relay-{role}-*")
    return sorted(path.name for path in directory.iterdir())


async def test_all_series_start_at_zero(installation: Installation) -> None:
    gateway, dispatcher = installation.gateway(workers="2"), installation.dispatcher(workers="2")
    for process, service in ((Process.GATEWAY, gateway), (Process.DISPATCHER, dispatcher)):
        samples = await asyncio.to_thread(metrics, service)
        assert [name for name, value in counters(service).items() if value] == []
        for metric in exported_by(process):
            first = [label.values[0] if label.values else "other" for label in metric.labels]
            labels = ",".join(f'{label.name}="{value}"' for label, value in zip(metric.labels, first, strict=True))
            part = "_count" if metric.kind is MetricType.HISTOGRAM else ""
            assert metric.name + part + (f"{{{labels}}}" if labels else "") in samples


async def test_every_scrape_includes_all_workers(installation: Installation) -> None:
    gateway = installation.gateway(workers=str(WORKERS))
    producer = Producer([gateway.url])
    posting = asyncio.create_task(producer.post(numbered_events(EVENTS), DEADLINE))
    scrapes = [await asyncio.to_thread(counters, gateway) for _ in range(SCRAPES)]
    await posting
    scrapes += [await asyncio.to_thread(counters, gateway) for _ in range(SCRAPES)]

    assert decreased(scrapes) == Counter()
    assert {scrape["journal_commit_seconds_count"] for scrape in scrapes[SCRAPES:]} == {EVENTS}
    assert {scrape['dlq_inflow_total{consumer="",reason="no_route"}'] for scrape in scrapes[SCRAPES:]} == {EVENTS}


async def test_counters_never_decrease_when_workers_are_killed(installation: Installation) -> None:
    gateway = installation.gateway(workers=str(WORKERS))
    producer = Producer([gateway.url])
    posting = asyncio.create_task(producer.post(numbered_events(EVENTS), DEADLINE))
    scrapes = [await asyncio.to_thread(counters, gateway)]
    before = metrics_files(installation, "gateway")
    for _ in range(ROUNDS):
        for slot, killed in gateway.workers().items():
            kill(killed, signal.SIGKILL)
            scrapes.append(await asyncio.to_thread(counters, gateway))

            async def is_replaced(slot: int = slot, killed: int = killed) -> bool:
                return gateway.workers().get(slot, killed) != killed

            await eventually(is_replaced, DEADLINE, "the worker is replaced")
            scrapes += [await asyncio.to_thread(counters, gateway) for _ in range(SCRAPES // WORKERS // ROUNDS)]
    await posting
    scrapes.append(await asyncio.to_thread(counters, gateway))

    assert len(scrapes) >= SCRAPES
    assert decreased(scrapes) == Counter()
    assert len(producer.accepted) == EVENTS
    assert metrics_files(installation, "gateway") == before
    assert scrapes[-1]["relay_workers_lost_total"] == ROUNDS * WORKERS


async def test_in_flight_gauge_drops_when_workers_are_killed(long_timeouts: Installation) -> None:
    """The gauge drops immediately, although the leases have not expired yet."""
    gateway, dispatcher = long_timeouts.gateway(), long_timeouts.dispatcher(workers="2", lease_secs="600")

    async def has_in_flight(count: float) -> bool:
        return (await asyncio.to_thread(metrics, dispatcher))["relay_in_flight"] == count

    async with ManualReceiver() as receiver:
        add_endpoint(gateway, receiver.url, max_in_flight=IN_FLIGHT)
        await long_timeouts.mark_endpoints_responsive()
        await Producer([gateway.url]).post(numbered_events(IN_FLIGHT), DEADLINE)
        await eventually(lambda: has_in_flight(IN_FLIGHT), DEADLINE, f"{IN_FLIGHT} deliveries are in flight")
        for killed in dispatcher.workers().values():
            kill(killed, signal.SIGKILL)
        await eventually(lambda: has_in_flight(0), DEADLINE, "no delivery is in flight")
        assert await long_timeouts.value("select count(*) from deliveries where status = 'in_flight'") == IN_FLIGHT
