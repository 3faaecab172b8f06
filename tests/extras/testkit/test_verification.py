"""Tests for `/verify`. Signatures come from the vendors' own libraries and published examples."""

import base64
import datetime as dt
import hashlib
import hmac
from uuid import UUID

import pytest
import standardwebhooks
import stripe
import svix
from hypothesis import given
from hypothesis import strategies as st

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.signing import create_signer
from relay.extras.testkit.verification import VerificationFailureReason, verify

NOW = 1_764_474_000.0
BODY = b'{"type":"order.paid","amount":4999}'
SECRET = "whsec_" + base64.b64encode(bytes(range(32))).decode()
OTHER = "whsec_" + base64.b64encode(bytes(32)).decode()
DELIVERY = b"0197c0de-0197-7c0d-8197-c0de0197c0de"

Headers = dict[bytes, bytes]


def reason(
    headers: Headers, body: bytes = BODY, secrets: tuple[str, ...] = (SECRET,), now: float = NOW
) -> VerificationFailureReason | None:
    rejection = verify(headers, body, [Secret(text) for text in secrets], now=now)
    return None if rejection is None else rejection.reason


def relay(*secrets: str, body: bytes = BODY, timestamp: int = int(NOW)) -> Headers:
    signed = b"%d." % timestamp + body
    signatures = [hmac.new(text.encode(), signed, hashlib.sha256).hexdigest() for text in secrets]
    return {
        b"relay-delivery-id": DELIVERY,
        b"relay-timestamp": b"%d" % timestamp,
        b"relay-signature": ",".join(f"v1={signature}" for signature in signatures).encode(),
    }


def stripe_signed(secret: str = SECRET, timestamp: int = int(NOW)) -> Headers:
    header = stripe.WebhookSignature.generate_signature_header(BODY.decode(), secret, timestamp)
    return {b"stripe-signature": header.encode()}


def standard(secret: str = SECRET, timestamp: int = int(NOW), message_id: str = "msg_1") -> Headers:
    moment = dt.datetime.fromtimestamp(timestamp, dt.UTC)
    signature = standardwebhooks.Webhook(secret).sign(message_id, moment, BODY.decode())
    return {
        b"webhook-id": message_id.encode(),
        b"webhook-timestamp": b"%d" % timestamp,
        b"webhook-signature": signature.encode(),
    }


def github(secret: str, body: bytes) -> Headers:
    digest = hmac.new(secret.encode(), body, hashlib.sha256).hexdigest()
    return {
        b"x-github-event": b"push",
        b"x-github-delivery": DELIVERY,
        b"x-hub-signature-256": b"sha256=" + digest.encode(),
    }


def test_relay_signature_passes() -> None:
    assert reason(relay(SECRET)) is None


def test_relay_signature_matches_stripe_algorithm() -> None:
    header = stripe.WebhookSignature.generate_signature_header(BODY.decode(), SECRET, int(NOW))
    signature = header.partition(",")[2].encode()

    assert reason(relay(SECRET) | {b"relay-signature": signature}) is None


def test_stripe_signature_passes() -> None:
    assert reason(stripe_signed()) is None


def test_standardwebhooks_signature_passes() -> None:
    assert reason(standard()) is None


def test_svix_signature_passes() -> None:
    moment = dt.datetime.fromtimestamp(NOW, dt.UTC)
    signature = svix.Webhook(SECRET).sign("msg_1", moment, BODY.decode())

    assert reason(standard() | {b"webhook-signature": signature.encode()}) is None


def test_github_documentation_example_passes() -> None:
    headers = {
        b"x-github-event": b"push",
        b"x-github-delivery": DELIVERY,
        b"x-hub-signature-256": b"sha256=757107ea0eb2509fc211221cce984b8a37570b6d7586c22c46f4379c8b043e17",
    }

    assert reason(headers, b"Hello, World!", ("It's a Secret to Everybody",)) is None


def test_standard_webhooks_example_passes() -> None:
    headers = {
        b"webhook-id": b"msg_p5jXN8AQM9LWM0D4loKWxJek",
        b"webhook-timestamp": b"1614265330",
        b"webhook-signature": b"v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=",
    }

    assert reason(headers, b'{"test": 2432232314}', ("whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw",), 1_614_265_330) is None


@pytest.mark.parametrize("profile", [p for p in SignatureProfile if p is not SignatureProfile.NONE])
def test_relay_signer_output_passes_during_rotation(profile: SignatureProfile) -> None:
    signer = create_signer(profile, (Secret(SECRET), Secret(OTHER)))
    headers = {
        name.lower().encode(): value.encode()
        for name, value in signer.headers(int(NOW), UUID(DELIVERY.decode()), "order.paid", BODY)
    } | {b"relay-delivery-id": DELIVERY}

    assert reason(headers, secrets=(SECRET,)) is None
    # GitHub's header holds only one signature, made with the newest secret.
    old = VerificationFailureReason.SIGNATURE_MISMATCH if profile is SignatureProfile.GITHUB else None
    assert reason(headers, secrets=(OTHER,)) is old


SIGNED = {
    "relay": relay(SECRET),
    "stripe": stripe_signed(),
    "standard": standard(),
    "github": github(SECRET, BODY),
}
each_profile = pytest.mark.parametrize("profile", SIGNED)
each_dated_profile = pytest.mark.parametrize("profile", [name for name in SIGNED if name != "github"])


@each_profile
def test_wrong_secret_fails(profile: str) -> None:
    assert reason(SIGNED[profile], secrets=(OTHER,)) is VerificationFailureReason.SIGNATURE_MISMATCH


@each_profile
def test_any_known_secret_passes(profile: str) -> None:
    assert reason(SIGNED[profile], secrets=(OTHER, SECRET)) is None


@each_profile
def test_changed_body_fails(profile: str) -> None:
    assert reason(SIGNED[profile], BODY + b" ") is VerificationFailureReason.SIGNATURE_MISMATCH


@each_profile
def test_verification_fails_without_secret(profile: str) -> None:
    assert reason(SIGNED[profile], secrets=()) is VerificationFailureReason.SECRET_MISSING


@each_profile
def test_every_profile_header_is_required(profile: str) -> None:
    for missing in SIGNED[profile]:
        headers = {name: value for name, value in SIGNED[profile].items() if name != missing}
        assert reason(headers) in (
            VerificationFailureReason.HEADER_MISSING,
            VerificationFailureReason.SIGNATURE_MISSING,
        ), missing


@each_dated_profile
@pytest.mark.parametrize("off", [-301, 301])
def test_timestamp_outside_window_is_stale(profile: str, off: float) -> None:
    assert reason(SIGNED[profile], now=NOW + off) is VerificationFailureReason.TIMESTAMP_STALE


@each_dated_profile
@pytest.mark.parametrize("off", [-300, 300])
def test_a_timestamp_at_the_edge_of_the_window_passes(profile: str, off: float) -> None:
    assert reason(SIGNED[profile], now=NOW + off) is None


@pytest.mark.parametrize("timestamp", [b"soon", b"-1", b"1764474000.5", b"1764474000 ", b"1" * 13])
def test_invalid_timestamp_is_malformed(timestamp: bytes) -> None:
    for headers, name in ((relay(SECRET), b"relay-timestamp"), (standard(), b"webhook-timestamp")):
        assert reason(headers | {name: timestamp}) is VerificationFailureReason.TIMESTAMP_MALFORMED


def test_unsigned_request_fails() -> None:
    assert reason({b"content-type": b"application/json"}) is VerificationFailureReason.SIGNATURE_MISSING


def test_either_secret_passes_during_rotation() -> None:
    headers = relay(OTHER, SECRET)

    assert reason(headers, secrets=(SECRET,)) is None
    assert reason(headers, secrets=(OTHER,)) is None


def test_second_stripe_signature_passes() -> None:
    first = stripe_signed(OTHER)[b"stripe-signature"]
    second = stripe_signed(SECRET)[b"stripe-signature"].partition(b",")[2]

    assert reason({b"stripe-signature": first + b"," + second}) is None


def test_second_standard_signature_passes() -> None:
    both = standard(OTHER)[b"webhook-signature"] + b" " + standard(SECRET)[b"webhook-signature"]

    assert reason(standard() | {b"webhook-signature": both}) is None


def test_one_invalid_profile_fails_the_request() -> None:
    assert reason(relay(SECRET) | standard(OTHER)) is VerificationFailureReason.SIGNATURE_MISMATCH


@pytest.mark.parametrize(
    "signature",
    [
        b"v1=" + b"A" * 64,
        b"v1=" + b"a" * 63,
        b"v1=" + b"a" * 64 + b", v1=" + b"a" * 64,
        b"v1=" + b"a" * 64 + b",",
        b"a" * 64,
    ],
)
def test_relay_signature_format_is_strict(signature: bytes) -> None:
    assert reason(relay(SECRET) | {b"relay-signature": signature}) is VerificationFailureReason.SIGNATURE_MALFORMED


@pytest.mark.parametrize("change", [(b" v1,", b"  v1,"), (b"v1,", b"v1"), (b"v1,", b" v1,")])
def test_standard_signature_with_bad_separators_is_malformed(change: tuple[bytes, bytes]) -> None:
    both = standard(OTHER)[b"webhook-signature"] + b" " + standard(SECRET)[b"webhook-signature"]

    assert (
        reason(standard() | {b"webhook-signature": both.replace(*change)})
        is VerificationFailureReason.SIGNATURE_MALFORMED
    )


def test_standard_message_id_with_period_is_malformed() -> None:
    assert reason(standard(message_id="msg.1")) is VerificationFailureReason.SIGNATURE_MALFORMED


def test_stripe_header_rejects_space_after_comma() -> None:
    header = stripe_signed()[b"stripe-signature"].replace(b",", b", ")

    assert reason({b"stripe-signature": header}) is VerificationFailureReason.SIGNATURE_MALFORMED


def test_github_digest_must_be_lowercase() -> None:
    headers = github(SECRET, BODY)
    upper = headers[b"x-hub-signature-256"].upper().replace(b"SHA256", b"sha256")

    assert reason(headers | {b"x-hub-signature-256": upper}) is VerificationFailureReason.SIGNATURE_MALFORMED


@pytest.mark.parametrize("text", ["whsec_not base64", "whsec_a-_b", "whsec_"])
def test_non_base64_secret_is_reported_as_unusable(text: str) -> None:
    assert reason(standard(), secrets=(text,)) is VerificationFailureReason.SECRET_UNUSABLE


def test_standard_profile_requires_decoded_secret() -> None:
    as_text = hmac.new(SECRET.encode(), b"msg_1.%d." % int(NOW) + BODY, hashlib.sha256).digest()
    headers = standard() | {b"webhook-signature": b"v1," + base64.b64encode(as_text)}

    assert reason(headers) is VerificationFailureReason.SIGNATURE_MISMATCH


def test_wrong_content_digest_fails() -> None:
    digest = base64.b64encode(hashlib.sha256(b"else").digest())

    assert (
        reason(relay(SECRET) | {b"content-digest": b"sha-256=:" + digest + b":"})
        is VerificationFailureReason.DIGEST_MISMATCH
    )


def test_correct_content_digest_passes() -> None:
    digest = base64.b64encode(hashlib.sha256(BODY).digest())

    assert reason(relay(SECRET) | {b"content-digest": b"sha-256=:" + digest + b":"}) is None


@given(body=st.binary(max_size=300))
def test_any_bytes_can_be_signed_and_pass(body: bytes) -> None:
    assert reason(relay(SECRET, body=body), body) is None


@given(value=st.binary(max_size=200), name=st.sampled_from(sorted({n for h in SIGNED.values() for n in h})))
def test_no_header_value_raises(value: bytes, name: bytes) -> None:
    everything = {n: v for headers in SIGNED.values() for n, v in headers.items()}

    assert reason(everything | {name: value}) is None or value != everything[name]
