"""Create certificate authorities, server certificates and client certificates for tests."""

import datetime as dt
import ipaddress
import ssl
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.x509.oid import ExtendedKeyUsageOID, NameOID

from relay.portability.tls import client_context

_VALIDITY = dt.timedelta(days=1)
_LEEWAY = dt.timedelta(minutes=5)

FOR_CLIENTS = (ExtendedKeyUsageOID.CLIENT_AUTH,)
FOR_SERVERS = (ExtendedKeyUsageOID.SERVER_AUTH,)


@dataclass(frozen=True, slots=True)
class ServerCertificate:
    """Paths to the PEM files of a server certificate, its key and its CA."""

    certificate: Path
    key: Path
    ca_file: Path

    def context(self) -> ssl.SSLContext:
        """Return a server's TLS context that presents this certificate."""
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(self.certificate, self.key)
        return context


def issue(directory: Path, *names: str) -> ServerCertificate:
    """Write a new CA, and a certificate for these hostnames and addresses, to the directory."""
    ca_key, ca = _create_ca()
    key = ec.generate_private_key(ec.SECP256R1())
    alt_names = x509.SubjectAlternativeName([_general_name(name) for name in names])
    certificate = (
        _builder(x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, names[0])]), ca.subject, key)
        .add_extension(alt_names, critical=False)
        .add_extension(x509.BasicConstraints(ca=False, path_length=None), critical=True)
        .add_extension(x509.AuthorityKeyIdentifier.from_issuer_public_key(ca.public_key()), critical=False)
        .sign(ca_key, hashes.SHA256())
    )
    issued = ServerCertificate(directory / "server.pem", directory / "server.key", directory / "authority.pem")
    issued.certificate.write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
    _write_key(issued.key, key)
    issued.ca_file.write_bytes(ca.public_bytes(serialization.Encoding.PEM))
    return issued


@dataclass(frozen=True, slots=True)
class ClientCertificate:
    """Paths to the PEM files of a client certificate and its key, and the certificate in DER form."""

    certificate: Path
    key: Path
    der: bytes

    def context(self, ca_file: Path) -> ssl.SSLContext:
        """Return a TLS context that presents this certificate and trusts the given CA."""
        context = client_context(cafile=str(ca_file))
        context.load_cert_chain(self.certificate, self.key)
        return context


class ClientCA:
    """A CA that issues client certificates into a directory. `path` is the CA's own certificate.

    If `is_root` is false, it is an intermediate CA whose root certificate is not available.
    """

    def __init__(self, directory: Path, name: str = "clients", *, is_root: bool = True) -> None:
        self._directory = directory
        self._name = name
        self._issued = 0
        self._key, self._certificate = _create_ca(f"Authority {name}", None if is_root else "Root that is gone")
        self.path = directory / f"{name}.pem"
        self.path.write_bytes(self._certificate.public_bytes(serialization.Encoding.PEM))

    def issue(
        self,
        *alt_names: str | x509.GeneralName,
        common_names: Sequence[str] = (),
        begins: dt.timedelta = -_LEEWAY,
        ends: dt.timedelta = _VALIDITY,
        usages: Sequence[x509.ObjectIdentifier] = FOR_CLIENTS,
    ) -> ClientCertificate:
        """Issue a certificate. String names are hostnames. `begins` and `ends` are relative to now."""
        key, now = ec.generate_private_key(ec.SECP256R1()), dt.datetime.now(dt.UTC)
        subject = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, each) for each in common_names])
        builder = (
            x509.CertificateBuilder()
            .subject_name(subject)
            .issuer_name(self._certificate.subject)
            .public_key(key.public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now + begins)
            .not_valid_after(now + ends)
        )
        if alt_names:
            names = [x509.DNSName(each) if isinstance(each, str) else each for each in alt_names]
            builder = builder.add_extension(x509.SubjectAlternativeName(names), critical=not common_names)
        if usages:
            builder = builder.add_extension(x509.ExtendedKeyUsage(usages), critical=False)
        certificate = builder.sign(self._key, hashes.SHA256())
        self._issued += 1
        path = self._directory / f"{self._name}-{self._issued}.pem"
        path.write_bytes(certificate.public_bytes(serialization.Encoding.PEM))
        _write_key(path.with_suffix(".key"), key)
        return ClientCertificate(path, path.with_suffix(".key"), certificate.public_bytes(serialization.Encoding.DER))


def _write_key(path: Path, key: ec.EllipticCurvePrivateKey) -> None:
    path.write_bytes(
        key.private_bytes(serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption())
    )


def _create_ca(
    common_name: str = "Authority of the tests", signed_by: str | None = None
) -> tuple[ec.EllipticCurvePrivateKey, x509.Certificate]:
    """Create a CA without key usage, as plain `openssl req -x509` does. Python's default context rejects such a CA."""
    key = ec.generate_private_key(ec.SECP256R1())
    root_key = key if signed_by is None else ec.generate_private_key(ec.SECP256R1())
    name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, common_name)])
    certificate = (
        _builder(
            name, name if signed_by is None else x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, signed_by)]), key
        )
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .add_extension(x509.SubjectKeyIdentifier.from_public_key(key.public_key()), critical=False)
        .sign(root_key, hashes.SHA256())
    )
    return key, certificate


def _builder(subject: x509.Name, issuer: x509.Name, key: ec.EllipticCurvePrivateKey) -> x509.CertificateBuilder:
    now = dt.datetime.now(dt.UTC)
    return (
        x509.CertificateBuilder()
        .subject_name(subject)
        .issuer_name(issuer)
        .public_key(key.public_key())
        .serial_number(x509.random_serial_number())
        .not_valid_before(now - _LEEWAY)
        .not_valid_after(now + _VALIDITY)
    )


def _general_name(name: str) -> x509.GeneralName:
    try:
        return x509.IPAddress(ipaddress.ip_address(name))
    except ValueError:
        return x509.DNSName(name)
