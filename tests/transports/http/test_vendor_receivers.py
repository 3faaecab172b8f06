"""The vendors' libraries accept Relay's signed requests and reject altered ones.

The requests come from `build`, so each profile's headers are checked together with Relay's own.
"""

import hashlib
import hmac
import time
from collections.abc import Callable

import pytest
import standardwebhooks
import stripe
import svix.webhooks

from relay.domain.auth.secret import Secret
from relay.domain.endpoints.config import SignatureProfile
from relay.domain.endpoints.destination import Destination
from relay.domain.endpoints.signing import new_secret
from relay.transports.http.request import build, prepare
from tests.support.deliveries import changed
from tests.transports.samples import CLAIMED, DESTINATION, ENTROPY

Receiver = Callable[[str, dict[str, str], bytes], None]

NEW, OLD, UNKNOWN = (new_secret(bytes([seed] * 32)) for seed in (1, 2, 3))
BODIES = [
    b'{"type":"invoice.paid","data":{"amount":1.0,"e":1E400,"big":12345678901234567890123,"dup":1,"dup":2}}',
    b'{\n  "esc": "\\u001B",\r\n  "sl": "\\/",\n  "u": "\\u00e9\xc3\xa9\xf0\x9f\x98\x80"\n}\n',
    b"{}",
]


def standard_webhooks(secret: str, headers: dict[str, str], body: bytes) -> None:
    """Verify with the Standard Webhooks reference library."""
    standardwebhooks.Webhook(secret).verify(body, headers)


def svix_library(secret: str, headers: dict[str, str], body: bytes) -> None:
    """Verify with Svix's library, which also accepts the standard's headers."""
    svix.webhooks.Webhook(secret).verify(body, headers)


def stripe_library(secret: str, headers: dict[str, str], body: bytes) -> None:
    """Verify with Stripe's library and its default tolerance of 300 seconds."""
    stripe.WebhookSignature.verify_header(body, headers["Stripe-Signature"], secret, tolerance=300)


def stripe_library_with_relay_headers(secret: str, headers: dict[str, str], body: bytes) -> None:
    """Verify Relay's profile with Stripe's library: only the header names differ."""
    header = f"t={headers['Relay-Timestamp']},{headers['Relay-Signature']}"
    stripe.WebhookSignature.verify_header(body, header, secret, tolerance=300)


def github_documented_check(secret: str, headers: dict[str, str], body: bytes) -> None:
    """Verify as GitHub's documentation describes."""
    expected = "sha256=" + hmac.new(secret.encode(), body, hashlib.sha256).hexdigest()
    if not hmac.compare_digest(expected, headers["X-Hub-Signature-256"]):
        raise ValueError("Request signatures didn't match!")


RECEIVERS: list[tuple[SignatureProfile, Receiver]] = [
    (SignatureProfile.STANDARD, standard_webhooks),
    (SignatureProfile.STANDARD, svix_library),
    (SignatureProfile.SVIX, svix_library),
    (SignatureProfile.STRIPE, stripe_library),
    (SignatureProfile.RELAY, stripe_library_with_relay_headers),
    (SignatureProfile.GITHUB, github_documented_check),
]
each_receiver = pytest.mark.parametrize(("profile", "verify"), RECEIVERS)
each_rotating_receiver = pytest.mark.parametrize(("profile", "verify"), RECEIVERS[:-1])


def _destination(profile: SignatureProfile) -> Destination:
    return changed(DESTINATION, signature=profile, secret=NEW, previous_secret=OLD)


def _sent(profile: SignatureProfile, body: bytes, *, rotating: bool = False, age: int = 0) -> dict[str, str]:
    digest = hashlib.sha256(body).digest()
    claimed = CLAIMED._replace(payload=body, payload_sha256=digest, sign_with_previous=rotating)
    prepared = prepare(_destination(profile), user_agent="Relay", timeout_seconds=10.0)
    return dict(build(claimed, prepared, timestamp=int(time.time()) - age, entropy=ENTROPY).headers)


@each_receiver
@pytest.mark.parametrize("body", BODIES)
def test_vendor_library_accepts_request(profile: SignatureProfile, verify: Receiver, body: bytes) -> None:
    verify(NEW.expose(), _sent(profile, body), body)


@each_receiver
def test_vendor_library_rejects_changed_body(profile: SignatureProfile, verify: Receiver) -> None:
    with pytest.raises(Exception, match=r"(?i)match"):
        verify(NEW.expose(), _sent(profile, BODIES[0]), BODIES[0].replace(b"1.0", b"1"))


@each_rotating_receiver
@pytest.mark.parametrize("secret", [NEW, OLD], ids=["new", "previous"])
def test_either_secret_verifies_during_rotation(profile: SignatureProfile, verify: Receiver, secret: Secret) -> None:
    verify(secret.expose(), _sent(profile, BODIES[0], rotating=True), BODIES[0])


@each_rotating_receiver
def test_unknown_secret_does_not_verify(profile: SignatureProfile, verify: Receiver) -> None:
    with pytest.raises(Exception, match=r"(?i)no (matching )?signatures? found"):
        verify(UNKNOWN.expose(), _sent(profile, BODIES[0], rotating=True), BODIES[0])


@each_rotating_receiver
def test_previous_secret_does_not_verify_after_overlap(profile: SignatureProfile, verify: Receiver) -> None:
    with pytest.raises(Exception, match=r"(?i)no (matching )?signatures? found"):
        verify(OLD.expose(), _sent(profile, BODIES[0]), BODIES[0])


@each_rotating_receiver
def test_request_older_than_tolerance_is_rejected(profile: SignatureProfile, verify: Receiver) -> None:
    with pytest.raises(Exception, match=r"(?i)too old|tolerance"):
        verify(NEW.expose(), _sent(profile, BODIES[0], age=400), BODIES[0])


def test_github_profile_names_event_and_delivery() -> None:
    headers = _sent(SignatureProfile.GITHUB, BODIES[0])
    assert (headers["X-GitHub-Event"], headers["X-GitHub-Delivery"]) == ("invoice.paid", str(CLAIMED.id))
