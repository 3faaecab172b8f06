"""Tests for recognizing the secret that signed a kept request."""

import gzip
from datetime import UTC, datetime

import pytest

from relay.domain.auth.secret import Secret
from relay.domain.vendors.correction import verifies
from relay.domain.vendors.options import parse_options
from relay.domain.vendors.rejections import KeptRequest
from relay.domain.vendors.repeats import RequestCopy
from tests.support.vendor_requests import signed_request, vendor_secret

ORIGIN, TARGET = "https://relay.example.com", "/in/token"
RIGHT, WRONG = vendor_secret("stripe"), vendor_secret("stripe", "wrong")


@pytest.mark.parametrize(
    ("secret", "size_limit", "expected"), [(RIGHT, 100, True), (WRONG, 100, False), (RIGHT, 3, False)]
)
def test_a_request_is_verified_as_of_its_arrival(secret, size_limit, expected):
    arrived = datetime(2020, 1, 1, tzinfo=UTC)
    sent = signed_request("stripe", ORIGIN + TARGET, b"[1, 2, 3]", timestamp=arrived.timestamp())
    headers = [(name.lower().encode(), value.encode()) for name, value in sent.headers.items()]
    kept = KeptRequest(ORIGIN, TARGET, [*headers, (b"content-encoding", b"gzip")], gzip.compress(sent.body))
    assert verifies(parse_options("stripe", {}), Secret(secret), RequestCopy(arrived, kept), size_limit) is expected
