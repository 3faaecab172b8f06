"""`relay admin loadtest sweep`: run the same workload under different configurations, varying one setting at a time.

Each measurement uses a fresh database. The baseline configuration is measured first, halfway and last, to estimate the
noise. Results are saved after every step, so a later failure does not lose them.
"""

import asyncio
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass, field, replace

import msgspec

from relay import settings
from relay.embedded import EmbeddedError
from relay.extras.loadtest.backlog import BacklogShape
from relay.extras.loadtest.installation import MAX_IN_FLIGHT, BenchEnvironment, ProgressCallback, bench_environment
from relay.extras.loadtest.measurement.machine import MachineInfo, this_machine
from relay.extras.loadtest.scenarios.bench import wait_for_drain
from relay.extras.loadtest.scenarios.steady import LoadSpec, SteadyResult, measure
from relay.extras.loadtest.sink import Behavior, start_sink

FORMAT = "relay loadtest sweep, 1"

_DEFAULTS = settings.read({})


@dataclass(frozen=True, slots=True, order=True)
class SweepConfiguration:
    """One configuration to measure: process counts, Relay settings and the endpoints' `max_in_flight`."""

    gateways: int = 1
    dispatchers: int = 2
    claim_batch: int = _DEFAULTS.claim_batch
    pool: int = _DEFAULTS.database_pool
    concurrency: int = _DEFAULTS.global_concurrency
    in_flight: int = MAX_IN_FLIGHT

    def settings(self) -> dict[str, str]:
        """Return the settings as environment variables."""
        return {
            "RELAY_CLAIM_BATCH": str(self.claim_batch),
            "RELAY_DATABASE_POOL": str(self.pool),
            "RELAY_GLOBAL_CONCURRENCY": str(self.concurrency),
        }


BASELINE = SweepConfiguration()


@dataclass(frozen=True, slots=True)
class SweptSetting:
    """A setting that the sweep varies, with the values to try and the workload to measure them with."""

    name: str
    """The setting's field in `SweepConfiguration`."""
    called: str
    """The setting's name in reports."""
    values: tuple[int, ...]
    base: SweepConfiguration = BASELINE
    endpoints: int = 1
    """The number of endpoints that the backlog is delivered to."""
    delay: float = 0.0
    """The endpoints' response time in seconds."""
    share: float = 1.0
    """The size of the backlog, as a fraction of `SweepPlan.events`."""

    def configurations(self) -> Iterator[SweepConfiguration]:
        """Yield a configuration for each value, including the baseline's."""
        for value in sorted({*self.values, getattr(self.base, self.name)}):
            yield replace(self.base, **{self.name: value})


KNOBS = (
    SweptSetting("dispatchers", "dispatcher processes", (1, 2, 3, 4)),
    SweptSetting("claim_batch", "`RELAY_CLAIM_BATCH`", (50, 150, 300, 600, 1200)),
    SweptSetting("pool", "`RELAY_DATABASE_POOL`", (6, 9, 16)),
    SweptSetting(
        "concurrency", "`RELAY_GLOBAL_CONCURRENCY`", (64, 128, 256, 512, 1024), endpoints=8, delay=0.05, share=0.2
    ),
    SweptSetting(
        "in_flight",
        "`max_in_flight` of the endpoint",
        (16, 32, 64, 128, 256),
        base=replace(BASELINE, in_flight=32),
        delay=0.05,
        share=0.2,
    ),
)
"""The settings that a sweep varies.

Concurrency limits are tested against endpoints that take 50 ms to respond. With instant responses, the limits would
never be reached.
"""

LOADS = ((1, 1), (1, 2), (2, 2))
"""The gateway and dispatcher process counts for the steady loads."""


@dataclass(frozen=True, slots=True)
class SweepPlan:
    """The settings to vary (`knobs`), the backlog size, and the rates and duration of the steady loads."""

    knobs: tuple[SweptSetting, ...] = KNOBS
    events: int = 30_000
    payload_bytes: int = 500
    rates: tuple[float, ...] = (500.0, 2_000.0, 4_000.0)
    seconds: float = 8.0
    loads: tuple[tuple[int, int], ...] = LOADS


@dataclass(frozen=True, slots=True)
class DrainMeasurement:
    """The rate at which a backlog was delivered, with the CPU microseconds, WAL bytes and commits per delivery."""

    rate: float
    dispatcher_us: float
    postgres_us: float
    wal_bytes: float
    commits: float


@dataclass(frozen=True, slots=True)
class SweepStep:
    """One measurement of a sweep: draining a backlog or, if `rate` is set, running a steady load.

    `again` marks a repeat of the baseline configuration.
    """

    configuration: SweepConfiguration
    knob: str = ""
    events: int = 0
    endpoints: int = 1
    delay: float = 0.0
    rate: float = 0.0
    again: bool = False

    @property
    def is_baseline(self) -> bool:
        """Whether the step uses the default configuration, with endpoints that respond at once."""
        return self.configuration == BASELINE and not self.delay


@dataclass(frozen=True, slots=True)
class StepResult:
    """The result of a step. `fault` is the error message if the step failed."""

    step: SweepStep
    drained: DrainMeasurement | None = None
    steady: SteadyResult | None = None
    fault: str = ""

    def errors(self) -> list[str]:
        """Return a message for each failure of the step."""
        errors = [] if self.steady is None else list(self.steady.errors())
        if self.fault:
            errors.append(self.fault)
        return errors


@dataclass(slots=True)
class SweepResult:
    """The results of a sweep so far.

    `steps` is the number of planned steps, `seconds` is the elapsed time, and `form` names the result file's format.
    """

    plan: SweepPlan
    machine: MachineInfo
    measured: list[StepResult] = field(default_factory=list)
    steps: int = 0
    seconds: float = 0.0
    form: str = FORMAT

    @property
    def is_complete(self) -> bool:
        return len(self.measured) == self.steps

    def errors(self) -> list[str]:
        """Return the error messages of all steps, each prefixed with a description of its step."""
        return [f"{describe_step(result.step)}: {fault}" for result in self.measured for fault in result.errors()]


def encode(sweep: SweepResult) -> str:
    """Return the contents of a result file."""
    return msgspec.json.format(msgspec.json.encode(sweep), indent=1).decode() + "\n"


def steps(plan: SweepPlan) -> list[SweepStep]:
    """Return the steps in execution order.

    The baseline configuration runs first, halfway and last. Every other step runs once.
    """
    drains = _drain_steps(plan)
    baseline = next((step for step in drains if step.is_baseline), None)
    loads = []
    for gateways, dispatchers in plan.loads:
        loads += [SweepStep(SweepConfiguration(gateways, dispatchers), rate=rate) for rate in plan.rates]
    if baseline is None:
        return drains + loads
    drains.remove(baseline)
    ordered = [baseline, *drains, *loads]
    repeat = replace(baseline, again=True)
    middle = len(ordered) // 2
    return [*ordered[:middle], repeat, *ordered[middle:], repeat]


def _drain_steps(plan: SweepPlan) -> list[SweepStep]:
    """Return a step for each value of each setting, without duplicate measurements."""
    drains: list[SweepStep] = []
    for knob in plan.knobs:
        events = max(1, round(plan.events * knob.share))
        for configuration in knob.configurations():
            step = SweepStep(configuration, knob.name, events, knob.endpoints, knob.delay)
            if not any(_same_measurement(step, earlier) for earlier in drains):
                drains.append(step)
    return drains


def _same_measurement(one: SweepStep, other: SweepStep) -> bool:
    return replace(one, knob="") == replace(other, knob="")


def results_for_knob(sweep: SweepResult, knob: SweptSetting) -> list[StepResult]:
    """Return the results for one setting, sorted by the setting's value.

    The same result can appear under several settings, because identical configurations are measured only once.
    """
    configurations = set(knob.configurations())
    results = []
    for result in sweep.measured:
        step = result.step
        is_first_drain = not step.rate and not step.again
        has_knobs_workload = step.endpoints == knob.endpoints and step.delay == knob.delay
        if is_first_drain and has_knobs_workload and step.configuration in configurations:
            results.append(result)
    return sorted(results, key=lambda result: int(getattr(result.step.configuration, knob.name)))


def run(plan: SweepPlan, on_progress: ProgressCallback, save: Callable[[SweepResult], None]) -> SweepResult:
    """Run all steps, saving the results after each. If interrupted, return the results so far."""
    all_steps = steps(plan)
    started = time.monotonic()
    with bench_environment(_ignore_progress) as env:
        sweep = SweepResult(plan, this_machine(asyncio.run(env.version())), steps=len(all_steps))
    try:
        for index, step in enumerate(all_steps):
            remaining = _time_remaining(time.monotonic() - started, index, len(all_steps))
            on_progress(f"{index + 1} of {len(all_steps)}: {describe_step(step)}{remaining}")
            sweep.measured.append(_run_step(plan, step))
            sweep.seconds = round(time.monotonic() - started, 1)
            save(sweep)
    except KeyboardInterrupt:
        on_progress(f"interrupted after {len(sweep.measured)} of {len(all_steps)} steps")
    return sweep


def describe_step(step: SweepStep) -> str:
    configuration = step.configuration
    if step.rate:
        return f"{step.rate:,.0f} events/s, gateways {configuration.gateways}, dispatchers {configuration.dispatchers}"
    if step.again:
        return "baseline, repeated"
    return f"draining a backlog with {step.knob.replace('_', ' ')} = {getattr(configuration, step.knob)}"


def _time_remaining(elapsed: float, done: int, total: int) -> str:
    if not done:
        return ""
    minutes, seconds = divmod(round(elapsed / done * (total - done)), 60)
    return f" (about {minutes}:{seconds:02} min left)"


def _ignore_progress(_: str) -> None:
    """Discard the environment's progress messages, which are the same for every step."""


def _run_step(plan: SweepPlan, step: SweepStep) -> StepResult:
    """Run one step in its own environment. A failure is recorded in the result instead of being raised."""
    try:
        with bench_environment(_ignore_progress) as env:
            env.settings, env.in_flight = step.configuration.settings(), step.configuration.in_flight
            if step.rate:
                return StepResult(step, steady=asyncio.run(measure(_load(plan, step), env)))
            return StepResult(step, drained=asyncio.run(_measure_drain(plan, step, env)))
    except (RuntimeError, EmbeddedError) as error:
        return StepResult(step, fault=str(error))


def _load(plan: SweepPlan, step: SweepStep) -> LoadSpec:
    gateways, dispatchers = step.configuration.gateways, step.configuration.dispatchers
    endpoints = 1
    return LoadSpec(step.rate, plan.seconds, endpoints, plan.payload_bytes, gateways, dispatchers)


async def _measure_drain(plan: SweepPlan, step: SweepStep, env: BenchEnvironment) -> DrainMeasurement:
    with start_sink() as sink:
        url = sink.url(Behavior(delay=step.delay, arrival="never"))
        await env.fill(url, BacklogShape(step.events, step.endpoints, plan.payload_bytes))
        with env.dispatcher(step.configuration.dispatchers) as dispatcher:
            seconds, cost = await wait_for_drain(env, step.events, sink=sink, dispatcher=dispatcher)
    return DrainMeasurement(
        round(step.events / seconds, 1), cost.us["dispatcher"], cost.us["postgres"], cost.wal_bytes, cost.commits
    )
