"""Tests for `POST /v1/events/batch`, on a real database."""

import asyncio
import hashlib
import json
from typing import Any

import pytest

from relay.domain import ids
from relay.domain.telemetry.events import (
    AppendCommitted,
    EventsAccepted,
    IdempotentReplay,
    RejectReason,
    RequestRefused,
    RequestServed,
)
from relay.gateway.ingest.append.groups import MAX_ROWS
from tests.gateway.ingest.harness import (
    BATCH_PATH,
    JSON,
    MAX_BATCH_BYTES,
    MAX_PAYLOAD_BYTES,
    TENANT,
    Harness,
    element,
    event,
)
from tests.support.asgi import Reply

KEY = ("Idempotency-Key", "order-17")


def results(reply: Reply) -> list[Any]:
    assert (reply.status, reply.headers["content-type"]) == (202, "application/json")
    document = reply.json()
    assert set(document) == {"data"}
    data: list[Any] = document["data"]
    return data


def codes(reply: Reply) -> list[str]:
    """Return `stored` for each event that has a receipt, and the error code for each other event."""
    return ["stored" if "receipt_id" in result else result["error"]["code"] for result in results(reply)]


async def test_results_match_single_posts_in_order(harness: Harness) -> None:
    await harness.subscribe("order.*")
    first, second = results(await harness.post_batch([element("order.made", "a"), element("invoice.paid")]))
    single = (await harness.post()).json()
    assert first.keys() == second.keys() == single.keys()
    assert first["event_id"] == "a"
    assert second["event_id"].startswith("evt_")
    assert [result["journal_pos"] for result in (first, second)] == ["p06:1", "p06:2"]
    assert [len(result["deliveries"]) for result in (first, second)] == [1, 0]


async def test_payload_is_stored_verbatim_as_json(harness: Harness) -> None:
    payloads = [b'{ "n":1.0e400,  "d":1,"d":2, "s":"\\ud800\\u0000"}', '[ 1,\t"é" ]'.encode(), b"null"]
    written = results(await harness.post_batch([element(payload=payload) for payload in payloads]))
    for payload, result in zip(payloads, written, strict=True):
        receipt = ids.parse(ids.RECEIPT, result["receipt_id"])
        stored = await harness.receipts.payload(TENANT, receipt)
        view = await harness.receipts.get(TENANT, receipt)
        assert stored is not None
        assert view is not None
        assert (stored.body, stored.content_type) == (payload, "application/json")
        assert view.payload_sha256 == hashlib.sha256(payload).digest()


async def test_thousand_events_use_one_append(harness: Harness) -> None:
    for _ in range(2):
        await harness.subscribe()
    accepted = results(await harness.post_batch([element(payload=b'{"n":%d}' % n) for n in range(1000)]))
    (committed,) = harness.recorder.of_type(AppendCommitted)
    assert (committed.events, committed.deliveries, len(committed.seconds)) == (1000, 2000, 1000)
    assert harness.recorder.of_type(EventsAccepted) == [EventsAccepted(1000, 2000, 0)]
    assert len(harness.recorder.of_type(RequestServed)) == 1
    rows = await harness.sql("select count(distinct xmin::text) from journal")
    assert rows[0][0] == 1
    order = await harness.sql("select 'p06:' || number as position, payload from journal order by number")
    assert [row["position"] for row in order] == [result["journal_pos"] for result in accepted]
    assert [row["payload"] for row in order] == [b'{"n":%d}' % n for n in range(1000)]


async def test_batch_is_not_split_across_appends(harness: Harness) -> None:
    for _ in range(2):
        await harness.subscribe()
    async with harness.appends_blocked():
        blocker = asyncio.create_task(harness.post())
        await harness.until_append_blocks()
        waiting = [
            asyncio.create_task(post)
            for post in (harness.post(), harness.post(), harness.post_batch([element()] * 1000))
        ]
        await harness.until_queued(1002)
    assert (await blocker).status == 202
    *singles, batch = [await each for each in waiting]
    assert codes(batch) == ["stored"] * 1000
    assert MAX_ROWS < 2 * 1002
    assert [committed.events for committed in harness.recorder.of_type(AppendCommitted)] == [1, 1002]
    assert [reply.status for reply in singles] == [202, 202]


async def test_invalid_event_does_not_affect_others(harness: Harness) -> None:
    bad = [b"7", b'{"payload":1}', element("a b"), element(event_id="a b"), b'{"type":"a"}']
    too_large = element(payload=b'"%b"' % (b"x" * MAX_PAYLOAD_BYTES))
    unknown = b'{"type":"a","payload":1,"data":2}'
    reply = await harness.post_batch([element(event_id="first"), *bad, too_large, unknown, element(event_id="last")])
    assert codes(reply) == [
        "stored", "malformed", "type_missing", "malformed", "malformed", "malformed", "payload_too_large", "malformed",
        "stored",
    ]  # fmt: skip
    rows = await harness.sql("select event_id from journal order by number")
    assert [row["event_id"] for row in rows] == ["first", "last"]
    rejections = harness.recorder.of_type(RequestRefused)
    assert rejections.count(RequestRefused(RejectReason.MALFORMED)) == 6
    assert rejections.count(RequestRefused(RejectReason.SIZE)) == 1


async def test_event_error_is_a_problem_document(harness: Harness) -> None:
    (result,) = results(await harness.post_batch([element(payload=b'"%b"' % (b"x" * MAX_PAYLOAD_BYTES))]))
    problem = result["error"]
    assert (problem["status"], problem["limit_bytes"]) == (413, MAX_PAYLOAD_BYTES)
    assert str(MAX_PAYLOAD_BYTES) in problem["detail"]
    assert problem["type"] == "/docs#payload_too_large"


async def test_empty_batch_returns_empty_list(harness: Harness) -> None:
    assert results(await harness.post_batch(b"[]")) == []
    assert await harness.stored_nothing()


async def test_duplicate_key_in_batch_acts_like_second_request(harness: Harness) -> None:
    await harness.subscribe()
    elements = [
        element(event_id="k", payload=b"1"),
        element(event_id="other", payload=b"1"),
        element(event_id="k", payload=b"1"),
        element(event_id="k", payload=b"2"),
        element("order.made", event_id="k", payload=b"1"),
        element(event_id="k", payload=b"1"),
    ]
    reply = await harness.post_batch(elements)
    assert codes(reply) == ["stored", "stored", "stored", "idempotency_key_reused", "idempotency_key_reused", "stored"]
    first, _, again, *_, last = results(reply)
    assert first == again == last
    assert await harness.count("journal") == 2
    assert len(harness.recorder.of_type(IdempotentReplay)) == 2
    assert harness.recorder.of_type(RequestRefused) == [RequestRefused(RejectReason.IDEMPOTENCY)] * 2


async def test_repeated_batch_returns_identical_body(harness: Harness) -> None:
    elements = [element(event_id=f"order-{n}", payload=b'{"n":%d}' % n) for n in range(100)]
    first = await harness.post_batch(elements)
    async with Harness.start(harness.dsn) as restarted:
        again = await restarted.post_batch(elements)
    assert again.body == first.body
    assert await harness.count("journal") == 100


async def test_batch_and_single_post_share_idempotency_keys(harness: Harness) -> None:
    """The same type and bytes count as the same request. Anything else is a conflict."""
    body = event()
    single = await harness.post(body, KEY)
    same, other = element(event_id="order-17", payload=body), element(event_id="order-17", payload=body + b" ")
    assert results(await harness.post_batch([same])) == [single.json()]
    # Whitespace around a payload is not part of it.
    assert results(await harness.post_batch([other])) == [single.json()]
    assert codes(await harness.post_batch([element(event_id="order-17", payload=event(n=1))])) == [
        "idempotency_key_reused"
    ]
    assert await harness.count("journal") == 1


async def test_concurrent_batches_in_two_processes_store_each_key_once(harness: Harness) -> None:
    """Every result for a key is identical, whichever request wins."""
    elements = [element(event_id=f"order-{n}") for n in range(40)]
    async with Harness.start(harness.dsn) as other:
        posts = [each.post_batch(elements if n % 2 else elements[::-1]) for n in range(5) for each in (harness, other)]
        replies = await asyncio.gather(*posts)
    by_key: dict[str, set[str]] = {}
    for reply in replies:
        for result in results(reply):
            by_key.setdefault(result["event_id"], set()).add(json.dumps(result))
    assert len(by_key) == 40
    assert all(len(responses) == 1 for responses in by_key.values())
    assert await harness.count("journal") == 40


async def test_request_headers_apply_to_each_event(harness: Harness) -> None:
    trace = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
    headers = [("traceparent", trace), ("tracestate", "a=1"), ("Relay-Hops", "3")]
    await harness.post_batch([element(), element()], *headers)
    rows = await harness.sql("select forwarded::text as forwarded, hops from journal")
    assert [json.loads(row["forwarded"]) for row in rows] == [[["traceparent", trace], ["tracestate", "a=1"]]] * 2
    assert [row["hops"] for row in rows] == [3, 3]


@pytest.mark.parametrize(
    ("headers", "body", "status", "code", "reason"),
    [
        ([], b"[]", 415, "content_type", RejectReason.CONTENT_TYPE),
        ([("Content-Type", "text/plain")], b"[]", 415, "content_type", RejectReason.CONTENT_TYPE),
        (
            [("Content-Type", "multipart/form-data; boundary=zz")],
            b"no boundary\r\n" * 500, 415, "content_type", RejectReason.CONTENT_TYPE,
        ),
        (
            [("Content-Type", "application/x-www-form-urlencoded")],
            b"&" * 100_000, 415, "content_type", RejectReason.CONTENT_TYPE,
        ),
        (
            [("Content-Type", "text/plain"), ("Relay-Event-Type", "a")],
            b"[]", 415, "content_type", RejectReason.CONTENT_TYPE,
        ),
        ([("Content-Type", "application/json; charset=test")], b"[]", 415, "content_type", RejectReason.CONTENT_TYPE),
        ([("Content-Type", "application/json; charset=utf-16")], b"[]", 415, "content_type", RejectReason.CONTENT_TYPE),
        (
            [("Content-Type", "application/cloudevents+json")],
            b"[]", 415, "content_type", RejectReason.CONTENT_TYPE,
        ),
        ([JSON, ("Content-Encoding", "gzip")], b"[]", 415, "content_type", RejectReason.CONTENT_TYPE),
        ([JSON, KEY], b"[]", 400, "malformed", RejectReason.MALFORMED),
        ([JSON, ("Relay-Event-Type", "a")], b"[]", 400, "malformed", RejectReason.MALFORMED),
        ([JSON, ("ce-id", "a")], b"[]", 400, "malformed", RejectReason.MALFORMED),
        ([JSON, ("Relay-Hops", "9")], b"[]", 400, "relay_loop", RejectReason.LOOP),
        ([JSON], b"", 400, "malformed", RejectReason.MALFORMED),
        ([JSON], event(), 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b'["\xff"]', 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b"\xef\xbb\xbf[]", 400, "malformed", RejectReason.MALFORMED),
        ([JSON], "[]".encode("utf-16"), 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b"[" + element() + b",", 400, "malformed", RejectReason.MALFORMED),
        ([JSON], b"[" + b"7," * 1000 + b"7]", 413, "payload_too_large", RejectReason.SIZE),
        ([JSON], b"[" + b" " * MAX_BATCH_BYTES + b"]", 413, "payload_too_large", RejectReason.SIZE),
    ],
)  # fmt: skip
async def test_rejected_batch_is_counted_and_stores_nothing(
    harness: Harness, headers: list[tuple[str, str]], body: bytes, status: int, code: str, reason: RejectReason
) -> None:
    reply = await harness.request(headers=headers, body=body, path=BATCH_PATH)
    assert (reply.status, reply.code) == (status, code)
    assert await harness.stored_nothing()
    assert harness.recorder.of_type(RequestRefused) == [RequestRefused(reason)]
    assert len(harness.recorder.of_type(RequestServed)) == 1


async def test_batch_size_limit_is_exact(harness: Harness) -> None:
    exact = b"[%b]" % element()
    exact += b" " * (MAX_BATCH_BYTES - len(exact))
    assert codes(await harness.post_batch(exact)) == ["stored"]
    pieces = [exact[:7], exact[7:]]
    chunked = await harness.request(headers=(JSON,), body=pieces, declared=False, path=BATCH_PATH)
    assert codes(chunked) == ["stored"]
    longer = await harness.request(headers=(JSON,), body=[*pieces, b" "], declared=False, path=BATCH_PATH)
    assert (longer.code, longer.json()["limit_bytes"]) == ("payload_too_large", MAX_BATCH_BYTES)


@pytest.mark.parametrize("method", ["GET", "PUT", "DELETE", "HEAD", "OPTIONS"])
async def test_only_post_is_allowed(harness: Harness, method: str) -> None:
    reply = await harness.request(method, path=BATCH_PATH)
    assert (reply.status, reply.code, reply.headers["allow"]) == (405, "method_not_allowed", "POST")


async def test_draining_gateway_rejects_whole_batch(harness: Harness) -> None:
    await harness.gateway.drain(1.0)
    reply = await harness.post_batch([element(), b"7", element()])
    assert codes(reply) == ["draining", "malformed", "draining"]
    reply = await harness.post_batch([element(), element()])
    assert (reply.status, reply.code, reply.headers["retry-after"]) == (503, "draining", "1")


async def test_batch_that_overflows_queue_is_rejected_whole(harness: Harness) -> None:
    async with Harness.start(harness.dsn, max_waiting=5) as small_queue, small_queue.appends_blocked():
        blocker = asyncio.create_task(small_queue.post())
        await small_queue.until_append_blocks()
        waiting = asyncio.create_task(small_queue.post_batch([element()] * 4))
        await small_queue.until_queued(4)
        rejected = await small_queue.post_batch([element(), element()])
        assert (rejected.status, rejected.code) == (503, "overloaded")
        fitting = asyncio.create_task(small_queue.post_batch([element()]))
        await small_queue.until_queued(5)
    assert codes(await waiting) == ["stored"] * 4
    assert codes(await fitting) == ["stored"]
    assert (await blocker).status == 202
    assert await harness.count("journal") == 6


async def test_unstorable_event_is_rejected_alone(harness: Harness, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("relay.gateway.ingest.parsing.batch.check_event_type", lambda text: text)
    reply = await harness.post_batch([element(event_id="a"), element("nul\x00inside"), element(event_id="b")])
    assert codes(reply) == ["stored", "unstorable", "stored"]
    rows = await harness.sql("select event_id from journal order by event_id")
    assert [row["event_id"] for row in rows] == ["a", "b"]
