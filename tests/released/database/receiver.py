"""A webhook receiver on loopback that keeps every request. It is also the chats, SQS, Pub/Sub and an OAuth2 server."""

import base64
import hashlib
import json
import socket
import ssl
import threading
from contextlib import contextmanager
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import parse_qs

from tests.released.database.certificates import CLIENT_FILE, RECEIVER_FILE
from tests.released.database.signatures import aws_signature

NO_RESPONSE = None

TOKEN_PATH = "/oauth/token"
CLIENT_ID = "relay"
CLIENT_SECRET = "released-client-secret"
SCOPE = "hooks.write"
ACCESS_TOKEN = "released-access-token"

AWS_KEY_ID = "RELEASEDACCESSKEYID"
AWS_SECRET_KEY = "released-aws-secret-key"

_TLS_HANDSHAKE = b"\x16"


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    query: str
    headers: Message
    body: bytes


class Receiver(ThreadingHTTPServer):
    """Returns 200 unless `statuses` has another status, or `NO_RESPONSE`, for the path.

    The first request with a delivery ID in `fail_once` gets 503, and with one in `throttle_once` 429. A request to a
    path in `held` waits for that path's `threading.Event`. With a `tls` context, the same port also serves HTTPS.
    """

    request_queue_size = 64

    def __init__(self, tls):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.tls = tls
        self.statuses = {}
        self.held = {}
        self.fail_once = set()
        self.throttle_once = set()
        self.requests = []
        self.queued = []
        self.published = []
        self.closing = threading.Event()

    def finish_request(self, request, client_address):
        if self.tls and request.recv(1, socket.MSG_PEEK) == _TLS_HANDSHAKE:
            with self.tls.wrap_socket(request, server_side=True) as secured:
                super().finish_request(secured, client_address)
        else:
            super().finish_request(request, client_address)


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        path, _, query = self.path.partition("?")
        if path == TOKEN_PATH:
            self._issue_token(parse_qs(body.decode()))
            return
        if self.headers["X-Amz-Target"] == "AmazonSQS.SendMessage":
            self._queue(body)
            return
        request = Request(self.command, path, query, self.headers, body)
        if path.endswith(":publish"):
            self.server.published.append(request)
            self._respond(200, b'{"messageIds": ["1"]}')
            return
        self.server.requests.append(request)
        if path in self.server.held:
            self.server.held[path].wait()
        status = self.server.statuses.get(path, 200)
        for delivery_ids, failure in ((self.server.fail_once, 503), (self.server.throttle_once, 429)):
            if self.headers["Relay-Delivery-Id"] in delivery_ids:
                delivery_ids.remove(self.headers["Relay-Delivery-Id"])
                status = failure
        if status is NO_RESPONSE:
            self.server.closing.wait()
        else:
            # Slack and Telegram confirm a message with these bodies.
            self._respond(status, b"ok" if path.startswith("/services/") else b'{"ok": true}')

    def do_PUT(self):
        self.do_POST()

    def _issue_token(self, form):
        login = base64.b64encode(f"{CLIENT_ID}:{CLIENT_SECRET}".encode()).decode()
        if self.headers["Authorization"] == f"Basic {login}" and form.get("scope") == [SCOPE]:
            self._respond(200, json.dumps({"access_token": ACCESS_TOKEN, "token_type": "Bearer"}).encode())
        else:
            self._respond(401, b'{"error": "invalid_client"}')

    def _queue(self, body):
        if not self.headers["Authorization"].endswith(aws_signature(AWS_SECRET_KEY, self.headers, body)):
            self._respond(403, b'{"__type": "InvalidSignatureException"}')
            return
        self.server.queued.append(message := json.loads(body)["MessageBody"])
        digest = hashlib.md5(message.encode(), usedforsecurity=False).hexdigest()
        self._respond(200, json.dumps({"MessageId": "1", "MD5OfMessageBody": digest}).encode())

    def _respond(self, status, body):
        self.send_response(status)
        self.send_header("Content-Type", "application/json")
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        """Keep the access log out of the test output."""


def tls_context(directory):
    """Return a context that requires a recording's client certificate, or None if the recording has none."""
    if not (directory / CLIENT_FILE).exists():
        return None
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(directory / RECEIVER_FILE)
    context.load_verify_locations(directory / CLIENT_FILE)
    context.verify_mode = ssl.CERT_REQUIRED
    return context


@contextmanager
def running_receiver(tls=None):
    with Receiver(tls) as receiver:
        thread = threading.Thread(target=receiver.serve_forever)
        thread.start()
        try:
            yield receiver
        finally:
            for event in (receiver.closing, *receiver.held.values()):
                event.set()
            receiver.shutdown()
            thread.join()
