"""Tests that `docs/reference/metrics.md` matches the metric definitions."""

import re

from relay.observability.metrics.definitions import ALL_METRICS
from scripts.generate_docs import COMMAND, METRICS


def test_metrics_reference_is_up_to_date() -> None:
    assert METRICS.read() == METRICS.make(), f"docs/reference/metrics.md is out of date: run `{COMMAND}`"


def test_every_metric_is_documented_where_it_is_exported() -> None:
    documented = [
        (name, process)
        for section in METRICS.read().split("### ")[1:]
        for process in section.splitlines()[0].lower().split(" and ")
        for name in re.findall(r"^\| `(\w+)` \|", section, re.MULTILINE)
    ]
    assert sorted(documented) == sorted(
        (metric.name, each.value) for metric in ALL_METRICS for each in metric.processes
    )


def test_page_mentions_only_existing_metrics() -> None:
    mentioned = re.findall(r"\b(?:relay|gateway|journal|dlq|receipts)_[a-z_]+", METRICS.page.read_text())
    known = {metric.name for metric in ALL_METRICS} | {f"{metric.name}_bucket" for metric in ALL_METRICS}
    values = {value for metric in ALL_METRICS for label in metric.labels for value in label.values or ()}
    assert set(mentioned) <= known | values
