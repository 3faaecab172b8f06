"""Read and encrypt a vendor request's token headers: those in a source's `forward_headers` that hold a credential.

Each source has its own key for them, which is stored encrypted like any other secret. Changing the installation's
encryption key therefore never rewrites an event.
"""

from base64 import urlsafe_b64decode
from collections.abc import Mapping

import msgspec

from relay.domain.auth.secret import Secret
from relay.domain.vendors.options import VendorOptions
from relay.domain.vendors.request import VendorRequest

NONCE_BYTES = 12
MAX_BYTES = 4_096
"""The maximum total size of one event's tokens. A token that does not fit is left out."""


def read_tokens(options: VendorOptions, request: VendorRequest) -> dict[str, Secret]:
    if not options.token_headers:
        return {}
    tokens = {}
    bytes_left = MAX_BYTES
    for name, value in request.text_headers():
        if name not in options.token_headers:
            continue
        size = len(value.encode())
        if size <= bytes_left:
            tokens[name] = Secret(value)
            bytes_left -= size
    return tokens


def encrypt_tokens(tokens: Mapping[str, Secret], key: Secret, nonce: bytes) -> bytes:
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415 - few processes need it

    plaintext = msgspec.json.encode({name: value.expose() for name, value in tokens.items()})
    return nonce + AESGCM(urlsafe_b64decode(key.expose())).encrypt(nonce, plaintext, None)


def decrypt_tokens(stored: bytes, key: Secret) -> dict[str, str] | None:
    """Return the headers, or None if another key encrypted them."""
    from cryptography.exceptions import InvalidTag  # noqa: PLC0415 - few processes need it
    from cryptography.hazmat.primitives.ciphers.aead import AESGCM  # noqa: PLC0415 - few processes need it

    try:
        plaintext = AESGCM(urlsafe_b64decode(key.expose())).decrypt(stored[:NONCE_BYTES], stored[NONCE_BYTES:], None)
    except InvalidTag:
        return None
    return msgspec.json.decode(plaintext, type=dict[str, str])
