"""Format a sweep's results as text, as a generated section of a page, and as plots.

The output depends only on the results, so the same results always produce the same page.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from relay.tools.loadtest.measurement.histogram import Histogram
from relay.tools.loadtest.reports import plot
from relay.tools.loadtest.results import write_whole
from relay.tools.loadtest.scenarios.steady import Steady
from relay.tools.loadtest.scenarios.sweep import BASE, Configuration, Drained, Knob, Measured, Step, Sweep, of_knob

WORTH = 1.1
"""Recommend a change only if it speeds up the drain by this factor, and by at least twice the run-to-run variation."""

PART = re.compile(r"(<!-- sweep: made by [^>]*-->\n\n)(.*?)(\n<!-- sweep: end -->)", re.DOTALL)
TIMES_PLOT = "times.svg"
_TIMES = ("p50", "p90", "p95", "p99", "p99.9", "max")
_SHARES = (0.0, 0.25, 0.5, 0.75, 0.9, 0.95, 0.98, 0.99, 0.995, 0.998, 0.999)


@dataclass(frozen=True, slots=True)
class Advice:
    """A knob's current, best and worst values. `gain` and `loss` are drain rates relative to the current value's."""

    knob: Knob
    now: int
    best: int
    gain: float
    worst: int
    loss: float

    def is_worth(self, least: float) -> bool:
        """Return whether the gain justifies a change."""
        return self.gain >= least


def noise(sweep: Sweep) -> float | None:
    """Return the relative variation between the baseline runs, or None if there are fewer than two."""
    rates = [each.drained.rate for each in _bases(sweep) if each.drained is not None]
    return max(rates) / min(rates) - 1 if len(rates) > 1 else None


def _bases(sweep: Sweep) -> list[Measured]:
    return [each for each in sweep.measured if each.step.configuration == BASE and not each.step.delay]


def least_gain(sweep: Sweep) -> float:
    """Return the minimum speedup that justifies a change."""
    return max(WORTH, 1 + 2 * (noise(sweep) or 0.0))


def advice(sweep: Sweep) -> list[Advice]:
    """Rank the knobs by possible gain, skipping those whose default was not measured."""
    found = []
    for knob in sweep.plan.knobs:
        rates = {_value(knob, step.configuration): drained.rate for step, drained in _drains(sweep, knob)}
        now = _value(knob, knob.base)
        if len(rates) > 1 and now in rates:
            best, worst = max(rates, key=rates.__getitem__), min(rates, key=rates.__getitem__)
            found.append(Advice(knob, now, best, rates[best] / rates[now], worst, rates[worst] / rates[now]))
    return sorted(found, key=lambda each: -each.gain)


def _drains(sweep: Sweep, knob: Knob) -> list[tuple[Step, Drained]]:
    return [(each.step, each.drained) for each in of_knob(sweep, knob) if each.drained is not None]


def _steadies(sweep: Sweep) -> list[tuple[Step, Steady]]:
    return [(each.step, each.steady) for each in sweep.measured if each.steady is not None]


def _value(knob: Knob, configuration: Configuration) -> int:
    return int(getattr(configuration, knob.name))


def part(sweep: Sweep, folder: str) -> str:
    """Render the generated section of a page whose plots are in this directory."""
    return "\n".join(
        [
            *_machine(sweep),
            *_first(sweep),
            *(line for knob in sweep.plan.knobs for line in _knob(sweep, knob, folder)),
            *_loads(sweep, folder),
            *_faults(sweep),
        ]
    )


def _machine(sweep: Sweep) -> Iterator[str]:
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
    wide = noise(sweep)
    differs = f" Repeated runs of the baseline configuration varied by {wide:.0%}." if wide else ""
    yield (
        f"Measured {len(sweep.measured)} of {sweep.steps} configurations in {sweep.seconds / 60:.0f} minutes. "
        f"Backlogs had {plan.events:,} events (fewer for slow receivers) of {plan.payload_bytes} bytes "
        f"each.{differs}"
    )
    yield ""


def _first(sweep: Sweep) -> Iterator[str]:
    least, quiet = least_gain(sweep), sweep.machine.is_quiet
    yield "### What to tune first on this machine"
    yield ""
    if not quiet:
        yield (
            "**The machine was not idle before the run**, so no changes are recommended. Differences below "
            "50% may be caused by other work."
        )
        yield ""
    yield "| setting | current | fastest value | relative rate | slowest value | relative rate | recommendation |"
    yield "|---|---|---|---|---|---|---|"
    for each in advice(sweep):
        verdict = f"**set it to {each.best:,}**" if quiet and each.is_worth(least) else "no change"
        yield (
            f"| {_called(each.knob)} | {each.now:,} | {each.best:,} | {each.gain:.2f} x | {each.worst:,} |"
            f" {each.loss:.2f} x | {verdict} |"
        )
    yield ""
    yield f"A change is recommended only if it gains at least {least:.2f} x. Smaller gains are within the noise."
    yield ""


def _called(knob: Knob) -> str:
    return f"{knob.called}, with {knob.delay * 1000:.0f} ms receivers" if knob.delay else knob.called


def _knob(sweep: Sweep, knob: Knob, folder: str) -> Iterator[str]:
    drains = _drains(sweep, knob)
    if not drains:
        return
    yield f"### Drain rate by {_called(knob)}"
    yield ""
    yield f"![Deliveries per second by {_plain(knob)}]({folder}/{plot_name(knob)})"
    yield ""
    base = knob.base
    yield (
        f"Baseline: {base.dispatchers} dispatcher processes, a claim batch of {base.claim_batch}, a pool of "
        f"{base.pool}, {base.concurrency} concurrent requests per process and {base.in_flight} per endpoint, "
        f"{knob.endpoints} endpoint(s)."
    )
    yield ""
    yield "| value | deliveries/s | dispatcher, µs each | PostgreSQL, µs each | WAL bytes each | commits each |"
    yield "|---|---|---|---|---|---|"
    for step, drained in drains:
        yield f"| {_value(knob, step.configuration):,} | {_cells(drained)} |"
    yield ""


def _cells(drained: Drained) -> str:
    return (
        f"{drained.rate:,.0f} | {drained.dispatcher_us:.0f} | {drained.postgres_us:.0f} | {drained.wal_bytes:,.0f} |"
        f" {drained.commits:.3f}"
    )


def _loads(sweep: Sweep, folder: str) -> Iterator[str]:
    steadies = _steadies(sweep)
    if not steadies:
        return
    yield "### Steady loads"
    yield ""
    yield f"![End-to-end delivery latency by percentile]({folder}/{TIMES_PLOT})"
    yield ""
    yield (
        f"Each load ran for {sweep.plan.seconds:.0f} seconds with one endpoint. Latencies are in milliseconds from "
        "each request's scheduled time."
    )
    yield ""
    yield f"| events/s | gateways | dispatchers | until | {' | '.join(_TIMES)} | backlog | lost, duplicates |"
    yield "|---|---|---|---|" + "---|" * (len(_TIMES) + 2)
    for _, steady in steadies:
        load = steady.load
        flat = "" if steady.queue is None else "flat" if steady.queue.is_flat else "grows"
        start = f"| {load.rate:,.0f} | {load.gateways} | {load.dispatchers} |"
        for until, times, rest in (
            ("202", steady.answered_ms, (flat, f"{steady.lost}, {steady.duplicates}")),
            ("endpoint's 200", steady.arrived_ms, ("", "")),
        ):
            yield f"{start} {until} | " + " | ".join([*(f"{times[name]:.1f}" for name in _TIMES), *rest]) + " |"
    yield ""


def _faults(sweep: Sweep) -> Iterator[str]:
    if found := sweep.faults():
        yield "### Errors"
        yield ""
        yield from (f"- {each}" for each in found)
        yield ""


def plots(sweep: Sweep) -> dict[str, str]:
    """Return the SVG plots by file name."""
    drawn = {}
    for knob in sweep.plan.knobs:
        values = [
            plot.Column(f"{_value(knob, step.configuration):,}", drained.rate, step.configuration == knob.base)
            for step, drained in _drains(sweep, knob)
        ]
        if values:
            delay = f", with {knob.delay * 1000:.0f} ms receivers" if knob.delay else ""
            drawn[plot_name(knob)] = plot.columns(
                f"Deliveries per second{delay}",
                f"{_plain(knob)} (the baseline is highlighted)",
                values,
            )
    gateways, dispatchers = _drawn_processes(sweep)
    lines = [
        _line(step, steady)
        for step, steady in _steadies(sweep)
        if (step.configuration.gateways, step.configuration.dispatchers) == (gateways, dispatchers)
    ]
    if lines:
        drawn[TIMES_PLOT] = plot.percentiles(
            f"End-to-end delivery latency in ms, gateways {gateways}, dispatchers {dispatchers}",
            "percentile of deliveries",
            lines,
        )
    return drawn


def _drawn_processes(sweep: Sweep) -> tuple[int, int]:
    """Return the gateway and dispatcher counts to plot: the baseline's if they were measured, otherwise the first."""
    usual = (BASE.gateways, BASE.dispatchers)
    return usual if usual in sweep.plan.loads else sweep.plan.loads[0]


def _line(step: Step, steady: Steady) -> plot.Line:
    times = Histogram.decode(steady.arrived)
    points = tuple((share, times.seconds_at(share) * 1000) for share in _SHARES)
    return plot.Line(f"{step.rate:,.0f} events/s", tuple((share, ms) for share, ms in points if ms > 0))


def plot_name(knob: Knob) -> str:
    """Return the file name of a knob's plot."""
    return f"{knob.name.replace('_', '-')}.svg"


def _plain(knob: Knob) -> str:
    return knob.called.replace("`", "")


def text(sweep: Sweep) -> str:
    """Format the report as plain text, without plots."""
    return re.sub(r"^!\[.*\n\n|\*\*|`", "", part(sweep, "."), flags=re.MULTILINE).rstrip()


def with_part(text: str, made: str) -> str:
    """Replace the generated section of a page. Raise `LookupError` if it has none."""
    if not PART.search(text):
        raise LookupError("the page has no sweep section")
    return PART.sub(lambda found: found[1] + made + found[3], text)


def look_at_page(page: Path) -> None:
    """Raise `LookupError` if the page has no sweep section, or `OSError` if it cannot be read."""
    with_part(page.read_text(encoding="utf-8"), "")


def write_page(page: Path, sweep: Sweep) -> None:
    """Write the results into a page, and the plots into the adjacent directory of the same name. Raise `OSError`."""
    folder = page.with_suffix("")
    folder.mkdir(exist_ok=True)
    for name, drawn in plots(sweep).items():
        write_whole(folder / name, drawn, replace=True)
    made = with_part(page.read_text(encoding="utf-8"), part(sweep, folder.name))
    write_whole(page, made, replace=True)
