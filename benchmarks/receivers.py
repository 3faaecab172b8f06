"""Use the load tests' sink as a deployment's receivers."""

import asyncio
import ipaddress
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from benchmarks.deployment import Deployment
from relay.extras.loadtest.scenarios.steady import refusing_url
from relay.extras.loadtest.sink import Behavior, start_sink

STALL_SECONDS = 90.0
HANG_SECONDS = 3_600.0


class Receivers:
    """Receivers on `ports` loopback ports, which stop with the deployment. With `tls`, create them before it starts."""

    def __init__(self, relay: Deployment, *, ports: int = 1, tls: bool = False) -> None:
        pem_file = None
        if tls:
            relay.env.settings["RELAY_CA_FILE"], pem_file = self_signed(relay.env.directory)
        self._sink = relay.stack.enter_context(start_sink(ports=ports, pem_file=pem_file))
        self.origins, self.counts, self.arrivals = self._sink.origins, self._sink.counts, self._sink.arrivals
        self.refusing_url = relay.stack.enter_context(refusing_url("https" if tls else "http"))

    def url(self, index: int = 0, *, tracked: bool = True, **behavior: float) -> str:
        """Return a URL with that `Behavior` on the port with that index. Only `tracked` deliveries are arrivals."""
        return self._sink.url(Behavior(**behavior, arrival="request" if tracked else "never"), index)

    async def wait_for(self, deliveries: int, *, stall_seconds: float = STALL_SECONDS) -> None:
        """Wait until that many distinct deliveries have arrived. Raise `RuntimeError` if arrivals stop before."""
        previous, deadline = -1, 0.0
        while (arrived := self.counts().arrived) < deliveries:
            if arrived > previous:
                previous, deadline = arrived, time.monotonic() + stall_seconds
            elif time.monotonic() > deadline:
                raise RuntimeError(f"{deliveries - arrived:,} of {deliveries:,} deliveries did not arrive")
            await asyncio.sleep(0.05)


def self_signed(directory: Path) -> tuple[str, str]:
    """Write a certificate for 127.0.0.1. Return its file, and a file that also has its key."""
    key, name, now = (
        ec.generate_private_key(ec.SECP256R1()),
        x509.Name.from_rfc4514_string("CN=bench"),
        datetime.now(UTC),
    )
    certificate = (
        x509.CertificateBuilder(name, name, key.public_key(), 1, now - timedelta(days=1), now + timedelta(days=30))
        .add_extension(x509.SubjectAlternativeName([x509.IPAddress(ipaddress.ip_address("127.0.0.1"))]), critical=False)
        .add_extension(x509.BasicConstraints(ca=True, path_length=0), critical=True)
        .sign(key, hashes.SHA256())
        .public_bytes(Encoding.PEM)
    )
    public, private = directory / "ca.pem", directory / "receivers.pem"
    public.write_bytes(certificate)
    private.write_bytes(certificate + key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()))
    return str(public), str(private)
