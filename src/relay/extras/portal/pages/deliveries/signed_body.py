"""Find the exact body of a delivery's latest signed request, so that a customer can test a verifier with it."""

from base64 import b64encode
from collections.abc import Sequence
from hashlib import sha256
from typing import Literal, NamedTuple

from relay.domain.endpoints.config import SignatureProfile
from relay.extras.ui import payloads
from relay.services.endpoints.responses import EndpointShown
from relay.services.receipts.models import AttemptShown
from relay.transports.registry import DRIVERS


class SignedBody(NamedTuple):
    """A body as text and as base64, or the obstacle to copying it."""

    text: str = ""
    base64: str = ""
    obstacle: Literal["vendor", "script", "not_text"] | None = None


def find_signed_body(endpoint: EndpointShown, attempts: Sequence[AttemptShown], payload: bytes) -> SignedBody | None:
    """Return None if no signed webhook was sent. `attempts` are newest first, and `payload` may be truncated."""
    is_signed = endpoint.hmac or endpoint.sign_as_vendor or endpoint.signature != SignatureProfile.NONE
    sent = [each for each in attempts if each.request or (each.transformation and each.transformation.output_sha256)]
    if not (sent and is_signed and DRIVERS[endpoint.transport].is_webhook):
        return None
    if endpoint.sign_as_vendor:  # Signing can update a time in the body.
        return SignedBody(obstacle="vendor")
    request, run = sent[0].request, sent[0].transformation
    if request is None:  # The session may not read the script's output, or it could not be computed again.
        return SignedBody(obstacle="script")
    body = (run.output or "").encode()[: payloads.MAX_TEXT_BYTES] if run else payload
    text = payloads.decode(body, is_whole=True)
    # The request's digest reveals every difference from the bytes that were sent, such as a truncation.
    if text is None or b64encode(sha256(text.encode()).digest()).decode() not in request.headers["Content-Digest"]:
        return SignedBody(obstacle="not_text")
    return SignedBody(text, b64encode(body).decode())
