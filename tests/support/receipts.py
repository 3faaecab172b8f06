"""Factories for receipts, deliveries and attempts in the API's JSON format, for tests of how they are displayed."""

from datetime import UTC, datetime, timedelta
from typing import Any

RECEIVED = datetime(2026, 12, 1, 12, 0, 0, tzinfo=UTC)
RECEIPT = "rcp_0198c0de4b5e7a3c9f10d2b4a6c8e0f1"
ID = "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1"


def at(seconds: float) -> str:
    """Return the timestamp `seconds` after the event was received, in the API's format."""
    return (RECEIVED + timedelta(seconds=seconds)).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def timeline_entry(boundary: str, what: str, ms: float, consumer: str | None = None) -> dict[str, Any]:
    return {"boundary": boundary, "what": what, "at_ms": ms, "consumer": consumer, "delivery_id": consumer and ID}


def delivery(**overrides: Any) -> dict[str, Any]:
    """Return a delivery that is waiting for its first attempt."""
    status = overrides.get("status", "pending")
    unfinished_state = "retrying" if overrides.get("last_error") else "pending"
    return {
        "state": status if status in ("delivered", "dead") else unfinished_state,
        "canceled_by": None,
        "id": ID,
        "endpoint_id": "ep_1",
        "consumer": "ledger",
        "status": "pending",
        "attempts": 0,
        "generation": 0,
        "acked_at": None,
        "next_attempt_at": None,
        "waiting_for": None,
        "reason": None,
        "boundary": "B3",
        "last_error": None,
        "redriven_at": None,
        "discarded_at": None,
        "endpoint_state": "active",
        **overrides,
    }


def attempt(number: int, seconds: float, outcome: str = "retryable", **overrides: Any) -> dict[str, Any]:
    """Return an attempt that was sent `seconds` after the event was received."""
    return {
        "attempt": number,
        "generation": 0,
        "at": at(seconds),
        "outcome_class": outcome,
        "reason": None,
        "deferred_for_ms": None,
        "status_code": 503,
        "error_class": None,
        "snippet": None,
        "wait_ms": 0.5,
        "connect_ms": 1.5,
        "send_ms": 0.2,
        "first_byte_ms": 7.5,
        "total_ms": 9.4,
        "display_url": None,
        **overrides,
    }


def deferral(seconds: float, until: float, reason: str) -> dict[str, Any]:
    """Return the record of a deferral that lasted `seconds` and ended at `until`."""
    empty_fields = dict.fromkeys(("status_code", "wait_ms", "connect_ms", "send_ms", "first_byte_ms", "total_ms"))
    return attempt(1, until, "deferred", reason=reason, deferred_for_ms=int(seconds * 1000), **empty_fields)


def receipt(*deliveries: dict[str, Any], entries: tuple[dict[str, Any], ...] = (), **overrides: Any) -> dict[str, Any]:
    """Return a receipt that was routed after 7 ms, with these deliveries and later timeline entries."""
    initial = (
        timeline_entry("B1", "checked", 0.1),
        timeline_entry("B1", "receipt_assigned", 0.2),
        timeline_entry("B2", "committed", 7.0),
        timeline_entry("B2", "confirmed", 7.0),
        timeline_entry("B1", "accepted", 7.0),
        timeline_entry("B3", "routed", 7.0),
    )
    return {
        "receipt_id": RECEIPT,
        "type": "invoice.paid",
        "received_at": at(0),
        "state": "open",
        "outcome": None,
        "reason": None,
        "diagnosis": {"code": "queued", "text": "Why."},
        "discarded": 0,
        "delivery_count": len(deliveries),
        "deliveries": list(deliveries),
        "timeline": [*initial, *entries],
        **overrides,
    }
