"""Find the scenarios, and run them in interleaved rounds."""

import functools
import importlib
import itertools
import json
import pkgutil
import shutil
import tempfile
from collections.abc import AsyncIterator, Awaitable, Callable, Container, Mapping, Sequence
from contextlib import AbstractAsyncContextManager, ExitStack, asynccontextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

from benchmarks import scenarios
from benchmarks.deployment import Deployment, Snapshot, deploy, take_snapshot
from benchmarks.meter import CALLS, STATEMENTS, Figures
from benchmarks.progress import announced
from benchmarks.versions import Version

Samples = dict[str, list[float]]
"""Each figure's value in every round."""
Results = dict[str, dict[str, Samples]]
"""A scenario's samples by case and version."""


@dataclass(frozen=True, slots=True)
class Scenario:
    """A module of `benchmarks.scenarios`. One without `CASES` has a single case, whose name is empty."""

    name: str
    summary: str
    measure: Callable[..., Awaitable[Figures]]
    cases: Mapping[str, Mapping[str, Any]]
    seed: Callable[..., Awaitable[None]] | None = None

    def with_cases(self, names: Container[str]) -> Scenario:
        return replace(self, cases={name: case for name, case in self.cases.items() if name in names})


def find_scenarios() -> dict[str, Scenario]:
    found = {}
    for each in pkgutil.iter_modules(scenarios.__path__):
        name, module = each.name.replace("_", "-"), importlib.import_module(f"{scenarios.__name__}.{each.name}")
        cases, seed = getattr(module, "CASES", {"": {}}), getattr(module, "seed", None)
        found[name] = Scenario(name, module.__doc__.splitlines()[0], module.measure, cases, seed)
    return found


async def run_scenario(
    scenario: Scenario,
    versions: Sequence[Version],
    *,
    rounds: int,
    scale: float,
    count_calls: bool,
    seeds: Path | None = None,
    deploy: Callable[..., AbstractAsyncContextManager[Deployment]] = deploy,
) -> Results:
    """Measure every case on every version, each time on a new deployment.

    The order reverses in each round, so that drift in the machine's speed cancels out. Counting Python calls slows
    Relay down, so it has a round of its own, whose other figures are discarded.
    """

    async def measure(case: str, version: Version, step: str, *, traced: bool) -> Figures:
        with announced(f"{scenario.name}{case and ':'}{case}, {version.name}: {step}"):
            async with deploy(version, scale=scale, count_calls=traced, snapshot=snapshots.get(case)) as relay:
                return await scenario.measure(relay, **scenario.cases[case])

    results: Results = {case: {version.name: {} for version in versions} for case in scenario.cases}
    turns = list(itertools.product(scenario.cases, versions))
    async with _seeded(scenario, versions[0], scale, seeds) as snapshots:
        for number in range(rounds):
            for case, version in turns[:: -1 if number % 2 else 1]:
                figures = await measure(case, version, f"round {number + 1} of {rounds}", traced=False)
                for name, value in figures.items():
                    results[case][version.name].setdefault(name, []).append(value)
        for case, version in turns:
            samples = results[case][version.name]
            uses_meter = any(name.startswith(STATEMENTS) for name in samples)
            if count_calls and uses_meter:
                figures = await measure(case, version, "counting Python calls", traced=True)
                samples |= {name: [value] for name, value in figures.items() if name.startswith(CALLS)}
    return results


@asynccontextmanager
async def _seeded(
    scenario: Scenario, version: Version, scale: float, seeds: Path | None
) -> AsyncIterator[dict[str, Snapshot]]:
    """Yield a snapshot for each case if the scenario has a `seed`. Reuse and keep those in `seeds`, if it is given."""
    snapshots = {}
    with ExitStack() as stack:
        for case, arguments in scenario.cases.items() if scenario.seed else ():
            parent = seeds or Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="relay-bench-")))
            directory = parent / f"{scenario.name}-{case}-{scale:g}-{version.name}"
            data, keys = directory / "data", directory / "keys.json"
            if not keys.exists():
                if directory.exists():  # An earlier run was interrupted.
                    shutil.rmtree(directory)
                directory.mkdir(parents=True)
                with announced(f"{scenario.name}{case and ':'}{case}, {version.name}: seeding"):
                    seed = functools.partial(scenario.seed, **arguments)
                    snapshot = await take_snapshot(version, seed, data, scale=scale)
                keys.write_text(json.dumps([snapshot.key, snapshot.encryption_key]))
            snapshots[case] = Snapshot(data, *json.loads(keys.read_text()))
        yield snapshots
