"""The partition maintenance loop."""

from typing import Any

import asyncpg
import pytest

from relay.dispatcher.maintenance import partitions
from relay.domain.telemetry.events import Loop, LoopCrashed, LoopRetrying, LoopSucceeded, TelemetryEvent
from tests.support.dispatching import DispatchHarness
from tests.support.partitions import DROP_FUTURE_PARTITIONS
from tests.support.runtime import fast_runtime

pytestmark = pytest.mark.usefixtures("housekeeping")


async def test_round_blocked_by_long_read_is_reported_and_retried(harness: DispatchHarness) -> None:
    """The retry happens at the loop's normal interval."""
    await harness.execute(DROP_FUTURE_PARTITIONS)
    reader = await asyncpg.connect(harness.dsn)
    try:
        await reader.execute("begin; select count(*) from journal")
        async with harness.dispatching(runtime=fast_runtime(0.3)):
            await harness.until(lambda: len(maintainer_events(harness, LoopRetrying)) >= 2)
            assert maintainer_events(harness, LoopSucceeded) == []
            await reader.execute("rollback")
            await harness.until(lambda: bool(maintainer_events(harness, LoopSucceeded)))
    finally:
        await reader.close()
    assert {each.restart_seconds for each in maintainer_events(harness, LoopRetrying)} == {partitions.INTERVAL_SECONDS}
    assert maintainer_events(harness, LoopSucceeded)[0].handled == 14
    assert maintainer_events(harness, LoopCrashed) == []


def maintainer_events(harness: DispatchHarness, kind: type[TelemetryEvent]) -> list[Any]:
    return [each for each in harness.emitted(kind) if each.loop is Loop.MAINTAINER]
