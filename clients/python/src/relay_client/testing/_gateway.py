"""A gateway in memory. It checks formats and idempotency keys, but knows no schemas or settings."""

import json
import threading
from collections.abc import Iterator
from dataclasses import asdict
from datetime import UTC, datetime
from typing import Any
from uuid import uuid4

import httpx

from relay_client._event_rules import check_event
from relay_client._json import dumps
from relay_client._models import Event
from relay_client.testing._events import RecordedEvent
from relay_client.testing._sign_up import Rejected, SignUps

_MAX_BATCH_EVENTS = 1000


class Gateway:
    def __init__(self) -> None:
        self._lock = threading.Lock()
        self.reset()

    def reset(self) -> None:
        self.events: list[RecordedEvent] = []
        self.requests: list[httpx.Request] = []
        self.responses: dict[tuple[str, str], tuple[int, object]] = {}
        self._sign_ups = SignUps()
        self._by_key: dict[tuple[str | None, str], tuple[RecordedEvent, dict[str, Any]]] = {}

    def handle(self, request: httpx.Request) -> httpx.Response:
        path = request.url.path
        route = request.method, path[max(path.find("/v1/"), 0) :]  # The client's URL may have a prefix.
        with self._lock:
            self.requests.append(request)
            try:
                status, body = (
                    self.responses.get(route) or self._sign_ups.handle(request) or self._ingest(route, request)
                )
            except Rejected as error:
                status, body = error.response
            return httpx.Response(status, content=dumps(body))

    def _ingest(self, route: tuple[str, str], request: httpx.Request) -> tuple[int, object]:
        if route == ("POST", "/v1/events") and "Relay-Event-Type" in request.headers:
            result = self._accept(_single_event(request))
        elif route == ("POST", "/v1/events/batch"):
            events = list(_batch_events(request))
            if len(events) > _MAX_BATCH_EVENTS:
                result = _error(413, "payload_too_large", "A batch can have at most 1,000 events.")
            else:
                result = self._accept_batch(events, request.url.params.get("atomic"))
        else:
            raise NotImplementedError(f"The fake has no response. Call `respond({route[0]!r}, {route[1]!r}, json)`.")
        return (result["error"]["status"], result["error"]) if "error" in result else (202, result)

    def _accept_batch(self, events: list[RecordedEvent], atomic: str | None) -> dict[str, Any]:
        needs_all_valid = atomic in (None, "true")
        aborted = _error(503, "overloaded", "Another event of the batch failed.")
        rejections = [_check(event) for event in events]
        results: list[dict[str, Any]] = []
        if needs_all_valid and any(rejections):
            results = [rejection or aborted for rejection in rejections]
        else:
            for event in events:
                has_ended = atomic in ("prefix", "true") and results and "error" in results[-1]
                results.append(aborted if has_ended else self._accept(event))
        failed = [index for index, result in enumerate(results) if "error" in result and result is not aborted]
        if failed and needs_all_valid:
            return {"error": {**results[failed[0]]["error"], "index": failed[0], "data": results}}
        return {"data": results}

    def _accept(self, event: RecordedEvent) -> dict[str, Any]:
        if rejection := _check(event):
            return rejection
        accepted = {
            "receipt_id": f"rcp_{uuid4().hex}",
            "event_id": event.idempotency_key,
            "journal_pos": f"p00:{len(self._by_key) + 1}",
            "received_at": datetime.now(UTC),
            "deliveries": [],
        }
        first, response = self._by_key.setdefault((event.tenant, event.idempotency_key), (event, accepted))
        if first is event:
            self.events.append(event)
        elif _conflicts(first, event):
            return _error(409, "idempotency_key_reused", "This idempotency key was used for a different event.")
        return response


def _check(event: RecordedEvent) -> dict[str, Any] | None:
    """Return the error for an invalid event, or None."""
    fields = {name: value for name, value in asdict(event).items() if name != "content_type"}
    try:
        check_event(Event(**fields), event.payload)
    except (TypeError, ValueError) as error:
        return _error(400, "malformed", str(error))
    return None


def _conflicts(first: RecordedEvent, repeat: RecordedEvent) -> bool:
    if first.channels and repeat.channels and set(first.channels) != set(repeat.channels):
        return True
    return (first.type, first.payload) != (repeat.type, repeat.payload)


def _error(status: int, code: str, detail: str) -> dict[str, Any]:
    return {"error": {"status": status, "code": code, "detail": detail}}


def _single_event(request: httpx.Request) -> RecordedEvent:
    headers, key = request.headers, request.headers["Idempotency-Key"]
    return RecordedEvent(
        headers["Relay-Event-Type"],
        request.content,
        idempotency_key=json.loads(key) if key.startswith('"') else key,
        tenant=headers.get("Relay-Tenant"),
        ordering_key=headers.get("Relay-Ordering-Key"),
        subject=headers.get("Relay-Subject"),
        schema=headers.get("Relay-Schema"),
        content_type=headers["Content-Type"],
        deliver_at=_time(headers.get("Relay-Deliver-At")),
        channels=tuple(headers.get_list("Relay-Channels", split_commas=True)),
    )


def _time(text: str | None) -> datetime | None:
    return None if text is None else datetime.fromisoformat(text)


def _batch_events(request: httpx.Request) -> Iterator[RecordedEvent]:
    """Read a batch as `send_batch` writes it, with `payload` last in each item, and keep each payload's bytes."""
    text, start, decoder = request.content.decode(), 1, json.JSONDecoder()
    while start < len(text):
        item, end = decoder.raw_decode(text, start)
        item["payload"] = text[start : end - 1].partition(',"payload":')[2].strip().encode()
        item["deliver_at"] = _time(item.get("deliver_at"))
        item.setdefault("tenant", request.headers.get("Relay-Tenant"))
        yield RecordedEvent(item.pop("type", None), idempotency_key=item.pop("event_id", str(uuid4())), **item)
        start = end + 1
