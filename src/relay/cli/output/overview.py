"""Compute and render the `relay top` overview from scraped metrics. This module does no I/O.

A value is shown only while a process reports it. A missing value is a dash, never a zero.
"""

from __future__ import annotations

from collections import Counter, deque
from collections.abc import Iterable, Iterator, Mapping, Sequence
from dataclasses import asdict, dataclass, field
from itertools import pairwise
from math import inf, isinf, isnan

from rich.console import RenderableType
from rich.text import Text

from relay.cli.output.tables import escaped_text, key_values, table
from relay.observability.metrics import definitions
from relay.observability.metrics.model import Metric
from relay.observability.metrics.parser import MetricsSnapshot, Series, counter_increase, quantile
from relay.wording.durations import format_duration
from relay.wording.limits import deferral_reason

WINDOW_SECONDS = 20.0
"""Rates and quantiles cover this many recent seconds, or the last two samples if those are further apart."""

MAX_CONSUMERS = 10
"""The maximum number of endpoints that `relay top` lists."""


class ProcessMetrics:
    """Recent metric samples from one process. `error` says why the last scrape failed."""

    def __init__(self, url: str) -> None:
        self.url = url
        self.error: str | None = "not scraped yet"
        self.new_dead_letters: Counter[str] = Counter()
        self._samples: deque[tuple[float, MetricsSnapshot]] = deque()
        self._last: MetricsSnapshot | None = None

    @property
    def latest(self) -> MetricsSnapshot | None:
        """Return the latest sample, or None while the process is unreachable."""
        return self._samples[-1][1] if self._samples else None

    def record_sample(self, at: float, reading: MetricsSnapshot) -> None:
        """Record a sample taken at the monotonic time `at`."""
        if self._last is not None:
            before = self._last.series(definitions.DLQ_INFLOW)
            for labels, count in counter_increase(before, reading.series(definitions.DLQ_INFLOW)).items():
                self.new_dead_letters[labels[0]] += int(count)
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
        """Return how much each of a metric's series increased between the oldest and newest stored samples."""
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
    """The values shown by `relay top`. A value is None if no process reports it."""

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
    return None if isinstance(value, float) and not abs(value) < inf else value


def build_overview(sources: Sequence[ProcessMetrics]) -> Overview:
    return Overview(
        accepted_per_second=_total_rate(sources, definitions.JOURNAL_COMMIT),
        delivered_per_second=_total_rate(sources, definitions.DELIVERY),
        ingest_p99_seconds=_p99(sources, definitions.GATEWAY_REQUEST),
        delivery_p99_seconds=_p99(sources, definitions.DELIVERY),
        late_seconds=_largest(sources, definitions.QUEUE_AGE),
        oldest_open_receipt_seconds=_largest(sources, definitions.RECEIPTS_OPEN_AGE),
        depth=_as_integers(_summed(sources, definitions.QUEUE_DEPTH)),
        deferred_per_second=_rates(sources, definitions.DEFERRED),
        open_breakers=_breakers(sources),
        dead_letters=_dead_letter_counts(sources),
        away={each.url: each.error for each in sources if each.error is not None},
    )


def _reporting(sources: Iterable[ProcessMetrics], metric: Metric) -> list[ProcessMetrics]:
    return [each for each in sources if each.latest is not None and each.latest.series(metric)]


def _rates(sources: Sequence[ProcessMetrics], metric: Metric) -> dict[str, float] | None:
    """Return the per-second rate of each of the metric's series, keyed by the value of its first label."""
    reporting = [each for each in _reporting(sources, metric) if each.window_seconds() > 0]
    if not reporting:
        return None
    rates: dict[str, float] = {}
    for each in reporting:
        for labels, count in each.growth(metric).items():
            name = labels[0] if labels else ""
            rates[name] = rates.get(name, 0.0) + count / each.window_seconds()
    return rates


def _total_rate(sources: Sequence[ProcessMetrics], metric: Metric) -> float | None:
    rates = _rates(sources, metric)
    return None if rates is None else sum(rates.values())


def _p99(sources: Sequence[ProcessMetrics], metric: Metric) -> float | None:
    counts: Counter[float] = Counter()
    for each in _reporting(sources, metric):
        for labels, count in each.growth(metric, buckets=True).items():
            counts[float(labels[-1])] += count
    return quantile(0.99, sorted(counts.items()))


def _largest(sources: Sequence[ProcessMetrics], metric: Metric) -> float | None:
    values = [
        value for each in _reporting(sources, metric) if each.latest for value in each.latest.series(metric).values()
    ]
    return max((value for value in values if not isnan(value)), default=None)


def _summed(sources: Sequence[ProcessMetrics], metric: Metric) -> dict[str, float] | None:
    reporting = _reporting(sources, metric)
    if not reporting:
        return None
    total: dict[str, float] = {}
    for each in reporting:
        for labels, value in each.latest.series(metric).items() if each.latest else ():
            total[labels[0]] = total.get(labels[0], 0.0) + value
    return total


def _as_integers(values: Mapping[str, float] | None) -> dict[str, int] | None:
    return None if values is None else {name: int(value) for name, value in values.items() if not isnan(value)}


def _breakers(sources: Sequence[ProcessMetrics]) -> list[str] | None:
    found = _summed(sources, definitions.BREAKER_OPEN)
    return None if found is None else sorted(consumer for consumer, value in found.items() if value > 0)


def _dead_letter_counts(sources: Sequence[ProcessMetrics]) -> list[DeadLetterCount] | None:
    """Return the dead-letter counts per endpoint, sorted by the number of new dead letters in descending order."""
    waiting = _as_integers(_summed(sources, definitions.DLQ_DEPTH))
    if waiting is None:
        return None
    added: Counter[str] = Counter()
    for each in sources:
        added.update(each.new_dead_letters)
    dead = [DeadLetterCount(name, waiting.get(name, 0), added[name]) for name in waiting.keys() | added.keys()]
    return sorted(
        (each for each in dead if each.waiting or each.came),
        key=lambda each: (-each.came, -each.waiting, each.consumer),
    )


def render_overview(snapshot: Overview, *, has_customers: bool = False) -> Iterator[RenderableType]:
    """Render the metrics. With `has_customers`, the signals above already count all open circuit breakers."""
    for url, error in snapshot.away.items():
        yield escaped_text(f"! Cannot read metrics from {url}: {error}. Its values are shown as dashes.", "bold red")
    depth = None if snapshot.depth is None else ", ".join(f"{count:,} {name}" for name, count in snapshot.depth.items())
    yield key_values(
        [
            ("accepted", _per_second(snapshot.accepted_per_second)),
            ("delivered", _per_second(snapshot.delivered_per_second)),
            ("ingest p99", _bucket(snapshot.ingest_p99_seconds, definitions.GATEWAY_REQUEST)),
            ("delivery p99", _bucket(snapshot.delivery_p99_seconds, definitions.DELIVERY)),
            ("deferred", _deferred(snapshot.deferred_per_second)),
        ]
    )
    yield escaped_text("Sampled every few seconds (lag excludes waits for endpoint limits)", "bold")
    yield key_values([("queue lag", _seconds(snapshot.late_seconds)), ("deliveries", depth)])
    yield Text("")
    yield escaped_text("Excluding customers (see relay endpoints list --tenant '*')", "bold")
    rows = [("oldest open receipt", _seconds(snapshot.oldest_open_receipt_seconds))]
    if snapshot.open_breakers or not has_customers:
        rows.append(("open circuit breakers", _format_consumers(snapshot.open_breakers)))
    yield key_values(rows)
    yield from _dead_letter_table(snapshot.dead_letters)


def _per_second(rate: float | None) -> str | None:
    return None if rate is None else f"{rate:,.1f}/s"


def _seconds(seconds: float | None) -> str | None:
    if seconds is None:
        return None
    return "above the highest bucket" if isinf(seconds) else format_duration(seconds * 1000)


def _bucket(seconds: float | None, histogram: Metric) -> str | None:
    """Format a quantile as the range of its bucket, because the estimate can exceed every observed value."""
    for low, high in pairwise((0.0, *histogram.bounds)):
        if seconds is not None and seconds <= high:
            return f"{_seconds(low)} to {_seconds(high)}"
    return _seconds(seconds)


def _deferred(rates: Mapping[str, float] | None) -> str | None:
    if rates is None:
        return None
    return ", ".join(f"{deferral_reason(name)} {rate:,.1f}/s" for name, rate in rates.items() if rate) or "nothing"


def _format_consumers(consumers: Sequence[str] | None) -> str | None:
    if consumers is None:
        return None
    rest = len(consumers) - MAX_CONSUMERS
    return ", ".join(consumers[:MAX_CONSUMERS]) + (f" and {rest} more" if rest > 0 else "") or "none"


def _dead_letter_table(dead: Sequence[DeadLetterCount] | None) -> Iterator[RenderableType]:
    if dead is None:
        yield escaped_text("dead letters  -")
    elif not dead:
        yield escaped_text("These have no dead letters. For unrouted events, run: relay dlq list")
    else:
        # No gauge reports the number of unrouted events.
        rows = [
            (each.consumer, each.waiting, each.came) if each.consumer else ("(no route)", None, each.came)
            for each in dead[:MAX_CONSUMERS]
        ]
        yield table(("endpoint", "dead letters", "new since start"), rows)
        if len(dead) > MAX_CONSUMERS:
            yield escaped_text(f"and {len(dead) - MAX_CONSUMERS} more endpoints: relay dlq list")
