"""What all operations share: errors, CORS, trailing slashes, idempotency keys and health checks."""

from base64 import urlsafe_b64decode
from concurrent.futures import ThreadPoolExecutor

import pytest

from tests.extras.svix.api.harness import error_of

KEY = {"idempotency-key": "k"}


def test_routing_errors(api, app):
    for path in ("", "/nothing", "/app/ada/nothing", "/app/missing", "/app/a%00b", "/app/%ff", "/app/" + "x" * 999):
        assert error_of(api.get(path)) == (404, "not_found"), path
    response = api.delete("/app")
    assert (*error_of(response), response.headers["allow"]) == (405, "method_not_allowed", "GET, POST")
    assert api.get("/app/ada/").json() == api.get("/app/ada").json()


def test_unusable_bodies(api):
    for body in (b"", b"{", b"null", b"[]", b"name=a", b'{"name":"\\ud800"}', b'{"name":"\xff"}', b"[" * 9_999):
        assert error_of(api.post("/app", content=body)) == (422, "body"), body
    assert error_of(api.post("/app", content=b'{"name":"a","throttleRate":1e999}')) == (422, "body")
    assert error_of(api.post("/app", content=b" " * 3_000_000)) == (413, "payload_too_large")
    # Svix does not check the content type.
    assert api.post("/app", content=b'{"name":"a"}', headers={"content-type": "text/plain"}).status_code == 201


def test_hosted_only_operations_are_not_supported(sdk, svix, app):
    calls = [
        lambda: svix.integration.list(app),
        svix.ingest.source.list,
        lambda: svix.message.expunge_all_contents(app),
        svix.environment.export,
    ]
    for call in calls:
        with pytest.raises(sdk.exceptions.HttpError) as rejection:
            call()
        assert (rejection.value.status_code, rejection.value.code) == (501, "not_implemented")


def test_any_origin_may_call(server):
    anonymous, origin = server.client(None), {"origin": "https://app.example.com"}
    asked = {"access-control-request-method": "PATCH", "access-control-request-headers": "authorization,svix-req-id"}
    preflight = anonymous.options("/app/ada", headers=origin | asked).raise_for_status()
    assert preflight.headers["access-control-allow-headers"] == "authorization,svix-req-id"
    assert preflight.headers["access-control-allow-methods"] == "*"
    for response in (preflight, anonymous.get("/app", headers=origin)):
        assert response.headers["access-control-allow-origin"] == "*"


def test_health_needs_no_token(server, svix):
    anonymous = server.client(None)
    assert anonymous.get("/health").json() == {part: {"status": "ok"} for part in ("database", "queue", "cache")}
    assert anonymous.head("/health/").status_code == 200
    assert anonymous.get("/health/ping").status_code == anonymous.head("/health/ping").status_code == 204
    svix.health.get()


def test_idempotency_key_repeats_only_successes_of_the_same_token_and_url(organization):
    api = organization.api
    assert api.post("/app", json={"name": ""}, headers=KEY).status_code == 422
    with ThreadPoolExecutor(4) as pool:
        repeats = list(pool.map(lambda number: api.post("/app", json={"name": str(number)}, headers=KEY), range(4)))
    assert {(each.status_code, each.content) for each in repeats} == {(201, repeats[0].content)}
    assert api.get("/app").json()["data"] == [repeats[0].json()]

    assert api.post("/event-type", json={"name": "a", "description": ""}, headers=KEY).json()["name"] == "a"
    server = organization.server
    other = server.client(server.create_key(organization.id, "operator"))
    assert other.post("/app", json={"name": "other"}, headers=KEY).json()["name"] == "other"


async def test_repeated_token_is_stored_encrypted_until_it_expires(organization, app):
    def token():
        return organization.api.post("/auth/app-portal-access/ada", json={}, headers=KEY).json()["token"]

    first, fetch = token(), organization.server.installation.fetch
    assert token() == first
    ((stored,),) = await fetch("select answer from request_keys where tenant = $1", organization.id)
    assert first.encode() not in stored + urlsafe_b64decode(stored)
    await fetch("update request_keys set expires_at = now() where tenant = $1", organization.id)
    assert token() != first
