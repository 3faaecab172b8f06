"""The stats rollup loop produces daily rows and blocks no other loop."""

from __future__ import annotations

import asyncpg
import pytest

from relay.dispatcher.maintenance import stats_rollup
from relay.domain.telemetry.events import Loop, LoopSucceeded
from tests.support.dispatching import House
from tests.support.installation import eventually
from tests.support.world import Ear

pytestmark = pytest.mark.usefixtures("housekeeping")

AN_OLD_NAME = (
    "insert into signed_requests (tenant, source, digest, fingerprint, expires_at)"
    " values ('acct_default', 'billing', '', '', now())"
)


async def left(house: House, table: str) -> int:
    async with house.database.connection() as connection:
        number: int = await connection.fetchval(f"select count(*) from {table}")  # noqa: S608 - The table name is a test constant.
    return number


async def rows_become(house: House, table: str, number: int) -> None:
    async def are_so_many() -> bool:
        return await left(house, table) == number

    await eventually(are_so_many, 30, f"{table} has {number} rows")


async def test_a_dispatcher_makes_the_days_and_lets_go_of_what_is_old(house: House) -> None:
    """The old rows span many tenants and exceed one batch."""
    await house.execute(
        "insert into dead_letter_minutes"
        " values ('acct_default', date_trunc('day', now()) - interval '1 minute', 'a', 'exhausted', 3)"
    )
    await house.execute(
        "insert into open_receipt_days"
        " select 't' || n, (now() at time zone 'UTC')::date - 31, '{1}' from generate_series(1, $1) n",
        2 * stats_rollup.BATCH + 5,
    )
    async with house.dispatching():
        await rows_become(house, "dead_letter_days", 1)
        await rows_become(house, "open_receipt_days where tenant <> ''", 0)


async def test_while_no_day_can_be_made_what_is_over_goes(house: House) -> None:
    await house.execute(AN_OLD_NAME)
    holder = await asyncpg.connect(house.dsn)
    try:
        async with holder.transaction():
            await holder.execute("lock table dead_letter_days in access exclusive mode")
            async with house.dispatching():
                await house.until(lambda: handled(house.ear, Loop.PRUNER) == 1)
                assert handled(house.ear, Loop.CONDENSER) is None
                await holder.execute("rollback; begin")
                await house.until(lambda: handled(house.ear, Loop.CONDENSER) is not None)
    finally:
        await holder.close()


def handled(ear: Ear, loop: Loop) -> int | None:
    """Return the number of items that a loop has handled, or None before its first round ends."""
    rounds = [each.handled for each in ear.of(LoopSucceeded) if each.loop is loop]
    return sum(rounds) if rounds else None
