"""Evaluate every dashboard and rule expression in a real Prometheus that monitors a real Relay.

The setup is expensive, so each test checks all expressions and lists those that fail.
"""

from math import isnan

from tests.ops.conftest import MonitoredRelay
from tests.ops.dashboard import expressions
from tests.support.promql import selectors_in
from tests.support.servers.prometheus import RULES, load_rules

ALL_RULES = [rule for path in RULES for rule in load_rules(path)]


def test_every_panel_has_data(monitored_relay: MonitoredRelay) -> None:
    """Each expression must return at least one sample that is not NaN."""
    results = {
        str(target): monitored_relay.prometheus.query(
            target.interpolated(installation="compose", rate_interval="1m"), monitored_relay.at
        )
        for target in expressions()
    }
    assert [target for target, samples in results.items() if all(isnan(sample.value) for sample in samples)] == []


def test_every_rule_selector_matches_a_series(monitored_relay: MonitoredRelay) -> None:
    selectors = {name + matchers for rule in ALL_RULES for name, matchers in selectors_in(rule["expr"])}
    assert [
        selector for selector in selectors if not monitored_relay.prometheus.query(selector, monitored_relay.at)
    ] == []


def test_every_rule_evaluates_without_error(monitored_relay: MonitoredRelay) -> None:
    rules = monitored_relay.prometheus.rules()
    assert [rule["name"] for rule in rules] == [rule.get("alert") or rule.get("record") for rule in ALL_RULES]
    assert [(rule["health"], rule.get("lastError")) for rule in rules] == [("ok", None)] * len(rules)


def test_only_the_expected_alerts_fire(monitored_relay: MonitoredRelay) -> None:
    firing = monitored_relay.prometheus.query('ALERTS{alertstate="firing"}', monitored_relay.at)
    names = {sample.labels["alertname"] for sample in firing}
    assert names == {"RelayNoRoute", "RelayAddressRefused"}


def test_alert_names_the_endpoint_and_links_its_runbook(monitored_relay: MonitoredRelay) -> None:
    (alert,) = (each for each in monitored_relay.alerts if each.name == "RelayAddressRefused")
    assert (alert.labels["consumer"], alert.labels["severity"]) == ("inside", "warn")
    assert "inside" in alert.annotations["summary"]
    assert alert.annotations["runbook"] == "docs/operations.md#relayaddressrefused"
