"""Tests for `POST /v1/events`, on a real database."""

import hashlib
import json
from datetime import UTC, datetime, timedelta

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.events.routing import MAX_EVENT_TYPE_LENGTH
from relay.domain.telemetry.events import (
    AppendCommitted,
    DeadLettered,
    EventsAccepted,
    IdempotentReplay,
    RejectReason,
    RequestRefused,
    RequestServed,
)
from tests.gateway.ingest.harness import JSON, MAX_PAYLOAD_BYTES, TENANT, Harness, event

AWKWARD = '{"type": "invoice.paid",\n "n":1.0e400, "z":-0.0, "d":1,"d":2, "s":"\\ud800\\u0000é", "k":[]}'.encode()


async def test_202_body_describes_stored_event(harness: Harness) -> None:
    endpoint = await harness.subscribe("invoice.*", name='a "quoted" name')
    await harness.subscribe("order.*")
    before = datetime.now(UTC)
    reply = await harness.post()
    assert reply.status == 202
    assert reply.headers["content-type"] == "application/json"
    result = reply.json()
    (delivery,) = result.pop("deliveries")
    assert delivery.pop("id")
    assert delivery == {"endpoint_id": ids.write(ids.ENDPOINT, endpoint), "consumer": 'a "quoted" name'}
    assert result.pop("durability") == {"confirmed": 1, "of": 1}
    assert result.pop("journal_pos") == "p06:1"
    received = datetime.fromisoformat(result.pop("received_at"))
    assert timedelta(milliseconds=-1) < received - before <= datetime.now(UTC) - before
    receipt = ids.parse(ids.RECEIPT, result.pop("receipt_id"))
    assert ids.unix_ms(receipt) == received.timestamp() * 1000
    assert ids.parse(ids.EVENT, result.pop("event_id")) == receipt
    assert result == {}


async def test_receipt_is_readable_right_after_202(harness: Harness) -> None:
    await harness.subscribe()
    result = (await harness.post()).json()
    receipt = await harness.receipts.get(TENANT, ids.parse(ids.RECEIPT, result["receipt_id"]))
    assert receipt is not None
    assert [str(delivery.id) for delivery in receipt.deliveries] == [result["deliveries"][0]["id"]]
    assert (receipt.event_id, str(receipt.position)) == (result["event_id"], result["journal_pos"])
    assert 0 <= receipt.checked_us <= receipt.assigned_us


async def test_payload_is_stored_verbatim(harness: Harness) -> None:
    result = (await harness.post(AWKWARD)).json()
    receipt = ids.parse(ids.RECEIPT, result["receipt_id"])
    stored = await harness.receipts.payload(TENANT, receipt)
    view = await harness.receipts.get(TENANT, receipt)
    assert stored is not None
    assert view is not None
    assert stored.body == AWKWARD
    assert view.payload_sha256 == hashlib.sha256(AWKWARD).digest()


async def test_type_header_allows_any_bytes(harness: Harness) -> None:
    body = bytes(range(256))
    reply = await harness.request(
        headers=[("Relay-Event-Type", "image.made"), ("Content-Type", "image/png")], body=body
    )
    receipt = ids.parse(ids.RECEIPT, reply.json()["receipt_id"])
    stored = await harness.receipts.payload(TENANT, receipt)
    view = await harness.receipts.get(TENANT, receipt)
    assert stored is not None
    assert view is not None
    assert (stored.body, stored.content_type, view.type) == (body, "image/png", "image.made")


async def test_type_header_allows_empty_body(harness: Harness) -> None:
    assert (await harness.request(headers=[("Relay-Event-Type", "a")])).status == 202


async def test_forwarded_headers_are_stored(harness: Harness) -> None:
    trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
    await harness.post(event(), ("traceparent", trace), ("tracestate", "a=1"), ("Relay-Hops", "3"))
    (row,) = await harness.sql("select forwarded::text as forwarded, hops from journal")
    assert json.loads(row["forwarded"]) == [["traceparent", trace], ["tracestate", "a=1"]]
    assert row["hops"] == 3


async def test_unrouted_event_becomes_dead_letter(harness: Harness) -> None:
    await harness.subscribe("order.*")
    result = (await harness.post()).json()
    receipt = await harness.receipts.get(TENANT, ids.parse(ids.RECEIPT, result["receipt_id"]))
    assert result["deliveries"] == []
    assert receipt is not None
    assert receipt.reason is DeadReason.NO_ROUTE
    assert harness.recorder.of_type(DeadLettered) == [DeadLettered(None, DeadReason.NO_ROUTE, 1)]


async def test_idempotency_key_becomes_event_id(harness: Harness) -> None:
    assert (await harness.post(event(), ("Idempotency-Key", '"order-17"'))).json()["event_id"] == "order-17"


@pytest.mark.parametrize(
    ("headers", "body", "status", "code", "reason"),
    [
        ([], event(), 415, "content_type", RejectReason.CONTENT_TYPE),
        ([("Content-Type", "text/plain")], event(), 415, "content_type", RejectReason.CONTENT_TYPE),
        ([("Content-Type", "application/json; charset=test")], event(), 415, "content_type", RejectReason.CONTENT_TYPE),
        ([JSON, ("Content-Encoding", "gzip")], event(), 415, "content_type", RejectReason.CONTENT_TYPE),
        ([JSON], b"", 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b"{", 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b'{"type":"\xff"}', 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b"\xef\xbb\xbf" + event(), 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b"[" * 30_000, 400, "malformed", RejectReason.MALFORMED),
        ([JSON], event("a b"), 400, "malformed", RejectReason.MALFORMED),
        ([JSON], event("a" * (MAX_EVENT_TYPE_LENGTH + 1)), 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b"{}", 400, "type_missing", RejectReason.MALFORMED),
        ([JSON], b'{"type":7}', 400, "type_missing", RejectReason.MALFORMED),
        ([JSON, ("Idempotency-Key", "a b")], event(), 400, "malformed", RejectReason.MALFORMED),
        ([JSON, ("Idempotency-Key", "a"), ("Idempotency-Key", "b")], event(), 400, "malformed", RejectReason.MALFORMED),
        ([JSON, ("Relay-Hops", "9")], event(), 400, "relay_loop", RejectReason.LOOP),
        ([JSON, ("Relay-Hops", "x")], event(), 400, "malformed", RejectReason.MALFORMED),
        ([JSON], event(x="x" * MAX_PAYLOAD_BYTES), 413, "payload_too_large", RejectReason.SIZE),
    ],
)
async def test_rejected_event_is_counted_and_stores_nothing(
    harness: Harness, headers: list[tuple[str, str]], body: bytes, status: int, code: str, reason: RejectReason
) -> None:
    reply = await harness.request(headers=headers, body=body)
    assert (reply.status, reply.code) == (status, code)
    assert await harness.stored_nothing()
    assert harness.recorder.of_type(RequestRefused) == [RequestRefused(reason)]
    assert len(harness.recorder.of_type(RequestServed)) == 1


async def test_errors_follow_validation_order(harness: Harness) -> None:
    wrong: list[tuple[tuple[str, str], str]] = [
        (("Content-Type", "text/plain"), "content_type"),
        (("Relay-Hops", "9"), "relay_loop"),
        (("Idempotency-Key", " "), "malformed"),
    ]
    good = [JSON, ("Relay-Hops", "1"), ("Idempotency-Key", "k")]
    body = event(x="x" * MAX_PAYLOAD_BYTES)
    codes = []
    for fixed in range(4):
        headers = [*good[:fixed], *[header for header, _ in wrong[fixed:]]]
        codes.append((await harness.request(headers=headers, body=body)).code)
    assert codes == [*[code for _, code in wrong], "payload_too_large"]


async def test_payload_size_limit_is_exact(harness: Harness) -> None:
    padding = MAX_PAYLOAD_BYTES - len(event(x=""))
    exact = event(x="x" * padding)
    assert len(exact) == MAX_PAYLOAD_BYTES
    assert (await harness.request(body=exact)).status == 202
    assert (await harness.request(body=[exact[:7], exact[7:]], declared=False)).status == 202
    assert (await harness.request(body=[exact, b" "], declared=False)).code == "payload_too_large"


@pytest.mark.parametrize("method", ["GET", "PUT", "PATCH", "DELETE", "HEAD", "OPTIONS"])
async def test_only_post_is_allowed(harness: Harness, method: str) -> None:
    reply = await harness.request(method)
    assert (reply.status, reply.code, reply.headers["allow"]) == (405, "method_not_allowed", "POST")


async def test_disconnect_during_body_stores_nothing(harness: Harness) -> None:
    async def receive() -> dict[str, object]:
        return {"type": "http.disconnect"}

    async def send(_: object) -> None:
        raise AssertionError("no response may be sent after a disconnect")

    headers = [(b"content-type", b"application/json"), (b"content-length", b"10")]
    scope = {"type": "http", "method": "POST", "headers": headers, "query_string": b""}
    await harness.gateway.routes["/v1/events"](scope, receive, send)
    assert await harness.stored_nothing()


async def test_ingest_emits_telemetry_events(harness: Harness) -> None:
    await harness.subscribe()
    await harness.subscribe()
    await harness.post(event(), ("Idempotency-Key", "k"))
    await harness.post(event(), ("Idempotency-Key", "k"))
    (committed,) = harness.recorder.of_type(AppendCommitted)
    assert (committed.events, committed.deliveries, len(committed.seconds)) == (1, 2, 1)
    assert committed.seconds[0] > 0
    assert harness.recorder.of_type(EventsAccepted) == [EventsAccepted(1, 2, 0)]
    assert harness.recorder.of_type(IdempotentReplay) == [IdempotentReplay()]
    assert len(harness.recorder.of_type(RequestServed)) == 2
