"""Compare the benchmark's results with their limits."""

from __future__ import annotations

import statistics
from collections.abc import Sequence
from dataclasses import dataclass

MAX_P99_RATIO = 1.2
MAX_MEMORY_RATIO = 1.05


@dataclass(frozen=True, slots=True)
class Check:
    """A measured ratio and its upper limit."""

    name: str
    ratio: float
    limit: float

    @property
    def is_met(self) -> bool:
        return self.ratio <= self.limit

    def __str__(self) -> str:
        return f"{self.name}: {self.ratio:.3f}, limit {self.limit}: {'met' if self.is_met else 'missed'}"


def checks(p99_without: float, p99_with: float, memory: Sequence[float]) -> tuple[Check, Check]:
    """Check latency and memory. `memory` has evenly spaced samples, and caches may fill during the first fifth."""
    fifth = max(1, len(memory) // 5)
    early, late = statistics.median(memory[fifth : 2 * fifth]), statistics.median(memory[-fifth:])
    return (
        Check("healthy endpoints' p99, all endpoints ÷ healthy only", p99_with / p99_without, MAX_P99_RATIO),
        Check("memory, last fifth of the run ÷ second fifth", late / early, MAX_MEMORY_RATIO),
    )
