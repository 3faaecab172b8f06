"""Tests for which rejected requests are copies of one another."""

from datetime import UTC, datetime
from uuid import uuid4

import pytest

from relay.domain.vendors.options import parse_options
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.rejections import KeptRequest, NewRejection
from relay.domain.vendors.repeats import (
    MAX_REPEAT_BYTES,
    MAX_REPEATS,
    add_repeat,
    max_repeats,
    shown_cause,
    stored_fingerprint,
)


def request(name=b"signature", value=b"", body=b""):
    return KeptRequest("", "/in/a", [(name, value)], body)


@pytest.mark.parametrize(
    ("provider", "header", "requests"),
    [
        ("stripe", b"stripe-signature", 1),
        ("stripe", b"x-request-id", 1),
        ("standard", b"webhook-timestamp", 1),
        ("slack", b"x-slack-retry-num", 1),
        ("standard", b"svix-id", 2),
        ("github", b"x-github-hook-id", 2),
        ("shopify", b"x-shopify-shop-domain", 2),
        ("basic", b"x-acme-delivery-id", 2),
        ("basic", b"x-acme-event", 2),
        ("basic", b"ce-id", 2),
        ("basic", b"ce-source", 2),
    ],
)
def test_only_an_events_own_headers_tell_requests_apart(provider, header, requests):
    options, cause = parse_options(provider, {}), Rejection.SIGNATURE_MISMATCH
    assert len({stored_fingerprint(options, request(header, each), cause) for each in (b"1", b"2")}) == requests


def test_repeats_are_bounded_and_an_identical_one_is_free():
    def add(repeats, signature):
        sent = request(value=signature, body=b"body")
        return add_repeat(
            repeats, NewRejection(uuid4(), datetime.now(UTC), Rejection.SECRET_MISSING, None, sent, b"", 2)
        )

    full = add(add([], b"1"), b"2")
    assert [each.request for each in full] == [request(value=b"1"), request(value=b"2")]
    assert [add(full, b"1"), add(full, b"3"), add([], bytes(MAX_REPEAT_BYTES))] == [full, None, None]


def test_a_large_or_compressed_request_has_fewer_repeats():
    requests = (request(), request(body=bytes(2**20)), request(b"content-encoding", b"gzip"))
    assert [max_repeats(each, 2**24) for each in requests] == [MAX_REPEATS, 64, 4]


def test_a_wrong_secret_is_shown_before_other_causes():
    assert shown_cause(["signature_missing", "signature_mismatch", "timestamp_invalid"]) == "signature_mismatch"
    assert shown_cause(["timestamp_stale", "signature_missing"]) == "timestamp_stale"
