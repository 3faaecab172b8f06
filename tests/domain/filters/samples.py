"""A sample event for filters."""

import json
from datetime import UTC, datetime

from relay.domain.filters.event import FilterInput

ORDER = {
    "amount": 150,
    "paid": True,
    "note": None,
    "email": "ada@example.com",
    "tags": ["urgent", "eu", 1],
    "grid": [[1, 2], [3]],
    "customer": {"tier": "gold", "flags": [True]},
    "lines": [{"sku": "a", "quantity": 1}, {"sku": "b", "quantity": 5}],
}


def event(payload=ORDER, **fields):
    body = payload if isinstance(payload, bytes) else json.dumps(payload).encode()
    return FilterInput("evt-1", "order.paid", "shop", datetime(2026, 1, 1, 0, 0, 0, 500_000, UTC), body, **fields)
