"""Send events at a constant rate, and measure how long each takes to be accepted and delivered.

All latencies use one machine's monotonic clock and start at the request's scheduled time. The sink is the server that
stands in for all endpoints. A dead endpoint is one that refuses connections.
"""

import asyncio
import contextlib
import socket
import time
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path
from urllib.error import HTTPError

import msgspec

from relay.domain.auth.credentials import Proof
from relay.extras.loadtest import authentication
from relay.extras.loadtest.generator.schedule import Arrivals
from relay.extras.loadtest.installation import BenchEnvironment, ProgressCallback, bench_environment
from relay.extras.loadtest.measurement.cpu import tree_seconds
from relay.extras.loadtest.measurement.histogram import Histogram
from relay.extras.loadtest.measurement.machine import MachineInfo, this_machine
from relay.extras.loadtest.measurement.memory import MemoryUsage
from relay.extras.loadtest.measurement.progress import BacklogTrend, LoadObserver
from relay.extras.loadtest.processes import ChildProcess, child_process
from relay.extras.loadtest.receivers import ALL_HEALTHY, ReceiverBehavior
from relay.extras.loadtest.sink import Sink, start_sink

START_TIMEOUT_SECONDS = 60.0

SETTLE_SECONDS = 60.0
"""Stop waiting for deliveries if none arrives for this long.

The value is long enough to cover a retry delay and a circuit breaker's first cooldown.
"""


@dataclass(frozen=True, slots=True)
class LoadSpec:
    """The parameters of a steady load. By default, each event goes to all endpoints."""

    rate: float
    seconds: float
    endpoints: int
    payload_bytes: int
    gateways: int
    dispatchers: int
    quorum: int = 1
    """The number of database servers that must store an event before the gateway returns 202."""
    in_turn: bool = False
    """Whether each event goes to only one endpoint, chosen round-robin."""
    auth: Proof | None = None
    """The authentication method, or None for anonymous requests."""
    fan_out: int | None = None
    """If set, each event goes to this many endpoints, chosen round-robin."""
    payload_mix: tuple[int, ...] = ()
    """If set, requests cycle through these payload sizes instead of using `payload_bytes`."""
    receivers: ReceiverBehavior = ALL_HEALTHY
    arrivals: Arrivals = Arrivals.CONSTANT

    def __post_init__(self) -> None:
        if self.endpoints % self.endpoints_per_event:
            raise ValueError(f"{self.endpoints} endpoints cannot be divided into groups of {self.endpoints_per_event}")

    @property
    def number(self) -> int:
        """The total number of requests."""
        return int(self.rate * self.seconds)

    @property
    def endpoints_per_event(self) -> int:
        if self.in_turn:
            return 1
        return self.fan_out or self.endpoints

    @property
    def types(self) -> int:
        """The number of event types needed to give each group of endpoints its own type.

        It is 0 if every event goes to all endpoints.
        """
        if self.endpoints_per_event == self.endpoints and not self.in_turn:
            return 0
        return self.endpoints // self.endpoints_per_event

    @property
    def sizes(self) -> tuple[int, ...]:
        """The payload sizes to cycle through."""
        return self.payload_mix or (self.payload_bytes,)


@dataclass(frozen=True, slots=True)
class BacklogSpec:
    """A backlog to create: one endpoint per URL, each with `events` pending deliveries."""

    urls: tuple[str, ...]
    events: int


@dataclass(frozen=True, slots=True)
class SteadyResult:
    """The results of a steady load. Fields that end in `_us` are CPU microseconds per event."""

    load: LoadSpec
    answers: dict[str, int]
    """The number of the gateway's responses, by status code or error."""
    answered_ms: dict[str, float]
    """Percentiles of the latency until Relay returned 202."""
    arrived_ms: dict[str, float]
    """Percentiles of the latency until the endpoint returned 200."""
    lost: int
    """The number of accepted deliveries that did not arrive.

    A delivery to an endpoint that refuses connections counts only if it is no longer pending.
    """
    duplicates: int
    gateway_us: float
    dispatcher_us: float
    postgres_us: float
    answered: str = ""
    """The encoded histogram from which `answered_ms` was computed."""
    arrived: str = ""
    """The encoded histogram from which `arrived_ms` was computed."""
    deliveries: int = 0
    owed: int = 0
    """The number of deliveries counted in `lost` that are still pending in the database."""
    undeliverable: int = 0
    """The number of deliveries to dead endpoints."""
    refusals: dict[str, int] = field(default_factory=dict)
    """The number of requests that the sink failed, throttled or delayed, or whose client disconnected (`cut`)."""
    late_ms: float = 0.0
    """The furthest that sending fell behind schedule."""
    generator_us: float = 0.0
    queue: BacklogTrend | None = None
    memory: dict[str, MemoryUsage] = field(default_factory=dict)

    def errors(self) -> list[str]:
        """Return a message for each failure of the run."""
        messages = []
        if not self.deliveries:
            messages.append("no deliveries were created during the run")
        if self.lost > self.owed:
            messages.append(f"{self.lost - self.owed:,} of {self.deliveries:,} accepted deliveries were lost")
        if self.owed:
            messages.append(
                f"{self.owed:,} deliveries were still pending {SETTLE_SECONDS:.0f} s after the last one arrived"
            )
        return messages


@dataclass(frozen=True, slots=True)
class _Deployment:
    """The running processes under test. `url` is the gateway's base URL."""

    url: str
    gateway: ChildProcess
    dispatcher: ChildProcess
    sink: Sink


@dataclass(frozen=True, slots=True)
class SettledLoad:
    """The state of a load's deliveries after they have stopped arriving."""

    due: Mapping[str, float]
    """The scheduled time of each delivery, by ID."""
    successes: int
    """The number of requests that the sink accepted, including duplicates."""
    backlog: int | None
    """The number of pending deliveries, including those to dead endpoints. It is None if they were not counted."""


def run(load: LoadSpec, on_progress: ProgressCallback) -> tuple[SteadyResult, MachineInfo]:
    """Run the load in a temporary environment. Raise `RuntimeError` if a child process fails."""
    with bench_environment(on_progress) as env:
        machine = this_machine(asyncio.run(env.version()))
        return asyncio.run(measure(load, env)), machine


async def measure(load: LoadSpec, env: BenchEnvironment, *, other_backlog: BacklogSpec | None = None) -> SteadyResult:
    """Run the load and wait until the accepted events are delivered. Raise `RuntimeError` on failure.

    `other_backlog` adds endpoints with pending deliveries before the load starts. The run does not wait for those
    deliveries.
    """
    bind = f"127.0.0.1:{free_port()}"
    check_backlog = other_backlog is None  # Otherwise the pending deliveries are not all this load's.
    with start_sink(seed=load.receivers.seed) as sink, refusing_url() as dead_url:
        sink_url = sink.url(load.receivers.in_sink())
        urls = [dead_url if load.receivers.is_dead(index) else sink_url for index in range(load.endpoints)]
        await env.subscribe(urls, endpoints_per_type=load.endpoints_per_event if load.types else None)
        if other_backlog is not None:
            await env.add_backlog(other_backlog.urls, other_backlog.events, load.payload_bytes)
        with (
            env.gateway(bind, load.gateways, quorum=load.quorum) as gateway,
            env.dispatcher(load.dispatchers, quorum=load.quorum) as dispatcher,
        ):
            await wait_until_ready(bind, gateway)
            deployment = _Deployment(f"http://{bind}", gateway, dispatcher, sink)
            partial_result, settled = await _send_load(load, env, deployment, check_backlog=check_backlog)
        return with_arrivals(partial_result, sink.arrivals(), settled)


async def _send_load(
    load: LoadSpec, env: BenchEnvironment, deployment: _Deployment, *, check_backlog: bool
) -> tuple[SteadyResult, SettledLoad]:
    """Send the load. Return a partial result, which `with_arrivals` completes, and the state of the deliveries."""
    sink = deployment.sink
    schedule_file = env.directory / "due"  # The generator writes the scheduled times to this file.
    environ = await _generator_environ(load, deployment.url)
    env.report(f"posting {load.number:,} events")
    root_pids = {"gateway": deployment.gateway.pid, "dispatcher": deployment.dispatcher.pid}

    def cpu_times() -> list[float]:
        """Return the CPU seconds of the gateway, the dispatcher and PostgreSQL."""
        return [*map(tree_seconds, root_pids.values()), env.postgres_seconds()]

    observer = LoadObserver(env, sink, root_pids, load.seconds, load.rate * load.endpoints_per_event)
    cpu_before = cpu_times()
    arguments = _generator_arguments(load, f"{deployment.url}/v1/events", schedule_file, observer.parts)
    with child_process("relay.extras.loadtest.generator.open_loop", *arguments, environ=environ) as generator:
        report = await observer.until_done(generator)
        due = msgspec.json.decode(schedule_file.read_bytes(), type=dict[str, float])
        undeliverable = int(report["undeliverable"])
        backlog = await _wait_until_settled(env, sink, len(due), undeliverable, check_backlog=check_backlog)
        gateway_us, dispatcher_us, postgres_us = [
            (after - before) / load.number * 1e6 for after, before in zip(cpu_times(), cpu_before, strict=True)
        ]
        counts = sink.counts()
        steady = SteadyResult(
            load=load,
            answers=report["statuses"],
            answered_ms=Histogram.decode(report["latencies"]).percentiles(),
            arrived_ms={},
            lost=0,
            duplicates=0,
            gateway_us=gateway_us,
            dispatcher_us=dispatcher_us,
            postgres_us=postgres_us,
            answered=report["latencies"],
            deliveries=len(due) + undeliverable,
            undeliverable=undeliverable,
            refusals={"failed": counts.failed, "throttled": counts.throttled, "slow": counts.slow, "cut": counts.cut},
            late_ms=round(report["late"] * 1000, 3),
            generator_us=report["cpu_seconds"] / load.number * 1e6,
            queue=observer.queue(),
            memory=observer.memory(),
        )
    return steady, SettledLoad(due, counts.successes, backlog if check_backlog else None)


def with_arrivals(steady: SteadyResult, arrivals: Mapping[str, float], settled: SettledLoad) -> SteadyResult:
    """Add delivery latencies, losses and duplicates to the partial result from `_send_load`.

    `arrivals` maps delivery IDs to their arrival times.
    """
    arrived = Histogram()
    for delivery in settled.due.keys() & arrivals.keys():
        arrived.record(arrivals[delivery] - settled.due[delivery])
    missing = len(settled.due) - arrived.total
    # A missing delivery is either still pending in the database, or gone.
    gone, still_pending = missing, 0
    if settled.backlog is not None:
        # Deliveries to dead endpoints should all stay pending. If some do not, this can be negative and add to `gone`.
        live_backlog = settled.backlog - steady.undeliverable
        still_pending = min(missing, max(0, live_backlog))
        gone = max(0, missing - live_backlog)
    return replace(
        steady,
        arrived_ms=arrived.percentiles(),
        arrived=arrived.encode(),
        lost=gone + still_pending,
        owed=still_pending,
        duplicates=settled.successes - len(arrivals),
    )


def _generator_arguments(load: LoadSpec, url: str, schedule_file: Path, progress_reports: int) -> list[str]:
    arguments = {
        "--url": url,
        "--rate": load.rate,
        "--number": load.number,
        "--arrivals": load.arrivals,
        "--seed": load.receivers.seed,
        "--types": load.types,
        "--dead": load.receivers.dead,
        "--parts": progress_reports,
        "--due-at": schedule_file,
    }
    if load.auth is not None:
        arguments["--auth"] = load.auth
    command_line = []
    for flag, value in arguments.items():
        command_line += [flag, str(value)]
    for size in load.sizes:
        command_line += ["--payload-bytes", str(size)]
    return command_line


async def _generator_environ(load: LoadSpec, url: str) -> dict[str, str]:
    """Create a source if the load is authenticated, and return the variables that pass its secret to the generator."""
    if load.auth is None:
        return {}
    return {authentication.SECRET_VARIABLE: await asyncio.to_thread(authentication.create_source, url, load.auth)}


@contextlib.contextmanager
def refusing_url(scheme: str = "http") -> Iterator[str]:
    """Yield a URL whose port is reserved but refuses connections."""
    with socket.socket() as bound_socket:
        bound_socket.bind(("127.0.0.1", 0))
        yield f"{scheme}://127.0.0.1:{bound_socket.getsockname()[1]}/"


async def _wait_until_settled(
    env: BenchEnvironment, sink: Sink, expected: int, undeliverable: int, *, check_backlog: bool
) -> int:
    """Wait until all deliveries have arrived and are marked as delivered, or until they stop arriving.

    Return the remaining backlog, which includes deliveries to dead endpoints.
    """
    arrived, backlog = -1, 0
    deadline = time.monotonic() + SETTLE_SECONDS
    # Poll, because the other processes send no notifications.
    while time.monotonic() < deadline:
        counted = sink.counts().successes
        backlog = await env.count_pending() if check_backlog else 0
        if counted >= expected and backlog <= undeliverable:
            break
        if counted > arrived:
            arrived, deadline = counted, time.monotonic() + SETTLE_SECONDS
        await asyncio.sleep(0.1)
    return backlog


async def wait_until_ready(bind: str, gateway: ChildProcess, *, path: str = "/readyz") -> None:
    """Wait until the gateway is ready and sees a dispatcher, so that startup is not measured."""
    deadline = time.monotonic() + START_TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        if gateway.process.poll() is not None:
            raise RuntimeError("the gateway exited before it was ready")
        if await asyncio.to_thread(_is_ready, f"http://{bind}{path}"):
            return
        await asyncio.sleep(0.02)
    raise RuntimeError(f"the gateway was not ready within {START_TIMEOUT_SECONDS:.0f} s")


def _is_ready(url: str) -> bool:
    try:
        with authentication.NO_PROXY.open(url, timeout=5.0) as response:
            return bool(response.status == 200)
    except HTTPError as error:
        error.close()  # It is also the response, and holds the connection.
        return False
    except OSError:
        return False


def free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port: int = probe.getsockname()[1]
        return port
