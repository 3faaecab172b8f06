"""The workloads that scenarios share: a steady rate, full load, and draining a backlog."""

import asyncio
import itertools
import random
from collections.abc import Callable, Mapping, Sequence

from benchmarks.deployment import DISPATCHER_WORKERS, Deployment
from benchmarks.load import Accepted, Load, evenly
from benchmarks.meter import Figures, Meter, memory_figures, percentiles
from benchmarks.payloads import order_event
from benchmarks.receivers import Receivers

PAYLOAD_BYTES = 500
LIGHT_RATE = 200
WARM_UP_SECONDS = 1.0
SETTLE_SECONDS = 0.5
"""The time that Relay gets to record the last outcomes. Its CPU time and writes during that time are counted."""


class Traffic:
    """Events for tracked receivers. `headers` returns the extra headers of the event with that number, from 0."""

    def __init__(
        self,
        relay: Deployment,
        receivers: Receivers,
        *,
        payload_bytes: int = PAYLOAD_BYTES,
        headers: Callable[[int], Mapping[str, str]] = lambda _: {},
    ) -> None:
        self._relay = relay
        self._receivers = receivers
        rng = random.Random(0)
        self._requests = (
            relay.request("/v1/events", order_event(rng, payload_bytes), headers(number))
            for number in itertools.count()
        )
        self._expected = 0

    def load(self) -> Load:
        """Return a load that posts the next events."""
        return Load(self._relay.url, self._requests.__next__)

    async def settle(self, events: Sequence[Accepted]) -> None:
        """Wait until these events have arrived. Pass every tracked event once."""
        self._expected += count_deliveries(events)
        await self._receivers.wait_for(self._expected)
        await asyncio.sleep(SETTLE_SECONDS)

    async def warm_up(self) -> None:
        await self.settle(await self.load().open_loop(evenly(LIGHT_RATE, WARM_UP_SECONDS)))

    async def steady(self, rate: float, seconds: float) -> Figures:
        """Post at a fixed rate, and return the latencies and the cost per event."""
        meter = await Meter.start(self._relay)
        events = await self.load().open_loop(evenly(rate, seconds))
        await self.settle(events)
        costs = await meter.per(len(events), "event")
        return latencies(events, self._receivers.arrivals()) | costs

    async def full(self, seconds: float) -> Figures:
        """Warm up, post as fast as Relay accepts, and return the throughput and the cost per event."""
        await self.settle(await self.load().closed_loop(seconds=min(seconds, WARM_UP_SECONDS)))
        meter = await Meter.start(self._relay)
        events = await self.load().closed_loop(seconds=seconds)
        await self.settle(events)
        costs = await meter.per(len(events), "event")
        elapsed = max(arrival_times(events, self._receivers.arrivals())) - meter.started_at
        return {"events delivered per second": len(events) / elapsed} | await memory_figures(self._relay) | costs

    async def backlog(self, events: int, *, workers: int = DISPATCHER_WORKERS) -> Figures:
        """Post events while no dispatcher runs, and then `drain` them."""
        accepted = await self.load().closed_loop(events=events)
        return await drain(self._relay, self._receivers, count_deliveries(accepted), workers=workers)


async def drain(
    relay: Deployment, receivers: Receivers, deliveries: int, *, workers: int = DISPATCHER_WORKERS
) -> Figures:
    """Start the dispatcher, and measure it until at least that many pending deliveries have arrived.

    The endpoints are paused while it starts, so that starting is not measured.
    """
    paused = await relay.sql.fetch("update endpoints set status = 'paused' where status = 'active' returning id")
    relay.start_dispatcher(workers)
    await relay.wait_until_ready()
    await relay.stop("gateway")
    await asyncio.sleep(WARM_UP_SECONDS)  # One worker is enough for readiness, so the others may lag.
    async with relay.sql.transaction():
        await relay.sql.execute(
            "update endpoints set status = 'active' where id = any ($1)", [id_ for (id_,) in paused]
        )
        meter = await Meter.start(relay)
    await receivers.wait_for(deliveries)
    await asyncio.sleep(SETTLE_SECONDS)
    costs = await meter.per(receivers.counts().arrived, "delivery")
    times = receivers.arrivals().values()
    if len(times) < 2:
        raise RuntimeError("a rate needs at least two deliveries. Raise --scale.")
    return {"deliveries per second": len(times) / (max(times) - min(times))} | costs


def count_deliveries(events: Sequence[Accepted]) -> int:
    if unrouted := sum(not event.deliveries for event in events):
        raise RuntimeError(f"{unrouted:,} of {len(events):,} accepted events went to no endpoint")
    return sum(len(event.deliveries) for event in events)


def arrival_times(events: Sequence[Accepted], arrivals: Mapping[str, float]) -> list[float]:
    """Return when each event reached its last endpoint. Raise `RuntimeError` if a delivery is missing."""
    if lost := sum(any(each not in arrivals for each in event.deliveries) for event in events):
        raise RuntimeError(f"{lost:,} of {len(events):,} accepted events did not arrive")
    return [max(arrivals[each] for each in event.deliveries) for event in events]


def latencies(events: Sequence[Accepted], arrivals: Mapping[str, float]) -> Figures:
    times = zip(events, arrival_times(events, arrivals), strict=True)
    return ingest_latencies(events) | percentiles("post to arrival", (at - event.posted_at for event, at in times))


def ingest_latencies(events: Sequence[Accepted], ranks: Sequence[int] = (50, 99)) -> Figures:
    return percentiles("time to 202", (each.accepted_at - each.posted_at for each in events), ranks)
