"""Fetch copies of new events and post them to a local receiver, with the headers of a real delivery."""

from __future__ import annotations

import hashlib
import os
import time
from base64 import b64decode
from collections.abc import Callable, Iterator, Mapping, Sequence
from datetime import datetime
from typing import Any
from uuid import UUID

import httpx

from relay import __version__
from relay.cli.api.client import ApiClient, ApiError, NoResponse
from relay.domain import ids
from relay.domain.auth.secret import Secret
from relay.domain.delivery import backoff
from relay.domain.delivery.lifecycle import ClaimedDelivery
from relay.domain.delivery.trace_context import TRACE_ENTROPY_BYTES
from relay.domain.endpoints.config import DEFAULT_TRANSPORT, AckMode, Destination, SignatureProfile
from relay.domain.endpoints.signing import signed_endpoint_id
from relay.domain.events.envelope import JournalPosition
from relay.transports.http.request import prepare

PATH = "/v1/listen"
WAIT_SECONDS = 20
RECONNECT_SECONDS = 1.0
TIMEOUT_SECONDS = 30.0

_NO_ID = UUID(int=0)


def follow(relay: ApiClient, types: Sequence[str], after: int, note: Callable[[str], None]) -> Iterator[dict[str, Any]]:
    """Yield the events after a position, forever. Wait out Relay's outages, and report each one through `note`."""
    is_connected = True
    while True:
        try:
            page = relay.call("POST", PATH, body={"event_types": types, "after": after, "wait_seconds": WAIT_SECONDS})
        except (NoResponse, ApiError) as error:
            if isinstance(error, ApiError) and error.status < 500 and error.status != 429:
                raise
            if is_connected:
                note(f"{error} Reconnecting.")
            is_connected = False
            time.sleep(RECONNECT_SECONDS)
            continue
        is_connected, after = True, page["next_after"]
        yield from page["data"]


class Forwarder:
    """Signs events and posts them to one URL."""

    def __init__(self, http: httpx.Client, url: str, signature: SignatureProfile, secret: Secret) -> None:
        self._http = http
        destination = Destination(
            endpoint_id=_NO_ID,
            tenant="",
            revision=0,
            name="listen",
            url=url,
            transport=DEFAULT_TRANSPORT,
            signature=signature,
            ack=AckMode.RESPONSE,
            secret=secret,
            previous_secret=None,
            headers=(),
            retry=backoff.DEFAULT,
            timeout_seconds=None,
        )
        self.signed_endpoint_id = signed_endpoint_id(signature, _NO_ID, None)
        self._destination = prepare(destination, user_agent=f"Relay/{__version__}", timeout_seconds=TIMEOUT_SECONDS)

    def post(self, event: Mapping[str, Any]) -> int:
        """Post an event once and return the response's status. Raise `httpx.HTTPError` if there is no response."""
        request = self._destination.request(
            _as_delivery(event), timestamp=int(time.time()), entropy=os.urandom(TRACE_ENTROPY_BYTES)
        )
        with self._http.stream(
            "POST", request.url, headers=request.headers, content=request.body, timeout=request.timeout_seconds
        ) as response:
            return response.status_code


def _as_delivery(event: Mapping[str, Any]) -> ClaimedDelivery:
    receipt_id, payload = ids.parse(ids.RECEIPT, event["receipt_id"]), b64decode(event["payload_base64"])
    received_at = datetime.fromisoformat(event["received_at"])
    return ClaimedDelivery(
        id=ids.delivery_id(receipt_id, os.urandom(ids.SIBLING_BYTES)),
        lease_token=_NO_ID,
        receipt_id=receipt_id,
        endpoint_id=_NO_ID,
        endpoint_revision=0,
        sign_with_previous=False,
        attempt=1,
        generation=0,
        generation_attempt=1,
        generation_age=0,
        claimed_at=received_at,
        event_id=event["event_id"],
        type=event["type"],
        received_at=received_at,
        position=JournalPosition.parse(event["position"]),
        content_type=event["content_type"],
        payload=payload,
        payload_sha256=hashlib.sha256(payload).digest(),
        forwarded=tuple((name, value) for name, value in event["headers"]),
        hops=event["hops"],
    )
