"""Validate a running Relay's `/metrics` with Prometheus's own tools."""

import subprocess

import httpx
import pytest
from prometheus_client.openmetrics.parser import text_string_to_metric_families

from relay.domain.telemetry.events import Process
from relay.observability.metrics.definitions import exported_by
from tests.ops.conftest import MonitoredRelay
from tests.support.installation import NO_CA_CONTEXT
from tests.support.servers.prometheus_programs import PrometheusPrograms

PROMETHEUS_2 = "application/openmetrics-text;version=1.0.0,application/openmetrics-text;version=0.0.1;q=0.75,text/plain;version=0.0.4;q=0.5,*/*;q=0.1"  # noqa: E501 - verbatim header
PROMETHEUS_3 = "application/openmetrics-text;version=1.0.0;escaping=allow-utf-8;q=0.6,application/openmetrics-text;version=0.0.1;q=0.5,text/plain;version=1.0.0;escaping=allow-utf-8;q=0.4,text/plain;version=0.0.4;q=0.3,*/*;q=0.2"  # noqa: E501 - verbatim header

each_process = pytest.mark.parametrize("process", Process)


def scrape(watched: MonitoredRelay, process: Process, accept: str = "") -> httpx.Response:
    """Fetch a process's `/metrics` with this `Accept` header."""
    service = watched.gateway if process is Process.GATEWAY else watched.dispatcher
    with httpx.Client(trust_env=False, verify=NO_CA_CONTEXT, timeout=30.0) as client:
        response = client.get(f"{service.url}/metrics", headers={"accept": accept})
    assert response.status_code == 200
    return response


@each_process
def test_metrics_pass_promtool_lint(
    monitored_relay: MonitoredRelay, programs: PrometheusPrograms, process: Process
) -> None:
    text = scrape(monitored_relay, process).content
    result = subprocess.run(
        [programs.promtool, "check", "metrics"], input=text, capture_output=True, timeout=60, check=False
    )
    assert (result.returncode, result.stdout, result.stderr) == (0, b"", b"")


@each_process
@pytest.mark.parametrize("accept", [PROMETHEUS_2, PROMETHEUS_3], ids=["2", "3"])
def test_prometheus_negotiates_openmetrics(monitored_relay: MonitoredRelay, process: Process, accept: str) -> None:
    response = scrape(monitored_relay, process, accept)
    assert response.headers["content-type"].startswith("application/openmetrics-text; version=1.0.0; charset=utf-8")
    assert response.text.endswith("\n# EOF\n")
    families = text_string_to_metric_families(response.text)  # type: ignore[no-untyped-call]  # the library has no types
    assert [family.name for family in families] == [
        metric.name.removesuffix("_total") for metric in exported_by(process)
    ]


@each_process
def test_prometheus_ingests_every_sample(monitored_relay: MonitoredRelay, process: Process) -> None:
    job = f"relay-{process}"
    (scraped_count,) = monitored_relay.prometheus.query(f'scrape_samples_scraped{{job="{job}"}}', monitored_relay.at)
    (ingested_count,) = monitored_relay.prometheus.query(
        f'scrape_samples_post_metric_relabeling{{job="{job}"}}', monitored_relay.at
    )
    assert scraped_count.value == ingested_count.value > len(exported_by(process))
