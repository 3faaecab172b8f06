"""Publish a paid invoice as billing-api, with a client certificate and an HMAC signature."""

import argparse
import os
import ssl
import sys

import httpx

from relay_client import Relay, RelayError


def publish(event_id: str, invoice: str) -> str:
    """Return the receipt's ID. A repeated call with the same arguments creates no second event."""
    tls = ssl.create_default_context(cafile=os.environ.get("SSL_CERT_FILE"))
    tls.load_cert_chain(os.environ["RELAY_CLIENT_CERT"], os.environ["RELAY_CLIENT_KEY"])
    secret = os.environ["RELAY_SOURCE_SECRET"]
    with httpx.Client(verify=tls, trust_env=False) as http:
        relay = Relay(os.environ["RELAY_URL"], source="billing-api", signing_secret=secret, http_client=http)
        payload = {"invoice": invoice, "amount": 48000, "currency": "EUR"}
        return relay.send("invoice.paid", payload, idempotency_key=event_id, schema="v3").receipt_id


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("event_id", help="the event's ID, such as evt_7Q2M9KXD")
    parser.add_argument("invoice", help="the invoice's ID, such as in_5521")
    arguments = parser.parse_args()
    try:
        receipt_id = publish(arguments.event_id, arguments.invoice)
    except RelayError as error:
        sys.exit(f"billing-api: {error}")
    print(f"billing-api: {arguments.event_id} was accepted as {receipt_id}")


if __name__ == "__main__":
    main()
