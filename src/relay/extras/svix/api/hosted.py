"""The operations that Svix's SDKs can call, but that only its hosted service has."""

from __future__ import annotations

import re

from relay.extras.svix.api.errors import error

_APP = "/app/[^/]+"

_FEATURES = {
    "attempt statistics": f"{_APP}/(endpoint/[^/]+/attempt-)?stats",
    "integrations": f"{_APP}/integration",
    "polling endpoints": f"{_APP}/(poller|events)",
    "destinations": f"{_APP}/destination",
    "endpoint auto-configuration": f"{_APP}/autoconfig|{_APP}/endpoint/[^/]+/auto-config",
    "bulk deletion of message content": f"{_APP}/msg/(bulk-expunge|expunge-all-contents)",
    "message prechecks": f"{_APP}/msg/precheck",
    "streams": "/stream|/auth/stream[^/]*",
    "connectors": "/connector",
    "environment export and import": "/environment",
    "OpenAPI import": "/event-type/import",
    "example generation": "/event-type/schema",
    "usage statistics": "/stats",
    "the management API": "/management",
    "ingest sources": "/ingest",
}
"""For each feature, a pattern for the start of its paths."""


def reject_hosted_only(path: str) -> None:
    """Raise `SvixError` (501) if the path belongs to a feature of the hosted service."""
    for feature, pattern in _FEATURES.items():
        if re.match(f"({pattern})(/|$)", path):
            raise error(501, f"This operation is not supported. Relay lacks a feature of hosted Svix: {feature}.")
