"""A real Kubernetes API server and its etcd on loopback. There are no controllers and no nodes, so no pod runs."""

import asyncio
import ssl
import subprocess
from contextlib import ExitStack, contextmanager

import httpx
import yaml
from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from tests.support.installation import LOOPBACK, START_SECONDS, eventually, free_port
from tests.support.tools import downloaded

TOKEN = "not-a-secret"


def path_of(manifest):
    """Return the URL path of an object."""
    version, kind, metadata = manifest["apiVersion"], manifest["kind"].lower(), manifest["metadata"]
    scope = f"/namespaces/{metadata['namespace']}" if "namespace" in metadata else ""
    plural = f"{kind}es" if kind.endswith("s") else f"{kind}s"
    return f"/{'apis' if '/' in version else 'api'}/{version}{scope}/{plural}/{metadata['name']}"


class ApiServer:
    def __init__(self, client, kubeconfig):
        self.client = client
        self.kubeconfig = kubeconfig

    def apply(self, manifest, **parameters):
        """Apply an object. Return the server's error and warnings, of which an accepted object has none."""
        response = self.client.patch(
            path_of(manifest),
            params={"fieldManager": "tests", "fieldValidation": "Strict", **parameters},
            headers={"content-type": "application/apply-patch+yaml"},
            json=manifest,
        )
        return ([] if response.is_success else [response.text]) + response.headers.get_list("warning")

    def create_restricted_namespace(self, name, *service_accounts):
        labels = {f"pod-security.kubernetes.io/{mode}": "restricted" for mode in ("enforce", "warn")}
        assert self.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": labels}}) == []
        for account in ("default", *service_accounts):
            metadata = {"name": account, "namespace": name}
            assert self.apply({"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata}) == []

    def items(self, version, namespace, plural):
        return self.client.get(f"/apis/{version}/namespaces/{namespace}/{plural}").raise_for_status().json()["items"]


@contextmanager
def _running(log, *command):
    with log.open("wb") as output, subprocess.Popen(command, cwd=log.parent, stdout=output, stderr=output) as process:
        try:
            yield process
        finally:
            process.kill()


@contextmanager
def api_server(directory):
    programs = downloaded("kube-apiserver") / "bin"
    etcd, peers, url = (f"{scheme}://{LOOPBACK}:{free_port()}" for scheme in ("http", "http", "https"))
    encoding = (
        serialization.Encoding.PEM,
        serialization.PrivateFormat.TraditionalOpenSSL,
        serialization.NoEncryption(),
    )
    (directory / "signing.key").write_bytes(ec.generate_private_key(ec.SECP256R1()).private_bytes(*encoding))
    (directory / "tokens.csv").write_text(f"{TOKEN},admin,1,system:masters\n")
    etcd_options = (f"--listen-client-urls={etcd}", f"--advertise-client-urls={etcd}", f"--listen-peer-urls={peers}")
    options = (
        *(f"--etcd-servers={etcd}", "--cert-dir=.", "--token-auth-file=tokens.csv", "--endpoint-reconciler-type=none"),
        *(f"--bind-address={LOOPBACK}", f"--advertise-address={LOOPBACK}", f"--secure-port={url.rpartition(':')[2]}"),
        *("--service-cluster-ip-range=10.96.0.0/24", "--service-account-issuer=https://test.invalid"),
        *("--service-account-key-file=signing.key", "--service-account-signing-key-file=signing.key"),
    )
    # The server makes its own certificate while it starts.
    unverified = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    unverified.check_hostname, unverified.verify_mode = False, ssl.CERT_NONE
    headers = {"authorization": f"Bearer {TOKEN}"}
    log = directory / "apiserver.log"
    with ExitStack() as stack:
        stack.enter_context(_running(directory / "etcd.log", programs / "etcd", "--unsafe-no-fsync", *etcd_options))
        process = stack.enter_context(_running(log, programs / "kube-apiserver", *options))
        client = httpx.Client(base_url=url, headers=headers, verify=unverified, trust_env=False, timeout=60)
        stack.enter_context(client)

        async def is_ready():
            assert process.poll() is None, log.read_text()
            try:
                return (await asyncio.to_thread(client.get, "/readyz")).is_success
            except httpx.TransportError:
                return False

        asyncio.run(eventually(is_ready, START_SECONDS, "the API server is ready"))
        yield ApiServer(client, _write_kubeconfig(directory, url))


def _write_kubeconfig(directory, url):
    config = {
        "clusters": [{"name": "test", "cluster": {"server": url, "certificate-authority": "apiserver.crt"}}],
        "users": [{"name": "test", "user": {"token": TOKEN}}],
        "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
        "current-context": "test",
    }
    (directory / "kubeconfig").write_text(yaml.safe_dump(config))
    return directory / "kubeconfig"
