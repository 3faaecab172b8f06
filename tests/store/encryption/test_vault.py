"""The vault encrypts with the newest key and decrypts with any key."""

import pytest

from relay.domain.auth.secret import Secret
from relay.store.encryption.vault import DecryptionFailed, InvalidKey, Vault, new_key

SECRET = Secret("whsec_é plain")


def test_secret_round_trips() -> None:
    vault = Vault([new_key()])
    assert vault.decrypt(vault.encrypt(SECRET)) == SECRET


def test_encryption_is_randomized() -> None:
    vault = Vault([new_key()])
    assert vault.encrypt(SECRET) != vault.encrypt(SECRET)


def test_newest_key_encrypts_and_older_key_decrypts() -> None:
    old, new = new_key(), new_key()
    assert Vault([new, old]).decrypt(Vault([old]).encrypt(SECRET)) == SECRET
    with pytest.raises(DecryptionFailed):
        Vault([old]).decrypt(Vault([new, old]).encrypt(SECRET))


@pytest.mark.parametrize("ciphertext", [b"", b"\x00", b"gAAAAA", b"whsec_plain", "\N{PILE OF POO}".encode()])
def test_invalid_ciphertext_fails_to_decrypt(ciphertext: bytes) -> None:
    with pytest.raises(DecryptionFailed, match="RELAY_SECRET_KEYS"):
        Vault([new_key()]).decrypt(ciphertext)


def test_tampered_ciphertext_fails_to_decrypt() -> None:
    vault = Vault([new_key()])
    ciphertext = bytearray(vault.encrypt(SECRET))
    ciphertext[40] = ciphertext[40] ^ 1
    with pytest.raises(DecryptionFailed):
        vault.decrypt(bytes(ciphertext))


@pytest.mark.parametrize("keys", [[], ["short"], ["not base64 " * 4], ["é" * 44]])
def test_malformed_keys_are_rejected_without_being_shown(keys: list[str]) -> None:
    with pytest.raises(InvalidKey, match="relay admin secret-key") as rejected:
        Vault([Secret(key) for key in keys])
    assert not any(key in str(rejected.value) for key in keys)
