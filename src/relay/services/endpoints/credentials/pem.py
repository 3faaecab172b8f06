"""Validate certificates and private keys in PEM format.

A normalizer returns only the blocks of its own kind, in their standard form. A private key in a certificate file is
therefore never stored or shown with the certificates. Error messages never quote the input.
"""

import re
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from cryptography.exceptions import UnsupportedAlgorithm

from relay.portability.imports import LazyModule

if TYPE_CHECKING:
    from cryptography import x509
    from cryptography.hazmat.primitives import serialization
else:
    x509 = LazyModule("cryptography.x509")
    serialization = LazyModule("cryptography.hazmat.primitives.serialization")

_MAX_KEY_CHARACTERS = 4096
"""Enough for RSA with 4096 bits. Validating a larger key would block the gateway for seconds."""

_EXPIRY_NOTICE = timedelta(days=30)

_PRIVATE_KEY = re.compile(r"-----BEGIN ((?:[A-Z]{1,16} )?PRIVATE KEY)-----[^-]*-----END \1-----")


def normalize_certificates(text: str) -> str:
    """Return the certificates in the text. Raise `ValueError` if there are none or one is damaged."""
    try:
        certificates = x509.load_pem_x509_certificates(text.encode())
    except ValueError, x509.InvalidVersion:
        raise ValueError("Use one or more PEM certificates, each starting with -----BEGIN CERTIFICATE-----") from None
    return "".join(certificate.public_bytes(serialization.Encoding.PEM).decode() for certificate in certificates)


def normalize_private_key(text: str) -> str:
    """Return the first private key in the text as PKCS #8. Raise `ValueError` if it is missing or unusable."""
    if "BEGIN ENCRYPTED" in text or "4,ENCRYPTED" in text:
        raise ValueError("The key has a passphrase. Remove it with `openssl pkey -in KEY_FILE`")
    block = _PRIVATE_KEY.search(text)
    pem = block[0] if block else ""  # An empty string fails to load below.
    if len(pem) > _MAX_KEY_CHARACTERS:
        raise ValueError("The key is too large. Use an elliptic-curve key, or an RSA key of at most 4096 bits")
    try:
        key = serialization.load_pem_private_key(pem.encode(), password=None)
    except ValueError, TypeError, UnsupportedAlgorithm:
        raise ValueError("Use a PEM private key, starting with a line such as -----BEGIN PRIVATE KEY-----") from None
    return key.private_bytes(
        serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
    ).decode()


def is_key_pair(certificates: str, private_key: str) -> bool:
    """Return whether a normalized key belongs to the first of the normalized certificates."""
    # `normalize_private_key` has validated the key, which is slow for RSA.
    key = serialization.load_pem_private_key(private_key.encode(), None, unsafe_skip_rsa_key_validation=True)
    try:
        return x509.load_pem_x509_certificates(certificates.encode())[0].public_key() == key.public_key()
    except ValueError, UnsupportedAlgorithm:
        return False


def expiry_warnings(chain: str | None, now: datetime) -> list[str]:
    """Warn if a normalized client certificate, or one of its intermediates, has expired or soon will."""
    if chain is None:
        return []
    ends_at = min(each.not_valid_after_utc for each in x509.load_pem_x509_certificates(chain.encode()))
    if ends_at > now + _EXPIRY_NOTICE:
        return []
    verb = "expired" if ends_at < now else "expires"
    return [f"The client certificate chain {verb} on {ends_at:%Y-%m-%d}. Replace it, or deliveries may fail."]
