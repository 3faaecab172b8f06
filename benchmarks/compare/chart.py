"""Draw the time from post to arrival against the load, optionally beside an earlier commit: `make bench-chart`."""

from __future__ import annotations

import argparse
import functools
import json
import statistics
from collections.abc import Mapping, Sequence
from dataclasses import asdict

from benchmarks.compare import command
from benchmarks.compare.deployment import Deployment
from benchmarks.compare.report import Rounds, table
from benchmarks.compare.scenarios import LIGHT_RATE, WARM_UP_SECONDS, Figures, subscribe
from benchmarks.compare.versions import ROOT
from relay.tools.loadtest.measurement.machine import this_machine
from relay.tools.loadtest.reports.plot import LineSeries, load_chart

RATES = (100, 200, 500, 1_000, 2_000)
COLORS = (0, 2)
"""Blue for the working tree, and orange for the earlier commit."""


def figure_name(rate: int, percentile: str) -> str:
    return f"{rate} events/s, {percentile}, ms"


async def latencies(relay: Deployment, rates: Sequence[int], seconds: float) -> Figures:
    await relay.start()
    events = {}
    async with subscribe(relay) as traffic:
        await traffic.at_rate(LIGHT_RATE, WARM_UP_SECONDS)
        for rate in rates:
            await traffic.settle()
            events[rate] = await traffic.at_rate(rate, seconds)
        await traffic.settle()
    return {
        figure_name(rate, percentile): traffic.latencies(events[rate])[f"post to arrival {percentile}, ms"]
        for rate in rates
        for percentile in ("p50", "p99")
    }


def draw(results: Mapping[str, Rounds], rates: Sequence[int]) -> str:
    """Draw each version's p99 and p50, as medians over the rounds."""
    lines = [
        LineSeries(
            f"{version} {percentile}",
            tuple((rate, statistics.median(each[figure_name(rate, percentile)] for each in rounds)) for rate in rates),
            color=color,
            dashed=percentile == "p99",
        )
        for color, (version, rounds) in zip(COLORS, reversed(results.items()), strict=False)
        for percentile in ("p99", "p50")
    ]
    return load_chart("Time from post to arrival, in milliseconds", "Events per second", lines)


async def chart(options: argparse.Namespace) -> None:
    rates, versions = sorted(set(options.rates)), command.select_versions(options.against)
    machine = {name: value for name, value in asdict(this_machine("")).items() if value != ""}
    measure = functools.partial(latencies, rates=rates, seconds=options.seconds)
    results = await command.run_rounds("latency", measure, versions, options.rounds)
    print(table("post to arrival", results))
    document = {"machine": machine, "seconds": options.seconds, "rounds": results}
    options.output.with_suffix(".json").write_text(json.dumps(document, indent=2) + "\n")
    options.output.write_text(draw(results, rates))


def main() -> None:
    parser = command.new_parser("benchmarks.compare.chart", __doc__, rounds=3, seconds=3)
    parser.add_argument("--rates", type=command.positive(int), nargs="+", default=RATES, metavar="RATE")
    default = ROOT / "docs/performance/latency.svg"
    parser.add_argument(
        "--output", type=command.output_file, default=default, metavar="FILE", help="the JSON is written beside it"
    )
    command.run(chart(parser.parse_args()))


if __name__ == "__main__":
    main()
