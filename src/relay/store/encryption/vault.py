"""Encrypt secrets at rest with Fernet (AES-128-CBC and HMAC-SHA256).

The first key in the list is the newest and is used for encryption. All keys are tried for decryption. A key is
identified by a fingerprint that does not reveal the key. Plaintext is always returned as a `Secret`.
"""

from base64 import urlsafe_b64decode
from collections.abc import Sequence
from hashlib import sha256

from cryptography.fernet import Fernet, InvalidToken, MultiFernet

from relay.domain.auth.secret import Secret

_PRIVATE_KEY_TAG = b"private:"
"""Precedes an Ed25519 key's ciphertext. This is part of the stored format."""


class DecryptionFailed(Exception):
    """No key in RELAY_SECRET_KEYS can decrypt this secret."""


class InvalidKey(ValueError):
    """A key in RELAY_SECRET_KEYS is not a valid Fernet key."""


def new_key() -> Secret:
    return Secret(Fernet.generate_key().decode())


class Vault:
    """A set of keys that encrypts and decrypts secrets."""

    def __init__(self, keys: Sequence[Secret]) -> None:
        try:
            self._by_id = {_fingerprint(key): Fernet(key.expose().encode()) for key in keys}
            self._fernet = MultiFernet(list(self._by_id.values()))
        except ValueError as error:
            raise InvalidKey(
                "a secret key must be 32 bytes in URL-safe base64; generate one with `relay admin secret-key`"
            ) from error

    @property
    def key_ids(self) -> tuple[bytes, ...]:
        """The fingerprints of the keys, newest first."""
        return tuple(self._by_id)

    @property
    def newest(self) -> bytes:
        """The fingerprint of the key used for encryption."""
        return next(iter(self._by_id))

    def encrypt(self, secret: Secret, key_id: bytes | None = None, *, is_private_key: bool = False) -> bytes:
        """Encrypt with the given key, or with the newest key by default."""
        token = self._by_id[key_id or self.newest].encrypt(secret.expose().encode())
        return _PRIVATE_KEY_TAG + token if is_private_key else token

    def reencrypt(self, ciphertext: bytes) -> bytes:
        """Encrypt a stored secret with the newest key. Can raise `DecryptionFailed`."""
        return self.encrypt(self.decrypt(ciphertext), is_private_key=ciphertext.startswith(_PRIVATE_KEY_TAG))

    def decrypt(self, ciphertext: bytes) -> Secret:
        """Decrypt with any matching key. Raise `DecryptionFailed` if none matches."""
        try:
            return Secret(self._fernet.decrypt(ciphertext.removeprefix(_PRIVATE_KEY_TAG)).decode())
        except InvalidToken as error:
            raise DecryptionFailed(
                "no key in RELAY_SECRET_KEYS can decrypt a stored secret; add the key that encrypted it"
            ) from error

    def key_of(self, ciphertext: bytes) -> bytes | None:
        """Return the fingerprint of the key that decrypts the ciphertext, or None."""
        for key_id, fernet in self._by_id.items():
            try:
                fernet.decrypt(ciphertext.removeprefix(_PRIVATE_KEY_TAG))
            except InvalidToken:
                continue
            return key_id
        return None


def _fingerprint(key: Secret) -> bytes:
    """Return a key's 16-byte fingerprint, or raise `ValueError` if the key is malformed.

    A key has 32 random bytes, so it cannot be recovered from the fingerprint by brute force.
    """
    return sha256(b"relay key\n" + urlsafe_b64decode(key.expose().encode())).digest()[:16]
