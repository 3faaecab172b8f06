"""The share of their rates that endpoints with various limits and a backlog get in a minute, while events arrive."""

import asyncio
import math
from dataclasses import replace

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import Figures
from benchmarks.receivers import Receivers
from benchmarks.scenarios.limited import WARM_UP_SECONDS, needed_burst
from benchmarks.traffic import Traffic

CASES = {"single": {"single_process": True}, "separate": {"single_process": False}}
LIMITS = ((100, 20, 32), (10, 20, 32), (10, 200, 32), (10, 20, 2), (10, 1, 32), (2, 3, 1), (1, 1, 32))
"""Each endpoint's rate, burst and `max_in_flight`."""

_TIMES = """
select date_part('epoch', d.claimed_at - $2) from deliveries d join endpoints e on e.id = d.endpoint_id
where e.name = $1 and d.status = 'delivered' order by d.claimed_at
"""


async def measure(relay: Deployment, *, single_process: bool) -> Figures:
    relay.version = replace(relay.version, single_process=single_process)
    await relay.start()
    receivers, seconds = Receivers(relay), relay.seconds(60)
    traffic, endpoints = Traffic(relay, receivers, headers=lambda _: {"Relay-Event-Type": "all"}), {}
    for rate, burst, slots in LIMITS:
        name = f"rate-{rate}-burst-{burst}-slots-{slots}"
        options = {"name": name, "rate_per_second": 0.001, "burst": burst, "max_in_flight": slots}
        endpoints[name] = await relay.add_endpoint(receivers.url(), event_types=[name, "all"], **options), rate, burst
        backlog = Traffic(relay, receivers, headers=lambda _, name=name: {"Relay-Event-Type": name})
        await backlog.load().closed_loop(events=2 * burst + math.ceil(rate * (seconds + 5 * WARM_UP_SECONDS)))
    for endpoint, rate, _ in endpoints.values():
        await relay.call("PATCH", f"/v1/endpoints/{endpoint}", {"rate_per_second": rate})
    await asyncio.sleep(WARM_UP_SECONDS)
    started = await relay.sql.fetchval("select now()")
    await traffic.load().open_loop(evenly(2, seconds + WARM_UP_SECONDS))
    figures = {}
    for name, (_, rate, burst) in endpoints.items():
        times = [at for (at,) in await relay.sql.fetch(_TIMES, name, started)]
        figures[f"{name}: share of the rate, %"] = 100 * sum(0 <= at < seconds for at in times) / seconds / rate
        figures[f"{name}: peak use of the bucket, %"] = 100 * needed_burst(times, rate) / burst
    return figures
