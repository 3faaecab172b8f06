"""Tests for the metrics that each telemetry event updates."""

from dataclasses import fields, replace
from math import inf, isnan, nan
from uuid import UUID

import pytest

from relay.domain.delivery.circuit_breaker import BreakerState
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.delivery.outcome import DeferralReason, HandBackReason, OutcomeClass
from relay.domain.events.ingest_failure import IngestFailureReason
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry import events as t
from relay.domain.telemetry import maintenance as h
from relay.observability.metrics import Metrics, definitions
from relay.observability.metrics.layout import label_combinations
from relay.observability.metrics.model import Merge, Metric, MetricType
from tests.observability.metrics.samples import REPORT
from tests.observability.metrics.scraping import scrape
from tests.support.attempt_facts import attempt, ref

NOT_COUNTED: frozenset[type[t.TelemetryEvent]] = frozenset(
    {
        t.ClockSetBack,
        t.EventsAccepted,  # Counted at commit. Unrouted events are counted as dead letters.
        t.QuorumLost,  # The failed events are counted individually.
        t.QuorumRegained,
        t.DiskSpaceLow,  # Gauges show the disk's state.
        t.DiskFilled,
        t.DiskAcceptsEvents,
        t.DiskRecovered,
        h.BacklogLimited,
        t.DeliveriesClaimed,
        t.SendsFailedLocally,  # Counted as hand-backs.
        t.BreakerMoved,  # Breaker state is shared, so it comes from the queue measurement.
        t.EndpointThrottled,
        t.EndpointDisabled,
        t.LoopCrashed,
        t.DeliveryCrashed,
        t.LoopStopped,
        t.ProcessStarted,
        t.ProcessDraining,
        t.ProcessStopped,
    }
)
"""The event classes that do not affect any metric."""

GATEWAY, DISPATCHER = t.Process.GATEWAY, t.Process.DISPATCHER
NOW = 1_700_000_000.5


def metrics_of(process: t.Process, consumers: int = 10) -> Metrics:
    """Return single-process metrics with a frozen clock."""
    return Metrics(process, consumers=consumers, clock=lambda: NOW)


def _test_id(value: object) -> str:
    if isinstance(value, type):
        return value.__name__
    return str(value) if isinstance(value, t.Process) else type(value).__name__


@pytest.mark.parametrize(
    ("process", "telemetry_event", "expected"),
    [
        (GATEWAY, t.VendorRequestRejected("stripe"), {"gateway_vendor_rejects_total{provider=stripe}": 1}),
        (GATEWAY, t.RequestRefused(t.RejectReason.SIZE), {"gateway_rejects_total{reason=size}": 1}),
        (GATEWAY, t.RequestFailed(IngestFailureReason.INTERNAL), {"gateway_failures_total{reason=internal}": 1}),
        (GATEWAY, t.RequestServed(0.004), {"gateway_request_seconds_count": 1, "gateway_request_seconds_sum": 0.004}),
        (GATEWAY, t.IdempotentReplay(), {"idempotent_replays_total": 1}),
        (GATEWAY, t.AppendCommitted(2, 4, (0.006, 0.009)),
         {"journal_commit_seconds_count": 2, "journal_commit_seconds_sum": 0.015, "journal_batch_size": 2}),
        (GATEWAY, t.JournalCouldNotWrite(), {"journal_cannot_write_total": 1}),
        (GATEWAY, t.QuorumFailed(5), {"journal_quorum_failures_total": 1}),
        (GATEWAY, t.DurabilityKnown(2, 3), {"journal_durability{what=confirmed}": 2, "journal_durability{what=of}": 3}),
        (GATEWAY, t.DeadLettered(None, DeadReason.NO_ROUTE, 2), {"dlq_inflow_total{consumer=,reason=no_route}": 2}),
        (GATEWAY, t.ReceiptsClosed(ReceiptOutcome.DELIVERED, 3), {"receipts_closed_total{outcome=delivered}": 3}),
        (GATEWAY, t.ReceiptsRedriven(1), {"receipts_redriven_total": 1}),
        (DISPATCHER, t.EmailSent("acct_a", 2), {"relay_emails_sent_total": 1}),
        (DISPATCHER, t.EmailNotSent("acct_a", "451", 5), {"relay_emails_failed_total": 1}),
        (DISPATCHER, t.RetriesScheduled(4), {"relay_retries_scheduled_total": 4}),
        (DISPATCHER, t.DeferralsRecorded(3), {"relay_delivery_attempts_total{outcome=deferred}": 3}),
        (DISPATCHER, t.EndpointBlocked(ref("crm"), DeferralReason.PAUSED),
         {"relay_deliveries_deferred_total{reason=paused}": 1}),
        (DISPATCHER, t.DeliveriesHandedBack(ref("billing"), 4, HandBackReason.LOCAL),
         {"relay_deliveries_handed_back_total{reason=local}": 4}),
        (DISPATCHER, t.ConcurrencySlotAwaited(0.25),
         {"relay_global_wait_seconds_sum": 0.25, "relay_global_wait_seconds_count": 1}),
        (DISPATCHER, t.InFlightChanged(17), {"relay_in_flight": 17}),
        (DISPATCHER, t.ClockCompared(-301.5), {"relay_clock_skew_seconds": -301.5}),
        (DISPATCHER, t.LeasesLost(ref("billing"), 2), {"relay_leases_lost_total": 2}),
        (GATEWAY, t.LogLinesDropped(7), {"relay_log_lines_dropped_total": 7}),
        (DISPATCHER, t.SpansDropped(4, "refused"), {"relay_spans_dropped_total": 4}),
        (DISPATCHER, t.LeasesReaped(3), {"relay_leases_reaped_total": 3}),
        (DISPATCHER, t.DeadLettered(ref("billing"), DeadReason.REFUSED),
         {"dlq_inflow_total{consumer=billing,reason=refused}": 1}),
        (DISPATCHER, t.ReceiptsClosed(ReceiptOutcome.EXPIRED, 1), {"receipts_closed_total{outcome=expired}": 1}),
        (DISPATCHER, t.BrokerModeChanged(active=True, reason=""), {"relay_broker_mode": 1}),
        (DISPATCHER, t.BrokerEmptied(), {"relay_broker_emptied_total": 1}),
        (DISPATCHER, t.BrokerEntriesDropped(3), {"relay_broker_entries_dropped_total": 3}),
        (DISPATCHER, h.UnknownBrokerEntriesFound(5), {"relay_broker_strangers_total": 5}),
        (DISPATCHER, h.DaysDropped(h.DayTable.JOURNAL, 2), {"relay_partitions_dropped_total{table=journal}": 2}),
        (DISPATCHER, h.EventsPruned("2026-11-30", 7, 1), {"relay_events_pruned_total": 7}),
        (DISPATCHER, h.RetentionMeasured(2, 1, 0.5),
         {"relay_retention_overdue_seconds{table=journal}": 172_800,
          "relay_retention_overdue_seconds{table=payloads}": 43_200,
          "relay_retention_overdue_seconds{table=delivery_attempts}": 86_400}),
        (DISPATCHER, t.LoopRetrying(t.Loop.PRUNER, "busy", 60.0), {"relay_loop_held_up_total{loop=pruner}": 1}),
        (DISPATCHER, t.LoopSucceeded(t.Loop.REAPER), {"relay_loop_last_success_timestamp_seconds{loop=reaper}": NOW}),
        (DISPATCHER, t.LoopStarted(t.Loop.CLAIMER), {"relay_loop_last_success_timestamp_seconds{loop=claimer}": NOW}),
        (DISPATCHER, REPORT,
         {"relay_queue_depth{status=pending}": 3, "relay_queue_depth{status=in_flight}": 2,
          "relay_queue_depth{status=dead}": 7, "relay_queue_oldest_pending_age_seconds": 1.5,
          "relay_scheduled_deliveries": 4,
          "receipts_open_age_seconds{stat=max}": 61, "relay_attempt_default_partition_rows": 1,
          "relay_journal_default_partition_rows": 2, "relay_leases_expired": 5,
          "relay_partitions_ahead{table=journal}": 14, "relay_partitions_ahead{table=delivery_attempts}": 13,
          "dlq_depth{consumer=billing}": 4, "dlq_depth{consumer=ledger}": 3, "relay_breaker_open{consumer=ledger}": 1,
          "relay_customers_active": 35, "relay_customers_failing": 30, "relay_widespread_failures": 1}),
    ],
    ids=_test_id,
)  # fmt: skip
def test_event_changes_only_its_own_metrics(
    process: t.Process, telemetry_event: t.TelemetryEvent, expected: dict[str, float]
) -> None:
    metrics = metrics_of(process)
    metrics.listener(telemetry_event)
    changed = {
        name + ("{" + ",".join(f"{key}={value}" for key, value in labels) + "}" if labels else ""): value
        for (name, labels), value in scrape(metrics).values.items()
        if value and not isnan(value) and not name.endswith("_bucket")
    }
    assert changed == expected


def test_every_event_type_is_counted_or_explicitly_excluded() -> None:
    counted = {kind for process in t.Process for kind in filter(Metrics(process).listener.handles, t.EVENT_TYPES)}
    assert counted | NOT_COUNTED == set(t.EVENT_TYPES)
    assert not counted & NOT_COUNTED


@pytest.mark.parametrize(
    "metric", [each for each in definitions.ALL_METRICS if each.trigger], ids=lambda each: each.name
)
def test_trigger_has_the_fields_that_its_metric_reads(metric: Metric) -> None:
    read = {label.name for label in metric.labels} | {metric.trigger.field} - {""}
    assert read <= {field.name for field in fields(metric.trigger.event)}
    if metric.kind is not MetricType.COUNTER:
        assert metric.trigger.field
        assert not metric.labels


@pytest.mark.parametrize("process", t.Process)
@pytest.mark.parametrize("kind", sorted(NOT_COUNTED, key=_test_id), ids=_test_id)
def test_excluded_event_changes_no_metric(process: t.Process, kind: type[t.TelemetryEvent]) -> None:
    example: dict[type[t.TelemetryEvent], t.TelemetryEvent] = {
        h.BacklogLimited: h.BacklogLimited("a", "ep_1", "acct_a", h.BacklogLimit.RATE_LIMIT, 10, 90, 9, "relay"),
        t.EventsAccepted: t.EventsAccepted(1, 2, 1),
        t.QuorumLost: t.QuorumLost("no standby confirms"),
        t.ClockSetBack: t.ClockSetBack(32400.0),
        t.QuorumRegained: t.QuorumRegained(1.5),
        t.DiskSpaceLow: t.DiskSpaceLow(1, 2.5, "Add space."),
        t.DiskFilled: t.DiskFilled(0, "Add space."),
        t.DiskAcceptsEvents: t.DiskAcceptsEvents(1),
        t.DiskRecovered: t.DiskRecovered(1, None),
        t.DeliveriesClaimed: t.DeliveriesClaimed(1, 1, 0.1),
        t.SendsFailedLocally: t.SendsFailedLocally(ref("billing"), 3, "Too many open files"),
        t.BreakerMoved: t.BreakerMoved(ref("billing"), BreakerState.OPEN, 1, 30.0),
        t.EndpointThrottled: t.EndpointThrottled(ref("billing"), 1),
        t.EndpointDisabled: t.EndpointDisabled(ref("billing"), "410 Gone"),
        t.LoopRetrying: t.LoopRetrying(t.Loop.REAPER, "away", 1),
        t.LoopCrashed: t.LoopCrashed(t.Loop.REAPER, ValueError(), 1),
        t.LoopStopped: t.LoopStopped(t.Loop.REAPER),
        t.DeliveryCrashed: t.DeliveryCrashed(ref("billing"), UUID(int=1), ValueError()),
        t.ProcessStarted: t.ProcessStarted(process, ""),
        t.ProcessDraining: t.ProcessDraining(process),
        t.ProcessStopped: t.ProcessStopped(process),
    }
    metrics = metrics_of(process)
    metrics.listener(example[kind])
    assert {value for value in scrape(metrics).values.values() if not isnan(value)} == {0.0}


def test_process_ignores_metrics_of_other_role() -> None:
    metrics = metrics_of(GATEWAY)
    metrics.listener(t.LeasesReaped(1))
    metrics.listener(t.LoopStarted(t.Loop.REAPER))
    assert not any(scrape(metrics).values.values())


@pytest.mark.parametrize("process", t.Process)
def test_every_series_starts_at_zero(process: t.Process) -> None:
    start = scrape(metrics_of(process))
    for metric in definitions.exported_by(process):
        for closed in label_combinations(metric):
            values = (*(["other"] if metric.has_consumer else []), *closed)
            labels = dict(zip((label.name for label in metric.labels), values, strict=True))
            name = metric.name + ("_count" if metric.kind is MetricType.HISTOGRAM else "")
            value = start.value(name, **labels)
            assert isnan(value) if metric is definitions.QUEUE_AGE else value == 0.0
    assert start.value("dlq_inflow_total", consumer="", reason="no_route") == 0.0


def test_attempts_are_counted_by_outcome_and_duration() -> None:
    metrics = metrics_of(DISPATCHER)
    failed = attempt(delivery=None, send=3.0)._replace(outcome_class=OutcomeClass.RETRYABLE)
    metrics.listener(t.attempts_recorded([attempt(), attempt(), failed], 0.002))
    read = scrape(metrics)
    assert read.value("relay_delivery_attempts_total", outcome="success") == 2
    assert read.value("relay_delivery_attempts_total", outcome="retryable") == 1
    assert read.value("relay_send_seconds_count") == 3
    assert read.value("relay_send_seconds_sum") == pytest.approx(3.04)
    assert read.value("relay_delivery_seconds_count") == 2
    assert read.value("relay_delivery_seconds_sum") == pytest.approx(0.08)


@pytest.mark.parametrize(
    ("seconds", "smallest"),
    [(0.01, "0.01"), (0.010001, "0.025"), (0.0, "0.001"), (60.0, "60.0"), (60.1, "+Inf"), (inf, "+Inf")],
)
def test_duration_falls_in_first_bucket_that_holds_it(seconds: float, smallest: str) -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.listener(t.attempts_recorded([attempt(send=seconds)], 0.0))
    read = scrape(metrics)
    bounds = [*(str(bound) for bound in definitions.SEND.bounds), "+Inf"]
    holding = [bound for bound in bounds if read.value("relay_send_seconds_bucket", le=bound)]
    assert holding == bounds[bounds.index(smallest) :]


@pytest.mark.parametrize("seconds", [-0.5, nan])
def test_invalid_duration_counts_as_zero(seconds: float) -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.listener(t.attempts_recorded([attempt(delivery=seconds)], 0.0))
    read = scrape(metrics)
    assert (read.value("relay_delivery_seconds_count"), read.value("relay_delivery_seconds_sum")) == (1, 0)
    assert read.value("relay_delivery_seconds_bucket", le="0.005") == 1


def test_first_attempt_creates_consumer_dead_letter_series() -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.listener(t.attempts_recorded([attempt("ledger")], 0.0))
    assert scrape(metrics).value("dlq_inflow_total", consumer="ledger", reason="exhausted") == 0


def test_registered_consumer_starts_at_zero() -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.register_consumers(["ledger", "billing"])
    read = scrape(metrics)
    assert read.value("relay_breaker_open", consumer="ledger") == 0
    assert read.value("dlq_depth", consumer="billing") == 0


def test_consumers_beyond_limit_share_one_series() -> None:
    metrics = metrics_of(DISPATCHER, consumers=1)
    metrics.register_consumers(["billing", "ledger"])
    metrics.listener(t.attempts_recorded([attempt("ledger"), attempt("audit")], 0.0))
    for consumer in ("billing", "ledger", "audit"):
        metrics.listener(t.DeadLettered(ref(consumer), DeadReason.EXHAUSTED))
    metrics.listener(REPORT)
    read = scrape(metrics)
    assert read.value("dlq_inflow_total", consumer="billing", reason="exhausted") == 1
    assert read.value("dlq_inflow_total", consumer="other", reason="exhausted") == 2
    assert (read.value("dlq_depth", consumer="billing"), read.value("dlq_depth", consumer="other")) == (4, 3)
    assert read.value("relay_breaker_open", consumer="other") == 1
    assert not read.has("dlq_depth", consumer="ledger")


def test_same_consumer_name_in_two_tenants_is_summed() -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.listener(_report(dead_by_consumer=(("billing", 4), ("billing", 2))))
    assert scrape(metrics).value("dlq_depth", consumer="billing") == 6


def test_queue_report_replaces_previous_one() -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.listener(REPORT)
    metrics.listener(_report(dead_by_consumer=(("billing", 1),), open_breakers=(), unaccounted=2))
    read = scrape(metrics)
    assert (read.value("dlq_depth", consumer="billing"), read.value("dlq_depth", consumer="ledger")) == (1, 0)
    assert read.value("relay_breaker_open", consumer="ledger") == 0
    assert read.value("relay_unaccounted_deliveries") == 2


def test_empty_queue_has_no_age() -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.listener(_report(oldest_pending_age=0.0))
    assert scrape(metrics).value("relay_queue_oldest_pending_age_seconds") == 0
    metrics.listener(_report(oldest_pending_age=nan))
    assert isnan(scrape(metrics).value("relay_queue_oldest_pending_age_seconds"))


def test_queue_gauges_reset_when_reporting_ends() -> None:
    metrics = metrics_of(DISPATCHER)
    metrics.listener(REPORT)
    metrics.listener(h.ReportingEnded())
    read = scrape(metrics)
    assert read.value("relay_queue_depth", status="pending") == 0
    assert read.value("dlq_depth", consumer="billing") == 0
    assert isnan(read.value("relay_queue_oldest_pending_age_seconds"))


def test_loop_restart_does_not_count_as_success() -> None:
    times = iter([100.0, 200.0])
    metrics = Metrics(DISPATCHER, clock=lambda: next(times))
    metrics.listener(t.LoopStarted(t.Loop.PRUNER))
    metrics.listener(t.LoopStarted(t.Loop.PRUNER))
    name = "relay_loop_last_success_timestamp_seconds"
    assert scrape(metrics).value(name, loop="pruner") == 100
    metrics.listener(t.LoopSucceeded(t.Loop.PRUNER))
    assert scrape(metrics).value(name, loop="pruner") == 200


def _report(**changed: object) -> h.QueueMeasured:
    return replace(REPORT, **changed)


def test_example_report_sets_every_reported_gauge() -> None:
    reported: set[Metric] = {metric for metric in definitions.ALL_METRICS if metric.merge is Merge.REPORT}
    metrics = metrics_of(DISPATCHER)
    metrics.listener(_report(unaccounted=9))
    changed = {name for (name, _), value in scrape(metrics).values.items() if value}
    assert changed == {metric.name for metric in reported}
