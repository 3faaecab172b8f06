"""Tests for the signals cache: concurrent callers share a read, and expensive reads are cached longer."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from relay.services.signals.cache import Looks
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.history.signals import Signals, SignalsRead
from tests.api.world import World
from tests.support.world import real_ambient


class Counted(Signals):
    """A signals store that records its reads and advances a fake clock on each."""

    def __init__(self, database: Database) -> None:
        super().__init__(database)
        self.read_for: list[str] = []
        self.now, self.takes, self.is_away = 100.0, 0.0, False

    async def read(self, tenant: str) -> SignalsRead:
        self.read_for.append(tenant)
        if self.is_away:
            raise StoreUnavailable("away")
        self.now += self.takes
        return await super().read(tenant)


@pytest.fixture
def signals(world: World) -> Counted:
    return Counted(world.database)


@pytest.fixture
def looks(signals: Counted) -> Looks:
    return Looks(signals, replace(real_ambient(), monotonic=lambda: signals.now))


async def test_who_asks_at_once_shares_a_look_and_no_other_tenants(signals: Counted, looks: Looks) -> None:
    seen = await asyncio.gather(*(looks.at(tenant) for tenant in ("acct_default", "acct_other") for _ in range(5)))
    assert sorted(signals.read_for) == ["acct_default", "acct_other"]
    assert len({id(each) for each in seen}) == 2


@pytest.mark.parametrize(("takes", "counts"), [(0.01, 1.0), (0.5, 9.5), (10.0, 30.0)], ids=str)
async def test_a_look_counts_for_a_second_or_for_as_long_as_it_is_dear(
    signals: Counted, looks: Looks, takes: float, counts: float
) -> None:
    signals.takes = takes
    await looks.at("acct_default")
    signals.now += counts - 0.01
    await looks.at("acct_default")
    assert len(signals.read_for) == 1
    signals.now += 0.02
    await looks.at("acct_default")
    assert len(signals.read_for) == 2


async def test_a_look_that_failed_counts_for_nobody(signals: Counted, looks: Looks) -> None:
    signals.is_away = True
    with pytest.raises(StoreUnavailable):
        await looks.at("acct_default")
    signals.is_away = False
    assert (await looks.at("acct_default")).commits == 0


async def test_who_goes_away_takes_the_look_from_nobody(signals: Counted, looks: Looks) -> None:
    leaving, staying = (asyncio.create_task(looks.at("acct_default")) for _ in range(2))
    await asyncio.sleep(0)
    leaving.cancel()
    assert (await staying).commits == 0
    assert len(signals.read_for) == 1
