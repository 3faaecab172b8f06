"""Tests for the secrets that an operator may choose as an API key."""

import base64
import random
import string
from uuid import UUID

import pytest

from relay.domain.auth.credentials import new_key_secret
from relay.domain.auth.key_strength import is_strong_key

RANDOM = "9f2c61d07be84a35c1e6f0937ad25b48"


def test_generated_secrets_are_accepted() -> None:
    generator = random.Random(1)
    for _ in range(500):
        entropy = generator.randbytes(32)
        secrets = (entropy[:16].hex(), f"rlk_{entropy.hex()}", base64.b64encode(entropy).decode())
        alphanumeric = "".join(generator.choices(string.ascii_letters + string.digits, k=32))
        others = (alphanumeric, str(UUID(bytes=entropy[:16], version=4)), new_key_secret(entropy).expose())
        assert all(map(is_strong_key, (*secrets, *others)))


@pytest.mark.parametrize("secret", ["cafe2917-b804-4635-a170-decb58203946", "90417725830164498215537092681340"])
def test_hex_that_happens_to_resemble_words_is_accepted(secret: str) -> None:
    assert is_strong_key(secret)


@pytest.mark.parametrize(
    "secret",
    [
        RANDOM[:-1],
        f"rlk_{RANDOM[:-1]}",
        RANDOM * 9,
        "x" * 64,
        "Password1" * 8,
        "abcdefghijklmnopqrstuvwxyz0123456789",
        "please-replace-this-with-a-long-random-value",
        "change-me-to-a-random-32-character-key",
        "REPLACE_WITH_openssl_rand_hex_32",
        "rlk_Acme-Webhooks-Production-2026-key1",
        "ChangeMeToSomethingLongAndUnguessable",
        "MySuperSecretAdminKeyForRelay2026",
        f"{RANDOM} {RANDOM}",
        f"{RANDOM}é",
        f"rlp_{RANDOM}",
    ],
)
def test_weak_or_unusable_secret_is_rejected(secret: str) -> None:
    assert not is_strong_key(secret)
