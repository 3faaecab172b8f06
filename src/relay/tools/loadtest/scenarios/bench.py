"""`make bench`: drain a backlog and sustain a steady load, and compare them with two baselines.

No test depends on these timings. Every value in a report comes from one run on one machine, because only ratios are
comparable between machines.
"""

from __future__ import annotations

import asyncio
import contextlib
import os
import time
from dataclasses import dataclass
from pathlib import Path

from relay.tools.loadtest.backlog import Shape
from relay.tools.loadtest.installation import NOWHERE, Installation, Tell, installation, sink_url
from relay.tools.loadtest.measurement.costs import watching
from relay.tools.loadtest.measurement.cpu import MACHINE, POSTGRES, Cost
from relay.tools.loadtest.processes import Child, child
from relay.tools.loadtest.scenarios.steady import Load, Steady, measure
from relay.tools.loadtest.sink import read_record

LIMIT_SECONDS = 600.0
"""A drain that takes longer than this fails."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The backlog to drain, the number of dispatcher processes, and an optional steady load to run afterward."""

    shape: Shape
    workers: int
    load: Load | None = None


@dataclass(frozen=True, slots=True)
class Floor:
    """The throughput of one component in isolation, with its CPU microseconds, WAL bytes and commits per item."""

    rate: float
    client_us: float
    postgres_us: float
    sink_us: float
    machine_us: float
    wal_bytes: float
    commits: float


@dataclass(frozen=True, slots=True)
class Drain:
    """The results of a drain. `lost` deliveries never reached the sink or were not recorded as delivered.

    `machine_us` is the whole machine's CPU time per delivery, including the kernel.
    """

    rate: float
    dispatcher_us: float
    postgres_us: float
    sink_us: float
    machine_us: float
    wal_bytes: float
    commits: float
    deliveries: int
    lost: int
    duplicates: int


@dataclass(frozen=True, slots=True)
class Sustained:
    """The results of the steady load, and its cost per event."""

    steady: Steady
    cost: Cost


@dataclass(frozen=True, slots=True)
class Report:
    """The results of one run.

    `ratio` is the drain rate divided by the slower baseline's rate. `busy` is the one-minute load average before the
    run.
    """

    plan: Plan
    busy: float
    cores: int
    client_floor: Floor
    queue_floor: Floor
    drain: Drain
    sustained: Sustained | None
    ratio: float


def run(plan: Plan, tell: Tell) -> Report:
    """Measure both baselines, the drain and the steady load. Raise `RuntimeError` if a child process fails."""
    busy = os.getloadavg()[0]
    with installation(tell) as ground:
        bench = _Bench(plan, ground)
        client_floor = asyncio.run(bench.client_floor())
        queue_floor = asyncio.run(bench.queue_floor())
        drain = asyncio.run(bench.drain())
        sustained = asyncio.run(kept_up(plan.load, ground)) if plan.load else None
    ratio = drain.rate / min(client_floor.rate, queue_floor.rate)
    return Report(plan, busy, os.cpu_count() or 1, client_floor, queue_floor, drain, sustained, ratio)


async def kept_up(load: Load, ground: Installation) -> Sustained:
    """Run a steady load and measure its resource usage."""
    async with watching(ground) as watch:
        steady = await measure(load, ground)
    return Sustained(steady, watch.spent().each(load.number))


class _Bench:
    """The measurements of one run, against one server with durable defaults."""

    def __init__(self, plan: Plan, ground: Installation) -> None:
        self._plan = plan
        self._ground = ground

    async def client_floor(self) -> Floor:
        """Send as many requests as the backlog has deliveries, without a queue."""
        shape = self._plan.shape
        await self._ground.migrate()
        self._ground.tell("baseline: HTTP client only")
        with child("relay.tools.loadtest.sink") as sink:
            return await bare_client(
                self._ground, sink, sink_url(sink), shape.deliveries, shape.payload_bytes, self._plan.workers
            )

    async def queue_floor(self) -> Floor:
        """Claim and record a backlog without sending it."""
        await self._ground.fill(NOWHERE, self._plan.shape)
        self._ground.tell("baseline: queue only")
        with contextlib.ExitStack() as stack:
            environ = {"DATABASE_URL": self._ground.dsn}
            clients = [
                stack.enter_context(child("relay.tools.loadtest.scenarios.floors", "queue", environ=environ))
                for _ in range(self._plan.workers)
            ]
            return await _floor(self._ground, clients)

    async def drain(self) -> Drain:
        """Run dispatchers until they have delivered the backlog to the sink."""
        plan, record = self._plan, self._ground.folder / "arrivals"
        owed = plan.shape.deliveries
        with child("relay.tools.loadtest.sink", "--record", str(record), "--capacity", str(owed * 2)) as sink:
            await self._ground.fill(sink_url(sink), plan.shape)
            self._ground.tell(f"drain: {plan.workers} dispatcher process(es)")
            with self._ground.dispatcher(plan.workers) as dispatcher:
                seconds, cost = await drained(self._ground, owed, sink=sink, dispatcher=dispatcher)
            deliveries = sink.ask()["requests"]
        arrived = {delivery for delivery, _ in read_record(record)}
        return Drain(
            rate=owed / seconds,
            dispatcher_us=cost.us["dispatcher"],
            postgres_us=cost.us[POSTGRES],
            sink_us=cost.us["sink"],
            machine_us=cost.us[MACHINE],
            wal_bytes=cost.wal_bytes,
            commits=cost.commits,
            deliveries=deliveries,
            lost=max(owed - len(arrived), await self._ground.owed()),
            duplicates=deliveries - len(arrived),
        )


async def bare_client(
    ground: Installation,
    sink: Child,
    url: str,
    requests: int,
    payload_bytes: int,
    workers: int,
    authority: Path | None = None,
) -> Floor:
    """Send requests from `workers` processes without a queue. `ca_file` is the CA certificate of a TLS sink."""
    arguments = ["client", "--url", url, "--requests", str(requests // workers), "--payload-bytes", str(payload_bytes)]
    if authority is not None:
        arguments += ["--authority", str(authority)]
    with contextlib.ExitStack() as stack:
        clients = [
            stack.enter_context(child("relay.tools.loadtest.scenarios.floors", *arguments)) for _ in range(workers)
        ]
        return await _floor(ground, clients, sink=sink)


async def _floor(ground: Installation, clients: list[Child], **parties: Child) -> Floor:
    """Wait for each baseline process's result and combine them."""
    before = await ground.spent(**parties)
    lines = [each.line() for each in clients]
    spent = (await ground.spent(**parties)).since(before)
    done = sum(int(line["done"]) for line in lines)
    cost = spent.each(done)
    return Floor(
        rate=sum(float(line["done"]) / max(float(line["seconds"]), 1e-9) for line in lines),
        client_us=sum(float(line["cpu_seconds"]) for line in lines) / done * 1e6,
        postgres_us=cost.us[POSTGRES],
        sink_us=cost.us.get("sink", 0.0),
        machine_us=cost.us[MACHINE],
        wal_bytes=cost.wal_bytes,
        commits=cost.commits,
    )


async def drained(ground: Installation, owed: int, *, sink: Child, dispatcher: Child) -> tuple[float, Cost]:
    """Return the seconds from the first delivery until all are recorded, and the cost per delivery.

    Raise `RuntimeError` if the dispatcher exits or the drain times out.
    """
    deadline = time.monotonic() + LIMIT_SECONDS
    before = await ground.spent(sink=sink, dispatcher=dispatcher)
    while not sink.ask()["requests"]:
        await asyncio.sleep(0.005)
        before = await ground.spent(sink=sink, dispatcher=dispatcher)
        _check(dispatcher, deadline)
    while sink.ask()["requests"] < owed or await ground.owed():
        await asyncio.sleep(0.1)
        _check(dispatcher, deadline)
    spent = (await ground.spent(sink=sink, dispatcher=dispatcher)).since(before)
    return spent.seconds, spent.each(owed)


def _check(dispatcher: Child, deadline: float) -> None:
    if dispatcher.process.poll() is not None:
        raise RuntimeError("the dispatcher exited before the backlog was drained")
    if time.monotonic() > deadline:
        raise RuntimeError(f"the backlog was not drained within {LIMIT_SECONDS:.0f} s")
