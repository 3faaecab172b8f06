"""Measure Relay with many customers, slow TLS receivers, failures and dead endpoints: `make bench-customers`.

Only the healthy customers get events at first, and then all of them. The exit code is 1 if the others slow the healthy
ones down, if memory grows, or if an event for a healthy endpoint does not arrive.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import random
from collections.abc import AsyncIterator, Iterable, Sequence
from dataclasses import dataclass

from benchmarks.compare.command import positive, progress, run
from benchmarks.compare.deployment import Deployment, deploy
from benchmarks.compare.load import Accepted, Load
from benchmarks.compare.payloads import order_event
from benchmarks.compare.report import table
from benchmarks.compare.scenarios import Figures, first_arrivals, growth, percentiles, wait_for_arrivals, with_total
from benchmarks.compare.versions import WORKING_TREE
from benchmarks.customers import seed_customers
from benchmarks.production.population import Behavior, behavior, traffic
from benchmarks.production.receivers import MAX_ARRIVALS
from benchmarks.production.verdict import checks
from relay.domain import ids
from relay.services.parsing import parse_id
from relay.tools.loadtest.backlog import TENANT
from relay.tools.loadtest.processes import ChildProcess, child_process
from relay.tools.loadtest.sink import read_arrivals
from tests.support.certificates import issue

PAYLOAD_BYTES = 2_048
BASELINE_SHARE = 0.15
"""The duration of the phase without failing and dead endpoints, as a share of `--seconds`."""
MIN_BASELINE_SECONDS = 60.0
SETTLING_SECONDS = 20.0
"""Unmeasured traffic before the first phase. The aftermath of the warm-up would otherwise raise the baseline's p99."""
MEMORY_SAMPLES = 20
"""The number of samples in `--seconds`. Sampling can delay deliveries, so all phases use the same interval."""

_SET_URLS = """
update endpoints e set url = 'https://127.0.0.1:' || p.port || '/webhooks'
from unnest($1::integer[]) with ordinality p (port, number) join tenants t on t.uid = 'customer-' || p.number
where e.tenant = t.id
"""


@dataclass(frozen=True, slots=True)
class Phase:
    """A phase's events for healthy endpoints, its figures, and samples of Relay's memory in MiB."""

    healthy: list[Accepted]
    figures: Figures
    memory: list[float]


class Organization:
    """A running deployment whose customers each have one endpoint. Create it with `start_organization`."""

    def __init__(self, relay: Deployment, receivers: ChildProcess) -> None:
        self._relay = relay
        self._receivers = receivers
        self._rng = random.Random(0)
        self.healthy: list[Accepted] = []

    async def warm_up(self, customers: Sequence[int]) -> None:
        """Deliver one event to each of these healthy customers."""
        self.healthy += await self._load(customers).closed_loop(events=len(customers))
        await wait_for_arrivals(self._receivers, len(self.healthy), counter="healthy")

    async def phase(self, name: str, events: Sequence[tuple[float, int]], sample_seconds: float) -> Phase:
        """Post each event at its time, and wait for those that go to healthy endpoints."""
        times, customers = zip(*events, strict=True)
        cpu, counts = self._relay.cpu_seconds(), self._receivers.request_counts()
        sampling = asyncio.create_task(self._sample_memory(name, times[-1], sample_seconds))
        try:
            accepted = await self._load(customers).open_loop(times)
            memory = await sampling
        finally:
            sampling.cancel()
        healthy = [event for event in accepted if behavior(customers[event.index]) is Behavior.HEALTHY]
        self.healthy += healthy
        await wait_for_arrivals(self._receivers, len(self.healthy), counter="healthy")
        figures = with_total("CPU per event", "µs", growth(cpu, self._relay.cpu_seconds(), 1e6 / len(events)))
        percent = growth(counts, self._receivers.request_counts(), 100 / len(events))
        figures |= {
            "TLS handshakes per 100 events": percent["handshakes"],
            "resumed TLS sessions per 100 events": percent["resumed"],
            "500 responses per 100 events, with retries": percent["failed"],
            "events": len(events),
            "backlog at the end": await self._relay.env.count_pending(),
            **with_total("memory at the end", "MiB", self._relay.memory_mib()),
        }
        return Phase(healthy, figures, memory)

    async def _sample_memory(self, name: str, seconds: float, interval: float) -> list[float]:
        samples = []
        count = max(1, round(seconds / interval))
        interval = seconds / count
        for number in range(1, count + 1):
            await asyncio.sleep(interval)
            samples.append(sum((await asyncio.to_thread(self._relay.memory_mib)).values()))
            progress(f"{name}: {number * interval:.0f} of {seconds:.0f} s, {samples[-1]:.1f} MiB")
        return samples

    def _load(self, customers: Iterable[int]) -> Load:
        requests = (
            self._relay.event_request(order_event(self._rng, PAYLOAD_BYTES), ("Relay-Tenant", f"customer-{number}"))
            for number in customers
        )
        return Load(self._relay.url, requests.__next__)


@contextlib.asynccontextmanager
async def start_organization(relay: Deployment, customers: int, log: str) -> AsyncIterator[Organization]:
    """Start the receivers and Relay, and create the customers. The receivers write `log` when the block ends."""
    issued = issue(relay.env.directory, "127.0.0.1")
    arguments = str(customers), str(issued.certificate), str(issued.key), log
    with child_process("benchmarks.production.receivers", *arguments) as receivers:
        ports = receivers.read_json()["ports"]
        relay.env.settings["RELAY_CA_FILE"] = str(issued.ca_file)
        await relay.sql.execute("update tenants set kind = 'organization' where id = $1", TENANT)
        await relay.start()
        await relay.authenticate()
        # The busiest customers get more than the default rate limit.
        endpoint = {"url": f"https://127.0.0.1:{ports[0]}/", "rate_per_second": 1_000, "burst": 1_000}
        template = parse_id(ids.ENDPOINT, (await relay.create("/v1/endpoints", endpoint))["id"])
        async with relay.env.database() as database:
            await seed_customers(database, TENANT, customers, template=template)
        await relay.sql.execute(_SET_URLS, ports)
        await relay.sql.execute("vacuum (analyze) endpoints")
        yield Organization(relay, receivers)


async def measure(customers: int, rate: float, seconds: float) -> int:
    rng = random.Random(0)
    healthy = {number for number in range(1, customers + 1) if behavior(number) is Behavior.HEALTHY}
    baseline_seconds = min(seconds, max(MIN_BASELINE_SECONDS, BASELINE_SHARE * seconds))
    baseline, settling = (
        [event for event in traffic(rng, customers, rate, span) if event[1] in healthy]
        for span in (baseline_seconds, min(seconds, SETTLING_SECONDS))
    )
    interval = seconds / MEMORY_SAMPLES
    progress(f"creating {customers:,} customers")
    async with deploy(WORKING_TREE) as relay:
        log = relay.env.directory / "arrivals"
        async with start_organization(relay, customers, str(log)) as organization:
            progress("sending each healthy customer its first event, which takes up to a minute")
            await organization.warm_up(sorted(healthy, reverse=True))
            await organization.phase("settling", settling, interval)
            without = await organization.phase("healthy endpoints only", baseline, interval)
            mixed = await organization.phase("all endpoints", traffic(rng, customers, rate, seconds), interval)
        arrived_at = first_arrivals(organization.healthy, read_arrivals(log))
    before, after = (
        percentiles("healthy: post to arrival", (arrived_at[each.delivery] - each.posted_at for each in phase.healthy))
        | phase.figures
        for phase in (without, mixed)
    )
    title = f"{customers:,} customers, {rate:g} events/s"
    print(table(title, {"healthy endpoints only": [before], "all endpoints": [after]}), end="\n\n")
    p99 = "healthy: post to arrival p99, ms"
    results = checks(before[p99], after[p99], mixed.memory)
    print(*results, sep="\n")
    return 0 if all(check.is_met for check in results) else 1


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.production", description=__doc__)
    parser.add_argument("--customers", type=positive(int), default=10_000, help="default: %(default)s")
    parser.add_argument("--rate", type=positive(float), default=200, help="events per second; default: %(default)s")
    parser.add_argument("--seconds", type=positive(float), default=600, help="with all endpoints; default: %(default)s")
    options = parser.parse_args()
    if options.rate * min(options.seconds, MIN_BASELINE_SECONDS) < 100:
        parser.error("a p99 needs at least 100 events. Raise --rate or --seconds.")
    if options.customers + 3 * options.rate * options.seconds > MAX_ARRIVALS:  # No phase is longer than --seconds.
        parser.error("the receivers cannot log that many events. Lower --rate or --seconds.")
    run(measure(options.customers, options.rate, options.seconds))


if __name__ == "__main__":
    main()
