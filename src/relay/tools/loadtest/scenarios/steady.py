"""Send events at a constant rate, and measure how long each takes to be accepted and delivered.

All latencies use one machine's monotonic clock and start at the request's scheduled time.
"""

from __future__ import annotations

import asyncio
import contextlib
import socket
import time
import urllib.request
from collections.abc import Iterator, Mapping
from dataclasses import dataclass, field, replace
from pathlib import Path

import msgspec

from relay.domain.auth.credentials import Proof
from relay.tools.loadtest import authentication
from relay.tools.loadtest.generator.schedule import Arrivals
from relay.tools.loadtest.installation import Installation, Tell, installation, sink_url
from relay.tools.loadtest.measurement.cpu import tree_seconds
from relay.tools.loadtest.measurement.histogram import Histogram
from relay.tools.loadtest.measurement.machine import Machine, this_machine
from relay.tools.loadtest.measurement.memory import Memory
from relay.tools.loadtest.measurement.progress import Observer, Queue
from relay.tools.loadtest.processes import Child, child
from relay.tools.loadtest.receivers import ALL_WELL, Receivers
from relay.tools.loadtest.sink import read_record

START_SECONDS = 60.0

SETTLE_SECONDS = 60.0
"""How long to wait for more deliveries after the last one. This exceeds a retry delay and a circuit breaker's first
cooldown.
"""


@dataclass(frozen=True, slots=True)
class Load:
    """The parameters of a steady load.

    Each event goes to all `endpoints`, or round-robin to one of them (`in_turn`) or to `fan_out` of them. `quorum`
    servers store an event before its 202. `auth` is None for anonymous requests. `payload_mix` overrides
    `payload_bytes` with alternating sizes.
    """

    rate: float
    seconds: float
    endpoints: int
    payload_bytes: int
    gateways: int
    dispatchers: int
    quorum: int = 1
    in_turn: bool = False
    auth: Proof | None = None
    fan_out: int | None = None
    payload_mix: tuple[int, ...] = ()
    receivers: Receivers = ALL_WELL
    arrivals: Arrivals = Arrivals.CONSTANT

    def __post_init__(self) -> None:
        """Raise `ValueError` if the endpoints cannot be divided into equal groups."""
        if self.endpoints % self.owed_to:
            raise ValueError(f"{self.endpoints} endpoints cannot be divided into groups of {self.owed_to}")

    @property
    def number(self) -> int:
        """Return the total number of requests."""
        return int(self.rate * self.seconds)

    @property
    def owed_to(self) -> int:
        """Return the number of endpoints that receive each event."""
        return 1 if self.in_turn else self.fan_out or self.endpoints

    @property
    def types(self) -> int:
        """Return the number of event types, one per endpoint group, or 0 if all endpoints receive every event."""
        return 0 if self.owed_to == self.endpoints and not self.in_turn else self.endpoints // self.owed_to

    @property
    def sizes(self) -> tuple[int, ...]:
        """Return the payload sizes to cycle through."""
        return self.payload_mix or (self.payload_bytes,)


@dataclass(frozen=True, slots=True)
class Backlog:
    """A backlog of `events` for each URL."""

    urls: tuple[str, ...]
    events: int


@dataclass(frozen=True, slots=True)
class Steady:
    """The results of a steady load. Costs are CPU microseconds per event.

    `answered_ms` and `arrived_ms` are percentiles of the latency to Relay's 202 and to the endpoint's 200. `answered`
    and `arrived` are the encoded histograms. `lost` deliveries were accepted but did not arrive, and `owed` of those
    are still pending in the database. A delivery to a dead endpoint is lost only if it is no longer pending. `late_ms`
    is the longest delay in sending a request.
    """

    load: Load
    answers: dict[str, int]
    answered_ms: dict[str, float]
    arrived_ms: dict[str, float]
    lost: int
    duplicates: int
    gateway_us: float
    dispatcher_us: float
    postgres_us: float
    answered: str = ""
    arrived: str = ""
    deliveries: int = 0
    owed: int = 0
    undeliverable: int = 0
    refusals: dict[str, int] = field(default_factory=dict)
    late_ms: float = 0.0
    generator_us: float = 0.0
    queue: Queue | None = None
    memory: dict[str, Memory] = field(default_factory=dict)

    def faults(self) -> list[str]:
        """Return a message for each failure of the run."""
        found = []
        if not self.deliveries:
            found.append("no accepted event had a delivery")
        if self.lost > self.owed:
            found.append(f"{self.lost - self.owed:,} of {self.deliveries:,} accepted deliveries were lost")
        if self.owed:
            found.append(
                f"{self.owed:,} deliveries were still pending {SETTLE_SECONDS:.0f} s after the last one arrived"
            )
        return found


def run(load: Load, tell: Tell) -> tuple[Steady, Machine]:
    """Run the load in a temporary environment. Raise `RuntimeError` if a child process fails."""
    with installation(tell) as ground:
        machine = this_machine(asyncio.run(ground.version()))
        return asyncio.run(measure(load, ground)), machine


async def measure(load: Load, ground: Installation, *, beside: Backlog | None = None) -> Steady:
    """Run the load and wait until the accepted events are delivered. Raise `RuntimeError` on failure.

    `other_backlog` is created before the load starts and is not waited for.
    """
    bind = f"127.0.0.1:{_free_port()}"
    record, due_at = ground.folder / "arrivals", ground.folder / "due"
    with contextlib.ExitStack() as stack:
        sink = stack.enter_context(child("relay.tools.loadtest.sink", *_sink_arguments(load, record)))
        refused = stack.enter_context(_refusing())
        urls = [refused if load.receivers.is_dead(place) else "" for place in range(load.endpoints)]
        alive = sink_url(sink)
        await ground.subscribe([url or alive for url in urls], of_a_type=load.owed_to if load.types else None)
        if beside is not None:
            await ground.owe(beside.urls, beside.events, load.payload_bytes)
        gateway = stack.enter_context(ground.gateway(bind, load.gateways, quorum=load.quorum))
        dispatcher = stack.enter_context(ground.dispatcher(load.dispatchers, quorum=load.quorum))
        await _ready(bind, gateway)
        environ = {}
        if load.auth is not None:
            secret = await asyncio.to_thread(authentication.make_source, f"http://{bind}", load.auth)
            environ = {authentication.SECRET: secret}
        ground.tell(f"posting {load.number:,} events")

        def spent() -> tuple[float, float, float]:
            return tree_seconds(gateway.pid), tree_seconds(dispatcher.pid), ground.postgres_seconds()

        trees = {"gateway": gateway.pid, "dispatcher": dispatcher.pid}
        observer = Observer(ground, sink, trees, load.seconds, load.rate * load.owed_to)
        before = spent()
        arguments = _post_arguments(load, f"http://{bind}/v1/events", due_at, observer.parts)
        posts = stack.enter_context(child("relay.tools.loadtest.generator.open_loop", *arguments, environ=environ))
        report = await observer.until_done(posts)
        due = msgspec.json.decode(due_at.read_bytes(), type=dict[str, float])
        undeliverable = int(report["undeliverable"])
        owed = await _settled(ground, sink, len(due), undeliverable, all_owed=beside is None)
        costs = [(after - at_first) / load.number * 1e6 for after, at_first in zip(spent(), before, strict=True)]
        counts = sink.ask()
        steady = Steady(
            load=load,
            answers=report["answers"],
            answered_ms=Histogram.decode(report["answered"]).percentiles(),
            arrived_ms={},
            lost=0,
            duplicates=_answered_200(counts),
            gateway_us=costs[0],
            dispatcher_us=costs[1],
            postgres_us=costs[2],
            answered=report["answered"],
            deliveries=len(due) + undeliverable,
            owed=owed,
            undeliverable=undeliverable,
            refusals={name: int(counts[name]) for name in ("failed", "throttled", "slow", "cut")},
            late_ms=round(report["late"] * 1000, 3),
            generator_us=report["cpu_seconds"] / load.number * 1e6,
            queue=observer.queue(),
            memory=observer.memory(),
        )
    return with_arrivals(steady, record, due, all_owed=beside is None)


def with_arrivals(steady: Steady, record: Path, due: Mapping[str, float], *, all_owed: bool) -> Steady:
    """Complete the results with the arrivals that the sink wrote on exit.

    In the input, `owed` is the total backlog and `duplicates` counts every arrival.
    """
    arrived, distinct = Histogram(), 0
    for _, seconds in _first_arrivals(record, due):
        distinct += 1
        if seconds is not None:
            arrived.record(seconds)
    missing = len(due) - arrived.total
    gone, late = missing, 0
    if all_owed:
        # Subtract the dead endpoints' backlog first, because it never shrinks.
        late = min(missing, max(0, steady.owed - steady.undeliverable))
        gone = max(0, missing + steady.undeliverable - steady.owed)
    return replace(
        steady,
        arrived_ms=arrived.percentiles(),
        arrived=arrived.encode(),
        lost=gone + late,
        owed=late,
        duplicates=steady.duplicates - distinct,
    )


def _sink_arguments(load: Load, record: Path) -> tuple[str, ...]:
    capacity = load.number * load.owed_to * 2
    return ("--record", str(record), "--capacity", str(capacity), *load.receivers.arguments())


def _post_arguments(load: Load, url: str, due_at: Path, parts: int) -> list[str]:
    arguments = {
        "--url": url,
        "--rate": load.rate,
        "--number": load.number,
        "--arrivals": load.arrivals,
        "--seed": load.receivers.seed,
        "--types": load.types,
        "--dead": load.receivers.dead,
        "--parts": parts,
        "--due-at": due_at,
    }
    if load.auth is not None:
        arguments["--auth"] = load.auth
    sizes = [text for size in load.sizes for text in ("--payload-bytes", str(size))]
    return [*(str(each) for pair in arguments.items() for each in pair), *sizes]


def _first_arrivals(record: Path, due: Mapping[str, float]) -> Iterator[tuple[str, float | None]]:
    """Yield each delivery's ID and the latency of its first arrival, which is None if it was not part of the load."""
    seen = set()
    for delivery, at in read_record(record):
        if delivery not in seen:
            seen.add(delivery)
            yield delivery, at - due[delivery] if delivery in due else None


def _answered_200(counts: Mapping[str, int]) -> int:
    return counts["requests"] - counts["failed"] - counts["throttled"] - counts["cut"]


@contextlib.contextmanager
def _refusing() -> Iterator[str]:
    """Yield a URL whose port is reserved but refuses connections."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{held.getsockname()[1]}/"


async def _settled(ground: Installation, sink: Child, expected: int, undeliverable: int, *, all_owed: bool) -> int:
    """Wait until all deliveries have arrived and are recorded, or until they stop arriving.

    Return the remaining backlog, which includes deliveries to dead endpoints.
    """
    arrived, owed = -1, 0
    deadline = time.monotonic() + SETTLE_SECONDS
    # Poll, because the other processes send no notifications.
    while time.monotonic() < deadline:
        counted = _answered_200(sink.ask())
        owed = await ground.owed() if all_owed else 0
        if counted >= expected and owed <= undeliverable:
            break
        if counted > arrived:
            arrived, deadline = counted, time.monotonic() + SETTLE_SECONDS
        await asyncio.sleep(0.1)
    return owed


async def _ready(bind: str, gateway: Child) -> None:
    """Wait until the gateway is ready and sees a dispatcher, so that startup is not measured."""
    deadline = time.monotonic() + START_SECONDS
    while time.monotonic() < deadline:
        if gateway.process.poll() is not None:
            raise RuntimeError("the gateway exited before it was ready")
        if await asyncio.to_thread(_answers, f"http://{bind}/readyz"):
            return
        await asyncio.sleep(0.1)
    raise RuntimeError(f"the gateway was not ready within {START_SECONDS:.0f} s")


def _answers(url: str) -> bool:
    try:
        with urllib.request.urlopen(url, timeout=5.0) as response:  # noqa: S310 - our own gateway
            return bool(response.status == 200)
    except OSError:
        return False


def _free_port() -> int:
    with socket.socket() as probe:
        probe.bind(("127.0.0.1", 0))
        port: int = probe.getsockname()[1]
        return port
