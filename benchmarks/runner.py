"""Find the scenarios, and run them in interleaved rounds."""

from __future__ import annotations

import importlib
import itertools
import pkgutil
from collections.abc import Awaitable, Callable, Container, Mapping, Sequence
from contextlib import AbstractAsyncContextManager
from dataclasses import dataclass, replace
from typing import Any

from benchmarks import scenarios
from benchmarks.deployment import Deployment, deploy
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

    def with_cases(self, names: Container[str]) -> Scenario:
        return replace(self, cases={name: case for name, case in self.cases.items() if name in names})


def find_scenarios() -> dict[str, Scenario]:
    found = {}
    for each in pkgutil.iter_modules(scenarios.__path__):
        name, module = each.name.replace("_", "-"), importlib.import_module(f"{scenarios.__name__}.{each.name}")
        found[name] = Scenario(name, module.__doc__.splitlines()[0], module.measure, getattr(module, "CASES", {"": {}}))
    return found


async def run_scenario(
    scenario: Scenario,
    versions: Sequence[Version],
    *,
    rounds: int,
    scale: float,
    count_calls: bool,
    deploy: Callable[..., AbstractAsyncContextManager[Deployment]] = deploy,
) -> Results:
    """Measure every case on every version, each time on a new deployment.

    The order reverses in each round, so that drift in the machine's speed cancels out. Counting Python calls slows
    Relay down, so it has a round of its own, whose other figures are discarded.
    """

    async def measure(case: str, version: Version, step: str, *, traced: bool) -> Figures:
        with announced(f"{scenario.name}{case and ':'}{case}, {version.name}: {step}"):
            async with deploy(version, scale=scale, count_calls=traced) as relay:
                return await scenario.measure(relay, **scenario.cases[case])

    results: Results = {case: {version.name: {} for version in versions} for case in scenario.cases}
    turns = list(itertools.product(scenario.cases, versions))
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
