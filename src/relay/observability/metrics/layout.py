"""Map each metric series to a position in a fixed array of doubles (cells).

Series with fixed labels come first. They are followed by one row per endpoint, in index order, and one row for `other`.
Positions depend only on the metric definitions, the process role and the number of endpoint rows.

A counter or gauge takes one cell. A `LATEST` gauge takes a second cell for its update time. A histogram takes one cell
per bound, one for +Inf and one for the sum.
"""

from collections.abc import Iterator
from dataclasses import dataclass, field
from hashlib import sha256
from itertools import product

from relay.domain.telemetry.events import Process
from relay.observability.metrics.definitions import exported_by
from relay.observability.metrics.model import Merge, Metric, MetricType

Labels = tuple[str, ...]

CELL_BYTES = 8


def cells_per_series(metric: Metric) -> int:
    if metric.kind is MetricType.HISTOGRAM:
        return len(metric.bounds) + 2
    return 2 if metric.merge is Merge.LATEST else 1


def label_combinations(metric: Metric) -> Iterator[Labels]:
    """Yield every combination of a metric's label values, excluding the `consumer` label."""
    fixed = metric.labels[1:] if metric.has_consumer else metric.labels
    yield from product(*(label.values or () for label in fixed))


@dataclass(frozen=True, slots=True)
class CellLayout:
    """The position of each metric series in a worker's array of values. Each element of the array is called a cell.

    Gateways and dispatchers have different layouts.
    """

    process: Process
    # The number of endpoints that get their own row of cells.
    consumers: int
    # The index of the cell that holds the time at which this worker last measured the queue. The cell holds 0 if this
    # worker does not report queue metrics.
    reported_at: int
    # The index of the first endpoint row, and the number of cells in each row.
    rows_at: int
    row_cells: int
    _series: dict[tuple[str, Labels], int] = field(repr=False)
    _row_offsets: dict[tuple[str, Labels], int] = field(repr=False)

    def cell(self, metric: Metric, labels: Labels = ()) -> int:
        """Return the array index at which a series starts. For a per-endpoint series, use `row` and `row_offset`."""
        return self._series[metric.name, labels]

    def row_offset(self, metric: Metric, labels: Labels = ()) -> int:
        """Return a series' offset within an endpoint's row. `labels` excludes the `consumer` label."""
        return self._row_offsets[metric.name, labels]

    def row(self, consumer: int) -> int:
        """Return the index of the first cell in an endpoint's row. `consumer` is the endpoint's index."""
        return self.rows_at + consumer * self.row_cells

    @property
    def other(self) -> int:
        """The endpoint index of the row shared by all endpoints that do not get their own series."""
        return self.consumers

    @property
    def size(self) -> int:
        """The total number of cells."""
        return self.row(self.consumers + 1)

    @property
    def fingerprint(self) -> bytes:
        """A 32-byte hash of the layout, which changes whenever a series moves to a different cell."""
        addresses = (self.process.value, self.consumers, self.rows_at, self.row_cells, self._series, self._row_offsets)
        return sha256(repr(addresses).encode()).digest()


def build_layout(process: Process, consumers: int) -> CellLayout:
    """Build the layout for a process role with the given number of endpoint rows."""
    series: dict[tuple[str, Labels], int] = {}
    row_offsets: dict[tuple[str, Labels], int] = {}
    reported_at = 0
    next_cell = reported_at + 1
    row_cells = 0
    for metric in exported_by(process):
        for labels in label_combinations(metric):
            if metric.has_consumer:
                row_offsets[metric.name, labels] = row_cells
                row_cells += cells_per_series(metric)
            else:
                series[metric.name, labels] = next_cell
                next_cell += cells_per_series(metric)
        for labels in metric.extra:  # Additional series, which are not combinations of the labels' values.
            series[metric.name, labels] = next_cell
            next_cell += cells_per_series(metric)
    return CellLayout(process, consumers, reported_at, next_cell, row_cells, series, row_offsets)
