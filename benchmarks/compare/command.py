"""Shared command-line options, the order of rounds, and error handling."""

from __future__ import annotations

import argparse
import math
import sys
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from typing import Any

import uvloop

from benchmarks.compare.deployment import Deployment, deploy
from benchmarks.compare.scenarios import Figures
from benchmarks.compare.versions import WORKING_TREE, Version, find_version
from relay.tools.loadtest.measurement.machine import this_machine


def progress(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


def positive(kind: type[int | float]) -> Callable[[str], float]:
    """Return an argparse type for finite numbers above zero."""

    def positive_number(text: str) -> float:
        if not 0 < kind(text) < math.inf:
            raise ValueError(text)
        return kind(text)

    return positive_number


def new_parser(module: str, description: str | None, *, rounds: int, seconds: float) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=f"python -m {module}", description=description)
    parser.add_argument("--against", metavar="COMMIT", help="a commit, or the path of a checkout with a .venv")
    parser.add_argument("--rounds", type=positive(int), default=rounds, metavar="N", help="default: %(default)s")
    parser.add_argument(
        "--seconds", type=positive(float), default=seconds, metavar="S", help="of each load; default: %(default)s"
    )
    return parser


def select_versions(against: str | None) -> list[Version]:
    return [find_version(against, progress), WORKING_TREE] if against else [WORKING_TREE]


async def run_rounds(
    name: str, measure: Callable[[Deployment], Awaitable[Figures]], versions: Sequence[Version], rounds: int
) -> dict[str, list[Figures]]:
    """Measure each version `rounds` times. Their order alternates, so that drift in the machine's speed cancels out."""
    results: dict[str, list[Figures]] = {version.name: [] for version in versions}
    for number in range(rounds):
        for version in versions[:: -1 if number % 2 else 1]:
            progress(f"{name}, round {number + 1} of {rounds}: {version.name}")
            async with deploy(version) as relay:
                results[version.name].append(await measure(relay))
    return results


def run(benchmark: Coroutine[Any, Any, int | None]) -> None:
    """Run a benchmark and exit with its result. A failed measurement exits with 1."""
    if not (machine := this_machine("")).is_idle:
        progress(f"warning: the load average is {machine.busy}. Use an idle machine for reliable results.")
    try:
        sys.exit(uvloop.run(benchmark))
    except RuntimeError as error:
        sys.exit(f"error: {error}")
    except KeyboardInterrupt:
        sys.exit(130)
