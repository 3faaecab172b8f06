"""Tests for CloudEvents at `POST /v1/events`, on a real database."""

import asyncio
import json
from typing import Any

import pytest

from relay.domain import ids
from relay.domain.events.cloudevents import CloudEvent
from relay.domain.telemetry.events import RejectReason, RequestRefused
from tests.gateway.ingest.harness import TENANT, Harness
from tests.support.asgi import Reply

STRUCTURED = ("Content-Type", "application/cloudevents+json; charset=UTF-8")
REQUIRED_HEADERS = {"ce-specversion": "1.0", "ce-id": "A-1", "ce-source": "/billing", "ce-type": "invoice.paid"}
MEMBERS: dict[str, object] = {"specversion": "1.0", "id": "A-1", "source": "/billing", "type": "invoice.paid"}


async def post_binary(
    harness: Harness, body: bytes = b'{"n":1.0}', content_type: str = "application/json", **changed: str | None
) -> Reply:
    """Post an event in binary mode. `ce_subject="x"` sets a header, and None omits one."""
    headers = {**REQUIRED_HEADERS, **{name.replace("_", "-", 1): value for name, value in changed.items()}}
    lines = [(name, value) for name, value in headers.items() if value is not None]
    return await harness.request(headers=[("Content-Type", content_type), *lines], body=body)


async def post_structured(harness: Harness, *headers: tuple[str, str], **members: object) -> Reply:
    """Post an event in structured mode, with these additional members."""
    return await harness.request(headers=[STRUCTURED, *headers], body=json.dumps({**MEMBERS, **members}).encode())


async def journal_row(harness: Harness, reply: Reply) -> dict[str, Any]:
    """Return the event's journal row."""
    assert reply.status == 202, reply.body
    receipt = ids.parse(ids.RECEIPT, reply.json()["receipt_id"])
    (row,) = await harness.sql("select *, forwarded::text as kept from journal where receipt_id = $1", receipt)
    return {**row, "kept": [] if row["kept"] is None else json.loads(row["kept"])}


async def test_binary_mode_reads_and_forwards_headers(harness: Harness) -> None:
    reply = await post_binary(harness, b'{"n":1.0}', ce_subject="Euro%20%E2%82%AC", ce_time="2018-04-05T17:31:00Z")
    assert reply.json()["event_id"] == "A-1"
    row = await journal_row(harness, reply)
    assert (row["type"], row["event_id"], row["payload"]) == ("invoice.paid", "A-1", b'{"n":1.0}')
    assert row["content_type"] == "application/json"
    sent = {**REQUIRED_HEADERS, "ce-subject": "Euro%20%E2%82%AC", "ce-time": "2018-04-05T17:31:00Z"}
    assert row["kept"] == [[name, value] for name, value in sent.items()]


async def test_binary_mode_accepts_any_body(harness: Harness) -> None:
    row = await journal_row(harness, await post_binary(harness, bytes(range(256)), "image/png"))
    assert (row["payload"], row["content_type"]) == (bytes(range(256)), "image/png")
    empty = await harness.request(headers={**REQUIRED_HEADERS, "ce-id": "A-2"}.items())
    assert (await journal_row(harness, empty))["payload"] == b""


async def test_structured_mode_stores_whole_body(harness: Harness) -> None:
    body = (
        b' {"specversion":"1.0","type":"invoice.paid", "source":"/billing","id":"A-\\u00e9 1",'
        b'"time":null,"ext":true,"num":-5,"data":{"x":1.0e400,"x":"\\ud800"}}\n'
    )
    reply = await harness.request(headers=[STRUCTURED, ("ce-id", "ignored")], body=body)
    row = await journal_row(harness, reply)
    assert (row["type"], row["event_id"], row["payload"]) == ("invoice.paid", "A-é 1", body)
    assert row["content_type"] == STRUCTURED[1]
    assert row["kept"] == []


async def test_surrogate_pair_is_decoded_next_to_lone_surrogate(harness: Harness) -> None:
    body = b'{"specversion":"1.0","type":"a","source":"/b","id":"\\ud83d\\ude00","data":"\\ud83d"}'
    row = await journal_row(harness, await harness.request(headers=[STRUCTURED], body=body))
    assert (row["event_id"], row["payload"]) == ("😀", body)


@pytest.mark.parametrize("mode", [post_binary, post_structured])
async def test_source_and_id_are_the_idempotency_key(harness: Harness, mode: Any) -> None:
    """The same pair replays the response, or conflicts if the body differs. Another pair is a new event."""
    first, again = await mode(harness), await mode(harness)
    assert (again.status, again.body) == (202, first.body)
    assert again.headers["relay-idempotent-replay"] == "true"
    (row,) = await harness.sql("select key from idempotency_keys")
    assert row["key"] == CloudEvent("A-1", "/billing", "invoice.paid").key
    other = await post_binary(harness, b"{}") if mode is post_binary else await post_structured(harness, data=2)
    assert (other.status, other.code) == (409, "idempotency_key_reused")
    other_source = (
        await post_binary(harness, ce_source="/orders")
        if mode is post_binary
        else await post_structured(harness, source="/orders")
    )
    assert other_source.json()["event_id"] == "A-1"
    assert await harness.count("journal") == 2


async def test_concurrent_duplicates_store_one_event(harness: Harness) -> None:
    replies = await asyncio.gather(*[post_binary(harness) for _ in range(100)])
    assert {(reply.status, reply.body) for reply in replies} == {(202, replies[0].body)}
    assert await harness.count("journal") == 1


async def test_idempotency_header_overrides_key_but_not_event_id(harness: Harness) -> None:
    key = ("Idempotency-Key", "mine")
    first = await post_structured(harness, key)
    assert first.json()["event_id"] == "A-1"
    assert (await post_structured(harness, key)).body == first.body
    assert (await harness.sql("select key from idempotency_keys"))[0]["key"] == "mine"
    assert (await post_structured(harness)).body != first.body


async def test_unencoded_attributes_are_accepted(harness: Harness) -> None:
    reply = await post_binary(harness, ce_id="x y 1", ce_source="/a%20b", ce_subject="100% sure", ce_numext="5")
    row = await journal_row(harness, reply)
    assert row["event_id"] == "x y 1"
    assert ["ce-source", "/a%20b"] in row["kept"]
    assert (await harness.sql("select key from idempotency_keys"))[0]["key"] == CloudEvent("x y 1", "/a%20b", "").key


async def test_header_is_decoded_as_utf8(harness: Harness) -> None:
    row = await journal_row(harness, await post_binary(harness, ce_id="é".encode().decode("latin-1")))
    assert row["event_id"] == "é"
    assert ["ce-id", "é"] in row["kept"]


async def test_encoded_and_plain_ids_are_one_event(harness: Harness) -> None:
    assert (await post_binary(harness, ce_id="%41-1")).body == (await post_binary(harness)).body


async def test_trace_context_is_forwarded_with_attributes(harness: Harness) -> None:
    trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
    row = await journal_row(harness, await post_binary(harness, traceparent=trace))
    assert row["kept"] == [["traceparent", trace], *[[name, value] for name, value in REQUIRED_HEADERS.items()]]


async def test_type_header_must_match_event_type(harness: Harness) -> None:
    assert (await post_structured(harness, ("Relay-Event-Type", "invoice.paid"))).status == 202
    reply = await post_structured(harness, ("Relay-Event-Type", "invoice.void"))
    assert (reply.status, reply.code) == (400, "malformed")
    assert "Relay-Event-Type" in reply.json()["detail"]


async def test_unsupported_format_is_opaque_with_type_header(harness: Harness) -> None:
    kind = "application/cloudevents-batch+json"
    reply = await harness.request(headers=[("Content-Type", kind), ("Relay-Event-Type", "ce.batch")], body=b"[1]")
    row = await journal_row(harness, reply)
    assert (row["content_type"], row["payload"], row["type"]) == (kind, b"[1]", "ce.batch")


@pytest.mark.parametrize(
    ("content_type", "code", "reason"),
    [
        ("application/cloudevents-batch+avro", "content_type", RejectReason.CONTENT_TYPE),
        ("application/cloudevents+json; charset=test", "content_type", RejectReason.CONTENT_TYPE),
        ("application/cloudevents+json; charset=utf-16", "content_type", RejectReason.CONTENT_TYPE),
        ("application/json", "malformed", RejectReason.MALFORMED),
        ("application/cloudevents+json", "malformed", RejectReason.MALFORMED),
    ],
)
async def test_rejected_event_is_counted_and_stores_nothing(
    harness: Harness, content_type: str, code: str, reason: RejectReason
) -> None:
    reply = await post_binary(harness, b"{}", content_type, ce_source=None)
    assert reply.code == code
    assert await harness.stored_nothing()
    assert harness.recorder.of_type(RequestRefused) == [RequestRefused(reason)]


@pytest.mark.parametrize("name", ["id", "source", "type", "subject"])
@pytest.mark.parametrize("value", [3, True])
async def test_string_attributes_reject_other_types(harness: Harness, name: str, value: object) -> None:
    reply = await post_structured(harness, **{name: value})
    assert (reply.status, reply.code) == (400, "malformed")


async def test_receipt_has_cloudevent_id_and_type(harness: Harness) -> None:
    reply = await post_binary(harness)
    receipt = await harness.receipts.get(TENANT, ids.parse(ids.RECEIPT, reply.json()["receipt_id"]))
    assert receipt is not None
    assert (receipt.event_id, receipt.type) == ("A-1", "invoice.paid")


@pytest.mark.parametrize("path", ["/v1/events", "/v1/events/batch"])
async def test_batch_returns_first_error_if_nothing_is_accepted(harness: Harness, path: str) -> None:
    async def post(*events: object) -> Reply:
        headers = [("Content-Type", "application/cloudevents-batch+json")]
        return await harness.request(path=path, headers=headers, body=json.dumps(events).encode())

    malformed, conflicting = {**MEMBERS, "id": 1}, {**MEMBERS, "data": 2}
    assert (await post(malformed, malformed)).status == 400
    assert await harness.stored_nothing()
    assert (await post(malformed, MEMBERS)).status == 400
    assert (await post(MEMBERS, MEMBERS)).status == 202  # A duplicate counts as accepted.
    assert (await post(conflicting, malformed)).status == 409
