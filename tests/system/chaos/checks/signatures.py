"""Compute signatures as the guide for receivers describes them. This module shares no code with Relay's signing."""

import hmac
from base64 import b64decode, b64encode
from functools import lru_cache

from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

from tests.system.chaos.svix import svix_id

SHOPIFY_HEADER = "x-shopify-hmac-sha256"


@lru_cache(maxsize=4096)
def is_signed_with(profile, secrets, arrival):
    """Return whether the arrival has exactly the signatures of these secrets, in their order."""
    headers, body = arrival.headers, arrival.body
    if profile == "github":
        return headers.get("x-hub-signature-256") == f"sha256={_hex(secrets[0], body)}"
    if profile == "relay":
        text = f"{headers.get('relay-timestamp')}.".encode() + body
        return headers.get("relay-signature") == ",".join(f"v1={_hex(each, text)}" for each in secrets)
    if profile == "stripe":
        stamp, *given = headers.get("stripe-signature", "").split(",")
        return given == [f"v1={_hex(each, stamp.removeprefix('t=').encode() + b'.' + body)}" for each in secrets]
    message = svix_id(headers["relay-receipt-id"]) if profile == "svix" else headers["relay-delivery-id"]
    text = f"{message}.{headers.get('webhook-timestamp')}.".encode() + body
    given = [each for each in headers.get("webhook-signature", "").split() if not each.startswith("v2a,")]
    has_copy = profile != "svix" or headers.get("svix-signature") == headers.get("webhook-signature")
    return headers.get("webhook-id") == message and has_copy and given == [_standard(each, text) for each in secrets]


def shopify(secret, arrival):
    return b64encode(hmac.digest(secret.encode(), arrival.body, "sha256")).decode()


def _hex(secret, text):
    return hmac.digest(secret.encode(), text, "sha256").hex()


def _standard(secret, text):
    kind, _, key = secret.partition("_")
    if kind == "whsk":
        return "v1a," + b64encode(Ed25519PrivateKey.from_private_bytes(b64decode(key)).sign(text)).decode()
    return "v1," + b64encode(hmac.digest(b64decode(key), text, "sha256")).decode()
