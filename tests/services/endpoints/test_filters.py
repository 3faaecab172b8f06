"""Test payload filters and the outcome `no_subscribers` through the API."""

import json

import pytest

from relay.domain.telemetry.events import DeadLettered, ReceiptsClosed
from tests.gateway.api.harness import ENDPOINTS, URL
from tests.support.consistency import assert_consistent_through

LARGE = {"data": {"amount": {"$gte": 100}}}


async def post(harness, amount, event_type="invoice.paid"):
    reply = await harness.send("POST", "/v1/events", {"type": event_type, "amount": amount})
    assert reply.status == 202, reply
    return reply.json()


async def receipt(harness, accepted):
    return (await harness.get(f"/v1/receipts/{accepted['receipt_id']}")).json()


def consumers(accepted):
    return [each["consumer"] for each in accepted["deliveries"]]


async def test_filter_narrows_only_its_endpoint(harness):
    assert (await harness.create(name="large", filter=LARGE))["filter"] == LARGE
    await harness.create(name="all")

    assert consumers(await post(harness, 100)) == ["large", "all"]
    assert consumers(await post(harness, 99)) == ["all"]


async def test_filtered_event_closes_without_dead_letter(harness):
    await harness.create(filter=LARGE)

    shown = await receipt(harness, await post(harness, 1))

    assert (shown["state"], shown["outcome"], shown["reason"]) == ("closed", "no_subscribers", None)
    assert await harness.pages("/v1/dead-letters") == []
    assert [each for each in harness.recorder.events if isinstance(each, DeadLettered | ReceiptsClosed)] == [
        ReceiptsClosed("no_subscribers", 1)
    ]
    await assert_consistent_through(harness.database)


async def test_unrouted_setting_applies_to_next_event(harness):
    before = await post(harness, 1)
    await harness.sql("update tenants set unrouted = 'close'")
    after = await post(harness, 1)

    assert (await receipt(harness, after))["outcome"] == "no_subscribers"
    assert [each["receipt_id"] for each in await harness.pages("/v1/dead-letters")] == [before["receipt_id"]]
    assert sum(isinstance(each, DeadLettered) for each in harness.recorder.events) == 1


@pytest.mark.parametrize("empty", [None, {}])
async def test_removed_filter_stops_applying_and_event_can_be_redriven(harness, empty):
    endpoint = await harness.create(name="ledger", filter=LARGE)
    rejected = await post(harness, 1)

    changed = await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"filter": empty})
    await harness.send("POST", f"/v1/receipts/{rejected['receipt_id']}/redrive", {})

    assert changed.json()["filter"] is None
    assert consumers(await post(harness, 1)) == ["ledger"]
    shown = await receipt(harness, rejected)
    assert (shown["state"], consumers(shown)) == ("open", ["ledger"])
    assert "dead_lettered" not in [each["what"] for each in shown["timeline"]]


async def test_redrive_of_unrouted_events_applies_filters(harness):
    small, large = await post(harness, 1), await post(harness, 500)
    await harness.create(name="large", filter=LARGE)

    reply = await harness.send("POST", "/v1/dead-letters/redrive", {})

    assert (reply.json()["count"], reply.json()["more"]) == (2, False)
    assert (await receipt(harness, small))["outcome"] == "no_subscribers"
    assert consumers(await receipt(harness, large)) == ["large"]
    await assert_consistent_through(harness.database)


async def test_invalid_filter_points_at_the_place(harness):
    reply = await harness.send("POST", ENDPOINTS, {"url": URL, "filter": {"$or": [{"data": {"a/b": {"$gte": []}}}]}})

    assert reply.status == 422
    assert [each["pointer"] for each in reply.json()["errors"]] == ["/filter/$or/0/data/a~1b/$gte"]


async def test_filter_can_be_tried_without_saving(harness):
    endpoint = await harness.create(event_types=["invoice.*"])
    path = f"{ENDPOINTS}/{endpoint['id']}"
    posted = [await post(harness, amount) for amount in (100, 1, 200)]
    await post(harness, 300, "refund.made")

    tested = (await harness.send("POST", f"{path}/filter/test", {"filter": LARGE})).json()

    assert (tested["examined"], tested["matched"]) == (3, 2)
    assert [each["receipt_id"] for each in tested["samples"]] == [posted[2]["receipt_id"], posted[0]["receipt_id"]]
    assert (await harness.get(path)).json()["filter"] is None


async def test_filter_test_skips_events_outside_the_endpoints_channels(harness):
    endpoint = await harness.create(channels=["eu"])
    in_channel, _ = [await post(harness, 100) for _ in range(2)]
    await harness.sql("update journal set channels = '{eu}' where event_id = $1", in_channel["event_id"])

    tested = (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/filter/test", {"filter": LARGE})).json()

    assert (tested["examined"], [each["receipt_id"] for each in tested["samples"]]) == (1, [in_channel["receipt_id"]])


async def test_filter_with_an_unreadable_time_is_saved_with_a_warning(harness):
    unreadable = {"time": {"$gte": "12/31/2025"}}
    created = await harness.create(filter=unreadable)
    path = f"{ENDPOINTS}/{created['id']}"
    fixed = (await harness.send("PATCH", path, {"filter": {"type": "order.paid"}})).json()
    tested = [
        (await harness.send("POST", f"{path}/filter/test", {"filter": each})).json()
        for each in (unreadable, LARGE, None)
    ]
    assert [len(each["warnings"]) for each in (created, fixed, *tested)] == [1, 0, 1, 0, 0]


@pytest.mark.parametrize("bound", [200, "200.00"])
async def test_amounts_in_strings_are_compared_by_value(harness, bound):
    pattern = {"data": {"amount": {"$gte": bound}}}
    endpoint = await harness.create(filter=pattern)
    amounts = ["1234.50", "250.00", "30.00", "9.99"]

    assert [each for each in amounts if consumers(await post(harness, each))] == ["1234.50", "250.00"]
    tested = (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/filter/test", {"filter": pattern})).json()
    assert (tested["matched"], tested["warnings"], endpoint["warnings"]) == (2, [], [])


async def test_filter_that_can_never_match_is_rejected_unless_it_is_stored(harness):
    listed = {"type": ["order.paid", "order.sent"]}
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"

    created = await harness.send("POST", ENDPOINTS, {"name": "listed", "url": URL, "filter": listed})
    changed = await harness.send("PATCH", path, {"filter": listed})
    for reply in (created, changed):
        assert (reply.status, reply.json()["errors"][0]["pointer"]) == (422, "/filter/type")

    await harness.sql("update endpoints set filter = $1::text::jsonb", json.dumps(listed))
    edited = await harness.send("PATCH", path, {"filter": listed, "description": "Still editable"})
    assert (edited.status, edited.json()["filter"]) == (200, listed)
