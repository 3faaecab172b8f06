"""Shared command-line options, the order of rounds, and error handling."""

from __future__ import annotations

import argparse
import asyncio
import contextlib
import math
import signal
import sys
from collections.abc import Awaitable, Callable, Coroutine, Sequence
from pathlib import Path
from typing import Any

import uvloop

from benchmarks.compare.deployment import Deployment, deploy
from benchmarks.compare.scenarios import Figures
from benchmarks.compare.versions import WORKING_TREE, Version, find_version
from relay.tools.embedded import EmbeddedError
from relay.tools.loadtest.measurement.machine import this_machine

MIN_SECONDS, MAX_SECONDS = 0.1, 120.0
"""The limits of `--seconds`. A shorter load has too few events, and a longer one may overflow the sink's log."""


def progress(line: str) -> None:
    print(line, file=sys.stderr, flush=True)


def positive(kind: type[int | float]) -> Callable[[str], float]:
    """Return an argparse type for finite numbers above zero."""

    def parse(text: str) -> float:
        with contextlib.suppress(ValueError):
            if 0 < kind(text) < math.inf:
                return kind(text)
        raise argparse.ArgumentTypeError(f"{text!r} is not a positive {'integer' if kind is int else 'number'}")

    return parse


def load_seconds(text: str) -> float:
    seconds = positive(float)(text)
    if not MIN_SECONDS <= seconds <= MAX_SECONDS:
        raise argparse.ArgumentTypeError(f"must be from {MIN_SECONDS:g} to {MAX_SECONDS:g}")
    return seconds


def output_file(text: str) -> Path:
    """Check an output path before the benchmark runs, so that a typo does not cost its results."""
    path = Path(text)
    if path.is_dir() or not path.parent.is_dir():
        raise argparse.ArgumentTypeError(f"{text!r} is not a file name in an existing directory")
    return path


def new_parser(module: str, description: str | None, *, rounds: int, seconds: float) -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=f"python -m {module}", description=description)
    parser.add_argument("--against", metavar="COMMIT", help="a commit, or the path of a checkout with a .venv")
    parser.add_argument("--rounds", type=positive(int), default=rounds, metavar="N", help="default: %(default)s")
    parser.add_argument(
        "--seconds",
        type=load_seconds,
        default=seconds,
        metavar="S",
        help=f"the duration of each load, from {MIN_SECONDS:g} to {MAX_SECONDS:g}; default: %(default)s",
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


async def _cancel_on_signals(benchmark: Coroutine[Any, Any, int | None]) -> int | None:
    """Treat SIGTERM and SIGHUP like Ctrl-C. Otherwise, PostgreSQL and Relay would outlive this process."""
    task = asyncio.create_task(benchmark)
    for number in (signal.SIGTERM, signal.SIGHUP):
        if signal.getsignal(number) is not signal.SIG_IGN:  # `nohup` ignores SIGHUP.
            asyncio.get_running_loop().add_signal_handler(number, task.cancel)
    return await task


def run(benchmark: Coroutine[Any, Any, int | None]) -> None:
    """Run a benchmark and exit with its result. A failed measurement exits with 1."""
    if not (machine := this_machine("")).is_idle:
        progress(f"warning: the load average is {machine.busy}. Use an idle machine for reliable results.")
    try:
        sys.exit(uvloop.run(_cancel_on_signals(benchmark)))
    except (RuntimeError, EmbeddedError, OSError) as error:
        sys.exit(f"error: {str(error) or type(error).__name__}")
    except (KeyboardInterrupt, asyncio.CancelledError):
        sys.exit(130)
