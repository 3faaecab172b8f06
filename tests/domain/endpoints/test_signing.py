"""Signatures match the formats of receivers' libraries, and secrets are validated before any send.

`tests/transports` verifies complete requests with the vendors' own libraries.
"""

import base64
import hmac
import itertools
from uuid import UUID

import pytest
from hypothesis import example, given, settings
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import InvalidSecret, Signer, check_secret, create_signer, new_secret
from relay.domain.svix import ids

DELIVERY = UUID("0197c0de-0000-7000-8000-000000000001")
AT = 1_614_265_330
BODY = b'{"test": 2432232314}'
NEW, OLD = new_secret(bytes(range(32))), new_secret(bytes(range(1, 33)))
SIGNING = [profile for profile in SignatureProfile if profile is not SignatureProfile.NONE]
TEXT_PROFILES = [profile for profile in SignatureProfile if profile not in ("standard", "svix", "ed25519")]


class MessageId(UUID):
    """A UUID that prints as the message id in the reference libraries' test vector."""

    def __str__(self) -> str:
        return "msg_p5jXN8AQM9LWM0D4loKWxJek"


def _headers(signer: Signer, body: bytes = BODY) -> dict[str, str]:
    return dict(signer.headers(AT, DELIVERY, "invoice.paid", body))


def _sign(profile: SignatureProfile, *secrets: Secret, body: bytes = BODY) -> dict[str, str]:
    return _headers(create_signer(profile, secrets), body)


def _hex(secret: Secret, signed: bytes) -> str:
    return hmac.digest(secret.expose().encode(), signed, "sha256").hex()


def test_standard_matches_reference_test_vector() -> None:
    signer = create_signer(SignatureProfile.STANDARD, (Secret("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"),))
    assert dict(signer.headers(AT, MessageId(int=0), "any", BODY)) == {
        "webhook-id": "msg_p5jXN8AQM9LWM0D4loKWxJek",
        "webhook-timestamp": "1614265330",
        "webhook-signature": "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
    }


def test_svix_sends_the_message_id_under_both_sets_of_names() -> None:
    headers = _sign(SignatureProfile.SVIX, NEW, OLD)
    assert headers["svix-id"] == ids.encode(ids.MESSAGE, DELIVERY)
    for name in ("id", "timestamp", "signature"):
        assert headers[f"svix-{name}"] == headers[f"webhook-{name}"]


def test_svix_accepts_longer_keys_than_standard() -> None:
    secret = "whsec_" + base64.b64encode(bytes(75)).decode()
    assert check_secret(SignatureProfile.SVIX, secret).expose() == secret
    with pytest.raises(InvalidSecret):
        check_secret(SignatureProfile.STANDARD, secret)


def test_github_matches_documented_test_vector() -> None:
    assert _sign(SignatureProfile.GITHUB, Secret("It's a Secret to Everybody"), body=b"Hello, World!") == {
        "X-Hub-Signature-256": "sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17",
        "X-GitHub-Event": "invoice.paid",
        "X-GitHub-Delivery": "0197c0de-0000-7000-8000-000000000001",
    }


def test_relay_signs_timestamp_and_body_with_full_secret() -> None:
    signature = _hex(NEW, b"1614265330." + BODY)
    assert _sign(SignatureProfile.RELAY, NEW) == {"Relay-Timestamp": "1614265330", "Relay-Signature": f"v1={signature}"}


def test_relay_signs_with_both_secrets_during_rotation() -> None:
    new, old = (_hex(secret, b"1614265330." + BODY) for secret in (NEW, OLD))
    assert _sign(SignatureProfile.RELAY, NEW, OLD)["Relay-Signature"] == f"v1={new},v1={old}"


def test_each_of_a_list_of_stripe_secrets_signs() -> None:
    def items(text: str) -> set[str]:
        return set(_sign(SignatureProfile.STRIPE, Secret(text))["Stripe-Signature"].split(","))

    assert items("whsec_a, whsec_b") > items("whsec_a") | items("whsec_b")


def test_stripe_header_has_timestamp_and_both_signatures() -> None:
    new, old = (_hex(secret, b"1614265330." + BODY) for secret in (NEW, OLD))
    assert _sign(SignatureProfile.STRIPE, NEW, OLD) == {"Stripe-Signature": f"t=1614265330,v1={new},v1={old}"}


def test_standard_separates_signatures_with_one_space() -> None:
    both = _sign(SignatureProfile.STANDARD, NEW, OLD)["webhook-signature"]
    alone = [_sign(SignatureProfile.STANDARD, secret)["webhook-signature"] for secret in (NEW, OLD)]
    assert both == " ".join(alone)


def test_github_uses_only_newest_secret() -> None:
    assert _sign(SignatureProfile.GITHUB, NEW, OLD) == _sign(SignatureProfile.GITHUB, NEW)


def test_none_profile_adds_no_headers() -> None:
    assert create_signer(SignatureProfile.NONE, ()).headers(AT, DELIVERY, "invoice.paid", BODY) == ()


def test_signing_profile_requires_secret() -> None:
    for profile in SIGNING:
        with pytest.raises(ValueError, match=str(profile)):
            create_signer(profile, ())


def test_flipped_bit_changes_signature() -> None:
    signers = [create_signer(profile, (NEW,)) for profile in SIGNING]
    assert [signer.profile for signer in signers if _headers(signer, b"\x00") == _headers(signer, b"\x01")] == []


@settings(max_examples=30)
@given(st.text("ab~ ", min_size=1, max_size=200), st.binary(max_size=300))
@example("k" * 64, b"a key of exactly one block of the hash")
@example("k" * 65, b"a longer one, which HMAC hashes first")
def test_precomputed_key_matches_hmac(text: str, body: bytes) -> None:
    signature = hmac.digest(text.encode(), body, "sha256").hex()
    assert _sign(SignatureProfile.GITHUB, Secret(text), body=body)["X-Hub-Signature-256"] == f"sha256={signature}"


def test_signer_repr_hides_secret() -> None:
    printed = [f"{signer!r} {signer}" for signer in (create_signer(profile, (NEW, OLD)) for profile in SIGNING)]
    assert [text for text in printed if NEW.expose() in text or "Key" in text] == []


def test_new_secret_is_valid_for_every_profile() -> None:
    entropy = bytes(range(100, 132))
    secret = new_secret(entropy)
    assert [check_secret(profile, secret.expose()) for profile in SignatureProfile if profile != "ed25519"] == [
        secret
    ] * 6
    assert base64.b64decode(secret.expose().removeprefix("whsec_")) == entropy


def test_new_secret_requires_32_bytes() -> None:
    with pytest.raises(ValueError, match="32"):
        new_secret(bytes(31))


def _whsec(key: bytes) -> str:
    return "whsec_" + base64.b64encode(key).decode()


def test_standard_accepts_24_to_64_bytes_of_base64() -> None:
    texts = [_whsec(b"\xfb" * size) for size in (24, 25, 32, 64)]
    assert [check_secret(SignatureProfile.STANDARD, text).expose() for text in texts] == texts


INVALID_STANDARD_SECRETS = {
    base64.b64encode(bytes(24)).decode(): "whsec_",
    "WHSEC_" + base64.b64encode(bytes(24)).decode(): "whsec_",
    "v1," + _whsec(bytes(24)): "v1,",
    "whsec_" + base64.urlsafe_b64encode(b"\xfb" * 24).decode(): r"\+",
    _whsec(bytes(32)).rstrip("="): "=",
    _whsec(bytes(32)) + "==": "=",
    _whsec(bytes(32))[:-2] + "B=": r"\+",  # The trailing bits are not canonical.
    _whsec(bytes(30))[:20] + " " + _whsec(bytes(30))[20:]: r"\+",
    "whsec_this is no base64": r"\+",
    _whsec(bytes(23)): "24.*64",
    _whsec(bytes(65)): "24.*64",
}

INVALID_SECRETS = [
    *(
        "",
        "x",
        "fifteen-letters",
        "x" * 257,
        "x" * 10_240,
        "pässword-of-some-length",
        "sixteen letters\n",
        " sixteen-letters",
    ),
    *("sixteen-letters ", "sixteen\tletters-and", "sixteen\0letters-and", "\ud800sixteen-letters-and"),
]


def test_invalid_standard_secret_is_rejected_with_remedy() -> None:
    for text, advice in INVALID_STANDARD_SECRETS.items():
        with pytest.raises(InvalidSecret, match=advice) as rejected:
            check_secret(SignatureProfile.STANDARD, text)
        assert text not in str(rejected.value)


def test_creating_standard_signer_validates_secret() -> None:
    with pytest.raises(InvalidSecret):
        create_signer(SignatureProfile.STANDARD, (Secret("not of that form at all"),))


def test_every_profile_rejects_short_long_or_unprintable_secret() -> None:
    for profile, text in itertools.product(SignatureProfile, INVALID_SECRETS):
        with pytest.raises(InvalidSecret, match=r"16.*256"):
            check_secret(profile, text)


def test_text_profiles_accept_printable_ascii() -> None:
    texts = [
        "It's a Secret to Everybody",
        "whsec_test_secret",
        "x" * 16,
        "~" * 256,
        base64.b64encode(bytes(24)).decode(),
    ]
    for profile, text in itertools.product(TEXT_PROFILES, texts):
        assert check_secret(profile, text).expose() == text


def test_only_github_has_an_older_signature() -> None:
    secrets = (Secret("It's a Secret to Everybody"),)
    expected = (("X-Hub-Signature", "sha1=01dc10d0c83e72ed246219cdd91669667fe2ca59"),)
    assert create_signer(SignatureProfile.GITHUB, secrets).older_headers(b"Hello, World!") == expected
    assert create_signer(SignatureProfile.RELAY, secrets).older_headers(b"") == ()


def test_standard_signatures_can_cover_another_senders_id() -> None:
    signer = create_signer(SignatureProfile.STANDARD, (new_secret(bytes(32)),))
    usual = dict(signer.headers(1, UUID(int=1), "", b"{}"))["webhook-signature"]
    assert signer.standard_signatures(f"{UUID(int=1)}.1.".encode(), b"{}") == usual
