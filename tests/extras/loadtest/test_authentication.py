"""Tests for authenticating load-test requests."""

import json
import time
from itertools import pairwise

import pytest

from relay.domain.auth.credentials import Proof
from relay.domain.auth.signed_requests import parse_signature
from relay.extras.loadtest.authentication import SECRET_VARIABLE, SOURCE, build_authenticator
from relay.extras.loadtest.backlog import EVENT_TYPE, payload

TEST_SECRET = "whsec_" + "A" * 43 + "="


@pytest.fixture(autouse=True)
def _secret(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv(SECRET_VARIABLE, TEST_SECRET)


@pytest.mark.parametrize("proof", [Proof.BEARER, Proof.HMAC])
@pytest.mark.parametrize("size", [40, 500])
def test_request_is_event_of_requested_size(proof: Proof, size: int) -> None:
    _, body = build_authenticator(proof).authenticate(payload(size), 99_999_999)
    assert len(body) == size
    assert json.loads(body)["type"] == EVENT_TYPE


def test_signed_requests_are_unique_and_valid() -> None:
    authenticator = build_authenticator(Proof.HMAC)
    posts = [authenticator.authenticate(payload(40), index) for index in range(100)]
    assert all(one[1] != other[1] for one, other in pairwise(posts))
    for headers, body in posts:
        named = dict(headers)
        assert named["Relay-Source"] == SOURCE
        signed = parse_signature(SOURCE, named["Relay-Timestamp"], named["Relay-Signature"], time.time())
        assert authenticator.signer is not None
        assert signed.is_valid(authenticator.signer, body)


def test_bearer_header_is_constant() -> None:
    authenticator = build_authenticator(Proof.BEARER)
    assert authenticator.is_reusable
    assert dict(authenticator.authenticate(payload(40), 0)[0]) == {"Authorization": f"Bearer {TEST_SECRET}"}


def test_nothing_is_added_without_authentication() -> None:
    assert build_authenticator(None).authenticate(b"{}", 0) == ((), b"{}")
