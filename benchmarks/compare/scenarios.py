"""The scenarios. Each one gets a new deployment, posts 500-byte events for one endpoint, and returns its figures."""

from __future__ import annotations

import asyncio
import contextlib
import math
import random
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterable, Mapping, Sequence

from benchmarks.compare.deployment import Deployment
from benchmarks.compare.load import Accepted, Load
from benchmarks.compare.payloads import order_event
from relay.tools.loadtest.installation import MAX_IN_FLIGHT, sink_url
from relay.tools.loadtest.measurement.cpu import tree
from relay.tools.loadtest.processes import ChildProcess, child_process
from relay.tools.loadtest.sink import read_arrivals

PAYLOAD_BYTES = 500
LIGHT_RATE = 200
WARM_UP_SECONDS = 1.0
BACKLOG_PER_SECOND = 4_000
"""The number of events in the backlog for each second of `--seconds`."""
SETTLE_SECONDS = 0.5
"""The time that Relay gets to record the last outcomes. Its CPU time and writes during that time are counted."""
STALL_SECONDS = 30.0
MAX_ARRIVALS = 2_000_000

Figures = dict[str, float]


class Traffic:
    """The events for one endpoint, and their arrivals at the sink. Create it with `subscribe`."""

    def __init__(self, relay: Deployment, sink: ChildProcess) -> None:
        self._relay = relay
        self._sink = sink
        self._rng = random.Random(0)
        self.accepted: list[Accepted] = []
        self.arrived_at: dict[str, float] = {}
        """Each delivery's first arrival. It is filled when the `subscribe` block ends."""

    async def at_rate(self, rate: float, seconds: float) -> list[Accepted]:
        events = await self._load().open_loop(index / rate for index in range(math.ceil(rate * seconds)))
        self.accepted += events
        return events

    async def at_full_load(self, **limits: float) -> list[Accepted]:
        events = await self._load().closed_loop(**limits)
        self.accepted += events
        return events

    async def settle(self) -> None:
        await wait_for_arrivals(self._sink, len(self.accepted))

    def latencies(self, events: Sequence[Accepted]) -> Figures:
        return {
            **percentiles("post to arrival", (self.arrived_at[each.delivery] - each.posted_at for each in events)),
            **percentiles("time to 202", (each.accepted_at - each.posted_at for each in events)),
        }

    def _load(self) -> Load:
        return Load(self._relay.url, lambda: self._relay.event_request(order_event(self._rng, PAYLOAD_BYTES)))


@contextlib.asynccontextmanager
async def subscribe(relay: Deployment) -> AsyncIterator[Traffic]:
    """Start a sink and create its endpoint. After the block, raise `RuntimeError` if an accepted event is missing."""
    log = relay.env.directory / "arrivals"
    with child_process("relay.tools.loadtest.sink", "--record", str(log), "--capacity", str(MAX_ARRIVALS)) as sink:
        await relay.authenticate()
        limits = {"rate_per_second": 100_000, "burst": 100_000, "max_in_flight": MAX_IN_FLIGHT}
        await relay.create("/v1/endpoints", {"url": sink_url(sink), **limits})
        traffic = Traffic(relay, sink)
        yield traffic
    traffic.arrived_at = first_arrivals(traffic.accepted, read_arrivals(log))


async def wait_for_arrivals(sink: ChildProcess, expected: int, *, counter: str = "requests") -> None:
    """Wait until the sink's counter reaches `expected` or stops rising, and then for `SETTLE_SECONDS`."""
    received, deadline = -1, math.inf
    while received < expected and time.monotonic() < deadline:
        if (count := sink.request_counts()[counter]) > received:
            received, deadline = count, time.monotonic() + STALL_SECONDS
        await asyncio.sleep(0.05)
    await asyncio.sleep(SETTLE_SECONDS)


def first_arrivals(accepted: Sequence[Accepted], arrivals: Iterable[tuple[str, float]]) -> dict[str, float]:
    """Return the time of each delivery's first arrival. Raise `RuntimeError` if an accepted event has none."""
    first = dict(reversed(list(arrivals)))
    if lost := sum(event.delivery not in first for event in accepted):
        raise RuntimeError(f"{lost:,} of {len(accepted):,} accepted events did not arrive")
    return first


def percentiles(name: str, seconds: Iterable[float]) -> Figures:
    ordered = sorted(seconds)
    return {f"{name} p{rank}, ms": 1000 * ordered[math.ceil(len(ordered) * rank / 100) - 1] for rank in (50, 99)}


def growth(before: Mapping[str, float], after: Mapping[str, float], scale: float) -> dict[str, float]:
    """Return each value's increase, multiplied by `scale`."""
    return {name: (value - before.get(name, 0.0)) * scale for name, value in after.items()}


def with_total(name: str, unit: str, parts: Mapping[str, float]) -> Figures:
    return {f"{name}, {unit}": sum(parts.values()), **{f"{name}: {part}, {unit}": each for part, each in parts.items()}}


def _memory(relay: Deployment, when: str) -> Figures:
    standalone = {f"standalone PSS {when}, MiB": relay.standalone_memory_mib()}
    return standalone | with_total(f"PSS {when}", "MiB", relay.memory_mib())


async def _costs(
    relay: Deployment, traffic: Traffic, post: Callable[[float], Awaitable[list[Accepted]]], seconds: float
) -> tuple[list[Accepted], Figures]:
    """Warm up, post events for `seconds`, and return them with the resources that they used."""
    await post(WARM_UP_SECONDS)
    await traffic.settle()
    storage, cpu = await relay.storage_bytes(), relay.cpu_seconds()
    events = await post(seconds)
    await traffic.settle()
    figures = with_total("CPU per event", "µs", growth(cpu, relay.cpu_seconds(), 1e6 / len(events)))
    figures |= {"events": len(events)} | _memory(relay, "after the load")
    written = growth(storage, await relay.storage_bytes(), 1 / len(events))
    await relay.sql.execute("vacuum")
    vacuumed = growth(storage, await relay.storage_bytes(), 1 / len(events))
    for name in written:
        figures[f"{name} per event, bytes"] = written[name]
        figures[f"{name} per event after VACUUM, bytes"] = vacuumed[name]
    return events, figures


async def light(relay: Deployment, seconds: float) -> Figures:
    """200 events per second."""
    await relay.start()
    async with subscribe(relay) as traffic:
        events, costs = await _costs(relay, traffic, lambda span: traffic.at_rate(LIGHT_RATE, span), seconds)
    return traffic.latencies(events) | costs


async def full(relay: Deployment, seconds: float) -> Figures:
    """Full load: 64 connections in a closed loop."""
    await relay.start()
    async with subscribe(relay) as traffic:
        events, costs = await _costs(relay, traffic, lambda span: traffic.at_full_load(seconds=span), seconds)
    elapsed = max(traffic.arrived_at.values()) - min(event.posted_at for event in events)
    return {"delivered per second": len(events) / elapsed} | costs


async def drain(relay: Deployment, seconds: float) -> Figures:
    """A backlog that was posted while no dispatcher ran."""
    await relay.start_gateway("/healthz")
    async with subscribe(relay) as traffic:
        events = await traffic.at_full_load(events=BACKLOG_PER_SECOND * seconds)
        relay.start_dispatcher()
        await traffic.settle()
    times = traffic.arrived_at.values()
    return {"delivered per second": len(events) / (max(times) - min(times))}


async def start(relay: Deployment, seconds: float) -> Figures:  # noqa: ARG001 - all scenarios have one signature
    """From launching both services until /readyz returns 200."""
    launched = time.monotonic()
    await relay.start()
    elapsed = time.monotonic() - launched
    await asyncio.sleep(WARM_UP_SECONDS)  # One dispatcher worker is enough for readiness, so the other may lag.
    return {"start to ready, s": elapsed} | _memory(relay, "when ready")


async def idle(relay: Deployment, seconds: float) -> Figures:
    """No traffic, after a second of light load."""

    def sample() -> dict[str, dict[str, float]]:
        services = {name: tree(service.pid) for name, service in relay.services.items()}
        return {name: {str(each.pid): each.cpu_seconds for each in members} for name, members in services.items()}

    await relay.start()
    async with subscribe(relay) as traffic:
        await traffic.at_rate(LIGHT_RATE, WARM_UP_SECONDS)
        await traffic.settle()
        await asyncio.sleep(WARM_UP_SECONDS)
        before, postgres = sample(), relay.env.postgres_seconds()
        await asyncio.sleep(seconds)
        figures = {"PostgreSQL, % of a core": (relay.env.postgres_seconds() - postgres) * 100 / seconds}
        for name, after in sample().items():
            shares = growth(before[name], after, 100 / seconds).values()
            figures[f"{name}: all processes, % of a core"] = sum(shares)
            figures[f"{name}: busiest process, % of a core"] = max(shares)
    return figures


SCENARIOS = {scenario.__name__: scenario for scenario in (light, full, drain, start, idle)}
