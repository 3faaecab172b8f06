"""Warnings about subscriptions to operational events and notices, and the defaults of an endpoint for notices."""

import pytest

from relay.domain.endpoints.operational import OperationalEvents, chat_warnings, for_own_endpoint, subscription_warnings
from relay.domain.endpoints.routing_warnings import EndpointRouting, SourceRouting

NOTICES = ["relay.notice"]


def counts(event_types, **fields):
    """Count the warnings with operational events on, with them off, and in a customer."""
    endpoint = EndpointRouting("a", event_types=event_types, **fields)
    return [len(subscription_warnings(endpoint, each)) for each in OperationalEvents]


@pytest.mark.parametrize("pattern", ["relay.*", "relay.endpoint.*", "relay.delivery.exhausted", "relay.svix.*"])
def test_operational_patterns_need_operational_events(pattern):
    assert counts([pattern]) == counts([pattern, *NOTICES]) == [0, 1, 1]


@pytest.mark.parametrize("pattern", ["*", "*.created", "relay.switch.*", "relay.test", *NOTICES])
def test_other_patterns_get_no_warning(pattern):
    assert counts([pattern]) == [0, 0, 0]


@pytest.mark.parametrize("fields", [{"filter": {"data": {"kind": "test"}}}, {"channels": ["eu"]}, {"source": "app"}])
def test_conditions_do_not_select_notices(fields):
    assert (counts(NOTICES, **fields), counts(["*"], **fields)) == ([1, 1, 1], [0, 0, 0])


def test_a_chat_is_warned_only_if_it_gets_every_operational_event():
    assert [len(chat_warnings(["relay.*"], each)) for each in OperationalEvents] == [1, 0, 0]
    assert chat_warnings(["relay.endpoint.disabled"], OperationalEvents.ON) == []


def test_an_endpoint_for_notices_does_not_receive_an_application():
    assert not EndpointRouting("a", event_types=NOTICES).receives(SourceRouting("app"))


def test_an_endpoint_for_notices_keeps_only_harmless_defaults():
    defaults = {"ack": "explicit", "signature": "standard"}
    assert for_own_endpoint(defaults, NOTICES) == {"signature": "standard"}
    assert for_own_endpoint(defaults, [*NOTICES, "*"]) == defaults
