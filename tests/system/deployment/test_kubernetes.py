"""Build the Kustomize base and validate it, without a cluster."""

import subprocess
import sys

import pytest
import yaml

from relay.process.roles import Role, shutdown_timeouts
from relay.process.worker_pool import KILL_TIMEOUT_SECONDS
from relay.settings import read
from tests.docs.tree import ROOT
from tests.support.containers import dockerfile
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
