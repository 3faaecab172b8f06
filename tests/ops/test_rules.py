"""Check which alert rules exist, how they are annotated, and when they fire.

The promtool tests in `ops/prometheus/tests` cover when each alert fires. This module runs them, and checks that every
alert has both a firing and a quiet case.
"""

import re
import subprocess
from pathlib import Path
from typing import Any

import pytest

from tests.support.promql import known_series, selectors_in, series_in
from tests.support.servers.prometheus import CONFIGURATION, OPS, RULES, RuleOverrides, alerts, load_rules, read_yaml
from tests.support.servers.prometheus_programs import PrometheusPrograms

RULE_TESTS = tuple(path for path in sorted((OPS / "prometheus" / "tests").glob("*.yml")) if "tests" in read_yaml(path))
SCENARIOS = [test for path in RULE_TESTS for test in read_yaml(path)["tests"]]
ALERTS = alerts()

REQUIRED_ALERTS = {
    "RelayCommitSlow": ("warn", "journal_commit_seconds", "> 0.03"),
    "RelayCommitVerySlow": ("page", "journal_commit_seconds", "> 0.05"),
    "RelayReceiptsOpenLong": ("warn", "receipts_open_age_seconds", "> 300"),
    "RelayReceiptsStuck": ("page", "receipts_open_age_seconds", "> 900"),
    "RelayDeadLettersRising": ("warn", "dlq_inflow", ">= 5"),
    "RelayDeadLettersFlooding": ("page", "dlq_inflow", ">= 20"),
    "RelayNoRoute": ("page", 'reason="no_route"', "> 0"),
    "RelayAddressRefused": ("warn", 'reason="refused"', "> 0"),
    "RelayDefaultPartitionUsed": ("page", "relay_attempt_default_partition_rows", "> 0"),
    "RelayLoopSilent": ("page", "relay_loop_last_success_timestamp_seconds", "> 300"),
    "RelayLeasesReaped": ("warn", "relay_leases_reaped_total", "> 0"),
}
"""The severity, a part of the expression, and the threshold of each required alert."""

each_alert = pytest.mark.parametrize("rule", ALERTS.values(), ids=ALERTS)
each_rule = pytest.mark.parametrize(
    "rule",
    [rule for path in RULES for rule in load_rules(path)],
    ids=lambda rule: str(rule.get("alert") or rule.get("record")),
)


def run_promtool(programs: PrometheusPrograms, *args: str | Path) -> subprocess.CompletedProcess[str]:
    """Run promtool without checking its exit status."""
    return subprocess.run([programs.promtool, *args], cwd=OPS, capture_output=True, text=True, timeout=600, check=False)


def test_configuration_and_rules_are_valid(programs: PrometheusPrograms) -> None:
    result = run_promtool(programs, "check", "config", CONFIGURATION)
    assert result.returncode == 0, result.stderr
    assert f"{len(RULES)} rule files found" in result.stdout


@pytest.mark.parametrize("path", RULE_TESTS, ids=lambda path: path.stem)
@pytest.mark.slow
def test_promtool_rule_tests_pass(programs: PrometheusPrograms, path: Path) -> None:
    result = run_promtool(programs, "test", "rules", path)
    assert result.returncode == 0, result.stdout + result.stderr


def _outcomes() -> dict[str, set[bool]]:
    """Return the outcomes that the promtool tests cover for each alert: True for firing, False for quiet."""
    outcomes: dict[str, set[bool]] = {}
    for test in SCENARIOS:
        for case in test["alert_rule_test"]:
            outcomes.setdefault(case["alertname"], set()).add(bool(case["exp_alerts"]))
    return outcomes


def test_each_alert_has_a_firing_and_a_quiet_case() -> None:
    assert _outcomes() == {name: {True, False} for name in ALERTS}


def _input_series(rule: dict[str, Any]) -> set[str]:
    """Return the series that an alert depends on, including the inputs of recording rules."""
    recorded = {each["record"]: each["expr"] for path in RULES for each in load_rules(path) if "record" in each}
    names = series_in(rule["expr"])
    return names.union(*(series_in(recorded[name]) for name in names & recorded.keys()))


@each_alert
def test_each_alert_has_a_quiet_case_without_data(rule: dict[str, Any]) -> None:
    """`up` counts as an input only for Relay's jobs, and only if the alert uses no other series."""
    needed = _input_series(rule) - {"up"} or {'up{job="relay'}
    silent = [
        test
        for test in SCENARIOS
        if not any(each["series"].startswith(tuple(needed)) for each in test["input_series"])
        and any(case["alertname"] == rule["alert"] and not case["exp_alerts"] for case in test["alert_rule_test"])
    ]
    assert silent


@pytest.mark.parametrize(("name", "expected"), REQUIRED_ALERTS.items())
def test_required_alert_has_its_severity_and_threshold(name: str, expected: tuple[str, str, str]) -> None:
    severity, subject, threshold = expected
    rule = ALERTS[name]
    recorded = {each["record"]: each["expr"] for path in RULES for each in load_rules(path) if "record" in each}
    spelled_out = " ".join([rule["expr"], *(recorded.get(series, "") for series in series_in(rule["expr"]))])
    assert rule["labels"]["severity"] == severity
    assert subject in spelled_out
    assert rule["expr"].rstrip().endswith(threshold)


@each_alert
def test_alert_has_summary_description_and_runbook(rule: dict[str, Any]) -> None:
    assert rule["labels"] in ({"severity": "page"}, {"severity": "warn"})
    annotations = rule["annotations"]
    assert set(annotations) == {"summary", "description", "runbook"}
    assert annotations["runbook"] == f"docs/operations.md#{rule['alert'].lower()}"
    assert len(annotations["summary"]) < 80
    assert annotations["description"].endswith(".")


@each_rule
def test_rule_uses_only_known_series(rule: dict[str, Any]) -> None:
    recorded = {each["record"] for path in RULES for each in load_rules(path) if "record" in each}
    assert series_in(rule["expr"]) <= known_series() | recorded


@each_rule
def test_rule_aggregates_by_installation(rule: dict[str, Any]) -> None:
    expression = re.sub(r'"[^"]*"', "", rule["expr"])
    groupings = re.findall(r"\b(?:sum|max|min|count|avg)\b\s*(by\s*\([^)]*\))?", expression)
    assert all("installation" in grouping for grouping in groupings), groupings


def test_alert_names_are_unique() -> None:
    names = [rule["alert"] for path in RULES for rule in load_rules(path) if "alert" in rule]
    assert len(names) == len(set(names))


def test_misspelled_series_name_is_detected() -> None:
    expression = (
        'sum by (reason) (rate(gateway_rejcts_total{reason!~"a|b"}[5m] offset 1h)) / on (job) group_left () up > 3'
    )
    assert selectors_in(expression) == {("gateway_rejcts_total", '{reason!~"a|b"}'), ("up", "")}
    assert series_in(expression) - known_series() == {"gateway_rejcts_total"}


def test_overrides_scale_durations_and_replace_thresholds() -> None:
    """The outage tests depend on this to simulate minutes in seconds."""
    overrides = RuleOverrides(60, {"RelayLoopSilent": 4})
    changed = {
        rule.get("alert"): rule
        for path in RULES
        for group in overrides.rules(path)["groups"]
        for rule in group["rules"]
    }
    assert changed["RelayCommitVerySlow"]["for"] == "5000ms"
    assert changed["RelayLoopSilent"]["expr"].endswith("> 4")
    assert "[2500ms]" in changed["RelayQuorumMissing"]["expr"]
    assert not re.search(r"\[\d+[mhd]\]", "".join(rule["expr"] for rule in changed.values()))


def test_rule_windows_cover_four_scrapes_at_the_documented_interval() -> None:
    operations = (OPS.parent / "docs" / "operations.md").read_text(encoding="utf-8")
    assert re.search(r"\b15 ?s(econds)?\b", operations)
    windows = {window for path in RULES for rule in load_rules(path) for window in re.findall(r"\[(\w+)", rule["expr"])}
    assert windows
    assert {window for window in windows if window.endswith("s")} == set()  # The shortest window is a minute.
