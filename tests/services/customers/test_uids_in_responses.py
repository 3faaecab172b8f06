"""A response that names a customer also gives its uid."""

import pytest

from tests.support.credentials import bearer
from tests.support.failing import exhaust


async def test_cancellation_gives_each_customers_uid(harness, organization):
    receipts = []
    for customer in ("ada", "bob", None):
        organization.act_in(customer)
        await harness.create()
        receipts.append((await harness.post_event())["receipt_id"])

    canceled = await harness.send("POST", "/v1/receipts/cancel", {"receipt_ids": receipts})

    uids = {each["tenant"]: each.get("tenant_uid") for each in canceled.json()["deliveries"]}
    assert uids == {organization.customers["ada"]: "ada", organization.customers["bob"]: "bob", organization.id: None}


@pytest.mark.parametrize("path", ["endpoints", "receipts", "dead-letters", "audit"])
async def test_list_gives_the_uid(harness, organization, path):
    organization.act_in("ada")
    await harness.create()
    await harness.post_event()
    await exhaust(harness)
    organization.act_in()

    rows = (await harness.get(f"/v1/{path}?tenant=*")).json()["data"]

    assert {row.get("tenant_uid") for row in rows if row["tenant"] == organization.customers["ada"]} == {"ada"}


async def test_customer_is_not_told_its_own_uid(harness, organization):
    organization.act_in("ada")
    endpoint = await harness.create()
    assert endpoint["tenant_uid"] == "ada"
    organization.act_in()
    assert (await harness.get(f"/v1/endpoints/{endpoint['id']}")).json()["tenant_uid"] == "ada"

    token = (await harness.send("POST", "/v1/tenants/ada/portal-sessions", {})).json()["token"]
    harness.default_headers[:] = [bearer(token)]

    assert "tenant_uid" not in (await harness.get(f"/v1/endpoints/{endpoint['id']}")).json()
