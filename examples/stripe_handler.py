"""Receive Stripe's webhooks on loopback, verify their signatures and print them.

The handler knows nothing about Relay. In your own, Stripe's library does the work of `verify`.

Usage: STRIPE_WEBHOOK_SECRET=<the signing secret> python3 stripe_handler.py --port 3000
"""

import argparse
import hmac
import os
import sys
import time
from http import HTTPStatus
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

TOLERANCE_SECONDS = 300
MAX_BODY_BYTES = 25 * 1024 * 1024


def verify(secret: str, header: str, body: bytes) -> bool:
    """Return whether a `Stripe-Signature` header is authentic and recent. It can have several signatures."""
    timestamp, *signatures = header.removeprefix("t=").split(",")
    digest = hmac.digest(secret.encode(), timestamp.encode() + b"." + body, "sha256").hex()
    is_signed = any(hmac.compare_digest(f"v1={digest}".encode(), each.encode()) for each in signatures)
    return is_signed and abs(time.time() - int(timestamp)) <= TOLERANCE_SECONDS


def make_handler(secret: str) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        timeout = 30

        def do_POST(self) -> None:
            length = self.headers.get("Content-Length", "0")
            if not length.isdecimal() or int(length) > MAX_BODY_BYTES:
                self.send_error(HTTPStatus.BAD_REQUEST, "Content-Length is invalid or too large")
                return
            body = self.rfile.read(int(length))
            if verify(secret, self.headers.get("Stripe-Signature", ""), body):
                # An event can arrive twice. In production, store its `id` in the same transaction as the work.
                print(f"Verified: POST {self.path}\n{self.headers}{body.decode(errors='replace')}", flush=True)
                self.send_response(HTTPStatus.NO_CONTENT)
            else:
                self.send_response(HTTPStatus.UNAUTHORIZED)
            self.end_headers()

    return Handler


def main() -> None:
    parser = argparse.ArgumentParser(description="Receive and verify Stripe's webhooks.")
    parser.add_argument("--port", type=int, default=3000, help="the port to listen on; 0 picks a free one")
    port = parser.parse_args().port
    secret = os.environ.get("STRIPE_WEBHOOK_SECRET")
    if not secret:
        parser.error("STRIPE_WEBHOOK_SECRET is not set. Set it to the webhook's signing secret.")
    try:
        server = ThreadingHTTPServer(("127.0.0.1", port), make_handler(secret))
    except OSError as error:
        sys.exit(f"Cannot use port {port}: {error.strerror}. Stop the program that has it, or pass another --port.")
    with server:
        print(f"Listening on http://127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    main()
