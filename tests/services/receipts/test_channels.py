"""Channels on native events."""

import pytest

from tests.support.asgi import call
from tests.support.latest_only import LatestOnly

CLOUDEVENT = b'{"specversion":"1.0","id":"1","source":"/a","type":"a"}'


async def post(harness, path, body, *channels, content_type="application/json"):
    headers = [("Content-Type", content_type), *(("Relay-Channels", each) for each in channels)]
    return await call(harness.app, "POST", path, headers=headers, body=body)


async def batch(harness, *channels, **fields):
    events = [{"type": "a", "payload": 1, "channels": each, **fields} for each in channels]
    return (await harness.send("POST", "/v1/events/batch?atomic=false", events)).json()["data"]


async def receipt(harness, accepted):
    return (await harness.send("GET", f"/v1/receipts/{accepted['receipt_id']}")).json()


@pytest.mark.parametrize(
    ("kind", "body"),
    [("json", b'{"type":"a"}'), ("cloudevents+json", CLOUDEVENT), ("cloudevents-batch+json", b"[%b]" % CLOUDEVENT)],
)
async def test_repeated_headers_form_one_list(harness, kind, body):
    await post(harness, "/v1/events", body, "v2, v1", "v2,eu", content_type=f"application/{kind}")
    (listed,) = (await harness.send("GET", "/v1/receipts")).json()["data"]
    assert listed["channels"] == ["v2", "v1", "eu"]


async def test_header_is_the_default_of_a_batch(harness):
    items = b",".join(b'{"type":"a","payload":1,"channels":%b}' % each for each in (b"null", b'["v2"]', b"[]"))
    results = (await post(harness, "/v1/events/batch", b"[%b]" % items, "v1")).json()["data"]
    assert [(await receipt(harness, each))["channels"] for each in results] == [["v1"], ["v2"], []]


async def test_invalid_channels_fail_only_their_event(harness):
    assert (await post(harness, "/v1/events", b'{"type":"a"}', "")).status == 400
    *invalid, _ = await batch(harness, "v1", [1], ["v1,v2"], [*"abcdef"], ["a"] * 10_000, ["v1"])
    assert {each["error"]["code"] for each in invalid} == {"malformed"}
    assert await harness.count("journal") == 1


@pytest.mark.parametrize("split", [0, 1, 3])
@pytest.mark.parametrize(("first", "conflicts"), [(["v1", "eu"], [3]), (None, [])])
async def test_key_conflicts_only_between_different_channels(harness, first, conflicts, split):
    channels = [first, None, ["eu", "v1"], ["v2"]]
    results = await batch(harness, *channels[:split], event_id="k")
    results += await batch(harness, *channels[split:], event_id="k")
    errors = {index: each["error"]["code"] for index, each in enumerate(results) if each != results[0]}
    assert errors == dict.fromkeys(conflicts, "idempotency_key_reused")
    assert await harness.count("journal") == 1


async def test_version_that_no_endpoint_wants_is_no_dead_letter(harness):
    await harness.create(channels=["v1"])
    for accepted in (await harness.post_event(Relay_Channels="v2"), *await batch(harness, ["v2"], None)):
        shown = await receipt(harness, accepted)
        assert shown["outcome"] == shown["diagnosis"]["code"] == "no_subscribers"
        (excluded,) = (await harness.get(f"/v1/receipts/{shown['receipt_id']}/excluded-endpoints")).json()["data"]
        assert (excluded["reason"], "v2" in excluded["text"]) == ("channels", bool(shown["channels"]))
    assert await harness.count("dead_letters_noted") == 0


async def test_erasure_removes_channels(harness):
    (accepted,) = await batch(harness, ["user_7"])
    await harness.send("DELETE", f"/v1/receipts/{accepted['receipt_id']}/payload")
    assert (await receipt(harness, accepted))["channels"] == []


@pytest.mark.parametrize(("subscribed", "sent"), [(["v1"], "v1"), (["v1", "v2"], "v2")])
async def test_only_a_subscribed_version_replaces_an_event(harness, subscribed, sent):
    latest = await LatestOnly.create(harness, channels=subscribed)
    for version in ("v1", "v2"):
        await batch(harness, [version], event_id=version, ordering_key="k")
    assert await latest.drain() == [sent]


async def test_forgotten_channels_are_logged_once(harness, caplog):
    await harness.create(channels=["v1"], event_types=["invoice.*"])
    await harness.create(name="filtered", event_types=["order.*"], filter={"type": "order.sent"})
    await harness.post_event(Relay_Channels="v2")
    for event_type in ("order.paid", "invoice.sent", "invoice.sent"):
        await harness.post_event(event_type)
    logged = [each.fields["event_type"] for each in caplog.records if each.msg == "event_without_channels"]
    assert logged == ["invoice.sent"]
