"""Buffer statistics in memory, and write them to the database periodically and at shutdown.

They are commit latencies and counts of attempts and acknowledgments, from which Relay calculates its health reports
and charts. Counting never waits for the database, and an idle process writes nothing. A killed process loses its
latest counts.
"""

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from itertools import islice
from typing import Any

from relay.app.wiring.runtime import background_task
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.runtime import Runtime
from relay.domain.telemetry import signals
from relay.domain.telemetry.attempt_stats import AttemptKind, latency_bucket
from relay.domain.telemetry.events import (
    AppendCommitted,
    AttemptsRecorded,
    DeadLettered,
    DeliveriesAcked,
    Listener,
    Loop,
    LoopRetrying,
    LoopSucceeded,
    TelemetryEvent,
)
from relay.process.supervisor import supervise
from relay.store.db.errors import StoreUnavailable
from relay.store.signals.signals import AGGREGATION_BATCH_SIZE, SignalStore

FLUSH_INTERVAL_SECONDS = 10.0

FINAL_FLUSH_SECONDS = 2.0

COUNTS_PER_WRITE = 10_000
"""Limits how long one write of attempt counts occupies the event loop and a shared connection."""


class StatsBuffer:
    """A telemetry listener that counts events in memory and flushes the counts to the database."""

    def __init__(self, store: SignalStore, runtime: Runtime) -> None:
        self._store = store
        self._runtime = runtime
        self._commits = [0] * signals.BUCKETS  # A histogram of commit latencies.
        self._acks: Counter[str] = Counter()  # By tenant.
        self._attempts: Counter[AttemptKind] = Counter()
        self._has_commits = False
        self._has_unrouted = False  # Whether an event has matched no endpoint since the last flush.
        self._handlers: dict[type[TelemetryEvent], Callable[[Any], None]] = {
            AppendCommitted: self._committed,
            AttemptsRecorded: self._recorded,
            DeliveriesAcked: self._acked,
            DeadLettered: self._dead_lettered,
        }

    def handles(self, kind: type[TelemetryEvent]) -> bool:
        return kind in self._handlers

    def __call__(self, event: TelemetryEvent) -> None:
        handler = self._handlers.get(type(event))
        if handler is not None:
            handler(event)

    def _committed(self, event: AppendCommitted) -> None:
        self._has_commits = True
        for seconds in event.seconds:
            self._commits[signals.bucket_index(seconds)] += 1

    def _recorded(self, event: AttemptsRecorded) -> None:
        counts = self._attempts
        for attempt in event.attempts:
            if attempt.outcome_class is OutcomeClass.DEFERRED or attempt.is_canceled:
                continue
            has_failed = attempt.outcome_class is not OutcomeClass.SUCCESS
            is_acked = attempt.delivery_seconds is not None
            top_level = attempt.organization or attempt.tenant
            kind = (top_level, attempt.endpoint_id, latency_bucket(attempt.send_seconds), has_failed, is_acked)
            counts[kind] = counts.get(kind, 0) + 1
            # A customer's acknowledgments are read from its attempts, which saves a write per customer.
            if is_acked and attempt.organization is None:
                self._acks[attempt.tenant] += 1

    def _acked(self, event: DeliveriesAcked) -> None:
        self._acks.update([ack.tenant for ack in event.acks])

    def _dead_lettered(self, event: DeadLettered) -> None:
        self._has_unrouted |= event.reason is DeadReason.NO_ROUTE

    async def run(self, emit: Listener) -> None:
        """Flush periodically until canceled. May raise `StoreUnavailable`."""
        while True:
            await self._runtime.sleep(FLUSH_INTERVAL_SECONDS)
            await self.flush()
            emit(LoopSucceeded(Loop.TALLY))

    async def flush(self) -> None:
        """Write the counts gathered since the last flush.

        On `StoreUnavailable`, the unwritten counts are kept for the next flush.
        """
        # If the database commits a write but its response is lost, the next flush writes the same counts a second time.
        if self._has_commits:
            counts, self._commits, self._has_commits = self._commits, [0] * signals.BUCKETS, False
            try:
                await self._store.add_commits(counts)
            except BaseException:
                self._commits, self._has_commits = signals.merge_histograms([counts, self._commits]), True
                raise
        if self._acks:
            acks, self._acks = self._acks, Counter()
            try:
                await self._store.add_acks(acks)
            except BaseException:
                self._acks += acks
                raise
        if self._has_unrouted:
            # Update the dead-letter statistics here too, because there may be no dispatcher to do it.
            aggregated = await self._store.aggregate_dead_letters()
            self._has_unrouted = aggregated == AGGREGATION_BATCH_SIZE  # After a full batch, more may remain.
        # The number of writes is fixed in advance, so that new counts cannot keep this flush running.
        for _ in range(0, len(self._attempts), COUNTS_PER_WRITE):
            await self._flush_attempts()

    async def _flush_attempts(self) -> None:
        batch = {key: self._attempts.pop(key) for key in list(islice(self._attempts, COUNTS_PER_WRITE))}
        try:
            await self._store.attempts.add(batch)
        except BaseException:
            self._attempts.update(batch)
            raise


@asynccontextmanager
async def flushing_stats(stats: StatsBuffer, runtime: Runtime, emit: Listener) -> AsyncIterator[None]:
    """Flush the buffer periodically during the block and once when it exits."""
    flush_loop = supervise({Loop.TALLY: lambda: stats.run(emit)}, runtime=runtime, emit=emit)
    try:
        async with background_task(flush_loop, name="stats flush"):
            yield
    finally:
        try:
            async with asyncio.timeout(FINAL_FLUSH_SECONDS):
                await stats.flush()
        except (StoreUnavailable, TimeoutError) as error:
            emit(LoopRetrying(Loop.TALLY, f"Could not save the remaining statistics at shutdown: {error}", 0.0))
