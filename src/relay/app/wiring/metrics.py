"""Open and close a worker's metrics. A worker that cannot store its metrics does not start."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager

from relay.domain.telemetry.events import Process
from relay.observability.metrics import Metrics
from relay.process.context import Work
from relay.process.errors import CannotRun


@contextmanager
def numbers_of(process: Process, work: Work) -> Iterator[Metrics]:
    """Yield the metrics stored in the worker's slot. Entering may raise `CannotRun`."""
    try:
        metrics = Metrics(process, slot=work.slot, consumers=work.settings.metric_consumers)
    except OSError as fault:
        raise CannotRun(f"Cannot store metrics: {fault}. Free up space in the temporary directory.") from fault
    try:
        yield metrics
    finally:
        metrics.close()
