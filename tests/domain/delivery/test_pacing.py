"""Batches shrink to one item at light load, and grow to a bounded pause under heavy load."""

import pytest

from relay.domain.delivery.pacing import MAX_PAUSE_SECONDS, SECONDS_PER_ITEM, pause_after


@pytest.mark.parametrize(
    ("rate", "pause"), [(10, SECONDS_PER_ITEM), (200, SECONDS_PER_ITEM), (5_000, MAX_PAUSE_SECONDS)]
)
@pytest.mark.parametrize("items", [0, 1, 300])
def test_pause_settles_according_to_the_rate(rate, pause, items):
    for _ in range(10):
        items = int(rate * pause_after(items))
    assert pause_after(items) == pause
