"""Open and close a worker's metrics. A worker that cannot store its metrics does not start."""

from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from relay.domain.telemetry.events import Process
from relay.observability.metrics import Metrics, MetricsSlot, record_worker_lost
from relay.process.context import WorkerContext
from relay.process.errors import CannotRun
from relay.process.roles import Role


@contextmanager
def open_metrics(process: Process, context: WorkerContext) -> Iterator[Metrics]:
    """Yield the worker's metrics, backed by a per-worker file. Raise `CannotRun` if the file cannot be created."""
    try:
        metrics = Metrics(process, slot=context.slot, consumers=context.settings.metric_consumers)
    except OSError as error:
        raise CannotRun(f"Cannot store metrics: {error}. Free up space in the temporary directory.") from error
    try:
        yield metrics
    finally:
        metrics.close()


def record_exit(role: Role, directory: Path, slot: int, consumers: int) -> None:
    """Count a worker's unexpected exit, and reset its gauges. May raise `OSError`.

    `directory` and `slot` identify its metrics file. `consumers` is the most endpoints that get their own series.
    """
    record_worker_lost(Process(role), MetricsSlot(directory, slot), consumers=consumers)
