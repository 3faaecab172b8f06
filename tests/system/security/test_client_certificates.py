"""Follow the deployment page's client certificate setup with OpenSSL, curl and a two-worker gateway.

tests/web/server/test_client_certificates.py covers the handshake and name matching in detail.
"""

import asyncio
import json
import re
import shlex
import subprocess
from pathlib import Path
from typing import Any

import httpx
import pytest

from relay.portability.tls import client_context
from tests.docs.tree import ROOT
from tests.support.certificates import ClientCA, issue
from tests.support.installation import Installation, eventually, free_port

PAGE = ROOT / "docs/operations/security.md"
MARK = "<!-- run by tests/system/security/test_client_certificates.py -->"
DEADLINE = 60.0
CONNECTIONS = 12
"""Enough connections that both workers get some."""


def blocks() -> list[str]:
    """Return the page's shell blocks that this module runs."""
    pattern = re.escape(MARK) + r"\n(?:<!-- [^\n]*\n)?```sh\n(.*?)```"
    return [found[1] for found in re.finditer(pattern, PAGE.read_text(), re.DOTALL)]


def run(command: str, directory: Path) -> str:
    """Run commands in a shell, and return their stdout."""
    result = subprocess.run(
        ["sh", "-ec", command], cwd=directory, capture_output=True, text=True, timeout=60, check=False
    )
    assert result.returncode == 0, result.stderr
    return result.stdout


def curl_command(block: str, url: str) -> str:
    """Return the block's curl command, pointed at the test's gateway."""
    call = block[block.index("curl ") :].replace("https://relay.example.com:8443", url)
    return f"{call.rstrip()} --silent"


@pytest.mark.slow
@pytest.mark.requires_tool("openssl", "curl")
def test_documented_mtls_setup_works_and_revocation_is_immediate(
    installation: Installation,
) -> None:
    """Removing the certificate from its source takes effect on open connections in every worker."""
    directory = installation.directory
    create_ca, create_server_cert, usage = blocks()
    run(create_ca, directory)
    run(create_server_cert, directory)
    ca_file = directory / "relay.pem"
    key = json.loads(installation.run("keys", "create", "admin", "--local", "--json").stdout)["secret"]
    gateway = installation.gateway(
        tls_cert=str(ca_file),
        tls_key=str(directory / "relay.key"),
        tls_client_ca=str(directory / "clients-ca.pem"),
        workers="2",
        log_level="debug",
    )
    anonymous_tls = client_context(cafile=str(ca_file))
    client_tls = client_context(cafile=str(ca_file))
    client_tls.load_cert_chain(directory / "billing.pem", directory / "billing.key")
    with httpx.Client(
        base_url=gateway.url,
        verify=anonymous_tls,
        trust_env=False,
        timeout=DEADLINE,
        headers={"authorization": f"Bearer {key}"},
    ) as admin:

        def change(method: str, path: str, body: object = None) -> Any:
            reply = admin.request(method, path, json=body)
            assert reply.is_success, reply.text
            return reply.json() if reply.content else None

        args = shlex.split(usage.partition("\n")[0])
        assert args[:3] == ["relay", "sources", "create"]
        source = change("POST", "/v1/sources", {"name": args[3], "auth": [args[5]], "certificate_subject": args[7]})
        accepted = json.loads(run(curl_command(usage, gateway.url), directory))
        assert accepted["receipt_id"].startswith("rcp_")
        clients = [
            httpx.Client(base_url=gateway.url, verify=client_tls, trust_env=False, timeout=DEADLINE)
            for _ in range(CONNECTIONS)
        ]
        try:
            assert {each.get("/v1/receipts").status_code for each in clients} == {403}
            change("PATCH", f"/v1/sources/{source['id']}", {"auth": ["bearer"]})
            assert {each.get("/v1/receipts").status_code for each in clients} == {401}
            assert {each.post("/v1/events", json={"type": "a"}).status_code for each in clients} == {401}
        finally:
            for each in clients:
                each.close()
        assert change("POST", "/v1/events", {"type": "a"})["receipt_id"]
    untrusted = ClientCA(directory, "strangers").issue("billing.example.com")
    with pytest.raises(httpx.TransportError):
        httpx.get(f"{gateway.url}/healthz", verify=untrusted.context(ca_file), trust_env=False, timeout=DEADLINE)

    async def is_logged() -> bool:
        return "certificate verify failed" in gateway.log.read_text()

    asyncio.run(eventually(is_logged, DEADLINE, "the verification failure is logged"))


@pytest.mark.parametrize("command", ["gateway", pytest.param("up", marks=pytest.mark.slow)])
def test_empty_client_ca_file_fails_startup_with_one_line(installation: Installation, command: str) -> None:
    server = issue(installation.directory, "127.0.0.1")
    empty = installation.directory / "clients-ca.pem"
    empty.write_text("")
    installation.environment |= {
        "RELAY_TLS_CERT": str(server.certificate),
        "RELAY_TLS_KEY": str(server.key),
        "RELAY_TLS_CLIENT_CA": str(empty),
        "RELAY_BIND": f"127.0.0.1:{free_port()}",
        "RELAY_METRICS_BIND": f"127.0.0.1:{free_port()}",
    }
    result = installation.run(command)
    assert result.returncode == 1
    (line,) = result.stderr.splitlines()
    assert "RELAY_TLS_CLIENT_CA" in line
