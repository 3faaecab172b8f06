"""Receipts, deliveries and attempts as the API writes them, for tests of what is told and drawn of them.

Owns plain ones; a test says what is special about its own.
"""

from __future__ import annotations

from datetime import UTC, datetime, timedelta
from typing import Any

RECEIVED = datetime(2026, 12, 1, 12, 0, 0, tzinfo=UTC)
RECEIPT = "rcp_0198c0de4b5e7a3c9f10d2b4a6c8e0f1"
ID = "0198c0de-4b5e-7a3c-9f10-d2b4a6c8e0f1"


def at(seconds: float) -> str:
    """An instant so many seconds after the request, as the API writes it."""
    return (RECEIVED + timedelta(seconds=seconds)).isoformat(timespec="milliseconds").replace("+00:00", "Z")


def moment(boundary: str, what: str, ms: float, consumer: str | None = None) -> dict[str, Any]:
    """A line of the timeline."""
    return {"boundary": boundary, "what": what, "at_ms": ms, "consumer": consumer}


def delivery(**facts: Any) -> dict[str, Any]:
    """One that waits for its first attempt, but for these facts."""
    return {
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
        **facts,
    }


def attempt(number: int, seconds: float, outcome: str = "retryable", **facts: Any) -> dict[str, Any]:
    """An attempt that was handed to the network so many seconds after the request."""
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
        **facts,
    }


def wait(seconds: float, until: float, gate: str) -> dict[str, Any]:
    """A wait behind a gate that was told when it opened, at `until`."""
    nothing = dict.fromkeys(("status_code", "wait_ms", "connect_ms", "send_ms", "first_byte_ms", "total_ms"))
    return attempt(1, until, "deferred", reason=gate, deferred_for_ms=int(seconds * 1000), **nothing)


def receipt(*deliveries: dict[str, Any], moments: tuple[dict[str, Any], ...] = (), **facts: Any) -> dict[str, Any]:
    """A receipt with these deliveries, routed 7 ms after the request, and what happened since."""
    begin = (
        moment("B1", "checked", 0.1),
        moment("B1", "receipt_assigned", 0.2),
        moment("B2", "committed", 7.0),
        moment("B2", "confirmed", 7.0),
        moment("B1", "accepted", 7.0),
        moment("B3", "routed", 7.0),
    )
    return {
        "receipt_id": RECEIPT,
        "type": "invoice.paid",
        "received_at": at(0),
        "state": "open",
        "outcome": None,
        "reason": None,
        "discarded": 0,
        "delivery_count": len(deliveries),
        "deliveries": list(deliveries),
        "timeline": [*begin, *moments],
        **facts,
    }
