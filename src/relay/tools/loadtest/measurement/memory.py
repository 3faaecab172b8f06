"""Measure the memory of process trees from /proc, and whether it grows. Linux only.

This uses proportional set size (PSS), because forked workers share much of their memory. A process that has exited
counts as zero.
"""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from relay.tools.loadtest.measurement.cpu import tree

WARMUP_FRACTION = 0.25
"""Memory growth is ignored during this first fraction of the run, while caches and pools fill."""


@dataclass(frozen=True, slots=True)
class MemoryUsage:
    """A process tree's memory in MiB: before, halfway through and at the end of the load, and at its peak.

    `slope_per_minute` is the growth after warm-up. `samples` are pairs of elapsed seconds and MiB.
    """

    start: float
    middle: float
    end: float
    most: float
    slope_per_minute: float
    samples: tuple[tuple[float, float], ...]


def tree_mib(root: int) -> float:
    """Return the memory of a process and its descendants in MiB."""
    return round(sum(_kib(pid) for pid in tree(root)) / 1024, 2)


def summarize_memory(samples: Sequence[tuple[float, float]]) -> MemoryUsage:
    """Summarize (seconds, MiB) samples, starting with one from before the load. Raise `ValueError` if empty."""
    if not samples:
        raise ValueError("there are no memory samples")
    sizes = [mib for _, mib in samples]
    warm = samples[round(len(samples) * WARMUP_FRACTION) :]
    return MemoryUsage(
        sizes[0], sizes[len(sizes) // 2], sizes[-1], max(sizes), round(60 * slope(warm), 3), tuple(samples)
    )


def slope(points: Sequence[tuple[float, float]]) -> float:
    """Return the least-squares slope, or 0 if there are fewer than two distinct x values."""
    if len({x for x, _ in points}) < 2:
        return 0.0
    return statistics.linear_regression([x for x, _ in points], [y for _, y in points]).slope


def _kib(pid: int) -> int:
    try:
        text = Path(f"/proc/{pid}/smaps_rollup").read_text(encoding="ascii")
    except OSError:
        return 0
    return next((int(line.split()[1]) for line in text.splitlines() if line.startswith("Pss:")), 0)
