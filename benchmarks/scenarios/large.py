"""A dispatcher's peak memory and concurrency while an only tenant sends 1 MiB events to endpoints that hang."""

import asyncio
import secrets

import psutil

from benchmarks.deployment import Deployment
from benchmarks.load import Load
from benchmarks.meter import Figures
from benchmarks.receivers import HANG_SECONDS, Receivers
from benchmarks.seed.customers import ORGANIZATION, copy_endpoint
from relay.extras.loadtest.measurement.cpu import tree

CASES = {"200": {"endpoints": 200}, "2000": {"endpoints": 2_000}}


async def measure(relay: Deployment, *, endpoints: int) -> Figures:
    await relay.start(dispatchers=1)
    receivers = Receivers(relay)
    await relay.add_endpoint(receivers.url(delay=HANG_SECONDS), max_in_flight=32, timeout_seconds=45)
    await copy_endpoint(relay, [ORGANIZATION], relay.count(endpoints))
    payload = b'{"type":"file.added","data":"%b"}' % secrets.token_hex((1 << 19) - 16).encode()
    await Load(relay.url, lambda: relay.request("/v1/events", payload, {})).closed_loop(events=5)
    processes, memory = tree(relay.service("dispatcher").pid), 0
    for _ in range(round(10 * relay.seconds(5))):
        await asyncio.sleep(0.1)
        memory = max(memory, sum(psutil.Process(each.pid).memory_info().rss for each in processes))
    slots = receivers.counts().requests
    return {"peak RSS of all dispatcher processes, MiB": memory / 2**20, "concurrent requests": slots}
