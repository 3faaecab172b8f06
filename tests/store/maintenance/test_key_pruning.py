"""Pruning removes expired keys and keeps those that were reused."""

import asyncio
from datetime import timedelta

from relay.store.journal.append import Appended, AppendResult
from relay.store.maintenance.retention import Retention
from tests.store.harness import Harness, event, idempotency_key, single_connection

EXPIRE_KEYS = "update idempotency_keys set expires_at = now() - interval '1 second'"


async def test_pruning_does_not_affect_key_reuse(harness: Harness) -> None:
    """Use the key, reuse it after it expires, and repeat it, pruning between the steps."""
    retention = Retention(harness.database)
    results: list[Appended] = []
    for is_expired in (False, True, False):
        if is_expired:
            await harness.sql(EXPIRE_KEYS)
        await retention.prune_idempotency_keys(batch=10)
        results += await harness.append(event(key=idempotency_key("K")))
        assert await retention.prune_idempotency_keys(batch=10) == 0
    assert [each.result for each in results] == [AppendResult.APPENDED, AppendResult.APPENDED, AppendResult.REPLAYED]
    assert results[2].position == results[1].position != results[0].position
    assert await harness.count_rows("receipts") == 2


async def test_key_reused_during_pruning_is_kept(harness: Harness) -> None:
    """Pruning skips the row while the append holds it, and later finds it unexpired."""
    retention = Retention(harness.database)
    await harness.append(event(key=idempotency_key("K")))
    await harness.sql(EXPIRE_KEYS)
    async with harness.database.transaction() as connection:
        await Harness.for_database(single_connection(connection)).append(event(key=idempotency_key("K")))
        assert await retention.prune_idempotency_keys(batch=10) == 0
    assert await retention.prune_idempotency_keys(batch=10) == 0
    (result,) = await harness.append(event(key=idempotency_key("K")))
    assert result.result is AppendResult.REPLAYED


async def test_key_being_pruned_can_be_reused(harness: Harness) -> None:
    await harness.append(event(key=idempotency_key("K")))
    await harness.sql(EXPIRE_KEYS)
    async with harness.database.transaction() as connection:
        assert await Retention(single_connection(connection)).prune_idempotency_keys(batch=10) == 1
        append = asyncio.create_task(harness.append(event(key=idempotency_key("K"))))
        await harness.until_blocked(append)
    async with asyncio.timeout(20):
        (result,) = await append
    assert result.result is AppendResult.APPENDED
    assert await harness.count_rows("idempotency_keys") == 1


async def test_keys_are_pruned_in_batches(harness: Harness) -> None:
    retention = Retention(harness.database)
    await harness.append(*(event(key=idempotency_key(f"k{number}")) for number in range(5)))
    await harness.sql("update idempotency_keys set expires_at = now() - right(key, 1)::integer * interval '1 minute'")
    await harness.sql("update idempotency_keys set expires_at = now() + interval '1 hour' where key = 'k2'")
    assert [await retention.prune_idempotency_keys(batch=3) for _ in range(3)] == [3, 1, 0]
    assert [row[0] for row in await harness.sql("select key from idempotency_keys")] == ["k2"]


async def test_unexpired_request_keys_and_signatures_are_kept(harness: Harness) -> None:
    retention = Retention(harness.database)
    for name, remaining in (("over", timedelta()), ("fresh", timedelta(hours=1))):
        await harness.sql(
            "insert into request_keys values ('acct_default', $1, '', null, null, now() + $2)", name, remaining
        )
        await harness.sql(
            "insert into signed_requests values ('acct_default', $1, '', '', now() + $2)", name, remaining
        )
    assert await retention.prune_request_keys(batch=10) == 1
    assert await retention.prune_signed_requests(batch=10) == 1
    assert [row[0] for row in await harness.sql("select key from request_keys")] == ["fresh"]
    assert [row[0] for row in await harness.sql("select source from signed_requests")] == ["fresh"]
