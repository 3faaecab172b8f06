"""Test the conditions that select endpoints."""

import pytest

from relay.domain.endpoints.selection import matches

ENDPOINT = {
    "rate_per_second": 10.0,
    "latest_only": False,
    "channels": [],
    "event_types": ["a", "b"],
    "retry": {"base_seconds": 5.0},
    "hmac": None,
    "headers": {"X-Team": "a"},
    "filter": {"paid": {"$in": [True]}},
}


@pytest.mark.parametrize(
    ("path", "same", "other"),
    [
        ("rate_per_second", 10, 10.5),
        ("latest_only", False, None),
        ("channels", None, ["v1"]),
        ("event_types", ["b", "a"], ["a"]),
        ("retry", {"base_seconds": 5}, {"base_seconds": 5, "max_attempts": 1}),
        ("retry.base_seconds", 5, None),
        ("hmac.header", None, "X-Mac"),
        ("headers.x-TEAM", "a", "A"),
        ("filter", {"paid": {"$in": [True]}}, {"paid": {"$in": [1]}}),
    ],
)
def test_every_condition_must_hold(path, same, other):
    assert matches(ENDPOINT, [(path, same)])
    assert not matches(ENDPOINT, [(path, same), (path, other)])
