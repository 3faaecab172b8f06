"""Tests for `?atomic=true` with Relay's own batch format."""

import json


async def post(harness, *event_ids, payload=1):
    body = json.dumps([{"type": "a", "event_id": each, "payload": payload} for each in event_ids]).encode()
    return await harness.request(
        headers=[("Content-Type", "application/json")], body=body, path="/v1/events/batch?atomic=true"
    )


async def test_every_event_needs_an_id(harness):
    reply = await post(harness, "1", None)
    assert (reply.status, reply.json().get("index")) == (400, 1)
    assert await harness.sql("select from journal") == []


async def test_error_during_the_write_fails_the_request(harness):
    await post(harness, "2", payload=2)
    reply = await post(harness, "1", "2")
    assert (reply.code, reply.json()["index"]) == ("idempotency_key_reused", 1)


async def test_retry_of_a_partly_stored_batch_stores_each_event_once(harness):
    await harness.sql("update tenants set events_per_second = 0.001")
    assert (await post(harness, "1")).status == 202
    reply = await post(harness, "1", "2", "3")
    assert (reply.status, "retry-after" in reply.headers) == (429, True)
    await harness.sql("update tenants set events_per_second = null")
    assert (await post(harness, "1", "2", "3")).status == 202
    assert sorted(row[0] for row in await harness.sql("select event_id from journal")) == ["1", "2", "3"]
