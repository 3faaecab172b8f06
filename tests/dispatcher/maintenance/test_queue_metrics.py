"""One process reports the queue metrics, and it stops as soon as it loses the lock."""

import asyncio
from dataclasses import replace

import pytest

from relay.domain.telemetry.maintenance import QueueMeasured, ReportingEnded
from tests.support.dispatching import DispatchHarness
from tests.support.runtime import real_runtime

pytestmark = pytest.mark.usefixtures("housekeeping")

TERMINATE_LOCK_HOLDER = """
    select pg_terminate_backend(pid) from pg_locks
    where locktype = 'advisory' and database = (select oid from pg_database where datname = current_database())
"""


async def test_reporter_clears_metrics_as_soon_as_its_session_ends(harness: DispatchHarness) -> None:
    """Waiting for the next sample would let two processes report the same rows."""
    never_wakes = replace(real_runtime(), sleep=lambda _seconds: asyncio.Event().wait())
    async with harness.dispatching(runtime=never_wakes):
        await harness.until(lambda: bool(harness.emitted(QueueMeasured)))
        await harness.execute(TERMINATE_LOCK_HOLDER)
        await harness.until(lambda: bool(harness.emitted(ReportingEnded)))
