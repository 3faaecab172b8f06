"""Format the latency tables and response counts that all reports share."""

from collections.abc import Mapping, Sequence

_TITLE_WIDTH = 34
DEFAULT_PERCENTILES = ("p50", "p95", "p99", "max")
ALL_PERCENTILES = ("p50", "p90", "p95", "p99", "p99.9", "max")


def latency_header(title: str, columns: Sequence[str] = DEFAULT_PERCENTILES) -> str:
    return f"{title:{_TITLE_WIDTH}}" + "".join(f"{name:>10}" for name in columns)


def latency_row(title: str, times: Mapping[str, float], columns: Sequence[str] = DEFAULT_PERCENTILES) -> str:
    """Format a row of percentiles in milliseconds."""
    return f"{title:{_TITLE_WIDTH}}" + "".join(f"{times[name]:10.1f}" for name in columns)


def status_counts(counts: Mapping[str, int]) -> str:
    """Format response counts, such as `1,000 x 202, 3 x 503`."""
    return ", ".join(f"{number:,} x {status}" for status, number in sorted(counts.items()))
