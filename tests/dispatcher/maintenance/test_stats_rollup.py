"""The stats rollup loop produces daily rows and blocks no other loop."""

import asyncpg
import pytest

from relay.dispatcher.maintenance import stats_rollup
from relay.domain.telemetry.events import Loop, LoopSucceeded
from tests.support.dispatching import DispatchHarness
from tests.support.installation import eventually
from tests.support.runtime import EventRecorder

pytestmark = pytest.mark.usefixtures("housekeeping")

INSERT_EXPIRED_REQUEST = (
    "insert into signed_requests (tenant, source, digest, fingerprint, expires_at)"
    " values ('acct_default', 'billing', '', '', now())"
)


async def count_rows(harness: DispatchHarness, table: str) -> int:
    async with harness.database.connection() as connection:
        count: int = await connection.fetchval(f"select count(*) from {table}")  # noqa: S608 - The table name is a test constant.
    return count


async def until_row_count(harness: DispatchHarness, table: str, count: int) -> None:
    async def has_count() -> bool:
        return await count_rows(harness, table) == count

    await eventually(has_count, 30, f"{table} has {count} rows")


async def test_dispatcher_rolls_up_days_and_deletes_old_rows(harness: DispatchHarness) -> None:
    """The old rows span many tenants and exceed one batch."""
    await harness.execute(
        "insert into dead_letter_minutes"
        " values ('acct_default', date_trunc('day', now()) - interval '1 minute', 'a', 'exhausted', 3)"
    )
    await harness.execute(
        "insert into open_receipt_days"
        " select 't' || n, (now() at time zone 'UTC')::date - 31, '{1}' from generate_series(1, $1) n",
        2 * stats_rollup.BATCH + 5,
    )
    async with harness.dispatching():
        await until_row_count(harness, "dead_letter_days", 1)
        await until_row_count(harness, "open_receipt_days where tenant <> ''", 0)


async def test_blocked_rollup_does_not_block_pruner(harness: DispatchHarness) -> None:
    await harness.execute(INSERT_EXPIRED_REQUEST)
    holder = await asyncpg.connect(harness.dsn)
    try:
        async with holder.transaction():
            await holder.execute("lock table dead_letter_days in access exclusive mode")
            async with harness.dispatching():
                await harness.until(lambda: handled(harness.recorder, Loop.PRUNER) == 1)
                assert handled(harness.recorder, Loop.CONDENSER) is None
                await holder.execute("rollback; begin")
                await harness.until(lambda: handled(harness.recorder, Loop.CONDENSER) is not None)
    finally:
        await holder.close()


def handled(recorder: EventRecorder, loop: Loop) -> int | None:
    """Return the number of items that a loop has handled, or None before its first round ends."""
    rounds = [each.handled for each in recorder.of_type(LoopSucceeded) if each.loop is loop]
    return sum(rounds) if rounds else None
