"""Measure Relay with many customers, slow TLS receivers, failures and dead endpoints: `make bench-customers`.

Two new deployments get the same events at the same times, but the first gets none for failing or dead endpoints.
The exit code is 1 if healthy endpoints' p99 is over a fifth higher in the second, if memory grows by over 5%, or if a
healthy endpoint misses an event.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import random
from collections.abc import AsyncIterator, Container, Iterable, Sequence
from dataclasses import dataclass, replace

from benchmarks.compare.command import positive, progress, run
from benchmarks.compare.deployment import Deployment, deploy
from benchmarks.compare.load import Accepted, Load
from benchmarks.compare.payloads import order_event
from benchmarks.compare.report import table
from benchmarks.compare.scenarios import Figures, first_arrivals, growth, percentiles, wait_for_arrivals, with_total
from benchmarks.compare.versions import WORKING_TREE
from benchmarks.customers import seed_customers
from benchmarks.production.population import Behavior, behavior, only, traffic
from benchmarks.production.receivers import MAX_ARRIVALS
from benchmarks.production.verdict import checks
from relay.domain import ids
from relay.services.parsing import parse_id
from relay.tools.loadtest.backlog import TENANT
from relay.tools.loadtest.processes import ChildProcess, child_process
from relay.tools.loadtest.sink import read_arrivals
from tests.support.certificates import issue

PAYLOAD_BYTES = 2_048
SETTLING_SECONDS = 20.0
"""Unmeasured traffic after the warm-up, whose aftermath would otherwise raise the p99."""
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


async def measure(name: str, customers: int, rate: float, seconds: float, behaviors: Container[Behavior]) -> Phase:
    """Measure a new deployment. Every call has the same schedule, and posts the events of customers in `behaviors`."""
    rng = random.Random(0)
    settling = traffic(rng, customers, rate, min(seconds, SETTLING_SECONDS))
    events = traffic(rng, customers, rate, seconds)
    healthy = [number for number in range(customers, 0, -1) if behavior(number) is Behavior.HEALTHY]
    interval = seconds / MEMORY_SAMPLES
    progress(f"{name}: creating {customers:,} customers")
    async with deploy(WORKING_TREE) as relay:
        log = relay.env.directory / "arrivals"
        async with start_organization(relay, customers, str(log)) as organization:
            progress(f"{name}: sending each healthy customer its first event, which takes up to a minute")
            await organization.warm_up(healthy)
            await organization.phase(f"{name}, settling", only(settling, {Behavior.HEALTHY}), interval)
            phase = await organization.phase(name, only(events, behaviors), interval)
        arrived_at = first_arrivals(organization.healthy, read_arrivals(log))
    latencies = (arrived_at[each.delivery] - each.posted_at for each in phase.healthy)
    return replace(phase, figures=percentiles("healthy: post to arrival", latencies) | phase.figures)


async def compare(customers: int, rate: float, seconds: float) -> int:
    """Print the figures with and without failing and dead endpoints, and return the exit code."""
    workloads = {"healthy endpoints only": {Behavior.HEALTHY}, "all endpoints": set(Behavior)}
    phases = {name: await measure(name, customers, rate, seconds, behaviors) for name, behaviors in workloads.items()}
    title = f"{customers:,} customers, {rate:g} events/s"
    print(table(title, {name: [phase.figures] for name, phase in phases.items()}), end="\n\n")
    baseline, mixed = phases.values()
    p99 = "healthy: post to arrival p99, ms"
    results = checks(baseline.figures[p99], mixed.figures[p99], mixed.memory)
    print("Every event for a healthy endpoint arrived.", *results, sep="\n")
    return 0 if all(check.is_met for check in results) else 1


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.production", description=__doc__)
    parser.add_argument("--customers", type=positive(int), default=10_000, help="default: %(default)s")
    parser.add_argument("--rate", type=positive(float), default=200, help="events per second; default: %(default)s")
    parser.add_argument(
        "--seconds", type=positive(float), default=600, help="measuring time per deployment; default: %(default)s"
    )
    options = parser.parse_args()
    if options.rate * min(options.seconds, SETTLING_SECONDS) < 100:
        parser.error(f"a p99 needs 100 events within --seconds, and within {SETTLING_SECONDS:g} s. Raise --rate.")
    if {behavior(number) for number in range(1, options.customers + 1)} != set(Behavior):
        parser.error("too few customers to include every kind of failing and dead endpoint. Use at least 120.")
    if options.customers + options.rate * (SETTLING_SECONDS + options.seconds) > MAX_ARRIVALS:
        parser.error("the receivers cannot log that many events. Lower --rate or --seconds.")
    run(compare(options.customers, options.rate, options.seconds))


if __name__ == "__main__":
    main()
