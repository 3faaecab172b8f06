"""How the endpoint of the description's examples does, in a list and in detail.

Owns these two values, of which `examples` makes answers. Invariant: they go with the story that those tell.
"""

from __future__ import annotations

from relay.api.fields import A_DELIVERY, A_RECEIPT, AN_ENDPOINT, LATER

HEALTH_LISTED = {
    "id": AN_ENDPOINT,
    "name": "ledger",
    "state": "active",
    "breaker": "closed",
    "pending": 2,
    "in_flight": 1,
    "dead": 0,
    "attempts": 20,
    "succeeded": 19,
    "p50_ms": 31.0,
    "p95_ms": 88.2,
    "last_attempt_at": LATER,
}

HEALTH = {
    "id": AN_ENDPOINT,
    "name": "ledger",
    "at": LATER,
    "state": "active",
    "state_reason": None,
    "closed_by": None,
    "opens_at": None,
    "pending": 2,
    "in_flight": 1,
    "dead": 0,
    "breaker": {
        "state": "closed",
        "failures": 1,
        "trips": 0,
        "opened_at": None,
        "cooldown_until": None,
        "probe_until": None,
    },
    "bucket": {"tokens": 17.5, "burst": 20, "rate_per_second": 10.0, "held_until": None},
    "rates": {
        "since": "2026-11-30T08:05:00.164Z",
        "until": LATER,
        "attempts": 3,
        "succeeded": 2,
        "success_rate": 0.6666666666666666,
        "p50_ms": 31.0,
        "p95_ms": 88.2,
        "slots": [{"at": "2026-11-30T09:03:00.164Z", "success": 2, "retryable": 1, "permanent": 0, "deferred": 0}],
    },
    "failures": [
        {
            "outcome_class": "retryable",
            "reason": "server_error",
            "status_code": 503,
            "error_class": None,
            "count": 1,
            "last_at": "2026-11-30T09:04:59.120Z",
            "receipt_id": A_RECEIPT,
            "delivery_id": A_DELIVERY,
        }
    ],
}
