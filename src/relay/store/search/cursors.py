"""Convert a search's position to a cursor and back.

A search's first pass reads the newest events, and its position is a plain receipt ID. A position in a later pass can be
a boundary between blocks of the word index, which all tenants share. It would reveal when other tenants' events
arrived, so it is encrypted.
"""

from base64 import b64decode, b64encode

from relay.domain.auth.secret import Secret
from relay.store.encryption.vault import DecryptionFailed, Vault
from relay.store.search.events import SearchPosition

_PLAIN_BYTES = len(SearchPosition().to_bytes())
"""The length of a position in the first pass."""
_PURPOSE = "at:"
"""The prefix of a cursor's plaintext. Without it, a stored secret's ciphertext could be accepted as a cursor."""


class SearchCursors:
    """Converts positions to bytes and back. A position in the first pass is the same as any other list's."""

    def __init__(self, vault: Vault) -> None:
        self._vault = vault

    def write(self, position: SearchPosition) -> bytes:
        raw = position.to_bytes()
        return raw if len(raw) == _PLAIN_BYTES else self._vault.encrypt(Secret(_PURPOSE + b64encode(raw).decode()))

    def read(self, raw: bytes) -> SearchPosition:
        """Return the position, or raise `ValueError`."""
        if len(raw) == _PLAIN_BYTES:
            return SearchPosition.from_bytes(raw)
        try:
            text = self._vault.decrypt(raw).expose()
        except DecryptionFailed:
            raise ValueError("no key decrypts the cursor") from None
        if not text.startswith(_PURPOSE):
            raise ValueError("the ciphertext is not a cursor")
        return SearchPosition.from_bytes(b64decode(text.removeprefix(_PURPOSE)))
