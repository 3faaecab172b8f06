"""Start receivers in another process, and ask them what has arrived."""

from __future__ import annotations

import asyncio
import ipaddress
import signal
import socket
import time
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import urlencode

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from benchmarks.deployment import Deployment
from relay.tools.loadtest.processes import child_process

STALL_SECONDS = 90.0
HANG_SECONDS = 3_600.0


class Receivers:
    """Receivers on `ports` loopback ports, which stop with the deployment. With `tls`, create them before it starts."""

    def __init__(self, relay: Deployment, *, ports: int = 1, tls: bool = False) -> None:
        arguments = [str(ports)]
        if tls:
            relay.env.settings["RELAY_CA_FILE"], pem_file = _self_signed(relay.env.directory)
            arguments.append(pem_file)
        self._process = relay.stack.enter_context(child_process("benchmarks.receiver_server", *arguments))
        self._ports = self._process.read_json()["ports"]
        self._host = f"{'https' if tls else 'http'}://127.0.0.1"
        not_listening = relay.stack.enter_context(socket.socket())
        not_listening.bind(("127.0.0.1", 0))
        self.refusing_url = f"{self._host}:{not_listening.getsockname()[1]}/"

    def origin(self, index: int = 0) -> str:
        """Return the scheme, host and port of a receiver. It also confirms SQS messages."""
        return f"{self._host}:{self._ports[index]}"

    def url(self, index: int = 0, *, delay: float = 0, jitter: float = 0, fail: float = 0, tracked: bool = True) -> str:
        """Return a URL on the port with that index.

        It responds after `delay` plus up to `jitter` seconds, with a 500 to the share `fail` of its requests. Only a
        `tracked` receiver's deliveries count as arrivals.
        """
        behavior = {"delay": delay, "jitter": jitter, "fail": fail, "untracked": int(not tracked)}
        query = urlencode({name: value for name, value in behavior.items() if value})
        return f"{self.origin(index)}/hooks{query and '?'}{query}"

    def counts(self) -> dict[str, int]:
        """Return the number of `requests`, of `connections`, and of distinct deliveries that have `arrived`."""
        return self._process.request_counts()

    def arrivals(self) -> dict[str, float]:
        """Return the monotonic time of each delivery's first arrival."""
        self._process.process.send_signal(signal.SIGUSR2)
        return self._process.read_json()

    async def wait_for(self, deliveries: int, *, stall_seconds: float = STALL_SECONDS) -> None:
        """Wait until that many distinct deliveries have arrived. Raise `RuntimeError` if arrivals stop before."""
        previous, deadline = -1, 0.0
        while (arrived := self.counts()["arrived"]) < deliveries:
            if arrived > previous:
                previous, deadline = arrived, time.monotonic() + stall_seconds
            elif time.monotonic() > deadline:
                raise RuntimeError(f"{deliveries - arrived:,} of {deliveries:,} deliveries did not arrive")
            await asyncio.sleep(0.05)


def _self_signed(directory: Path) -> tuple[str, str]:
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
