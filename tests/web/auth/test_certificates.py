"""Tests for parsing client certificates from arbitrary bytes."""

import random
from pathlib import Path

import pytest
from cryptography import x509

from relay.domain.auth.certificate import FINGERPRINT_PREFIX
from relay.web.auth.certificates import ClientCertificate, InvalidCertificate, parse_certificate
from tests.support.certificates import ClientCA

ROUNDS = 4_000


def try_parse(der: bytes) -> ClientCertificate | None:
    try:
        return parse_certificate(der)
    except InvalidCertificate:
        return None


@pytest.fixture
def der(tmp_path: Path) -> bytes:
    names = (x509.UniformResourceIdentifier("spiffe://mesh/a"), x509.RFC822Name("a@example.com"))
    return ClientCA(tmp_path).issue("a.example.com", *names, common_names=["a"]).der


def test_certificate_has_names_and_fingerprint(der: bytes) -> None:
    *names, fingerprint = parse_certificate(der).names
    assert names == ["a.example.com", "spiffe://mesh/a", "a@example.com"]
    assert fingerprint.startswith(FINGERPRINT_PREFIX)


def test_mutated_bytes_are_invalid_or_change_fingerprint(der: bytes) -> None:
    rng, fingerprint = random.Random(155), parse_certificate(der).names[-1]
    kept = 0
    for _ in range(ROUNDS):
        altered = bytearray(der)
        for _ in range(rng.randrange(1, 4)):
            altered[rng.randrange(len(altered))] ^= rng.randrange(1, 256)
        found = try_parse(bytes(altered))
        if found is not None and bytes(altered) != der:
            kept += 1
            assert found.names[-1] != fingerprint
            assert all(name.isprintable() for name in found.names)
    assert 0 < kept < ROUNDS


def test_truncated_or_random_bytes_are_invalid(der: bytes) -> None:
    rng = random.Random(155)
    assert not any(try_parse(der[:length]) for length in range(len(der)))
    assert not any(try_parse(rng.randbytes(rng.randrange(2_000))) for _ in range(500))
