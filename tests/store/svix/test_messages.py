"""Unique event ids, and lists of messages that end early."""

import asyncio
from dataclasses import replace

import pytest

from relay.store.journal.append import AppendResult, Journal
from relay.store.svix.messages import MessageStore, Selection
from tests.store.harness import TENANT, attempt, event, idempotency_key, new_id, single_connection

APPENDED, CONFLICT = AppendResult.APPENDED, AppendResult.CONFLICT


def with_fields(new_event, **fields):
    return replace(new_event, envelope=new_event.envelope._replace(**fields))


def unique(event_id, key=None):
    return with_fields(event(key=key and idempotency_key(key)), event_id=event_id, has_unique_id=True)


async def results(harness, *events):
    return [each.result for each in await harness.append(*events)]


async def test_unique_id_outlives_its_key_but_not_a_void_event(harness):
    assert await results(harness, unique("a", "k1"), unique("a", "k2"), unique("b")) == [APPENDED, CONFLICT, APPENDED]
    assert await harness.value("select array_agg(key) from idempotency_keys") == ["k1"]
    await harness.sql("delete from idempotency_keys")
    assert await results(harness, unique("a", "k1")) == [CONFLICT]
    await harness.sql("update receipts set void_at = now(), unrouted_at = null")
    assert await results(harness, unique("a")) == [APPENDED]


async def test_unique_id_waits_for_a_concurrent_append(harness):
    versions = await harness.versions()
    async with harness.database.transaction() as connection:
        await Journal(single_connection(connection), key_retention_seconds=60).append(versions, [unique("a")])
        second = asyncio.create_task(results(harness, unique("a")))
        await harness.until_blocked(second)
    assert await second == [CONFLICT]


@pytest.mark.parametrize(("is_ascending", "by_endpoint"), [(False, False), (True, False), (False, True), (True, True)])
async def test_pages_that_end_early_skip_nothing(harness, is_ascending, by_endpoint):
    endpoint = await harness.add_endpoint()
    events = [event(to=[endpoint], receipt=new_id()) for _ in range(12)]
    events.sort(key=lambda each: each.envelope.receipt_id, reverse=not is_ascending)
    wanted = [events[index].envelope.receipt_id for index in (0, 1, 2, 11)]
    await harness.append(*(with_fields(e, channels=("eu",) * (e.envelope.receipt_id in wanted)) for e in events))
    await harness.record(*map(attempt, (await harness.claim()).deliveries))

    store = MessageStore(harness.database, windows=(2, 2), page_bytes=4)
    selection, pages = Selection(limit=3, is_ascending=is_ascending, channel="eu"), []
    while True:
        page = await store.list(TENANT, selection, with_payload=True, endpoint=endpoint if by_endpoint else None)
        pages.append([message.id for message in page.items])
        if page.next is None:
            break
        selection = replace(selection, **{"low" if is_ascending else "high": page.next})
    assert pages == [wanted[:2], [wanted[2]], [], [wanted[3]]]
