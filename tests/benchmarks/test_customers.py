"""Customers that are seeded by SQL work like those that are created through the API."""

from __future__ import annotations

import pytest

from benchmarks.customers import customer_id, seed_customers
from relay.domain import ids
from relay.services.parsing import parse_id
from tests.api.harness import Harness
from tests.support.organizations import create_organization


@pytest.fixture
async def harness(database_dsn):
    async with Harness.start(database_dsn) as created:
        yield created


async def test_seeded_customer_receives_events(harness):
    organization = await create_organization(harness, uids=())
    template = parse_id(ids.ENDPOINT, (await harness.create(name="hook"))["id"])
    await harness.post_event("order.paid")
    await seed_customers(harness.database, organization.id, 3, template=template)
    assert (await harness.get("/v1/tenants/customer-2")).json()["id"] == customer_id(2)
    organization.act_in("customer-2")
    await harness.post_event("order.paid")
    (endpoint,) = (await harness.get("/v1/endpoints")).json()["data"]
    assert len((await harness.get(f"/v1/endpoints/{endpoint['id']}/deliveries")).json()["data"]) == 1
