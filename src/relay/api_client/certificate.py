"""Present `RELAY_CLIENT_CERT`, load it again after a failure, and say when it may be the failure's cause."""

from datetime import UTC, datetime
from pathlib import Path

import httpx

from relay.api_client.connections import Transport, tls_verification
from relay.command_errors import WRONG_USAGE, CommandFailed
from relay.settings.files import normalized_pem

_REJECTED = (
    "Relay may have rejected RELAY_CLIENT_CERT. Look for `client_certificate_rejected` in the gateway's log. Behind a "
    "proxy, check that the proxy trusts the issuer, and that the certificate is for clients."
)


class CertificateTransport(httpx.BaseTransport):
    """Connects with a client certificate, for one request at a time. Raises `CommandFailed` if it does not load.

    After a failed connection or a 401, the next request loads the files again, and opens a new connection.
    """

    def __init__(self, url: str, certificate: Path, key: Path) -> None:
        self._url = url
        self._files = (certificate, key)
        self._transport, self._expires_at = _load(url, certificate, key)
        self._should_reload = False
        self._was_dropped = False
        self._reload_error: CommandFailed | None = None

    def handle_request(self, request: httpx.Request) -> httpx.Response:
        if self._should_reload:
            self._reload()
        try:
            response = self._transport.handle_request(request)
        except httpx.TransportError as error:
            self._should_reload, self._was_dropped = True, _is_dropped(error)
            raise
        self._should_reload, self._was_dropped = response.status_code == httpx.codes.UNAUTHORIZED, False
        if not self._should_reload:
            self._reload_error = None
        return response

    def close(self) -> None:
        self._transport.close()

    @property
    def hint(self) -> str | None:
        """Advice for the last request's failure, or None if nothing points to the certificate."""
        hints = []
        if self._expires_at is not None and self._expires_at < datetime.now(UTC):
            hints.append(
                f"The client certificate in RELAY_CLIENT_CERT expired at {self._expires_at:%Y-%m-%d %H:%M} UTC. "
                "Renew it."
            )
        elif self._was_dropped:
            hints.append(_REJECTED)
        if self._reload_error is not None:
            hints.append(f"{self._reload_error} The earlier certificate stays in use.")
        return " ".join(hints) or None

    def _reload(self) -> None:
        previous = self._transport
        try:
            self._transport, self._expires_at = _load(self._url, *self._files)
        except CommandFailed as error:  # A renewal may have replaced only one of the files so far.
            self._reload_error = error
        else:
            self._reload_error = None
            previous.close()


def _is_dropped(error: httpx.TransportError) -> bool:
    """Return whether the server accepted the connection and then ended it, as it does for a rejected certificate."""
    is_connected = not isinstance(error, httpx.ConnectError)
    return is_connected and isinstance(error, httpx.NetworkError | httpx.RemoteProtocolError)


def _load(url: str, certificate: Path, key: Path) -> tuple[Transport, datetime | None]:
    """Return a transport that presents the certificate, and the certificate's expiry."""
    context = tls_verification(url)  # A new one, because a failed load leaves a context without a usable pair.
    try:
        with normalized_pem(certificate) as certificate_copy, normalized_pem(key) as key_copy:
            # Without a password, OpenSSL could prompt for one.
            context.load_cert_chain(certificate_copy, key_copy, password="")
            expires_at = _read_expiry(Path(certificate_copy))
    except OSError as error:
        raise CommandFailed(
            f"Cannot load the client certificate ({error.strerror or error}). Set RELAY_CLIENT_CERT and "
            "RELAY_CLIENT_KEY to PEM files with a certificate and its unencrypted private key.",
            WRONG_USAGE,
        ) from error
    return Transport(url, context), expires_at


def _read_expiry(certificate: Path) -> datetime | None:
    """Return when a certificate expires, or None if only OpenSSL can parse it."""
    from cryptography import x509  # noqa: PLC0415 - most commands start faster without it

    try:
        return x509.load_pem_x509_certificate(certificate.read_bytes()).not_valid_after_utc
    except ValueError:
        return None
