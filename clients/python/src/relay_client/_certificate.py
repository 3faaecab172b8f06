"""Name an expired client certificate as the cause of a failed connection. Relay itself can only close it."""

import base64
import re
import ssl
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import httpx

from relay_client._environment import ProxyTransport, find_proxy

_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----(.*?)-----END", re.DOTALL)
# The standard library cannot parse a certificate. In DER, its validity is the first pair of adjacent times, each of
# which is a UTCTime (tag 0x17) or a GeneralizedTime (tag 0x18).
_VALIDITY = re.compile(rb"(?:\x17\x0d|\x18\x0f)\d{12,14}Z(?:\x17\x0d|\x18\x0f)(\d{12,14})Z")


def read_expiry(path: str) -> datetime | None:
    """Return when the first certificate in a PEM file expires, or None if that is unknown."""
    pem = _PEM.search(Path(path).read_bytes())
    validity = _VALIDITY.search(base64.b64decode(pem[1])) if pem else None
    if validity is None:
        return None
    digits = validity[1].decode()
    if len(digits) == len("YYMMDDHHMMSS"):
        digits = ("19" if digits >= "50" else "20") + digits
    return datetime.strptime(digits, "%Y%m%d%H%M%S").replace(tzinfo=UTC)


class CertificateClient(httpx.Client):
    """An HTTP client for `url`, whose network errors say so if the `certificate` that `tls` has loaded is expired."""

    def __init__(self, url: str, tls: ssl.SSLContext, certificate: str | None) -> None:
        proxy = find_proxy(url)
        super().__init__(verify=tls, trust_env=False, transport=ProxyTransport(proxy, tls) if proxy else None)
        self._expires_at = read_expiry(certificate) if certificate else None

    def send(self, request: httpx.Request, **options: Any) -> httpx.Response:
        try:
            return super().send(request, **options)
        except (httpx.NetworkError, httpx.RemoteProtocolError) as error:
            if self._expires_at is None or datetime.now(UTC) <= self._expires_at:
                raise
            raise type(error)(
                f"The client certificate in RELAY_CLIENT_CERT expired at {self._expires_at:%Y-%m-%d %H:%M} UTC. "
                f"Renew it, and start this command again. The connection failed with: {error}",
                request=request,
            ) from error
