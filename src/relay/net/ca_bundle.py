"""Find the CA bundle: the configured file, the system's bundle, or certifi's.

Variables such as SSL_CERT_FILE are ignored, so an inherited environment cannot change which certificates are trusted.
Relay never falls back to unverified connections.
"""

from __future__ import annotations

from pathlib import Path

import certifi

SYSTEM_BUNDLES = (
    Path("/etc/ssl/certs/ca-certificates.crt"),
    Path("/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem"),
    Path("/etc/pki/tls/certs/ca-bundle.crt"),
    Path("/etc/ssl/ca-bundle.pem"),
    Path("/etc/ssl/cert.pem"),
)


class CaBundleNotFound(Exception):
    """No CA bundle is available for verifying certificates."""


def find(configured: Path | None) -> Path:
    """Return the path of the CA bundle. Raise `CaBundleNotFound` if `configured` is missing or none is found."""
    candidates = (*SYSTEM_BUNDLES, Path(certifi.where())) if configured is None else (configured,)
    for candidate in candidates:
        if candidate.is_file():
            return candidate
    raise CaBundleNotFound(f"no CA bundle found at {', '.join(map(str, candidates))}")
