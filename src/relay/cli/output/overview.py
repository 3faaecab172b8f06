"""Compute and render the `relay top` overview from scraped metrics. This module does no I/O.

A value is shown only while a process reports it. A missing value is a dash, never a zero.
"""

from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from itertools import pairwise
from math import isfinite, isinf, isnan

from rich.console import RenderableType
from rich.text import Text

from relay.cli.output.suggestions import suggest
from relay.cli.output.tables import escaped_text, key_values, table
from relay.observability.metrics import definitions
from relay.observability.metrics.model import Metric
from relay.observability.metrics.parser import MetricsSnapshot, Series, counter_increase, quantile
from relay.wording.durations import format_duration
from relay.wording.impact import list_names
from relay.wording.limits import deferral_reason

WINDOW_SECONDS = 20.0
"""Rates and quantiles cover this many recent seconds, or the last two samples if those are further apart."""

MAX_CONSUMERS = 10
"""The maximum number of endpoints that `relay top` lists."""


class ProcessMetrics:
    """Recent metric samples from one process. `error` says why the last scrape failed.

    `new_dead_letters` counts the dead letters since the first sample, by endpoint.
    """

    def __init__(self, url: str) -> None:
        self.url = url
        self.error: str | None = "not scraped yet"
        self.new_dead_letters: Counter[str] = Counter()
        self._samples: deque[tuple[float, MetricsSnapshot]] = deque()
        self._last: MetricsSnapshot | None = None  # Survives a failed scrape, so that no dead letter goes uncounted.

    @property
    def latest(self) -> MetricsSnapshot | None:
        """Return the latest sample, or None while the process is unreachable."""
        return self._samples[-1][1] if self._samples else None

    def latest_series(self, metric: Metric) -> Series:
        """Return a metric's current values by their labels. There are none while the process is unreachable."""
        return {} if self.latest is None else self.latest.series(metric)

    def record_sample(self, at: float, reading: MetricsSnapshot) -> None:
        """Record a sample taken at the monotonic time `at`."""
        if self._last is not None:
            before = self._last.series(definitions.DLQ_INFLOW)
            for labels, count in counter_increase(before, reading.series(definitions.DLQ_INFLOW)).items():
                endpoint = labels[0]
                self.new_dead_letters[endpoint] += int(count)
        self.error, self._last = None, reading
        self._samples.append((at, reading))
        while len(self._samples) > 2 and at - self._samples[0][0] > WINDOW_SECONDS:
            self._samples.popleft()

    def record_failure(self, error: str) -> None:
        """Record a failed scrape, and discard the samples from which rates are calculated."""
        self.error = error
        self._samples.clear()

    def window_seconds(self) -> float:
        """Return the seconds between the oldest and newest stored samples, or 0 if there are fewer than two."""
        return self._samples[-1][0] - self._samples[0][0] if self._samples else 0.0

    def growth(self, metric: Metric, *, buckets: bool = False) -> Counter[tuple[str, ...]]:
        """Return how much each of a metric's series increased between the oldest and newest stored samples.

        With `buckets`, the series are a histogram's buckets, and their last label is the upper bound.
        """
        total: Counter[tuple[str, ...]] = Counter()
        readings = [reading for _, reading in self._samples]
        for before, after in pairwise(readings):
            total.update(counter_increase(_series(before, metric, buckets), _series(after, metric, buckets)))
        return total


def _series(reading: MetricsSnapshot, metric: Metric, buckets: bool) -> Series:
    return reading.buckets(metric) if buckets else reading.series(metric)


@dataclass(frozen=True)
class DeadLetterCount:
    """An endpoint's dead letters. `waiting` is the total, and `came` is the number added since `relay top` began."""

    consumer: str
    waiting: int
    came: int


@dataclass(frozen=True)
class Overview:
    """The values shown by `relay top`. A value is None if no process reports it.

    `late_seconds` is the queue lag, and `depth` is the number of deliveries in each state. `away` has the error of each
    process that could not be scraped, by its URL.
    """

    accepted_per_second: float | None
    delivered_per_second: float | None
    ingest_p99_seconds: float | None
    delivery_p99_seconds: float | None
    late_seconds: float | None
    oldest_open_receipt_seconds: float | None
    depth: Mapping[str, int] | None
    deferred_per_second: Mapping[str, float] | None
    open_breakers: Sequence[str] | None
    dead_letters: Sequence[DeadLetterCount] | None
    away: Mapping[str, str] = field(default_factory=dict)

    def document(self) -> dict[str, object]:
        """Return the JSON form. A quantile above the histogram's highest bucket becomes null."""
        return {name: _finite(value) for name, value in asdict(self).items()}


def _finite(value: object) -> object:
    return None if isinstance(value, float) and not isfinite(value) else value


def build_overview(processes: Sequence[ProcessMetrics]) -> Overview:
    return Overview(
        accepted_per_second=_total_rate(processes, definitions.JOURNAL_COMMIT),
        delivered_per_second=_total_rate(processes, definitions.DELIVERY),
        ingest_p99_seconds=_p99(processes, definitions.GATEWAY_REQUEST),
        delivery_p99_seconds=_p99(processes, definitions.DELIVERY),
        late_seconds=_largest(processes, definitions.QUEUE_AGE),
        oldest_open_receipt_seconds=_largest(processes, definitions.RECEIPTS_OPEN_AGE),
        depth=_as_integers(_summed(processes, definitions.QUEUE_DEPTH)),
        deferred_per_second=_rates(processes, definitions.DEFERRED),
        open_breakers=_breakers(processes),
        dead_letters=_dead_letter_counts(processes),
        away={process.url: process.error for process in processes if process.error is not None},
    )


def _reporting(processes: Iterable[ProcessMetrics], metric: Metric) -> list[ProcessMetrics]:
    return [process for process in processes if process.latest_series(metric)]


def _rates(processes: Sequence[ProcessMetrics], metric: Metric) -> dict[str, float] | None:
    """Return the per-second rate of each of the metric's series, keyed by the value of its first label."""
    reporting = [process for process in _reporting(processes, metric) if process.window_seconds() > 0]
    if not reporting:
        return None
    rates: dict[str, float] = {}
    for process in reporting:
        for labels, count in process.growth(metric).items():
            name = labels[0] if labels else ""
            rates[name] = rates.get(name, 0.0) + count / process.window_seconds()
    return rates


def _total_rate(processes: Sequence[ProcessMetrics], metric: Metric) -> float | None:
    rates = _rates(processes, metric)
    return None if rates is None else sum(rates.values())


def _p99(processes: Sequence[ProcessMetrics], metric: Metric) -> float | None:
    counts: Counter[float] = Counter()
    for process in _reporting(processes, metric):
        for labels, count in process.growth(metric, buckets=True).items():
            upper_bound = float(labels[-1])
            counts[upper_bound] += count
    return quantile(0.99, sorted(counts.items()))


def _largest(processes: Sequence[ProcessMetrics], metric: Metric) -> float | None:
    values: list[float] = []
    for process in processes:
        values += process.latest_series(metric).values()
    return max((value for value in values if not isnan(value)), default=None)


def _summed(processes: Sequence[ProcessMetrics], metric: Metric) -> dict[str, float] | None:
    """Add up the processes' current values, keyed by the value of the metric's first label."""
    reporting = _reporting(processes, metric)
    if not reporting:
        return None
    total: dict[str, float] = {}
    for process in reporting:
        for labels, value in process.latest_series(metric).items():
            total[labels[0]] = total.get(labels[0], 0.0) + value
    return total


def _as_integers(values: Mapping[str, float] | None) -> dict[str, int] | None:
    if values is None:
        return None
    return {name: int(value) for name, value in values.items() if not isnan(value)}


def _breakers(processes: Sequence[ProcessMetrics]) -> list[str] | None:
    open_by_endpoint = _summed(processes, definitions.BREAKER_OPEN)
    if open_by_endpoint is None:
        return None
    return sorted(endpoint for endpoint, count in open_by_endpoint.items() if count > 0)


def _dead_letter_counts(processes: Sequence[ProcessMetrics]) -> list[DeadLetterCount] | None:
    """Return the dead-letter counts per endpoint, sorted by the number of new dead letters in descending order."""
    waiting = _as_integers(_summed(processes, definitions.DLQ_DEPTH))
    if waiting is None:
        return None
    added: Counter[str] = Counter()
    for process in processes:
        added.update(process.new_dead_letters)
    counts = []
    for endpoint in waiting.keys() | added.keys():
        count = DeadLetterCount(endpoint, waiting.get(endpoint, 0), added[endpoint])
        if count.waiting or count.came:
            counts.append(count)
    return sorted(counts, key=lambda count: (-count.came, -count.waiting, count.consumer))


def render_overview(snapshot: Overview, *, has_customers: bool = False) -> Iterator[RenderableType]:
    """Render the metrics.

    With `has_customers`, an empty list of open circuit breakers is omitted. The list excludes customers, and the part
    of the screen above these metrics already counts all open circuit breakers.
    """
    for url, error in snapshot.away.items():
        yield escaped_text(f"! Cannot read metrics from {url}: {error}. Its values are shown as dashes.", "bold red")
    yield key_values(
        [
            ("accepted", _per_second(snapshot.accepted_per_second)),
            ("delivered", _per_second(snapshot.delivered_per_second)),
            ("ingest p99", _bucket_range(snapshot.ingest_p99_seconds, definitions.GATEWAY_REQUEST)),
            ("delivery p99", _bucket_range(snapshot.delivery_p99_seconds, definitions.DELIVERY)),
            ("deferred", _deferred(snapshot.deferred_per_second)),
        ]
    )
    yield escaped_text("Sampled every 15 seconds (lag excludes waits for endpoint limits)", "bold")
    yield key_values([("queue lag", _seconds(snapshot.late_seconds)), ("deliveries", _depth(snapshot.depth))])
    yield Text("")
    yield escaped_text("Excluding customers (see `relay endpoints list --tenant '*'`)", "bold")
    rows = [("oldest open receipt", _seconds(snapshot.oldest_open_receipt_seconds))]
    if snapshot.open_breakers or not has_customers:
        rows.append(("open circuit breakers", _format_consumers(snapshot.open_breakers)))
    yield key_values(rows)
    yield from _dead_letter_table(snapshot.dead_letters)


def _per_second(rate: float | None) -> str | None:
    return None if rate is None else f"{rate:,.1f}/s"


def _depth(counts: Mapping[str, int] | None) -> str | None:
    if counts is None:
        return None
    return ", ".join(f"{count:,} {state}" for state, count in counts.items())


def _seconds(seconds: float | None) -> str | None:
    if seconds is None:
        return None
    return "above the highest bucket" if isinf(seconds) else format_duration(seconds * 1000)


def _bucket_range(seconds: float | None, histogram: Metric) -> str | None:
    """Format a quantile as the range of its bucket, because the estimate can exceed every observed value."""
    for low, high in pairwise((0.0, *histogram.bounds)):
        if seconds is not None and seconds <= high:
            return f"{_seconds(low)} to {_seconds(high)}"
    return _seconds(seconds)


def _deferred(rates: Mapping[str, float] | None) -> str | None:
    if rates is None:
        return None
    parts = [f"{deferral_reason(name)} {rate:,.1f}/s" for name, rate in rates.items() if rate]
    return ", ".join(parts) or "nothing"


def _format_consumers(consumers: Sequence[str] | None) -> str | None:
    if consumers is None:
        return None
    return list_names(consumers, MAX_CONSUMERS) or "none"


def _dead_letter_table(dead: Sequence[DeadLetterCount] | None) -> Iterator[RenderableType]:
    if dead is None:
        yield escaped_text("dead letters  -")
    elif not dead:
        yield escaped_text(f"These endpoints have no dead letters. For unrouted events, run `{suggest('dlq', 'list')}`")
    else:
        # An empty endpoint name stands for unrouted events. No gauge reports their total.
        rows = [
            (count.consumer, count.waiting, count.came) if count.consumer else ("(no route)", None, count.came)
            for count in dead[:MAX_CONSUMERS]
        ]
        yield table(("endpoint", "dead letters", "new since start"), rows)
        if len(dead) > MAX_CONSUMERS:
            yield escaped_text(f"and {len(dead) - MAX_CONSUMERS} more endpoints: `{suggest('dlq', 'list')}`")
