"""Ed25519 key formats, and the profiles that take them."""

import time
from base64 import b64encode
from uuid import UUID

import pytest
from standardwebhooks import Webhook, WebhookAsymmetric

from relay.domain.auth.secret import Secret
from relay.domain.endpoints import signing
from relay.domain.endpoints.config import SignatureProfile as Profile

# The first test vector of RFC 8032.
SEED = bytes.fromhex("9d61b19deffd5a60ba844af492ec2cc44449c5697b326919703bac031cae7f60")
POINT = bytes.fromhex("d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a")
PUBLIC = "whpk_" + b64encode(POINT).decode()
KEY, HMAC = signing.new_secret(SEED, ed25519=True), signing.new_secret(bytes(32))


def private(raw):
    return "whsk_" + b64encode(raw).decode()


@pytest.mark.parametrize("raw", [SEED, SEED + POINT], ids=len)
def test_both_formats_are_the_same_key(raw):
    assert signing.check_secret(Profile.SVIX, private(raw)) == KEY
    assert signing.public_key(Profile.SVIX, KEY) == PUBLIC


@pytest.mark.parametrize("text", [private(SEED * 2), private(SEED[1:]), private(SEED + b"x"), "whsk_é", HMAC.expose()])
def test_malformed_key_is_rejected(text):
    with pytest.raises(signing.InvalidSecret):
        signing.check_secret(Profile.ED25519, text)


@pytest.mark.parametrize("profile", [Profile.RELAY, Profile.STRIPE, Profile.GITHUB, Profile.NONE])
def test_text_secret_can_look_like_a_key(profile):
    for text in (PUBLIC, KEY.expose()):
        assert signing.check_secret(profile, text).expose() == text


@pytest.mark.parametrize("profile", sorted(signing.STANDARD_PROFILES))
def test_neither_half_is_a_standard_hmac_secret(profile):
    for text in [PUBLIC] if profile in ("ed25519", "svix") else [PUBLIC, KEY.expose()]:
        with pytest.raises(signing.InvalidSecret):
            signing.check_secret(profile, text)


def test_stored_secret_never_changes_its_algorithm():
    assert signing.public_key(Profile.RELAY, KEY) is None
    assert signing.can_keep_secret(Profile.ED25519, Profile.SVIX, KEY)
    assert not signing.can_keep_secret(Profile.RELAY, Profile.SVIX, KEY)
    assert not signing.can_keep_secret(Profile.STANDARD, Profile.RELAY, KEY)
    assert not signing.can_keep_secret(Profile.RELAY, Profile.SVIX, Secret("a secret of plain text"))


def test_rotation_moves_only_between_standard_and_ed25519():
    assert signing.profile_after_rotation(Profile.STANDARD, KEY.expose()) is Profile.ED25519
    assert signing.profile_after_rotation(Profile.ED25519, HMAC.expose()) is Profile.STANDARD
    assert signing.profile_after_rotation(Profile.SVIX, KEY.expose()) is Profile.SVIX


@pytest.mark.parametrize(("profile", "known_id"), [(Profile.ED25519, "ep_" + "0" * 32), (Profile.SVIX, "ep_imported")])
def test_mixed_keys_sign_with_the_headers_of_hmac(profile, known_id):
    request = (int(time.time()), UUID(int=1), "a", b"[1]")
    endpoint_id = signing.signed_endpoint_id(profile, UUID(int=0), "ep_imported")
    headers = dict(signing.create_signer(profile, (KEY, HMAC), endpoint_id).headers(*request))
    assert WebhookAsymmetric(known_id, [PUBLIC]).verify(b"[1]", headers) == [1]
    assert Webhook(HMAC.expose()).verify(b"[1]", headers) == [1]
    last_values = {name: value.split()[-1] for name, value in headers.items()}
    assert last_values == dict(signing.create_signer(profile, (HMAC,)).headers(*request))
