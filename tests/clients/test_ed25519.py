"""The Python client and the testkit verify Ed25519 signatures."""

import sys
import time

import pytest
from standardwebhooks import WebhookAsymmetric

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.extras.testkit import verification
from relay_client import InvalidSignature, verify
from relay_client.testing import sign
from tests.clients.signed import BODY, KEYS, OLD, PUBLIC_KEYS, ed25519_cases, signed


def test_client_accepts_only_valid_requests():
    for body, headers, secret, is_valid in ed25519_cases():
        if is_valid:
            verify(body, headers, secret)
        else:
            with pytest.raises(InvalidSignature):
                verify(body, headers, secret)


def test_testkit_accepts_only_valid_requests():
    for body, headers, secret, is_valid in ed25519_cases():
        raw = {name.lower().encode(): value.encode() for name, value in headers.items()} | {b"relay-delivery-id": b"1"}
        secrets = [Secret(each) for each in ([secret] if isinstance(secret, str) else secret)]
        assert (verification.verify(raw, body, secrets, now=time.time()) is None) is is_valid


@pytest.mark.parametrize("key", [PUBLIC_KEYS[0][:-1], f'"{PUBLIC_KEYS[0]}"'])
def test_badly_copied_public_key_is_no_hmac_secret(key):
    with pytest.raises(ValueError, match="whpk_"):
        verify(BODY, sign(BODY, key), key)


@pytest.mark.parametrize("profile", ["ed25519", "svix"])
def test_sign_takes_a_private_key(profile):
    headers = sign(b"[1]", KEYS[0].expose(), profile=profile, endpoint_id="ep_1")
    verify(b"[1]", headers, PUBLIC_KEYS[0], profile=profile)
    assert WebhookAsymmetric("ep_1", PUBLIC_KEYS[:1]).verify(b"[1]", headers) == [1]


def test_only_a_public_key_needs_the_extra(monkeypatch):
    headers = signed(SignatureProfile.ED25519, secrets=(KEYS[0], OLD))
    monkeypatch.delitem(sys.modules, "relay_client._ed25519", raising=False)
    monkeypatch.setitem(sys.modules, "cryptography.exceptions", None)
    verify(BODY, headers, OLD.expose())
    with pytest.raises(ImportError, match=r"\[ed25519\]"):
        verify(BODY, headers, PUBLIC_KEYS[0])
