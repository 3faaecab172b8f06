"""Measure what 100,000 customers, customer creation and payload filters cost: `make bench-organization`.

Three deployments run side by side: one with many customers, and two with a single tenant, which have the filter in
alternate rounds. They take turns in short bursts and in every order, so that changes in the machine's speed affect them
alike. The CPU ratios are medians over the rounds. The p99 ratio is the median over pairs of steady loads on the
deployment with customers, so it misses a stall that affects few loads. The exit code is 1 if a ratio exceeds its limit.

Each event goes to a different customer, and each customer gets one every few minutes. An endpoint that has been quiet
for over ten minutes costs one more write.

Autovacuum would charge one round for the dead rows of earlier ones, so tables are vacuumed between rounds instead. A
round's cost includes the flush of its last statistics, but not the idle CPU time. Every five minutes, the dispatcher
also merges the statistics into hourly rows. That counts only if it overlaps a round.
"""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import functools
import itertools
import json
import random
import statistics
import time
from collections.abc import AsyncIterator, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from uuid import UUID

import asyncpg
import httpx

from benchmarks.compare import command
from benchmarks.customers import seed_customers
from relay.app.wiring.stats_buffer import FLUSH_INTERVAL_SECONDS
from relay.tools.loadtest.backlog import EVENT_TYPE, TENANT
from relay.tools.loadtest.generator.client import LoadClient, encode_request
from relay.tools.loadtest.installation import BenchEnvironment, bench_environment, sink_url
from relay.tools.loadtest.measurement.cpu import POSTGRES, tree_seconds
from relay.tools.loadtest.measurement.histogram import Histogram
from relay.tools.loadtest.processes import ChildProcess, child_process
from relay.tools.loadtest.scenarios.steady import free_port, wait_until_ready

CONNECTIONS = 64
EVENTS_PER_BURST = 5_000
STEADY_RATES = (200, 500)
"""Events per second. The higher rate keeps two cores nearly busy."""
STEADY_SECONDS, CUSTOMERS_PER_SECOND = 2, 100
PAIRS_PER_ROUND = 4
TIMEOUT_SECONDS = 600.0
FLUSH_WAIT_SECONDS = FLUSH_INTERVAL_SECONDS + 1

FILTER = {"data": {"amount": {"$gte": 100}, "currency": "eur", "status": {"$in": ["paid", "refunded"]}}}
LINES = [{"sku": f"sku-{number:04d}", "quantity": number, "note": "x" * 40} for number in range(10)]
BODY = json.dumps({"type": EVENT_TYPE, "amount": 250, "currency": "eur", "status": "paid", "lines": LINES}).encode()


def report(line: str) -> None:
    print(line, flush=True)


@dataclass(frozen=True, slots=True)
class Deployment:
    """An organization on a running gateway and dispatcher, whose endpoints all point to one sink."""

    env: BenchEnvironment
    api: httpx.AsyncClient
    endpoint: UUID
    gateway: ChildProcess
    dispatcher: ChildProcess
    sink: ChildProcess
    idle_cores: dict[str, float] = field(default_factory=dict)

    def request(self, path: str, body: bytes, *headers: tuple[str, str]) -> bytes:
        common = (("Authorization", self.api.headers["Authorization"]), ("Content-Type", "application/json"))
        return encode_request(f"{self.api.base_url}{path}", (*common, *headers), body)

    def events(self, tenants: Iterable[str]) -> list[bytes]:
        return [self.request("/v1/events", BODY, ("Relay-Tenant", tenant)) for tenant in tenants]

    async def set_filter(self, pattern: object) -> None:
        (endpoint,) = (await self.api.get("/v1/endpoints")).json()["data"]
        (await self.api.patch(f"/v1/endpoints/{endpoint['id']}", json={"filter": pattern})).raise_for_status()

    async def post(self, requests: Sequence[bytes], status: str, *, rate: float | None = None) -> Histogram:
        """Send the requests at `rate`, or as fast as possible, and return their latencies from the scheduled time."""
        latencies, done = Histogram(), asyncio.get_running_loop().create_future()
        started, interval = time.monotonic(), 1 / rate if rate else 0.0

        def on_result(index: int, actual: str, body: bytes) -> None:
            latencies.record(time.monotonic() - started - index * interval)
            if actual != status and not done.done():
                done.set_exception(RuntimeError(f"a request failed with {actual}: {body[:300]!r}"))
            elif latencies.total == len(requests) and not done.done():
                done.set_result(None)

        client = LoadClient(str(self.api.base_url), on_result, timeout_seconds=TIMEOUT_SECONDS, connections=CONNECTIONS)
        with contextlib.closing(client):
            for index, request in enumerate(requests):
                if (wait := started + index * interval - time.monotonic()) > 0:
                    await asyncio.sleep(wait)
                client.post(index, request)
            await asyncio.wait_for(done, TIMEOUT_SECONDS)
        return latencies

    def cpu_seconds(self) -> dict[str, float]:
        services = {"gateway": tree_seconds(self.gateway.pid), "dispatcher": tree_seconds(self.dispatcher.pid)}
        return {**services, POSTGRES: self.env.postgres_seconds()}

    async def measure_idle(self) -> None:
        """Measure the idle CPU use in the quieter of two intervals, because startup work would overstate it."""
        samples = [self.cpu_seconds()]
        for _ in range(2):
            await asyncio.sleep(FLUSH_INTERVAL_SECONDS)
            samples.append(self.cpu_seconds())
        for name in samples[0]:
            least = min(after[name] - before[name] for before, after in itertools.pairwise(samples))
            self.idle_cores[name] = least / FLUSH_INTERVAL_SECONDS

    async def vacuum(self) -> None:
        async with self.env.database() as database, database.connection() as connection:
            await connection.execute("vacuum (analyze)", timeout=TIMEOUT_SECONDS)

    async def deliver(self, tenants: Iterable[str], *, rate: float | None = None) -> Histogram:
        """Post one event for each of `tenants`, wait until all have arrived, and return the latencies of the 202s."""
        requests = self.events(tenants)
        expected = self.sink.request_counts()["requests"] + len(requests)
        latencies = await self.post(requests, "202", rate=rate)
        async with asyncio.timeout(TIMEOUT_SECONDS):
            # Polling the database instead would add to the CPU time that is being measured.
            while (arrived := self.sink.request_counts()["requests"]) < expected:  # noqa: ASYNC110 - another process
                await asyncio.sleep(0.05)
        if arrived > expected:
            raise RuntimeError("the sink received an event more than once")
        return latencies


async def cpu_per_event(loads: Mapping[str, tuple[Deployment, Iterator[str]]]) -> list[float]:
    """Send one round of events to each deployment's tenants, and return each one's CPU microseconds per event."""
    before = {label: deployment.cpu_seconds() for label, (deployment, _) in loads.items()}
    started = time.monotonic()
    orders = list(itertools.permutations(loads.values()))
    for order in orders:
        for deployment, tenants in order:
            await deployment.deliver(itertools.islice(tenants, EVENTS_PER_BURST))
    await asyncio.sleep(FLUSH_WAIT_SECONDS)
    elapsed, events, totals = time.monotonic() - started, len(orders) * EVENTS_PER_BURST, []
    for label, (deployment, _) in loads.items():
        cost = {
            name: (seconds - before[label][name] - deployment.idle_cores[name] * elapsed) / events * 1e6
            for name, seconds in deployment.cpu_seconds().items()
        }
        report(f"  {label:24}" + "   ".join(f"{name} {us:6.1f} µs" for name, us in cost.items()))
        totals.append(sum(cost.values()))
    return totals


async def disable_autovacuum(env: BenchEnvironment) -> None:
    connection = await asyncpg.connect(env.superuser_dsn)
    try:
        await connection.execute("alter system set autovacuum = off")
        await connection.execute("select pg_reload_conf()")
    finally:
        await connection.close()


@contextlib.asynccontextmanager
async def deploy(customers: int) -> AsyncIterator[Deployment]:
    bind = f"127.0.0.1:{free_port()}"
    with bench_environment(lambda _: None) as env, child_process("relay.tools.loadtest.sink") as sink:
        (endpoint,) = await env.subscribe([sink_url(sink)])
        async with env.database() as database:
            async with database.connection() as connection:
                await connection.execute("update tenants set kind = 'organization' where id = $1", TENANT)
            await seed_customers(database, TENANT, customers, template=endpoint)
        with env.gateway(bind, 1) as gateway, env.dispatcher(1) as dispatcher:
            await wait_until_ready(bind, gateway)
            async with httpx.AsyncClient(base_url=f"http://{bind}", trust_env=False) as api:
                key = await api.post("/v1/keys", json={"name": "bench", "scopes": ["admin"]})
                api.headers["Authorization"] = f"Bearer {key.raise_for_status().json()['secret']}"
                yield Deployment(env, api, endpoint, gateway, dispatcher, sink)


def random_customers(customers: int) -> Iterator[str]:
    """Yield every customer's uid in random order, over and over."""
    uids = [f"customer-{number}" for number in range(1, customers + 1)]
    random.Random(0).shuffle(uids)
    return itertools.cycle(uids)


async def ingest_p99(many: Deployment, uids: Iterator[str], rate: int, new_uids: Iterable[str] = ()) -> float:
    """Return the ingest p99 in milliseconds at a steady rate, while a customer is created for each of `new_uids`."""
    loads = [many.deliver(itertools.islice(uids, rate * STEADY_SECONDS), rate=rate)]
    if creations := [many.request("/v1/tenants", json.dumps({"name": "New", "uid": uid}).encode()) for uid in new_uids]:
        loads.append(many.post(creations, "201", rate=CUSTOMERS_PER_SECOND))
    latencies, *_ = await asyncio.gather(*loads)
    return latencies.seconds_at(0.99) * 1000


async def p99_ratios(many: Deployment, uids: Iterator[str], rate: int, label: str) -> list[float]:
    """Return the ingest p99 with customer creation relative to that without, for several pairs of short loads.

    One stall of the machine decides the p99 of a load, so many short loads are more reliable than a long one.
    """
    ratios = []
    measure = functools.partial(ingest_p99, many, uids, rate)
    await measure()  # The first load after a pause is slower.
    for pair in range(PAIRS_PER_ROUND):
        new_uids = [f"{label}-{rate}-{pair}-{number}" for number in range(CUSTOMERS_PER_SECOND * STEADY_SECONDS)]
        if pair % 2:
            busy, quiet = await measure(new_uids), await measure()
        else:
            quiet, busy = await measure(), await measure(new_uids)
        report(f"  ingest p99 at {rate} events/s: {quiet:.1f} ms, and {busy:.1f} ms while creating customers")
        ratios.append(busy / quiet)
    return ratios


async def run(customers: int, rounds: int) -> int:
    """Print the measurements, and return 1 if a ratio exceeds its limit."""
    spread, filtering = [], []
    creating: dict[int, list[float]] = {rate: [] for rate in STEADY_RATES}
    uids, own = random_customers(customers), itertools.repeat(TENANT)
    report(f"starting two deployments with a single tenant and one with {customers:,} customers")
    async with deploy(0) as first, deploy(0) as second, deploy(customers) as many:
        deployments = (first, second, many)
        await asyncio.gather(*(each.measure_idle() for each in deployments))
        report("sending each customer's first event")
        await many.deliver(itertools.islice(uids, customers))
        for each in (first, second):
            await each.deliver(itertools.islice(own, EVENTS_PER_BURST))
        await asyncio.gather(*(disable_autovacuum(each.env) for each in deployments))
        for number in range(1, rounds + 1):
            report(f"round {number} of {rounds}")
            single, filtered = (first, second) if number % 2 else (second, first)
            await asyncio.gather(single.set_filter(None), filtered.set_filter(FILTER))
            # The wait lets `many` flush the statistics of its earlier loads.
            await asyncio.gather(asyncio.sleep(FLUSH_WAIT_SECONDS), *(each.vacuum() for each in deployments))
            loads = {"single tenant": (single, own), "with a filter": (filtered, own), "customers": (many, uids)}
            plain, with_filter, with_customers = await cpu_per_event(loads)
            spread.append(with_customers / plain)
            filtering.append(with_filter / plain)
            for rate, ratios in creating.items():
                ratios.extend(await p99_ratios(many, uids, rate, f"round-{number}"))
    results = (
        ("CPU per delivery, customers to a single tenant", statistics.median(spread), 1.3),
        *(
            (f"ingest p99 at {rate} events/s, with to without customer creation", statistics.median(ratios), 1.5)
            for rate, ratios in creating.items()
        ),
        ("CPU per event, with to without a filter", statistics.median(filtering), 1.1),
    )
    for name, ratio, limit in results:
        report(f"{name:64}{ratio:6.2f}, limit {limit}: {'met' if ratio <= limit else 'missed'}")
    return 0 if all(ratio <= limit for _, ratio, limit in results) else 1


def main() -> None:
    parser = argparse.ArgumentParser(prog="python -m benchmarks.organization")
    parser.add_argument("--customers", type=command.positive(int), default=100_000)
    parser.add_argument("--rounds", type=command.positive(int), default=4)
    options = parser.parse_args()
    command.run(run(options.customers, options.rounds))


if __name__ == "__main__":
    main()
