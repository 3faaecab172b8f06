"""Record and expose a process's metrics.

Each worker writes to its own file (slot) in a shared directory, and any worker can expose the totals. All workers of an
instance must use the same process role, directory and endpoint limit.
"""

import time
from array import array
from collections.abc import Callable, Iterable
from pathlib import Path
from typing import TYPE_CHECKING

from relay.domain.telemetry.events import Listener, Process
from relay.observability.metrics.collector import MetricsListener, reset_live_gauges
from relay.observability.metrics.consumer_labels import ConsumerLabels
from relay.observability.metrics.definitions import WORKERS_LOST
from relay.observability.metrics.layout import CellLayout, build_layout
from relay.observability.metrics.slots import Cells, MetricsSlot, matches_layout, read_all
from relay.portability.imports import LazyModule, require_module

if TYPE_CHECKING:
    from relay.observability.metrics import exposition
else:
    require_module("prometheus_client")
    exposition = LazyModule("relay.observability.metrics.exposition")


class Metrics:
    """One worker's metrics, stored in the file that `slot` identifies, or in memory if `slot` is None.

    Only `exposition` is thread-safe. `consumers` is the maximum number of endpoints that get their own series, and
    `clock` returns Unix time. Raises `OSError` if the file cannot be created.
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
        return self._listener

    def register_consumers(self, consumers: Iterable[str]) -> None:
        """Create each endpoint's series with a value of zero."""
        self._listener.register_consumers(consumers)

    def exposition(self, accept: str = "") -> tuple[str, bytes]:
        """Render the combined metrics of all workers, and return the content type and body.

        The format is Prometheus text 0.0.4, unless the `Accept` header requests OpenMetrics. Call this off the event
        loop, because it takes a few milliseconds per thousand endpoints.
        """
        if self._directory is not None:
            return expose_directory(self._layout, self._directory, accept)
        workers = [array("d", self._cells.values)]
        return exposition.render(
            exposition.InstanceCollector(self._layout, workers, list(self._consumer_labels.indexes)), accept
        )

    def close(self) -> None:
        """Stop recording and close the metrics file. The values stay in the file for other workers to read."""
        self._listener.stop()
        self._cells.close()


def record_worker_lost(process: Process, slot: MetricsSlot, *, consumers: int = 1000) -> None:
    """Record a worker's unexpected exit in its metrics file, and reset its gauges.

    The parent process calls this function before it starts a replacement worker. May raise `OSError`.
    """
    layout = build_layout(process, consumers)
    if matches_layout(slot.path, layout):
        cells = Cells(layout, slot)
        reset_live_gauges(layout, cells.values)
        cells.values[layout.cell(WORKERS_LOST)] += 1
        cells.close()


def expose_directory(layout: CellLayout, directory: Path, accept: str) -> tuple[str, bytes]:
    """Render the combined metrics from all worker files in `directory`, and return the content type and body."""
    # Read the endpoint names before the values, so that every listed endpoint has a value.
    labels = ConsumerLabels(layout.consumers, directory)
    # If no worker has a file, report zeros. Each value is an 8-byte float.
    workers = list(read_all(directory, layout)) or [array("d", bytes(8 * layout.size))]
    return exposition.render(exposition.InstanceCollector(layout, workers, list(labels.indexes)), accept)
