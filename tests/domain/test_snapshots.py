"""When an open transaction slows Relay, and when it is worth a notice."""

from datetime import timedelta

import pytest

from relay.domain.snapshots import OldSnapshot


@pytest.mark.parametrize(
    ("transactions", "seconds", "slows", "is_notified"),
    [
        (100, 86_400, False, False),
        (500_000, 10, False, False),
        (5_000, 60, True, False),
        (5_000, 900, True, True),
        (5_000, None, True, False),
        (100_000, None, True, True),
    ],
)
def test_snapshot_needs_both_writes_and_time(transactions, seconds, slows, is_notified):
    snapshot = OldSnapshot(1, "app", None, transactions, None, seconds and timedelta(seconds=seconds))
    assert (snapshot.slows_relay, snapshot.slows_relay and snapshot.is_lasting) == (slows, is_notified)
