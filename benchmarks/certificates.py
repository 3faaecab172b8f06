"""Issue a certificate chain that costs as much to verify as a public CA's ECDSA chain."""

from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat


def write_chain(directory: Path, hostname: str) -> tuple[str, str]:
    """Write a P-256 certificate under a P-384 intermediate and root. Return the root's file and the server's."""
    curves = {"root": ec.SECP384R1(), "intermediate": ec.SECP384R1(), "server": ec.SECP256R1()}
    keys = {name: ec.generate_private_key(curve) for name, curve in curves.items()}
    now = datetime.now(UTC)

    def issue(subject: str, issuer: str, extension: x509.ExtensionType) -> bytes:
        return (
            x509.CertificateBuilder()
            .subject_name(x509.Name.from_rfc4514_string(f"CN={subject}"))
            .issuer_name(x509.Name.from_rfc4514_string(f"CN={issuer}"))
            .public_key(keys[subject].public_key())
            .serial_number(x509.random_serial_number())
            .not_valid_before(now - timedelta(days=1))
            .not_valid_after(now + timedelta(days=30))
            .add_extension(extension, critical=True)
            .sign(keys[issuer], hashes.SHA384())
            .public_bytes(Encoding.PEM)
        )

    is_ca = x509.BasicConstraints(ca=True, path_length=None)
    root_file, server_file = directory / "root.pem", directory / "chain.pem"
    root_file.write_bytes(issue("root", "root", is_ca))
    server_file.write_bytes(
        issue("server", "intermediate", x509.SubjectAlternativeName([x509.DNSName(hostname)]))
        + issue("intermediate", "root", is_ca)
        + keys["server"].private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    )
    return str(root_file), str(server_file)
