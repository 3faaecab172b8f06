"""Tests for deriving the sender's limits from settings."""

import pytest

from relay.app.dispatcher import send_limits
from relay.settings import read


@pytest.mark.parametrize("concurrency", ["2", "512", "10000"])
def test_sender_connection_limits_match_global_concurrency(concurrency: str) -> None:
    limits = send_limits(read({"RELAY_GLOBAL_CONCURRENCY": concurrency, "RELAY_ENDPOINT_CONCURRENCY": "1"}))
    assert (limits.connections, limits.connections_per_host) == (int(concurrency), int(concurrency))
