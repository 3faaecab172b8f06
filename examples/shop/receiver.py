"""A receiver that applies each of the shop's events exactly once. Relay delivers each order's events in order."""

import argparse
import json
import os
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import psycopg

from relay_client import InvalidSignature, inbox, verify

DATABASE_URL = os.environ["RECEIVER_DATABASE_URL"]
SECRET = os.environ["WEBHOOK_SECRET"]
MAX_BODY_BYTES = 1024 * 1024


def apply(delivery_id: str, event_type: str, order: int) -> None:
    with psycopg.connect(DATABASE_URL) as db:  # The claim and the effect commit together, or not at all.
        if inbox.claim(db, delivery_id):
            db.execute("insert into order_history (order_id, type) values (%s, %s)", (order, event_type))


class Handler(BaseHTTPRequestHandler):
    """The webhook route."""

    timeout = 30

    def do_POST(self) -> None:
        self.send_response(self.receive())
        self.send_header("Content-Length", "0")
        self.end_headers()

    def receive(self) -> int:
        length = int(self.headers.get("Content-Length", "0"))
        if not 0 <= length <= MAX_BODY_BYTES:
            return 413
        body = self.rfile.read(length)
        if len(body) < length:
            return 408
        try:
            verify(body, self.headers, SECRET)
        except InvalidSignature:
            return 401
        try:
            event = json.loads(body)
            delivery_id = self.headers["webhook-id"] or self.headers["Relay-Delivery-Id"]
            apply(delivery_id, event["type"], event["data"]["order"])
        except psycopg.OperationalError as error:
            self.log_error("The database is unavailable: %s", error)
            return 503  # Relay retries.
        return 200


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=9000)
    port = parser.parse_args().port
    with psycopg.connect(DATABASE_URL) as db:
        db.execute("create table if not exists order_history (id bigserial primary key, order_id bigint, type text)")
        inbox.create_table(db)
    ThreadingHTTPServer(("127.0.0.1", port), Handler).serve_forever()


if __name__ == "__main__":
    main()
