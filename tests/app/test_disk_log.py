"""The log events for a change in the volume's state."""

import pytest

from relay.app.wiring.disk import report_change
from relay.domain.disk import MIB, DiskSpace, DiskState, DiskStatus
from relay.domain.telemetry.events import DiskAcceptsEvents, DiskRecovered, DiskSpaceLow


@pytest.mark.parametrize(
    ("before", "after", "logged"),
    [
        (DiskState.OK, DiskState.LOW, [DiskSpaceLow]),
        (DiskState.FULL, DiskState.LOW, [DiskAcceptsEvents, DiskSpaceLow]),
        (DiskState.FULL, DiskState.OK, [DiskAcceptsEvents, DiskRecovered]),
    ],
)
def test_log_has_the_days_left_and_the_end_of_rejections(before, after, logged):
    events = []
    report_change(before, after, DiskStatus(DiskSpace(600 * MIB, 150 * MIB), 8.26), events.append)
    assert ([type(each) for each in events], events[-1].days_left) == (logged, 8.3)
