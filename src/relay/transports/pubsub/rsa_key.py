"""Check and load a service account's private key.

OpenSSL's own validation tests the primes, which would let a customer block the gateway with each request. A thread
would not help, because `cryptography` holds the GIL meanwhile. This module instead checks that the key's numbers agree,
and only then lets OpenSSL make one signature.
"""

from cryptography.exceptions import InvalidSignature, UnsupportedAlgorithm
from cryptography.hazmat.primitives.asymmetric.padding import PKCS1v15
from cryptography.hazmat.primitives.asymmetric.rsa import RSAPrivateKey, RSAPrivateNumbers
from cryptography.hazmat.primitives.hashes import SHA256
from cryptography.hazmat.primitives.serialization import load_pem_private_key

_MIN_BITS = 2048
_MAX_BITS = 4096
_MAX_EXPONENT = 2**32
_MAX_PEM_CHARACTERS = 4096


def load_key(pem: str) -> RSAPrivateKey:
    """Return an RSA key whose numbers agree, or raise `ValueError`."""
    if len(pem) > _MAX_PEM_CHARACTERS:
        raise ValueError("the private key is too large")
    try:
        key = load_pem_private_key(pem.encode(), None, unsafe_skip_rsa_key_validation=True)
    except TypeError, UnsupportedAlgorithm:
        raise ValueError("the private key is encrypted or of an unknown kind") from None
    if not (isinstance(key, RSAPrivateKey) and _MIN_BITS <= key.key_size <= _MAX_BITS):
        raise ValueError("the private key is not an RSA key of a supported size")
    if not _is_consistent(key.private_numbers()):
        raise ValueError("the private key is damaged")
    return key


def can_sign(pem: str) -> bool:
    try:
        key = load_key(pem)
        key.public_key().verify(key.sign(b"", PKCS1v15(), SHA256()), b"", PKCS1v15(), SHA256())
    except ValueError, InvalidSignature:
        return False
    return True


def _is_consistent(key: RSAPrivateNumbers) -> bool:
    """Check the relations between an RSA key's numbers (RFC 8017, section 3.2), without testing for primes."""
    n, e = key.public_numbers.n, key.public_numbers.e
    if key.p * key.q != n or key.d >= n or n % 2 == 0:
        return False
    if not 1 < e < _MAX_EXPONENT:
        return False
    for factor, exponent in ((key.p, key.dmp1), (key.q, key.dmq1)):
        if factor <= 1 or exponent != key.d % (factor - 1) or e * exponent % (factor - 1) != 1:
            return False
    return key.iqmp == pow(key.q, -1, key.p)
