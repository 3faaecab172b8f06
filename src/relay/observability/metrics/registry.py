"""Record and expose a process's metrics.

Each worker writes to its own file (slot) in a shared directory, and any worker can expose the totals. All workers of an
instance must use the same process role, directory and endpoint limit.
"""

from __future__ import annotations

import time
from array import array
from collections.abc import Callable, Iterable
from pathlib import Path

from relay.domain.telemetry.events import Listener, Process
from relay.observability.metrics.collector import MetricsListener, reset_live_gauges
from relay.observability.metrics.consumer_labels import ConsumerLabels
from relay.observability.metrics.definitions import WORKERS_LOST
from relay.observability.metrics.exposition import InstanceCollector, render
from relay.observability.metrics.layout import CellLayout, build_layout
from relay.observability.metrics.slots import Cells, MetricsSlot, read_all, slot_exists


class Metrics:
    """One worker's metrics. They are stored in the file that `slot` identifies, or in process memory if there is no
    slot.

    `consumers` is the number of endpoints that get their own series, and `clock` returns Unix time. Use `listener` and
    `register_consumers` from a single thread. `exposition` is thread-safe and takes a few milliseconds per thousand
    endpoints, so run it off the event loop. Raises `OSError` if the slot's directory is missing or the disk is full.
    """

    def __init__(
        self,
        process: Process,
        *,
        slot: MetricsSlot | None = None,
        consumers: int = 1000,
        clock: Callable[[], float] = time.time,
    ) -> None:
        self._layout = build_layout(process, consumers)
        self._directory = None if slot is None else slot.directory
        self._cells = Cells(self._layout, slot)
        self._consumer_labels = ConsumerLabels(consumers, self._directory)
        self._listener = MetricsListener(self._layout, self._cells.values, self._consumer_labels, clock)

    @property
    def listener(self) -> Listener:
        """The listener that updates these metrics."""
        return self._listener

    def register_consumers(self, consumers: Iterable[str]) -> None:
        """Create each endpoint's series with a value of zero."""
        self._listener.register_consumers(consumers)

    def exposition(self, accept: str = "") -> tuple[str, bytes]:
        """Render the combined metrics of all workers, and return the content type and body.

        The format is Prometheus text 0.0.4, unless the `Accept` header requests OpenMetrics.
        """
        if self._directory is not None:
            return expose_directory(self._layout, self._directory, accept)
        workers = [array("d", self._cells.values)]
        return render(InstanceCollector(self._layout, workers, list(self._consumer_labels.indexes)), accept)

    def close(self) -> None:
        """Stop recording and close the metrics file. The file keeps its values, so that other workers can read them and
        a replacement worker can continue from them.
        """
        self._listener.stop()
        self._cells.close()


def record_worker_lost(process: Process, slot: MetricsSlot, *, consumers: int = 1000) -> None:
    """Count a worker's unexpected exit in its metrics file, and reset the gauges that described the running worker.
    Counters are kept.

    The parent calls this before it starts a replacement. May raise `OSError`.
    """
    layout = build_layout(process, consumers)
    if slot_exists(layout, slot):
        cells = Cells(layout, slot)
        reset_live_gauges(layout, cells.values)
        cells.values[layout.cell(WORKERS_LOST)] += 1
        cells.close()


def expose_directory(layout: CellLayout, directory: Path, accept: str) -> tuple[str, bytes]:
    """Render all workers' metrics. The endpoint names are read before the values, so that every listed endpoint has a
    value, even if it is zero.
    """
    labels = ConsumerLabels(layout.consumers, directory)
    workers = list(read_all(directory, layout)) or [array("d", bytes(8 * layout.size))]
    return render(InstanceCollector(layout, workers, list(labels.indexes)), accept)
