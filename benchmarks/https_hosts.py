"""Put HAProxy before a receiver, so that it acts as many HTTPS hosts. `make .tools/debian` downloads HAProxy."""

import base64
import csv
import os
import shutil
import socket
import subprocess
from urllib.parse import urlsplit

from benchmarks.certificates import write_chain
from benchmarks.deployment import TIMEOUT_SECONDS, Deployment
from benchmarks.versions import ROOT
from relay.portability.resources import raise_open_file_limit

DEBIAN = ROOT / ".tools" / "debian"
OPEN_FILES = 16_384
STATS_SECONDS = 60.0
DOMAIN = "customers.localhost"
_CONFIG = """
global
    nbthread 8  # One thread gets too little of a busy machine, and its handshakes then time out.
    maxconn 4096
    stats socket fd@{stats}
    h1-case-adjust relay-delivery-id Relay-Delivery-Id  # The receiver looks for this spelling.
listen receivers
    mode http
    option h1-case-adjust-bogus-server
    timeout connect 30s
    timeout client 10m
    timeout server 10m
    http-request deny unless {{ fc_http_major {http_major} }}
    http-reuse always
    server receiver {receiver}
"""


class HttpsHosts:
    """Loopback hosts whose `urls` lead to `receiver_url`. Create them before the deployment starts.

    Each has its own hostname and port. It offers both HTTP versions, but rejects requests that do not use `http_major`.
    """

    def __init__(self, relay: Deployment, receiver_url: str, *, count: int, http_major: int) -> None:
        self._relay = relay
        relay.env.settings["RELAY_CA_FILE"], pem_file = write_chain(relay.env.directory, f"*.{DOMAIN}")
        ticket_keys = relay.env.directory / "ticket.keys"
        ticket_keys.write_bytes(b"".join(base64.b64encode(os.urandom(48)) + b"\n" for _ in range(3)))
        tls = f"ssl crt {pem_file} alpn h2,http/1.1 tls-ticket-keys {ticket_keys}"
        receiver = urlsplit(receiver_url)
        raise_open_file_limit(OPEN_FILES)
        stats = relay.stack.enter_context(socket.create_server(("127.0.0.1", 0)))
        self._stats_address = stats.getsockname()
        self._config = _CONFIG.format(stats=stats.fileno(), receiver=receiver.netloc, http_major=http_major)
        self._descriptors = [stats.fileno()]
        self.urls: list[str] = []
        for number in range(count):
            listener = relay.stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=socket.SOMAXCONN))
            _, port = listener.getsockname()
            self.urls.append(f"https://c{number}.{DOMAIN}:{port}{receiver.path}?{receiver.query}")
            self._config += f"    bind fd@{listener.fileno()} {tls}\n"
            self._descriptors.append(listener.fileno())
        self._start()

    def _start(self) -> None:
        self._process = _start_haproxy(self._relay, self._config, self._descriptors)
        self.open_connections()  # HAProxy responds once it has started.

    def restart(self) -> None:
        """Close every connection, as an idle minute would, and reset the counts. TLS sessions stay valid."""
        self._process.kill()
        self._process.wait(TIMEOUT_SECONDS)
        self._start()

    def handshakes(self) -> int:
        return self._counter("conn_tot")

    def resumed_handshakes(self) -> int:
        return self._counter("ssl_reused_sess")

    def open_connections(self) -> int:
        return self._counter("scur")

    def _counter(self, name: str) -> int:
        with socket.create_connection(self._stats_address, STATS_SECONDS) as stats, stats.makefile() as lines:
            stats.sendall(b"show stat\n")
            for row in csv.DictReader(lines):
                if row["svname"] == "FRONTEND":
                    return int(row[name])
        raise RuntimeError(f"HAProxy did not report {name}")


def _start_haproxy(relay: Deployment, config: str, descriptors: list[int]) -> subprocess.Popen[bytes]:
    directories = [*os.get_exec_path(), "/usr/sbin", str(DEBIAN / "usr/sbin")]
    program = shutil.which("haproxy", path=os.pathsep.join(directories))
    if program is None:
        raise RuntimeError("HAProxy is not installed. Install it, or run `make .tools/debian`.")
    config_file = relay.env.directory / "haproxy.cfg"
    config_file.write_text(config)
    libraries = os.pathsep.join(map(str, DEBIAN.glob("usr/lib/*-linux-gnu*")))
    command = [program, "-db", "-f", str(config_file)]
    process = subprocess.Popen(command, env={"LD_LIBRARY_PATH": libraries}, pass_fds=descriptors)
    relay.stack.enter_context(process)
    relay.stack.callback(process.kill)
    return process
