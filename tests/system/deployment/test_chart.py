"""Render the Helm chart, and check it against Relay's settings, routes and alerts."""

import shutil
import subprocess

import pytest
import yaml

from relay.app.wiring.routers import ROUTERS
from relay.domain.auth.vendor_sources import INGEST_PATH
from relay.extras.console import app as console
from relay.extras.portal import app as portal
from relay.extras.svix import api as svix
from relay.gateway.api.app import _with_routes
from relay.gateway.api.lazy_route import built_routes
from relay.operations.ops import write_ops_files
from relay.process.roles import Role, shutdown_timeouts
from relay.process.worker_pool import KILL_TIMEOUT_SECONDS
from relay.settings import read
from tests.docs.tree import ROOT
from tests.support.doc_blocks import block
from tests.support.helm import CHART, FULL_VALUES, find, helm, literal_variables, pod_of, render
from tests.support.servers.prometheus_programs import find_prometheus_programs

pytestmark = pytest.mark.slow

GUIDE = "docs/operations/kubernetes.md"
each_values = pytest.mark.parametrize("values", [{}, FULL_VALUES], ids=["default", "full"])


def settings_of(workload):
    variables = literal_variables(pod_of(workload)["containers"][0])
    return read({name: text for name, text in variables.items() if not name.endswith("_FILE")})


@each_values
def test_chart_passes_lint(values):
    result = helm("lint", "--strict", CHART, values=values)
    assert result.returncode == 0, result.stdout


def test_values_in_the_guide_render():
    values = yaml.safe_load(block(GUIDE, "image:").text)
    assert {"Ingress", "ServiceMonitor", "PrometheusRule"} < {each["kind"] for each in render(values)}


@pytest.mark.parametrize(
    ("values", "named"), [({"gateway": {"replicaz": 1}}, "replicaz"), ({"ingress": {"enabled": True}}, "ingress.host")]
)
def test_helm_names_a_bad_value(values, named):
    result = helm("template", CHART, values=values)
    assert (result.returncode, named in result.stderr) == (1, True)


@each_values
@pytest.mark.parametrize("role", [Role.GATEWAY, Role.DISPATCHER])
def test_pod_fits_its_settings(values, role):
    deployment = find(render(values), "Deployment", role)
    settings, pod = settings_of(deployment), pod_of(deployment)
    bind = settings.bind if role is Role.GATEWAY else settings.metrics_bind
    assert [port["containerPort"] for port in pod["containers"][0]["ports"]] == [bind.port]
    assert pod["terminationGracePeriodSeconds"] > shutdown_timeouts(role, settings).stop + KILL_TIMEOUT_SECONDS


def test_values_keep_their_meaning():
    objects = render(FULL_VALUES | {"dispatcher": {"replicas": 0}})
    gateway, dispatcher = (find(objects, "Deployment", each) for each in ("gateway", "dispatcher"))
    settings = settings_of(gateway)
    assert (settings.max_batch_bytes, settings.breaker) == (33554432, False)
    assert settings.public_url == "https://webhooks.example.com"
    assert pod_of(gateway)["containers"][0]["image"] == "registry.example.com/relay:20261229"
    assert ("replicas" in gateway["spec"], dispatcher["spec"]["replicas"]) == (False, 0)


def test_cron_job_reaches_the_gateway_and_keeps_its_secret_to_itself():
    objects = render(FULL_VALUES)
    cron_job = find(objects, "CronJob")
    service = find(objects, "Service", "gateway")["metadata"]["name"]
    (container,) = pod_of(cron_job)["containers"]
    assert literal_variables(container)["RELAY_URL"] == f"http://{service}:80"
    assert "12345678" in container["args"]
    assert container["resources"] == {"limits": {"memory": "300Mi"}}
    assert [each for each in objects if "secretName: catch-up" in yaml.safe_dump(each)] == [cron_job]


def test_null_removes_a_cron_job():
    assert render({"cronJobs": {"catch-up": None}}) == render({})


@pytest.mark.parametrize(("paths", "is_public"), [(["/in", "/portal"], False), (["/console"], True), (["/"], True)])
def test_notes_link_to_the_console_only_if_the_ingress_serves_it(paths, is_public):
    ingress = {"enabled": True, "host": "example.com", "tlsSecretName": "tls", "paths": paths}
    result = helm("install", "relay", CHART, "--dry-run=client", values={"ingress": ingress})
    assert result.returncode == 0, result.stderr
    assert ("https://example.com/console/" in result.stdout) == is_public
    assert ("port-forward" in result.stdout) != is_public


@pytest.mark.parametrize(("version", "count"), [("1.26.9", 0), ("1.27.1-eks-2f008fe", 2)])
def test_newer_fields_are_set_only_where_kubernetes_knows_them(version, count):
    text = yaml.safe_dump(render({}, kubernetes=version))
    assert (text.count("matchLabelKeys"), text.count("unhealthyPodEvictionPolicy")) == (count, count)


def gateway_paths():
    """Return the path of every route. The Svix-compatible API and vendors' URLs are mounted by prefix."""
    routes = [*built_routes(_with_routes(ROUTERS, "").routes), *console.ROUTES, *portal.ROUTES]
    mounted = {f"{each}/app" for each in (svix.PREFIX, svix.INGEST_PREFIX)} | {f"{INGEST_PATH}token"}
    return {each.path for each in routes} | mounted


def is_forwarded(path, rule):
    return any(
        f"{path}/".startswith(f"{each['path']}/") if each["pathType"] == "Prefix" else path == each["path"]
        for each in rule["http"]["paths"]
    )


@pytest.mark.parametrize("prefix", ["", "/webhooks"])
def test_ingress_forwards_every_route_except_metrics_and_probes(prefix):
    settings = {"RELAY_PUBLIC_URL": f"https://example.com{prefix}/"}
    objects = render({"ingress": {"enabled": True, "host": "example.com"}, "settings": settings})
    (rule,) = find(objects, "Ingress")["spec"]["rules"]
    hidden = {path for path in gateway_paths() if not is_forwarded(prefix + path, rule)}
    assert hidden == {"/metrics", "/healthz", "/readyz"}

    gateway = find(objects, "Service", "gateway")
    backend = {"service": {"name": gateway["metadata"]["name"], "port": {"name": gateway["spec"]["ports"][0]["name"]}}}
    for each in rule["http"]["paths"]:
        assert each["backend"] == backend
        assert each["pathType"] != "Prefix" or "." not in each["path"], "ingress-nginx would reject it"


def test_ingress_forwards_only_the_portal_at_its_own_origin():
    settings = {"RELAY_PUBLIC_URL": "https://a.example.com/relay", "RELAY_PORTAL_ORIGIN": "https://b.example.com:8443"}
    ingress = {"enabled": True, "host": "a.example.com", "tlsSecretName": "tls"}
    spec = find(render({"ingress": ingress, "settings": settings}), "Ingress")["spec"]
    main, apart = spec["rules"]
    assert [main["host"], apart["host"]] == spec["tls"][0]["hosts"] == ["a.example.com", "b.example.com"]
    assert {path for path in gateway_paths() if is_forwarded(path, apart)} == {each.path for each in portal.ROUTES}
    assert is_forwarded("/relay/console/", main)


def target_labels(objects, component):
    """Return the labels that the ServiceMonitor gives to the targets of a Service."""
    service, monitor = find(objects, "Service", component), find(objects, "ServiceMonitor")["spec"]
    assert monitor["selector"]["matchLabels"].items() <= service["metadata"]["labels"].items()
    (endpoint,) = (each for each in monitor["endpoints"] if each["port"] == service["spec"]["ports"][0]["name"])
    return {each["targetLabel"]: each["replacement"] for each in endpoint["relabelings"]}


@pytest.mark.parametrize("broken", ["gateway", "dispatcher"])
@pytest.mark.parametrize(("samples", "fires"), [("1x9", False), ("1 0x8", True), ("1 stale", True)])
def test_alert_fires_for_pods_that_are_down_or_gone(broken, samples, fires, tmp_path):
    objects = render(FULL_VALUES, "shop")
    (tmp_path / "rules.yml").write_text(yaml.safe_dump(find(objects, "PrometheusRule")["spec"]))
    series = [
        {
            "series": 'up{{job="{job}", installation="{installation}"}}'.format(**target_labels(objects, each)),
            "values": samples if each == broken else "1x9",
        }
        for each in ("gateway", "dispatcher")
    ]
    alert = f'{{alertname="RelayNo{broken.title()}", installation="shop/relay"}}'
    query = 'sum by (alertname, installation) (ALERTS{alertstate="firing"})'
    expected = {"expr": query, "eval_time": "4m", "exp_samples": [{"labels": alert, "value": 1}] if fires else []}
    case = {"interval": "1m", "input_series": series, "promql_expr_test": [expected]}
    (tmp_path / "test.yml").write_text(yaml.safe_dump({"rule_files": ["rules.yml"], "tests": [case]}))
    command = [find_prometheus_programs().promtool, "test", "rules", tmp_path / "test.yml"]
    result = subprocess.run(command, capture_output=True, text=True, timeout=120, check=False)
    assert result.returncode == 0, result.stdout + result.stderr


def test_every_copy_of_the_chart_has_the_rules_or_says_that_it_does_not(tmp_path):
    files = sorted((ROOT / "ops/prometheus/rules").iterdir())
    groups = [group for path in files for group in yaml.safe_load(path.read_text())["groups"]]
    values, written = {"prometheusRule": {"enabled": True}}, tmp_path / "helm/relay"
    write_ops_files(tmp_path, overwrite=False)
    assert helm("package", CHART, "--destination", tmp_path).returncode == 0
    for chart in (CHART, written, next(tmp_path.glob("*.tgz"))):
        assert find(render(values, chart=chart), "PrometheusRule")["spec"] == {"groups": groups}

    shutil.rmtree(written / "rules")
    assert helm("template", written, values=values).returncode == 1
