"""Test the period that is offered after a repair. Times are minutes since the endpoint's creation."""

from dataclasses import replace
from datetime import timedelta

import pytest

from relay.domain.delivery.left_behind import History, changes_channels, is_repair, start_after_change
from relay.domain.endpoints.config import EndpointConfig
from relay.domain.ids import EPOCH


def at(minute):
    return None if minute is None else EPOCH + timedelta(minutes=minute)


def test_a_change_of_channels_is_no_repair():
    config = EndpointConfig(name="shop", url="https://example.com")
    assert is_repair(config, replace(config, event_types=("paid",)))
    assert not is_repair(config, replace(config, channels=("v2",)))
    assert changes_channels(config, replace(config, channels=("v2",)))


def history(**minutes):
    return History(at(0), **{name: at(minute) for name, minute in minutes.items()})


RESUMED = {"stopped_at": 20, "resumed_at": 30, "changed_at": 30}


@pytest.mark.parametrize(
    ("facts", "start"),
    [
        pytest.param({}, None, id="no change"),
        pytest.param({"subscribed_at": 9, "changed_at": 9}, 0, id="subscription"),
        pytest.param({"subscribed_at": 9, "changed_at": 10}, None, id="later change"),
        pytest.param({"subscribed_at": 9, "changed_at": 9, "unread_until": 4}, 4, id="long audit log"),
        pytest.param({"subscribed_at": 9, "changed_at": 9, "dismissed_until": 5}, 5, id="dismissed"),
        pytest.param(RESUMED | {"subscribed_at": 9}, None, id="subscription before a stop"),
        pytest.param(RESUMED | {"subscribed_at": 25}, 0, id="subscription during a stop"),
    ],
)
def test_start_after_a_change(facts, start):
    assert start_after_change(history(**facts)) == at(start)


@pytest.mark.parametrize(("days", "start"), [(6, 5), (8, None)])
def test_check_repeats_the_offer_for_seven_days(days, start):
    edited = history(subscribed_at=9, dismissed_until=5, **RESUMED)
    assert start_after_change(edited, checked_at=at(days * 24 * 60)) == at(start)


@pytest.mark.parametrize(("source_created_at", "start"), [(-60, -60), (-25 * 60, -25 * 60), (5, 0)])
def test_offer_to_a_first_handler_starts_with_the_source(source_created_at, start):
    assert start_after_change(history(subscribed_at=9, changed_at=9, source_created_at=source_created_at)) == at(start)


@pytest.mark.parametrize(("queued", "start"), [(None, 0), (2, 4), (6, 9)])
def test_offer_starts_when_the_endpoint_left_the_last_channels_that_got_events(queued, start):
    changed = replace(history(subscribed_at=9, changed_at=9, queued_at=queued), channel_changes=(at(9), at(4)))
    assert start_after_change(changed) == at(start)
