"""Merge the workers' metrics and render them in the Prometheus or OpenMetrics text format.

An instance is one gateway or dispatcher with all of its workers. Any worker returns the totals for the whole instance,
and counters never decrease between scrapes.

Each worker's values are an array of "cells", and `CellLayout` gives each series' position in it.
"""

from collections.abc import Iterator, Sequence
from itertools import accumulate

from prometheus_client import CollectorRegistry
from prometheus_client.core import CounterMetricFamily, GaugeMetricFamily, HistogramMetricFamily
from prometheus_client.core import Metric as Family
from prometheus_client.exposition import choose_encoder
from prometheus_client.registry import Collector

from relay.observability.metrics.definitions import OTHER, exported_by
from relay.observability.metrics.layout import CellLayout, Labels, label_combinations
from relay.observability.metrics.model import Merge, Metric, MetricType

WorkerCells = Sequence[float]


class InstanceCollector(Collector):
    """The metric values of one or more workers. `consumers` holds the endpoint names for the `consumer` label."""

    def __init__(self, layout: CellLayout, workers: Sequence[WorkerCells], consumers: Sequence[str]) -> None:
        self._layout = layout
        self._workers = workers
        self._consumers = consumers
        self._sums: list[float] = [sum(cells) for cells in zip(*workers, strict=True)]
        # One worker is elected to measure the delivery queue, and `Merge.REPORT` gauges show only its values. This is
        # the worker that measured it last. Its `reported_at` cell is 0 if no worker here is measuring it.
        self._reporter = max(workers, key=lambda worker: worker[layout.reported_at])

    def collect(self) -> Iterator[Family]:
        for metric in exported_by(self._layout.process):
            if metric.kind is MetricType.HISTOGRAM:
                yield self._histogram(metric)
            else:
                family = _family(metric)
                for labels, cell in self._series(metric):
                    family.add_metric(labels, self._merged(metric, cell))
                yield family

    def _series(self, metric: Metric) -> Iterator[tuple[Labels, int]]:
        """Yield each series' label values and its starting index in the array of metric values."""
        if not metric.has_consumer:
            for labels in label_combinations(metric):
                yield labels, self._layout.cell(metric, labels)
        for labels in metric.extra:  # These series are declared one by one.
            yield labels, self._layout.cell(metric, labels)
        if metric.has_consumer:
            # Each endpoint has a row of cells. The endpoints beyond the series limit share the row `OTHER`.
            offsets = [(labels, self._layout.row_offset(metric, labels)) for labels in label_combinations(metric)]
            rows = [*enumerate(self._consumers), (self._layout.other, OTHER)]
            for index, consumer in rows:
                row_start = self._layout.row(index)
                for labels, offset in offsets:
                    yield (consumer, *labels), row_start + offset

    def _histogram(self, metric: Metric) -> Family:
        family = HistogramMetricFamily(metric.name, metric.description, labels=[label.name for label in metric.labels])
        for labels, cell in self._series(metric):
            # A histogram has one cell per bound, one for +Inf, and then one for the sum.
            bounds = (*(str(bound) for bound in metric.bounds), "+Inf")
            sum_cell = cell + len(bounds)
            counts = accumulate(self._sums[cell:sum_cell])
            family.add_metric(labels, list(zip(bounds, counts, strict=True)), self._sums[sum_cell])
        return family

    def _merged(self, metric: Metric, cell: int) -> float:
        match metric.merge:
            case Merge.SUM:
                return self._sums[cell]
            case Merge.MAX:
                return max(worker[cell] for worker in self._workers)
            case Merge.LATEST:
                # The next cell holds the time of the update.
                latest = max(self._workers, key=lambda worker: worker[cell + 1])
                return latest[cell]
            case Merge.REPORT:
                return self._reporter[cell] if self._reporter[self._layout.reported_at] else metric.unreported


def _family(metric: Metric) -> CounterMetricFamily | GaugeMetricFamily:
    labels = [label.name for label in metric.labels]
    family_class = CounterMetricFamily if metric.kind is MetricType.COUNTER else GaugeMetricFamily
    return family_class(metric.name, metric.description, labels=labels)


def render(instance: InstanceCollector, accept: str) -> tuple[str, bytes]:
    """Return the content type and body in the format that the `Accept` header requests."""
    registry = CollectorRegistry(auto_describe=False)
    registry.register(instance)
    encode, content_type = choose_encoder(accept)
    return content_type, encode(registry)
