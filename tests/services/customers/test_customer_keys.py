"""What a customer's own key can do to endpoints, with and without `restrict_customer_keys`."""

from dataclasses import replace
from importlib.resources import files
from ipaddress import ip_network

import pytest

from relay.domain.egress.policy import EgressPolicy
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.net.certificate_authority import CertificateAuthority
from tests.services.customers.access import ELSEWHERE, restrict, use_own_key
from tests.services.endpoints.editing import OAUTH2, change, destination, sign_in

ALL = {"headers", "oauth2", "tls"}


@pytest.fixture(scope="module")
def secrets():
    identity = CertificateAuthority().issue("client.example.com")
    tls = {"client_certificate": identity.certificate_pem, "client_key": identity.key_pem}
    return {"headers": {"X-Api-Key": "org-key"}, "oauth2": OAUTH2, "tls": tls}


async def sent_after(harness, endpoint, **fields):
    """Change an endpoint, and return the kinds of credentials that a dispatcher would then send."""
    reply = await change(harness, endpoint, **fields)
    assert reply.status == 200, reply
    found = await destination(harness, endpoint)
    return {name for name in ALL if getattr(found, name)}


@pytest.mark.parametrize("is_restricted", [False, True])
async def test_organizations_credentials_stay_with_their_origin(harness, organization, secrets, is_restricted):
    await restrict(harness, organization.id, is_restricted)
    organization.act_in("ada")
    first, second, third = [await harness.create(**secrets) for _ in range(3)]
    await use_own_key(harness, organization)
    masked = {name: first[name] for name in ALL}
    assert await sent_after(harness, first, url=f"{URL}/path", **masked) == ALL
    assert await sent_after(harness, first, url=ELSEWHERE, **masked) == set()
    assert await sent_after(harness, second, url=ELSEWHERE) == set()
    own = {**OAUTH2, "token_url": ELSEWHERE, "client_secret": "mine"}
    assert await sent_after(harness, third, oauth2=own) == {"oauth2"}


async def test_masked_oauth2_values_stay_the_organizations(harness, organization, secrets):
    organization.act_in("ada")
    first = await harness.create(**secrets)
    second = await harness.create(oauth2={**OAUTH2, "token_url": "https://auth.example.com/token?key=org-key"})
    await use_own_key(harness, organization)
    assert await sent_after(harness, first, oauth2={**first["oauth2"], "scopes": ["write"]}) == ALL
    assert await sent_after(harness, first, oauth2={**first["oauth2"], "token_url": ELSEWHERE}) == set()
    assert await sent_after(harness, second, url=ELSEWHERE, oauth2={**second["oauth2"], "client_secret": "x"}) == set()


async def test_keys_credentials_move_with_it_but_not_with_a_session(harness, organization, secrets):
    await use_own_key(harness, organization)
    endpoint = await harness.create(**secrets)
    assert await sent_after(harness, endpoint, url=ELSEWHERE) == ALL
    organization.act_in("ada")
    assert await sent_after(harness, endpoint, url=URL, headers={"X-Api-Key": "replaced"}) == ALL
    await sign_in(harness, organization)
    assert await sent_after(harness, endpoint, name="renamed") == ALL
    await use_own_key(harness, organization)
    assert await sent_after(harness, endpoint, url=ELSEWHERE) == {"oauth2", "tls"}
    await sign_in(harness, organization)
    assert await sent_after(harness, endpoint, url=URL) == set()


@pytest.mark.parametrize("is_restricted", [False, True])
async def test_setting_applies_the_portals_guards(harness, organization, is_restricted):
    policy, private = EgressPolicy(allow_cidrs=(ip_network("127.0.0.2/32"),)), "https://127.0.0.2/hook"
    harness.api.state.deps = replace(harness.api.state.deps, egress=policy)
    assert (await restrict(harness, organization.id, is_restricted)).json()["restrict_customer_keys"] is is_restricted
    organization.act_in("ada")
    endpoint = await harness.create(url=f"{private}?key=org-key", headers={"X-Plan": "org-plan"})
    chat = await harness.create(url="telegram://12345", secret="123456:" + "A" * 35)
    await use_own_key(harness, organization)
    assert (b"org-" not in (await harness.get(ENDPOINTS)).body) is is_restricted
    assert (await harness.create())["public_only"] is is_restricted
    assert (await change(harness, chat, url="telegram://999")).status == (422 if is_restricted else 200)
    for fields in ({"url": private}, {"oauth2": {**OAUTH2, "token_url": private}}, {"max_in_flight": 256}):
        created = await harness.send("POST", ENDPOINTS, {"url": URL, **fields})
        changed = await change(harness, endpoint, **fields)
        assert (created.status, changed.status) == ((422, 422) if is_restricted else (201, 200))
    assert bool(await harness.sql("select 1 from portal_usage")) is is_restricted


async def test_only_the_organization_has_the_setting(harness, organization):
    assert (await harness.get(f"/v1/tenants/{organization.id}")).json()["restrict_customer_keys"] is False
    assert (await restrict(harness, "ada")).status == 422
    await use_own_key(harness, organization)
    assert (await restrict(harness, organization.id, False)).status == 403


async def test_upgrade_finds_the_credentials_that_a_key_set(harness, organization, secrets):
    await use_own_key(harness, organization)
    own, edited = await harness.create(**secrets), await harness.create()
    organization.act_in("ada")
    foreign = await harness.create(**secrets)
    await change(harness, own, name="renamed")
    assert await sent_after(harness, edited, **secrets) == ALL
    await harness.sql("update endpoints set portal_fields = '{}'")
    (backfill,) = files("relay.store").joinpath("migrations").glob("*_customer_credentials.backfill.sql")
    await harness.sql(backfill.read_text(), None)
    await use_own_key(harness, organization)
    assert [await sent_after(harness, each, url=ELSEWHERE) for each in (own, edited, foreign)] == [ALL, set(), set()]


async def test_oauth2_params_are_encrypted_and_stay_the_organizations(harness, organization):
    organization.act_in("ada")
    params = {"audience": "hooks", "password": "org-password"}
    endpoint = await harness.create(oauth2={**OAUTH2, "params": params})
    shown = endpoint["oauth2"]
    assert shown["params"] == {"audience": "hooks", "password": "***"}
    assert "org-password" not in str(await harness.sql("select e::text, a::text from endpoints e, audit a"))
    for invalid in ({"grant_type": "password"}, {"other": "***"}, {"a b": "c"}, {"a": "\0"}):
        assert (await change(harness, endpoint, oauth2={**shown, "params": invalid})).status == 422
    await sent_after(harness, endpoint, oauth2={**shown, "scopes": ["other"]})
    assert (await destination(harness, endpoint)).oauth2.params == params
    await use_own_key(harness, organization)
    assert await sent_after(harness, endpoint, oauth2={**shown, "token_url": ELSEWHERE, "client_secret": "x"}) == set()


async def test_customer_cannot_exceed_its_endpoint_limit_by_pruning(harness, organization):
    await harness.sql("update tenants set max_endpoints = 1 where id = $1", organization.customers["ada"])
    await use_own_key(harness, organization)
    await harness.create()
    request = {"config": {"endpoints": {"new": {"url": URL}}}, "prune": True}
    assert (await harness.send("POST", "/v1/config/apply", request)).status == 403
    assert (await harness.send("POST", ENDPOINTS, {"name": "new", "url": URL})).json()["code"] == "limit_reached"
