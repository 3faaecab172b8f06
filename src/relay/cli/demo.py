"""The demo of `relay up --demo`: send one event and show its progress.

The demo is an ordinary API client that uses `RELAY_API_KEY`. If it fails, the error is printed and Relay keeps running.
"""

import json
import os
import threading
import time
from collections.abc import Iterator
from dataclasses import replace
from typing import TYPE_CHECKING

import httpx

from relay.api_client import TIMEOUT, ApiClient, connect
from relay.app.up import LocalStack
from relay.cli.output.receipts import headline, is_settled, timeline_lines
from relay.cli.output.streams import Streams
from relay.cli.output.tables import show
from relay.command_errors import CommandFailed
from relay.domain.endpoints.signing import SECRET_ENTROPY_BYTES, new_secret
from relay.settings import Settings

if TYPE_CHECKING:
    from relay.api_responses import EndpointShown, EventAccepted, ReceiptDetail, SecretRotated

NAME = "demo"
EVENT_TYPE = "demo.hello"
PAYLOAD = {"type": EVENT_TYPE, "message": "Hello from Relay"}

TIMEOUT_SECONDS = 30.0
"""Maximum wait for the receipt to close. It normally takes a few milliseconds."""

POLL_INTERVAL_SECONDS = 0.02


class Demo:
    """The demo of `relay up --demo`. Set `stopped` from another thread to end the demo after its current request."""

    def __init__(self, stack: LocalStack, settings: Settings, streams: Streams, stopped: threading.Event) -> None:
        self._stack = stack
        self._settings = replace(settings, url=stack.gateway, tenant=None)
        self._streams = streams
        self._stopped = stopped

    def run(self) -> None:
        try:
            with connect(self._settings) as relay:
                self._subscribe(relay)
                accepted: EventAccepted = relay.call("POST", "/v1/events", body=PAYLOAD)
                receipt = self._follow(relay, accepted["receipt_id"])
        except CommandFailed as error:
            self._fail(str(error))
            return
        if not self._stopped.is_set():
            self._print_result(receipt)

    def _subscribe(self, relay: ApiClient) -> None:
        """Register the test receiver as an endpoint, and give it the secret that it needs to verify signatures.

        If the endpoint exists from an earlier run, rotate its secret, because the old one cannot be retrieved.
        """
        url = f"{self._stack.receiver}/verify/{NAME}"
        endpoints: Iterator[EndpointShown] = relay.pages("/v1/endpoints")
        existing = next((endpoint for endpoint in endpoints if endpoint["name"] == NAME), None)
        if existing is None:
            secret = new_secret(os.urandom(SECRET_ENTROPY_BYTES)).expose()
            self._share_secret(secret)  # Do this first, because the user may already be posting events.
            # It gets every event, so it needs the rate of the README's load test.
            body = {"url": url, "name": NAME, "secret": secret, "rate_per_second": 5_000, "burst": 5_000}
            relay.call("POST", "/v1/endpoints", body=body)
        else:
            path = f"/v1/endpoints/{existing['id']}"
            relay.call("PATCH", path, body={"url": url})
            relay.call("POST", f"{path}/resume")
            rotated: SecretRotated = relay.call("POST", f"{path}/rotate-secret")
            self._share_secret(rotated["secret"])

    def _share_secret(self, secret: str) -> None:
        try:
            with httpx.Client(timeout=TIMEOUT, trust_env=False) as http:
                http.post(f"{self._stack.receiver}/secret/{NAME}", content=secret.encode()).raise_for_status()
        except httpx.HTTPError as error:
            raise CommandFailed(f"Cannot give the test receiver its secret ({error}).") from error

    def _follow(self, relay: ApiClient, receipt_id: str) -> ReceiptDetail:
        """Print timeline entries as they appear, and return the final receipt."""
        if not self._streams.json:
            self._streams.line(f"Sent {json.dumps(PAYLOAD)}: {receipt_id}")
        deadline = time.monotonic() + TIMEOUT_SECONDS
        printed = 0
        while True:
            receipt: ReceiptDetail = relay.call("GET", f"/v1/receipts/{receipt_id}")
            new_entries = timeline_lines(receipt)[printed:]
            printed += len(new_entries)
            if not self._streams.json:
                show(self._streams, *new_entries)
            if is_settled(receipt) or time.monotonic() > deadline or self._stopped.wait(POLL_INTERVAL_SECONDS):
                return receipt

    def _fail(self, reason: str) -> None:
        if self._streams.json:
            self._streams.record({"demonstration": None, "fault": reason})
        else:
            self._streams.note(f"The demo failed: {reason}")

    def _print_result(self, receipt: ReceiptDetail) -> None:
        if self._streams.json:
            self._streams.record({"demonstration": receipt})
        else:
            show(self._streams, headline(receipt))
        if receipt["state"] != "closed":
            self._streams.note(
                f"The demo's receipt is still open. Follow it with: relay events show {receipt['receipt_id']} --watch"
            )


def report_missing_key(streams: Streams) -> None:
    reason = (
        "Skipped the demo because this Relay requires an API key. Create one with `relay keys create "
        "--local`, export RELAY_API_KEY=… and restart."
    )
    if streams.json:
        streams.record({"demonstration": None, "fault": reason})
    else:
        streams.note(reason)
