"""Measure the memory of process trees, and whether it grows.

On Linux this uses proportional set size (PSS), because forked workers share much of their memory. A process that has
exited counts as zero.
"""

import statistics
from collections.abc import Sequence
from dataclasses import dataclass

from relay.extras.loadtest.measurement.cpu import tree
from relay.portability.processes import memory_kib

WARMUP_FRACTION = 0.25
"""The fraction of the run that counts as warm-up. Memory growth is ignored then, because caches and pools are filling.
"""


@dataclass(frozen=True, slots=True)
class MemoryUsage:
    """A process tree's memory use during a load test, in MiB."""

    start: float
    """Memory use before the load started."""
    middle: float
    end: float
    most: float
    """Peak memory use."""
    slope_per_minute: float
    """The growth rate after warm-up."""
    samples: tuple[tuple[float, float], ...]
    """Pairs of elapsed seconds and MiB."""


def tree_mib(root: int) -> float:
    """Return the memory of a process and its descendants in MiB."""
    return round(sum(memory_kib(process.pid) for process in tree(root)) / 1024, 2)


def summarize_memory(samples: Sequence[tuple[float, float]]) -> MemoryUsage:
    """Summarize (seconds, MiB) samples. Raise `ValueError` if there are none.

    The first sample must have been taken before the load started.
    """
    if not samples:
        raise ValueError("there are no memory samples")
    sizes = [mib for _, mib in samples]
    after_warmup = samples[round(len(samples) * WARMUP_FRACTION) :]
    return MemoryUsage(
        start=sizes[0],
        middle=sizes[len(sizes) // 2],
        end=sizes[-1],
        most=max(sizes),
        slope_per_minute=round(60 * slope(after_warmup), 3),
        samples=tuple(samples),
    )


def slope(points: Sequence[tuple[float, float]]) -> float:
    """Return the least-squares slope, or 0 if there are fewer than two distinct x values."""
    if len({x for x, _ in points}) < 2:
        return 0.0
    return statistics.linear_regression([x for x, _ in points], [y for _, y in points]).slope
