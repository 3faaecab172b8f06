"""Put HAProxy before a receiver, so that it speaks HTTP/2 over TLS. `make .tools/debian` downloads HAProxy."""

from __future__ import annotations

import os
import shutil
import socket
import subprocess
from contextlib import ExitStack
from urllib.parse import urlsplit

from benchmarks.deployment import TIMEOUT_SECONDS, Deployment
from benchmarks.receivers import self_signed
from benchmarks.versions import ROOT
from relay.portability.resources import raise_open_file_limit

DEBIAN = ROOT / ".tools" / "debian"
OPEN_FILES = 16_384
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
    http-request deny unless {{ fc_http_major 2 }}
    http-reuse always
    server receiver {receiver}
"""


class Http2Hosts:
    """Loopback ports whose `urls` lead to `receiver_url`. Create them before the deployment starts."""

    def __init__(self, relay: Deployment, receiver_url: str, *, ports: int) -> None:
        relay.env.settings["RELAY_CA_FILE"], pem_file = self_signed(relay.env.directory)
        receiver = urlsplit(receiver_url)
        raise_open_file_limit(OPEN_FILES)
        self.urls: list[str] = []
        with ExitStack() as listeners:
            stats = listeners.enter_context(socket.create_server(("127.0.0.1", 0)))
            self._stats_address = stats.getsockname()
            config = _CONFIG.format(stats=stats.fileno(), receiver=receiver.netloc)
            descriptors = [stats.fileno()]
            for _ in range(ports):
                listener = listeners.enter_context(socket.create_server(("127.0.0.1", 0), backlog=socket.SOMAXCONN))
                host, port = listener.getsockname()
                self.urls.append(f"https://{host}:{port}{receiver.path}?{receiver.query}")
                config += f"    bind fd@{listener.fileno()} ssl crt {pem_file} alpn h2\n"
                descriptors.append(listener.fileno())
            _start_haproxy(relay, config, descriptors)
        self._counter("Pid")  # HAProxy responds once it has started.

    def handshakes(self) -> int:
        return self._counter("CumSslConns")

    def open_connections(self) -> int:
        return self._counter("CurrSslConns")

    def _counter(self, name: str) -> int:
        with socket.create_connection(self._stats_address, TIMEOUT_SECONDS) as stats, stats.makefile() as lines:
            stats.sendall(b"show info\n")
            for line in lines:
                key, _, value = line.partition(":")
                if key == name:
                    return int(value)
        raise RuntimeError(f"HAProxy did not report {name}")


def _start_haproxy(relay: Deployment, config: str, descriptors: list[int]) -> None:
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
