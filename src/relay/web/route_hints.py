"""Name the right route when a caller guesses a path from the manual's words, such as `/v1/customers`."""

import re
from dataclasses import dataclass


@dataclass(frozen=True, slots=True)
class Hint:
    """A pattern for the guessed segment after `/v1/`, an explanation, and the routes to use instead."""

    guess: str
    explanation: str
    routes: tuple[str, ...]


_TENANT_ROUTES = ("POST /v1/tenants", "GET /v1/tenants/{id}", "PATCH /v1/tenants/{id}", "DELETE /v1/tenants/{id}")

HINTS = (
    Hint(
        "events(?!/batch$)",
        "Stored events are under /v1/receipts, by their `receipt_id`.",
        (
            "POST /v1/events",
            "GET /v1/receipts",
            "GET /v1/receipts/{id}",
            "GET /v1/receipts/{id}/payload",
            "DELETE /v1/receipts/{id}/payload",
            "POST /v1/receipts/{id}/redrive",
        ),
    ),
    Hint(
        "customers",
        "A customer is a tenant. For its endpoints and events, name it in the Relay-Tenant header.",
        (
            "GET /v1/tenants?kind=customer",
            "PUT /v1/tenants/{id}",
            *_TENANT_ROUTES,
            "POST /v1/tenants/{id}/portal-sessions",
            "DELETE /v1/tenants/{id}/portal-sessions",
        ),
    ),
    Hint(
        "organizations",
        "An organization is a tenant whose `kind` is `organization`.",
        ("GET /v1/tenants?kind=organization", *_TENANT_ROUTES),
    ),
    Hint(
        "dlq",
        "Failed deliveries are dead letters.",
        ("GET /v1/dead-letters", "POST /v1/dead-letters/redrive", "POST /v1/dead-letters/discard"),
    ),
)


def with_route_hint(detail: str, method: str, path: str) -> str:
    """Add the equivalent route to the detail of a 404 or 405. If there is none, add all of the resource's routes."""
    for hint in HINTS:
        if re.match(f"/v1/{hint.guess}(/|$)", path):
            equivalent = next((route for route in hint.routes if _is_equivalent(route, method, path)), None)
            suggestion = equivalent or f"one of {', '.join(hint.routes)}"
            return f"{detail} Use {suggestion}. {hint.explanation}"
    return detail


def _is_equivalent(route: str, method: str, path: str) -> bool:
    """Return whether a request differs from a route only in the resource's name."""
    route_method, template = route.split()
    if route_method != ("GET" if method == "HEAD" else method):
        return False
    # Compare the segments after `/v1/RESOURCE`.
    expected, given = template.split("/")[3:], path.rstrip("/").split("/")[3:]
    if len(expected) != len(given):
        return False
    return all(pattern in ("{id}", segment) for pattern, segment in zip(expected, given, strict=True))
