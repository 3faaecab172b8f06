"""Find an API resource by its ID or name.

An ID takes precedence over a name. A name that several resources share is an error.
"""

from __future__ import annotations

import re
from typing import Any

from relay.api_client import ApiClient
from relay.cli.api.customers import narrow_to
from relay.cli.output.uids import customer_reference
from relay.command_errors import CommandFailed

ENDPOINTS = "/v1/endpoints"

DELIVERY_ID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
_ENDPOINT_ID = re.compile(r"ep_[0-9a-f]{32}")
_SOURCE_OR_KEY_ID = re.compile(r"(src|key)_[0-9a-f]{32}")
_MAX_LISTED = 10


def endpoint_path(relay: ApiClient, endpoint: str) -> str:
    """Return the API path for an endpoint ID or name. Raise `CommandFailed` if the name is unknown."""
    return f"{ENDPOINTS}/{endpoint if _ENDPOINT_ID.fullmatch(endpoint) else find_id(relay, 'endpoint', endpoint)}"


def locate_endpoint(relay: ApiClient, endpoint: str) -> str:
    """Return an endpoint's API path. If the command spans tenants, it continues in the endpoint's tenant."""
    if not relay.spans_tenants:
        return endpoint_path(relay, endpoint)
    return f"{ENDPOINTS}/{only_endpoint(relay, endpoint)['id']}"


def only_endpoint(relay: ApiClient, endpoint: str) -> dict[str, Any]:
    """Return the one endpoint with this ID or name, and continue in its tenant."""
    found = _endpoint_with_id(relay, endpoint) or find_resource(relay, "endpoint", endpoint)
    narrow_to(relay, found)
    if found["id"] == endpoint:  # The API finds a customer's endpoint by ID even if the command spans no tenants.
        relay.act_in(found["tenant"])
    return found


def endpoint_name(relay: ApiClient, endpoint: str | None) -> str | None:
    """Return the name by which the API filters. For an ID, the command continues in the endpoint's tenant."""
    found = None if endpoint is None else _endpoint_with_id(relay, endpoint)
    if found is None:
        return endpoint
    relay.act_in(found["tenant"])
    return str(found["name"])


def _endpoint_with_id(relay: ApiClient, text: str) -> dict[str, Any] | None:
    if not _ENDPOINT_ID.fullmatch(text):
        return None
    if found := relay.find(f"{ENDPOINTS}/{text}"):
        return found
    # The API does not look in the customers if the request names their organization.
    listed = relay.pages(ENDPOINTS, relay.scope) if relay.spans_tenants else ()
    return next((each for each in listed if each["id"] == text), None)


def find_id(relay: ApiClient, kind: str, id_or_name: str) -> str:
    """Return the ID of the resource with this ID or name. Raise `CommandFailed` if a name is unknown or ambiguous."""
    if kind == "key" and _SOURCE_OR_KEY_ID.fullmatch(id_or_name):
        return id_or_name  # The list omits the customers' keys.
    found: str = find_resource(relay, kind, id_or_name)["id"]
    return found


def find_resource(relay: ApiClient, kind: str, id_or_name: str) -> dict[str, Any]:
    """Return the resource with this ID or name. Raise `CommandFailed` unless exactly one resource matches."""
    matches = []
    for each in relay.pages(f"/v1/{kind}s", relay.scope):
        if each["id"] == id_or_name:
            return each
        if each["name"] == id_or_name:
            matches.append(each)
    if len(matches) > 1:
        listed = []
        for match in matches[:_MAX_LISTED]:
            owner = f" in {customer_reference(match['tenant'])}" if relay.spans_tenants else ""
            listed.append(match["id"] + owner)
        match_ids = ", ".join(listed) + (", ..." if len(matches) > _MAX_LISTED else "")
        advice = "Add --customer, or use" if relay.spans_tenants else "Use"
        raise CommandFailed(f"{len(matches)} {kind}s are named {id_or_name!r}. {advice} one of their IDs: {match_ids}")
    if not matches and kind in ("source", "key") and _SOURCE_OR_KEY_ID.fullmatch(id_or_name):
        return dict(relay.call("GET", f"/v1/{kind}s/{id_or_name}"))  # The list omits the customers' sources and keys.
    if not matches:
        scope = " --tenant '*'" if relay.spans_tenants else ""
        message = f"No {kind} is named {id_or_name!r}. Run `relay {kind}s list{scope}` to see them."
        if kind == "endpoint" and not relay.spans_tenants and "relay-tenant" not in relay.http.headers:
            message += " For a customer's endpoint, add --customer."
        raise CommandFailed(message)
    return matches[0]
