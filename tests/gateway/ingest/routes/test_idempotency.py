"""Tests for idempotency keys, on a real database."""

import asyncio
from collections import Counter

import pytest

from relay.domain.telemetry.events import IdempotentReplay, RejectReason, RequestRefused
from tests.gateway.ingest.harness import JSON, Harness, event
from tests.support.asgi import Reply

KEY = ("Idempotency-Key", "order-17")
REPLAY = "relay-idempotent-replay"


def bodies(replies: list[Reply]) -> Counter[tuple[int, bytes]]:
    return Counter((reply.status, reply.body) for reply in replies)


async def test_concurrent_requests_with_one_key_store_one_event(harness: Harness) -> None:
    for _ in range(3):
        await harness.subscribe()
    replies = await asyncio.gather(*[harness.post(event(), KEY) for _ in range(100)])
    assert len(bodies(replies)) == 1
    assert replies[0].status == 202
    assert sum(REPLAY not in reply.headers for reply in replies) == 1
    assert [await harness.count(table) for table in ("journal", "receipts", "deliveries")] == [1, 1, 3]
    assert len(harness.recorder.of_type(IdempotentReplay)) == 99


async def test_one_key_in_two_processes_stores_one_event(harness: Harness) -> None:
    """Every response is the same 202, byte for byte."""
    await harness.subscribe()
    async with Harness.start(harness.dsn) as other:
        replies = await asyncio.gather(*[each.post(event(), KEY) for _ in range(50) for each in (harness, other)])
    assert len(bodies(replies)) == 1
    assert sum(REPLAY not in reply.headers for reply in replies) == 1
    assert [await harness.count(table) for table in ("journal", "deliveries")] == [1, 1]


async def test_key_survives_restart(harness: Harness) -> None:
    await harness.subscribe()
    first = await harness.post(event(), KEY)
    await harness.subscribe()
    async with Harness.start(harness.dsn) as restarted:
        later = await restarted.post(event(), KEY)
    assert later.body == first.body
    assert later.headers[REPLAY] == "true"
    assert await harness.count("journal") == 1


async def test_quoted_and_bare_keys_are_equal(harness: Harness) -> None:
    first = await harness.post(event(), ("Idempotency-Key", '"order-17"'))
    assert (await harness.post(event(), KEY)).body == first.body


@pytest.mark.parametrize("body", [event(n=2), event("invoice.void"), event() + b"\n"])
async def test_different_body_with_same_key_is_a_conflict(harness: Harness, body: bytes) -> None:
    first = await harness.post(event(), KEY)
    other = await harness.post(body, KEY)
    assert (other.status, other.code) == (409, "idempotency_key_reused")
    assert (await harness.post(event(), KEY)).body == first.body
    assert await harness.count("journal") == 1
    assert harness.recorder.of_type(RequestRefused) == [RequestRefused(RejectReason.IDEMPOTENCY)]


async def test_different_type_header_with_same_key_is_a_conflict(harness: Harness) -> None:
    replies = [
        await harness.request(headers=[JSON, KEY, ("Relay-Event-Type", name)], body=b"{}") for name in ("a", "b")
    ]
    assert [reply.status for reply in replies] == [202, 409]


async def test_concurrent_different_bodies_store_one_event(harness: Harness) -> None:
    posts = [harness.post(event(n=n % 2), KEY) for n in range(40)]
    replies = await asyncio.gather(*posts)
    assert Counter(reply.status for reply in replies) == {202: 20, 409: 20}
    assert await harness.count("journal") == 1


async def test_conflict_does_not_fail_valid_replay_behind_it(harness: Harness) -> None:
    """Both requests wait for the same append, with the conflicting one first."""
    first = await harness.post(event(), KEY)
    async with harness.appends_blocked():
        blocker = asyncio.create_task(harness.post())
        await harness.until_append_blocks()
        wrong = asyncio.create_task(harness.post(event(n=2), KEY))
        right = asyncio.create_task(harness.post(event(), KEY))
        await harness.until_queued(2)
    await blocker
    assert (await wrong).code == "idempotency_key_reused"
    assert (await right).body == first.body


async def test_requests_without_key_are_separate_events(harness: Harness) -> None:
    replies = await asyncio.gather(*[harness.post(event()) for _ in range(10)])
    assert len({reply.json()["event_id"] for reply in replies}) == 10
    assert await harness.count("journal") == 10
