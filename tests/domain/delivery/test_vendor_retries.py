"""Test the retry rules for a vendor's event."""

from dataclasses import replace

import pytest

from relay.domain.delivery.backoff import CHAT_RETRY_OVERRIDES, DEFAULT, MAX_OWN_ATTEMPTS, next_retry_delay
from relay.domain.delivery.pull import expired_attempt, nacked_attempt
from relay.domain.delivery.vendor_retries import VENDOR_MARK, event_policy, vendor_retry_on, with_vendor_policy
from relay.domain.endpoints.config import RetryOn
from relay.domain.events.source_test import TEST_MARK
from tests.domain.delivery.samples import LAST

DAY = 86_400
INSTALLATION = with_vendor_policy(DEFAULT)


def attempt_times(default, draw, own=None):
    policy, times = event_policy(with_vendor_policy(default, own), [VENDOR_MARK]), [0.0]
    while delay := next_retry_delay(policy, failed_attempt=len(times), draw=draw):
        times.append(times[-1] + delay)
    return times


@pytest.mark.parametrize("base", [0.001, 2, 300])
def test_last_attempt_follows_the_third_day(base):
    assert 3 * DAY <= attempt_times(replace(DEFAULT, base_seconds=base), 0.5)[-1] < 3.1 * DAY


@pytest.mark.parametrize(("window", "stored"), [(7 * DAY, 220), (30 * DAY, 910)])
def test_derived_attempt_limit_is_the_one_that_handlers_have_stored(window, stored):
    assert with_vendor_policy(DEFAULT, {"window_seconds": window}).for_vendors.max_attempts == stored


def test_first_retries_are_as_early_as_the_defaults():
    assert attempt_times(DEFAULT, 0.5)[:9] == [0, 2, 6, 14, 30, 62, 126, 254, 510]


def test_installation_can_be_more_patient():
    assert attempt_times(replace(DEFAULT, window_seconds=7 * DAY, max_attempts=500), 0.5)[-1] > 6.9 * DAY


@pytest.mark.parametrize("retry", [{"max_attempts": 12}, {"window_seconds": 1800}])
def test_short_retry_opts_out(retry):
    own = with_vendor_policy(DEFAULT, retry)
    assert event_policy(own, [VENDOR_MARK]) is own


def test_more_attempts_are_never_fewer_and_never_end_sooner():
    schedules = [attempt_times(DEFAULT, 0.5, {"max_attempts": count}) for count in (1, 12, 13, 50, 120, 200)]
    for measure in (len, max):
        assert sorted(schedules, key=measure) == schedules
    assert schedules[-1] == attempt_times(DEFAULT, 0.5)


@pytest.mark.parametrize("window", [3_600, DAY, 4 * DAY])
def test_own_window_is_filled(window):
    times = attempt_times(DEFAULT, 0.5, {"window_seconds": window})
    assert len(times) > DEFAULT.max_attempts
    assert 0.9 * window < times[-1] <= window


def test_expired_leases_back_off_and_end_at_the_endpoints_own_limit():
    policy, leased = with_vendor_policy(DEFAULT, {"max_attempts": 50}), replace(LAST, is_from_vendor=True)
    assert expired_attempt(replace(leased, generation_attempt=49), policy).delay_seconds == 3_600
    assert expired_attempt(replace(leased, generation_attempt=50), policy).dead_reason == "exhausted"


def test_chats_default_retry_does_not_opt_out():
    chat = with_vendor_policy(DEFAULT, CHAT_RETRY_OVERRIDES)
    assert event_policy(chat, [VENDOR_MARK]).window_seconds > 3 * DAY > event_policy(chat, []).window_seconds


def test_only_vendors_events_are_affected():
    assert event_policy(INSTALLATION, [("relay-ordering-key", "a")]) == DEFAULT
    assert event_policy(INSTALLATION.with_overrides({}), [VENDOR_MARK]) != DEFAULT


def test_410_is_retried_unless_the_endpoint_or_a_chat_gives_it_a_meaning():
    assert [vendor_retry_on(each, is_webhook=True) for each in RetryOn] == [RetryOn.ALL, RetryOn.ANY, RetryOn.ALL]
    assert vendor_retry_on(RetryOn.TRANSIENT, is_webhook=False) is RetryOn.TRANSIENT


def test_pull_consumers_failures_back_off_for_three_days():
    leased = replace(LAST, is_from_vendor=True)
    assert expired_attempt(leased, INSTALLATION).delay_seconds == DEFAULT.base_seconds
    assert nacked_attempt(leased, INSTALLATION, 0.5).delay_seconds == 3_600
    assert expired_attempt(replace(leased, generation_attempt=92), INSTALLATION).delay_seconds == 3_600
    assert expired_attempt(replace(leased, generation_attempt=95), INSTALLATION).dead_reason == "exhausted"


@pytest.mark.parametrize(("own", "expected"), [(259_200, 1_800), (60, 60)])
def test_a_sources_test_gets_one_attempt(own, expected):
    policy = with_vendor_policy(DEFAULT, {"window_seconds": own})
    assert event_policy(policy, (VENDOR_MARK, TEST_MARK)).window_seconds == expected
    assert event_policy(policy, (VENDOR_MARK, TEST_MARK)).max_attempts == 1


def test_a_sources_test_is_leased_once():
    leased = replace(LAST, generation_attempt=1, is_from_vendor=True, is_source_test=True, is_in_batch=True)
    assert expired_attempt(leased, INSTALLATION).dead_reason == "exhausted"
    assert nacked_attempt(leased, INSTALLATION, 0.5).dead_reason == "exhausted"


def test_short_delays_fill_the_window_only_up_to_the_highest_number_of_attempts():
    policy = event_policy(with_vendor_policy(DEFAULT, {"base_seconds": 1, "max_seconds": 1}), [VENDOR_MARK])
    assert policy.max_attempts == MAX_OWN_ATTEMPTS
