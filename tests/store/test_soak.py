"""Several processes append, claim and record concurrently without losing, duplicating or stranding anything.

`RELAY_TEST_SOAK_SECONDS` sets the length of the test. `make soak` sets it to a minute.
"""

import asyncio
import os
import sys
from contextlib import suppress
from pathlib import Path

import pytest

from tests.store.harness import Harness
from tests.store.soak_worker import SHARED_KEYS, TENANTS, deliver
from tests.store.verification import run_verification

SECONDS = float(os.environ.get("RELAY_TEST_SOAK_SECONDS", "6"))
APPENDERS = 2
DELIVERERS = 3
ENDPOINTS = 10
TIMEOUT_SECONDS = 3 * SECONDS + 60
ROOT = Path(__file__).parents[2]


async def run_worker(role: str, dsn: str, seconds: float) -> int:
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
        async with asyncio.timeout(TIMEOUT_SECONDS):
            out, _ = await process.communicate()
    finally:
        if process.returncode is None:
            process.kill()
            await process.wait()
    assert process.returncode == 0
    return int(out)


async def verify_continuously(world: Harness) -> None:
    """Verify repeatedly until canceled. Raise `AssertionError` on any violation."""
    while True:
        report = await run_verification(world, window=1_000)
        assert report.ok, report


@pytest.mark.slow
@pytest.mark.timeout(TIMEOUT_SECONDS + 30)
@pytest.mark.own_database
async def test_concurrent_processes_lose_nothing(harness: Harness, database_dsn: str) -> None:
    for tenant, partition in TENANTS.items():
        if partition != 6:
            await harness.add_tenant(tenant, partition)
        for _ in range(ENDPOINTS):
            await harness.add_endpoint(tenant=tenant)
    verifying = asyncio.create_task(verify_continuously(harness))
    counts = await asyncio.gather(
        *(run_worker("append", database_dsn, SECONDS) for _ in range(APPENDERS)),
        *(run_worker("deliver", database_dsn, SECONDS) for _ in range(DELIVERERS)),
    )
    # An appender that started late can outlast every deliverer.
    await deliver(harness, harness.database, 0.0)
    verifying.cancel()
    with suppress(asyncio.CancelledError):
        await verifying
    appended = sum(counts[:APPENDERS])
    assert await harness.value("select deadlocks from pg_stat_database where datname = current_database()") == 0
    report = await run_verification(harness)
    assert (report.faults, report.tally.events) == ((), appended)
    assert set(await harness.statuses()) == {"delivered"}
    assert await harness.count_rows("idempotency_keys") <= SHARED_KEYS * len(TENANTS)
    assert await harness.count_rows("all_attempts") >= await harness.count_rows("deliveries")
