"""Tests for the lock that serves tenants in round-robin order."""

import asyncio

from relay.store.db.fair_lock import FairLock


async def test_lock_rotates_between_tenants() -> None:
    lock, order = FairLock(), []

    async def use_lock(tenant: str, number: int) -> None:
        async with lock.hold(tenant):
            order.append(f"{tenant}{number}")

    async with lock.hold("x"):
        tasks = [
            asyncio.create_task(use_lock(*args))
            for args in [("a", 0), ("a", 1), ("a", 2), ("b", 0), ("c", 0), ("b", 1)]
        ]
        await asyncio.sleep(0)
    await asyncio.gather(*tasks)
    assert order == ["a0", "b0", "c0", "a1", "b1", "a2"]


async def test_canceled_waiter_does_not_block_others() -> None:
    lock = FairLock()

    async def use_lock() -> None:
        async with lock.hold("a"):
            pass

    await lock.acquire("x")
    waiting = [asyncio.create_task(use_lock()) for _ in range(4)]
    await asyncio.sleep(0)
    waiting[1].cancel()
    lock.release()
    # The first waiter now owns the lock, but is canceled before it runs.
    waiting[0].cancel()
    outcomes = await asyncio.gather(*waiting, return_exceptions=True)
    assert [type(outcome) for outcome in outcomes] == [asyncio.CancelledError] * 2 + [type(None)] * 2
    async with asyncio.timeout(30), lock.hold("b"):
        pass
