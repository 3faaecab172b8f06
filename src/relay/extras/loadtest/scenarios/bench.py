"""`relay admin loadtest bench`: measure how fast Relay drains a backlog and how it handles a steady load.

The same run measures two baselines: the HTTP client alone and the queue alone. Timings vary between machines, so
compare the ratios to these baselines. No test depends on the timings.

A baseline is also called a floor. The sink is the server that stands in for all endpoints. Fields that end in `_us` are
CPU microseconds.
"""

import asyncio
import contextlib
import os
import time
from dataclasses import dataclass

from relay.domain.plurals import count_of
from relay.extras.loadtest.backlog import BacklogShape
from relay.extras.loadtest.installation import UNUSED_URL, BenchEnvironment, ProgressCallback, bench_environment
from relay.extras.loadtest.measurement.costs import record_usage
from relay.extras.loadtest.measurement.cpu import MACHINE, POSTGRES, DeliveryCost
from relay.extras.loadtest.processes import ChildProcess, child_process
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult, measure
from relay.extras.loadtest.sink import Behavior, Sink, start_sink

DRAIN_TIMEOUT_SECONDS = 600.0


@dataclass(frozen=True, slots=True)
class BenchPlan:
    """The backlog to drain, the number of dispatcher processes, and an optional steady load to run afterward."""

    shape: BacklogShape
    workers: int
    load: LoadSpec | None = None


@dataclass(frozen=True, slots=True)
class Baseline:
    """The throughput of the HTTP client alone or the queue alone. All fields except `rate` are per delivery."""

    rate: float
    client_us: float
    postgres_us: float
    sink_us: float
    machine_us: float
    wal_bytes: float
    commits: float


@dataclass(frozen=True, slots=True)
class DrainResult:
    """The throughput and per-delivery cost of draining a backlog."""

    rate: float
    dispatcher_us: float
    postgres_us: float
    sink_us: float
    machine_us: float
    """The whole machine's CPU time per delivery, including the kernel."""
    wal_bytes: float
    commits: float
    deliveries: int
    lost: int
    """The number of deliveries that never reached the receiver or were not recorded as delivered."""
    duplicates: int


@dataclass(frozen=True, slots=True)
class SustainedResult:
    """The results of the steady load, and its cost per event."""

    steady: SteadyResult
    cost: DeliveryCost


@dataclass(frozen=True, slots=True)
class BenchReport:
    """The results of one run.

    `ratio` is the drain rate divided by the slower baseline's rate. `busy` is the one-minute load average before the
    run.
    """

    plan: BenchPlan
    busy: float
    cores: int
    client_floor: Baseline
    queue_floor: Baseline
    drain: DrainResult
    sustained: SustainedResult | None
    ratio: float


def run(plan: BenchPlan, on_progress: ProgressCallback) -> BenchReport:
    """Measure both baselines, the drain and the steady load. Raise `RuntimeError` if a child process fails."""
    busy = os.getloadavg()[0]
    with bench_environment(on_progress) as env:
        client_floor = asyncio.run(_measure_client(plan, env))
        queue_floor = asyncio.run(_measure_queue(plan, env))
        drain = asyncio.run(_measure_drain(plan, env))
        sustained = asyncio.run(measure_sustained(plan.load, env)) if plan.load else None
    ratio = drain.rate / min(client_floor.rate, queue_floor.rate)
    return BenchReport(plan, busy, os.cpu_count() or 1, client_floor, queue_floor, drain, sustained, ratio)


async def measure_sustained(load: LoadSpec, env: BenchEnvironment) -> SustainedResult:
    """Run a steady load and measure its resource usage."""
    async with record_usage(env) as recorder:
        steady = await measure(load, env)
    return SustainedResult(steady, recorder.usage().per_item(load.number))


async def _measure_client(plan: BenchPlan, env: BenchEnvironment) -> Baseline:
    """Measure the HTTP client alone, by sending one request per planned delivery without using the queue."""
    shape = plan.shape
    await env.migrate()
    env.report("baseline: HTTP client only")
    with start_sink() as sink, contextlib.ExitStack() as stack:
        arguments = (
            *("client", "--url", sink.url(Behavior(arrival="never"))),
            *("--requests", str(shape.deliveries // plan.workers), "--payload-bytes", str(shape.payload_bytes)),
        )
        clients = [
            stack.enter_context(child_process("relay.extras.loadtest.scenarios.floors", *arguments))
            for _ in range(plan.workers)
        ]
        return await _collect_baseline(env, clients, sink=sink)


async def _measure_queue(plan: BenchPlan, env: BenchEnvironment) -> Baseline:
    """Measure the queue alone, by claiming deliveries and recording them as delivered without sending them."""
    await env.fill(UNUSED_URL, plan.shape)
    env.report("baseline: queue only")
    with contextlib.ExitStack() as stack:
        environ = {"DATABASE_URL": env.dsn}
        clients = [
            stack.enter_context(child_process("relay.extras.loadtest.scenarios.floors", "queue", environ=environ))
            for _ in range(plan.workers)
        ]
        return await _collect_baseline(env, clients)


async def _measure_drain(plan: BenchPlan, env: BenchEnvironment) -> DrainResult:
    """Run dispatchers until they have delivered the backlog to the sink."""
    expected = plan.shape.deliveries
    with start_sink() as sink:
        await env.fill(sink.url(Behavior()), plan.shape)
        env.report(f"draining the backlog with {count_of(plan.workers, 'dispatcher process', 'dispatcher processes')}")
        with env.dispatcher(plan.workers) as dispatcher:
            seconds, cost = await wait_for_drain(env, expected, sink=sink, dispatcher=dispatcher)
        counts = sink.counts()
    return DrainResult(
        rate=expected / seconds,
        dispatcher_us=cost.us["dispatcher"],
        postgres_us=cost.us[POSTGRES],
        sink_us=cost.us["sink"],
        machine_us=cost.us[MACHINE],
        wal_bytes=cost.wal_bytes,
        commits=cost.commits,
        deliveries=counts.requests,
        lost=max(expected - counts.arrived, await env.count_pending()),
        duplicates=counts.requests - counts.arrived,
    )


async def _collect_baseline(env: BenchEnvironment, clients: list[ChildProcess], **components: ChildProcess) -> Baseline:
    """Wait for each baseline process's result and combine them."""
    before = await env.usage(**components)
    results = [client.read_json() for client in clients]
    usage = (await env.usage(**components)).since(before)
    done = sum(int(result["done"]) for result in results)
    cost = usage.per_item(done)
    return Baseline(
        rate=sum(float(result["done"]) / max(float(result["seconds"]), 1e-9) for result in results),
        client_us=sum(float(result["cpu_seconds"]) for result in results) / done * 1e6,
        postgres_us=cost.us[POSTGRES],
        sink_us=cost.us.get("sink", 0.0),
        machine_us=cost.us[MACHINE],
        wal_bytes=cost.wal_bytes,
        commits=cost.commits,
    )


async def wait_for_drain(
    env: BenchEnvironment, expected: int, *, sink: Sink, dispatcher: ChildProcess
) -> tuple[float, DeliveryCost]:
    """Wait until the backlog is drained, and return the elapsed seconds and the cost per delivery.

    The time runs from the first delivery's arrival until all deliveries are recorded. Raise `RuntimeError` if the
    dispatcher exits or the drain times out.
    """
    deadline = time.monotonic() + DRAIN_TIMEOUT_SECONDS
    before = await env.usage(sink=sink, dispatcher=dispatcher)
    while not sink.counts().requests:  # Keep moving the starting point until the first request arrives.
        await asyncio.sleep(0.005)
        before = await env.usage(sink=sink, dispatcher=dispatcher)
        _raise_if_stalled(dispatcher, deadline)
    while sink.counts().requests < expected or await env.count_pending():
        await asyncio.sleep(0.1)
        _raise_if_stalled(dispatcher, deadline)
    usage = (await env.usage(sink=sink, dispatcher=dispatcher)).since(before)
    return usage.seconds, usage.per_item(expected)


def _raise_if_stalled(dispatcher: ChildProcess, deadline: float) -> None:
    if dispatcher.process.poll() is not None:
        raise RuntimeError("the dispatcher exited before the backlog was drained")
    if time.monotonic() > deadline:
        raise RuntimeError(f"the backlog was not drained within {DRAIN_TIMEOUT_SECONDS:.0f} s")
