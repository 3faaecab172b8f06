"""Format the results of a parameter sweep as text, as a generated section of a Markdown page, and as plots.

The output is deterministic: the same results always produce the same page.

A sweep varies one setting, called a knob, at a time. Each step either drains a backlog or runs a steady load. The
baseline is the default configuration.
"""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from relay.domain.plurals import count_of
from relay.extras.loadtest.measurement.histogram import Histogram
from relay.extras.loadtest.reports import plot
from relay.extras.loadtest.reports.latency import ALL_PERCENTILES
from relay.extras.loadtest.scenarios.steady import SteadyResult
from relay.extras.loadtest.scenarios.sweep import (
    BASELINE,
    DrainMeasurement,
    StepResult,
    SweepConfiguration,
    SweepResult,
    SweepStep,
    SweptSetting,
    results_for_knob,
)
from relay.portability.atomic_files import SHARED, write_atomically

MIN_GAIN = 1.1
"""The smallest speedup for which a change is recommended. `gain_threshold` raises it if the runs were noisy."""

# The generated part of a page, between two marker comments.
SECTION = re.compile(r"(?P<start><!-- sweep: made by [^>]*-->\n\n)(.*?)(?P<end>\n<!-- sweep: end -->)", re.DOTALL)
TIMES_PLOT = "times.svg"
_QUANTILES = (0.0, 0.25, 0.5, 0.75, 0.9, 0.95, 0.98, 0.99, 0.995, 0.998, 0.999)


@dataclass(frozen=True, slots=True)
class Recommendation:
    """The current, best and worst values of one setting.

    `gain` is the delivery rate at the best value divided by the current rate. `loss` is the same ratio for the worst
    value.
    """

    knob: SweptSetting
    current: int
    best: int
    gain: float
    worst: int
    loss: float


def noise(sweep: SweepResult) -> float | None:
    """Return the relative variation between the baseline runs, or None if there are fewer than two."""
    rates = [run.drained.rate for run in _baseline_runs(sweep) if run.drained is not None]
    return max(rates) / min(rates) - 1 if len(rates) > 1 else None


def _baseline_runs(sweep: SweepResult) -> list[StepResult]:
    return [result for result in sweep.measured if result.step.is_baseline]


def gain_threshold(sweep: SweepResult) -> float:
    """Return the minimum speedup that justifies a change."""
    return max(MIN_GAIN, 1 + 2 * (noise(sweep) or 0.0))


def recommendations(sweep: SweepResult) -> list[Recommendation]:
    """Rank the varied settings by possible speedup, skipping any whose default value was not measured."""
    ranked = []
    for knob in sweep.plan.knobs:
        rates = {_knob_value(knob, step.configuration): drained.rate for step, drained in _drain_results(sweep, knob)}
        current = _knob_value(knob, knob.base)
        if len(rates) > 1 and current in rates:
            best, worst = max(rates, key=rates.__getitem__), min(rates, key=rates.__getitem__)
            gain, loss = rates[best] / rates[current], rates[worst] / rates[current]
            ranked.append(Recommendation(knob, current, best, gain, worst, loss))
    return sorted(ranked, key=lambda recommendation: -recommendation.gain)


def _drain_results(sweep: SweepResult, knob: SweptSetting) -> list[tuple[SweepStep, DrainMeasurement]]:
    return [(result.step, result.drained) for result in results_for_knob(sweep, knob) if result.drained is not None]


def _steady_results(sweep: SweepResult) -> list[tuple[SweepStep, SteadyResult]]:
    return [(result.step, result.steady) for result in sweep.measured if result.steady is not None]


def _knob_value(knob: SweptSetting, configuration: SweepConfiguration) -> int:
    return int(getattr(configuration, knob.name))


def render_section(sweep: SweepResult, directory: str) -> str:
    """Render the results as a Markdown section that links to the plots in `directory`."""
    return "\n".join(
        [
            *_machine_section(sweep),
            *_recommendations_table(sweep),
            *(line for knob in sweep.plan.knobs for line in _knob_section(sweep, knob, directory)),
            *_loads_section(sweep, directory),
            *_errors_section(sweep),
        ]
    )


def _machine_section(sweep: SweepResult) -> Iterator[str]:
    machine, plan = sweep.machine, sweep.plan
    yield "### Test machine"
    yield ""
    yield (
        f"{machine.cores} cores of {machine.processor}, {machine.memory_gib:g} GiB of memory, "
        f"{machine.system}; Python {machine.python}, PostgreSQL {machine.postgresql}, Relay {machine.relay}. "
        f"Load average before the run: {machine.busy:g}. PostgreSQL, Relay, the load generator and the "
        "receiver all shared these cores."
    )
    yield ""
    variation = noise(sweep)
    variation_note = f" Repeated runs of the baseline configuration varied by {variation:.0%}." if variation else ""
    yield (
        f"Measured {len(sweep.measured)} of {sweep.steps} configurations in {sweep.seconds / 60:.0f} minutes. "
        f"Backlogs had {plan.events:,} events (fewer for slow receivers) of {plan.payload_bytes} bytes "
        f"each.{variation_note}"
    )
    yield ""


def _recommendations_table(sweep: SweepResult) -> Iterator[str]:
    threshold, is_idle = gain_threshold(sweep), sweep.machine.is_idle
    yield "### What to tune first on this machine"
    yield ""
    if not is_idle:
        yield (
            "**The machine was not idle before the run**, so no changes are recommended. Differences below "
            "50% may be caused by other work."
        )
        yield ""
    yield "| setting | current | fastest value | relative rate | slowest value | relative rate | recommendation |"
    yield "|---|---|---|---|---|---|---|"
    for row in recommendations(sweep):
        verdict = f"**set it to {row.best:,}**" if is_idle and row.gain >= threshold else "no change"
        yield (
            f"| {_knob_label(row.knob)} | {row.current:,} | {row.best:,} | {row.gain:.2f} x | {row.worst:,} |"
            f" {row.loss:.2f} x | {verdict} |"
        )
    yield ""
    yield f"A change is recommended only if it gains at least {threshold:.2f} x. Smaller gains are within the noise."
    yield ""


def _knob_label(knob: SweptSetting) -> str:
    return f"{knob.called}, with {knob.delay * 1000:.0f} ms receivers" if knob.delay else knob.called


def _knob_section(sweep: SweepResult, knob: SweptSetting, directory: str) -> Iterator[str]:
    drains = _drain_results(sweep, knob)
    if not drains:
        return
    yield f"### Drain rate by {_knob_label(knob)}"
    yield ""
    yield f"![Deliveries per second by {_plain_name(knob)}]({directory}/{plot_name(knob)})"
    yield ""
    base = knob.base
    yield (
        f"Baseline: {base.dispatchers} dispatcher processes, a claim batch of {base.claim_batch}, a pool of "
        f"{base.pool}, {base.concurrency} concurrent requests per process and {base.in_flight} per endpoint, "
        f"{count_of(knob.endpoints, 'endpoint')}."
    )
    yield ""
    yield "| value | deliveries/s | dispatcher, µs each | PostgreSQL, µs each | WAL bytes each | commits each |"
    yield "|---|---|---|---|---|---|"
    for step, drained in drains:
        yield f"| {_knob_value(knob, step.configuration):,} | {_drain_cells(drained)} |"
    yield ""


def _drain_cells(drained: DrainMeasurement) -> str:
    return (
        f"{drained.rate:,.0f} | {drained.dispatcher_us:.0f} | {drained.postgres_us:.0f} | {drained.wal_bytes:,.0f} |"
        f" {drained.commits:.3f}"
    )


def _loads_section(sweep: SweepResult, directory: str) -> Iterator[str]:
    steady_results = _steady_results(sweep)
    if not steady_results:
        return
    yield "### Steady loads"
    yield ""
    yield f"![End-to-end delivery latency by percentile]({directory}/{TIMES_PLOT})"
    yield ""
    yield (
        f"Each load ran for {sweep.plan.seconds:.0f} seconds with one endpoint. Latencies are in milliseconds from "
        "each request's scheduled time."
    )
    yield ""
    yield f"| events/s | gateways | dispatchers | until | {' | '.join(ALL_PERCENTILES)} | backlog | lost, duplicates |"
    yield "|---|---|---|---|" + "---|" * (len(ALL_PERCENTILES) + 2)
    for _, steady in steady_results:
        load = steady.load
        backlog = ""
        if steady.queue is not None:
            backlog = "flat" if steady.queue.is_flat else "grows"
        load_cells = f"| {load.rate:,.0f} | {load.gateways} | {load.dispatchers} |"
        errors = f"{steady.lost}, {steady.duplicates}"
        # Each load has two rows: the latency until Relay's 202, and until the endpoint's 200.
        yield f"{load_cells} 202 | {_percentile_cells(steady.answered_ms)} | {backlog} | {errors} |"
        yield f"{load_cells} endpoint's 200 | {_percentile_cells(steady.arrived_ms)} |  |  |"
    yield ""


def _percentile_cells(milliseconds: dict[str, float]) -> str:
    return " | ".join(f"{milliseconds[name]:.1f}" for name in ALL_PERCENTILES)


def _errors_section(sweep: SweepResult) -> Iterator[str]:
    if errors := sweep.errors():
        yield "### Errors"
        yield ""
        yield from (f"- {error}" for error in errors)
        yield ""


def plots(sweep: SweepResult) -> dict[str, str]:
    """Return the SVG plots by file name."""
    charts = {}
    for knob in sweep.plan.knobs:
        values = [
            plot.Bar(f"{_knob_value(knob, step.configuration):,}", drained.rate, step.configuration == knob.base)
            for step, drained in _drain_results(sweep, knob)
        ]
        if values:
            delay = f", with {knob.delay * 1000:.0f} ms receivers" if knob.delay else ""
            charts[plot_name(knob)] = plot.bar_chart(
                f"Deliveries per second{delay}",
                f"{_plain_name(knob)} (the baseline is highlighted)",
                values,
            )
    gateways, dispatchers = _plotted_processes(sweep)
    lines = [
        _latency_line(step, steady)
        for step, steady in _steady_results(sweep)
        if (step.configuration.gateways, step.configuration.dispatchers) == (gateways, dispatchers)
    ]
    if lines:
        charts[TIMES_PLOT] = plot.percentile_chart(
            f"End-to-end delivery latency in ms, gateways {gateways}, dispatchers {dispatchers}",
            "percentile of deliveries",
            lines,
        )
    return charts


def _plotted_processes(sweep: SweepResult) -> tuple[int, int]:
    """Choose the (gateways, dispatchers) process counts for the latency plot.

    Prefer the baseline configuration's counts. If the plan does not include them, use its first pair.
    """
    default = (BASELINE.gateways, BASELINE.dispatchers)
    return default if default in sweep.plan.loads else sweep.plan.loads[0]


def _latency_line(step: SweepStep, steady: SteadyResult) -> plot.LineSeries:
    times = Histogram.decode(steady.arrived)
    points = tuple((quantile, times.seconds_at(quantile) * 1000) for quantile in _QUANTILES)
    return plot.LineSeries(f"{step.rate:,.0f} events/s", tuple((quantile, ms) for quantile, ms in points if ms > 0))


def plot_name(knob: SweptSetting) -> str:
    return f"{knob.name.replace('_', '-')}.svg"


def _plain_name(knob: SweptSetting) -> str:
    return knob.called.replace("`", "")


def text(sweep: SweepResult) -> str:
    """Format the report as plain text, without plots."""
    # Remove Markdown's image lines, bold markers and backticks.
    return re.sub(r"^!\[.*\n\n|\*\*|`", "", render_section(sweep, "."), flags=re.MULTILINE).rstrip()


def replace_section(text: str, content: str) -> str:
    """Replace the generated section of a page. Raise `LookupError` if it has none."""
    if not SECTION.search(text):
        raise LookupError("the page has no sweep section")
    return SECTION.sub(lambda match: match["start"] + content + match["end"], text)


def check_page(page: Path) -> None:
    """Raise `LookupError` if the page has no sweep section, or `OSError` if it cannot be read."""
    replace_section(page.read_text(encoding="utf-8"), "")


def write_page(page: Path, sweep: SweepResult) -> None:
    """Write the results into a Markdown page. May raise `OSError`.

    The plots go in a directory named after the page, such as `performance/` for `performance.md`.
    """
    directory = page.with_suffix("")
    directory.mkdir(exist_ok=True)
    for name, svg in plots(sweep).items():
        write_atomically(directory / name, svg, mode=SHARED)
    content = replace_section(page.read_text(encoding="utf-8"), render_section(sweep, directory.name))
    write_atomically(page, content, mode=SHARED)
