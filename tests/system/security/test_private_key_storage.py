"""An Ed25519 private key keeps the tag that 0.3.0 stores it with."""

from relay.store.encryption.vault import Vault, new_key
from tests.clients.signed import KEYS


def test_reencryption_keeps_a_private_key_tagged():
    old, new = new_key(), new_key()
    ciphertext = Vault([new, old]).reencrypt(Vault([old]).encrypt(KEYS[1], is_private_key=True))
    vault = Vault([new])
    assert ciphertext.startswith(b"private:")
    assert (vault.decrypt(ciphertext), vault.key_of(ciphertext)) == (KEYS[1], vault.newest)
