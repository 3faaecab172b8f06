"""A payload that is too deep for a filter is rejected, or becomes a dead letter if a vendor sent it."""

import pytest

from tests.gateway.api.harness import JSON, Harness
from tests.services.endpoints.samples import DEEP, FILTER
from tests.services.sources.management import authenticate, create_source
from tests.services.sources.rejections import send
from tests.services.sources.vendor_sources import sql
from tests.support.asgi import call
from tests.support.consistency import assert_consistent_through
from tests.support.vendor_requests import source_fields


@pytest.fixture
async def harness(resources):
    async with Harness.using(resources, max_body_bytes=len(DEEP)) as running:
        yield running


@pytest.mark.parametrize(
    "headers",
    [
        {"Relay-Event-Type": "a"},
        {"ce-specversion": "1.0", "ce-id": "1", "ce-source": "shop", "ce-type": "a"},
    ],
    ids=["plain", "cloudevent"],
)
async def test_a_publish_gets_422_only_if_a_filter_needs_the_payload(harness, headers):
    async def publish():
        return await call(harness.app, "POST", "/v1/events", headers=[JSON, *headers.items()], body=DEEP)

    endpoint = await harness.create(filter=FILTER)
    reply = await publish()
    assert (reply.status, reply.code, await harness.count("journal")) == (422, "unstorable", 0)

    await harness.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"filter": {"type": "a"}})
    assert len((await publish()).json()["deliveries"]) == 1


@pytest.mark.parametrize("ordering", ["none", "endpoint"])
async def test_a_vendors_event_is_a_dead_letter_for_the_filtered_endpoint_until_it_is_resent(harness, ordering):
    await authenticate(harness)
    source = await create_source(harness, **source_fields("github"))
    await harness.create(name="filtered", source=source["name"], filter=FILTER, ordering=ordering)
    await harness.create(name="all", source=source["name"])
    statuses = "select array_agg(status::text order by status) from deliveries"

    assert [await send(harness, source, DEEP, event_id="1") for _ in range(2)] == [200, 200]
    (dead,) = await harness.pages("/v1/dead-letters")
    assert (dead["consumer"], dead["reason"]) == ("filtered", "unfilterable")
    assert await sql(harness, statuses) == ["pending", "dead"]
    assert (await harness.get(f"/v1/receipts/{dead['receipt_id']}")).json()["diagnosis"]["code"] == "unfilterable"
    await assert_consistent_through(harness.database)

    await harness.send("POST", "/v1/dead-letters/redrive", {"reason": "unfilterable"})
    assert await sql(harness, statuses) == ["pending", "pending"]
