"""Tests for the Prometheus exposition format."""

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st
from prometheus_client.openmetrics.parser import text_string_to_metric_families

from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.telemetry import events as t
from relay.observability.metrics import Metrics
from relay.observability.metrics.definitions import exported_by
from relay.observability.metrics.model import MetricType
from tests.observability.metrics.scraping import scrape
from tests.support.attempt_facts import ref


@pytest.mark.parametrize("accept", ["", "*/*", "text/plain", "application/json", "text/plain;version=0.0.4;q=0.2"])
def test_text_format_is_the_default(accept: str) -> None:
    content_type, text = Metrics(t.Process.GATEWAY).exposition(accept)
    assert content_type == "text/plain; version=0.0.4; charset=utf-8"
    assert text.endswith(b"\n")


@pytest.mark.parametrize("process", t.Process)
def test_openmetrics_is_served_on_request(process: t.Process) -> None:
    content_type, text = Metrics(process).exposition("application/openmetrics-text; version=1.0.0,text/plain;q=0.5")
    assert content_type.startswith("application/openmetrics-text; version=1.0.0; charset=utf-8")
    assert text.endswith(b"# EOF\n")
    read = text_string_to_metric_families(text.decode())  # type: ignore[no-untyped-call] # the library has no type annotations
    families = {family.name: family.type for family in read}
    assert families == {metric.name.removesuffix("_total"): metric.kind.value for metric in exported_by(process)}


@pytest.mark.parametrize("process", t.Process)
def test_every_metric_has_one_help_and_one_type_line(process: t.Process) -> None:
    text = Metrics(process).exposition()[1].decode()
    for metric in exported_by(process):
        assert text.count(f"# HELP {metric.name} {metric.description}\n") == 1
        assert text.count(f"# TYPE {metric.name} {metric.kind.value}\n") == 1


def test_buckets_are_cumulative_and_end_at_count() -> None:
    metrics = Metrics(t.Process.GATEWAY)
    metrics.listener(t.AppendCommitted(4, 4, (0.0015, 0.004, 0.04, 5.0)))
    read = scrape(metrics)
    (metric,) = [metric for metric in exported_by(t.Process.GATEWAY) if metric.name == "journal_commit_seconds"]
    bounds = [*(str(bound) for bound in metric.bounds), "+Inf"]
    counts = [read.value("journal_commit_seconds_bucket", le=bound) for bound in bounds]
    assert metric.kind is MetricType.HISTOGRAM
    assert counts == sorted(counts)
    assert counts[-1] == read.value("journal_commit_seconds_count") == 4


@settings(max_examples=25)
@given(st.lists(st.text(st.characters(exclude_categories=["Cs"])), max_size=5))
def test_any_consumer_name_is_parsable(consumers: list[str]) -> None:
    metrics = Metrics(t.Process.DISPATCHER)
    for consumer in consumers:
        metrics.listener(t.DeadLettered(ref(consumer), DeadReason.REFUSED))
    read = scrape(metrics)
    for consumer in set(consumers) - {"other"}:
        assert read.value("dlq_inflow_total", consumer=consumer, reason="refused") == consumers.count(consumer)
