"""The command and the Python client work through an nginx that replaces error pages or removes `Relay-Version`."""

import json

import httpx
import pytest

from relay import __version__
from relay.domain.auth.credentials import Scope
from relay_client import APIError, Event, Relay
from tests.support.installation import LOOPBACK, api, free_port
from tests.support.releases import PREVIOUS, ReleasedCode
from tests.support.servers.nginx import proxy

OWN_ERROR_PAGES = """
proxy_intercept_errors on;
error_page 400 401 403 404 405 409 500 503 /error.html;
location = /error.html { default_type text/html; return 200 "<h1>Sorry</h1>"; }
"""


def nginx_before(installation, gateway, directives):
    """Return a context manager that runs nginx, and point the installation's commands at it."""
    port, directory = free_port(), installation.directory / "nginx"
    directory.mkdir()
    installation.environment |= {"RELAY_URL": f"http://{LOOPBACK}:{port}", "RELAY_API_KEY": gateway.api_key}
    return proxy(directory, port, "", f"proxy_pass {gateway.url}; {directives}")


def run(installation, command):
    result = installation.run(*command.split(), "--json")
    assert result.returncode == 0, (command, result.stderr)
    return json.loads(result.stdout)


async def test_everyday_jobs_work_behind_replaced_error_pages(installation):
    installation.create_key()
    gateway = installation.gateway()
    installation.dispatcher()
    config = {"endpoints": {"ledger": {"transport": "pull"}}}
    (installation.directory / "relay.json").write_text(json.dumps(config))

    async with nginx_before(installation, gateway, OWN_ERROR_PAGES):
        async with httpx.AsyncClient(trust_env=False, timeout=60) as visitor:
            replaced = await visitor.get(installation.environment["RELAY_URL"] + "/v1/keys")
        assert (replaced.status_code, replaced.text) == (401, "<h1>Sorry</h1>")

        run(installation, "apply relay.json")
        run(installation, "endpoints create http://127.0.0.1:1/ --name shop --type order.paid")
        run(installation, "endpoints pause shop")
        run(installation, "keys create producer --scope ingest")
        receipt_id = run(installation, "send invoice.paid")["receipt_id"]
        run(installation, f"events show {receipt_id}")
        run(installation, "recover --since 1h --yes")
        run(installation, f"events erase {receipt_id} --yes")
        run(installation, "endpoints delete shop --yes")
        run(installation, "keys delete producer --yes")

    with api(gateway) as client:
        assert [each["name"] for each in client.get("/v1/endpoints").json()["data"]] == ["ledger"]
        assert client.get(f"/v1/receipts/{receipt_id}/payload").status_code == 410


def test_a_key_of_every_scope_reads_the_version(installation):
    installation.create_key()
    with api(installation.gateway()) as client:
        client.patch("/v1/tenants/acct_default", json={"kind": "organization"}).raise_for_status()
        endpoint = client.post("/v1/endpoints", json={"transport": "pull"}).json()["id"]
        for scope in Scope:
            fields = {"name": scope, "scopes": [scope]} | ({"endpoint": endpoint} if scope is Scope.CONSUME else {})
            secret = client.post("/v1/keys", json=fields).raise_for_status().json()["secret"]
            response = client.get("/v1/version", headers={"authorization": f"Bearer {secret}"})
            assert response.json() == {"version": __version__}, scope
            assert (response.status_code, response.headers["relay-version"]) == (200, __version__), scope


async def test_a_receipt_proves_a_publish_without_the_header(installation):
    key = installation.create_key()
    (installation.directory / "events.json").write_text('[{"type": "a", "payload": 1}]')

    async with nginx_before(installation, installation.gateway(), "proxy_hide_header Relay-Version;"):
        run(installation, "send a")
        run(installation, "send --batch events.json")
        refused = installation.run("keys", "create", "producer", "--scope", "ingest")
        with Relay(installation.environment["RELAY_URL"], key) as relay:
            relay.send("a", {})
            accepted, rejected = relay.send_batch([Event("a", {}), Event("not a type", {})], return_errors=True)
            with pytest.raises(APIError, match="Relay-Version"):
                relay.receipts.get(accepted.receipt_id)

    assert rejected.code == "malformed"
    assert (refused.returncode, "Relay-Version" in refused.stderr) == (1, True)
    assert await installation.value("select count(*) from journal") == 4


async def test_the_previous_release_is_named_as_too_old_behind_replaced_error_pages(installation, tmp_path_factory):
    installation.create_key()
    with ReleasedCode(PREVIOUS, tmp_path_factory.mktemp("released")).running_in(installation):
        gateway = installation.gateway()

    async with nginx_before(installation, gateway, OWN_ERROR_PAGES):
        refused = installation.run("keys", "create", "producer", "--scope", "ingest")

    assert (refused.returncode, f"runs {PREVIOUS.version}" in refused.stderr) == (1, True), refused.stderr
