"""Ed25519 signatures. Import this module only when it is needed, because `cryptography` is optional."""

import hashlib
import re
from base64 import b64decode, b64encode

try:
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey
except ImportError as error:
    raise ImportError("Ed25519 needs `cryptography`. Install relay-webhooks-client[ed25519].") from error


def is_signed_by(public_key: str, signature: str, message: bytes) -> bool:
    if not re.fullmatch("[A-Za-z0-9+/]{86}==", signature):
        return False
    key = Ed25519PublicKey.from_public_bytes(b64decode(public_key.removeprefix("whpk_")))
    try:
        key.verify(b64decode(signature), message)
    except InvalidSignature:
        return False
    return True


def signatures(private_key: str, endpoint_id: str, message: bytes) -> str:
    """Return the value of `webhook-signature`."""
    if not re.fullmatch("whsk_([A-Za-z0-9+/]{43}=|[A-Za-z0-9+/]{86}==)", private_key):
        raise ValueError("An Ed25519 `secret` is whsk_ followed by the base64 of 32 or 64 bytes.")
    key = Ed25519PrivateKey.from_private_bytes(b64decode(private_key.removeprefix("whsk_"))[:32])
    digest = hashlib.sha256(f"{endpoint_id}.".encode() + message).digest()
    return f"v1a,{b64encode(key.sign(message)).decode()} v2a,{b64encode(key.sign(digest)).decode()}"
