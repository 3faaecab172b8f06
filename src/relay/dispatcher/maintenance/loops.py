"""Assemble the maintenance loops of one dispatcher process."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from uuid import UUID

from relay.dispatcher.config import DispatcherConfig, DispatcherStores
from relay.dispatcher.maintenance.ack_timeouts import AckReconciler
from relay.dispatcher.maintenance.expiry import Expirer
from relay.dispatcher.maintenance.jobs import (
    JobRunner,
    bulk_steps,
    deletion_steps,
    erasure_steps,
    expiry_steps,
    order_change_steps,
    recovery_steps,
    replay_steps,
)
from relay.dispatcher.maintenance.partitions import PartitionMaintainer
from relay.dispatcher.maintenance.poller import WorkPoller
from relay.dispatcher.maintenance.pruner import Pruner
from relay.dispatcher.maintenance.queue_metrics import QueueMetricsReporter
from relay.dispatcher.maintenance.reaper import Reaper
from relay.dispatcher.maintenance.sequencer import Sequencer
from relay.dispatcher.maintenance.stats_rollup import StatsRollup
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    Listener,
    Loop,
)
from relay.process.supervisor import LoopBody


class Maintenance:
    """The loops that maintain the whole installation.

    When they make deliveries due, they pass the endpoints to `announce` or notify `scan_requests`.
    """

    def __init__(
        self,
        stores: DispatcherStores,
        config: DispatcherConfig,
        *,
        scan_requests: Wakeup,
        announce: Callable[[Sequence[UUID]], None],
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._stores = stores
        self._config = config
        self._scan_requests = scan_requests
        self._runtime = runtime
        self._emit = emit
        poll_seconds = config.claim.poll_seconds
        self._poller = WorkPoller(stores.pending_work, poll_seconds=poll_seconds, runtime=runtime, emit=emit)
        self.sequencer = Sequencer(
            store=stores.ordering,
            announce=announce,
            poll_seconds=poll_seconds,
            poller=self._poller,
            runtime=runtime,
            emit=emit,
        )
        self.expirer = Expirer(
            store=stores.expiry,
            queue=stores.queue,
            destinations=stores.destinations,
            poller=self._poller,
            runtime=runtime,
            emit=emit,
        )

    def loops(self, *, is_recorder_stalled: Callable[[], bool]) -> dict[Loop, LoopBody]:
        return {**self._queue_loops(is_recorder_stalled), **self._job_loops(), **self._periodic_loops()}

    def _queue_loops(self, is_recorder_stalled: Callable[[], bool]) -> dict[Loop, LoopBody]:
        reaper = Reaper(
            queue=self._stores.queue,
            wakeup=self._scan_requests,
            poller=self._poller,
            runtime=self._runtime,
            emit=self._emit,
            is_recorder_stalled=is_recorder_stalled,
        )
        reconciler = AckReconciler(
            acks=self._stores.acks,
            deadline_seconds=self._config.deadlines.ack_seconds,
            wakeup=self._scan_requests,
            poller=self._poller,
            runtime=self._runtime,
            emit=self._emit,
        )
        return {
            Loop.REAPER: reaper.run,
            Loop.RECONCILER: reconciler.run,
            Loop.EXPIRER: self.expirer.run,
            Loop.SEQUENCER: self.sequencer.run,
        }

    def _on_queued(self) -> None:
        self._scan_requests.notify()
        self.sequencer.notify()

    def _job_loops(self) -> dict[Loop, LoopBody]:
        stores, on_queued, emit = self._stores, self._on_queued, self._emit
        jobs = {
            Loop.REPLAYER: [
                replay_steps(stores.replays, on_queued, emit),
                *recovery_steps(stores.recoveries, on_queued, emit),
                bulk_steps(stores.bulk_jobs, on_queued, emit),
                order_change_steps(stores.ordering, on_queued),
            ],
            Loop.ERASER: [
                erasure_steps(stores.erasures, emit),
                deletion_steps(stores.deletions),
                expiry_steps(stores.erasures.expiry),
            ],
        }
        return {
            loop: JobRunner(loop, kinds, poller=self._poller, runtime=self._runtime, emit=emit).run
            for loop, kinds in jobs.items()
        }

    def _periodic_loops(self) -> dict[Loop, LoopBody]:
        stores, config, runtime, emit = self._stores, self._config, self._runtime, self._emit
        maintainer = PartitionMaintainer(
            store=stores.health, retention=stores.retention, windows=config.windows, runtime=runtime, emit=emit
        )
        pruner = Pruner(store=stores.retention, windows=config.windows, runtime=runtime, emit=emit)
        reporter = QueueMetricsReporter(
            store=stores.health,
            signals=stores.signals,
            deadlines=config.deadlines,
            worker_slots=config.concurrency,
            runtime=runtime,
            emit=emit,
        )
        rollup = StatsRollup(
            days=stores.signal_days, runtime=runtime, emit=emit, days_every_seconds=config.condense_seconds
        )
        return {
            Loop.POLLER: self._poller.run,
            Loop.MAINTAINER: maintainer.run,
            Loop.PRUNER: pruner.run,
            Loop.REPORTER: reporter.run,
            Loop.CONDENSER: rollup.run,
        }
