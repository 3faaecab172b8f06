"""Tests for the layout of metric values in shared memory."""

import pytest

from relay.domain.telemetry.events import Process
from relay.observability.metrics.definitions import exported_by
from relay.observability.metrics.layout import CellLayout, build_layout, cells_per_series, label_combinations

each_process = pytest.mark.parametrize("process", Process)


def used_cells(layout: CellLayout) -> list[int]:
    """Return the cell of every series and of the report timestamp, including duplicates."""
    cells = [layout.reported_at]
    for metric in exported_by(layout.process):
        fixed = [] if metric.has_consumer else list(label_combinations(metric))
        for labels in [*fixed, *metric.extra]:
            cells += [layout.cell(metric, labels) + offset for offset in range(cells_per_series(metric))]
        for labels in label_combinations(metric) if metric.has_consumer else ():
            for number in range(layout.consumers + 1):
                cells.append(layout.row(number) + layout.row_offset(metric, labels))
    return cells


@each_process
@pytest.mark.parametrize("consumers", [1, 3])
def test_every_cell_belongs_to_exactly_one_value(process: Process, consumers: int) -> None:
    layout = build_layout(process, consumers)
    assert sorted(used_cells(layout)) == list(range(layout.size))


@each_process
def test_equal_layouts_have_equal_fingerprints(process: Process) -> None:
    assert build_layout(process, 5).fingerprint == build_layout(process, 5).fingerprint


def test_different_layouts_have_different_fingerprints() -> None:
    fingerprints = {build_layout(process, consumers).fingerprint for process in Process for consumers in (5, 6)}
    assert len(fingerprints) == 4
