"""Tests for CloudEvents batches and the webhook handshake, on a real database."""

import json

import pytest

from tests.gateway.ingest.harness import MAX_PAYLOAD_BYTES, Harness

BATCH = ("Content-Type", "Application/CloudEvents-Batch+json; charset=utf-8")
PATHS = ["/v1/events", "/v1/events/batch"]


def cloudevent(event_id: str, **members: object) -> bytes:
    return json.dumps({"specversion": "1.0", "id": event_id, "source": "/shop", "type": "a:b", **members}).encode()


def array(*elements: bytes) -> bytes:
    return b" [\n%b ]" % b" ,\n".join(elements)


def results(reply) -> list[str]:
    assert (reply.status == 202) is all("error" not in each for each in reply.json()["data"]), reply.body
    return [each["error"]["code"] if "error" in each else each["event_id"] for each in reply.json()["data"]]


@pytest.mark.parametrize("path", PATHS)
async def test_batch_stores_each_valid_event_unchanged(harness: Harness, path: str) -> None:
    first, last = cloudevent("1", data="\ud800"), cloudevent("é 2", data={"n": [1.0]})
    body = array(first, b"7", cloudevent("3", source=None), cloudevent("4", data="x" * MAX_PAYLOAD_BYTES), last)

    reply = await harness.request(headers=[BATCH], body=body, path=path)

    assert results(reply) == ["1", "malformed", "malformed", "payload_too_large", "é 2"]
    rows = await harness.sql("select type, content_type, payload from journal order by event_id")
    assert [tuple(row) for row in rows] == [("a:b", "application/cloudevents+json", each) for each in (first, last)]


async def test_batch_shares_idempotency_keys_with_structured_mode(harness: Harness) -> None:
    alone = await harness.request(headers=[("Content-Type", "application/cloudevents+json")], body=cloudevent("1"))

    reply = await harness.request(headers=[BATCH], body=array(cloudevent("1"), cloudevent("1", data=2)))

    assert results(reply) == ["1", "idempotency_key_reused"]
    assert reply.json()["data"][0] == alone.json()


async def test_empty_batch_is_accepted(harness: Harness) -> None:
    assert results(await harness.request(headers=[BATCH], body=b"[]")) == []


@pytest.mark.parametrize(
    ("body", "status"),
    [(cloudevent("1"), 400), (b"[", 400), (array(*[b"1"] * 1001), 413)],
    ids=["object", "truncated", "too-many"],
)
async def test_invalid_batch_is_rejected(harness: Harness, body: bytes, status: int) -> None:
    assert (await harness.request(headers=[BATCH], body=body)).status == status


async def test_server_error_for_one_event_fails_the_batch(harness: Harness) -> None:
    await harness.gateway.drain(1.0)

    reply = await harness.request(headers=[BATCH], body=array(b"7", cloudevent("1")))

    assert (reply.status, reply.code) == (503, "draining")


@pytest.mark.parametrize("path", PATHS)
@pytest.mark.parametrize(("origin", "allowed"), [("events.example.com",) * 2, ("a.example.com, b.example.com", "*")])
async def test_handshake_allows_the_origin(harness: Harness, path: str, origin: str, allowed: str) -> None:
    headers = [("WebHook-Request-Origin", origin), ("WebHook-Request-Rate", "120")]

    reply = await harness.request("OPTIONS", headers=headers, path=path)

    assert (reply.status, reply.headers["allow"]) == (200, "POST")
    assert (reply.headers["webhook-allowed-origin"], reply.headers["webhook-allowed-rate"]) == (allowed, "*")


@pytest.mark.parametrize("path", PATHS)
async def test_atomic_batch_succeeds_only_if_every_event_is_stored(harness, path):
    async def post(*events, atomic="true"):
        return await harness.request(headers=[BATCH], body=array(*events), path=f"{path}?atomic={atomic}")

    reply = await post(cloudevent("1"), cloudevent("2", type="Object Created"))
    assert (reply.status, reply.json()["index"]) == (400, 1)
    assert (await post(cloudevent("1"), atomic="ture")).status == 400
    assert await harness.sql("select from journal") == []
    assert results(await post(cloudevent("1"), cloudevent("2"))) == ["1", "2"]
    assert (await post(cloudevent("1"), cloudevent("2", data=1))).code == "idempotency_key_reused"
