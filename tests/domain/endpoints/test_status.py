"""The status of an endpoint."""

from datetime import UTC, datetime

import pytest

from relay.domain.endpoints.status import classify_endpoint

NOW = datetime(2026, 1, 1, tzinfo=UTC)


@pytest.mark.parametrize(
    ("state", "failing_since", "status", "is_stopped"),
    [
        ("active", None, "active", False),
        ("active", NOW, "failing", False),
        ("paused", NOW, "paused", True),
        ("disabled", NOW, "disabled", True),
    ],
)
def test_only_an_active_endpoint_is_failing(state, failing_since, status, is_stopped):
    found = classify_endpoint(state, failing_since)
    assert (found, found.is_stopped) == (status, is_stopped)
