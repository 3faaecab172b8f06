"""Verify a delivery's signature, timestamp and digest, as a real endpoint would.

The signature profiles are implemented from their published specifications and share no code with Relay's signing.
A request passes only if it has at least one signature header and all of them are valid.
"""

import base64
import binascii
import hashlib
import hmac
import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from enum import StrEnum
from functools import partial

from cryptography.exceptions import InvalidSignature
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey

from relay.domain.auth.secret import Secret

TOLERANCE_SECONDS = 300.0
"""The maximum difference between a request's timestamp and the current time, as in common webhook libraries."""

_TIMESTAMP = re.compile(rb"[0-9]{1,12}")
_HEX_DIGEST = re.compile(rb"[0-9a-f]{64}")
_RELAY_SIGNATURE = re.compile(rb"v1=[0-9a-f]{64}(?:,v1=[0-9a-f]{64})*")
_STANDARD_SIGNATURE = re.compile(rb"[a-z0-9]+,[A-Za-z0-9+/]+={0,2}(?: [a-z0-9]+,[A-Za-z0-9+/]+={0,2})*")
_STRIPE_SIGNATURE = re.compile(rb"t=([0-9]{1,12})((?:,v[0-9]+=[0-9a-f]{64})+)")
_PUBLIC_KEY = re.compile(r"whpk_([A-Za-z0-9+/]{43})")
_ED25519_SIGNATURE = re.compile(rb"\bv1a,([A-Za-z0-9+/]{86}==)")
_MAX_ED25519_SIGNATURES = 16
_CONTENT_DIGEST = re.compile(rb"sha-256=:([A-Za-z0-9+/]+={0,2}):")


class VerificationFailureReason(StrEnum):
    """The reason for a 401 response."""

    SIGNATURE_MISSING = "signature_missing"
    HEADER_MISSING = "header_missing"
    SIGNATURE_MALFORMED = "signature_malformed"
    TIMESTAMP_MALFORMED = "timestamp_malformed"
    TIMESTAMP_STALE = "timestamp_stale"
    SECRET_MISSING = "secret_missing"  # noqa: S105 - This is a reason code.
    SECRET_UNUSABLE = "secret_unusable"  # noqa: S105 - This is a reason code.
    SIGNATURE_MISMATCH = "signature_mismatch"
    DIGEST_MISMATCH = "digest_mismatch"


@dataclass(frozen=True, slots=True)
class VerificationFailure:
    """The reason that a request failed verification, with a readable explanation."""

    reason: VerificationFailureReason
    detail: str


class _Rejected(Exception):
    """Carries a failure from a check to `verify`."""

    def __init__(self, reason: VerificationFailureReason, detail: str) -> None:
        super().__init__(detail)
        self.failure = VerificationFailure(reason, detail)


@dataclass(frozen=True, slots=True)
class _Received:
    """A request to verify. Header names are lowercase, secrets are newest first, and `now` is Unix seconds."""

    headers: Mapping[bytes, bytes]
    body: bytes
    secrets: Sequence[Secret]
    public_keys: Sequence[bytes]
    now: float

    def require_header(self, name: bytes) -> bytes:
        value = self.headers.get(name)
        if not value:
            raise _Rejected(
                VerificationFailureReason.HEADER_MISSING, f"The {name.decode()} header is missing or empty."
            )
        return value

    def require_fresh(self, timestamp: bytes) -> None:
        """Reject a timestamp that is malformed or too far from now."""
        if not _TIMESTAMP.fullmatch(timestamp):
            raise _Rejected(
                VerificationFailureReason.TIMESTAMP_MALFORMED,
                f"The timestamp {timestamp[:40]!r} is not in Unix seconds.",
            )
        age = self.now - int(timestamp)
        if abs(age) > TOLERANCE_SECONDS:
            side = "old" if age > 0 else "ahead"
            raise _Rejected(
                VerificationFailureReason.TIMESTAMP_STALE,
                f"The timestamp is {abs(age):.0f} s {side}. The tolerance is {TOLERANCE_SECONDS:.0f} s.",
            )

    def require_match(self, offered: Sequence[bytes], expected: Iterable[bytes]) -> None:
        """Reject the request unless one of its signatures matches an expected signature."""
        known = list(expected)
        if not known and not self.public_keys:
            raise _Rejected(VerificationFailureReason.SECRET_MISSING, "No secret is registered. POST one to /secret.")
        # Compare every pair, so that timing does not reveal which signature matched.
        matches = [hmac.compare_digest(candidate, correct) for candidate in offered for correct in known]
        if not any(matches):
            raise _Rejected(
                VerificationFailureReason.SIGNATURE_MISMATCH,
                f"The signature matches none of the {len(known) + len(self.public_keys)} registered secrets.",
            )


def verify(
    headers: Mapping[bytes, bytes], body: bytes, secrets: Sequence[Secret], *, now: float
) -> VerificationFailure | None:
    """Check every signature and the `Content-Digest`. Return None if the request is valid.

    Header names are lowercase, and `now` is in Unix seconds. GitHub's scheme has no timestamp to check.
    """
    # Anyone can know a public key, so it is never an HMAC secret.
    hmac_secrets: list[Secret] = []
    public_keys: list[bytes] = []
    for secret in secrets:
        if encoded_keys := _PUBLIC_KEY.findall(secret.expose()):
            public_keys += [base64.b64decode(key + "=") for key in encoded_keys]
        else:
            hmac_secrets.append(secret)
    received = _Received(headers, body, hmac_secrets, public_keys, now)
    checks = [check for name, check in _CHECKS.items() if name in headers]
    if not checks:
        names = ", ".join(name.decode() for name in _CHECKS)
        return VerificationFailure(
            VerificationFailureReason.SIGNATURE_MISSING, f"The request has none of these headers: {names}."
        )
    try:
        for check in checks:
            check(received)
        _check_digest(received)
    except _Rejected as rejected:
        return rejected.failure
    return None


def _check_relay(received: _Received) -> None:
    """Verify a Relay signature of the form `v1=<hex>[,v1=<hex>]`.

    The signed content is `<timestamp>.<body>`, and the HMAC key is the entire secret string.
    """
    timestamp = received.require_header(b"relay-timestamp")
    signature = received.require_header(b"relay-signature")
    received.require_header(b"relay-delivery-id")
    if not _RELAY_SIGNATURE.fullmatch(signature):
        raise _Rejected(
            VerificationFailureReason.SIGNATURE_MALFORMED, "Expected the format v1=<64 hexadecimal digits>[,v1=…]."
        )
    received.require_fresh(timestamp)
    signed = timestamp + b"." + received.body
    received.require_match(
        [part.removeprefix(b"v1=") for part in signature.split(b",")],
        (_hex_hmac(secret, signed) for secret in received.secrets),
    )


def _check_stripe(received: _Received) -> None:
    """Verify a Stripe signature of the form `t=<seconds>,v1=<hex>[,v1=<hex>][,v0=<hex>]`.

    The signed content is `<t>.<body>`, and the HMAC key is the entire secret string.
    """
    match = _STRIPE_SIGNATURE.fullmatch(received.require_header(b"stripe-signature"))
    if match is None:
        raise _Rejected(
            VerificationFailureReason.SIGNATURE_MALFORMED, "Expected the format t=<seconds>,v1=<64 hexadecimal digits>."
        )
    timestamp, pairs = match[1], match[2][1:].split(b",")
    received.require_fresh(timestamp)
    signed = timestamp + b"." + received.body
    received.require_match(
        [pair.removeprefix(b"v1=") for pair in pairs if pair.startswith(b"v1=")],
        (_hex_hmac(secret, signed) for secret in received.secrets),
    )


def _check_github(received: _Received) -> None:
    """Verify a GitHub signature of the form `sha256=<hex>`.

    The signed content is the body, and the HMAC key is the entire secret string.
    """
    received.require_header(b"x-github-event")
    received.require_header(b"x-github-delivery")
    scheme, _, digest = received.require_header(b"x-hub-signature-256").partition(b"=")
    if scheme != b"sha256" or not _HEX_DIGEST.fullmatch(digest):
        raise _Rejected(
            VerificationFailureReason.SIGNATURE_MALFORMED, "Expected the format sha256=<64 hexadecimal digits>."
        )
    received.require_match([digest], (_hex_hmac(secret, received.body) for secret in received.secrets))


def _check_standard(received: _Received, prefix: bytes = b"webhook") -> None:
    """Check Standard Webhooks' space-separated `v1,<base64>` signatures over `<id>.<timestamp>.<body>`.

    Svix's scheme is the same, with another `prefix` in the header names. A public key verifies `v1a,<base64>`.
    """
    message_id = received.require_header(prefix + b"-id")
    timestamp = received.require_header(prefix + b"-timestamp")
    signature = received.require_header(prefix + b"-signature")
    if b"." in message_id:
        raise _Rejected(
            VerificationFailureReason.SIGNATURE_MALFORMED, f"{prefix.decode()}-id must not contain a period."
        )
    if not _STANDARD_SIGNATURE.fullmatch(signature):
        raise _Rejected(VerificationFailureReason.SIGNATURE_MALFORMED, "Expected the format v1,<base64>[ v1,<base64>].")
    received.require_fresh(timestamp)
    signed = message_id + b"." + timestamp + b"." + received.body
    offered = _ED25519_SIGNATURE.findall(signature)[:_MAX_ED25519_SIGNATURES]
    if any(_is_signed_by(key, candidate, signed) for key in received.public_keys for candidate in offered):
        return
    decoded_secrets = [_standard_key(secret) for secret in received.secrets]
    keys = [key for key in decoded_secrets if key is not None]
    if received.secrets and not keys and not received.public_keys:
        raise _Rejected(
            VerificationFailureReason.SECRET_UNUSABLE, "No registered secret has the format whsec_<base64>."
        )
    received.require_match(
        [item.removeprefix(b"v1,") for item in signature.split(b" ") if item.startswith(b"v1,")],
        (base64.b64encode(hmac.digest(key, signed, "sha256")) for key in keys),
    )


def _check_digest(received: _Received) -> None:
    """Check the body against a sha-256 `Content-Digest` (RFC 9530), if there is one."""
    match = _CONTENT_DIGEST.search(received.headers.get(b"content-digest", b""))
    if match is None:
        return
    actual = base64.b64encode(hashlib.sha256(received.body).digest())
    if match[1] != actual:
        raise _Rejected(
            VerificationFailureReason.DIGEST_MISMATCH,
            f"Content-Digest does not match. The body's sha-256 is {actual.decode()}.",
        )


_CHECKS: Mapping[bytes, Callable[[_Received], None]] = {
    b"relay-signature": _check_relay,
    b"webhook-signature": _check_standard,
    b"svix-signature": partial(_check_standard, prefix=b"svix"),
    b"stripe-signature": _check_stripe,
    b"x-hub-signature-256": _check_github,
}


def _is_signed_by(public_key: bytes, signature: bytes, signed: bytes) -> bool:
    try:
        Ed25519PublicKey.from_public_bytes(public_key).verify(base64.b64decode(signature), signed)
    except InvalidSignature:
        return False
    return True


def _hex_hmac(secret: Secret, signed: bytes) -> bytes:
    return hmac.digest(secret.expose().encode(), signed, "sha256").hex().encode()


def _standard_key(secret: Secret) -> bytes | None:
    """Return the key bytes of a Standard Webhooks secret, or None if it is malformed."""
    try:
        return base64.b64decode(secret.expose().removeprefix("whsec_"), validate=True) or None
    except binascii.Error, ValueError:
        return None
