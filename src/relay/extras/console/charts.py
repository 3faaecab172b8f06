"""Build the charts of throughput, failures and latency that the overview and each endpoint's page show."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from uuid import UUID

from relay.domain.telemetry.attempt_stats import AttemptCounts, Period
from relay.extras.console.requests import PageVisit
from relay.services.parsing import bad_filter
from relay.services.signals.charts import read_attempt_counts
from relay.web import timestamps

RANGE = "range"
"""The query parameter that selects the period."""

_LAST_MONTH = "last-month"
COUNTED_RANGES = {"24h": timedelta(hours=24), "30d": timedelta(days=30), _LAST_MONTH: None}
"""The periods for which pages also show deliveries by outcome. The last calendar month has no charts."""

# For each value of `RANGE`: the period, its label, and the interval that one point covers.
_RANGES = {
    "1h": (Period.HOUR, "1 hour", "minute"),
    "24h": (Period.DAY, "24 hours", "hour"),
    "30d": (Period.MONTH, "30 days", "day (UTC)"),
}


@dataclass(frozen=True, slots=True)
class Point:
    """The attempts in the interval that starts at `at`. The percentiles are None if there were no attempts."""

    at: str
    succeeded: int
    failed: int
    p50_ms: float | None
    p95_ms: float | None


@dataclass(frozen=True, slots=True)
class Charts:
    """The content of `charts.html`. `links` has the URL and name of each period, and `url` is the current one."""

    url: str
    links: Sequence[tuple[str, str]]
    period: str
    interval: str
    points: Sequence[Point]
    total: Point


async def load_charts(visit: PageVisit, endpoint_id: UUID | None = None) -> Charts:
    """Load the charts of an endpoint or of the tenant. Raise `ProblemError` if the requested period is unknown."""
    selected = visit.query(RANGE) or "1h"
    labels = {key: label for key, (_, label, _) in _RANGES.items()}
    if endpoint_id is None:
        labels[_LAST_MONTH] = "Last month"
    if selected not in labels:
        raise bad_filter(RANGE, f"Use one of {', '.join(labels)}.")
    urls = {key: f"{visit.request.url.path}?{RANGE}={key}#charts" for key in labels}
    links = [(urls[key], label) for key, label in labels.items()]
    if selected == _LAST_MONTH:
        return Charts(urls[selected], links, "month (UTC)", interval="", points=(), total=Point("", 0, 0, None, None))
    period, period_label, interval = _RANGES[selected]
    counts = await read_attempt_counts(visit.client, period, endpoint_id)
    return Charts(
        url=urls[selected],
        links=links,
        period=period_label.removeprefix("1 "),  # "1 hour" becomes "hour".
        interval=interval,
        points=[_point(at, in_interval) for at, in_interval in counts.items()],
        total=_total(counts),
    )


def _total(counts: Mapping[datetime, AttemptCounts]) -> Point:
    total = AttemptCounts()
    for in_interval in counts.values():
        total.add(in_interval)
    return _point(min(counts), total)


def _point(at: datetime, counts: AttemptCounts) -> Point:
    p50, p95 = (counts.percentile(quantile) for quantile in (0.5, 0.95))
    return Point(timestamps.write(at), counts.attempts - counts.failed, counts.failed, _ms(p50), _ms(p95))


def _ms(seconds: float | None) -> float | None:
    """Convert to milliseconds with two significant digits, which is all the precision that the estimate has."""
    return None if seconds is None else float(f"{seconds * 1000:.2g}")
