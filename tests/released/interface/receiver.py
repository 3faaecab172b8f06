"""A webhook receiver on loopback that keeps every request."""

import json
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from tests.released.interface.program import wait_for


@dataclass(frozen=True)
class Request:
    """A received POST request. Header names are in lowercase."""

    path: str
    headers: dict[str, str]
    body: bytes


class Receiver(ThreadingHTTPServer):
    """A server that responds to `/status/<code>` with that status, and to any other path with 200.

    `documents` has the JSON that a GET request returns, by path.
    """

    def __init__(self) -> None:
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests: list[Request] = []
        self.documents: dict[str, object] = {}

    def wait_for_request(self, prefix: str) -> Request:
        """Return the first request whose path starts with `prefix`."""
        return wait_for(
            f"a request to {prefix}", lambda: next((r for r in self.requests if r.path.startswith(prefix)), None)
        )


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["content-length"]))
        headers = {name.lower(): value for name, value in self.headers.items()}
        self.server.requests.append(Request(self.path, headers, body))
        # Slack, Telegram and Pub/Sub confirm a message with these bodies.
        self._respond(b"ok" if self.path.startswith("/slack/") else b'{"ok": true, "messageIds": ["1"]}')

    def do_GET(self) -> None:
        self._respond(json.dumps(self.server.documents[self.path.partition("?")[0]]).encode())

    def _respond(self, reply: bytes) -> None:
        self.send_response(int(self.path.removeprefix("/status/")) if self.path.startswith("/status/") else 200)
        self.send_header("content-length", str(len(reply)))
        self.end_headers()
        self.wfile.write(reply)

    def log_message(self, *_: object) -> None:
        """Keep the access log out of the stderr that `program.run` captures."""


@contextmanager
def running_receiver() -> Iterator[Receiver]:
    with Receiver() as receiver:
        thread = threading.Thread(target=receiver.serve_forever)
        thread.start()
        try:
            yield receiver
        finally:
            receiver.shutdown()
            thread.join()
