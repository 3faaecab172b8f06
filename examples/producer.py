"""Publish one JSON event to Relay and print its receipt ID.

Usage: python3 producer.py order.paid '{"order": 1042}' --key order-1042-paid

RELAY_URL is the gateway's address. Set RELAY_API_KEY if the gateway requires a key.
If the request fails, run it again with the same --key: Relay never creates a second event for one key.
"""

import argparse
import json
import os
import sys
from urllib.error import HTTPError
from urllib.request import Request, urlopen


def publish(event_type: str, payload: bytes, idempotency_key: str) -> str:
    """Post an event and return its receipt ID. Raises `HTTPError` if Relay rejects it."""
    url = os.environ.get("RELAY_URL", "http://127.0.0.1:8080").rstrip("/") + "/v1/events"
    headers = {"Content-Type": "application/json", "Relay-Event-Type": event_type, "Idempotency-Key": idempotency_key}
    if api_key := os.environ.get("RELAY_API_KEY"):
        headers["Authorization"] = f"Bearer {api_key}"
    with urlopen(Request(url, payload, headers), timeout=30) as response:  # noqa: S310 - the user configures the URL
        return str(json.load(response)["receipt_id"])


def main() -> None:
    parser = argparse.ArgumentParser(description="Publish one JSON event to Relay.")
    parser.add_argument("type", help="the event type, such as order.paid")
    parser.add_argument("payload", help="the JSON payload")
    parser.add_argument("--key", required=True, help="an idempotency key that identifies this event")
    arguments = parser.parse_args()
    try:
        print(publish(arguments.type, arguments.payload.encode(), arguments.key))
    except HTTPError as error:
        sys.exit(f"Relay returned {error.code}: {error.read().decode()}")
    except OSError as error:
        sys.exit(f"The request failed: {error}. Check RELAY_URL, and retry with the same --key.")


if __name__ == "__main__":
    main()
