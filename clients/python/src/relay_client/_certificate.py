"""Present a client certificate, load it again after a failure, and say when it may be the failure's cause."""

import base64
import re
from datetime import UTC, datetime
from pathlib import Path

import httpx

from relay_client._environment import ProxyTransport, find_proxy, tls_context
from relay_client._operations import log

_PEM = re.compile(rb"-----BEGIN CERTIFICATE-----(.*?)-----END", re.DOTALL)
# The standard library cannot parse a certificate. In DER, its validity is the first pair of adjacent times, each of
# which is a UTCTime (tag 0x17) or a GeneralizedTime (tag 0x18).
_VALIDITY = re.compile(rb"(?:\x17\x0d|\x18\x0f)\d{12,14}Z(?:\x17\x0d|\x18\x0f)(\d{12,14})Z")

_REJECTED = (
    "Relay may have rejected RELAY_CLIENT_CERT. Look for `client_certificate_rejected` in the gateway's log. Behind a "
    "proxy, check that the proxy trusts the issuer, and that the certificate is for clients."
)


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


class CertificateTransport(httpx.BaseTransport):
    """Connects to `url` with an optional client certificate. Raises `ValueError` if a certificate does not load.

    After a failed connection or a 401, the next request loads the files again, and opens a new connection.
    """

    def __init__(self, url: str, certificate: str | None = None, key: str | None = None) -> None:
        self._proxy = find_proxy(url)
        self._certificate = certificate
        self._key = key
        self._transport, self._expires_at = self._load()
        self._should_reload = False

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        if self._certificate and self._should_reload:
            self._reload()
        try:
            response = self._transport.handle_request(request)
        except httpx.TransportError as error:
            self._should_reload = True
            if hint := self._hint(error):
                raise type(error)(f"{hint} The connection failed with: {error}", request=request) from error
            raise
        self._should_reload = response.status_code == httpx.codes.UNAUTHORIZED
        return response

    def close(self) -> None:
        self._transport.close()

    def _hint(self, error: httpx.TransportError) -> str | None:
        """Return advice if the certificate may have caused the error. Relay itself can only close the connection."""
        if not self._certificate or not isinstance(error, httpx.NetworkError | httpx.RemoteProtocolError):
            return None
        if self._expires_at is not None and self._expires_at < datetime.now(UTC):
            return (
                f"The client certificate in RELAY_CLIENT_CERT expired at {self._expires_at:%Y-%m-%d %H:%M} UTC. "
                "Renew it."
            )
        return None if isinstance(error, httpx.ConnectError) else _REJECTED

    def _reload(self) -> None:
        previous = self._transport
        try:
            self._transport, self._expires_at = self._load()
        except ValueError as error:  # A renewal may have replaced only one of the files so far.
            log.warning("%s The earlier certificate stays in use.", error)
        else:
            previous.close()

    def _load(self) -> tuple[httpx.HTTPTransport, datetime | None]:
        """Return a transport that presents the certificate, and the certificate's expiry."""
        expires_at = None
        try:
            tls = tls_context()  # A new one, because a failed load leaves a context without a usable pair.
            if self._certificate:
                # Without a password, OpenSSL could prompt for one.
                tls.load_cert_chain(self._certificate, self._key, password="")
                expires_at = read_expiry(self._certificate)
        except OSError as error:
            raise ValueError(
                f"Cannot load a certificate ({error.strerror}). Check that SSL_CERT_FILE, RELAY_CLIENT_CERT and "
                "RELAY_CLIENT_KEY name PEM files, and that the key is unencrypted."
            ) from error
        transport = ProxyTransport(self._proxy, tls) if self._proxy else httpx.HTTPTransport(verify=tls)
        return transport, expires_at
