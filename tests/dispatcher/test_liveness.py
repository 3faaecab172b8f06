"""Healthy loops report success regularly, even when idle, because alerts fire on silence."""

from collections import Counter
from dataclasses import replace

import pytest

from relay.dispatcher.maintenance import partitions, queue_metrics, reaper
from relay.dispatcher.pipeline import recorder
from relay.domain.telemetry.events import Loop, LoopSucceeded
from relay.store.queue import wakeups
from tests.support.dispatching import TUNING, DispatchHarness
from tests.support.runtime import fast_runtime

LOOPS = {
    Loop.CLAIMER, Loop.WAKEUPS, Loop.RECORDER, Loop.REAPER, Loop.HEARTBEAT, Loop.MAINTAINER, Loop.REPORTER,
}  # fmt: skip
PERIODS = (
    (partitions, "INTERVAL_SECONDS"),
    (reaper, "INTERVAL_SECONDS"),
    (queue_metrics, "INTERVAL_SECONDS"),
    (recorder, "QUIET_SECONDS"),
    (wakeups, "PING_INTERVAL_SECONDS"),
)


@pytest.mark.parametrize(("module", "period"), PERIODS, ids=lambda each: getattr(each, "__name__", each))
def test_no_loop_is_silent_for_more_than_a_minute(module: object, period: str) -> None:
    assert getattr(module, period) <= 60


@pytest.mark.usefixtures("housekeeping")
async def test_idle_loops_keep_reporting_success(harness: DispatchHarness) -> None:
    config = replace(TUNING, heartbeat_seconds=0.1, quiet_seconds=0.1)
    async with harness.dispatching(config, runtime=fast_runtime(0.1)):
        await harness.until(
            lambda: set(LOOPS) <= {loop for loop, count in success_counts(harness).items() if count >= 3}
        )


def success_counts(harness: DispatchHarness) -> Counter[Loop]:
    return Counter(each.loop for each in harness.emitted(LoopSucceeded))
