"""`make load-test`: run the same workload under different configurations, varying one setting at a time.

Each measurement uses a fresh database. The baseline configuration is measured first, halfway and last, to estimate the
noise. Results are saved after every step, so a later failure does not lose them.
"""

from __future__ import annotations

import asyncio
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace

import msgspec

from relay import settings
from relay.tools.loadtest.backlog import Shape
from relay.tools.loadtest.installation import IN_FLIGHT, Installation, Tell, installation, sink_url
from relay.tools.loadtest.measurement.machine import Machine, this_machine
from relay.tools.loadtest.processes import child
from relay.tools.loadtest.receivers import ALL_WELL, Receivers, Share
from relay.tools.loadtest.scenarios.bench import drained
from relay.tools.loadtest.scenarios.steady import Load, Steady, measure

FORM = "relay loadtest sweep, 1"

_DEFAULTS = settings.read({})


@dataclass(frozen=True, slots=True, order=True)
class Configuration:
    """Process counts, settings, and each endpoint's `max_in_flight`."""

    gateways: int = 1
    dispatchers: int = 2
    claim_batch: int = _DEFAULTS.claim_batch
    pool: int = _DEFAULTS.database_pool
    concurrency: int = _DEFAULTS.global_concurrency
    in_flight: int = IN_FLIGHT

    def settings(self) -> dict[str, str]:
        """Return the settings as environment variables."""
        return {
            "RELAY_CLAIM_BATCH": str(self.claim_batch),
            "RELAY_DATABASE_POOL": str(self.pool),
            "RELAY_GLOBAL_CONCURRENCY": str(self.concurrency),
        }


BASE = Configuration()


@dataclass(frozen=True, slots=True)
class Knob:
    """A setting to vary: its field in `SweepConfiguration`, its display name, and the values to try.

    Each measurement drains `share` of the plan's events to `endpoints` endpoints that respond after `delay` seconds.
    """

    name: str
    called: str
    values: tuple[int, ...]
    base: Configuration = BASE
    endpoints: int = 1
    delay: float = 0.0
    share: float = 1.0

    def configurations(self) -> Iterator[Configuration]:
        """Yield a configuration for each value, including the baseline's."""
        for value in sorted({*self.values, getattr(self.base, self.name)}):
            yield replace(self.base, **{self.name: value})


KNOBS = (
    Knob("dispatchers", "dispatcher processes", (1, 2, 3, 4)),
    Knob("claim_batch", "`RELAY_CLAIM_BATCH`", (50, 150, 300, 600, 1200)),
    Knob("pool", "`RELAY_DATABASE_POOL`", (6, 9, 16)),
    Knob("concurrency", "`RELAY_GLOBAL_CONCURRENCY`", (64, 128, 256, 512, 1024), endpoints=8, delay=0.05, share=0.2),
    Knob(
        "in_flight",
        "`max_in_flight` of the endpoint",
        (16, 32, 64, 128, 256),
        base=replace(BASE, in_flight=32),
        delay=0.05,
        share=0.2,
    ),
)
"""Concurrency limits are measured with 50 ms receivers, because instant responses never reach those limits."""

LOADS = ((1, 1), (1, 2), (2, 2))
"""The gateway and dispatcher process counts for the steady loads."""


@dataclass(frozen=True, slots=True)
class Plan:
    """The knobs to vary, the backlog size, and the rates and duration of the steady loads."""

    knobs: tuple[Knob, ...] = KNOBS
    events: int = 30_000
    payload_bytes: int = 500
    rates: tuple[float, ...] = (500.0, 2_000.0, 4_000.0)
    seconds: float = 8.0
    loads: tuple[tuple[int, int], ...] = LOADS


@dataclass(frozen=True, slots=True)
class Drained:
    """A drain's deliveries per second, with the CPU microseconds, WAL bytes and commits per delivery."""

    rate: float
    dispatcher_us: float
    postgres_us: float
    wal_bytes: float
    commits: float


@dataclass(frozen=True, slots=True)
class Step:
    """One measurement: a drain, or a steady load if `rate` is set. `again` marks a repeat of the baseline."""

    configuration: Configuration
    knob: str = ""
    events: int = 0
    endpoints: int = 1
    delay: float = 0.0
    rate: float = 0.0
    again: bool = False


@dataclass(frozen=True, slots=True)
class Measured:
    """The result of a step. `fault` is the error message if the step failed."""

    step: Step
    drained: Drained | None = None
    steady: Steady | None = None
    fault: str = ""

    def faults(self) -> list[str]:
        """Return a message for each failure of the step."""
        lost = [] if self.steady is None else self.steady.faults()
        return [*lost, *([self.fault] if self.fault else [])]


@dataclass(slots=True)
class Sweep:
    """The results of a sweep so far. `seconds` is the elapsed time."""

    plan: Plan
    machine: Machine
    measured: list[Measured] = field(default_factory=list)
    steps: int = 0
    seconds: float = 0.0
    form: str = FORM

    @property
    def is_whole(self) -> bool:
        """Return whether every step was run."""
        return len(self.measured) == self.steps

    def faults(self) -> list[str]:
        """Return a message for each loss of deliveries and each failed step."""
        return [f"{told(each.step)}: {fault}" for each in self.measured for fault in each.faults()]


class NotASweep(ValueError):
    """The file is not a sweep result in the supported format."""


def read(text: str | bytes) -> Sweep:
    """Parse a result file. Raise `InvalidSweepFile` if it is not one."""
    try:
        sweep = msgspec.json.decode(text, type=Sweep)
    except msgspec.MsgspecError as fault:
        raise NotASweep(f"not a sweep result: {fault}") from fault
    if sweep.form != FORM:
        raise NotASweep(f"the format is {sweep.form!r}, but {FORM!r} was expected")
    return sweep


def written(sweep: Sweep) -> str:
    """Return the contents of a result file."""
    return msgspec.json.format(msgspec.json.encode(sweep), indent=1).decode() + "\n"


def steps(plan: Plan) -> list[Step]:
    """Return the steps in order. Only the baseline drain repeats: it runs first, halfway and last."""
    found: list[Step] = []
    for knob in plan.knobs:
        events = max(1, round(plan.events * knob.share))
        for configuration in knob.configurations():
            step = Step(configuration, knob.name, events, knob.endpoints, knob.delay)
            if not any(_alike(step, each) for each in found):
                found.append(step)
    drains = [step for step in found if step.configuration == BASE and not step.delay]
    base = drains[:1]
    found = base + [step for step in found if step not in base]
    found += [Step(Configuration(*processes), rate=rate) for processes in plan.loads for rate in plan.rates]
    again = [replace(step, again=True) for step in base]
    middle = len(found) // 2
    return [*found[:middle], *again, *found[middle:], *again]


def _alike(one: Step, other: Step) -> bool:
    return replace(one, knob="") == replace(other, knob="")


def of_knob(sweep: Sweep, knob: Knob) -> list[Measured]:
    """Return a knob's results sorted by value, including configurations that it shares with other knobs."""
    wanted = set(knob.configurations())
    found = [
        each
        for each in sweep.measured
        if each.step.configuration in wanted
        and (each.step.endpoints, each.step.delay) == (knob.endpoints, knob.delay)
        and not each.step.rate
        and not each.step.again
    ]
    return sorted(found, key=lambda each: int(getattr(each.step.configuration, knob.name)))


def run(plan: Plan, tell: Tell, keep: Callable[[Sweep], None]) -> Sweep:
    """Run all steps, saving the results after each. If interrupted, return the results so far."""
    to_do = steps(plan)
    began = time.monotonic()
    with installation(_silence) as ground:
        sweep = Sweep(plan, this_machine(asyncio.run(ground.version())), steps=len(to_do))
    try:
        for place, step in enumerate(to_do):
            tell(f"{place + 1} of {len(to_do)}: {told(step)}{_left(time.monotonic() - began, place, len(to_do))}")
            sweep.measured.append(_measured(plan, step))
            sweep.seconds = round(time.monotonic() - began, 1)
            keep(sweep)
    except KeyboardInterrupt:
        tell(f"interrupted after {len(sweep.measured)} of {len(to_do)} steps")
    return sweep


def told(step: Step) -> str:
    """Describe a step briefly."""
    configuration = step.configuration
    if step.rate:
        return f"{step.rate:,.0f} events/s, gateways {configuration.gateways}, dispatchers {configuration.dispatchers}"
    if step.again:
        return "baseline, repeated"
    return f"drain, {step.knob.replace('_', ' ')} {getattr(configuration, step.knob)}"


def _left(spent: float, done: int, number: int) -> str:
    if not done:
        return ""
    minutes, seconds = divmod(round(spent / done * (number - done)), 60)
    return f" (about {minutes}:{seconds:02} min left)"


def _silence(_: str) -> None:
    """Discard the environment's progress messages, which are the same for every step."""


def _measured(plan: Plan, step: Step) -> Measured:
    """Run one step in its own environment. A failure is recorded in the result instead of being raised."""
    try:
        with installation(_silence) as ground:
            ground.settings, ground.in_flight = step.configuration.settings(), step.configuration.in_flight
            if step.rate:
                return Measured(step, steady=asyncio.run(measure(_load(plan, step), ground)))
            return Measured(step, drained=asyncio.run(_drained(plan, step, ground)))
    except RuntimeError as fault:
        return Measured(step, fault=str(fault))


def _load(plan: Plan, step: Step) -> Load:
    processes = step.configuration
    return Load(step.rate, plan.seconds, 1, plan.payload_bytes, processes.gateways, processes.dispatchers)


async def _drained(plan: Plan, step: Step, ground: Installation) -> Drained:
    receivers = Receivers(slow=Share(1.0, step.delay)) if step.delay else ALL_WELL
    with child("relay.tools.loadtest.sink", *receivers.arguments()) as sink:
        await ground.fill(sink_url(sink), Shape(step.events, step.endpoints, plan.payload_bytes))
        with ground.dispatcher(step.configuration.dispatchers) as dispatcher:
            seconds, cost = await drained(ground, step.events, sink=sink, dispatcher=dispatcher)
    return Drained(
        round(step.events / seconds, 1), cost.us["dispatcher"], cost.us["postgres"], cost.wal_bytes, cost.commits
    )
