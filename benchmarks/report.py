"""Summarize rounds as Markdown tables."""

import math
import statistics
from collections.abc import Mapping, Sequence

from benchmarks.runner import Results, Samples
from benchmarks.versions import WORKING_TREE

MAX_COLUMNS = 5


def tables(name: str, results: Results) -> str:
    """Compare the versions in one table per case. With a single version, compare the cases."""
    if all(len(versions) == 1 for versions in results.values()):
        cases = {case or WORKING_TREE.name: each[WORKING_TREE.name] for case, each in results.items()}
        return table(name, cases) if len(cases) <= MAX_COLUMNS else _row_per_case(name, cases)
    return "\n\n".join(table(_title(name, case), versions) for case, versions in results.items())


def table(title: str, columns: Mapping[str, Samples]) -> str:
    """Show each figure's median and range, and the ratio of each later column's median to the first one's."""
    first, *others = columns
    rows = [[title, first, *(cell for name in others for cell in (name, "ratio"))]]
    for figure in dict.fromkeys(figure for samples in columns.values() for figure in samples):
        base, *later = (samples.get(figure, []) for samples in columns.values())
        cells = (cell for each in later for cell in (summary(each), _ratio(base, each)))
        rows.append([figure, summary(base), *cells])
    return markdown(rows)


def _row_per_case(title: str, cases: Mapping[str, Samples]) -> str:
    figures = list(dict.fromkeys(figure for samples in cases.values() for figure in samples))
    rows = [[case, *(summary(samples.get(figure, [])) for figure in figures)] for case, samples in cases.items()]
    return markdown([[title, *figures], *rows])


def _title(name: str, case: str) -> str:
    return f"{name}:{case}" if case else name


def markdown(rows: Sequence[Sequence[str]]) -> str:
    widths = [max(map(len, column)) for column in zip(*rows, strict=True)]
    lines = [rows[0], ["-" * width for width in widths], *rows[1:]]
    return "\n".join(f"| {' | '.join(map(str.ljust, line, widths, strict=True))} |" for line in lines)


def summary(samples: Sequence[float]) -> str:
    """Format the median, and the range of several samples."""
    if len(samples) < 2:
        return "".join(map(_number, samples))
    return f"{_number(statistics.median(samples))} ({_number(min(samples))} to {_number(max(samples))})"


def _ratio(earlier: Sequence[float], later: Sequence[float]) -> str:
    base = statistics.median(earlier) if earlier else 0
    return f"{statistics.median(later) / base:.2f}" if base and later else ""


def _number(value: float) -> str:
    """Format a number with at least three significant digits, and at most three decimals."""
    decimals = 2 - math.floor(math.log10(abs(value))) if value else 0
    return f"{value:,.{min(3, max(0, decimals))}f}"
