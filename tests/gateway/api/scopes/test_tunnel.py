"""Before the first key, no route or page serves a tunnel's visitor."""

import re

import pytest

from relay.extras.svix import api as svix
from relay.extras.svix.api.app import SvixApi
from relay.web.middleware import route_by_prefix
from relay.web.public_url import PublicUrlMiddleware
from tests.extras.console.harness import ConsoleHarness
from tests.gateway.api.harness import JSON, MAX_BODY_BYTES
from tests.gateway.api.scopes.routes import PROTECTED
from tests.support.asgi import call
from tests.support.credentials import bearer

FORWARDED = [("Host", "127.0.0.1:8080"), ("X-Forwarded-For", "203.0.113.7")]
PUBLIC_HOST = [("Host", "hooks.example.com")]


@pytest.mark.parametrize(
    "headers", [FORWARDED, [*PUBLIC_HOST, bearer("rlk_made_up")]], ids=["forwarded", "made-up key"]
)
async def test_every_route_needs_a_key(harness, headers):
    svix_api = SvixApi(harness.api.state.deps, max_body_bytes=MAX_BODY_BYTES)
    app = route_by_prefix(svix.PREFIX, svix_api, ConsoleHarness.wrapping(harness).app)
    await harness.post_event()  # The gateway now has the anonymous caller in its cache.
    wrong = {}
    for route in (*PROTECTED, "GET /console/sign-in", "POST /console/sign-in"):
        method, path = re.sub(r"\{\w+\}", "x", route).split()
        if not path.startswith("/portal"):  # The portal accepts only its own tokens.
            reply = await call(app, method, path, headers=[*headers, JSON])
            if reply.status != 401 or b"relay keys create --local" not in reply.body:
                wrong[route] = reply.status
    assert wrong == {}


@pytest.mark.parametrize(("headers", "status"), [([("Host", "localhost")], 200), (FORWARDED, 401), (PUBLIC_HOST, 401)])
async def test_made_up_key_works_only_locally(harness, headers, status):
    headers = [*headers, bearer("rlk_made_up")]
    assert (await call(harness.app, "GET", "/v1/tenants", headers=headers)).status == status
    raw = [(name.lower().encode(), value.encode()) for name, value in headers]
    assert harness.api.state.deps.authenticator.credential_cache.has_valid_key(raw) is (status == 200)


async def test_local_origin_does_not_make_a_public_host_local(harness):
    app = PublicUrlMiddleware(harness.app, "http://localhost:8080", has_portal_origin=False)
    reply = await call(app, "GET", "/v1/tenants", headers=[*PUBLIC_HOST, ("Origin", "http://localhost:8080")])
    assert reply.code == "credential_missing"


@pytest.mark.parametrize(("is_public", "status"), [(True, 200), (False, 404)])
async def test_metrics_can_be_hidden_from_visitors(harness, monkeypatch, is_public, status):
    monkeypatch.setattr(harness.api.state, "public_metrics", is_public)
    replies = [await call(harness.app, "GET", "/metrics", headers=each) for each in ([], FORWARDED, PUBLIC_HOST)]
    assert [each.status for each in replies] == [200, status, status]
