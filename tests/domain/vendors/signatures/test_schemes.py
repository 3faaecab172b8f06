"""Only requests that the vendor signed are accepted."""

import hmac
from base64 import b64encode
from dataclasses import replace
from datetime import UTC, datetime

import pytest
import standardwebhooks
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from relay.domain.vendors.outcomes import Rejection
from tests.domain.vendors.sending import NOW, URL, send, sign, with_headers
from tests.support.vendor_requests import HMAC_OPTIONS, JSON, SAMPLE_TYPES, SignedRequest, vendor_secret

SIGNED = [name for name in SAMPLE_TYPES if name != "token"]
MISMATCHES = (Rejection.SIGNATURE_MISMATCH, Rejection.URL_SIGNATURE_MISMATCH)


@pytest.mark.parametrize("provider", SIGNED)
def test_only_an_active_secret_signs(provider):
    own, other, request = vendor_secret(provider), vendor_secret(provider, "other"), sign(provider)
    assert send(provider, request, secrets=[own, other]).type == SAMPLE_TYPES[provider]
    assert send(provider, request, secrets=[other, own]).type == SAMPLE_TYPES[provider]
    assert send(provider, request, secrets=[other]) in MISMATCHES
    assert send(provider, request, secrets=[]) is Rejection.SECRET_MISSING


@pytest.mark.parametrize("provider", SIGNED)
def test_an_altered_request_is_rejected(provider):
    request = sign(provider)
    assert send(provider, replace(request, body=request.body + b" ")) in MISMATCHES
    assert send(provider, replace(request, headers={})) is Rejection.SIGNATURE_MISSING
    assert send(provider, request, method="GET") is Rejection.METHOD_NOT_ALLOWED


@pytest.mark.parametrize("provider", SIGNED)
def test_malformed_signatures_and_timestamps_are_rejected(provider):
    request = sign(provider)
    names = [name for name in request.headers if any(word in name for word in ("signature", "hmac", "timestamp"))]
    assert names
    for name in names:
        for value in ("", "é", "QQ==", "v1,", "t=,v1=", "nan", "2027-01-15T08:00:00", "9" * 5_000):
            assert send(provider, with_headers(request, {name: value})).status == 401


@pytest.mark.parametrize("provider", ["stripe", "gitlab", "slack", "paddle", "standard", "hmac"])
@pytest.mark.parametrize("direction", [-1, 1])
def test_timestamps_have_five_minutes(provider, direction):
    secrets = [vendor_secret(provider), vendor_secret(provider, "other")]
    assert send(provider, sign(provider, timestamp=NOW + 300 * direction)).type == SAMPLE_TYPES[provider]
    stale = sign(provider, timestamp=NOW + 301 * direction)
    assert send(provider, stale, secrets=secrets) is Rejection.TIMESTAMP_STALE
    assert send(provider, stale, secrets=secrets[1:]) is Rejection.SIGNATURE_MISMATCH


@pytest.mark.parametrize("provider", ["linear", "zoom", "sendgrid"])
def test_a_retry_may_keep_its_timestamp(provider):
    assert send(provider, sign(provider, timestamp=NOW - 86_400)).type == SAMPLE_TYPES[provider]


def test_a_linear_request_expires_after_its_retries():
    assert send("linear", sign("linear", timestamp=NOW - 86_401)) is Rejection.TIMESTAMP_STALE


def test_a_source_can_allow_for_late_retries():
    scheme = HMAC_OPTIONS | {"tolerance": "1h"}
    assert send("hmac", sign("hmac", timestamp=NOW - 3_600), hmac=scheme).type == SAMPLE_TYPES["hmac"]
    assert send("hmac", sign("hmac", timestamp=NOW - 3_601), hmac=scheme) is Rejection.TIMESTAMP_STALE


@pytest.mark.parametrize(
    ("provider", "header", "timestamp", "body"),
    [
        ("zoom", "x-zm-request-timestamp", f"{NOW}:1", b"2"),
        ("sendgrid", "x-twilio-email-event-webhook-timestamp", f"{NOW}1", b":2"),
    ],
)
def test_bytes_cannot_move_from_the_body_to_the_timestamp(provider, header, timestamp, body):
    request = replace(sign(provider, b"1:2", headers={header: timestamp}), body=body)
    assert send(provider, request) is Rejection.TIMESTAMP_INVALID


@pytest.mark.parametrize(
    ("provider", "header", "other"),
    [
        ("stripe", "stripe-signature", "v1=00,v0=00,"),
        ("paddle", "paddle-signature", "h1=00;"),
        ("standard", "webhook-signature", "v1,AA== v1a,AA== "),
    ],
)
def test_a_header_holds_a_bounded_list_of_signatures(provider, header, other):
    request = sign(provider)
    few, many = (with_headers(request, {header: other * count + request.headers[header]}) for count in (3, 1_000))
    assert send(provider, few) == send(provider, request)
    assert send(provider, many) is Rejection.SIGNATURE_MALFORMED


@pytest.mark.parametrize(("provider", "old", "new"), [("standard", "webhook-", "svix-"), ("shopify", "x-", "")])
def test_alternative_header_names(provider, old, new):
    request = sign(provider, event_id="1")
    headers = {name.replace(old, new): value for name, value in request.headers.items()}
    event = send(provider, replace(request, headers=headers))
    assert (event.type, event.key) == (SAMPLE_TYPES[provider], "1")


def test_gitlab_accepts_its_plain_token_with_or_without_a_signature():
    for request in (sign("gitlab", secret="a token"), sign("gitlab", headers={"x-gitlab-token": "a token"})):
        assert send("gitlab", request, secrets=["a token"]).type == "gitlab.push"
        assert send("gitlab", request, secrets=["another"]) is Rejection.SIGNATURE_MISMATCH


@pytest.mark.parametrize(
    ("signed", "public"),
    [("https://a.example:443", "https://a.example"), ("http://[::1]", "http://[::1]:8080"), ("", "")],
)
def test_twilio_signs_the_url_with_or_without_its_port(signed, public):
    request = sign("twilio", url=f"{signed}/in/a?b=1")
    assert send("twilio", replace(request, url=f"{public}/in/a?b=1")).type == "twilio.unknown"
    assert send("twilio", replace(request, url=f"{public}/in/a?b=2")) is Rejection.URL_SIGNATURE_MISMATCH


@pytest.mark.parametrize(
    ("signed", "sent", "is_authentic"),
    [
        ("to=a@example.com", "to=a%40example.com", True),
        ("to=a%40example.com", "to=a@example.com", True),
        ("to=+1555&name=a%20b&flag", "flag&name=a+b&to=%2B1555", True),
        ("next=https://a.example/?b=c", "next=https%3A%2F%2Fa.example%2F%3Fb%3Dc", True),
        ("name=a b&q=c%26d", "name=a%20b&q=c%26d", True),
        ("c=3&e=5&a=1&d=4&b=2", "a=1&b=2&c=3&d=4&e=5", True),
        ("to=b@c&id=2&id=1", "id=2&id=1&to=b%40c", True),
        ("next=%2Fa&to=b@c", "next=%2Fa&to=b%40c", True),
        ("a=1&b=2", "a=1%26b%3D2", False),
        ("a=b=c", "a%3Db=c", False),
        ("a=%41", "a=%2541", False),
        ("a=1&a=2", "a=2&a=1", False),
        ("a=1", "&".join(f"a{n}=1" for n in range(100)), False),
    ],
)
def test_twilio_may_respell_the_query_after_signing(signed, sent, is_authentic):
    request = sign("twilio", url=f"{URL}?{signed}")
    expected = send("twilio", request).key if is_authentic else Rejection.URL_SIGNATURE_MISMATCH
    outcome = send("twilio", replace(request, url=f"{URL}?{sent}"))
    assert getattr(outcome, "key", outcome) == expected


def test_twilio_json_needs_its_hash_in_the_url():
    request = sign("twilio", b"{}", headers={"content-type": JSON})
    assert send("twilio", request).type == "twilio.unknown"
    assert send("twilio", replace(request, body=b"[]")) in MISMATCHES
    url_only = with_headers(sign("twilio", b""), {"content-type": JSON})
    assert send("twilio", replace(url_only, body=b"{}")) in MISMATCHES


def test_twilio_forms_are_bounded():
    assert send("twilio", sign("twilio", b"&".join([b"a=1"] * 1_000))).type == "twilio.unknown"
    for body in (b"&".join([b"a=1"] * 1_001), b"a" * 131_073):
        assert send("twilio", sign("twilio", body)) is Rejection.FORM_TOO_LARGE


@pytest.mark.parametrize("algorithm", ["sha1", "sha256", "sha512"])
@pytest.mark.parametrize("encoding", ["hex", "base64"])
@pytest.mark.parametrize("timestamp", [str(NOW), f"{NOW}123", "2027-01-15T08:00:00Z"])
def test_custom_hmac(algorithm, encoding, timestamp):
    digest = hmac.digest(b"key", b"{timestamp}\n" + timestamp.encode(), algorithm)
    signature = digest.hex().upper() if encoding == "hex" else b64encode(digest).decode()
    request = SignedRequest(URL, {"authorization": f"HMAC {signature}", "x-time": timestamp}, b"{timestamp}")
    scheme = {"header": "Authorization", "prefix": "HMAC ", "algorithm": algorithm, "encoding": encoding}
    scheme |= {"signed_text": "{body}\n{timestamp}", "timestamp_header": "X-Time"}
    assert send("hmac", request, secrets=["key"], hmac=scheme).type == "hmac.unknown"


def send_custom(header, secret="key", headers=None, **scheme):
    request = SignedRequest(URL, {"x-mac": header, **(headers or {})}, b"{}")
    return send("hmac", request, secrets=[secret], hmac={"header": "X-Mac", **scheme})


def mac(text, key=b"key"):
    return hmac.digest(key, text.encode(), "sha256").hex()


@pytest.mark.parametrize("prefix", ["", "v1=", "v1,", "HMAC "])
@pytest.mark.parametrize(("between", "separator"), [(",", None), (", ", None), (" ", None), (";", None), ("|", "|")])
def test_any_listed_signature_may_match(prefix, between, separator):
    good, other = prefix + mac("{}"), prefix + mac("other")
    for items in ([good, other], [other, good]):
        assert send_custom(between.join(items), prefix=prefix, separator=separator).type == "hmac.unknown"
    assert send_custom(between.join([other, other]), prefix=prefix, separator=separator) in MISMATCHES


@pytest.mark.parametrize("separator", [None, ","])
def test_timestamp_in_the_signature_header(separator):
    def signed_at(time, claimed):
        scheme = {"prefix": "v1=", "timestamp_prefix": "t=", "signed_text": "{timestamp}.{body}"}
        return send_custom(f"t={claimed}, v1={mac(f'{time}.{{}}')}", separator=separator, **scheme)

    assert signed_at(NOW, NOW).type == "hmac.unknown"
    assert signed_at(NOW - 301, NOW - 301) is Rejection.TIMESTAMP_STALE
    assert signed_at(NOW - 301, NOW) is Rejection.SIGNATURE_MISMATCH
    assert signed_at(NOW - 301, f"{NOW - 301},t={NOW}") is Rejection.TIMESTAMP_INVALID


def test_signed_text_can_hold_the_url_and_headers():
    signature, text = mac(f"7.{URL}{{}}"), "{header:X-Id}.{url}{body}"
    assert send_custom(signature, headers={"x-id": "7"}, signed_text=text).type == "hmac.unknown"
    assert send_custom(signature, headers={"x-id": "8"}, signed_text=text) is Rejection.URL_SIGNATURE_MISMATCH


@pytest.mark.parametrize(("encoding", "secret"), [("hex", "00FF"), ("base64", "AP8=")])
def test_encoded_keys(encoding, secret):
    assert send_custom(mac("{}", b"\0\xff"), secret, key_encoding=encoding).type == "hmac.unknown"
    assert send_custom(mac("{}", b""), "?", key_encoding=encoding) is Rejection.SIGNATURE_MISMATCH


@pytest.mark.parametrize("joined", ["whsec_a,whsec_b", "whsec_a, whsec_b", "whsec_a whsec_b"])
def test_stripe_secrets_can_be_a_list(joined):
    for secret in ("whsec_a", "whsec_b"):
        assert send("stripe", sign("stripe", secret=secret), secrets=[joined]).type == SAMPLE_TYPES["stripe"]
    assert send("stripe", sign("stripe", secret="whsec_c"), secrets=[joined]) is Rejection.SIGNATURE_MISMATCH


def test_standard_verifies_ed25519_with_a_public_key():
    key = Ed25519PrivateKey.from_private_bytes(bytes(32))
    public = b64encode(key.public_key().public_bytes_raw()).decode()
    signature = b64encode(key.sign(f"1.{NOW}.{{}}".encode())).decode()
    # Anyone can compute an HMAC from the public key.
    forged, secrets = sign("standard", b"{}", event_id="1", secret=public), [f"whpk_{public}"]
    request = with_headers(forged, {"webhook-signature": f"v1,AA== v1a,é v1a,AA== v1a,{signature}"})
    assert send("standard", request, secrets=secrets).key == "1"
    assert send("standard", replace(request, body=b"[]"), secrets=secrets) is Rejection.SIGNATURE_MISMATCH
    assert send("standard", forged, secrets=secrets) is Rejection.SIGNATURE_MALFORMED
    challenge = SignedRequest(URL, {"webhook-challenge": "a"}, b"")
    assert send("standard", challenge, secrets=secrets) is Rejection.HANDSHAKE_INVALID


def test_standard_verifies_the_librarys_v2a_for_its_own_endpoint_only():
    signer = standardwebhooks.WebhookAsymmetricSigner("whsk_" + b64encode(bytes(32)).decode())
    public, unsigned = signer.public_key(), sign("standard", b"{}", event_id="1")
    signature = signer.sign("ep_1", "1", datetime.fromtimestamp(NOW, UTC), b"{}")
    request, secrets = with_headers(unsigned, {"webhook-signature": signature}), [f"{public}.ep_1"]
    assert send("standard", request, secrets=secrets).key == "1"
    assert send("standard", replace(request, body=b"[]"), secrets=secrets) is Rejection.SIGNATURE_MISMATCH
    assert send("standard", request, secrets=[f"{public}.ep_2"]) is Rejection.SIGNATURE_MISMATCH

    v1a = b64encode(Ed25519PrivateKey.from_private_bytes(bytes(32)).sign(f"1.{NOW}.{{}}".encode())).decode()
    for_any_endpoint = with_headers(unsigned, {"webhook-signature": f"v1a,{v1a}"})
    assert send("standard", for_any_endpoint, secrets=secrets) is Rejection.SIGNATURE_MALFORMED

    reply = send("standard", SignedRequest(URL, {"webhook-challenge": "a"}, b""), secrets=secrets)
    expected = standardwebhooks.WebhookAsymmetric("ep_1", [public]).endpoint_verification_response("a")
    assert dict(reply.headers)["webhook-challenge-response"] == expected


def test_every_rejection_has_its_own_message():
    assert len({cause.message for cause in Rejection}) == len(Rejection)
