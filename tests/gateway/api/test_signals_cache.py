"""Tests for the signals cache: concurrent callers share a read, and expensive reads are cached longer."""

import asyncio
from dataclasses import replace

import pytest

from relay.services.signals.cache import SignalsCache
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.signals.signals import SignalsSnapshot, SignalStore
from tests.gateway.api.harness import Harness
from tests.support.runtime import real_runtime


class CountingSignals(SignalStore):
    """A signals store that records its reads and advances a fake clock on each."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.read_for: list[str] = []
        self.now, self.read_seconds, self.is_down = 100.0, 0.0, False

    async def read(self, tenant: str) -> SignalsSnapshot:
        self.read_for.append(tenant)
        if self.is_down:
            raise StoreUnavailable("away")
        self.now += self.read_seconds
        return await super().read(tenant)


@pytest.fixture
def signals(harness: Harness) -> CountingSignals:
    return CountingSignals(harness.database)


@pytest.fixture
def cache(signals: CountingSignals) -> SignalsCache:
    return SignalsCache(signals, replace(real_runtime(), monotonic=lambda: signals.now))


async def test_concurrent_callers_share_one_read_per_tenant(signals: CountingSignals, cache: SignalsCache) -> None:
    seen = await asyncio.gather(*(cache.get(tenant) for tenant in ("acct_default", "acct_other") for _ in range(5)))
    assert sorted(signals.read_for) == ["acct_default", "acct_other"]
    assert len({id(each) for each in seen}) == 2


@pytest.mark.parametrize(("read_seconds", "cache_seconds"), [(0.01, 1.0), (0.5, 9.5), (10.0, 30.0)], ids=str)
async def test_cache_time_grows_with_read_cost(
    signals: CountingSignals, cache: SignalsCache, read_seconds: float, cache_seconds: float
) -> None:
    signals.read_seconds = read_seconds
    await cache.get("acct_default")
    signals.now += cache_seconds - 0.01
    await cache.get("acct_default")
    assert len(signals.read_for) == 1
    signals.now += 0.02
    await cache.get("acct_default")
    assert len(signals.read_for) == 2


async def test_failed_read_is_not_cached(signals: CountingSignals, cache: SignalsCache) -> None:
    signals.is_down = True
    with pytest.raises(StoreUnavailable):
        await cache.get("acct_default")
    signals.is_down = False
    assert (await cache.get("acct_default")).commits == 0


async def test_canceled_caller_does_not_cancel_shared_read(signals: CountingSignals, cache: SignalsCache) -> None:
    canceled, remaining = (asyncio.create_task(cache.get("acct_default")) for _ in range(2))
    await asyncio.sleep(0)
    canceled.cancel()
    assert (await remaining).commits == 0
    assert len(signals.read_for) == 1
