"""The background work on the million events of `month`, without traffic and at one event per second.

The organization has default channels and receives notices, so that the notifier makes all of its checks.
"""

import asyncio

from benchmarks.deployment import Deployment
from benchmarks.load import evenly
from benchmarks.meter import STATEMENTS, Figures, Meter
from benchmarks.receivers import Receivers
from benchmarks.scenarios import month
from benchmarks.search_index import wait_for_index
from benchmarks.seed.customers import ORGANIZATION, as_customer, move_endpoints
from benchmarks.seed.month import ONE_PAUSED_IN
from benchmarks.traffic import Traffic

CHANNEL = "v1"
WARM_UP_SECONDS, SECONDS = 15, 60
FIGURES = ("buffers per second", f"{STATEMENTS} per second", "CPU per second, µs", "CPU per second: PostgreSQL, µs")


async def seed(relay: Deployment) -> None:
    await month.seed(relay, **month.CASES["million"])


async def measure(relay: Deployment) -> Figures:
    traffic = await _start(relay)
    await asyncio.sleep(relay.seconds(WARM_UP_SECONDS))

    meter = await Meter.start(relay)
    await asyncio.sleep(relay.seconds(SECONDS))
    idle = await _costs("idle", meter)

    meter = await Meter.start(relay)
    await traffic.settle(await traffic.load().open_loop(evenly(1, relay.count(SECONDS))))
    return idle | await _costs("one event per second", meter)


async def _start(relay: Deployment) -> Traffic:
    receivers = Receivers(relay)
    await move_endpoints(relay, receivers.url())
    # Otherwise, no customer would count as active. The API would reject a channel that the stored events lack.
    await relay.sql.execute("update endpoint_state set answered_at = now()")
    await relay.sql.execute(
        "update tenants set endpoint_defaults = jsonb_build_object('channels', $2::text[]) where id = $1",
        ORGANIZATION,
        [CHANNEL],
    )
    await relay.sql.execute("vacuum (analyze) endpoint_state, tenants")
    await relay.migrate(relay.version)
    await relay.start()
    await relay.add_endpoint(receivers.url(tracked=False), tenant=ORGANIZATION, event_types=["relay.notice"])
    await wait_for_index(relay)
    active = [number for number in range(1, relay.count(month.CUSTOMERS) + 1) if number % ONE_PAUSED_IN]

    def headers(number: int) -> dict[str, str]:
        return as_customer(active[number % len(active)]) | {"Relay-Channels": CHANNEL}

    return Traffic(relay, receivers, headers=headers)


async def _costs(phase: str, meter: Meter) -> Figures:
    used = await meter.per_second()
    return {f"{phase}: {name}": used[name] for name in FIGURES}
