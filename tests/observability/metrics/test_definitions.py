"""Tests for the metric names that dashboards and alerts rely on, and for their naming rules."""

import pytest

from relay.domain.telemetry.events import Process
from relay.observability.metrics import definitions
from relay.observability.metrics.model import Metric, MetricType

GATEWAY = {
    "gateway_vendor_rejects_total{provider}",
    "gateway_rejects_total{reason}",
    "gateway_failures_total{reason}",
    "gateway_request_seconds",
    "journal_commit_seconds",
    "journal_quorum_failures_total",
    "journal_cannot_write_total",
    "relay_backup_age_seconds",
    "relay_backup_failing",
    "relay_redundancy_lost",
    "relay_disk_size_bytes",
    "relay_disk_available_bytes",
    "relay_disk_time_left_seconds",
    "journal_batch_size",
    "journal_durability{what}",
    "idempotent_replays_total",
}
DISPATCHER = {
    "relay_emails_sent_total",
    "relay_emails_failed_total",
    "relay_queue_depth{status}",
    "relay_queue_oldest_pending_age_seconds",
    "relay_scheduled_deliveries",
    "relay_delivery_attempts_total{outcome}",
    "relay_deliveries_deferred_total{reason}",
    "relay_deliveries_handed_back_total{reason}",
    "relay_send_seconds",
    "relay_in_flight",
    "relay_global_wait_seconds",
    "relay_retries_scheduled_total",
    "relay_breaker_open{consumer}",
    "relay_leases_reaped_total",
    "relay_leases_lost_total",
    "relay_attempt_default_partition_rows",
    "relay_journal_default_partition_rows",
    "relay_leases_expired",
    "relay_partitions_ahead{table}",
    "relay_partitions_dropped_total{table}",
    "relay_events_pruned_total",
    "relay_retention_overdue_seconds{table}",
    "relay_loop_held_up_total{loop}",
    "relay_loop_last_success_timestamp_seconds{loop}",
    "relay_broker_mode",
    "relay_broker_emptied_total",
    "relay_broker_entries_dropped_total",
    "relay_broker_strangers_total",
    "relay_unaccounted_deliveries",
    "relay_customers_active",
    "relay_customers_failing",
    "relay_widespread_failures",
    "dlq_depth{consumer}",
    "receipts_open_age_seconds{stat}",
}
BOTH = {
    "relay_clock_skew_seconds",
    "relay_workers_lost_total",
    "relay_delivery_seconds",
    "dlq_inflow_total{consumer,reason}",
    "relay_customer_dlq_inflow_total",
    "receipts_closed_total{outcome}",
    "receipts_redriven_total",
    "relay_log_lines_dropped_total",
    "relay_spans_dropped_total",
}


def signature(metric: Metric) -> str:
    """Return the metric's name with its label names, as in `dlq_depth{consumer}`."""
    return metric.name + ("{" + ",".join(label.name for label in metric.labels) + "}" if metric.labels else "")


def test_gateway_exports_expected_metrics() -> None:
    assert {signature(metric) for metric in definitions.exported_by(Process.GATEWAY)} == GATEWAY | BOTH


def test_dispatcher_exports_expected_metrics() -> None:
    assert {signature(metric) for metric in definitions.exported_by(Process.DISPATCHER)} == DISPATCHER | BOTH


def test_metric_names_are_unique() -> None:
    assert len({metric.name for metric in definitions.ALL_METRICS}) == len(definitions.ALL_METRICS)


def offenders(rule) -> list[str]:
    """Return the names of the metrics that break the rule."""
    return [metric.name for metric in definitions.ALL_METRICS if not rule(metric)]


def test_name_suffix_matches_metric_type() -> None:
    assert offenders(lambda metric: metric.name.endswith("_total") == (metric.kind is MetricType.COUNTER)) == []
    assert offenders(lambda metric: (metric.kind is MetricType.HISTOGRAM) == bool(metric.bounds)) == []
    assert offenders(lambda metric: metric.kind is not MetricType.HISTOGRAM or metric.name.endswith("_seconds")) == []


def test_bucket_bounds_increase() -> None:
    assert offenders(lambda metric: list(metric.bounds) == sorted(set(metric.bounds))) == []


def test_consumer_is_the_only_unbounded_label() -> None:
    def has_no_other_open_label(metric: Metric) -> bool:
        open_labels = [label.name for label in metric.labels if label.values is None]
        return open_labels == (["consumer"] if metric.has_consumer else [])

    assert offenders(has_no_other_open_label) == []


def test_every_metric_has_help_text() -> None:
    assert offenders(lambda metric: len(metric.description) > 15 and not metric.description.endswith(".")) == []


@pytest.mark.parametrize(
    ("metric", "values"),
    [
        (
            definitions.GATEWAY_REJECTS,
            "credential certificate signature scope size content_type malformed schema idempotency loop rate_limit",
        ),
        (definitions.GATEWAY_FAILURES, "internal journal_quorum database_unavailable overloaded draining"),
        (definitions.ATTEMPTS, "success retryable permanent deferred"),
        (definitions.DEFERRED, "breaker rate_limit endpoint_concurrency retry_after paused shared_limit unknown"),
        (definitions.QUEUE_DEPTH, "pending in_flight dead"),
        (definitions.RECEIPTS_CLOSED, "delivered delivered_after_redrive closed_incomplete expired no_subscribers"),
        (definitions.JOURNAL_DURABILITY, "confirmed of"),
        (definitions.RECEIPTS_OPEN_AGE, "max"),
        (
            definitions.DLQ_INFLOW,
            (
                "exhausted permanent_failure refused too_large endpoint_removed event_missing internal_error "
                "endpoint_disabled too_old transformation_failed source_changed unfilterable unknown"
            ),
        ),
    ],
    ids=lambda value: value.name if isinstance(value, Metric) else "",
)
def test_enumerated_labels_match_database_values(metric: Metric, values: str) -> None:
    assert metric.labels[-1].values == tuple(values.split())
