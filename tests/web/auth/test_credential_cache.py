"""Tests for how concurrent callers refresh the credential cache."""

import asyncio

import pytest

from relay.domain.auth.credential_set import CredentialSet
from relay.domain.auth.credentials import NO_CREDENTIALS
from relay.store.db.errors import StoreUnavailable
from relay.web.auth.caller import NO_KEY_YET, PACE_SECONDS, CredentialCache


class GatedStore:
    """A store whose reads block until released. Each read returns a newer version."""

    def __init__(self) -> None:
        self.reads = 0
        self.errors: list[StoreUnavailable] = []
        self._may_finish = asyncio.Semaphore(0)
        self._started = asyncio.Semaphore(0)

    async def read(self) -> CredentialSet:
        self.reads += 1
        version = self.reads
        self._started.release()
        await self._may_finish.acquire()
        if self.errors:
            raise self.errors.pop()
        return CredentialSet(version)

    def finish_read(self) -> None:
        """Let the current read, or the next one, finish."""
        self._may_finish.release()

    async def until_read_starts(self) -> None:
        """Wait until one more read has started."""
        async with asyncio.timeout(10):
            await self._started.acquire()


@pytest.fixture
def store() -> GatedStore:
    return GatedStore()


@pytest.fixture
def cache(store: GatedStore) -> CredentialCache:
    return CredentialCache(store.read, monotonic=lambda: 0.0, sleep=asyncio.sleep, is_private=True)


async def start_refreshes(cache: CredentialCache, count: int = 1) -> list[asyncio.Task[CredentialSet]]:
    """Start `count` tasks that request the latest credentials, and let them run until they block."""
    tasks = [asyncio.create_task(cache.latest()) for _ in range(count)]
    await asyncio.sleep(0)
    return tasks


async def test_callers_arriving_during_read_share_the_next(store: GatedStore, cache: CredentialCache) -> None:
    """The read in progress may predate a change that these callers have already seen."""
    (early,) = await start_refreshes(cache)
    await store.until_read_starts()
    late = await start_refreshes(cache, 20)
    store.finish_read()
    store.finish_read()
    assert (await early).version == 1
    assert {each.version for each in await asyncio.gather(*late)} == {2}
    assert store.reads == 2


async def test_failed_read_fails_only_its_callers(store: GatedStore, cache: CredentialCache) -> None:
    store.errors.append(StoreUnavailable("away"))
    (early,) = await start_refreshes(cache)
    await store.until_read_starts()
    (late,) = await start_refreshes(cache)
    store.finish_read()
    store.finish_read()
    with pytest.raises(StoreUnavailable):
        await early
    assert (await late).version == 2


async def test_canceled_caller_does_not_block_next_read(store: GatedStore, cache: CredentialCache) -> None:
    (canceled,) = await start_refreshes(cache)
    await store.until_read_starts()
    (remaining,) = await start_refreshes(cache)
    canceled.cancel()
    await store.until_read_starts()
    store.finish_read()
    assert (await remaining).version == 2
    with pytest.raises(asyncio.CancelledError):
        await canceled


async def test_paced_callers_wait_and_share_a_read_that_starts_after_them(store):
    pauses = []

    async def sleep(seconds):
        pauses.append(seconds)
        await asyncio.sleep(0)

    cache = CredentialCache(store.read, monotonic=lambda: 0.0, sleep=sleep, is_private=True)
    early = asyncio.create_task(cache.latest_paced())
    await store.until_read_starts()
    late = asyncio.gather(*(cache.latest_paced() for _ in range(100)))
    store.finish_read()
    store.finish_read()
    assert ((await early).version, {each.version for each in await late}) == (1, {2})
    assert pauses == [0, PACE_SECONDS]


async def test_gateway_that_needs_a_key_has_no_anonymous_caller() -> None:
    async def load() -> CredentialSet:
        return CredentialSet(1)

    cache = CredentialCache(load, monotonic=lambda: 0.0, sleep=asyncio.sleep, is_private=True, needs_key=True)
    assert cache.identify(await cache.latest(), NO_CREDENTIALS) is NO_KEY_YET
    assert cache.anonymous() is None
