"""Outside development mode, a new database needs a key. An upgrade and a rollback keep every caller's access."""

import json
import stat

import pytest

from tests.support.installation import Installation, api
from tests.support.releases import PREVIOUS, RELEASES, ReleasedCode
from tests.support.servers.scripted_server import OK, ScriptedServer, responding

DEVELOPMENT = "RELAY_ALLOW_PRIVATE_ENDPOINTS"


def bearer(secret):
    return {"authorization": f"Bearer {secret}"}


@pytest.fixture
async def empty(installation):
    """An installation with default settings, whose database has no tables."""
    del installation.environment[DEVELOPMENT]
    await installation.fetch("drop schema public cascade")
    await installation.fetch("create schema public")
    return installation


@pytest.fixture(scope="module")
def old(tmp_path_factory):
    """The last release whose new databases needed no key, and whose customers' keys were unrestricted by default."""
    release = next(each for each in RELEASES if each.version == "0.11.0")
    return ReleasedCode(release, tmp_path_factory.mktemp("release"))


def test_migrated_database_needs_a_key(empty):
    assert "relay keys create --local" in empty.run("migrate", "--text").stderr
    with api(empty.gateway()) as client:
        for path in ("/v1/tenants", "/api/v1/app", "/console/"):
            response = client.get(path)
            assert (response.status_code, "relay keys create --local" in response.text) == (401, True), path
        assert client.post("/v1/keys", json={"name": "mine", "scopes": ["operator"]}).status_code == 401
        assert [client.get(path).status_code for path in ("/healthz", "/metrics")] == [200, 200]
        assert client.get("/metrics", headers={"x-forwarded-for": "192.0.2.1"}).status_code == 404
        assert client.get("/v1/tenants", headers=bearer(empty.create_key())).status_code == 200


def test_commands_send_the_generated_key_only_to_its_running_server(empty: Installation):
    service = empty.up("--single-process")
    url, key_file = service.url, empty.directory / "data" / "api-key"
    assert (service.started["api_key_file"], stat.S_IMODE(key_file.stat().st_mode)) == (str(key_file), 0o600)
    with api(service) as client:
        assert client.get("/v1/keys").status_code == 401

    def list_keys(at):
        empty.environment["RELAY_URL"] = at
        return empty.run("keys", "list", "--json")

    def keys_sent_to(server):
        list_keys(server.url(""))
        assert server.requests
        return [value for request in server.requests for value in request.values("authorization")]

    for own_url in (url, url.replace("127.0.0.1", "localhost")):
        assert [key["name"] for key in json.loads(list_keys(own_url).stdout)] == ["initial"]
    with ScriptedServer(responding(OK)) as other:
        assert keys_sent_to(other) == []
        # A killed server leaves its file behind, and another one can take its port.
        key_file.with_name(f"gateway-{other.port}.lock").write_text(f"{other.url('')}\napi-key\n")
        assert keys_sent_to(other) == []


@pytest.mark.requires_tool("git")
def test_upgraded_database_stays_open_until_its_first_key(empty, old):
    with old.running_in(empty):
        empty.run("migrate").check_returncode()
    service = empty.up("--single-process")
    assert service.started["api_key_file"] is None
    with api(service) as client:
        assert client.post("/v1/events", json={"type": "order.paid"}).status_code == 202
        client.post("/v1/keys", json={"name": "first", "scopes": ["admin"]}).raise_for_status()
        assert client.post("/v1/events", json={"type": "order.paid"}).status_code == 401


@pytest.mark.requires_tool("git")
def test_customers_keys_work_the_same_after_an_upgrade_and_a_rollback(empty, old, tmp_path):
    keys = {}

    def statuses(gateway):
        """Return what each key gets for an ordinary endpoint, and for one beyond the portal's caps."""
        with api(gateway) as client:
            found = {
                name: [
                    client.post(
                        "/v1/endpoints", json={"url": "https://example.com/", **fields}, headers=key
                    ).status_code
                    for fields in ({}, {"rate_per_second": 100_000})
                ]
                for name, key in keys.items()
            }
        assert gateway.stop() == 0
        return found

    with old.running_in(empty):
        empty.run("migrate").check_returncode()
        empty.create_key()
        gateway = empty.gateway()
    with api(gateway) as client:
        for name, settings in (("acct_default_keys", {}), ("acct_restricted", {"restrict_customer_keys": True})):
            client.post("/v1/tenants", json={"id": name, "name": name, "kind": "organization", **settings})
            customer = client.put("/v1/tenants/ada", json={}, headers={"relay-tenant": name}).json()["id"]
            key = client.post("/v1/keys", json={"name": "own", "scopes": ["admin"], "tenant": customer})
            keys[name] = bearer(key.raise_for_status().json()["secret"])
        organization = {"relay-tenant": "acct_default_keys"}
        exports = [client.get(f"/v1/config?brief={brief}", headers=organization).json() for brief in ("true", "false")]
    expected = {"acct_default_keys": [201, 201], "acct_restricted": [201, 422]}
    assert statuses(gateway) == expected

    empty.run("migrate").check_returncode()
    gateway = empty.gateway()
    with api(gateway) as client:
        for exported in exports:
            file = {"config": exported, "reset_omitted": True}
            client.post("/v1/config/apply", json=file, headers=organization).raise_for_status()
    assert statuses(gateway) == expected

    with ReleasedCode(PREVIOUS, tmp_path / "previous").running_in(empty):
        gateway = empty.gateway()
    assert statuses(gateway) == expected
