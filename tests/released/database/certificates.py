"""Create the certificates of a recording. They are self-signed and valid at any date on which the test can run."""

from datetime import UTC, datetime
from ipaddress import ip_address

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

RECEIVER_FILE = "receiver.pem"
CLIENT_FILE = "client.pem"


def write(directory):
    """Write the files that the receiver needs, and return the `tls` option of an endpoint that can reach it."""
    receiver, receiver_key = _self_signed("receiver")
    client, client_key = _self_signed("client")
    (directory / RECEIVER_FILE).write_text(receiver + receiver_key)
    (directory / CLIENT_FILE).write_text(client)
    return {"ca": receiver, "client_certificate": client, "client_key": client_key}


def _self_signed(common_name):
    key, name = ec.generate_private_key(ec.SECP256R1()), x509.Name.from_rfc4514_string(f"CN={common_name}")
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), x509.random_serial_number())
        .not_valid_before(datetime(2000, 1, 1, tzinfo=UTC))
        .not_valid_after(datetime(9999, 1, 1, tzinfo=UTC))
        .add_extension(x509.SubjectAlternativeName([x509.IPAddress(ip_address("127.0.0.1"))]), critical=False)
        .sign(key, hashes.SHA256())
    )
    private = key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
    return certificate.public_bytes(Encoding.PEM).decode(), private.decode()
