"""The time that one process needs to accept and deliver 10,000 events at full load."""

from dataclasses import replace

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic, arrival_times, ingest_latencies


async def measure(relay: Deployment) -> Figures:
    relay.version = replace(relay.version, single_process=True)
    await relay.start()
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    await traffic.settle(await traffic.load().closed_loop(events=relay.count(1_000)))
    meter = await Meter.start(relay)
    events = await traffic.load().closed_loop(events=relay.count(10_000))
    await traffic.settle(events)
    costs = await meter.per(len(events), "event")
    seconds = max(arrival_times(events, receivers.arrivals())) - meter.started_at
    return {"time to accept and deliver, s": seconds} | ingest_latencies(events) | costs
