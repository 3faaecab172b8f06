"""RELAY_EGRESS_ALLOW_HOSTS in a running Relay. Every URL here is a server on loopback that the test started."""

from urllib.parse import urlsplit

import pytest

from tests.support.installation import add_endpoint, api, eventually, post
from tests.support.servers.scripted_server import OK, ScriptedServer, responding
from tests.support.vendor_requests import signed_request
from tests.system.security.strict import DEADLINE

SETTING = "RELAY_EGRESS_ALLOW_HOSTS"


@pytest.fixture
def handler(installation):
    installation.environment["RELAY_ALLOW_PRIVATE_ENDPOINTS"] = "false"
    installation.create_key()
    with ScriptedServer(responding(OK)) as server:
        yield server


def restart(service, **settings):
    assert service.stop() == 0
    service.configure(**settings)
    service.start()
    return service.started


def create(client, path, **fields):
    response = client.post(path, json=fields)
    assert response.is_success, response.text
    return response.json()


async def wait_for_deliveries(installation, count, condition):
    query = f"select count(*) = $1 from deliveries where {condition}"  # noqa: S608 - the tests write the conditions
    await eventually(lambda: installation.value(query, count), DEADLINE, condition)


async def test_events_outlast_a_start_without_the_setting(installation, handler):
    entry = f"127.0.0.1:{handler.port}"
    relay = installation.up(egress_allow_hosts=entry)
    with api(relay) as client:
        source = create(client, "/v1/sources", name="code", provider="github", secret="secret")
        # Only the restart can end this delay in time.
        options = {"source": "code", "retry": {"base_seconds": 3600, "max_seconds": 3600}}
        create(client, "/v1/endpoints", url=handler.url("/plain"), **options)
        create(client, "/v1/endpoints", url=handler.url("/ordered"), ordering="endpoint", **options)

    (warning,) = restart(relay, egress_allow_hosts="")["warnings"]
    assert f"{SETTING}={entry}" in warning
    url = relay.url + urlsplit(source["ingest_url"]).path
    with api(relay) as client:
        for number in range(12):
            request = signed_request("github", url, secret="secret", event_id=str(number))
            assert client.post(url, content=request.body, headers=request.headers).status_code == 200
    await wait_for_deliveries(installation, 13, f"status = 'pending' and last_error like '%{entry}%{SETTING}%'")
    assert handler.connections == 0

    assert restart(relay, egress_allow_hosts=entry)["warnings"] == []
    await installation.wait_until_delivered(12, DEADLINE)
    assert len(handler.requests) == 24
    ordered = [each.values("relay-event-id") for each in handler.requests if "/ordered" in each.line]
    assert ordered == [[str(number)] for number in range(12)]
    assert "handlers_blocked" in relay.log.read_text()


async def test_dispatcher_allows_only_the_teams_listed_url(installation, handler):
    gateway = installation.gateway(allow_private_endpoints="true")
    installation.dispatcher(egress_allow_hosts=f"localhost:{handler.port}")
    url = handler.url(host="localhost")
    with ScriptedServer(responding(OK)) as other, api(gateway) as client:
        for each in (url, handler.url(), other.url(host="localhost")):
            add_endpoint(gateway, each)
        add_endpoint(gateway, url, name="chosen-in-portal")
        await installation.fetch("update endpoints set public_only = true where name = 'chosen-in-portal'")
        post(gateway, b"{}", relay_event_type="a")
        await wait_for_deliveries(installation, 1, "status = 'delivered'")

        create(client, "/v1/tenants", id="acct_org", name="org", kind="organization")
        client.headers["Relay-Tenant"] = "acct_org"
        client.headers["Relay-Tenant"] = create(client, "/v1/tenants", name="ada", uid="ada")["id"]
        create(client, "/v1/endpoints", url=url)
        create(client, "/v1/endpoints", url=url, oauth2={"token_url": url, "client_id": "a", "client_secret": "secret"})
        create(client, "/v1/events", type="a")
        await wait_for_deliveries(installation, 5, "dead_reason = 'refused'")
        await wait_for_deliveries(installation, 2, f"last_error like '%{SETTING}%'")
    assert (len(handler.requests), other.connections) == (1, 0)


def test_apply_and_the_svix_api_use_the_entry_only_for_the_organization(installation, handler):
    gateway, endpoint = installation.gateway(egress_allow_hosts=f"127.0.0.1:{handler.port}"), {"url": handler.url()}
    with api(gateway) as client:
        create(client, "/v1/tenants", id="acct_org", name="org", kind="organization")
        client.headers["Relay-Tenant"] = "acct_org"
        key = create(client, "/v1/keys", name="admin", scopes=["admin"])["secret"]
        client.headers = {"Authorization": f"Bearer {key}"}
        create(client, "/v1/tenants", name="ada", uid="ada")
        create(client, "/v1/config/apply", config={"endpoints": {"web": endpoint}})
        for response in (
            client.post("/api/v1/app/ada/endpoint", json=endpoint),
            client.post("/api/v1/import/check/endpoints", json=endpoint),
        ):
            assert (response.status_code, "https://" in response.text) == (422, True), response.text
            assert "RELAY_REQUIRE_HTTPS" not in response.text
            assert SETTING not in response.text
