"""A webhook receiver as a customer would write it in Python: a small HTTP server around a vendor's library.

It does not import Relay. `python receiver.py LIBRARY` listens on a free loopback port, prints the port as a line of
JSON, and runs until stdin closes. Each path is a separate hook:

    POST /NAME   Receive a delivery. Returns 401 if verification fails, 503 while the hook is busy, and otherwise 204.
    PUT /NAME    Configure the hook: {"secrets": [text, ...], "busy": the number of deliveries to reject first}.
    GET /NAME    List the deliveries so far, in order, each with the hash of its raw body.

`receiver.mjs` is the JavaScript equivalent.
"""

import base64
import hashlib
import hmac
import json
import sys
import threading
import time
from collections.abc import Callable, Mapping
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any

FRESH_SECONDS = 300

Verify = Callable[[bytes, Mapping[str, str], str], None]
"""Raises an exception unless the body and headers (with lowercase names) are signed with the secret."""


def _standardwebhooks() -> Verify:
    import standardwebhooks  # noqa: PLC0415 - each process loads only one library

    def verify(body: bytes, headers: Mapping[str, str], secret: str) -> None:
        standardwebhooks.Webhook(secret).verify(body, dict(headers), json_parse=False)

    return verify


def _svix() -> Verify:
    import svix.webhooks  # noqa: PLC0415 - each process loads only one library

    def verify(body: bytes, headers: Mapping[str, str], secret: str) -> None:
        svix.webhooks.Webhook(secret).verify(body, dict(headers))

    return verify


def _stripe() -> Verify:
    import stripe  # noqa: PLC0415 - each process loads only one library

    def verify(body: bytes, headers: Mapping[str, str], secret: str) -> None:
        stripe.WebhookSignature.verify_header(body, headers["stripe-signature"], secret, FRESH_SECONDS)

    return verify


def _documented() -> Verify:
    """Verify the raw bytes without a library, as each profile's documentation describes."""

    def verify(body: bytes, headers: Mapping[str, str], secret: str) -> None:
        at, given, expected = _expected(body, headers, secret)
        if at is not None and abs(time.time() - int(at)) > FRESH_SECONDS:
            raise ValueError("too old or too new")
        if not any(hmac.compare_digest(expected, each) for each in given):
            raise ValueError("no matching signature")

    return verify


def _expected(body: bytes, headers: Mapping[str, str], secret: str) -> tuple[str | None, list[str], str]:
    """Return the signed timestamp, if any, the received signatures, and the expected signature."""

    def code(key: bytes, signed: bytes) -> bytes:
        return hmac.new(key, signed, hashlib.sha256).digest()

    key = secret.encode()
    if "relay-signature" in headers:
        at = headers["relay-timestamp"]
        return at, headers["relay-signature"].split(","), "v1=" + code(key, at.encode() + b"." + body).hex()
    if "webhook-signature" in headers:
        at = headers["webhook-timestamp"]
        signed = f"{headers['webhook-id']}.{at}.".encode() + body
        signature = code(base64.b64decode(secret.removeprefix("whsec_")), signed)
        return at, headers["webhook-signature"].split(" "), "v1," + base64.b64encode(signature).decode()
    if "stripe-signature" in headers:
        first, *given = headers["stripe-signature"].split(",")
        at = first.removeprefix("t=")
        return at, given, "v1=" + code(key, at.encode() + b"." + body).hex()
    return None, [headers["x-hub-signature-256"]], "sha256=" + code(key, body).hex()


LIBRARIES: Mapping[str, Callable[[], Verify]] = {
    "documented": _documented,
    "standardwebhooks": _standardwebhooks,
    "stripe": _stripe,
    "svix": _svix,
}


class Hook:
    """The secrets and received deliveries of one path."""

    def __init__(self) -> None:
        self.secrets: list[str] = []
        self.busy = 0
        self.seen: list[dict[str, Any]] = []


class Hooks:
    """All hooks, shared by the connection threads."""

    def __init__(self, verify: Verify) -> None:
        self._verify = verify
        self._lock = threading.Lock()
        self._hooks: dict[str, Hook] = {}

    def set(self, path: str, wanted: Mapping[str, Any]) -> None:
        """Replace a hook's configuration."""
        with self._lock:
            hook = self._hooks.setdefault(path, Hook())
            hook.secrets, hook.busy = list(wanted["secrets"]), int(wanted["busy"])

    def seen(self, path: str) -> list[dict[str, Any]]:
        """Return the deliveries that a hook has received."""
        with self._lock:
            return list(self._hooks[path].seen)

    def deliver(self, path: str, headers: Mapping[str, str], body: bytes) -> tuple[int, str]:
        """Verify one delivery. Return the status and, unless it is 204, the reason."""
        arrived_at = time.time()
        with self._lock:
            hook = self._hooks[path]
            secrets = list(hook.secrets)
        status, why = 401, "no secret is trusted"
        for secret in secrets:
            try:
                self._verify(body, headers, secret)
            except Exception as refusal:  # noqa: BLE001 - each library rejects with its own exception type
                why = f"{type(refusal).__name__}: {refusal}"
            else:
                status, why = 204, ""
                break
        with self._lock:
            if status == 204 and hook.busy > 0:
                hook.busy -= 1
                status, why = 503, "busy"
            sha256 = hashlib.sha256(body).hexdigest()
            hook.seen.append(
                {"status": status, "why": why, "sha256": sha256, "at": arrived_at, "headers": dict(headers)}
            )
        return status, why


class Connection(BaseHTTPRequestHandler):
    """A handler for one keep-alive connection."""

    protocol_version = "HTTP/1.1"
    hooks: Hooks

    def do_POST(self) -> None:
        headers = {name.lower(): value for name, value in self.headers.items()}
        status, why = self.hooks.deliver(self.path, headers, self._body())
        self._respond(status, why.encode())

    def do_PUT(self) -> None:
        self.hooks.set(self.path, json.loads(self._body()))
        self._respond(204)

    def do_GET(self) -> None:
        self._respond(200, json.dumps(self.hooks.seen(self.path)).encode())

    def log_message(self, format: str, *args: object) -> None:  # noqa: A002 - named by the library
        """Suppress the access log."""

    def _body(self) -> bytes:
        return self.rfile.read(int(self.headers["content-length"]))

    def _respond(self, status: int, body: bytes = b"") -> None:
        self.send_response(status)
        if status != 204:
            self.send_header("content-length", str(len(body)))
        self.end_headers()
        if status != 204:
            self.wfile.write(body)


class Server(ThreadingHTTPServer):
    """A server with one thread per connection."""

    daemon_threads = True
    request_queue_size = 128


def main() -> None:
    """Serve until stdin closes."""
    Connection.hooks = Hooks(LIBRARIES[sys.argv[1]]())
    with Server(("127.0.0.1", 0), Connection) as server:
        sys.stdout.write(json.dumps({"port": server.server_address[1]}) + "\n")
        sys.stdout.flush()
        threading.Thread(target=server.serve_forever, daemon=True).start()
        sys.stdin.read()
        server.shutdown()


if __name__ == "__main__":
    main()
