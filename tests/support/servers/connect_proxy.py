"""A script that makes a `ScriptedServer` an HTTP proxy. It opens tunnels only to the ports that the test names."""

import select
import socket

from tests.support.servers.scripted_server import DEADLINE_SECONDS


def tunneling(*ports, authorization=None):
    """Return a script that records each CONNECT, and returns 502 unless it is for 127.0.0.1 and one of `ports`."""
    allowed = {f"127.0.0.1:{port}": port for port in ports}

    def script(peer):
        head = peer.read_head()
        if head is None:
            return
        peer.server.requests.append(head)
        port = allowed.get(head.line.split()[1])
        if authorization is not None and head.values("proxy-authorization") != [authorization]:
            peer.respond(407, b"", b'Proxy-Authenticate: Basic realm="proxy"')
        elif port is None:
            peer.respond(502, repr(head.headers).encode())
        else:
            with socket.create_connection(("127.0.0.1", port), DEADLINE_SECONDS) as target:
                peer.send(b"HTTP/1.0 200 Connection established\r\nVia: proxy\r\n\r\n")
                _relay(peer.socket, target)

    return script


def _relay(client, target):
    other = {client: target, target: client}
    while ready := select.select(list(other), [], [], DEADLINE_SECONDS)[0]:
        for source in ready:
            if not (data := source.recv(65536)):
                return
            other[source].sendall(data)
