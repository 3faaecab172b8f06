"""A source's cutoff separates the events of two accounts."""

from datetime import UTC, datetime

import pytest

from relay.domain.vendors.signing import Cutoff


def at(hour):
    return datetime(2026, 1, 1, hour, tzinfo=UTC)


@pytest.mark.parametrize(
    ("cutoff_number", "number", "received", "now", "is_excluded"),
    [
        pytest.param(5, 5, 13, 14, False, id="later"),
        pytest.param(5, 4, 11, 14, True, id="earlier"),
        pytest.param(5, 5, 11, 14, True, id="request in progress"),
        pytest.param(5, 4, 20, 14, True, id="event by a fast clock"),
        pytest.param(5, 5, 3, 4, False, id="cutoff by a fast clock"),
        pytest.param(None, 4, 11, 4, True, id="earlier without a number"),
        pytest.param(None, 5, 13, 14, False, id="later without a number"),
    ],
)
def test_cutoff_excludes_earlier_events(cutoff_number, number, received, now, is_excluded):
    assert Cutoff(at(12), cutoff_number).excludes(number, at(received), at(now)) is is_excluded
