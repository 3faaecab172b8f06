"""Test the choice of resends after a repair. Times are minutes since the endpoint's creation."""

from dataclasses import replace
from datetime import timedelta

import pytest

from relay.domain.delivery.left_behind import Found, History, Remedy, Resend, is_repair, plan_resends
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.ids import EPOCH


def at(minute):
    return None if minute is None else EPOCH + timedelta(minutes=minute)


def test_a_change_of_channels_is_no_repair():
    config = EndpointConfig(name="shop", url="https://example.com")
    assert is_repair(config, replace(config, event_types=("paid",)))
    assert not is_repair(config, replace(config, channels=("v2",)))


@pytest.mark.parametrize(
    ("missing", "discarded", "channel_added", "periods", "omitted"),
    [
        ([1, 2, 4], [3], None, [(2, 1, 3), (1, 4, None)], None),
        ([1, 2], [1], None, [(1, 2, None)], 1),
        ([1, 3], [], 2, [(1, 3, None)], 1),
        ([1, 3, 5, 7], [2, 4, 6], None, [(1, 3, 4), (1, 5, 6), (1, 7, None)], 1),
    ],
)
def test_periods_avoid_discarded_events_and_old_channels(missing, discarded, channel_added, periods, omitted):
    history = History(missing_since=at(0), channel_added_at=at(channel_added))
    left = plan_resends(history, Found(missing=[*map(at, missing)], discarded=[*map(at, discarded)]), is_active=True)
    assert left.resends == [Resend(Remedy.MISSING, count, at(since), at(until)) for count, since, until in periods]
    assert left.omitted_until == at(omitted)


@pytest.mark.parametrize(("discard", "since", "omitted"), [(None, 0, None), (2, 2, 2), (9, 7, 5)])
def test_unchecked_events_are_covered_back_to_the_last_discard(discard, since, omitted):
    history = History(missing_since=at(0), discarded_at=at(discard))
    left = plan_resends(history, Found(missing=[at(7)], unchecked_until=at(5)), is_active=True)
    assert left.resends == [Resend(Remedy.MISSING, 1, at(since))]
    assert (left.omitted_until, left.is_complete) == (at(omitted), False)


@pytest.mark.parametrize("is_recent", [True, False])
def test_unchecked_outage_is_suspected_only_if_it_is_recent(is_recent):
    history = History(outage_since=at(1), has_recent_outage=is_recent)
    left = plan_resends(history, Found(unchecked_until=at(5)), is_active=True)
    assert left.resends == ([Resend(Remedy.RECOVER, 0, at(1))] if is_recent else [])


@pytest.mark.parametrize("by_relay", [True, False])
def test_stopped_endpoint_is_enabled_first(by_relay):
    found = Found(dead=[at(1)], recoverable=[at(2)])
    left = plan_resends(History(is_disabled_by_relay=by_relay), found, is_active=False)
    assert [resend.remedy for resend in left.resends] == [Remedy.RECOVER, Remedy.DEAD]
    assert left.needs_resume != by_relay
