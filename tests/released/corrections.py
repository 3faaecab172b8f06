"""Released behavior that has been changed on purpose. Each change is in the changelog."""

import re


def corrected_chat_path(path):
    """Add the API version to a Discord path. Without one, Discord returns `Retry-After` in milliseconds."""
    return re.sub(r"(?<!/v10)/webhooks/", "/v10/webhooks/", path)


NEWEST_SCHEMA = "/v1/event-types GET response 200 application/json $.data[].newest"
"""Null for a type that is in the catalog but has no schema. Only a tenant that uses the catalog has such types."""

NEW_KEY = "/v1/keys POST request application/json $"
"""A consume key needs no name. Any other key without one still returns 422."""


def corrected_snapshot(snapshot):
    deliveries, openapi = snapshot["deliveries"], snapshot["openapi"]
    return snapshot | {
        "deliveries": deliveries | {"discord path": corrected_chat_path(deliveries["discord path"])},
        "openapi": openapi
        | {NEWEST_SCHEMA: openapi[NEWEST_SCHEMA] | {"nullable": True}}
        | {NEW_KEY: openapi[NEW_KEY] | {"required": ["scopes"]}},
    }
