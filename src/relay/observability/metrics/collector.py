"""Update metrics from telemetry events.

This runs on the hot path, so it writes directly to the cells and never blocks or raises. Every event class either has a
handler or is listed in `NOT_COUNTED`. Events that affect only another process's metrics are ignored.
"""

from __future__ import annotations

from bisect import bisect_left
from collections.abc import Callable, Iterable, Sequence
from typing import Any

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry import events as t
from relay.domain.telemetry import maintenance as h
from relay.observability.metrics import definitions
from relay.observability.metrics.consumer_labels import Roster
from relay.observability.metrics.definitions import Kind, Merge, Metric
from relay.observability.metrics.layout import Labels, Layout

NOT_COUNTED: frozenset[type[t.Happening]] = frozenset(
    {
        t.EventsAccepted,  # Counted at commit. Unrouted events are counted as dead letters.
        t.QuorumLost,  # The failed events are counted individually.
        t.QuorumRegained,
        t.DeliveriesClaimed,
        t.SendsFailedHere,  # Counted as hand-backs.
        t.BreakerMoved,  # Breaker state is shared, so it comes from the queue measurement.
        t.LaneHeld,
        t.EndpointDisabled,
        t.LoopCrashed,
        t.DeliveryMetBug,
        t.LoopStopped,
        t.ProcessStarted,
        t.ProcessDraining,
        t.ProcessStopped,
    }
)
"""The event classes that do not affect any metric."""

_Handler = Callable[[Any], None]


class Counting:
    """The listener that updates one worker's metric cells. It is not thread-safe."""

    def __init__(self, layout: Layout, values: memoryview[float], roster: Roster, clock: Callable[[], float]) -> None:
        self._layout = layout
        self._values = values
        self._roster = roster
        self._clock = clock
        self._metrics = definitions.exported_by(layout.process)
        self._handlers = {
            kind: handler for kind, (handler, fed) in self.table().items() if not fed.isdisjoint(self._metrics)
        }
        put_out(layout, values)

    def __call__(self, happening: t.Happening) -> None:
        handler = self._handlers.get(type(happening))
        if handler is not None:
            handler(happening)

    def stop(self) -> None:
        """Ignore all further events, so that emitting during shutdown is safe."""
        self._handlers = {}

    def introduce(self, consumers: Iterable[str]) -> None:
        """Create each endpoint's series with a value of zero."""
        for consumer in consumers:
            if self._roster.is_full:
                break
            self._roster.number(consumer)

    def table(self) -> dict[type[t.Happening], tuple[_Handler, frozenset[Metric]]]:
        """Return each event class's handler and the metrics that it updates."""
        return {
            t.RequestRefused: (self._refused, frozenset({definitions.GATEWAY_REJECTS})),
            t.RequestFailed: (self._failed, frozenset({definitions.GATEWAY_FAILURES})),
            t.RequestServed: (self._served, frozenset({definitions.GATEWAY_REQUEST})),
            t.IdempotentReplay: (self._replayed, frozenset({definitions.IDEMPOTENT_REPLAYS})),
            t.AppendCommitted: (self._committed, frozenset({definitions.JOURNAL_COMMIT, definitions.JOURNAL_BATCH})),
            t.QuorumFailed: (self._unproved, frozenset({definitions.JOURNAL_QUORUM_FAILURES})),
            t.JournalCouldNotWrite: (self._unwritable, frozenset({definitions.JOURNAL_CANNOT_WRITE})),
            t.DurabilityKnown: (self._durable, frozenset({definitions.JOURNAL_DURABILITY})),
            t.AttemptsRecorded: (
                self._recorded,
                frozenset({definitions.ATTEMPTS, definitions.SEND, definitions.DELIVERY}),
            ),
            t.RetriesScheduled: (self._retried, frozenset({definitions.RETRIES})),
            t.DeferralsRecorded: (self._waited, frozenset({definitions.ATTEMPTS})),
            t.LaneFoundClosed: (self._deferred, frozenset({definitions.DEFERRED})),
            t.DeliveriesHandedBack: (self._handed_back, frozenset({definitions.HANDED_BACK})),
            t.PermitsAwaited: (self._awaited, frozenset({definitions.GLOBAL_WAIT})),
            t.InFlightChanged: (self._flying, frozenset({definitions.IN_FLIGHT})),
            t.ClockCompared: (self._compared, frozenset({definitions.CLOCK_SKEW})),
            t.LeasesLost: (self._lost, frozenset({definitions.LEASES_LOST})),
            t.LeasesReaped: (self._reaped, frozenset({definitions.LEASES_REAPED})),
            t.DeadLettered: (self._buried, frozenset({definitions.DLQ_INFLOW})),
            t.DeliveriesAcked: (self._acked, frozenset({definitions.DELIVERY})),
            t.ReceiptsClosed: (self._closed, frozenset({definitions.RECEIPTS_CLOSED})),
            t.ReceiptsRedriven: (self._redriven, frozenset({definitions.RECEIPTS_REDRIVEN})),
            h.QueueMeasured: (self._measured, _REPORTED),
            h.ReportingEnded: (self._silenced, _REPORTED),
            t.SpansDropped: (self._unsent, frozenset({definitions.SPANS_DROPPED})),
            t.LogLinesDropped: (self._unwritten, frozenset({definitions.LOG_LINES_DROPPED})),
            t.BrokerModeChanged: (self._switched, frozenset({definitions.BROKER_MODE})),
            t.BrokerEmptied: (self._emptied, frozenset({definitions.BROKER_EMPTIED})),
            t.BrokerEntriesDropped: (self._alien, frozenset({definitions.BROKER_ENTRIES_DROPPED})),
            h.BrokerStrangersFound: (self._strangers, frozenset({definitions.BROKER_STRANGERS})),
            h.DaysDropped: (self._dropped, frozenset({definitions.DAYS_DROPPED})),
            h.EventsPruned: (self._pruned, frozenset({definitions.EVENTS_PRUNED})),
            t.LoopHeldUp: (self._held_up, frozenset({definitions.LOOP_HELD_UP})),
            t.LoopStarted: (self._started, frozenset({definitions.LOOP_SUCCESS})),
            t.LoopSucceeded: (self._succeeded, frozenset({definitions.LOOP_SUCCESS})),
        }

    def _add(self, metric: Metric, count: float, labels: Labels = ()) -> None:
        self._values[self._layout.cell(metric, labels)] += count

    def _put(self, metric: Metric, value: float, labels: Labels = ()) -> None:
        cell = self._layout.cell(metric, labels)
        self._values[cell] = value
        if metric.merge is Merge.LATEST:
            self._values[cell + 1] = self._clock()

    def _observe(self, metric: Metric, times: Sequence[float]) -> None:
        """Add durations to a histogram.

        A negative duration caused by clock skew counts as zero, because a decreasing sum would look like a restart.
        """
        values, bounds, first = self._values, metric.bounds, self._layout.cell(metric)
        total = 0.0
        for seconds in times:
            if seconds > 0.0:
                values[first + bisect_left(bounds, seconds)] += 1
                total += seconds
            else:
                values[first] += 1
        values[first + len(bounds) + 1] += total

    def _refused(self, happening: t.RequestRefused) -> None:
        self._add(definitions.GATEWAY_REJECTS, 1, (happening.reason,))

    def _failed(self, happening: t.RequestFailed) -> None:
        self._add(definitions.GATEWAY_FAILURES, 1, (happening.reason,))

    def _served(self, happening: t.RequestServed) -> None:
        self._observe(definitions.GATEWAY_REQUEST, (happening.seconds,))

    def _replayed(self, _: t.IdempotentReplay) -> None:
        self._add(definitions.IDEMPOTENT_REPLAYS, 1)

    def _committed(self, happening: t.AppendCommitted) -> None:
        self._observe(definitions.JOURNAL_COMMIT, happening.seconds)
        self._put(definitions.JOURNAL_BATCH, happening.events)

    def _unproved(self, _: t.QuorumFailed) -> None:
        self._add(definitions.JOURNAL_QUORUM_FAILURES, 1)

    def _unwritable(self, _: t.JournalCouldNotWrite) -> None:
        self._add(definitions.JOURNAL_CANNOT_WRITE, 1)

    def _durable(self, happening: t.DurabilityKnown) -> None:
        self._put(definitions.JOURNAL_DURABILITY, happening.confirmed, ("confirmed",))
        self._put(definitions.JOURNAL_DURABILITY, happening.of, ("of",))

    def _recorded(self, happening: t.AttemptsRecorded) -> None:
        attempts = happening.attempts
        for outcome, count in happening.counts.items():
            if count:
                self._add(definitions.ATTEMPTS, count, (outcome,))
        self._observe(definitions.SEND, [attempt.send_seconds for attempt in attempts])
        acked = [attempt.delivery_seconds for attempt in attempts if attempt.delivery_seconds is not None]
        self._observe(definitions.DELIVERY, acked)
        if not self._roster.is_full:
            self.introduce({attempt.consumer for attempt in attempts}.difference(self._roster.numbers))

    def _retried(self, happening: t.RetriesScheduled) -> None:
        self._add(definitions.RETRIES, happening.count)

    def _deferred(self, happening: t.LaneFoundClosed) -> None:
        self._add(definitions.DEFERRED, 1, (happening.reason,))

    def _waited(self, happening: t.DeferralsRecorded) -> None:
        self._add(definitions.ATTEMPTS, happening.count, (OutcomeClass.DEFERRED,))

    def _handed_back(self, happening: t.DeliveriesHandedBack) -> None:
        self._add(definitions.HANDED_BACK, happening.count, (happening.reason,))

    def _awaited(self, happening: t.PermitsAwaited) -> None:
        self._observe(definitions.GLOBAL_WAIT, (happening.seconds,))

    def _flying(self, happening: t.InFlightChanged) -> None:
        self._put(definitions.IN_FLIGHT, happening.count)

    def _compared(self, happening: t.ClockCompared) -> None:
        self._put(definitions.CLOCK_SKEW, happening.ahead_seconds)

    def _lost(self, happening: t.LeasesLost) -> None:
        self._add(definitions.LEASES_LOST, happening.count)

    def _reaped(self, happening: t.LeasesReaped) -> None:
        self._add(definitions.LEASES_REAPED, happening.count)

    def _buried(self, happening: t.DeadLettered) -> None:
        if happening.reason is DeadReason.NO_ROUTE:
            self._add(definitions.DLQ_INFLOW, happening.count, ("", happening.reason))
            return
        row = self._layout.row(self._roster.number(happening.consumer))
        self._values[row + self._layout.in_row(definitions.DLQ_INFLOW, (happening.reason,))] += happening.count

    def _acked(self, happening: t.DeliveriesAcked) -> None:
        self._observe(definitions.DELIVERY, [ack.seconds for ack in happening.acks])

    def _closed(self, happening: t.ReceiptsClosed) -> None:
        self._add(definitions.RECEIPTS_CLOSED, happening.count, (happening.outcome,))

    def _redriven(self, happening: t.ReceiptsRedriven) -> None:
        self._add(definitions.RECEIPTS_REDRIVEN, happening.count)

    def _measured(self, happening: h.QueueMeasured) -> None:
        self._put(definitions.QUEUE_DEPTH, happening.pending, ("pending",))
        self._put(definitions.QUEUE_DEPTH, happening.in_flight, ("in_flight",))
        self._put(definitions.QUEUE_DEPTH, happening.dead, ("dead",))
        self._put(definitions.QUEUE_AGE, happening.oldest_pending_age)
        self._put(definitions.RECEIPTS_OPEN_AGE, happening.oldest_open_receipt_age, ("max",))
        self._put(definitions.LEASES_EXPIRED, happening.leases_expired)
        self._put(definitions.DEFAULT_PARTITION, happening.default_partition_rows)
        self._put(definitions.JOURNAL_DEFAULT_PARTITION, happening.journal_default_partition_rows)
        self._put(definitions.UNACCOUNTED, happening.unaccounted or 0)
        for table, days in happening.days_ahead:
            self._put(definitions.PARTITIONS_AHEAD, days, (table,))
        self._put_per_consumer(definitions.DLQ_DEPTH, happening.dead_by_consumer)
        self._put_per_consumer(definitions.BREAKER_OPEN, [(consumer, 1) for consumer in happening.open_breakers])
        self._values[self._layout.reported_at] = self._clock()

    def _put_per_consumer(self, metric: Metric, counts: Iterable[tuple[str, int]]) -> None:
        """Set a gauge for every endpoint, using 0 for those not in `counts`.

        Each cell is written once, so a concurrent reader sees either the old value or the new one.
        """
        totals: dict[int, int] = {}
        for consumer, count in counts:
            number = self._roster.number(consumer)
            totals[number] = totals.get(number, 0) + count
        place = self._layout.in_row(metric)
        for number in (*self._roster.numbers.values(), self._layout.other):
            self._values[self._layout.row(number) + place] = totals.get(number, 0)

    def _silenced(self, _: h.ReportingEnded) -> None:
        self._values[self._layout.reported_at] = 0.0

    def _unsent(self, happening: t.SpansDropped) -> None:
        self._add(definitions.SPANS_DROPPED, happening.count)

    def _unwritten(self, happening: t.LogLinesDropped) -> None:
        self._add(definitions.LOG_LINES_DROPPED, happening.count)

    def _switched(self, happening: t.BrokerModeChanged) -> None:
        self._put(definitions.BROKER_MODE, happening.active)

    def _emptied(self, _happening: t.BrokerEmptied) -> None:
        self._add(definitions.BROKER_EMPTIED, 1)

    def _alien(self, happening: t.BrokerEntriesDropped) -> None:
        self._add(definitions.BROKER_ENTRIES_DROPPED, happening.count)

    def _strangers(self, happening: h.BrokerStrangersFound) -> None:
        self._add(definitions.BROKER_STRANGERS, happening.count)

    def _dropped(self, happening: h.DaysDropped) -> None:
        self._add(definitions.DAYS_DROPPED, happening.count, (happening.table,))

    def _pruned(self, happening: h.EventsPruned) -> None:
        self._add(definitions.EVENTS_PRUNED, happening.count)

    def _held_up(self, happening: t.LoopHeldUp) -> None:
        self._add(definitions.LOOP_HELD_UP, 1, (happening.loop,))

    def _started(self, happening: t.LoopStarted) -> None:
        """Use the start time until the loop's first success, so that it does not appear stalled since 1970."""
        if not self._values[self._layout.cell(definitions.LOOP_SUCCESS, (happening.loop,))]:
            self._put(definitions.LOOP_SUCCESS, self._clock(), (happening.loop,))

    def _succeeded(self, happening: t.LoopSucceeded) -> None:
        self._put(definitions.LOOP_SUCCESS, self._clock(), (happening.loop,))


def put_out(layout: Layout, values: memoryview[float]) -> None:
    """Reset the in-flight and queue gauges that a slot's previous worker left. Counters and timestamps are kept."""
    for metric in definitions.exported_by(layout.process):
        if metric.kind is Kind.GAUGE and metric.merge is Merge.SUM:
            values[layout.cell(metric)] = 0.0
    values[layout.reported_at] = 0.0


_REPORTED = frozenset(metric for metric in definitions.TABLE if metric.merge is Merge.REPORT)
