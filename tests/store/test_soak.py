"""Several processes append, claim and record concurrently without losing, duplicating or stranding anything.

`RELAY_TEST_SOAK_SECONDS` sets the length of the slow variant. `make soak` sets it to a minute.
"""

from __future__ import annotations

import asyncio
import os
import sys
from contextlib import suppress
from pathlib import Path

import pytest

from tests.store.soak_worker import SHARED_KEYS, TENANTS, deliver
from tests.store.verifying import verified
from tests.store.world import World

SECONDS = float(os.environ.get("RELAY_TEST_SOAK_SECONDS", "6"))
APPENDERS = 2
DELIVERERS = 3
LANES = 10
LIMIT_SECONDS = 3 * SECONDS + 60
ROOT = Path(__file__).parents[2]


async def play(role: str, dsn: str, seconds: float) -> int:
    """Run one worker process to completion and return its count."""
    process = await asyncio.create_subprocess_exec(
        sys.executable,
        "-m",
        "tests.store.soak_worker",
        role,
        dsn,
        str(seconds),
        cwd=ROOT,
        stdout=asyncio.subprocess.PIPE,
    )
    try:
        async with asyncio.timeout(LIMIT_SECONDS):
            out, _ = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()
    assert process.returncode == 0
    return int(out)


async def verify_again_and_again(world: World) -> None:
    """Verify repeatedly until canceled. Raise `AssertionError` on any violation."""
    while True:
        found = await verified(world, window=1_000)
        assert found.ok, found


@pytest.mark.parametrize("seconds", [0.3, pytest.param(SECONDS, marks=pytest.mark.slow)], ids=["short", "long"])
@pytest.mark.timeout(LIMIT_SECONDS + 30)
async def test_processes_that_append_claim_and_record_at_once_lose_nothing(
    world: World, database_dsn: str, seconds: float
) -> None:
    for tenant, partition in TENANTS.items():
        if partition != 6:
            await world.add_tenant(tenant, partition)
        for _ in range(LANES):
            await world.add_endpoint(tenant=tenant)
    verifying = asyncio.create_task(verify_again_and_again(world))
    counts = await asyncio.gather(
        *(play("append", database_dsn, seconds) for _ in range(APPENDERS)),
        *(play("deliver", database_dsn, seconds) for _ in range(DELIVERERS)),
    )
    # An appender that started late can outlast every deliverer.
    await deliver(world, world.database, 0.0)
    verifying.cancel()
    with suppress(asyncio.CancelledError):
        await verifying
    appended = sum(counts[:APPENDERS])
    assert await world.value("select deadlocks from pg_stat_database where datname = current_database()") == 0
    found = await verified(world)
    assert (found.faults, found.tally.events) == ((), appended)
    assert set(await world.statuses()) == {"delivered"}
    assert await world.rows_in("idempotency_keys") <= SHARED_KEYS * len(TENANTS)
    assert await world.rows_in("delivery_attempts") >= await world.rows_in("deliveries")
