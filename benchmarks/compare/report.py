"""Summarize the rounds of a scenario as a Markdown table."""

from __future__ import annotations

import math
import statistics
from collections.abc import Mapping, Sequence

Rounds = Sequence[Mapping[str, float]]


def table(title: str, versions: Mapping[str, Rounds]) -> str:
    """Show each figure's median and range. With two versions, add the ratio of the second median to the first."""
    rows = [[title, *versions, *(["ratio"] if len(versions) == 2 else [])]]
    for figure in next(iter(versions.values()))[0]:
        samples = [[each[figure] for each in rounds] for rounds in versions.values()]
        rows.append([figure, *map(_summary, samples), *([_ratio(*samples)] if len(samples) == 2 else [])])
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    rows.insert(1, ["-" * width for width in widths])
    return "\n".join(f"| {' | '.join(map(str.ljust, row, widths))} |" for row in rows)


def _summary(samples: Sequence[float]) -> str:
    median = _number(statistics.median(samples))
    return median if len(samples) == 1 else f"{median} ({_number(min(samples))} to {_number(max(samples))})"


def _ratio(earlier: Sequence[float], later: Sequence[float]) -> str:
    base = statistics.median(earlier)
    return f"{statistics.median(later) / base:.2f}" if base else ""


def _number(value: float) -> str:
    """Format a number with at least three significant digits, and at most three decimals."""
    decimals = 2 - math.floor(math.log10(abs(value))) if value else 0
    return f"{value:,.{min(3, max(0, decimals))}f}"
