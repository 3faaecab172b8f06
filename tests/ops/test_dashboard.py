"""Static checks of the Grafana dashboard and its provisioning."""

import re
from configparser import ConfigParser
from itertools import combinations
from typing import Any

import pytest

from tests.ops.dashboard import DASHBOARD, GRAFANA, Target, expressions, panels, read_dashboard
from tests.support.promql import known_series, series_in
from tests.support.servers.prometheus import CONFIGURATION, RULES, alerts, load_rules, read_yaml

COLUMNS = 24

each_panel = pytest.mark.parametrize("panel", panels(), ids=lambda panel: str(panel["title"]))


def _datasource() -> dict[str, Any]:
    (datasource,) = read_yaml(GRAFANA / "provisioning" / "datasources" / "prometheus.yml")["datasources"]
    return dict(datasource)


def _settings() -> ConfigParser:
    settings = ConfigParser()
    settings.read(GRAFANA / "grafana.ini")
    return settings


def test_anonymous_viewers_land_on_the_dashboard() -> None:
    settings = _settings()
    assert settings["auth.anonymous"]["enabled"] == "true"
    assert settings["auth.anonymous"]["org_role"] == "Viewer"
    assert settings["dashboards"]["default_home_dashboard_path"].endswith(f"/dashboards/{DASHBOARD.name}")


def test_dashboard_is_read_only() -> None:
    (provider,) = read_yaml(GRAFANA / "provisioning" / "dashboards" / "relay.yml")["providers"]
    assert provider["allowUiUpdates"] is False
    assert read_dashboard()["editable"] is False
    assert _datasource()["editable"] is False
    assert _settings()["users"]["viewers_can_edit"] == "false"


def test_provider_loads_the_home_dashboard() -> None:
    (provider,) = read_yaml(GRAFANA / "provisioning" / "dashboards" / "relay.yml")["providers"]
    home = _settings()["dashboards"]["default_home_dashboard_path"]
    assert home == f"{provider['options']['path']}/{DASHBOARD.name}"


def test_there_is_no_admin_login() -> None:
    assert _settings()["security"]["disable_initial_admin_creation"] == "true"
    assert _settings()["auth.basic"]["enabled"] == "false"


def test_all_queries_use_the_datasource_variable() -> None:
    first = read_dashboard()["templating"]["list"][0]
    assert (first["name"], first["type"], first["query"]) == ("datasource", "datasource", _datasource()["type"])
    text = DASHBOARD.read_text()
    assert set(re.findall(r'"uid": "([^"]+)"', text)) == {read_dashboard()["uid"], "${datasource}"}
    assert text.count("${datasource}") == len(expressions()) + len(panels()) + 1


def test_rate_windows_cover_at_least_four_scrapes() -> None:
    """Grafana derives `$__rate_interval` from the datasource's scrape interval."""
    interval = read_yaml(CONFIGURATION)["global"]["scrape_interval"]
    assert _datasource()["jsonData"]["timeInterval"] == interval
    windows = {window for target in expressions() for window in re.findall(r"\[([^\]]+)\]", target.expression)}
    assert windows == {"$__rate_interval"}


@pytest.mark.parametrize("target", expressions(), ids=str)
def test_panel_uses_only_known_series(target: Target) -> None:
    recorded = {rule["record"] for path in RULES for rule in load_rules(path) if "record" in rule}
    interpolated = target.interpolated(installation="compose", rate_interval="1m")
    assert series_in(interpolated) <= known_series() | recorded


@pytest.mark.parametrize("target", expressions(), ids=str)
def test_panel_filters_by_installation(target: Target) -> None:
    """Series from different installations must not be summed."""
    selectors = re.findall(r"\{([^{}]*)\}", target.expression)
    assert selectors
    assert all('installation="$installation"' in selector for selector in selectors)


@each_panel
def test_panel_has_description_and_unit(panel: dict[str, Any]) -> None:
    assert panel["description"]
    assert panel["fieldConfig"]["defaults"]["unit"]


@each_panel
def test_panel_mentions_only_existing_alerts(panel: dict[str, Any]) -> None:
    assert set(re.findall(r"\bRelay[A-Z]\w+", panel["description"])) <= alerts().keys()


def test_panels_show_reaped_leases_and_compare_ingest_with_delivery_latency() -> None:
    series_by_panel = [
        {name for target in panel["targets"] for name in series_in(target["expr"].replace("$", ""))}
        for panel in panels()
    ]
    assert any("relay_leases_reaped_total" in names for names in series_by_panel)
    assert {"gateway_request_seconds_bucket", "relay_delivery_seconds_bucket"} in series_by_panel


def test_panels_fit_the_grid_without_overlap() -> None:
    positions = [panel["gridPos"] for panel in read_dashboard()["panels"]]
    assert all(position["x"] >= 0 and position["x"] + position["w"] <= COLUMNS for position in positions)
    for one, other in combinations(positions, 2):
        assert (
            one["x"] + one["w"] <= other["x"]
            or other["x"] + other["w"] <= one["x"]
            or one["y"] + one["h"] <= other["y"]
            or other["y"] + other["h"] <= one["y"]
        )


def test_panel_ids_and_titles_are_unique() -> None:
    all_panels = read_dashboard()["panels"]
    assert (
        len({panel["id"] for panel in all_panels}) == len({panel["title"] for panel in all_panels}) == len(all_panels)
    )
