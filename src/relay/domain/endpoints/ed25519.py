"""Ed25519 keys and signatures. Verifiers disagree on the signed content, so each key signs a request twice:

    label   signed                                            verified by
    v1a     <id>.<seconds>.<body>                             receivers written for Svix, and Relay's clients
    v2a     SHA-256 of <endpoint id>.<id>.<seconds>.<body>    the Standard Webhooks libraries

A private key is `whsk_` + base64 of a 32-byte seed, to which Svix appends the public key. A public key is `whpk_` +
base64 of 32 bytes.
"""

import hashlib
from base64 import b64decode, b64encode

from relay.domain.auth.secret import Secret

PRIVATE_PREFIX = "whsk_"
PUBLIC_PREFIX = "whpk_"

SEED_BYTES = 32


class PrivateKey:
    """An Ed25519 signing key."""

    __slots__ = ("_key",)

    def __init__(self, seed: bytes) -> None:
        # A supervisor process imports this module, but must not load the library.
        from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey  # noqa: PLC0415

        self._key = Ed25519PrivateKey.from_private_bytes(seed)

    @classmethod
    def parse(cls, text: str) -> PrivateKey | None:
        """Read a seed, with or without its public key. Return None if it is malformed or the two do not match."""
        try:
            raw = b64decode(text.removeprefix(PRIVATE_PREFIX), validate=True)
            key = cls(raw[:SEED_BYTES])
        except ValueError:
            return None
        appended_public_key = raw[SEED_BYTES:]
        return key if appended_public_key in (b"", key._key.public_key().public_bytes_raw()) else None

    def secret(self) -> Secret:
        return Secret(PRIVATE_PREFIX + b64encode(self._key.private_bytes_raw()).decode())

    def public_key(self) -> str:
        return PUBLIC_PREFIX + b64encode(self._key.public_key().public_bytes_raw()).decode()

    def signatures(self, endpoint_id: str, content: bytes) -> str:
        """Return both signatures of `<id>.<seconds>.<body>`, as they appear in the header."""
        digest = hashlib.sha256(f"{endpoint_id}.".encode() + content).digest()
        return f"v1a,{b64encode(self._key.sign(content)).decode()} v2a,{b64encode(self._key.sign(digest)).decode()}"
