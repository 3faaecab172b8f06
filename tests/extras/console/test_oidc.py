"""The OpenID Connect client against providers that differ or misbehave."""

import hashlib
import json
import time
from base64 import urlsafe_b64encode
from contextlib import contextmanager

import httpx
import pytest
from joserfc import jwt
from joserfc.jwk import ECKey, OctKey

from relay.domain.auth.secret import Secret
from relay.domain.auth.sso import parse_role
from relay.extras.console.oidc import MAX_RESPONSE_BYTES, IdentityProvider, Login, LoginFailed, OidcOptions
from relay.extras.console.pages.sign_in.login_cookies import MAX_LOGINS
from tests.extras.console.harness import ConsoleHarness
from tests.support.asgi import call
from tests.support.runtime import real_runtime
from tests.support.servers.scripted_server import OK, Peer, ScriptedServer, responding

KEY, SHARED_KEY = ECKey.generate_key(), OctKey.generate_key()
LOGIN = Login(Secret("random"), "http://127.0.0.1/callback")
DISCOVERY = "/.well-known/openid-configuration"


def client(server, rules=("email=*@example.com",), **options):
    roles = tuple(parse_role(f"{rule}:acct_default:read") for rule in rules)
    options |= {"issuer": server.url("/"), "client_id": "relay", "client_secret": Secret("secret")}
    return IdentityProvider(OidcOptions(scopes=(), roles=roles, **options), real_runtime())


@contextmanager
def provider(changes, algorithm="ES256", key=KEY):
    """Yield a server and the requests that it got.

    `changes` has fields for each path's response and for the token's `claims`. A function in their place can return a
    status and a body. The code is used as the nonce.
    """
    requests = []

    def script(peer):
        while (request := peer.read_request()) is not None:
            requests.append(request)
            path = request.line.split()[1]
            change = changes.get(path, {})
            if callable(change) and (response := change(request)):
                peer.respond(*response)
                continue
            nonce = httpx.QueryParams(request.body).get("code")
            token = jwt.encode({"alg": algorithm}, claims | {"nonce": nonce}, key)
            responses["/token_endpoint"] = {"id_token": token, "access_token": "a"}
            peer.respond(200, json.dumps(responses[path] | ({} if callable(change) else change)).encode())

    with ScriptedServer(script) as server:
        claims = {"iss": server.url("/"), "aud": "relay", "sub": "1"}
        claims |= {"exp": int(time.time()) + 600, **changes.get("claims", {})}
        names = ("authorization_endpoint", "token_endpoint", "jwks_uri", "userinfo_endpoint")
        responses = {
            DISCOVERY: {"issuer": server.url("/"), **{name: server.url(f"/{name}") for name in names}},
            "/jwks_uri": {"keys": [KEY.as_dict(private=False)]},
            "/userinfo_endpoint": {"sub": "1", "email": "user@example.com", "email_verified": True},
        }
        yield server, requests


async def identify(changes, algorithm="ES256", key=KEY, **options):
    with provider(changes, algorithm, key) as (server, _):
        return await client(server, **options).identify(LOGIN, LOGIN.derive("nonce"))


def failing(status, **fields):
    return lambda _: (status, json.dumps(fields).encode())


def sent_to(path, requests):
    return [request for request in requests if request.line.split()[1] == path]


async def test_user_info_is_not_asked_if_the_token_decides_the_role():
    with provider({"claims": {"groups": ["ops"], "email": "a@b"}}) as (server, requests):
        user = await client(server, ("groups=ops", "email=a@b")).identify(LOGIN, LOGIN.derive("nonce"))
    assert (user.role.claim, sent_to("/userinfo_endpoint", requests)) == ("groups", [])


async def test_name_comes_from_user_info_but_is_optional():
    changes = {"claims": {"groups": ["ops"]}}
    assert (await identify(changes, rules=["groups=ops"])).name == "user@example.com"
    assert (await identify(changes | {"/userinfo_endpoint": failing(401)}, rules=["groups=ops"])).name == "1"


async def test_later_role_does_not_apply_while_an_earlier_one_is_undecided():
    changes, rules = {"claims": {"groups": ["ops"]}}, ("email=*@example.com", "groups=ops")
    assert (await identify(changes, rules=rules)).role.claim == "email"
    with pytest.raises(LoginFailed, match=r"'email'.*401") as failure:
        await identify(changes | {"/userinfo_endpoint": failing(401)}, rules=rules)
    assert failure.value.status == 502


async def test_ad_fs_is_never_asked_for_user_info():
    changes = {"claims": {"upn": "a@corp"}, "/adfs/userinfo": failing(401)}
    with provider(changes) as (server, _):
        changes[DISCOVERY] = {"userinfo_endpoint": server.url("/adfs/userinfo"), "access_token_issuer": "trust"}
        user = await client(server, ("role=ops", "upn=a@corp")).identify(LOGIN, LOGIN.derive("nonce"))
    assert (user.name, user.role.claim) == ("a@corp", "upn")


@pytest.mark.parametrize(("listed", "needs_basic"), [(["basic", "post"], False), (["post"], True)])
async def test_other_client_authentication_is_tried_and_remembered(listed, needs_basic):
    def authenticate(request):
        sent = (bool(request.values("Authorization")), b"client_id=relay&client_secret=secret" in request.body)
        return None if sent == (needs_basic, not needs_basic) else (401, b'{"error": "invalid_client"}')

    methods = {"token_endpoint_auth_methods_supported": [f"client_secret_{each}" for each in listed]}
    with provider({DISCOVERY: methods, "/token_endpoint": authenticate}) as (server, requests):
        relay = client(server)
        for _ in range(2):
            assert (await relay.identify(LOGIN, LOGIN.derive("nonce"))).subject == "1"
    assert len(sent_to("/token_endpoint", requests)) == 3


async def test_providers_outage_does_not_change_the_client_authentication():
    outage = [(503, b""), (401, b"")]

    def authenticate(request):
        if outage:
            return outage.pop()
        return None if request.values("Authorization") else (400, b'{"error": "invalid_request"}')

    with provider({"/token_endpoint": authenticate}) as (server, _):
        relay = client(server)
        with pytest.raises(LoginFailed, match="503"):
            await relay.identify(LOGIN, LOGIN.derive("nonce"))
        assert (await relay.identify(LOGIN, LOGIN.derive("nonce"))).subject == "1"


@pytest.mark.parametrize(
    ("changes", "cause"),
    [
        ({"/token_endpoint": failing(401, error="invalid_client", error_codes=[7000215])}, "7000215.*CLIENT_SECRET"),
        ({"/token_endpoint": failing(400, error="unauthorized_client")}, "RELAY_OIDC_CLIENT_SECRET"),
        ({"/token_endpoint": failing(400, error="invalid_grant")}, "invalid_grant"),
        ({"/token_endpoint": {"id_token": None}}, "openid"),
        ({"/userinfo_endpoint": lambda _: (200, b"a.signed.response")}, "JSON.*/userinfo_endpoint"),
        ({"claims": {"_claim_names": {"groups": "src1"}}}, "overage"),
    ],
)
async def test_refusal_names_its_cause(changes, cause):
    with pytest.raises(LoginFailed, match=cause):
        await identify(changes, rules=["groups=ops"])


async def test_missing_claims_come_from_user_info():
    assert (await identify({})).name == "user@example.com"


@pytest.mark.parametrize(
    "changes",
    [
        {DISCOVERY: {"issuer": "other"}},
        {DISCOVERY: {"authorization_endpoint": "javascript:alert(1)"}},
        {DISCOVERY: {"padding": "x" * MAX_RESPONSE_BYTES}},
        {"/token_endpoint": {"id_token": None}},
        {"/token_endpoint": {"id_token": urlsafe_b64encode(b'{"alg": "none"}').decode() + ".e30."}},
        {"/jwks_uri": {"keys": [1]}},
        {"/jwks_uri": {"keys": [ECKey.generate_key().as_dict(private=False)]}},
        {"/userinfo_endpoint": {"sub": "2"}},
        {"claims": {"email": "user@example.com"}, "/userinfo_endpoint": {"email": "user@example.org"}},
        {"claims": {"aud": ["relay", "other"], "azp": "other"}},
        {"claims": {"sub": "\0"}},
        {"claims": {"exp": None}},
        {"claims": {"iss": "accounts.google.com"}},
    ],
)
async def test_invalid_response_fails_the_login(changes):
    with pytest.raises(LoginFailed):
        await identify(changes)


async def test_symmetric_signature_is_rejected():
    with pytest.raises(LoginFailed):
        await identify({"/jwks_uri": {"keys": [SHARED_KEY.as_dict(private=True)]}}, "HS256", SHARED_KEY)


async def test_silent_provider_times_out():
    with ScriptedServer(Peer.wait_for_close) as server, pytest.raises(LoginFailed) as failure:
        await client(server, timeout_seconds=0.1).authorization_url(LOGIN)
    assert failure.value.status == 502


async def test_head_does_not_redeem_the_code(harness):
    callback = f"/console/oidc/callback?code=a&state={LOGIN.derive('state')}"
    cookie = "relay_login_" + hashlib.sha256(LOGIN.derive("state").encode()).hexdigest()[:16]
    headers = [("Cookie", f"{cookie}={LOGIN.secret.expose()}")]
    with ScriptedServer(responding(OK)) as server:
        app = ConsoleHarness.wrapping(harness.relay, identity_provider=client(server)).app
        reply = await call(app, "HEAD", callback, headers=headers)
        assert (reply.status, server.connections, reply.headers.get("set-cookie")) == (303, 0, None)
        await call(app, "GET", callback, headers=headers)
        assert server.connections == 1


@pytest.fixture
async def browser(harness):
    with provider({}) as (server, _):
        app = ConsoleHarness.wrapping(harness.relay, identity_provider=client(server)).app
        async with httpx.AsyncClient(transport=httpx.ASGITransport(app), base_url="http://127.0.0.1") as browser:
            yield browser


async def start(browser, destination="/console/events"):
    """Start a login, and return the parameters of its callback."""
    sent = (await browser.get("/console/oidc/login", params={"next": destination})).next_request.url.params
    return {"state": sent["state"], "code": sent["nonce"]}


async def finish(browser, params):
    return await browser.get("/console/oidc/callback", params=params)


@pytest.mark.parametrize("order", [list, reversed])
async def test_each_tab_finishes_its_own_login(browser, order):
    tabs = [(page, await start(browser, page)) for page in ("/console/events", "/console/endpoints")]
    for page, params in order(tabs):
        assert (await finish(browser, params | {"state": "other"})).status_code == 403
        assert (await finish(browser, params)).next_request.url.path == page
        assert (await finish(browser, params)).status_code == 403
    assert list(browser.cookies) == ["relay_console"]


@pytest.mark.parametrize(("query", "kept"), [("", MAX_LOGINS), ("x" * 2500, 2)])
async def test_abandoned_logins_are_bounded(browser, query, kept):
    logins = [await start(browser, f"/console/events?q={query}") for _ in range(kept + 1)]
    assert [(await finish(browser, params)).status_code for params in logins] == [403] + [303] * kept


@pytest.mark.parametrize(("error", "cause"), [("invalid_scope", "RELAY_OIDC_SCOPES"), ("access_denied", "AADSTS50105")])
async def test_providers_refusal_is_shown_without_its_free_text(browser, error, cause):
    params = {"state": (await start(browser))["state"], "error": error, "error_description": "AADSTS50105: Call us"}
    page = await finish(browser, params)
    assert (page.status_code, cause in page.text, "Call us" in page.text) == (403, True, False)
