"""One process reports the queue metrics, and it stops as soon as it loses the lock."""

from __future__ import annotations

import asyncio
from dataclasses import replace

import pytest

from relay.domain.telemetry.maintenance import QueueMeasured, ReportingEnded
from tests.support.dispatching import House
from tests.support.world import real_ambient

pytestmark = pytest.mark.usefixtures("housekeeping")

END_THE_HOLDER = """
    select pg_terminate_backend(pid) from pg_locks
    where locktype = 'advisory' and database = (select oid from pg_database where datname = current_database())
"""


async def test_a_reporter_whose_session_has_ended_stops_showing_rows_at_once(house: House) -> None:
    """Waiting for the next sample would let two processes report the same rows."""
    never_wakes = replace(real_ambient(), sleep=lambda _seconds: asyncio.Event().wait())
    async with house.dispatching(ambient=never_wakes):
        await house.until(lambda: bool(house.heard(QueueMeasured)))
        await house.execute(END_THE_HOLDER)
        await house.until(lambda: bool(house.heard(ReportingEnded)))
