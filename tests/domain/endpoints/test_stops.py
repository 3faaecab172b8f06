"""Test what follows from the cause of an endpoint's pause or disabling."""

from uuid import uuid4

import pytest

from relay.domain.endpoints.config import Endpoint, EndpointConfig, EndpointState, WhenDisabled
from relay.domain.endpoints.stops import StopCause, shown_reason, stop_reason
from relay.domain.ids import EPOCH


@pytest.mark.parametrize("cause", StopCause)
def test_cause_decides_whether_it_is_recovered_or_turned_off(cause):
    endpoint = Endpoint(
        id=uuid4(),
        tenant="acct_a",
        revision=1,
        config=EndpointConfig(name="shop", url="https://example.com", when_disabled=WhenDisabled.SKIP),
        state=EndpointState.DISABLED,
        state_reason=None,
        state_cause=cause.value,
        closed_by=None,
        opens_at=None,
        health=None,
        previous_secret_expires_at=None,
        created_at=EPOCH,
        updated_at=EPOCH,
    )
    assert endpoint.is_disabled_by_relay is (cause in ("failing", "gone"))
    assert endpoint.is_turned_off is (cause not in ("failing", "gone", "paused"))


def test_only_a_users_pause_has_no_reason():
    assert stop_reason(EndpointState.PAUSED, StopCause.MANUAL) is None
    assert stop_reason(EndpointState.PAUSED, StopCause.IMPORT) is not None


@pytest.mark.parametrize("cause", StopCause)
def test_reason_shows_a_later_pause(cause):
    assert (shown_reason("it returned 410", cause) != "it returned 410") is (cause == "paused")
