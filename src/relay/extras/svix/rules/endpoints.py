"""Svix's rules for endpoints, in terms of Relay's options."""

import hashlib
import math
from collections.abc import Mapping

import msgspec

from relay.domain.egress.masking import MASK
from relay.domain.endpoints.config import EndpointConfig, RetryOn, SignatureProfile, WhenDisabled
from relay.domain.events.exact_json import decode_exact
from relay.domain.events.operational import SVIX_PREFIX
from relay.domain.events.routing import ALL

UNTHROTTLED = 100_000
"""The rate and burst that stand for no rate limit. They are the highest that an endpoint can have."""

MAX_THROTTLE_RATE = 65_535
TIMEOUT_SECONDS = 30.0

BEHAVIOR: Mapping[str, object] = {
    "signature": SignatureProfile.SVIX,
    "retry_on": RetryOn.ALL,
    "when_disabled": WhenDisabled.SKIP,
}
"""The options of every endpoint that is created through the Svix-compatible API."""

LIMITS: Mapping[str, object] = {
    "retry": {"preset": "svix"},
    "disable_after_seconds": 5 * 86_400.0,
    "adaptive_concurrency": True,
}
"""More options of such an endpoint. If a portal session creates it, the organization's defaults apply instead."""

# The events about an organization's own endpoints and deliveries. Svix calls an endpoint that subscribes to them an
# "operational webhook endpoint". Relay stores its event types with `SVIX_PREFIX` in front.
OPERATIONAL_TYPES = (
    "endpoint.created",
    "endpoint.deleted",
    "endpoint.disabled",
    "endpoint.updated",
    "message.attempt.exhausted",
    "message.attempt.failing",
    "message.attempt.recovered",
)

SENSITIVE_HEADERS = frozenset(
    {"authorization", "proxy-authenticate", "proxy-authorization", "www-authenticate", "x-api-key", "x-auth-token"}
)


def throttle_rate(config: EndpointConfig) -> int | None:
    """Return the endpoint's rate limit as a whole number, or None if it is too high for Svix's field."""
    return None if config.rate_per_second > MAX_THROTTLE_RATE else math.ceil(config.rate_per_second)


def is_operational(config: EndpointConfig) -> bool:
    """Return whether an organization's endpoint is one of its operational webhook endpoints."""
    return config.event_types[0].startswith(SVIX_PREFIX)


def subscribed_types(config: EndpointConfig) -> list[str] | None:
    """Return the names of the endpoint's event types, or None if it receives all of them."""
    names = [pattern.removeprefix(SVIX_PREFIX) for pattern in config.event_types]
    return None if ALL in names else names


def schema_examples(schemas: bytes | None) -> list[bytes]:
    """Return the examples of the first schema that has any. `schemas` is a JSON object with one schema per version."""
    for _, schema in sorted(decode_exact(schemas or "{}").items()):
        if isinstance(schema, dict) and (examples := schema.get("examples")):
            return [msgspec.json.encode(example) for example in examples]
    return []


def split_headers(headers: Mapping[str, str]) -> tuple[dict[str, str], list[str]]:
    """Return the headers whose values can be shown, and the names of the others."""
    visible, hidden = {}, []
    for name, value in headers.items():
        if value == MASK or name.lower() in SENSITIVE_HEADERS:
            hidden.append(name)
        else:
            visible[name] = value
    return visible, hidden


def patch_headers(headers: Mapping[str, str], changes: Mapping[str, str | None]) -> dict[str, str]:
    """Set the changed headers, and remove those whose new value is None. Names are case-insensitive.

    A `Connection` header is never added. It is not needed, because Relay reconnects if a receiver closes a connection.
    """
    unchanged = set(map(str.lower, headers)).difference(map(str.lower, changes))
    kept = {name: value for name, value in headers.items() if name.lower() in unchanged}
    # HTTP ignores the whitespace around a value.
    added = {name.lower(): (name, value.strip(" \t")) for name, value in changes.items() if value is not None}
    added.pop("connection", None)
    return kept | dict(added.values())


def digest(text: str) -> str:
    """Hash a value, such as a secret, that the import from Svix compares but must not store."""
    return hashlib.sha256(text.encode()).hexdigest()[:32]
