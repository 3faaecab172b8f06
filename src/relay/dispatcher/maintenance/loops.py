"""Declare the maintenance loops of a dispatcher process: each one's label, step, stores and interval."""

import asyncio
from collections.abc import Callable, Iterator, Sequence
from functools import partial
from uuid import UUID

from relay.dispatcher.config import DispatcherConfig, DispatcherStores
from relay.dispatcher.maintenance import (
    ack_timeouts,
    counter,
    expiry,
    indexer,
    jobs,
    partitions,
    pruner,
    queue_metrics,
    reaper,
    stats_rollup,
)
from relay.dispatcher.maintenance.heartbeat import send_heartbeat
from relay.dispatcher.maintenance.poller import WorkPoller
from relay.dispatcher.maintenance.runner import MaintenanceLoop
from relay.dispatcher.maintenance.sequencer import Sequencer
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop
from relay.process.supervisor import LoopBody
from relay.store.disk.reclaim import SpaceReclaimer
from relay.store.maintenance.clock import ClockWatch
from relay.store.maintenance.pending_work import PendingWork
from relay.store.maintenance.retention import Retention
from relay.store.queue.acks import AckStore
from relay.store.queue.expiry import ExpiryStore
from relay.store.queue.ordering import OrderingStore
from relay.store.search.index import WordIndex
from relay.store.signals.rollup import SignalRollup
from relay.store.signals.signals import SignalStore
from relay.store.stats.delivery_counts import DeliveryCountStore


class Maintenance:
    """The loops that maintain the whole installation.

    When a loop makes deliveries due, it wakes the claimer: through `notify_due` if it knows their endpoints, and
    otherwise through `scan_requests`.
    """

    def __init__(
        self,
        stores: DispatcherStores,
        config: DispatcherConfig,
        *,
        scan_requests: Wakeup,
        notify_due: Callable[[Sequence[UUID]], None],
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._stores = stores
        self._config = config
        self._request_scan = scan_requests.notify
        self._notify_due = notify_due
        self._runtime = runtime
        self._emit = emit
        poll_seconds = config.claim.poll_seconds
        pending_work = PendingWork(stores.housekeeping)
        self._poller = WorkPoller(pending_work, poll_seconds=poll_seconds, runtime=runtime, emit=emit)
        self.sequencer = Sequencer(
            store=OrderingStore(stores.records),
            notify_due=notify_due,
            poll_seconds=poll_seconds,
            poller=self._poller,
            runtime=runtime,
            emit=emit,
        )
        # Set once the deliveries that were already expired at startup are handled. The claimer waits for this.
        self.expiry_caught_up = asyncio.Event()

    def loops(
        self,
        process: UUID,
        *,
        is_recorder_stalled: Callable[[], bool],
        on_dispatcher_count: Callable[[int], None] | None,
    ) -> dict[Loop, LoopBody]:
        """Return the task of each loop that `config.maintenance` enables. `process` is this dispatcher's ID."""
        bodies: dict[Loop, LoopBody] = {Loop.POLLER: self._poller.run, Loop.SEQUENCER: self.sequencer.run}
        for loop in self._declare(process, is_recorder_stalled, on_dispatcher_count):
            bodies[loop.label] = self.body(loop)
        return {label: body for label, body in bodies.items() if label in self._config.maintenance}

    def body(self, loop: MaintenanceLoop) -> LoopBody:
        """Return the task of a loop, which the poller suspends while it has nothing to do."""
        return partial(loop.run, self._runtime, self._emit, self._poller.wait_for_work)

    def _declare(
        self, process: UUID, is_recorder_stalled: Callable[[], bool], on_dispatcher_count: Callable[[int], None] | None
    ) -> Iterator[MaintenanceLoop]:
        stores, config, runtime, emit = self._stores, self._config, self._runtime, self._emit

        clock = ClockWatch(stores.housekeeping, emit)
        step = partial(send_heartbeat, stores.health, clock, process, on_dispatcher_count, runtime, emit)
        yield MaintenanceLoop(Loop.HEARTBEAT, step, config.heartbeat_seconds)

        reap = reaper.Reaper(stores.queue, self._request_scan, is_recorder_stalled, emit)
        yield MaintenanceLoop(Loop.REAPER, reap.step, reaper.INTERVAL_SECONDS, reaper.MAX_INTERVAL_SECONDS)

        deadline = config.deadlines.ack_seconds
        step = partial(ack_timeouts.resend_overdue, AckStore(stores.housekeeping), deadline, self._request_scan, emit)
        yield MaintenanceLoop(Loop.RECONCILER, step, ack_timeouts.interval(deadline))

        expire = expiry.Expirer(
            ExpiryStore(stores.records), stores.queue, stores.destinations, self.expiry_caught_up, emit
        )
        yield MaintenanceLoop(Loop.EXPIRER, expire.step, expiry.INTERVAL_SECONDS)

        job_steps = jobs.job_steps(stores.housekeeping, runtime.entropy)
        for label in (Loop.REPLAYER, Loop.ERASER):
            advance = jobs.JobRunner(label, job_steps, self._on_queued, runtime, emit)
            yield MaintenanceLoop(label, advance.step, jobs.INTERVAL_SECONDS)

        retention = Retention(stores.retention)
        maintain = partitions.PartitionMaintainer(stores.health, retention, config.windows, runtime, emit)
        yield MaintenanceLoop(Loop.MAINTAINER, maintain.step, partitions.INTERVAL_SECONDS)

        prune = pruner.Pruner(retention, SpaceReclaimer(stores.retention, runtime), config.windows, runtime, emit)
        yield MaintenanceLoop(Loop.PRUNER, prune.step, pruner.INTERVAL_SECONDS)

        signals, interval = SignalStore(stores.housekeeping), queue_metrics.interval(config.heartbeat_seconds)
        report = queue_metrics.QueueMetricsReporter(
            stores.health, signals, config.deadlines, config.concurrency, runtime, emit, interval
        )
        yield MaintenanceLoop(Loop.REPORTER, report.step, interval)

        roll_up = stats_rollup.StatsRollup(SignalRollup(stores.retention), config.condense_seconds, runtime.monotonic)
        yield MaintenanceLoop(Loop.CONDENSER, roll_up.step, stats_rollup.INTERVAL_SECONDS)

        step = partial(indexer.build_block, WordIndex(stores.retention), runtime)
        yield MaintenanceLoop(Loop.INDEXER, step, indexer.INTERVAL_SECONDS)

        count = counter.DeliveryCounter(DeliveryCountStore(stores.retention), runtime.monotonic)
        yield MaintenanceLoop(Loop.COUNTER, count.step, counter.INTERVAL_SECONDS)

    def _on_queued(self, endpoint_id: UUID | None) -> None:
        self._notify_due([endpoint_id] if endpoint_id else [])
        self.sequencer.notify()
