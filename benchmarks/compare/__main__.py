"""Measure latency, throughput and resource use, optionally beside an earlier commit. Fail if an event is lost."""

from __future__ import annotations

import argparse
import functools
import json

from benchmarks.compare import command
from benchmarks.compare.report import table
from benchmarks.compare.scenarios import SCENARIOS


def scenario_names(text: str) -> list[str]:
    names = text.split(",")
    if unknown := [name for name in names if name not in SCENARIOS]:
        raise argparse.ArgumentTypeError(f"unknown scenario {unknown[0]!r}. Allowed: {', '.join(SCENARIOS)}.")
    return names


async def compare(options: argparse.Namespace) -> None:
    versions, results = command.select_versions(options.against), {}
    for name in options.only:
        measure = functools.partial(SCENARIOS[name], seconds=options.seconds)
        if name == "start":
            await command.run_rounds("compiling bytecode", measure, versions, 1)
        results[name] = await command.run_rounds(name, measure, versions, options.rounds)
        print(f"\n{SCENARIOS[name].__doc__}\n\n{table(name, results[name])}\n", flush=True)
    if options.output:
        options.output.write_text(json.dumps(results, indent=2, ensure_ascii=False) + "\n")


def main() -> None:
    parser = command.new_parser("benchmarks.compare", __doc__, rounds=3, seconds=6)
    parser.add_argument(
        "--only",
        type=scenario_names,
        default=list(SCENARIOS),
        metavar=",".join(SCENARIOS),
        help="the scenarios to run; default: all",
    )
    parser.add_argument(
        "--output", type=command.output_file, metavar="FILE", help="also write every round's figures as JSON"
    )
    command.run(compare(parser.parse_args()))


if __name__ == "__main__":
    main()
