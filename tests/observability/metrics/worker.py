"""A worker process for tests that kill one. It counts into a metrics slot and then exits.

Arguments: the metrics directory, the slot, the number of reaped leases to count, and ``die`` or ``leave``. An optional
fifth argument makes this process fork that many workers in sequence.
"""

import os
import signal
import sys
from pathlib import Path

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry.events import DeadLettered, InFlightChanged, LeasesReaped, Process
from relay.observability.metrics import Metrics, MetricsSlot
from tests.support.attempt_facts import ref


def main(directory: str, slot: str, count: str, end: str, times: str = "") -> None:
    """Run one worker, or fork `times` workers in sequence."""
    if not times:
        work(directory, slot, count, end)
        return
    for _ in range(int(times)):
        child = os.fork()
        if child == 0:
            work(directory, slot, count, end)
            os._exit(0)
        os.waitpid(child, 0)


def work(directory: str, slot: str, count: str, end: str) -> None:
    """Count one event at a time, for both a per-worker consumer and a shared one."""
    metrics = Metrics(Process.DISPATCHER, slot=MetricsSlot(Path(directory), int(slot)))
    metrics.listener(InFlightChanged(7))
    for _ in range(int(count)):
        metrics.listener(LeasesReaped(1))
        metrics.listener(DeadLettered(ref(f"worker-{slot}"), DeadReason.EXHAUSTED))
        metrics.listener(DeadLettered(ref("shared"), DeadReason.EXHAUSTED))
    if end == "die":
        os.kill(os.getpid(), signal.SIGKILL)
    metrics.close()


if __name__ == "__main__":
    main(*sys.argv[1:])
