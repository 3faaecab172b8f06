"""An idempotency key identifies one event and one response."""

import asyncio
import os
import random
from dataclasses import replace

import asyncpg
import pytest

from relay.store.db.database import Database
from relay.store.db.errors import WriteRejected
from relay.store.journal.append import Appended, AppendResult, Journal
from tests.store.harness import KEY_RETENTION_SECONDS, Harness, event, idempotency_key, new_id, single_connection

RESULTS = AppendResult


def results(appended: list[Appended]) -> list[AppendResult]:
    return [each.result for each in appended]


async def expire_keys(world: Harness, *keys: str) -> None:
    await world.sql("update idempotency_keys set expires_at = now() - interval '1 second' where key = any ($1)", keys)


async def event_count(world: Harness) -> int:
    return int(await world.value("select count(*) from journal"))


async def test_replay_returns_original_response_and_creates_nothing(harness: Harness) -> None:
    key = idempotency_key("order-1", head=b'{"receipt":"rcp_1","position":"', tail=b'","note":"\xc3\xa9\x00"}')
    (first,) = await harness.append(event(key=key, to=(new_id(),)))
    (again,) = await harness.append(
        event(key=idempotency_key("order-1", head=b"other", tail=b"other"), to=(new_id(), new_id()))
    )
    assert (first.result, first.response) == (RESULTS.APPENDED, None)
    assert (again.result, again.position) == (RESULTS.REPLAYED, first.position)
    assert again.response == b'{"receipt":"rcp_1","position":"p06:1","note":"\xc3\xa9\x00"}'
    assert await event_count(harness) == 1
    assert await harness.value("select count(*) from deliveries") == 1


async def test_same_key_with_different_body_conflicts(harness: Harness) -> None:
    await harness.append(event(key=idempotency_key("order-1", body=b"1")))
    (other,) = await harness.append(event(key=idempotency_key("order-1", body=b"2")))
    assert (other.result, other.position, other.response) == (RESULTS.CONFLICT, None, None)
    assert await event_count(harness) == 1


async def test_events_without_key_are_never_replays(harness: Harness) -> None:
    assert results(await harness.append(event(payload=b"same"), event(payload=b"same"))) == [RESULTS.APPENDED] * 2


async def test_key_is_scoped_to_source(harness: Harness) -> None:
    await harness.append(event(key=idempotency_key("k")))
    assert results(await harness.append(event(key=idempotency_key("k"), source="billing"))) == [RESULTS.APPENDED]


async def test_key_is_scoped_to_tenant(harness: Harness) -> None:
    await harness.add_tenant("acct_other", 3)
    await harness.append(event(key=idempotency_key("k")))
    assert results(await harness.append(event(key=idempotency_key("k"), tenant="acct_other", partition=3))) == [
        RESULTS.APPENDED
    ]


async def test_group_may_repeat_key_across_tenants_and_sources(harness: Harness) -> None:
    await harness.add_tenant("acct_other", 3)
    group = [
        event(key=idempotency_key("k")),
        event(key=idempotency_key("k"), source="b"),
        event(key=idempotency_key("k"), tenant="acct_other"),
    ]
    assert results(await harness.append(*group)) == [RESULTS.APPENDED] * 3


async def test_expired_key_can_be_reused(harness: Harness) -> None:
    (first,) = await harness.append(event(key=idempotency_key("k", body=b"1", head=b"first ")))
    await expire_keys(harness, "k")
    (second,) = await harness.append(event(key=idempotency_key("k", body=b"2", head=b"second ")))
    (third,) = await harness.append(event(key=idempotency_key("k", body=b"2", head=b"third ")))
    assert [first.result, second.result, third.result] == [RESULTS.APPENDED, RESULTS.APPENDED, RESULTS.REPLAYED]
    assert third.position == second.position != first.position
    assert third.response == b'second p06:2"}'
    assert await event_count(harness) == 2


async def test_old_body_conflicts_after_key_is_reused(harness: Harness) -> None:
    await harness.append(event(key=idempotency_key("k", body=b"1")))
    await expire_keys(harness, "k")
    await harness.append(event(key=idempotency_key("k", body=b"2")))
    assert results(await harness.append(event(key=idempotency_key("k", body=b"1")))) == [RESULTS.CONFLICT]


async def test_key_expires_after_configured_retention(harness: Harness) -> None:
    await Journal(harness.database, key_retention_seconds=120.0).append(
        await harness.versions(), [event(key=idempotency_key("k"))]
    )
    remaining = await harness.value("select extract(epoch from expires_at - now()) from idempotency_keys")
    assert 100 < remaining <= 120


async def test_key_deduplicates_across_midnight(harness: Harness) -> None:
    """The first event is in yesterday's partition, and the repeat would go to today's."""
    day_ms = 86_400_000
    now_ms = new_id().int >> 80
    await harness.append(event(key=idempotency_key("k"), receipt=new_id(unix_ms=now_ms - day_ms)))
    assert results(await harness.append(event(key=idempotency_key("k")))) == [RESULTS.REPLAYED]
    assert await harness.value("select count(distinct tableoid) from journal") == 1


async def test_group_may_mix_replays_conflicts_and_new_events(harness: Harness) -> None:
    endpoint = new_id()
    await harness.append(*(event(key=idempotency_key(f"old-{n}", head=b"%d " % n), to=(endpoint,)) for n in range(3)))
    group = [
        event(to=(endpoint,)),
        event(key=idempotency_key("old-1"), to=(endpoint,)),
        event(key=idempotency_key("new-1"), to=(endpoint,)),
        event(key=idempotency_key("old-0", body=b"other"), to=(endpoint,)),
        event(key=idempotency_key("old-2"), to=(endpoint,)),
        event(key=idempotency_key("new-0"), to=(endpoint,)),
    ]
    appended = await harness.append(*group)
    assert results(appended) == [
        RESULTS.APPENDED, RESULTS.REPLAYED, RESULTS.APPENDED, RESULTS.CONFLICT, RESULTS.REPLAYED, RESULTS.APPENDED,
    ]  # fmt: skip # One result per line would be harder to read.
    assert [str(each.position) for each in appended] == ["p06:4", "p06:2", "p06:5", "None", "p06:3", "p06:6"]
    assert appended[1].response == b'1 p06:2"}'
    assert await harness.value("select count(*) from deliveries") == 6
    assert await harness.value("select count(*) from idempotency_keys") == 5


async def test_replays_consume_no_numbers(harness: Harness) -> None:
    keys = [idempotency_key(f"k{n}") for n in range(5)]
    await harness.append(*(event(key=key) for key in keys))
    again = await harness.append(*(event(key=key) for key in reversed(keys)))
    assert [str(each.position) for each in again] == ["p06:5", "p06:4", "p06:3", "p06:2", "p06:1"]
    assert await harness.value("select next_number from journal_heads where partition = 6") == 6


async def test_resending_same_receipt_and_key_is_replay(harness: Harness) -> None:
    """A gateway resends the same append if it does not know whether the first one committed."""
    added = event(key=idempotency_key("k"))
    await harness.append(added)
    assert results(await harness.append(added)) == [RESULTS.REPLAYED]


async def test_failed_append_does_not_store_keys(harness: Harness) -> None:
    broken = event(key=idempotency_key("k2"))
    broken = replace(broken, envelope=broken.envelope._replace(type="nul\x00inside"))
    with pytest.raises(WriteRejected):
        await harness.append(event(key=idempotency_key("k1")), broken)
    assert (
        results(await harness.append(event(key=idempotency_key("k1")), event(key=idempotency_key("k2"))))
        == [RESULTS.APPENDED] * 2
    )


async def test_concurrent_requests_with_one_key_create_one_event(harness: Harness) -> None:
    versions = await harness.versions()
    batches = await asyncio.gather(
        *(harness.journal.append(versions, [event(key=idempotency_key("k"), to=(new_id(),))]) for _ in range(100))
    )
    outcomes = [each.result for (each,) in batches]
    assert (outcomes.count(RESULTS.APPENDED), outcomes.count(RESULTS.REPLAYED)) == (1, 99)
    assert {each.response for (each,) in batches} == {None, b'{"position":"p06:1"}'}
    assert await event_count(harness) == 1
    assert await harness.value("select count(*) from deliveries") == 1


async def appender(dsn: str, keys: list[str], groups: int) -> list[Appended]:
    """Append groups of these keys in random order, using a separate pool."""
    database = await Database.connect(dsn, name="appender", size=1)
    world = Harness.for_database(database)
    outcomes: list[Appended] = []
    try:
        for _ in range(groups):
            sample = random.sample(keys, 20)
            outcomes += await world.append(*(event(key=idempotency_key(key), to=(new_id(),)) for key in sample))
    finally:
        await database.close()
    return outcomes


@pytest.mark.own_database
async def test_groups_with_keys_in_different_order_do_not_deadlock(harness: Harness, database_dsn: str) -> None:
    keys = [os.urandom(4).hex() for _ in range(40)]
    async with asyncio.timeout(60):
        outcomes = await asyncio.gather(*(appender(database_dsn, keys, 15) for _ in range(6)))
    appended = [each for batch in outcomes for each in batch if each.result is RESULTS.APPENDED]
    used = await harness.value("select count(*) from idempotency_keys")
    assert len(appended) == used == await event_count(harness)
    deadlocks = "select deadlocks from pg_stat_database where datname = current_database()"
    assert await harness.value(deadlocks) == 0


@pytest.mark.own_database
async def test_key_cannot_be_pruned_during_replay(harness: Harness) -> None:
    """A replay locks the key's row even though it does not modify it."""
    await harness.append(event(key=idempotency_key("k")))
    versions = await harness.versions()
    async with harness.database.transaction() as connection:
        replay = Journal(single_connection(connection), key_retention_seconds=KEY_RETENTION_SECONDS)
        assert results(await replay.append(versions, [event(key=idempotency_key("k"))])) == [RESULTS.REPLAYED]
        async with harness.database.dedicated_connection() as pruner:
            with pytest.raises(asyncpg.LockNotAvailableError):
                await pruner.execute("set local lock_timeout = '50ms'; delete from idempotency_keys")
