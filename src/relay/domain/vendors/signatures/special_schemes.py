"""The signatures of vendors that the options of `Hmac` cannot describe. The rules in `schemes` apply to them too.

A scheme's `verify` checks a vendor's request, and returns None if it is authentic. Its `sign` signs Relay's request to
a handler.
"""

# ruff: noqa: ARG002 - all schemes share the same method signatures

import hashlib
import hmac
import re
from base64 import b64decode, b64encode
from collections.abc import Sequence
from copy import copy
from dataclasses import dataclass
from itertools import islice
from urllib.parse import unquote

from relay.domain.vendors.original import Headers, Layout
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.request import VendorRequest, parse_form
from relay.domain.vendors.signatures.keys import load_public_key
from relay.domain.vendors.signatures.schemes import USUAL_LAYOUT, Hmac, Scheme
from relay.domain.vendors.signatures.signed_urls import spellings

MAX_SIGNED_FORM_BYTES = 131_072
# Twilio may have signed another spelling of the URL, such as with a port. Each costs another hash of the request.
MAX_URL_SPELLINGS = 512
MAX_BYTES_FOR_SPELLINGS = 1_048_576
# X (Twitter) tests a webhook URL by sending a challenge token, which Relay signs. This is the form of such a token.
X_CHALLENGE = re.compile(rb"[A-Za-z0-9+/=_-]{8,1024}")
_TWILIO_SETTINGS = "x-twilio-webhooks-signature-settings"
# The percent escapes that HubSpot decodes before it signs a URL, such as `%3A` for a colon.
_DECODED_BY_HUBSPOT = re.compile(r"%(?:2[14789ACF]|3[ABF]|40)", re.IGNORECASE)


class HubSpotHmac(Hmac):
    """An HMAC of a URL in which some escapes may have been decoded."""

    def verify(self, request: VendorRequest, secret: str, now: float) -> Rejection | None:
        rejection = super().verify(request, secret, now)
        if rejection is not Rejection.URL_SIGNATURE_MISMATCH or "%" not in request.url:
            return rejection
        return super().verify(self._decoded(request), secret, now)

    def sign(
        self, request: VendorRequest, secrets: Sequence[str], now: float, layout: Layout = USUAL_LAYOUT
    ) -> Headers:
        """Return the HMAC's headers. If the request names version v1 or v2, add that signature, a plain SHA-256."""
        signed = super().sign(self._decoded(request), secrets, now, layout)
        # The text that each older version hashes between the secret and the body.
        infixes = {b"v1": "", b"v2": "POST" + request.url}
        infix = infixes.get(request.header("x-hubspot-signature-version"))
        if infix is None:
            return signed
        older = hashlib.sha256((secrets[0] + infix).encode() + request.body).hexdigest()
        return (*signed, ("x-hubspot-signature", older))

    def _decoded(self, request: VendorRequest) -> VendorRequest:
        decoded = copy(request)
        decoded.url = _DECODED_BY_HUBSPOT.sub(lambda escape: unquote(escape[0]), request.url)
        return decoded


class XHmac(Hmac):
    """An HMAC of the body, which rejects a body that looks like a challenge token.

    Relay signs a challenge token for anyone who asks, with the same key. That signature must not pass as an event's.
    """

    def verify(self, request: VendorRequest, secret: str, now: float) -> Rejection | None:
        is_challenge = X_CHALLENGE.fullmatch(request.body)
        return Rejection.SIGNATURE_MISMATCH if is_challenge else super().verify(request, secret, now)


class TwilioHmac(Scheme):
    """An HMAC of the URL and the sorted form fields. For other bodies, the URL contains the body's hash."""

    @property
    def signs_url(self) -> bool:
        return True

    def verify(self, request: VendorRequest, secret: str, now: float) -> Rejection | None:
        fields = self._signed_fields(request)
        if isinstance(fields, Rejection):
            return fields
        algorithm = self._algorithm(request)
        affordable_spellings = MAX_BYTES_FOR_SPELLINGS // (len(request.url) + len(fields))
        for url in islice(spellings(request.url), min(affordable_spellings, MAX_URL_SPELLINGS)):
            digest = hmac.digest(secret.encode(), url + fields, algorithm)
            if hmac.compare_digest(b64encode(digest), request.header(self.header)):
                return None
        return Rejection.URL_SIGNATURE_MISMATCH

    @property
    def signed_headers(self) -> tuple[str, ...]:
        return (_TWILIO_SETTINGS,)

    def refresh(self, request: VendorRequest, now: float) -> tuple[str, bytes]:
        """Return the URL and body to sign. Unless the body is a signable form, put its current hash in the URL."""
        is_form = not request.body or b"x-www-form-urlencoded" in request.header("content-type").lower()
        # `_signed_fields` returns a `Rejection` instead of bytes for a form that is too large.
        if is_form and b"bodySHA256" not in request.query() and isinstance(self._signed_fields(request), bytes):
            return request.url, request.body
        base, _, query = request.url.partition("?")
        parameters = [part for part in query.split("&") if part and not part.startswith("bodySHA256=")]
        parameters.append(f"bodySHA256={hashlib.sha256(request.body).hexdigest()}")
        return f"{base}?{'&'.join(parameters)}", request.body

    def sign(
        self, request: VendorRequest, secrets: Sequence[str], now: float, layout: Layout = USUAL_LAYOUT
    ) -> Headers:
        fields = self._signed_fields(request)
        assert isinstance(fields, bytes), "`refresh` puts the hash of any other body in the URL"
        digest = hmac.digest(secrets[0].encode(), request.url.encode() + fields, self._algorithm(request))
        return ((self.header, b64encode(digest).decode()),)

    def _algorithm(self, request: VendorRequest) -> str:
        return "sha256" if b"algorithm=hmac_sha256" in request.header(_TWILIO_SETTINGS).lower() else "sha1"

    def _signed_fields(self, request: VendorRequest) -> bytes | Rejection:
        """Return the signed text after the URL: the sorted form fields, or nothing if the URL has the body's hash."""
        if body_hash := request.query().get(b"bodySHA256"):
            matches = hmac.compare_digest(hashlib.sha256(request.body).hexdigest().encode(), body_hash)
            return b"" if matches else Rejection.SIGNATURE_MISMATCH
        form = parse_form(request.body) if len(request.body) <= MAX_SIGNED_FORM_BYTES else None
        if form is None:
            return Rejection.FORM_TOO_LARGE
        return b"".join([name + value for name, value in sorted(set(form))])


@dataclass(frozen=True)
class Ecdsa(Scheme):
    """One ECDSA P-256 signature of the timestamp and the body. The source's secret is the public key."""

    timestamp_header: str

    def verify(self, request: VendorRequest, secret: str, now: float) -> Rejection | None:
        timestamp = request.header(self.timestamp_header)
        # The signed text has no separator. A fixed length stops an attacker from moving digits into or out of the body.
        if not re.fullmatch(rb"\d{10}", timestamp):
            return Rejection.TIMESTAMP_INVALID
        try:
            signature = b64decode(request.header(self.header), validate=True)
        except ValueError:
            return Rejection.SIGNATURE_MALFORMED
        check_signature = load_public_key(secret)
        is_authentic = check_signature and check_signature(signature, timestamp + request.body)
        return None if is_authentic else Rejection.SIGNATURE_MISMATCH

    @property
    def signed_headers(self) -> tuple[str, ...]:
        return (self.timestamp_header,)

    def can_sign(self, secret: str) -> bool:
        return False

    def sign(
        self, request: VendorRequest, secrets: Sequence[str], now: float, layout: Layout = USUAL_LAYOUT
    ) -> Headers:
        raise ValueError("a public key cannot sign")
