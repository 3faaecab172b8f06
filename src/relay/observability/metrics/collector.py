"""Update metrics from telemetry events.

This code runs on the hot path, so it writes directly to the array of metric values and never blocks or raises. A metric
needs no code here if it has a `Trigger`, which names the event that updates it. Events are ignored if their metrics
belong to another process role.

A "cell" is one element of the array, and `CellLayout` gives each series' position. Each endpoint ("consumer") has a
"row" of cells for its own series.
"""

from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator, Sequence
from typing import Any

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry import events, maintenance
from relay.observability.metrics import definitions
from relay.observability.metrics.consumer_labels import ConsumerLabels
from relay.observability.metrics.layout import CellLayout, Labels
from relay.observability.metrics.model import Merge, Metric, MetricType

_Handler = Callable[[Any], None]


class MetricsListener:
    """A telemetry listener that updates one worker's metrics. It is not thread-safe."""

    def __init__(
        self, layout: CellLayout, values: memoryview[float], labels_index: ConsumerLabels, clock: Callable[[], float]
    ) -> None:
        self._layout = layout
        self._values = values
        self._consumer_labels = labels_index
        self._clock = clock
        self._handlers: dict[type[events.TelemetryEvent], list[_Handler]] = {}
        for kind, metric, handler in self._all_handlers():
            if layout.process in metric.processes:
                self._handlers.setdefault(kind, []).append(handler)
        reset_live_gauges(layout, values)

    def __call__(self, event: events.TelemetryEvent) -> None:
        for handler in self._handlers.get(type(event), ()):
            handler(event)

    def handles(self, kind: type[events.TelemetryEvent]) -> bool:
        return kind in self._handlers

    def stop(self) -> None:
        """Ignore all further events, so that emitting during shutdown is safe."""
        self._handlers = {}

    def register_consumers(self, consumers: Iterable[str]) -> None:
        """Create each endpoint's series with a value of zero."""
        for consumer in consumers:
            if self._consumer_labels.is_full:
                break
            self._consumer_labels.index(consumer)

    def _all_handlers(self) -> Iterator[tuple[type[events.TelemetryEvent], Metric, _Handler]]:
        """Yield (event type, metric, handler). The handler runs only in the processes that export that metric."""
        for metric in definitions.ALL_METRICS:
            if metric.trigger is not None:
                yield metric.trigger.event, metric, self._trigger_handler(metric, metric.trigger.field)
        yield events.AppendCommitted, definitions.JOURNAL_COMMIT, self._on_commit
        yield events.DurabilityKnown, definitions.JOURNAL_DURABILITY, self._on_durability
        yield events.AttemptsRecorded, definitions.ATTEMPTS, self._on_attempts
        yield events.DeferralsRecorded, definitions.ATTEMPTS, self._on_deferrals
        yield events.DeadLettered, definitions.DLQ_INFLOW, self._on_dead_letter
        yield events.DeliveriesAcked, definitions.DELIVERY, self._on_acks
        yield maintenance.QueueMeasured, definitions.QUEUE_DEPTH, self._on_queue_measured
        yield maintenance.ReportingEnded, definitions.QUEUE_DEPTH, self._on_reporting_ended
        yield maintenance.RetentionMeasured, definitions.RETENTION_OVERDUE, self._on_retention_measured
        yield events.LoopStarted, definitions.LOOP_SUCCESS, self._on_loop_started
        yield events.LoopSucceeded, definitions.LOOP_SUCCESS, self._on_loop_succeeded

    def _trigger_handler(self, metric: Metric, field: str) -> _Handler:
        """Return a handler that updates the metric from the event's `field`. A counter without a field adds 1."""
        if metric.kind is MetricType.GAUGE:
            return lambda event: self._set(metric, getattr(event, field))
        if metric.kind is MetricType.HISTOGRAM:
            return lambda event: self._observe(metric, (getattr(event, field),))

        def count(event: events.TelemetryEvent) -> None:
            labels = [definitions.label_value(getattr(event, label.name)) for label in metric.labels]
            self._values[self._layout.cell(metric, tuple(labels))] += getattr(event, field) if field else 1

        return count

    def _add(self, metric: Metric, count: float, labels: Labels = ()) -> None:
        self._values[self._layout.cell(metric, labels)] += count

    def _set(self, metric: Metric, value: float, labels: Labels = ()) -> None:
        cell = self._layout.cell(metric, labels)
        self._values[cell] = value
        if metric.merge is Merge.LATEST:
            self._values[cell + 1] = self._clock()  # The next cell holds the time of the update.

    def _observe(self, metric: Metric, times: Sequence[float]) -> None:
        """Add durations to a histogram.

        Clock skew can make a duration negative. It is then counted as zero, because Prometheus would treat a decreasing
        sum as a counter reset.
        """
        # A histogram has one cell per bound, one for +Inf, and then one for the sum.
        values, bounds, first = self._values, metric.bounds, self._layout.cell(metric)
        total = 0.0
        for seconds in times:
            if seconds > 0.0:
                values[first + bisect_left(bounds, seconds)] += 1
                total += seconds
            else:
                values[first] += 1
        values[first + len(bounds) + 1] += total

    def _on_commit(self, event: events.AppendCommitted) -> None:
        self._observe(definitions.JOURNAL_COMMIT, event.seconds)
        self._set(definitions.JOURNAL_BATCH, event.events)

    def _on_durability(self, event: events.DurabilityKnown) -> None:
        self._set(definitions.JOURNAL_DURABILITY, event.confirmed, ("confirmed",))
        self._set(definitions.JOURNAL_DURABILITY, event.of, ("of",))

    def _on_attempts(self, event: events.AttemptsRecorded) -> None:
        sends, acks = [], []
        for attempt in event.attempts:
            if attempt.is_canceled:
                continue
            self._values[self._layout.cell(definitions.ATTEMPTS, (attempt.outcome_class,))] += 1
            sends.append(attempt.send_seconds)
            if attempt.delivery_seconds is not None:
                acks.append(attempt.delivery_seconds)
            if attempt.consumer not in self._consumer_labels.indexes:
                self._consumer_labels.index(attempt.consumer)  # This registers the endpoint's series.
        self._observe(definitions.SEND, sends)
        self._observe(definitions.DELIVERY, acks)

    def _on_deferrals(self, event: events.DeferralsRecorded) -> None:
        self._add(definitions.ATTEMPTS, event.count, (OutcomeClass.DEFERRED,))

    def _on_dead_letter(self, event: events.DeadLettered) -> None:
        if event.reason is DeadReason.NO_ROUTE:
            self._add(definitions.DLQ_INFLOW, event.count, ("", event.reason))
            return
        if event.is_customer:
            self._add(definitions.CUSTOMER_DLQ_INFLOW, event.count)
            return
        row = self._layout.row(self._consumer_labels.index(event.consumer))
        reason = definitions.label_value(event.reason)
        self._values[row + self._layout.row_offset(definitions.DLQ_INFLOW, (reason,))] += event.count

    def _on_acks(self, event: events.DeliveriesAcked) -> None:
        self._observe(definitions.DELIVERY, [ack.seconds for ack in event.acks])

    def _on_queue_measured(self, event: maintenance.QueueMeasured) -> None:
        self._set(definitions.QUEUE_DEPTH, event.pending, ("pending",))
        self._set(definitions.QUEUE_DEPTH, event.in_flight, ("in_flight",))
        self._set(definitions.QUEUE_DEPTH, event.dead, ("dead",))
        self._set(definitions.SCHEDULED, event.scheduled)
        self._set(definitions.QUEUE_AGE, event.oldest_pending_age)
        self._set(definitions.RECEIPTS_OPEN_AGE, event.oldest_open_receipt_age, ("max",))
        self._set(definitions.LEASES_EXPIRED, event.leases_expired)
        self._set(definitions.DEFAULT_PARTITION, event.default_partition_rows)
        self._set(definitions.JOURNAL_DEFAULT_PARTITION, event.journal_default_partition_rows)
        self._set(definitions.UNACCOUNTED, event.unaccounted or 0)
        self._set(definitions.CUSTOMERS_ACTIVE, event.active_customers)
        self._set(definitions.CUSTOMERS_FAILING, event.failing_customers)
        self._set(definitions.WIDESPREAD_FAILURES, event.widespread_failures)
        for table, days in event.days_ahead:
            self._set(definitions.PARTITIONS_AHEAD, days, (table,))
        self._set_per_consumer(definitions.DLQ_DEPTH, event.dead_by_consumer)
        self._set_per_consumer(definitions.BREAKER_OPEN, [(consumer, 1) for consumer in event.open_breakers])
        self._values[self._layout.reported_at] = self._clock()

    def _set_per_consumer(self, metric: Metric, counts: Iterable[tuple[str, int]]) -> None:
        """Set a gauge for every endpoint, using 0 for endpoints that are not in `counts`."""
        totals: dict[int, int] = {}
        for consumer, count in counts:
            number = self._consumer_labels.index(consumer)
            totals[number] = totals.get(number, 0) + count
        offset = self._layout.row_offset(metric)
        # Endpoints without a row of their own share the row `other`. Write each value only once, so that a concurrent
        # scrape never sees a partial total.
        for number in (*self._consumer_labels.indexes.values(), self._layout.other):
            self._values[self._layout.row(number) + offset] = totals.get(number, 0)

    def _on_reporting_ended(self, _: maintenance.ReportingEnded) -> None:
        """Record that this worker no longer reports the queue metrics."""
        self._values[self._layout.reported_at] = 0.0

    def _on_retention_measured(self, event: maintenance.RetentionMeasured) -> None:
        for table, days in (
            (maintenance.DayTable.JOURNAL, event.event_days),
            (maintenance.DayTable.ATTEMPTS, event.attempt_days),
            ("payloads", event.payload_days),
        ):
            self._set(definitions.RETENTION_OVERDUE, days * 86_400, (table,))

    def _on_loop_started(self, event: events.LoopStarted) -> None:
        """Set the loop's last-success timestamp when it starts. A timestamp of 0 would make the loop look stalled."""
        if not self._values[self._layout.cell(definitions.LOOP_SUCCESS, (event.loop,))]:
            self._set(definitions.LOOP_SUCCESS, self._clock(), (event.loop,))

    def _on_loop_succeeded(self, event: events.LoopSucceeded) -> None:
        self._set(definitions.LOOP_SUCCESS, self._clock(), (event.loop,))


def reset_live_gauges(layout: CellLayout, values: memoryview[float]) -> None:
    """Reset the gauges that describe a running worker, such as requests in flight. Keep counters and timestamps."""
    for metric in definitions.exported_by(layout.process):
        if metric.kind is MetricType.GAUGE and metric.merge is Merge.SUM:
            values[layout.cell(metric)] = 0.0
    values[layout.reported_at] = 0.0
