"""The API's `consumer` filters accept an endpoint's ID, name, label or URL."""

from urllib.parse import urlencode

import pytest

from tests.support.organizations import create_organization

LISTS = ("/v1/receipts", "/v1/dead-letters")
FAIL_ALL = "update deliveries set status = 'dead', dead_at = now(), dead_reason = 'exhausted' where status = 'pending'"


async def add_dead_letter(harness, **fields):
    """Create an endpoint named `shop` with a dead letter. Return the endpoint and the receipt's ID."""
    endpoint = await harness.create(name="shop", **fields)
    receipt = (await harness.post_event())["receipt_id"]
    await harness.sql(FAIL_ALL)
    return endpoint, receipt


async def listed(harness, path, **query):
    reply = await harness.get(f"{path}?{urlencode(query)}")
    assert reply.status == 200, reply
    return [row["receipt_id"] for row in reply.json()["data"]]


@pytest.mark.parametrize("field", ["id", "description", "url"])
async def test_text_selects_only_its_own_customer(harness, field):
    organization = await create_organization(harness)
    organization.act_in("bob")
    _, other = await add_dead_letter(harness)
    organization.act_in("ada")
    endpoint, receipt = await add_dead_letter(harness, description="Ada's shop", url="https://example.com/ada")
    text = endpoint[field]

    organization.act_in("bob")
    for path in LISTS:
        assert (await harness.get(f"{path}?{urlencode({'consumer': text})}")).json()["code"] == "bad_filter"
    organization.act_in(None)
    for path in LISTS:
        assert await listed(harness, path, consumer=text, tenant="*") == [receipt]
        assert await listed(harness, path, consumer="shop", tenant="*") == [receipt, other]
    discarded = await harness.send("POST", "/v1/dead-letters/discard?tenant=*", {"consumer": text})
    assert discarded.json()["tenants"] == {endpoint["tenant"]: 1}
    assert await listed(harness, "/v1/dead-letters", tenant="*") == [other]


async def test_another_organizations_endpoint_matches_nothing(harness):
    other = await create_organization(harness, "acct_other", ("zed",))
    other.act_in("zed")
    endpoint, _ = await add_dead_letter(harness, description="Zed's shop")
    organization = await create_organization(harness)
    organization.act_in("ada")
    await add_dead_letter(harness)
    organization.act_in(None)

    for path in LISTS:
        for text in (endpoint["id"], "Zed's shop"):
            assert await listed(harness, path, consumer=text, tenant="*") == []


@pytest.mark.parametrize("field", ["name", "id", "description"])
async def test_removed_endpoint_is_found_across_customers(harness, field):
    organization = await create_organization(harness)
    organization.act_in("ada")
    endpoint, receipt = await add_dead_letter(harness, description="Ada's shop")
    await harness.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    organization.act_in(None)

    for path in LISTS:
        assert await listed(harness, path, consumer=endpoint[field], tenant="*") == [receipt]


async def test_id_of_a_removed_endpoint_spares_the_one_that_took_its_name(harness):
    removed, old = await add_dead_letter(harness)
    await harness.send("DELETE", f"/v1/endpoints/{removed['id']}")
    _, new = await add_dead_letter(harness)

    assert await listed(harness, "/v1/dead-letters", consumer=removed["id"]) == [old]
    await harness.send("POST", "/v1/dead-letters/discard", {"consumer": removed["id"]})
    assert await listed(harness, "/v1/dead-letters") == [new]
