"""What a portal session can do to endpoints: its caps, its URLs, and the organization's credentials."""

from dataclasses import replace
from ipaddress import ip_network

import pytest

from relay.domain.egress.policy import EgressPolicy
from relay.domain.endpoints.portal import DEFAULT_MAX_ENDPOINTS
from relay.transports.http.request import prepare
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.net.certificate_authority import CertificateAuthority
from tests.services.endpoints.editing import OAUTH2, change, destination, sign_in
from tests.support.credentials import bearer


async def test_session_stays_within_the_organizations_defaults(harness, organization):
    await harness.send("PATCH", f"/v1/tenants/{organization.id}", {"endpoint_defaults": {"rate_per_second": 50}})
    organization.act_in("ada")
    raised = await harness.create(burst=500)
    await sign_in(harness, organization)
    own = await harness.create(rate_per_second=50, timeout_seconds=5, retry={"max_attempts": 3})
    for field, value in (
        ("rate_per_second", 51),
        ("burst", 21),
        ("max_in_flight", 33),
        ("timeout_seconds", 16),
        ("retry", {"max_attempts": 11}),
        ("disable_after_seconds", None),
        ("when_disabled", "hold"),
        ("ack", "explicit"),
    ):
        created = await harness.send("POST", ENDPOINTS, {"url": URL, field: value})
        for reply in (created, await change(harness, own, **{field: value})):
            assert (reply.status, [each["pointer"] for each in reply.json()["errors"]]) == (422, [f"/{field}"])
    assert [(await change(harness, raised, burst=burst)).status for burst in (500, 400, 401)] == [200, 200, 422]


@pytest.mark.slow
async def test_number_of_endpoints_is_always_limited(harness, organization):
    await harness.send("PATCH", "/v1/tenants/ada", {"limits": {"max_endpoints": 0}})
    await sign_in(harness, organization)
    assert (await harness.send("POST", ENDPOINTS, {"url": URL})).json()["limit"] == 0
    await harness.sql("update tenants set max_endpoints = null")
    for _ in range(DEFAULT_MAX_ENDPOINTS):
        await harness.create()
    assert (await harness.send("POST", ENDPOINTS, {"url": URL})).json()["limit"] == DEFAULT_MAX_ENDPOINTS
    organization.act_in("ada")
    await harness.create()


async def test_session_cannot_configure_chat_endpoints(harness, organization):
    chat = {"url": "telegram://12345", "secret": "123456:" + "A" * 35}
    organization.act_in("ada")
    existing = await harness.create(**chat)
    await sign_in(harness, organization)
    path = f"{ENDPOINTS}/{existing['id']}"
    assert (await harness.send("POST", ENDPOINTS, chat)).status == 422
    assert (await change(harness, existing, url="telegram://999")).status == 422
    assert (await harness.send("POST", f"{path}/rotate-secret", {"secret": chat["secret"]})).status == 422
    assert (await harness.get(f"{path}/secret")).status == 404


async def test_url_from_a_session_ends_the_allowance_for_private_networks(harness, organization):
    policy, private = EgressPolicy(allow_cidrs=(ip_network("127.0.0.2/32"),)), "https://127.0.0.2/hook"
    harness.api.state.deps = replace(harness.api.state.deps, egress=policy)
    organization.act_in("ada")
    first, second = await harness.create(url=private), await harness.create(url=private)
    await sign_in(harness, organization)
    for fields in ({"url": f"{private}/other"}, {"oauth2": {**OAUTH2, "token_url": private}}):
        assert (await harness.send("POST", ENDPOINTS, {"url": URL, **fields})).json()["code"] == "url_refused"
        assert (await change(harness, first, **fields)).json()["code"] == "url_refused"
    assert (await change(harness, first, url=private, name="renamed")).json()["public_only"] is False

    await change(harness, first, url=URL)
    await change(harness, second, oauth2=OAUTH2)
    third = await harness.create()
    organization.act_in("ada")
    assert (await change(harness, first, url=private)).json()["code"] == "url_refused"
    assert (await change(harness, first, url=f"{URL}/2")).status == 200
    for each in (first, second, third):
        assert prepare(await destination(harness, each), user_agent="relay", timeout_seconds=1).public_only


async def test_organizations_credentials_are_hidden_and_stay_with_their_host(harness, organization):
    tls = {"ca": CertificateAuthority().identity.certificate_pem}
    organization.act_in("ada")
    endpoint = await harness.create(url=f"{URL}?key=org-key", headers={"X-Plan": "org-plan"}, oauth2=OAUTH2, tls=tls)
    await sign_in(harness, organization)
    shown = (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()
    assert "org-" not in str(shown) + (await harness.get(ENDPOINTS)).body.decode()
    same = {name: shown[name] for name in ("url", "oauth2", "tls")}
    headers = {**shown["headers"], "X-Own": "mine"}
    assert (await change(harness, endpoint, **same, headers=headers)).json()["headers"] == headers
    moved_token_url = {**shown["oauth2"], "token_url": "https://other.example.com/token"}
    assert (await change(harness, endpoint, oauth2=moved_token_url)).status == 422

    await change(harness, endpoint, url=f"{URL}/new-path")
    kept = await destination(harness, endpoint)
    assert (dict(kept.headers), bool(kept.oauth2), bool(kept.tls)) == (
        {"X-Plan": "org-plan", "X-Own": "mine"},
        True,
        True,
    )

    await change(harness, endpoint, **same | {"url": "https://other.example.com/"}, headers=headers)
    moved = await destination(harness, endpoint)
    assert (moved.url, moved.headers, moved.oauth2, moved.tls) == (
        "https://other.example.com/",
        (("X-Own", "mine"),),
        None,
        None,
    )


async def test_secret_is_revealed_only_in_organizations_and_is_audited(harness, organization):
    await sign_in(harness, organization)
    endpoint = await harness.create()
    path = f"{ENDPOINTS}/{endpoint['id']}/secret"
    assert (await harness.get(path)).json()["secret"] == endpoint["secret"]
    organization.act_in("ada")
    assert (await harness.get(path)).json()["secret"] == endpoint["secret"]
    entries = (await harness.get("/v1/audit?action=endpoint.read_secret")).json()["data"]
    assert [each["actor"].partition(":")[0] for each in entries] == ["key", "portal"]

    reader = await harness.credentials.key("read", tenant=organization.customers["ada"])
    harness.default_headers[:] = [bearer(reader.secret)]
    assert (await harness.get(path)).status == 403
    harness.default_headers[:] = [bearer((await harness.credentials.key("admin")).secret)]
    assert (await harness.get(f"{ENDPOINTS}/{(await harness.create())['id']}/secret")).status == 403
