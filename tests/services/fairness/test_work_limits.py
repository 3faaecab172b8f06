"""Slow filters get one work limit for a request. The response says where it stopped, and no event is lost."""

from tests.gateway.api.harness import ENDPOINTS
from tests.services.resending.replays import replay
from tests.support.credentials import bearer

SLOW = {"data": {"$or": [{"items": -number} for number in range(1, 29)]}}
"""It takes over half of an event's work limit to find that a payload of `publish` does not match."""


async def publish(harness, count, last_item=0):
    receipts = []
    for _ in range(count):
        reply = await harness.send("POST", "/v1/events", {"type": "order.paid", "items": [0] * 12_000 + [last_item]})
        receipts.append(reply.json()["receipt_id"])
    return receipts


async def test_excluded_endpoints_share_one_limit(harness):
    endpoints = [await harness.create(filter={"id": "other"}) for _ in range(4)]
    [receipt] = await publish(harness, 1)
    for endpoint in endpoints[1:3]:
        await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"filter": SLOW})
    path = f"/v1/receipts/{receipt}/excluded-endpoints"
    listed = (await harness.get(path)).json()["data"]
    [unchecked] = [row for row in listed if row["reason"] != "filter"]
    assert unchecked["reason"] == "unknown"
    [alone] = (await harness.get(f"{path}?endpoint={unchecked['endpoint_id']}")).json()["data"]
    assert alone["reason"] == "filter"


async def test_filter_test_stops_inside_a_batch_and_warns(harness):
    path = f"{ENDPOINTS}/{(await harness.create())['id']}/filter/test"
    await publish(harness, 30)
    slow = (await harness.send("POST", path, {"filter": SLOW})).json()
    assert (slow["examined"] < 30, len(slow["warnings"])) == (True, 1)
    quick = (await harness.send("POST", path, {"filter": {"id": "other"}})).json()
    assert (quick["examined"], quick["warnings"]) == (30, [])


async def test_resend_of_unrouted_events_continues_in_the_next_call(harness):
    await publish(harness, 8, last_item=-28)
    await harness.create(filter=SLOW)
    first, second = [
        (await harness.send("POST", "/v1/dead-letters/redrive", {"reason": "no_route"})).json() for _ in range(2)
    ]
    assert (first["more"], second["more"]) == (True, False)
    assert await harness.count("deliveries") == 8


async def test_replay_continues_in_its_next_step(harness):
    await harness.create()
    await publish(harness, 8, last_item=-28)
    assert await replay(harness, await harness.create(filter=SLOW)) == 8


async def test_listener_continues_on_the_next_page(harness, organization):
    source = (await harness.send("POST", "/v1/sources", {"name": "shop", "auth": ["bearer"]})).json()
    harness.default_headers[:] = [bearer(source["secret"])]
    receipts = await publish(harness, 8)
    organization.act_in()
    await harness.create(source="shop", filter=SLOW)
    first = (await harness.send("POST", "/v1/listen", {"sources": ["shop"], "after": 0})).json()
    assert len(first["data"]) < 8
    second = (await harness.send("POST", "/v1/listen", {"sources": ["shop"], "after": first["next_after"]})).json()
    assert [event["receipt_id"] for event in first["data"] + second["data"]] == receipts
