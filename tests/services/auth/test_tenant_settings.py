"""Tests for endpoint defaults, the endpoint limit, and what customers inherit."""

import asyncio

import pytest

from relay.domain.auth.tenants import LIMITS, SETTINGS
from scripts import generate_docs
from tests.gateway.api.harness import ENDPOINTS, URL, new_id
from tests.support.claiming import claim_due
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

TENANTS = "/v1/tenants"
STARTING = {
    "signature": "standard",
    "retry": {"preset": "patient"},
    "retry_on": "any",
    "timeout_seconds": 15,
    "disable_after_seconds": 432_000,
    "when_disabled": "skip",
}


def test_store_writes_every_field_of_a_tenant():
    assert generate_docs.TENANT_COLUMNS.read_text() == generate_docs.tenant_columns(), f"run {generate_docs.COMMAND}"


def test_every_limit_can_be_removed():
    assert [name for name in LIMITS if not SETTINGS[name].nullable] == []


async def test_declared_numbers_keep_their_range(harness):
    path = f"{TENANTS}/acct_default"
    for name, setting in SETTINGS.items():
        if setting.value_type in (int, float) and not setting.organization_only:
            too_low = setting.minimum if setting.excludes_minimum else setting.minimum - 1
            for value, status in ((setting.maximum, 200), (setting.maximum + 1, 422), (too_low, 422), ("1", 422)):
                body = {"limits": {name: value}} if name in LIMITS else {name: value}
                assert (await harness.send("PATCH", path, body)).status == status, body
            stored = (await harness.get(path)).json()
            assert (stored | stored["limits"])[name] == setting.maximum


async def test_created_and_converted_organizations_get_the_starting_defaults(harness):
    created = await harness.send("POST", TENANTS, {"name": "A", "kind": "organization"})
    assert created.json()["endpoint_defaults"] == STARTING
    assert (await harness.create())["signature"] == "relay"
    converted = await harness.send("PATCH", f"{TENANTS}/acct_default", {"kind": "organization"})
    assert converted.json()["endpoint_defaults"] == STARTING
    assert STARTING.items() <= (await harness.create()).items()
    chat = await harness.create(url="telegram://42", secret="123456:" + "a" * 35)
    assert (chat["signature"], chat["retry_on"], chat["when_disabled"]) == ("none", "transient", "skip")
    cleared = await harness.send("PATCH", f"{TENANTS}/acct_default", {"endpoint_defaults": None})
    assert cleared.json()["endpoint_defaults"] == {}


async def test_customer_inherits_the_defaults_that_a_request_leaves_out(harness):
    organization = await create_organization(harness, uids=("ada",))
    path = f"{TENANTS}/{organization.id}"
    await harness.send("PATCH", path, {"endpoint_defaults": STARTING})
    changed = await harness.send("PATCH", path, {"endpoint_defaults": {"burst": 7, "retry_on": None}})
    assert changed.json()["endpoint_defaults"].keys() == STARTING.keys() - {"retry_on"} | {"burst"}
    organization.act_in("ada")
    created = await harness.create(when_disabled="hold", retry={"preset": None})
    expected = {**STARTING, "burst": 7, "retry_on": "transient", "when_disabled": "hold", "retry": None}
    assert expected.items() <= created.items()


@pytest.mark.parametrize(("name", "value"), [("timeout_seconds", 56), ("signature", "x"), ("url", URL), ("retry", {})])
async def test_defaults_are_validated_like_endpoint_options(harness, name, value):
    body = {"name": "A", "kind": "organization", "endpoint_defaults": {name: value}}
    reply = await harness.send("POST", TENANTS, body)
    assert (reply.status, reply.json()["errors"][0]["pointer"]) == (422, f"/endpoint_defaults/{name}")


async def test_endpoint_limit_holds_under_concurrent_creation(harness):
    await harness.send("PATCH", f"{TENANTS}/acct_default", {"limits": {"max_endpoints": 2}})
    replies = await asyncio.gather(*(harness.send("POST", ENDPOINTS, {"url": URL}) for _ in range(8)))
    assert sorted(reply.status for reply in replies) == [201] * 2 + [409] * 6
    assert {reply.code for reply in replies if reply.status == 409} == {"limit_reached"}
    await harness.send("DELETE", f"{ENDPOINTS}/{(await harness.pages(ENDPOINTS))[0]['id']}")
    await harness.create()


async def test_backlog_of_one_tenant_does_not_delay_the_deliveries_of_another(harness):
    await harness.create(rate_per_second=100_000, burst=100_000)
    await harness.post_batch(200)
    harness.default_headers[:] = [("Relay-Tenant", await harness.credentials.tenant("acct_quiet"))]
    await harness.create()
    (quiet,) = (await harness.post_event())["deliveries"]
    claim = await claim_due(harness.queue, batch=10, token=new_id(), lease_seconds=60.0)
    assert quiet["id"] in {str(delivery.id) for delivery in claim.deliveries}


async def test_customer_inherits_catalog_schemas_and_strictness(harness):
    organization = await create_organization(harness, uids=("ada", "bob"))
    await harness.send("PUT", "/v1/event-types/paid", {"example": {"amount": 1}})
    await harness.send("PUT", "/v1/schemas/paid/v2", {"required": ["amount"]})
    await harness.send("PATCH", f"{TENANTS}/{organization.id}", {"strict_schemas": True})
    item = {"type": "paid", "payload": {}, "tenant": "ada"}
    assert (await harness.send("POST", "/v1/events/batch", [item])).json()["data"][0]["error"]["status"] == 422

    async def accepted():
        events = [{"type": "paid", "amount": 1}, {"type": "paid"}, {"type": "other"}]
        return [(await harness.send("POST", "/v1/events", each)).status == 202 for each in events]

    organization.act_in("bob")
    await harness.send("PUT", "/v1/schemas/paid/v1", {})
    assert await accepted() == [True, True, False]
    assert [each["name"] for each in await harness.pages("/v1/schemas")] == ["paid/v1"]
    harness.default_headers[:] = [bearer((await harness.credentials.key(tenant=organization.customers["ada"])).secret)]
    assert await accepted() == [True, False, False]
    (listed,) = await harness.pages("/v1/event-types")
    assert (listed["example"], listed["versions"]) == ({"amount": 1}, ["v2"])
    assert [each["name"] for each in await harness.pages("/v1/schemas")] == ["paid/v2"]
    assert (await harness.get("/v1/schemas/paid/v2")).status == 200
    assert (await harness.send("PUT", "/v1/event-types/paid", {})).status == 403
    assert (await harness.send("DELETE", "/v1/event-types/paid")).status == 403
