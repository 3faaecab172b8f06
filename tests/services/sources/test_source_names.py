"""Tests for sources of different tenants that have the same name."""

import pytest

from tests.gateway.api.harness import JSON
from tests.services.sources.management import EVENTS, KEYS, SOURCES, authenticate, create_source, error_summary
from tests.support.asgi import call
from tests.support.credentials import bearer, signature_headers

TENANTS = ("acct_default", "acct_other")
BODY = b'{"type":"a"}'


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    await harness.send("POST", "/v1/tenants", {"name": "Other", "id": "acct_other", "kind": "organization"})
    return harness


async def publish(harness, *headers, body=BODY):
    """Post an event with a fixed idempotency key. Return its tenant and source, or the error's code."""
    reply = await call(harness.app, "POST", EVENTS, headers=[JSON, ("Idempotency-Key", "one"), *headers], body=body)
    if reply.status != 202:
        return reply.code
    receipt = reply.json()["receipt_id"].removeprefix("rcp_")
    (row,) = await harness.sql("select tenant, source from journal where receipt_id = $1::text::uuid", receipt)
    return tuple(row)


@pytest.mark.parametrize("fields", [{"auth": ["bearer"]}, {"provider": "stripe"}])
async def test_name_is_unique_within_each_tenant(harness, fields):
    first, second = [await create_source(harness, tenant=each, **fields) for each in TENANTS]
    assert first["name"] == second["name"] == "billing"
    again = {"name": "billing", **fields}
    for tenant in TENANTS:
        assert error_summary(await harness.send("POST", SOURCES, again | {"tenant": tenant}))[2] == ["/name"]
    await harness.send("DELETE", f"{SOURCES}/{first['id']}")
    assert error_summary(await harness.send("POST", SOURCES, again | {"tenant": TENANTS[1]}))[2] == ["/name"]
    await create_source(harness, **fields)


async def test_signature_selects_the_source_that_has_its_secret(harness):
    first, second = sources = [await create_source(harness, tenant=each, auth=["hmac"]) for each in TENANTS]
    for source in sources:
        for named in ("billing", source["id"]):
            signed = signature_headers(named, source["secret"], BODY)
            assert await publish(harness, *signed) == (source["tenant"], "billing")
    assert await publish(harness, *signature_headers(first["id"], second["secret"], BODY)) == "signature_invalid"


async def test_key_belongs_to_its_own_tenants_source(harness):
    sources = [await create_source(harness, tenant=each, auth=["bearer", "hmac"]) for each in TENANTS]
    for own, other in (sources, reversed(sources)):
        body = {"name": "k", "scopes": ["ingest"], "source": "billing", "tenant": own["tenant"]}
        key = bearer((await harness.send("POST", KEYS, body)).json()["secret"])
        assert await publish(harness, key, *signature_headers("billing", other["secret"], BODY)) == "signature_invalid"
        signed = signature_headers("billing", own["secret"], BODY)
        assert await publish(harness, key, *signed) == (own["tenant"], "billing")


async def test_organization_and_customer_do_not_share_idempotency_keys(harness):
    admin = (await harness.send("POST", KEYS, {"name": "k", "scopes": ["admin"], "tenant": "acct_other"})).json()
    harness.default_headers[:] = [bearer(admin["secret"])]
    one, two = [(await harness.send("PUT", f"/v1/tenants/{uid}", {"name": uid})).json()["id"] for uid in "ab"]
    organizations = await create_source(harness, auth=["hmac"])
    customers = await create_source(harness, auth=["bearer"], tenant=one)
    signed = signature_headers("billing", organizations["secret"], BODY)
    assert await publish(harness, bearer(customers["secret"])) == (one, "billing")
    assert await publish(harness, *signed, ("Relay-Tenant", one)) == (one, "org:billing")
    assert await publish(harness, *signed, ("Relay-Tenant", two)) == "signature_invalid"
