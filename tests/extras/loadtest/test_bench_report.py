"""Tests for the verdicts and JSON field names of the `relay admin loadtest bench` report."""

import json
from dataclasses import replace

import pytest

from relay.extras.loadtest.measurement.progress import BacklogTrend
from relay.extras.loadtest.reports.bench import Target, as_json, is_reference_machine, targets, text
from relay.extras.loadtest.scenarios.bench import BenchReport
from tests.extras.loadtest.reports import DRAIN, LOAD, REPORT, TIMES, with_load
from tests.extras.loadtest.texts import has_line_with, numbers, wording

RATE, CPU, ACCEPTED, P99, BACKLOG, LOST = (each.name for each in targets(REPORT))


def missed(report: BenchReport) -> list[str]:
    """Return the names of the targets that this report misses."""
    return [each.name for each in targets(report) if not each.met]


def test_passing_report_misses_no_target() -> None:
    assert missed(REPORT) == []


@pytest.mark.parametrize(
    ("report", "names"),
    [
        (replace(REPORT, drain=replace(DRAIN, rate=8_499.0)), [RATE]),
        (replace(REPORT, drain=replace(DRAIN, dispatcher_us=131.0)), [CPU]),
        (replace(REPORT, drain=replace(DRAIN, lost=1)), [LOST]),
        (with_load(lost=1), [LOST]),
        (with_load(load=replace(LOAD, rate=3_999.0)), [ACCEPTED]),
        (with_load(answers={"202": 59_999, "503": 1}), [ACCEPTED]),
        (with_load(arrived_ms=TIMES | {"p99": 106.1}), [P99]),
        (with_load(queue=BacklogTrend((90, 200, 300, 1_001), 1_000)), [BACKLOG]),
    ],
)
def test_only_the_failing_target_is_missed(report: BenchReport, names: list[str]) -> None:
    assert missed(report) == names


def test_only_drain_targets_apply_without_load() -> None:
    names = [each.name for each in targets(replace(REPORT, sustained=None))]
    assert names == [RATE, CPU, LOST]


def test_text_shows_each_verdict() -> None:
    output = text(REPORT)
    assert [each.name for each in targets(REPORT) if each.name not in output] == []
    assert has_line_with(output, 9_000, 8_500, 12_000)
    assert wording(text(replace(REPORT, drain=replace(DRAIN, rate=8_499.0)))) != wording(output)


@pytest.mark.parametrize("report", [replace(REPORT, busy=0.6), replace(REPORT, cores=4)])
def test_text_warns_about_busy_or_different_machine(report: BenchReport) -> None:
    assert not is_reference_machine(report)
    assert wording(text(report)) != wording(text(REPORT))
    assert has_line_with(text(report), report.busy, report.cores)


def test_table_attributes_remaining_cpu_to_others() -> None:
    assert [70, 90, 80, 10, 40, 10, 3_000, 0.2] in [numbers(line)[-8:] for line in text(REPORT).splitlines()]


def test_json_keeps_released_field_names() -> None:
    read = json.loads(as_json(REPORT))
    assert read["drain"].keys() >= {"rate", "dispatcher_us", "postgres_us", "sink_us", "lost", "duplicates"}
    for floor in ("client_floor", "queue_floor"):
        assert read[floor].keys() >= {"rate", "client_us", "postgres_us"}
    assert read["ratio"] == 0.6


def test_json_includes_verdicts() -> None:
    read = json.loads(as_json(REPORT))
    assert [Target(**each) for each in read["targets"]] == targets(REPORT)
    assert read["quiet"] is True
