"""A backlog at an endpoint's rate limit, and the latency of events under that limit.

The burst is the default of 20 unless the case names another. `arriving` also posts events during the backlog.
"""

import asyncio
import math
import time
from collections.abc import Sequence
from dataclasses import replace

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.traffic import Traffic, latencies

CASES = {
    "10": {"rate": 10},
    "100": {"rate": 100},
    "10-separate": {"rate": 10, "single_process": False},
    "100-separate": {"rate": 100, "single_process": False},
    "arriving": {"rate": 10, "is_arriving": True},
    "burst-1": {"rate": 10, "burst": 1},
    "burst-200": {"rate": 100, "burst": 200},
    "two-slots": {"rate": 10, "max_in_flight": 2},
}
WARM_UP_SECONDS = 2.0
QUIET_RATE = 8

_CLAIM_TIMES = """
select date_part('epoch', claimed_at - now()) from deliveries where claimed_at is not null order by claimed_at
"""


async def measure(
    relay: Deployment,
    *,
    rate: int,
    burst: int = 20,
    max_in_flight: int = 32,
    single_process: bool = True,
    is_arriving: bool = False,
) -> Figures:
    relay.version = replace(relay.version, single_process=single_process)
    await relay.start()
    receivers = Receivers(relay)
    endpoint = await relay.add_endpoint(receivers.url(), rate_per_second=rate, burst=burst, max_in_flight=max_in_flight)
    traffic, seconds = Traffic(relay, receivers), relay.seconds(60)
    quiet = await traffic.load().open_loop(evenly(QUIET_RATE, relay.seconds(15)))
    await traffic.settle(quiet)
    latency = latencies(quiet, receivers.arrivals())["post to arrival p50, ms"]

    await relay.call("PATCH", f"/v1/endpoints/{endpoint}", {"rate_per_second": 0.001})
    await traffic.load().closed_loop(events=2 * burst + math.ceil(rate * (seconds + 5 * WARM_UP_SECONDS)))
    await relay.call("PATCH", f"/v1/endpoints/{endpoint}", {"rate_per_second": rate})
    await asyncio.sleep(WARM_UP_SECONDS)
    meter, before = await Meter.start(relay), receivers.counts().arrived
    await (traffic.load().open_loop(evenly(rate, seconds)) if is_arriving else asyncio.sleep(seconds))
    await receivers.wait_for(before + 1)
    arrived, elapsed = receivers.counts().arrived - before, time.monotonic() - meter.started_at
    costs = await meter.per(arrived, "delivery")
    if not await relay.sql.fetchval("select exists (select from deliveries where status = 'pending')"):
        raise RuntimeError("the backlog ended during the measurement. Use an idle machine.")
    needed = needed_burst([at for (at,) in await relay.sql.fetch(_CLAIM_TIMES)], rate)
    return {
        "share of the rate, %": 100 * arrived / elapsed / rate,
        "peak use of the bucket, %": 100 * needed / burst,
        "post to arrival under the limit p50, ms": latency,
    } | costs


def needed_burst(times: Sequence[float], rate: float) -> float:
    """Return the smallest bucket that allows a delivery at each of these ascending times."""
    used, peak, previous = 0.0, 0.0, -math.inf
    for at in times:
        used = max(0.0, used - (at - previous) * rate) + 1
        peak, previous = max(peak, used), at
    return peak
