"""A service that verifies each event's signature, does its work, and then acknowledges the event with its own key.

If the work or the ack fails, Relay sends the event again after the ack's deadline. This server handles one request at a
time. A service with slow work should acknowledge from a background job, or pull its events instead.
"""

import argparse
import os
import sys
from http.server import BaseHTTPRequestHandler, HTTPServer

from relay_client import InvalidSignature, Relay, verify

SECRET = os.environ["WEBHOOK_SECRET"]
MAX_BODY_BYTES = 1024 * 1024

relay = Relay(os.environ["RELAY_URL"], os.environ["RELAY_API_KEY"])
done: set[str] = set()  # In production, store each ID in your database, in the same transaction as the work.


def make_handler(name: str, *, show_headers: bool) -> type[BaseHTTPRequestHandler]:
    class Handler(BaseHTTPRequestHandler):
        timeout = 30

        def do_POST(self) -> None:
            length = self.headers.get("Content-Length", "0")
            if not length.isdecimal() or int(length) > MAX_BODY_BYTES:
                self.respond(400)
                return
            body = self.rfile.read(int(length))
            try:
                verify(body, self.headers, SECRET, profile="standard")
            except InvalidSignature:
                self.respond(401)
                return
            self.respond(202)

            delivery_id = self.headers["webhook-id"]
            if delivery_id not in done:
                self.work(body)
                done.add(delivery_id)
            relay.receipts.ack(self.headers["Relay-Receipt-Id"], delivery_id=delivery_id)

        def work(self, body: bytes) -> None:
            if show_headers:
                say(str(self.headers).strip())
            say(f"{name}: verified {self.headers['Relay-Event-Type']} {body.decode()}")

        def respond(self, status: int) -> None:
            self.send_response_only(status)
            self.send_header("Content-Length", "0")
            self.end_headers()

    return Handler


def say(text: str) -> None:
    print(f"{text}\n", end="", flush=True)  # One write, because the services share a terminal.


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("name", help="the service's name, such as ledger-writer")
    parser.add_argument("--port", type=int, required=True, help="the port to listen on")
    parser.add_argument("--show-headers", action="store_true", help="also print each request's headers")
    arguments = parser.parse_args()
    handler = make_handler(arguments.name, show_headers=arguments.show_headers)
    try:
        server = HTTPServer(("127.0.0.1", arguments.port), handler)
    except OSError as error:
        sys.exit(f"{arguments.name} cannot use port {arguments.port}: {error.strerror}. Stop the program that has it.")
    with server:
        say(f"{arguments.name}: listening on port {arguments.port}")
        server.serve_forever()


if __name__ == "__main__":
    main()
