"""Share an endpoint's OAuth2 token among all dispatcher processes.

The row is an encrypted cache. It reads as empty if it was written for other options or with a key that is gone.
"""

from hashlib import sha256
from typing import NamedTuple
from uuid import UUID

import msgspec

from relay.domain.auth.secret import Secret
from relay.domain.delivery.oauth2 import TokenState
from relay.domain.endpoints.config import OAuth2Options, TlsOptions
from relay.store.db.database import Database
from relay.store.encryption.vault import DecryptionFailed, Vault

_ENCODER = msgspec.json.Encoder(enc_hook=Secret.expose, order="deterministic")
_DECODER = msgspec.json.Decoder(tuple[str, TokenState], dec_hook=lambda _, value: Secret(value))


class TokenSnapshot(NamedTuple):
    """A token's state and version, and the database's Unix time when they were read."""

    state: TokenState
    version: int
    now: float


class SharedToken:
    """One endpoint's stored token. All methods can raise `StoreUnavailable`."""

    def __init__(
        self, database: Database, vault: Vault, endpoint_id: UUID, options: OAuth2Options | None, tls: TlsOptions | None
    ) -> None:
        self._database = database
        self._vault = vault
        self._endpoint_id = endpoint_id
        self._fingerprint = sha256(_ENCODER.encode((options, tls))).hexdigest()

    async def read(self) -> TokenSnapshot:
        (row,) = await self._database.fetch("read_shared_token", self._endpoint_id)
        ciphertext, version, now = row
        return TokenSnapshot(self._decrypt(ciphertext) if ciphertext else TokenState(), version, now)

    async def write(self, state: TokenState, version: int) -> bool:
        """Store the next version of the state. Return False if another process has already written that version."""
        ciphertext = self._vault.encrypt(Secret(_ENCODER.encode((self._fingerprint, state)).decode()))
        return bool(await self._database.fetch_value("write_shared_token", self._endpoint_id, version, ciphertext))

    def _decrypt(self, ciphertext: bytes) -> TokenState:
        try:
            fingerprint, state = _DECODER.decode(self._vault.decrypt(ciphertext).expose())
        except DecryptionFailed:
            return TokenState()
        return state if fingerprint == self._fingerprint else TokenState()
