"""Portal sessions: who creates them, how long they work, their one-time links, and the portal's settings."""

import asyncio
import base64
from dataclasses import replace
from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.auth.portal import PER_MINUTE, PortalQuota
from relay.extras.portal.services.sessions import load_portal, portal_client, redeem_code
from relay.web.errors import ProblemError
from tests.support.credentials import bearer
from tests.support.database import tables_containing

SESSIONS = "/v1/tenants/ada/portal-sessions"


async def open_session(harness, path=SESSIONS, **fields):
    reply = await harness.send("POST", path, fields or None)
    assert reply.status == 201, reply
    return reply.json()


async def status_with(harness, token):
    saved, harness.default_headers[:] = list(harness.default_headers), [bearer(token)]
    status = (await harness.get("/v1/endpoints")).status
    harness.default_headers[:] = saved
    return status


async def redeem(harness, session, organization=None):
    """Return the token for the session's link, or None if the link is refused."""
    path, code = session["url"].split("#")
    try:
        return (await redeem_code(harness.api.state.deps, organization or path.split("/")[-1], code)).token.expose()
    except ProblemError as error:
        assert error.problem.code == "credential_invalid"  # noqa: PT017 - success is a valid result too
        return None


async def test_link_signs_in_once(harness, organization):
    versions = await harness.sql("select credentials from versions")
    harness.default_headers.extend([("host", "hooks.example.com"), ("x-forwarded-proto", "https")])
    session = await open_session(harness)
    base, code = session["url"].split("#")
    assert base == f"https://hooks.example.com/portal/{organization.id}"
    assert 3000 < (datetime.fromisoformat(session["expires_at"]) - datetime.now(UTC)).total_seconds() <= 3600
    assert await status_with(harness, code) == 401
    assert await redeem(harness, {"url": f"{base}#{session['token']}"}) is None
    assert await redeem(harness, session, "acct_default") is None
    assert await redeem(harness, {"url": "/\0#\ud800"}) is None

    (token,) = filter(None, await asyncio.gather(*(redeem(harness, session) for _ in range(3))))
    assert [await status_with(harness, each) for each in (token, session["token"])] == [200, 200]
    client = await portal_client(harness.api.state.deps, organization.id, token)
    assert client.caller.tenant == organization.customers["ada"]
    with pytest.raises(ProblemError):
        await portal_client(harness.api.state.deps, "acct_default", token)
    assert await harness.sql("select credentials from versions") == versions
    assert await tables_containing(harness, session["token"]) == set()


@pytest.mark.parametrize("ending", ["expiry", "revocation", "deletion"])
async def test_ended_session_is_refused(harness, organization, ending):
    used, unused = await open_session(harness), await open_session(harness)
    other = await open_session(harness, "/v1/tenants/bob/portal-sessions")
    tokens = [await redeem(harness, used), used["token"], unused["token"]]
    if ending == "expiry":
        await harness.sql(
            "update portal_tokens set expires_at = now() where tenant = $1", organization.customers["ada"]
        )
    else:
        assert (await harness.send("DELETE", SESSIONS if ending == "revocation" else "/v1/tenants/ada")).status == 204
    assert [await status_with(harness, each) for each in (*tokens, other["token"])] == [401, 401, 401, 200]
    assert await redeem(harness, unused) is None
    await open_session(harness, "/v1/tenants/bob/portal-sessions")
    assert await harness.sql("select from portal_tokens where expires_at <= now()") == []


async def test_revoking_a_key_ends_only_the_sessions_that_it_created(harness, organization):
    admin, other = list(harness.default_headers), await open_session(harness)
    key = (await harness.send("POST", "/v1/keys", {"name": "embed", "scopes": ["portal"]})).json()
    harness.default_headers[:] = [bearer(key["secret"])]
    used, unused, unrecorded = [await open_session(harness) for _ in range(3)]
    await harness.sql(
        "update portal_tokens set api_key_id = null where sha256 = sha256($1)", unrecorded["token"].encode()
    )
    tokens = [await redeem(harness, used), unused["token"], unrecorded["token"], other["token"]]
    assert [await status_with(harness, each) for each in tokens] == [200] * 4

    harness.default_headers[:] = admin
    assert (await harness.send("DELETE", f"/v1/keys/{key['id']}")).status == 204
    assert (await harness.send("POST", "/v1/keys", {"name": "embed", "scopes": ["portal"]})).status == 201
    assert [await status_with(harness, each) for each in tokens] == [401, 401, 200, 200]
    assert await redeem(harness, unused) is None


@pytest.mark.usefixtures("organization")
async def test_session_expires_no_later_than_its_key(harness):
    new = {"name": "embed", "scopes": ["portal"], "expires_at": (datetime.now(UTC) + timedelta(days=1)).isoformat()}
    key = (await harness.send("POST", "/v1/keys", new)).json()
    harness.default_headers[:] = [bearer(key["secret"])]
    assert (await open_session(harness, expires_in_seconds=604_800))["expires_at"] == key["expires_at"]
    assert (await open_session(harness))["expires_at"] < key["expires_at"]


async def test_only_the_organizations_admin_manages_sessions(harness, organization):
    ada = organization.customers["ada"]
    for path in ("nobody", organization.id, "acct_default"):
        assert (await harness.send("POST", f"/v1/tenants/{path}/portal-sessions")).status == 404
    for seconds in (0, 604_801, 1.5, "60", True, None):
        assert (await harness.send("POST", SESSIONS, {"expires_in_seconds": seconds})).status == 422
    await open_session(harness, f"/v1/tenants/{ada}/portal-sessions", expires_in_seconds=604_800, read_only=True)
    assert len((await harness.get(f"/v1/audit?action=portal_session.create&tenant={ada}")).json()["data"]) == 1
    for scope, tenant in (("read", organization.id), ("admin", ada), ("admin", "acct_default")):
        harness.default_headers[:] = [bearer((await harness.credentials.key(scope, tenant=tenant)).secret)]
        for method in ("POST", "DELETE"):
            assert (await harness.send(method, f"/v1/tenants/{ada}/portal-sessions")).status == 403


async def test_test_events_are_limited_across_sessions(harness, organization):
    tokens = [(await open_session(harness))["token"] for _ in range(2)]
    harness.default_headers[:] = [bearer(tokens[0])]
    path = f"/v1/endpoints/{(await harness.create())['id']}/test"
    assert (await harness.send("POST", path)).status == 202
    harness.default_headers[:] = [bearer(tokens[1])]
    for quota in (PortalQuota.TEST_EVENTS, PortalQuota.CHANGES):
        await harness.sql("update portal_usage set used = $1 where quota = $2", PER_MINUTE[quota] - 1, quota)
        assert [(await harness.send("POST", path)).status for _ in range(2)] == [202, 429]
        await harness.sql("update portal_usage set since = since - interval '1 minute'")
        assert (await harness.send("POST", path)).status == 202


async def test_portal_settings_change_one_at_a_time(harness, organization):
    async def change(portal, tenant=organization.id):
        return await harness.send("PATCH", f"/v1/tenants/{tenant}", {"portal": portal})

    empty = {
        "frame_ancestors": [],
        "name": None,
        "logo": None,
        "color": None,
        "transports": [],
        "transformations": False,
        "home_url": None,
    }
    assert (await harness.get(f"/v1/tenants/{organization.id}")).json()["portal"] == empty
    logo = "data:image/png;base64," + base64.b64encode(bytes(10)).decode()
    await change({"frame_ancestors": ["https://App.example.com:443/"], "name": "<b>", "logo": logo})
    shown = (await change({"color": "#f80", "name": None})).json()["portal"]
    assert shown == empty | {
        "frame_ancestors": ["https://app.example.com"],
        "name": None,
        "logo": logo,
        "color": "#ff8800",
    }
    assert (await load_portal(harness.api.state.deps, organization.id)).color == "#ff8800"
    assert await load_portal(harness.api.state.deps, organization.customers["ada"]) is None

    for bad in ({"frame_ancestors": ["*"]}, {"color": "red"}, {"logo": "/a.png"}, {"name": "\0"}, {"theme": "dark"}):
        assert (await change(bad)).status == 422
    assert (await change({"name": "Ada"}, "ada")).status == 422
    assert (await change(None)).json()["portal"] == empty


async def test_configured_origin_overrides_the_requests_host(harness, organization):
    harness.api.state.deps = replace(harness.api.state.deps, portal_origin="https://webhooks.example.com")
    harness.default_headers.append(("host", "relay.internal:8080"))
    assert (await open_session(harness))["url"].startswith(f"https://webhooks.example.com/portal/{organization.id}#")


async def test_replays_are_limited(harness, organization):
    harness.default_headers[:] = [bearer((await open_session(harness))["token"])]
    path, body = f"/v1/endpoints/{(await harness.create())['id']}/replays", {"since": "2020-01-01", "mode": "all"}
    assert (await harness.send("POST", path, body)).status == 202
    quota = PortalQuota.REPLAYS
    await harness.sql("update portal_usage set used = $1 where quota = $2", PER_MINUTE[quota] - 1, quota)
    assert (await harness.send("POST", path, body)).status == 202
    limited = await harness.send("POST", path, body)
    assert limited.json()["code"] == "rate_limited"
    assert limited.json()["retry_after_seconds"] == int(limited.headers["retry-after"])
