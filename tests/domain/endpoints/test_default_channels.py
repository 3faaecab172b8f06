"""Which endpoints get default channels, and the warnings about them."""

import pytest

from relay.domain.endpoints.default_channels import can_have_channels, default_warnings
from relay.domain.endpoints.routing_warnings import EndpointRouting, SourceRouting

SOURCES = [SourceRouting("app"), SourceRouting("billing", "stripe", "stripe")]


@pytest.mark.parametrize(
    ("fields", "expected"),
    [
        ({}, True),
        ({"source": "app"}, True),
        ({"event_types": ["invoice.*", "stripe.*", "relay.notice"]}, True),
        ({"filter": {"metadata": {"source": "app"}}}, True),
        ({"source": "billing"}, False),
        ({"source": "deleted"}, False),
        ({"event_types": ["stripe.*", "relay.notice"]}, False),
        ({"event_types": ["relay.*"]}, False),
        ({"filter": {"metadata": {"source": "billing"}}, "wildcard_sources": ["billing"]}, False),
    ],
)
def test_only_endpoints_for_an_applications_events_are_pinned(fields, expected):
    assert can_have_channels(EndpointRouting("a", **fields), SOURCES) is expected


def test_default_warns_only_if_it_excludes_a_vendor():
    assert default_warnings(EndpointRouting("a", event_types=["*", "stripe.*"], channels=["v1"]), SOURCES)
    assert not default_warnings(EndpointRouting("a", event_types=["invoice.*"], channels=["v1"]), SOURCES)
