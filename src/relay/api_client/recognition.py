"""Tell Relay's responses from those of a proxy, a login page or another server.

No header identifies every release of Relay, so the body decides, as it does in the client libraries. A success is a
JSON object with one of `FIELDS`, or a download of a known type. A deletion has no body, so the caller then requests
`PROBE_PATH`, for which Relay returns an error.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import TYPE_CHECKING, Any, cast

import httpx

if TYPE_CHECKING:
    from relay.api_responses import Problem

FIELDS: Mapping[str, type] = {
    "id": str,
    "receipt_id": str,
    "data": list,
    "applied": int,
    "canceled": bool,
    "commit_latency": dict,
    "dry_run": bool,
    "event_types": dict,
    "external_id": str,
    "impact": dict,
    "matched": int,
    "sha256": str,
    "token": str,
    "versions": list,
    "webhooks": dict,
}
"""Every JSON response under `/v1` has at least one of these."""

PROBE_PATH = "/v1/no-such-route"

_DOWNLOAD_TYPES = ("application/schema+json", "application/x-ndjson", "text/csv")


def is_relays_success(response: httpx.Response) -> bool:
    """Return whether a 2xx response has a body that Relay sends. A download's body is left unread."""
    if response.request.method == "GET" and response.headers.get("content-type", "").startswith(_DOWNLOAD_TYPES):
        return True
    document = json_object(response) or {}
    # A DELETE returns a body only if it cancels a replay or a recovery, and that body has `dry_run`. Accepting an `id`
    # would match too many other servers.
    names = ["dry_run"] if response.request.method == "DELETE" else FIELDS
    return any(isinstance(document.get(name), FIELDS[name]) for name in names)


def parse_problem(response: httpx.Response) -> Problem | None:
    """Return Relay's JSON error body, which has a lowercase `code`, or None for any other body."""
    document = json_object(response) or {}
    code = document.get("code")
    return cast("Problem", document) if isinstance(code, str) and code.islower() else None


def is_authenticated_error(response: httpx.Response) -> bool:
    """Return whether this is an error that Relay returned after it had accepted the credential."""
    problem = parse_problem(response) if response.is_error else None
    if problem is None:
        return False
    # A release that names no version returns these two codes only for a valid credential.
    return "relay-version" in response.headers or problem["code"] in ("not_found", "scope_missing")


def json_object(response: httpx.Response) -> dict[str, Any] | None:
    response.read()
    try:
        document = response.json()
    except ValueError:
        return None
    return document if isinstance(document, dict) else None


def describe(response: httpx.Response) -> str:
    """Describe an unexpected response, such as "302 Found with a redirect to /login"."""
    status = f"{response.status_code} {response.reason_phrase}"
    if location := response.headers.get("location"):
        return f"{status} with a redirect to {location}"
    return f"{status} with {response.headers.get('content-type', 'no content type')}"
