"""The manual's directives for client certificates, added to the shipped Caddyfile, on a real Caddy."""

import ssl
from base64 import b64encode

import httpx
import pytest

from relay.portability.tls import client_context
from tests.docs.tree import ROOT
from tests.support.certificates import ClientCA
from tests.support.doc_blocks import block
from tests.support.installation import LOOPBACK, START_SECONDS, Installation, eventually, free_port
from tests.support.servers import caddy

PAGE = "docs/tutorials/between-services.md"
FIRST, SECOND = "localhost", "producers.localhost"
SUBJECT = "billing.example.com"
OUTSIDER = "127.0.0.2"

ACCEPTED, MISSING = (202, None), (401, "credential_missing")


@pytest.fixture
def installation(tmp_path, database_dsn):
    created = Installation(tmp_path, database_dsn)
    yield created
    created.close()


def write_caddyfile(directory, port, upstream, clients):
    text = (ROOT / "ops/caddy/Caddyfile").read_text() + "\n" + block(PAGE, "producers.example.com {").text + "\n"
    for old, new in {
        "hooks.example.com {": f"{FIRST}:{port} {{\n" + block(PAGE, "request_header -Client-Cert").text,
        "producers.example.com": f"{SECOND}:{port}",
        "/etc/caddy/clients-ca.pem": str(clients.path),
        "203.0.113.0/24": LOOPBACK,
        "198.51.100.0/24": LOOPBACK,
        ":8079": f":{free_port()}",
        ":8080": f":{httpx.URL(upstream).port}",
        "/run/relay": str(directory),
    }.items():
        assert old in text
        text = text.replace(old, new)
    (directory / "Caddyfile").write_text(text)


async def test_only_a_verified_certificate_on_the_second_hostname_identifies_a_source(installation, tmp_path):
    key = {"authorization": f"Bearer {installation.create_key()}"}
    gateway = installation.gateway(trusted_proxies=block(PAGE, "RELAY_TRUSTED_PROXIES=127.").text.partition("=")[2])
    source = {"name": "billing", "auth": ["mtls"], "certificate_subject": SUBJECT}
    async with httpx.AsyncClient(trust_env=False) as direct:
        (await direct.post(f"{gateway.url}/v1/sources", json=source, headers=key)).raise_for_status()
    clients, port = ClientCA(tmp_path), free_port()
    billing, stranger = clients.issue(SUBJECT), clients.issue("stranger.example.com")
    vendors = ClientCA(tmp_path, "vendor").issue(SUBJECT)
    forged = {"client-cert": f":{b64encode(billing.der).decode()}:"}
    write_caddyfile(tmp_path, port, gateway.url, clients)

    async def publish(hostname, certificate=None, headers=None, address=LOOPBACK):
        root = tmp_path / caddy.ROOT_CERTIFICATE
        tls = certificate.context(root) if certificate else client_context(cafile=root)
        transport = httpx.AsyncHTTPTransport(verify=tls, local_address=address)
        async with httpx.AsyncClient(transport=transport, timeout=START_SECONDS) as client:
            response = await client.post(
                f"https://{LOOPBACK}:{port}/v1/events",
                json={"type": "invoice.paid"},
                headers={"host": f"{hostname}:{port}", **(headers or {})},
                extensions={"sni_hostname": hostname},
            )
        is_problem = response.headers.get("content-type") == "application/problem+json"
        return response.status_code, response.json()["code"] if is_problem else None

    async def serves_second_hostname():
        try:
            return await publish(SECOND)
        except httpx.ConnectError:
            return False

    async with caddy.running_caddy(tmp_path, f"https://{FIRST}:{port}"):
        await eventually(serves_second_hostname, START_SECONDS, "Caddy has the second hostname's certificate")
        for hostname in (FIRST, SECOND):
            assert await publish(hostname, headers=key) == ACCEPTED
            assert await publish(hostname) == MISSING
            assert await publish(hostname, headers=forged) == MISSING
            assert await publish(hostname, billing, key, OUTSIDER) == (403, None)

        assert await publish(FIRST, billing) == MISSING
        assert await publish(FIRST, vendors, key) == ACCEPTED
        assert await publish(FIRST, vendors, {"host": f"{SECOND}:{port}"}) == (421, None)

        assert await publish(SECOND, billing) == ACCEPTED
        assert await publish(SECOND, stranger, forged) == (401, "credential_invalid")
        with pytest.raises((httpx.TransportError, ssl.SSLError)):
            await publish(SECOND, vendors)

    assert await installation.value("select count(*) from journal where source = 'billing'") == 1
