"""Which subscriptions can share an event."""

from dataclasses import replace

import pytest

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.duplicates import describe_duplicate, may_add_duplicate, overlaps
from relay.domain.endpoints.routing_warnings import EndpointRouting, SourceRouting

SOURCES = {"payments": SourceRouting("payments", "stripe", "stripe")}


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ("invoice.paid", "invoice.paid", True),
        ("invoice.paid", "invoice.sent", False),
        ("invoice.*", "invoice.paid", True),
        ("invoice.*", "invoice.line.*", True),
        ("invoice.*", "order.*", False),
        ("invoice.*", "*.paid", True),
        ("*.paid", "*.line.paid", True),
        ("*.paid", "*.sent", False),
        ("*.paid", "invoice.sent", False),
        ("*", "*.paid", True),
        ("*", "relay.notice", False),
        ("*", "relay.endpoint.*", False),
        ("relay.*", "relay.endpoint.failing", True),
    ],
)
def test_types(first, second, expected):
    one, other = EndpointRouting("a", event_types=[first]), EndpointRouting("b", event_types=[second])
    assert overlaps(one, other, {}) is expected
    assert overlaps(other, one, {}) is expected


@pytest.mark.parametrize(
    ("first", "second", "expected"),
    [
        ({"channels": ["eu"]}, {"channels": ["us"]}, False),
        ({"channels": ["eu"]}, {"channels": ["us", "eu"]}, True),
        ({"channels": ["eu"]}, {}, True),
        ({"source": "shop"}, {"source": "billing"}, False),
        ({"source": "shop"}, {}, True),
        ({"source": "payments"}, {"source": "payments"}, True),
        ({"source": "payments"}, {}, False),
        ({"source": "payments"}, {"event_types": ["stripe.*"]}, True),
    ],
)
def test_channels_and_sources(first, second, expected):
    assert overlaps(EndpointRouting("a", **first), EndpointRouting("b", **second), SOURCES) is expected


def test_only_a_new_url_or_subscription_can_add_a_duplicate():
    config = EndpointConfig(name="a", url="https://example.com/")
    assert may_add_duplicate(None, config)
    assert may_add_duplicate(config, replace(config, url="https://example.com/other"))
    assert may_add_duplicate(config, replace(config, event_types=("order.*",)))
    assert not may_add_duplicate(config, replace(config, description="Orders"))
    assert not may_add_duplicate(None, replace(config, url=""))


def test_warning_names_the_other_endpoint():
    assert "ledger" in describe_duplicate("ledger")
