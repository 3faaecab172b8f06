"""Measure Relay in named scenarios, optionally beside an earlier commit.

The exit code is 1 if a request fails or an event is lost. There are no thresholds.
"""

import argparse
import asyncio
import contextlib
import json
import math
import signal
import sys
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import replace
from pathlib import Path
from typing import Any

import asyncpg
import httpx
import uvloop

from benchmarks import page, report
from benchmarks.progress import progress
from benchmarks.runner import Results, Scenario, find_scenarios, run_scenario
from benchmarks.versions import WORKING_TREE, Version, find_version
from relay.embedded import EmbeddedError
from relay.embedded.programs import find_programs
from relay.extras.loadtest.measurement.machine import this_machine

DEFAULT_SCENARIOS = "light,full,drain,idle"


def select_scenarios(text: str) -> list[Scenario]:
    """Parse a list such as `light,flat:tls`. A case is measured beside its scenario's first case."""
    known = find_scenarios()
    if text == "all":
        return list(known.values())
    wanted: dict[str, set[str]] = {}
    for item in text.replace(",", " ").split() or [""]:
        name, _, case = item.partition(":")
        if name not in known:
            raise argparse.ArgumentTypeError(f"unknown scenario {name!r}. Allowed: all, {', '.join(known)}.")
        cases = known[name].cases
        if case and case not in cases:
            raise argparse.ArgumentTypeError(f"unknown case {case!r}. Cases of {name}: {', '.join(cases) or 'none'}.")
        wanted.setdefault(name, set()).update((next(iter(cases)), case) if case else cases)
    return [known[name].with_cases(cases) for name, cases in wanted.items()]


def positive(kind: type[int | float]) -> Callable[[str], float]:
    """Return an argparse type for finite numbers above zero."""

    def parse(text: str) -> float:
        with contextlib.suppress(ValueError):
            if 0 < kind(text) < math.inf:
                return kind(text)
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive {'integer' if kind is int else 'number'}")

    return parse


def output_file(text: str) -> Path:
    """Check an output path before the benchmark runs, so that a typo does not cost its results."""
    path = Path(text)
    if path.is_dir() or not path.parent.is_dir():
        raise argparse.ArgumentTypeError(f"{text!r} is not a file name in an existing directory")
    return path


def page_file(text: str) -> Path:
    path = Path(text)
    if not path.is_file() or not page.BLOCK.search(path.read_text(encoding="utf-8")):
        raise argparse.ArgumentTypeError(f"{text!r} is not a page with the lines {page.BEGIN} and {page.END}")
    return path


def parse_options(arguments: Sequence[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="python -m benchmarks", description=__doc__)
    add = parser.add_argument
    add("--list", action="store_true", help="list the scenarios and their cases")
    add(
        "--only",
        type=select_scenarios,
        metavar="NAME[:CASE],...",
        help=f"the scenarios to run, or `all`; default: {DEFAULT_SCENARIOS}",
    )
    add("--against", metavar="COMMIT", help="a commit, or the path of a checkout with a .venv")
    add("--single-process", action="store_true", help="run the working tree as `relay up --single-process`")
    add("--rounds", type=positive(int), default=3, metavar="N", help="timed rounds; default: %(default)s")
    add("--scale", type=positive(float), default=1.0, metavar="X", help="multiply sizes and durations by this")
    add("--no-calls", action="store_true", help="skip the extra round that counts Python calls")
    add("--seeds", type=Path, metavar="DIR", help="keep the seeded databases in DIR, and reuse those that are there")
    add("--output", type=output_file, metavar="FILE", help="also write every round's figures as JSON")
    add("--page", type=page_file, metavar="FILE", help="run the performance page's workloads, and write them into FILE")
    options = parser.parse_args(arguments)
    if options.page and (options.only or options.against or options.single_process):
        parser.error("--page runs a fixed list of workloads. Omit --only, --against and --single-process.")
    return options


async def benchmark(options: argparse.Namespace) -> None:
    machine = this_machine(str(find_programs(None).major))
    if not machine.is_idle:
        progress(f"warning: the load average is {machine.busy}. Use an idle machine for reliable results.")
    results: dict[str, Results] = {}

    async def measure(scenario: Scenario, versions: Sequence[Version], rounds: int, *, count_calls: bool) -> Results:
        measured = await run_scenario(
            scenario, versions, rounds=rounds, scale=options.scale, count_calls=count_calls, seeds=options.seeds
        )
        results[scenario.name] = {**results.get(scenario.name, {}), **measured}
        print(f"\n{scenario.summary}\n\n{report.tables(scenario.name, measured)}\n", flush=True)
        if options.output:
            options.output.write_text(json.dumps(results, indent=2) + "\n")
        return measured

    if options.page:
        sections = []
        for workload in page.WORKLOADS:
            rounds = 1 if workload.is_long else options.rounds
            measured = await measure(workload.scenario, workload.versions, rounds, count_calls=False)
            sections.append(workload.section(measured))
        page.write_page(options.page, sections, machine, rounds=options.rounds, scale=options.scale)
        return
    current = replace(WORKING_TREE, single_process=options.single_process)
    versions = [find_version(options.against, progress), current] if options.against else [current]
    for scenario in options.only or select_scenarios(DEFAULT_SCENARIOS):
        await measure(scenario, versions, options.rounds, count_calls=not options.no_calls)


async def _cancel_on_signals(work: Coroutine[Any, Any, None]) -> None:
    """Treat SIGTERM and SIGHUP like Ctrl-C. Otherwise, PostgreSQL and Relay would outlive this process."""
    task = asyncio.create_task(work)
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) is not signal.SIG_IGN:  # `nohup` ignores SIGHUP.
            asyncio.get_running_loop().add_signal_handler(number, task.cancel)
    await task


def run(work: Coroutine[Any, Any, None]) -> None:
    try:
        uvloop.run(_cancel_on_signals(work))
    except (RuntimeError, EmbeddedError, OSError, asyncpg.PostgresError, httpx.HTTPError) as error:
        sys.exit(f"error: {str(error) or type(error).__name__}")
    except KeyboardInterrupt, asyncio.CancelledError:
        sys.exit(130)


def main(arguments: Sequence[str]) -> None:
    options = parse_options(arguments)
    if not options.list:
        run(benchmark(options))
        return
    for name, scenario in find_scenarios().items():
        print(f"{name:14}{scenario.summary}")
        if cases := ", ".join(scenario.cases):
            print(f"{'':14}Cases: {cases}")


if __name__ == "__main__":
    main(sys.argv[1:])
