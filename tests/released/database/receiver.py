"""A webhook receiver on loopback that keeps every request."""

import threading
from contextlib import contextmanager
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

NO_RESPONSE = None

# Telegram requires this body. The other transports ignore it.
RESPONSE_BODY = b'{"ok": true}'


@dataclass(frozen=True)
class Request:
    path: str
    headers: Message
    body: bytes


class Receiver(ThreadingHTTPServer):
    """Returns 200 unless `statuses` has another status, or `NO_RESPONSE`, for the path."""

    request_queue_size = 64

    def __init__(self):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.statuses = {}
        self.requests = []
        self.closing = threading.Event()


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.requests.append(Request(self.path, self.headers, body))
        status = self.server.statuses.get(self.path, 200)
        if status is NO_RESPONSE:
            self.server.closing.wait()
            return
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(RESPONSE_BODY)))
        self.end_headers()
        self.wfile.write(RESPONSE_BODY)

    def log_message(self, *_):
        """Keep the access log out of the test output."""


@contextmanager
def running_receiver():
    with Receiver() as receiver:
        thread = threading.Thread(target=receiver.serve_forever)
        thread.start()
        try:
            yield receiver
        finally:
            receiver.closing.set()
            receiver.shutdown()
            thread.join()
