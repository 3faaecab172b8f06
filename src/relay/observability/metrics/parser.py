"""Parse `/metrics` output, so that tools can compute rates and quantiles without Prometheus."""

from collections import defaultdict
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from math import inf, isnan

from prometheus_client.parser import text_string_to_metric_families

from relay.observability.metrics.model import Metric, MetricType

LabelValues = tuple[str, ...]
Series = Mapping[LabelValues, float]


class InvalidMetrics(ValueError):
    """The text is not in the Prometheus exposition format."""


@dataclass(frozen=True, slots=True)
class MetricsSnapshot:
    """One scrape of a process, keyed by sample name and then by label values."""

    samples: Mapping[str, Series]

    def series(self, metric: Metric) -> Series:
        """Return the series of a counter or gauge, or a histogram's counts. The result is empty if there are none."""
        name = f"{metric.name}_count" if metric.kind is MetricType.HISTOGRAM else metric.name
        return self.samples.get(name, {})

    def buckets(self, metric: Metric) -> Series:
        """Return a histogram's cumulative counts by upper bound."""
        return self.samples.get(f"{metric.name}_bucket", {})


def parse_metrics(text: str) -> MetricsSnapshot:
    """Parse a `/metrics` response, or raise `InvalidMetrics`."""
    samples: defaultdict[str, dict[LabelValues, float]] = defaultdict(dict)
    try:
        for family in text_string_to_metric_families(text):
            for sample in family.samples:
                samples[sample.name][tuple(sample.labels.values())] = float(sample.value)
    except (ValueError, IndexError, KeyError) as error:
        raise InvalidMetrics(str(error)) from error
    return MetricsSnapshot(samples)


def counter_increase(before: Series, after: Series) -> dict[LabelValues, float]:
    """Return each counter's increase between two scrapes. A new or reset counter is assumed to have started at zero."""
    increases = {}
    for labels, value in after.items():
        previous = before.get(labels, 0.0)
        increases[labels] = value - previous if value >= previous else value
    return increases


def quantile(fraction: float, counts: Sequence[tuple[float, float]]) -> float | None:
    """Estimate a quantile in the same way as PromQL's `histogram_quantile`.

    `counts` holds (upper bound, cumulative count) pairs in ascending order, ending with infinity. The result is None
    for an empty histogram, and infinite if it is above the last finite bound.
    """
    total = counts[-1][1] if counts else 0.0
    if not total or isnan(total):
        return None
    rank = fraction * total
    # Find the bucket that holds the rank, and interpolate between the previous bucket's bound and its own.
    previous_bound, previous_count = 0.0, 0.0
    for bound, count in counts:
        if count >= rank:
            if bound == inf:
                return inf
            if count > previous_count:
                return previous_bound + (bound - previous_bound) * (rank - previous_count) / (count - previous_count)
            return bound
        previous_bound, previous_count = bound, count
    return inf
