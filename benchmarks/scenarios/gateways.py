"""Ingest at full load, by gateway workers, whose appends compete for one partition's lock."""

import time

from benchmarks.deployment import Deployment
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic, ingest_latencies

CASES = {str(workers): {"workers": workers} for workers in (1, 4, 8)}


async def measure(relay: Deployment, *, workers: int) -> Figures:
    await relay.start(gateways=workers, dispatchers=0)
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url())
    traffic = Traffic(relay, receivers)
    await traffic.load().closed_loop(seconds=relay.seconds(6))  # Every worker must finish loading its APIs.
    meter = await Meter.start(relay)
    events = await traffic.load().closed_loop(seconds=relay.seconds(6))
    rate = len(events) / (time.monotonic() - meter.started_at)
    return {"events accepted per second": rate} | ingest_latencies(events) | await meter.per(len(events), "event")
