"""The authentication schemes in which a vendor sends the secret itself instead of a signature.

`verify` checks a vendor's request in constant time, and returns None if it is authentic. `sign` returns the same
authentication for a request to a handler.
"""

# ruff: noqa: ARG002 - all schemes share the same method signatures

import hmac
from base64 import b64encode
from collections.abc import Sequence

from relay.domain.vendors.original import Headers, Layout
from relay.domain.vendors.outcomes import Rejection
from relay.domain.vendors.request import VendorRequest
from relay.domain.vendors.signatures.schemes import USUAL_LAYOUT, Scheme


class Password(Scheme):
    """A scheme whose header reveals the secret."""


class PlainSecret(Password):
    """The secret itself, in a header."""

    def verify(self, request: VendorRequest, secret: str, now: float) -> Rejection | None:
        matches = hmac.compare_digest(secret.encode(), request.header(self.header))
        return None if matches else Rejection.SIGNATURE_MISMATCH

    def sign(
        self, request: VendorRequest, secrets: Sequence[str], now: float, layout: Layout = USUAL_LAYOUT
    ) -> Headers:
        return ((self.header, secrets[0]),)


class ApiKey(Password):
    """The secret itself in a header, with or without `Bearer`."""

    def verify(self, request: VendorRequest, secret: str, now: float) -> Rejection | None:
        value = request.header(self.header)
        matches = hmac.compare_digest(_credentials(secret.encode(), b"bearer"), _credentials(value, b"bearer"))
        return None if matches else Rejection.SIGNATURE_MISMATCH

    def layout(self, request: VendorRequest) -> Layout:
        """Record how the vendor wrote the header, such as `Bearer {secret}`, so that `sign` can repeat it."""
        value = request.header(self.header).strip()
        return Layout(value.removesuffix(_credentials(value, b"bearer")).decode() + "{secret}")

    def sign(
        self, request: VendorRequest, secrets: Sequence[str], now: float, layout: Layout = USUAL_LAYOUT
    ) -> Headers:
        key = _credentials(secrets[0].encode(), b"bearer").decode()
        as_vendor_wrote_it = layout.template.replace("{secret}", key)  # Empty if no layout was recorded.
        return ((self.header, as_vendor_wrote_it or secrets[0]),)


class BasicAuthentication(Password):
    """HTTP Basic authentication (RFC 7617). The secret is `user:password`."""

    def verify(self, request: VendorRequest, secret: str, now: float) -> Rejection | None:
        matches = hmac.compare_digest(b64encode(secret.encode()), _credentials(request.header(self.header), b"basic"))
        return None if matches else Rejection.SIGNATURE_MISMATCH

    def sign(
        self, request: VendorRequest, secrets: Sequence[str], now: float, layout: Layout = USUAL_LAYOUT
    ) -> Headers:
        return ((self.header, "Basic " + b64encode(secrets[0].encode()).decode()),)


def _credentials(value: bytes, scheme: bytes) -> bytes:
    """Remove a leading scheme name, such as `Bearer`, from a header's value. The name is case-insensitive."""
    name, _, rest = value.partition(b" ")
    return rest.strip() if name.lower() == scheme and rest.strip() else value
