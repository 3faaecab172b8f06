"""Successes wait for each other only while that fills batches."""

import pytest

from relay.dispatcher.pipeline.recorder import LONE_SECONDS, RELAXED_PACE_SECONDS, SOON_SECONDS, SuccessPace
from tests.dispatcher.pipeline.test_fairness import until_closed


def test_long_wait_that_collects_nothing_suspends_the_relaxed_pace():
    pace = SuccessPace()
    pace.observe(0.0, RELAXED_PACE_SECONDS, 1)
    assert pace.seconds(1.0) == SOON_SECONDS
    assert pace.seconds(1.0 + LONE_SECONDS) == RELAXED_PACE_SECONDS


@pytest.mark.parametrize(("waited", "events"), [(RELAXED_PACE_SECONDS, 2), (SOON_SECONDS, 1)])
def test_other_waits_keep_the_relaxed_pace(waited, events):
    pace = SuccessPace()
    pace.observe(0.0, waited, events)
    assert pace.seconds(1.0) == RELAXED_PACE_SECONDS


async def test_deliveries_of_one_event_count_once(harness, receiver, monkeypatch):
    observed = []
    monkeypatch.setattr(SuccessPace, "observe", lambda _self, _started, _ended, events: observed.append(events))
    endpoints = [await harness.endpoint(receiver.url("/ok")) for _ in range(3)]
    async with harness.dispatching():
        for sent in range(1, 4):
            await harness.events(1, *endpoints)
            await until_closed(harness, sent)
    assert max(observed) == 1
