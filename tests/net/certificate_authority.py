"""A certificate authority for the sender's tests. It can also issue invalid certificates."""

import datetime as dt
import ssl
import tempfile
from dataclasses import dataclass
from ipaddress import ip_address
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import NameOID

LOOPBACK = "127.0.0.1"
_DAY = dt.timedelta(days=1)


@dataclass(frozen=True, slots=True)
class Identity:
    """A private key and its certificate."""

    key: ec.EllipticCurvePrivateKey
    certificate: x509.Certificate

    @property
    def certificate_pem(self) -> str:
        return self.certificate.public_bytes(serialization.Encoding.PEM).decode()

    @property
    def key_pem(self) -> str:
        return self.key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        ).decode()

    def context(self, *chain: Identity, protocols: tuple[str, ...] = ("http/1.1",)) -> ssl.SSLContext:
        """Return a server context that presents this certificate, followed by `chain`."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.set_alpn_protocols(list(protocols))
        with tempfile.NamedTemporaryFile(suffix=".pem") as file:
            for each in (self, *chain):
                file.write(each.certificate.public_bytes(serialization.Encoding.PEM))
            file.write(self.key_pem.encode())
            file.flush()
            context.load_cert_chain(file.name)
        return context


class CertificateAuthority:
    """A certificate authority. `bundle` writes the CA file for clients."""

    def __init__(self, issuer: CertificateAuthority | None = None) -> None:
        self.identity = self._sign("Authority of the tests", issuer, is_ca=True)

    def bundle(self, directory: Path) -> Path:
        path = directory / "authorities.pem"
        path.write_bytes(self.identity.certificate.public_bytes(serialization.Encoding.PEM))
        return path

    def issue(self, *names: str, expired: bool = False) -> Identity:
        return self._sign(names[0], self, names=names, expired=expired)

    def server_context(self, clients: ssl.VerifyMode = ssl.CERT_NONE) -> ssl.SSLContext:
        """Return a context for a server on 127.0.0.1 that accepts this authority's client certificates."""
        context = self.issue(LOOPBACK).context()
        context.verify_mode = clients
        context.load_verify_locations(cadata=self.identity.certificate_pem)
        return context

    def server_file(self, directory: Path) -> str:
        """Write the certificate and key of a server on 127.0.0.1 to one file, and return its path."""
        identity, path = self.issue(LOOPBACK), directory / "server.pem"
        path.write_text(identity.certificate_pem + identity.key_pem)
        return str(path)

    def self_signed(self, name: str) -> Identity:
        """Return a self-signed certificate for the hostname."""
        return self._sign(name, None, names=(name,))

    def _sign(
        self,
        common_name: str,
        issuer: CertificateAuthority | None,
        *,
        names: tuple[str, ...] = (),
        is_ca: bool = False,
        expired: bool = False,
    ) -> Identity:
        key = ec.generate_private_key(ec.SECP256R1())
        subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, f"{common_name} {id(key)}")])
        now = dt.datetime.now(dt.UTC)
        builder = (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(issuer.identity.certificate.subject if issuer else subject)
            .public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now - 10 * _DAY)
            .not_valid_after(now - _DAY if expired else now + 90 * _DAY)
            .add_extension(x509.BasicConstraints(ca=is_ca, path_length=None), critical=True)
        )
        if names:
            builder = builder.add_extension(
                x509.SubjectAlternativeName(
                    [x509.IPAddress(ip_address(n)) if n == LOOPBACK else x509.DNSName(n) for n in names]
                ),
                critical=False,
            )
        return Identity(key, builder.sign(issuer.identity.key if issuer else key, hashes.SHA256()))
