"""Successes wait for each other only while that fills batches."""

import pytest

from relay.dispatcher.pipeline.recorder import LONE_SECONDS, RELAXED_PACE_SECONDS, SOON_SECONDS, SuccessPace


def test_long_wait_that_collects_nothing_suspends_the_relaxed_pace():
    pace = SuccessPace()
    pace.observe(0.0, RELAXED_PACE_SECONDS, 1)
    assert pace.seconds(1.0) == SOON_SECONDS
    assert pace.seconds(1.0 + LONE_SECONDS) == RELAXED_PACE_SECONDS


@pytest.mark.parametrize(("waited", "outcomes"), [(RELAXED_PACE_SECONDS, 2), (SOON_SECONDS, 1)])
def test_other_waits_keep_the_relaxed_pace(waited, outcomes):
    pace = SuccessPace()
    pace.observe(0.0, waited, outcomes)
    assert pace.seconds(1.0) == RELAXED_PACE_SECONDS
