"""The gateway's TLS configuration: its certificate and the CAs for client certificates.

Client certificates are optional, because clients can authenticate in other ways. The handshake fails if a certificate
is untrusted, outside its validity period, or not issued for client authentication.
"""

import ssl
from contextvars import ContextVar
from dataclasses import dataclass
from pathlib import Path

from relay.process.errors import CannotRun
from relay.settings import Settings
from relay.settings.files import normalized_pem
from relay.web.anonymous import ConnectionMemoryAccount

HANDSHAKE_ACCOUNT: ContextVar[ConnectionMemoryAccount] = ContextVar("handshake_account")
"""The memory counter of the connection that is being opened, which `relay.web.anonymous` uses to enforce its limits.

The event loop offers no other way to pass it to a handshake.
"""

_MAX_MESSAGE_BYTES = 128 * 1024
"""OpenSSL allocates up to this much for a handshake message as soon as it has read the message's length."""


class _MeteredSession(ssl.SSLObject):
    """A TLS session that counts the memory of its handshake, which the HTTP protocol never sees."""

    account: ConnectionMemoryAccount
    incoming: ssl.MemoryBIO
    outgoing: ssl.MemoryBIO
    _reserved = 0  # The bytes currently counted for an incomplete handshake message.

    def do_handshake(self) -> None:
        received = self.incoming.pending
        try:
            super().do_handshake()
        except ssl.SSLWantReadError:
            # A client that has sent something and gets no reply is in the middle of a message.
            reserved = _MAX_MESSAGE_BYTES if received and not self.outgoing.pending else 0
            self.account.add(received + reserved - self._reserved)
            self._reserved = reserved
            raise
        self.account.add(-self._reserved)


class _MeteredContext(ssl.SSLContext):
    sslobject_class = _MeteredSession

    def wrap_bio(
        self,
        incoming: ssl.MemoryBIO,
        outgoing: ssl.MemoryBIO,
        server_side: bool = False,
        server_hostname: str | bytes | None = None,
        session: ssl.SSLSession | None = None,
    ) -> ssl.SSLObject:
        metered = super().wrap_bio(incoming, outgoing, server_side, server_hostname, session)
        assert isinstance(metered, _MeteredSession), "sslobject_class selects the class"
        metered.account, metered.incoming, metered.outgoing = HANDSHAKE_ACCOUNT.get(), incoming, outgoing
        return metered


@dataclass(frozen=True, slots=True)
class TlsConfig:
    """Paths to the PEM certificate chain, its key, and the CA bundle for client certificates."""

    certificate: Path
    key: Path
    client_ca: Path | None = None

    def context(self) -> ssl.SSLContext:
        """Build the SSL context. Raises `CannotRun` if a file is unusable."""
        context = _MeteredContext(ssl.PROTOCOL_TLS_SERVER)
        context.options |= ssl.OP_NO_RENEGOTIATION  # Renegotiation would let a client change its identity.
        try:
            with normalized_pem(self.certificate) as certificate, normalized_pem(self.key) as key:
                context.load_cert_chain(certificate, key)
        except OSError as error:  # ssl.SSLError is a subclass of OSError.
            raise CannotRun(
                f"Cannot load the certificate {self.certificate} with the key {self.key}: {_describe_error(error)}. "
                "Set RELAY_TLS_CERT and RELAY_TLS_KEY to a matching pair of PEM files."
            ) from error
        if self.client_ca is not None:
            _request_client_certificates(context, self.client_ca)
        return context


def tls_from_settings(settings: Settings) -> TlsConfig | None:
    """Return the TLS configuration, or None for plain HTTP. Raises `CannotRun` if it is unusable."""
    if settings.tls_cert is None or settings.tls_key is None:
        return None
    tls = TlsConfig(settings.tls_cert, settings.tls_key, settings.tls_client_ca)
    tls.context()  # This checks the files.
    return tls


_KEY_MISMATCH = "the key does not match the certificate"
_UNREADABLE = "PEM lib"
"""The generic message that OpenSSL gives for a file that it cannot parse."""

_REASONS = {
    "KEY_VALUES_MISMATCH": _KEY_MISMATCH,
    "NO_CERTIFICATE_ASSIGNED": _KEY_MISMATCH,  # OpenSSL reports this for a key of another type.
    "NO_START_LINE": "one of the files is not in PEM format",
    _UNREADABLE: "one of the files is not in PEM format",
}


def _describe_error(error: OSError) -> str:
    if isinstance(error, ssl.SSLError):
        return _REASONS.get(error.reason or _UNREADABLE, str(error))
    return error.strerror or str(error)


def _request_client_certificates(context: ssl.SSLContext, client_ca: Path) -> None:
    """Request an optional client certificate signed by these CAs. Raises `CannotRun`."""
    try:
        with normalized_pem(client_ca) as bundle:
            context.load_verify_locations(bundle)
    except OSError as error:
        raise _client_ca_error(client_ca, f"cannot be loaded: {error}") from error
    if not context.cert_store_stats()["x509"]:
        raise _client_ca_error(client_ca, "contains no certificates")
    # Trust an intermediate CA in the file even without its root.
    context.verify_flags |= ssl.VERIFY_X509_PARTIAL_CHAIN
    context.verify_mode = ssl.CERT_OPTIONAL


def _client_ca_error(client_ca: Path, problem: str) -> CannotRun:
    return CannotRun(
        f"{client_ca} {problem}. Set RELAY_TLS_CLIENT_CA to a PEM file with the CA certificates of your clients."
    )
