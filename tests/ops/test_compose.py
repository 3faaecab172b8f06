"""Check the files and networks of Prometheus and Grafana in ``docker-compose.yml``, without a container engine."""

import re
from configparser import ConfigParser
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from tests.ops.dashboard import DASHBOARD, GRAFANA
from tests.support.containers import compose
from tests.support.servers.prometheus import CONFIGURATION, DISPATCHER, GATEWAY, RULES, read_yaml


def service(name: str) -> dict[str, Any]:
    """Return a service's resolved configuration."""
    return dict(compose()["services"][name])


def container_path(service: dict[str, Any], path: Path) -> str:
    """Return the path to which the service's Dockerfile copies a project file."""
    context = Path(service["build"]["context"])
    (target,) = re.findall(r"^COPY --chown=\S+ \. (\S+)$", (context / "Dockerfile").read_text(), re.MULTILINE)
    return str(target / path.relative_to(context))


def test_prometheus_config_and_rules_are_in_the_image() -> None:
    prometheus = service("prometheus")
    configuration = container_path(prometheus, CONFIGURATION)
    assert f"--config.file={configuration}" in prometheus["command"]
    (pattern,) = read_yaml(CONFIGURATION)["rule_files"]
    for path in RULES:
        assert Path(str(container_path(prometheus, path))).match(str(Path(str(configuration)).parent / pattern))


def test_prometheus_can_reach_both_services_and_the_host() -> None:
    services = compose()["services"]
    for target in (GATEWAY, DISPATCHER):
        name, _, port = target.partition(":")
        assert set(services["prometheus"]["networks"]) & set(services[name]["networks"])
        assert port in {published["published"] for published in services[name]["ports"]}
    assert services["prometheus"]["extra_hosts"] == ["host.docker.internal=host-gateway"]


def test_prometheus_scrapes_compose_and_host_installations() -> None:
    jobs = {job["job_name"]: job["static_configs"] for job in read_yaml(CONFIGURATION)["scrape_configs"]}
    targets = {
        job: {group["labels"]["installation"]: group["targets"] for group in groups} for job, groups in jobs.items()
    }
    assert targets == {
        "relay-gateway": {"compose": [GATEWAY], "host": ["host.docker.internal:8080"]},
        "relay-dispatcher": {"compose": [DISPATCHER], "host": ["host.docker.internal:9091"]},
    }


def test_grafana_config_and_dashboard_are_in_the_image() -> None:
    grafana = service("grafana")
    assert container_path(grafana, GRAFANA / "grafana.ini") == "/etc/grafana/grafana.ini"
    for path in (GRAFANA / "provisioning").rglob("*.yml"):
        assert str(container_path(grafana, path)).startswith("/etc/grafana/provisioning/")
    settings = ConfigParser()
    settings.read(GRAFANA / "grafana.ini")
    assert container_path(grafana, DASHBOARD) == settings["dashboards"]["default_home_dashboard_path"]


def test_no_environment_variable_overrides_grafana_config() -> None:
    assert not service("grafana").get("environment")


def test_grafana_can_reach_prometheus() -> None:
    (datasource,) = read_yaml(GRAFANA / "provisioning" / "datasources" / "prometheus.yml")["datasources"]
    url = urlsplit(datasource["url"])
    services = compose()["services"]
    assert set(services["grafana"]["networks"]) & set(services[str(url.hostname)]["networks"])
    assert str(url.port) in {published["published"] for published in services[str(url.hostname)]["ports"]}
