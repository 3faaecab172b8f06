"""The partition maintenance loop."""

from __future__ import annotations

from typing import Any

import asyncpg
import pytest

from relay.dispatcher.maintenance import partitions
from relay.domain.telemetry.events import Happening, Loop, LoopCrashed, LoopHeldUp, LoopSucceeded
from tests.support.days import DROP_DAYS_TO_COME
from tests.support.dispatching import House
from tests.support.world import hurried_ambient

pytestmark = pytest.mark.usefixtures("housekeeping")


async def test_a_round_beside_a_long_read_is_told_as_held_up_and_the_next_one_makes_the_days(house: House) -> None:
    """The retry happens at the loop's normal interval."""
    await house.execute(DROP_DAYS_TO_COME)
    reader = await asyncpg.connect(house.dsn)
    try:
        await reader.execute("begin; select count(*) from journal")
        async with house.dispatching(ambient=hurried_ambient(0.3)):
            await house.until(lambda: len(of_the_maintainer(house, LoopHeldUp)) >= 2)
            assert of_the_maintainer(house, LoopSucceeded) == []
            await reader.execute("rollback")
            await house.until(lambda: bool(of_the_maintainer(house, LoopSucceeded)))
    finally:
        await reader.close()
    assert {each.restart_seconds for each in of_the_maintainer(house, LoopHeldUp)} == {partitions.EVERY_SECONDS}
    assert of_the_maintainer(house, LoopSucceeded)[0].handled == 14
    assert of_the_maintainer(house, LoopCrashed) == []


def of_the_maintainer(house: House, kind: type[Happening]) -> list[Any]:
    return [each for each in house.heard(kind) if each.loop is Loop.MAINTAINER]
