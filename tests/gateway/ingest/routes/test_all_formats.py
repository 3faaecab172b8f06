"""Tests that apply to every ingest format: a single event, a batch, and both CloudEvents modes."""

import json
from collections.abc import Awaitable, Callable
from typing import Any

import pytest

from tests.gateway.ingest.harness import JSON, MAX_PAYLOAD_BYTES, Harness, element

PostEvent = Callable[[Harness, str, str | None, bytes], Awaitable[Any]]
"""A function that posts a type, an idempotency key and a payload, and returns the 202 body or the problem document."""

PAYLOAD = b'{"n": 1}'


async def as_single_event(harness: Harness, event_type: str, name: str | None, payload: bytes) -> Any:
    headers = [JSON, ("Relay-Event-Type", event_type)]
    if name is not None:
        headers.append(("Idempotency-Key", name))
    return (await harness.request(headers=headers, body=payload)).json()


async def as_batch_element(harness: Harness, event_type: str, name: str | None, payload: bytes) -> Any:
    others = [element("other.one"), element("other.two")]
    reply = await harness.post_batch([others[0], element(event_type, name, payload), others[1]])
    assert reply.status == 202
    _, result, _ = reply.json()["data"]
    return result.get("error", result)


async def as_binary_cloudevent(harness: Harness, event_type: str, name: str | None, payload: bytes) -> Any:
    lines = [("ce-specversion", "1.0"), ("ce-id", name or "1"), ("ce-source", "/a"), ("ce-type", event_type)]
    return (await harness.request(headers=[JSON, *lines], body=payload)).json()


async def as_structured_cloudevent(harness: Harness, event_type: str, name: str | None, payload: bytes) -> Any:
    members = json.dumps({"specversion": "1.0", "id": name or "1", "source": "/a", "type": event_type}).encode()
    body = members[:-1] + b',"data":' + payload + b"}"
    return (await harness.request(headers=[("Content-Type", "application/cloudevents+json")], body=body)).json()


FORMATS: list[PostEvent] = [as_single_event, as_batch_element, as_binary_cloudevent, as_structured_cloudevent]
every_format = pytest.mark.parametrize("way", FORMATS, ids=lambda post: post.__name__)


async def count_events(harness: Harness, event_type: str = "order.made") -> int:
    (row,) = await harness.sql("select count(*) from journal where type = $1", event_type)
    count: int = row[0]
    return count


@every_format
async def test_expired_idempotency_key_starts_new_event(harness: Harness, way: PostEvent) -> None:
    """Two events are stored, and the third request replays the second response."""
    first = await way(harness, "order.made", "k", PAYLOAD)
    await harness.sql("update idempotency_keys set expires_at = now() - interval '1 second'")
    second = await way(harness, "order.made", "k", PAYLOAD)
    third = await way(harness, "order.made", "k", PAYLOAD)
    assert first["event_id"] == second["event_id"] == "k"
    assert first["receipt_id"] != second["receipt_id"]
    assert third == second
    assert await count_events(harness) == 2


@every_format
async def test_key_with_different_bytes_is_a_conflict(harness: Harness, way: PostEvent) -> None:
    """A different value, different whitespace and different members all conflict."""
    first = await way(harness, "order.made", "k", PAYLOAD)
    for changed in [b'{"n": 2}', b'{"n":1}', b'{"m": 0, "n": 1}']:
        other = await way(harness, "order.made", "k", changed)
        assert (other["status"], other["code"]) == (409, "idempotency_key_reused"), changed
    assert await way(harness, "order.made", "k", PAYLOAD) == first
    assert await count_events(harness) == 1


SUBSCRIPTIONS = {
    "exact": ["order.created"],
    "below": ["order.*"],
    "all": ["*"],
    "shouted": ["ORDER.CREATED"],
    "stem": ["order"],
    "twice": ["order.created", "order.created"],
    "overlapping": ["order.created", "order.*", "*"],
}
EXPECTED_CONSUMERS = {
    "order.created": {"exact", "below", "all", "twice", "overlapping"},
    "order.created_v2": {"below", "all", "overlapping"},
    "orderXcreated": {"all", "overlapping"},
    "order.created.eu": {"below", "all", "overlapping"},
    "Order.Created": {"all", "overlapping"},
    "order": {"all", "stem", "overlapping"},
}


@every_format
async def test_event_goes_once_to_each_matching_endpoint(harness: Harness, way: PostEvent) -> None:
    """Only `*` is special, matching is case-sensitive, and several matches produce one delivery."""
    for name, patterns in SUBSCRIPTIONS.items():
        await harness.subscribe(*patterns, name=name)
    for event_type, expected in EXPECTED_CONSUMERS.items():
        response = await way(harness, event_type, event_type, PAYLOAD)
        assert sorted(delivery["consumer"] for delivery in response["deliveries"]) == sorted(expected), event_type


def payload_of_size(size: int) -> bytes:
    """Return a JSON string of `size` bytes. It is mostly multibyte characters, so some straddle any boundary."""
    inner = size - 2
    return b'"' + "€".encode() * (inner // 3) + b"x" * (inner % 3) + b'"'


@pytest.mark.parametrize("post", FORMATS[:3], ids=lambda post: post.__name__)
async def test_payload_size_limit_is_exact(harness: Harness, post: PostEvent) -> None:
    """One more byte is rejected with the limit in the response. An accepted payload is never truncated."""
    for size in (MAX_PAYLOAD_BYTES - 1, MAX_PAYLOAD_BYTES):
        response = await post(harness, "order.made", str(size), payload_of_size(size))
        assert response["event_id"] == str(size)
    rejected = await post(harness, "order.made", "more", payload_of_size(MAX_PAYLOAD_BYTES + 1))
    assert (rejected["status"], rejected["code"]) == (413, "payload_too_large")
    assert rejected["limit_bytes"] == MAX_PAYLOAD_BYTES
    assert str(MAX_PAYLOAD_BYTES) in rejected["detail"]
    rows = await harness.sql("select payload from journal where type = 'order.made' order by length(payload)")
    assert [row["payload"] for row in rows] == [
        payload_of_size(MAX_PAYLOAD_BYTES - 1),
        payload_of_size(MAX_PAYLOAD_BYTES),
    ]


async def test_structured_cloudevent_limit_covers_whole_body(harness: Harness) -> None:
    rejected = await as_structured_cloudevent(harness, "order.made", None, payload_of_size(MAX_PAYLOAD_BYTES))
    assert (rejected["code"], rejected["limit_bytes"]) == ("payload_too_large", MAX_PAYLOAD_BYTES)
