"""Install the previous release's chart on a real node. Then upgrade it, and maintain its database, under traffic."""

import secrets
import ssl
from pathlib import Path

import httpx
import pytest
import yaml

from relay import __version__
from relay.store.encryption.vault import new_key
from tests.support.certificates import issue
from tests.support.doc_blocks import block
from tests.support.helm import CHART, COMPONENT
from tests.support.releases import PREVIOUS
from tests.support.servers.github import REPO, TOKEN, GitHubStub
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.support.vendor_requests import source_fields
from tests.system.containers.clones import Clone
from tests.system.containers.engine import HERE, USES_OWN_ENGINE, wait_until
from tests.system.containers.kubernetes.node import NODE_ADDRESS, PAUSE_IMAGE, running_node
from tests.system.containers.kubernetes.traffic import Traffic

pytestmark = [
    pytest.mark.slow,
    pytest.mark.timeout(3600),
    pytest.mark.skipif(USES_OWN_ENGINE, reason="the node's images need the private engine"),
    # kubelet needs controllers. On version 2, a child of the caller's cgroup gets none.
    pytest.mark.skipif(not Path("/sys/fs/cgroup/memory/tasks").exists(), reason="missing tool: cgroup v1, for a node"),
]

GUIDE = "docs/operations/kubernetes.md"
IMAGE = "example.test/relay"
POSTGRES_IMAGE = "example.test/postgres:1"
POSTGRES = ("--namespace=database", "statefulset/postgres")
API_KEY = f"rlk_{secrets.token_hex(32)}"


@pytest.fixture
def clone(tmp_path_factory):
    return Clone(tmp_path_factory.mktemp("clone"))


@pytest.fixture
def node(engine, clone, tmp_path):
    for tag, commit in (("current", clone.current), ("previous", PREVIOUS.commit)):
        clone.check_out(commit)
        engine.docker("build", f"--tag={IMAGE}:{tag}", clone.directory)
    for target, image in (("postgres", POSTGRES_IMAGE), ("pause", PAUSE_IMAGE)):
        engine.docker("build", f"--file={HERE}/stand_ins.Dockerfile", f"--target={target}", f"--tag={image}", HERE)
    with running_node(engine, [f"{IMAGE}:current", f"{IMAGE}:previous", POSTGRES_IMAGE], tmp_path) as running:
        yield running


@pytest.fixture
def receiver(node):
    with ScriptedServer(responding(OK), host=NODE_ADDRESS) as server:
        yield server


@pytest.fixture
def github(node, tmp_path_factory):
    issued = issue(tmp_path_factory.mktemp("github"), NODE_ADDRESS)
    tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(issued.certificate, issued.key)
    node.set_secret("github-ca", {"ca.pem": issued.ca_file.read_text()})
    with GitHubStub(host=NODE_ADDRESS, tls=tls) as stub:
        yield stub


def database_url(password):
    return f"postgresql://relay:{password}@postgres.database/relay"


def sql(node, statement):
    return node.kubectl("exec", *POSTGRES, "--", "psql", "relay", "--tuples-only", "--command", statement)


def restart_counts(node):
    """Return the number of restarts of each gateway and dispatcher, by the name of its pod."""
    pods = node.get("pods", f"--selector={COMPONENT} in (gateway, dispatcher)")["items"]
    return {pod["metadata"]["name"]: pod["status"]["containerStatuses"][0]["restartCount"] for pod in pods}


def install_database(node):
    node.kubectl("apply", "--filename", Path(__file__).with_name("postgres.yaml"))
    node.add_to_dns("postgres", "database")
    node.kubectl("rollout", "status", "--timeout=5m", *POSTGRES)


def install_previous_release(node, clone, receiver):
    node.kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
    secret = {"database-url": database_url("first"), "secret-keys": new_key().expose(), "initial-api-key": API_KEY}
    node.set_secret("relay", secret)
    small = {"resources": {"requests": {"cpu": "100m"}}}  # Two cores then fit the old and the new pods.
    values = {
        "image": {"repository": IMAGE, "tag": "previous"},
        "settings": {"RELAY_EGRESS_ALLOW_HOSTS": f"{receiver.host}:{receiver.port}"},
        "gateway": small,
        "dispatcher": small,
        "extraEnv": [{"name": "SSL_CERT_FILE", "value": "/etc/github/ca.pem"}],
        "extraVolumes": [{"name": "github", "secret": {"secretName": "github-ca"}}],
        "extraVolumeMounts": [{"name": "github", "mountPath": "/etc/github"}],
    }
    clone.check_out(PREVIOUS.commit)
    node.helm("install", "relay", clone.directory / "ops/helm/relay", "--wait", values=values)


def is_ready(api):
    try:
        return api.get("/readyz").is_success
    except httpx.TransportError:
        return False


def upgrade_to_the_guides_values(node):
    values = yaml.safe_load(block(GUIDE, "image:").text)
    values["image"] = {"tag": "current"}
    del values["serviceMonitor"], values["prometheusRule"]  # The cluster has no Prometheus Operator.
    node.set_secret("postgres-app", {"uri": database_url("first")})
    old_pods = [f"pod/{name}" for name in restart_counts(node)]
    # Like the guide's `--values`, this takes the new chart's defaults.
    node.helm("upgrade", "relay", CHART, "--reset-then-reuse-values", "--wait", values=values)
    node.kubectl("wait", "--for=delete", "--timeout=5m", *old_pods)
    assert __version__ in node.kubectl("exec", "deployment/relay-gateway", "--", "relay", "--version")


def rotate_password(node):
    url = database_url("second")

    def has_new_url(pod):
        return node.kubectl("exec", pod, "--", "cat", "/etc/relay-database/url") == url

    sql(node, "alter role relay password 'second'")
    node.set_secret("postgres-app", {"uri": url})
    wait_until("kubelet has updated the files", lambda: all(map(has_new_url, restart_counts(node))))


def restart_database(node, api, traffic):
    """Keep the database away for so long that a probe of the database would take the gateways out of the Service."""
    node.kubectl("scale", "--replicas=0", *POSTGRES)
    wait_until("the database check fails", lambda: api.get("/readyz?for=intake").status_code == 503)
    traffic.wait_for_more_requests(80)  # They take at least 20 seconds, which is four probes.
    assert node.get("deployment", "relay-gateway")["status"].get("readyReplicas") == 2
    node.kubectl("scale", "--replicas=1", *POSTGRES)
    wait_until("Relay is ready again", lambda: is_ready(api))


def run_the_guides_catch_up(node, api, github):
    key = api.post("/v1/keys", json={"name": "catch-up", "scopes": ["read"]}).raise_for_status().json()
    node.set_secret("catch-up", {"api-key": key["secret"], "github-token": TOKEN})
    values = yaml.safe_load(block(GUIDE, "cronJobs:").text)
    values["cronJobs"]["catch-up"]["args"] += ["--api-url", github.api_url]
    node.helm("upgrade", "relay", CHART, "--reuse-values", "--wait", values=values)
    node.kubectl("create", "job", "now", "--from=cronjob/relay-catch-up")
    wait_until("the Job has ended", lambda: node.get("job", "now")["status"].get("conditions"))
    assert node.get("job", "now")["status"].get("succeeded") == 1, node.kubectl("logs", "job/now")


def run_the_guides_top(node):
    options = []
    for component, port in (("gateway", 8080), ("dispatcher", 9091)):
        for pod in node.get("pods", f"--selector={COMPONENT}={component}")["items"]:
            options += ["--metrics", f"http://{pod['status']['podIP']}:{port}"]
    node.kubectl("exec", "deployment/relay-gateway", "--", "env", f"RELAY_API_KEY={API_KEY}", "relay", "top", *options)


def test_upgrade_password_rotation_and_database_restart_lose_no_webhook(node, clone, receiver, github):
    install_database(node)
    install_previous_release(node, clone, receiver)
    url = f"http://{node.add_to_dns('relay-gateway')}:8080"
    headers = {"authorization": f"Bearer {API_KEY}", "connection": "close"}
    with httpx.Client(base_url=url, headers=headers, timeout=120, trust_env=False) as api:
        wait_until("the Service has a gateway", lambda: is_ready(api))
        api.post("/v1/endpoints", json={"url": receiver.url(), "event_types": ["order.paid"]}).raise_for_status()
        source = {"name": "code", "forward_to": receiver.url("/github"), **source_fields("github")}
        github.hooks[REPO] = api.post("/v1/sources", json=source).raise_for_status().json()["ingest_url"]
        traffic = Traffic(github, api, receiver)

        with traffic.sending():
            upgrade_to_the_guides_values(node)
        assert set(traffic.published.values()) == {202}
        pods = restart_counts(node)

        with traffic.sending():
            rotate_password(node)
            restart_database(node, api, traffic)
        assert set(traffic.published.values()) == {202, 503}

        missed = github.record(503)
        run_the_guides_catch_up(node, api, github)
        traffic.wait_until_arrived([missed])

    assert restart_counts(node) == dict.fromkeys(pods, 0)
    run_the_guides_top(node)
    node.kubectl("exec", "deployment/relay-dispatcher", "--", "relay", "admin", "verify")
