"""A vendor's event reaches only an endpoint that names the vendor."""

import pytest

from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import disable_as_failing
from tests.services.resending.recoveries import SINCE, recover
from tests.services.resending.replays import pending, replay
from tests.services.sources.links import post
from tests.services.sources.management import create_vendor

UNNAMED = [{}, {"event_types": ["*.paid"]}, {"event_types": ["*", "pay.refunded"]}, {"wildcard_sources": ["other"]}]
NAMED = [{"source": "pay"}, {"event_types": ["pay.*"]}, {"event_types": ["pay.paid"]}, {"wildcard_sources": ["pay"]}]


async def create_source(harness):
    fields = {"name": "pay", "provider": "token", "type_prefix": "pay"}
    return (await harness.send("POST", "/v1/sources", fields)).json()


@pytest.fixture
async def source(harness):
    await create_vendor(harness, "other")
    return await create_source(harness)


async def create_all(harness, subscriptions):
    return [await harness.create(**fields) for fields in subscriptions]


async def recipients(harness, receipt):
    return {each["endpoint_id"] for each in (await harness.get(f"/v1/receipts/{receipt}")).json()["deliveries"]}


def ids_of(endpoints):
    return {endpoint["id"] for endpoint in endpoints}


async def test_only_endpoints_that_name_the_vendor_get_its_event(harness, source):
    unnamed, named = await create_all(harness, UNNAMED), await create_all(harness, NAMED)
    receipt = await post(harness, source)
    assert await recipients(harness, receipt) == ids_of(named)
    excluded = (await harness.get(f"/v1/receipts/{receipt}/excluded-endpoints")).json()["data"]
    assert {each["endpoint_id"]: each["reason"] for each in excluded} == dict.fromkeys(ids_of(unnamed), "event_types")

    own = await harness.post_event("pay.paid")
    assert await recipients(harness, own["receipt_id"]) == ids_of(unnamed + named[1:])


async def test_resend_of_an_unrouted_event_needs_a_named_vendor(harness, source):
    receipt = await post(harness, source)
    await create_all(harness, UNNAMED)
    await harness.send("POST", f"/v1/receipts/{receipt}/redrive", {})
    assert await recipients(harness, receipt) == set()
    named = await create_all(harness, NAMED)
    await harness.send("POST", f"/v1/receipts/{receipt}/redrive", {})
    assert await recipients(harness, receipt) == ids_of(named)


@pytest.mark.parametrize("is_marked", [True, False])
async def test_replays_and_filter_tests_need_a_named_vendor(harness, source, is_marked):
    await post(harness, source)
    if not is_marked:  # As 0.3.0 stored it.
        await harness.sql("update journal set forwarded = null")
    await harness.sql("update sources set awaits_handler = false")  # A first handler would get the event unasked.
    for subscriptions, count in ((UNNAMED, 0), (NAMED, 1)):
        for endpoint in await create_all(harness, subscriptions):
            tested = await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/filter/test", {"filter": {}})
            assert tested.json()["matched"] == count
            assert await replay(harness, endpoint, "all") == count


async def test_recovery_sends_the_skipped_events_of_vendors_that_were_named(harness, source):
    subscriptions = [{"when_disabled": "skip"}, {"when_disabled": "skip", "wildcard_sources": ["pay"]}]
    endpoints = unnamed, named = await create_all(harness, subscriptions)
    for endpoint in endpoints:
        await disable_as_failing(harness, endpoint)
    receipt = await post(harness, source)
    for endpoint in endpoints:
        await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"event_types": ["pay.*"], "wildcard_sources": []})
    await recover(harness)
    assert (await pending(harness, unnamed), (await pending(harness, named)).keys()) == ({}, {receipt})


async def test_recovery_of_missing_events_needs_a_named_vendor(harness, source):
    receipt = await post(harness, source)
    unnamed, named = await create_all(harness, UNNAMED), await create_all(harness, NAMED)
    for endpoint in unnamed + named:
        await recover(harness, endpoint=endpoint["id"], missing_since=SINCE["since"])
    assert await recipients(harness, receipt) == ids_of(named)


async def test_preview_counts_the_events_of_a_removed_wildcard_source(harness, source):
    endpoint = await harness.create(wildcard_sources=["pay"])
    await post(harness, source)
    await harness.post_event()
    entry = {endpoint["name"]: {"wildcard_sources": []}}
    reply = await harness.send("POST", "/v1/config/apply", {"config": {"endpoints": entry}, "dry_run": True})
    assert reply.json()["impact"]["removed"] == 1


async def test_recreated_source_does_not_reach_the_wildcard(harness, source):
    endpoint = await harness.create(wildcard_sources=["other", "pay"])
    await post(harness, source)
    assert (await harness.send("DELETE", f"/v1/sources/{source['id']}")).status == 204
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()["wildcard_sources"] == ["other"]
    assert await recipients(harness, await post(harness, await create_source(harness))) == set()
