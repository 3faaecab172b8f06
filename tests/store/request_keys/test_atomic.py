"""Idempotency keys for re-drives and discards: a repeated request does nothing and gets the first response."""

import asyncio
import os
from uuid import UUID

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.store.db.filters import DeadLetterFilter
from relay.store.dead_letters.redrive import RedriveResult, RedriveStore, RedriveTransaction
from relay.store.dead_letters.requeue import RedriveEffect
from relay.store.maintenance.retention import Retention
from relay.store.request_keys.atomic import RequestKey, RequestKeyReused
from relay.store.request_keys.outcomes import RequestInProgress, StoredResponse
from tests.store.harness import TENANT, Harness, attempt

OTHER = "acct_other"
KEY = RequestKey("again", b"\x01" * 32)


@pytest.fixture
def redrives(harness: Harness) -> RedriveStore:
    return RedriveStore(harness.database, entropy=os.urandom, key_retention_seconds=3600.0)


@pytest.fixture
async def delivery(harness: Harness) -> UUID:
    """Create a dead letter and return its id."""
    await harness.enqueue(1, await harness.add_endpoint())
    claimed = await harness.claim_one()
    await harness.record(attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED))
    return claimed.id


async def redrive(
    redrives: RedriveStore, delivery: UUID, key: RequestKey | None = KEY, *, tenant: str = TENANT
) -> RedriveResult:
    async def work(redrive: RedriveTransaction) -> StoredResponse:
        view = await redrive.delivery(delivery)
        return StoredResponse(202, f"generation {view.generation if view else None}".encode())

    return await redrives.perform(tenant, key, work)


async def generation(world: Harness, delivery: UUID) -> int:
    return int((await world.delivery(delivery))["generation"])


async def test_repeated_request_returns_first_response(
    harness: Harness, redrives: RedriveStore, delivery: UUID
) -> None:
    first = await redrive(redrives, delivery)
    second = await redrive(redrives, delivery)
    assert first.response == second.response == StoredResponse(202, b"generation 1")
    assert (first.replayed, second.replayed, second.effect) == (False, True, RedriveEffect())
    assert await generation(harness, delivery) == 1


async def test_requests_without_key_are_not_deduplicated(
    harness: Harness, redrives: RedriveStore, delivery: UUID
) -> None:
    for expected in (1, 2):
        assert (await redrive(redrives, delivery, None)).response.body == f"generation {expected}".encode()
    assert await harness.count_rows("request_keys") == 0


async def test_different_request_with_same_key_is_rejected(
    harness: Harness, redrives: RedriveStore, delivery: UUID
) -> None:
    await redrive(redrives, delivery)
    with pytest.raises(RequestKeyReused):
        await redrive(redrives, delivery, RequestKey(KEY.key, b"\x02" * 32))
    assert await generation(harness, delivery) == 1


async def test_key_is_scoped_to_tenant(harness: Harness, redrives: RedriveStore, delivery: UUID) -> None:
    await harness.add_tenant(OTHER, 1)
    await redrive(redrives, delivery)
    assert (await redrive(redrives, delivery, tenant=OTHER)).response.body == b"generation None"


async def test_concurrent_requests_with_one_key_run_once(
    harness: Harness, redrives: RedriveStore, delivery: UUID
) -> None:
    async with asyncio.timeout(30):
        performed = await asyncio.gather(*(redrive(redrives, delivery) for _ in range(20)), return_exceptions=True)
    done = [each for each in performed if isinstance(each, RedriveResult)]
    assert all(isinstance(each, RedriveResult | RequestInProgress) for each in performed)
    assert {each.response.body for each in done} == {b"generation 1"}
    assert sum(not each.replayed for each in done) == 1
    assert await generation(harness, delivery) == 1


async def test_repeat_is_rejected_while_in_progress_then_replayed(
    harness: Harness, redrives: RedriveStore, delivery: UUID
) -> None:
    started, proceed = asyncio.Event(), asyncio.Event()

    async def slow(redrive: RedriveTransaction) -> StoredResponse:
        await redrive.delivery(delivery)
        started.set()
        await proceed.wait()
        return StoredResponse(202, b"slow")

    first = asyncio.create_task(redrives.perform(TENANT, KEY, slow))
    async with asyncio.timeout(20):
        await started.wait()
        with pytest.raises(RequestInProgress):
            await redrive(redrives, delivery)
        proceed.set()
        assert (await first).response.body == b"slow"
        assert await redrive(redrives, delivery) == RedriveResult(
            StoredResponse(202, b"slow"), replayed=True, effect=RedriveEffect()
        )


async def test_failed_request_releases_key(harness: Harness, redrives: RedriveStore, delivery: UUID) -> None:
    async def fails(redrive: RedriveTransaction) -> StoredResponse:
        await redrive.bulk.redrive(DeadLetterFilter())
        raise LookupError

    with pytest.raises(LookupError):
        await redrives.perform(TENANT, KEY, fails)
    assert await generation(harness, delivery) == 0
    assert not (await redrive(redrives, delivery)).replayed


async def test_expired_key_is_reusable_with_or_without_pruning(
    harness: Harness, redrives: RedriveStore, delivery: UUID
) -> None:
    retention = Retention(harness.database)
    for expected in (1, 2, 3):
        performed = await redrive(redrives, delivery)
        assert performed.response.body == f"generation {expected}".encode()
        await harness.sql("update request_keys set expires_at = now()")
        if expected == 2:
            assert await retention.prune_request_keys(batch=10) == 1
    assert await retention.prune_request_keys(batch=10) == 1
    assert await retention.prune_request_keys(batch=10) == 0


async def test_reused_key_is_not_pruned(harness: Harness, redrives: RedriveStore, delivery: UUID) -> None:
    await redrive(redrives, delivery)
    await harness.sql("update request_keys set expires_at = now()")
    await redrive(redrives, delivery)
    assert await Retention(harness.database).prune_request_keys(batch=10) == 0
    assert (await redrive(redrives, delivery)).replayed
