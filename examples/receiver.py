"""Receive webhooks on loopback, verify their signatures and print each delivery once.

Usage: WEBHOOK_SECRET=<the endpoint's secret> python3 receiver.py --port 9000
"""

import argparse
import hashlib
import hmac
import os
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

TOLERANCE_SECONDS = 300


def verify(secret: str, timestamp: str, signatures: str, body: bytes) -> bool:
    """Return whether the request is authentic and recent. It has two signatures during a secret rotation."""
    digest = hmac.new(secret.encode(), timestamp.encode() + b"." + body, hashlib.sha256).hexdigest()
    signed = any(hmac.compare_digest(f"v1={digest}".encode(), each.encode()) for each in signatures.split(","))
    return signed and abs(time.time() - int(timestamp)) <= TOLERANCE_SECONDS


def make_handler(secret: str) -> type[BaseHTTPRequestHandler]:
    # In production, store each delivery ID in your database, in the same transaction as the work.
    seen: set[str] = set()
    lock = threading.Lock()

    class Handler(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            headers = self.headers
            body = self.rfile.read(int(headers.get("Content-Length", "0")))
            if verify(secret, headers.get("Relay-Timestamp", ""), headers.get("Relay-Signature", ""), body):
                with lock:
                    if headers["Relay-Delivery-Id"] not in seen:
                        print(headers["Relay-Event-Type"], body.decode(errors="replace"), flush=True)
                        seen.add(headers["Relay-Delivery-Id"])
                self.send_response(204)
            else:
                self.send_response(401)
            self.end_headers()

    return Handler


def main() -> None:
    parser = argparse.ArgumentParser(description="Receive and verify webhooks from Relay.")
    parser.add_argument("--port", type=int, default=9000, help="the port to listen on; 0 picks a free one")
    port = parser.parse_args().port
    secret = os.environ.get("WEBHOOK_SECRET")
    if not secret:
        parser.error("WEBHOOK_SECRET is not set. Set it to the endpoint's signing secret.")
    with ThreadingHTTPServer(("127.0.0.1", port), make_handler(secret)) as server:
        print(f"Listening on http://127.0.0.1:{server.server_port}", flush=True)
        server.serve_forever()


if __name__ == "__main__":
    main()
