"""A customer's server: verify each webhook's Standard Webhooks signature, and print the request.

Usage: WEBHOOK_SECRET=<the endpoint's secret> python3 customer_receiver.py --port 9000

It uses only Python's standard library. A real customer can replace `verify` with the `standardwebhooks` package.
"""

import argparse
import base64
import hmac
import os
import sys
import time
from email.message import Message
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

TOLERANCE_SECONDS = 300
MAX_BODY_BYTES = 1024 * 1024


def verify(key: bytes, headers: Message, body: bytes) -> bool:
    """Return whether the request is authentic and recent. It has two signatures during a secret rotation."""
    timestamp = headers.get("webhook-timestamp", "")
    signed_text = f"{headers.get('webhook-id', '')}.{timestamp}.".encode() + body
    expected = b"v1," + base64.b64encode(hmac.digest(key, signed_text, "sha256"))
    signatures = headers.get("webhook-signature", "").encode().split()
    is_signed = any(hmac.compare_digest(expected, each) for each in signatures)
    return is_signed and abs(time.time() - int(timestamp)) <= TOLERANCE_SECONDS


def make_handler(key: bytes, status: int) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        timeout = 30

        def do_POST(self) -> None:
            length = self.headers.get("Content-Length", "0")
            if not length.isdecimal() or int(length) > MAX_BODY_BYTES:
                self.send_error(HTTPStatus.BAD_REQUEST, "Content-Length is invalid or too large")
                return
            body = self.rfile.read(int(length))
            if not verify(key, self.headers, body):
                print("The signature is invalid. Returning 401.", flush=True)
                self.send_error(HTTPStatus.UNAUTHORIZED)
                return
            # A real server stores the event here, unless it has already stored one with this `webhook-id`.
            headers = [f"{name}: {value}" for name, value in self.headers.items()]
            request = "\n".join([f"POST {self.path}", *headers, "", body.decode(errors="replace")])
            print(f"\n{request}\n\nThe signature is valid. Returning {status}.\n", end="", flush=True)
            self.send_response(status)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            """Omit the access log, because `do_POST` prints each request."""

    return Handler


def main() -> None:
    parser = argparse.ArgumentParser(description="Receive and verify webhooks, as your customer does.")
    parser.add_argument("--port", type=int, default=9000, help="the port to listen on; 0 picks a free one")
    parser.add_argument("--status", type=int, default=204, help="the response to a valid request, such as 500")
    arguments = parser.parse_args()
    try:
        key = base64.b64decode(os.environ.get("WEBHOOK_SECRET", "").removeprefix("whsec_"), validate=True)
    except ValueError:
        key = b""
    if not key:
        parser.error("Set WEBHOOK_SECRET to the endpoint's signing secret, which starts with whsec_.")
    port = arguments.port
    try:
        server = ThreadingHTTPServer(("127.0.0.1", port), make_handler(key, arguments.status))
    except OSError as error:
        sys.exit(f"Cannot use port {port}: {error.strerror}. Stop the program that has it, or pass another --port.")
    with server:
        print(f"Listening on http://127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    main()
