"""Build the Kustomize base, validate it without a cluster, and compare it with the Helm chart."""

import subprocess
import sys

import pytest
import yaml

from relay.process.roles import Role, shutdown_timeouts
from relay.process.worker_pool import KILL_TIMEOUT_SECONDS
from relay.settings import read
from tests.docs.tree import ROOT
from tests.support.containers import dockerfile
from tests.support.helm import find, literal_variables, pod_of, render
from tests.support.tools import downloaded, unpacked_program

pytestmark = pytest.mark.slow

VALIDATE = """
import sys, yaml, kubernetes_validate
for document in yaml.safe_load_all(sys.stdin):
    kubernetes_validate.validate(document, "1.35", strict=True)
"""


@pytest.fixture(scope="module")
def manifests():
    kubectl = unpacked_program("usr/bin/kubectl", "kubernetes")
    command = [kubectl.path, "kustomize", ROOT / "ops" / "kubernetes"]
    return subprocess.check_output(command, env=kubectl.environment, text=True, timeout=120)


def validate(text):
    environment = {"PYTHONPATH": str(downloaded("kubernetes") / "python")}
    command = [sys.executable, "-c", VALIDATE]
    return subprocess.run(
        command, input=text, env=environment, capture_output=True, text=True, timeout=300, check=False
    )


def test_manifests_match_the_kubernetes_schemas(manifests):
    result = validate(manifests)
    assert result.returncode == 0, result.stderr
    assert "livenesProbe" in validate(manifests.replace("livenessProbe", "livenesProbe")).stderr


@pytest.mark.parametrize("role", [Role.GATEWAY, Role.DISPATCHER])
def test_pod_fits_its_image_and_settings(manifests, role):
    resources = {(each["kind"], each["metadata"]["name"]): each for each in yaml.safe_load_all(manifests)}
    template = resources["Deployment", f"relay-{role}"]["spec"]["template"]
    (container,) = template["spec"]["containers"]
    variables = resources["ConfigMap", container["envFrom"][0]["configMapRef"]["name"]]["data"]
    variables = {**dockerfile()[role].environment, **variables}
    settings = read({name: text for name, text in variables.items() if not name.endswith("_FILE")})
    bind = settings.bind if role is Role.GATEWAY else settings.metrics_bind
    assert [port["containerPort"] for port in container["ports"]] == [bind.port]
    assert resources["Service", f"relay-{role}"]["spec"]["selector"] == template["metadata"]["labels"]
    stop_seconds = shutdown_timeouts(role, settings).stop + KILL_TIMEOUT_SECONDS
    assert template["spec"]["terminationGracePeriodSeconds"] > stop_seconds


def comparable(value):
    """Remove what only Helm adds, and the images' names."""
    helm_only = {"app.kubernetes.io/instance", "app.kubernetes.io/managed-by", "helm.sh/chart", "namespace"}
    if isinstance(value, dict):
        ignored = helm_only | {"image", "imagePullPolicy"}
        return {key: comparable(each) for key, each in value.items() if key not in ignored}
    return [comparable(each) for each in value] if isinstance(value, list) else value


@pytest.mark.parametrize("role", ["gateway", "dispatcher"])
def test_base_matches_the_charts_defaults(manifests, role):
    """They differ only in where the settings are kept and where the migration runs.

    The base cannot adapt to the cluster, so it has only the fields that the oldest supported Kubernetes knows.
    """
    base, chart = comparable(list(yaml.safe_load_all(manifests))), comparable(render({}, kubernetes="1.21.0"))
    base_pod, chart_pod = (pod_of(find(each, "Deployment", role)) for each in (base, chart))
    (migration,), (job,) = base_pod.pop("initContainers"), pod_of(find(chart, "Job"))["containers"]
    assert (migration["args"], migration["env"]) == (job["args"], [each for each in job["env"] if "valueFrom" in each])

    bind = "RELAY_BIND" if role == "gateway" else "RELAY_METRICS_BIND"
    variables = literal_variables(chart_pod["containers"][0])
    assert variables[bind] == dockerfile()[role].environment[bind]
    assert {name: text for name, text in variables.items() if "_BIND" not in name} == find(base, "ConfigMap")["data"]
    del base_pod["containers"][0]["envFrom"], chart_pod["containers"][0]["env"]
    assert find(chart, "Service", role)["spec"].pop("type") == "ClusterIP"

    for kind in ("Deployment", "Service", "PodDisruptionBudget"):
        assert find(base, kind, role) == find(chart, kind, role)


@pytest.mark.parametrize("role", ["gateway", "dispatcher"])
def test_base_keeps_its_released_selector(manifests, role):
    """Kubernetes rejects a change to an existing Deployment's selector."""
    selector = find(yaml.safe_load_all(manifests), "Deployment", role)["spec"]["selector"]
    assert selector == {"matchLabels": {"app.kubernetes.io/name": "relay", "app.kubernetes.io/component": role}}


def test_gateways_stay_in_the_service_without_the_database(manifests):
    gateway = find(list(yaml.safe_load_all(manifests)), "Deployment", "gateway")
    assert pod_of(gateway)["containers"][0]["readinessProbe"]["httpGet"]["path"] == "/healthz"
