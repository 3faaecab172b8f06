"""Released behavior that has been changed on purpose. Each change is in the changelog."""

import re


def corrected_chat_path(path):
    """Add the API version to a Discord path. Without one, Discord returns `Retry-After` in milliseconds."""
    return re.sub(r"(?<!/v10)/webhooks/", "/v10/webhooks/", path)


NEWEST_SCHEMA = "/v1/event-types GET response 200 application/json $.data[].newest"
"""Null for a type that is in the catalog but has no schema. Only a tenant that uses the catalog has such types."""

NEW_ENDPOINT = "/v1/endpoints POST request application/json $"
NEW_ENDPOINT_ARGUMENTS = "relay endpoints add required arguments"
"""A pull endpoint has no URL, so the URL is no longer declared as required. Other transports still require it."""

NEW_KEY = "/v1/keys POST request application/json $"
"""A consume key needs no name. Any other key without one still returns 422."""


def corrected_snapshot(snapshot):
    deliveries, openapi = snapshot["deliveries"], snapshot["openapi"]
    new_endpoint = {name: value for name, value in openapi[NEW_ENDPOINT].items() if name != "required"}
    return snapshot | {
        "command_options": snapshot["command_options"] | {NEW_ENDPOINT_ARGUMENTS: 0},
        "deliveries": deliveries | {"discord path": corrected_chat_path(deliveries["discord path"])},
        "openapi": openapi
        | {
            NEWEST_SCHEMA: openapi[NEWEST_SCHEMA] | {"nullable": True},
            NEW_ENDPOINT: new_endpoint,
            NEW_KEY: openapi[NEW_KEY] | {"required": ["scopes"]},
        },
    }
