"""Tests for deriving the sender's limits from settings."""

import pytest

from relay.app.dispatcher import send_limits
from relay.settings import read


@pytest.mark.parametrize("concurrency", ["2", "512", "10000"])
def test_sender_connection_limits_match_global_concurrency(concurrency: str) -> None:
    limits = send_limits(read({"RELAY_GLOBAL_CONCURRENCY": concurrency, "RELAY_ENDPOINT_CONCURRENCY": "1"}))
    assert (limits.connections, limits.connections_per_host) == (int(concurrency), int(concurrency))


@pytest.mark.parametrize(
    ("environment", "open_files", "expected"),
    [
        ({}, 65_536, 2_048),
        ({}, 4_096, 1_024),
        ({}, 1_024, 512),
        ({"RELAY_HTTP_POOL": "5000"}, 65_536, 5_000),
        ({"RELAY_HTTP_POOL": "0"}, 65_536, 512),
        ({"RELAY_GLOBAL_CONCURRENCY": "10000"}, 20_000, 10_000),
    ],
)
def test_pool_fits_the_open_file_limit_and_every_active_request(environment, open_files, expected):
    assert send_limits(read(environment)).pool_size(open_files) == expected
