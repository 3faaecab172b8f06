"""Check an endpoint's subscription to operational events and notices.

Operational events are those that Relay itself publishes, such as `relay.endpoint.failing`. An endpoint gets notices by
subscribing to `relay.notice`.
"""

from collections.abc import Mapping, Sequence
from enum import StrEnum
from typing import Any

from relay.domain.endpoints.routing_warnings import EndpointRouting
from relay.domain.events.operational import NOTICE_TYPE, RESERVED_PREFIX, SVIX_PREFIX, OperationalType
from relay.domain.events.routing import ALL, matching_patterns

_MATCHING_PATTERNS = {pattern for event_type in OperationalType for pattern in matching_patterns(event_type)}
_OPERATIONAL_PATTERNS = frozenset(pattern for pattern in _MATCHING_PATTERNS if pattern.startswith(RESERVED_PREFIX))

_RECEIVER_DEFAULTS = frozenset({
    "ack", "delay_seconds", "disable_after_seconds", "latest_only", "max_age_seconds", "method", "on_dead_letter",
    "ordering", "success_statuses", "when_disabled",
})  # fmt: skip
"""The default options that an endpoint for notices does not inherit.

They describe a customer's receiver, or they could drop a notice or hold it behind another.
"""


class OperationalEvents(StrEnum):
    """Whether a tenant gets operational events. While they are off, it can post their types itself."""

    ON = "on"
    OFF = "off"
    CUSTOMER = "customer"  # The tenant is a customer, which never gets them.


def wants_only_notices(event_types: Sequence[str]) -> bool:
    return bool(event_types) and all(pattern == NOTICE_TYPE for pattern in event_types)


def for_own_endpoint(defaults: Mapping[str, Any], event_types: Sequence[str]) -> Mapping[str, Any]:
    """Return the defaults for an organization's own endpoint, without `_RECEIVER_DEFAULTS` if it gets only notices.

    A customer's endpoint gets all the defaults, whatever its types.
    """
    if not wants_only_notices(event_types):
        return defaults
    return {name: value for name, value in defaults.items() if name not in _RECEIVER_DEFAULTS}


def operational_patterns(event_types: Sequence[str]) -> list[str]:
    return [pattern for pattern in event_types if pattern in _OPERATIONAL_PATTERNS or pattern.startswith(SVIX_PREFIX)]


def subscription_warnings(endpoint: EndpointRouting, events: OperationalEvents) -> list[str]:
    """Warn about a subscription that does not do what it seems to."""
    warnings = []
    has_notices = NOTICE_TYPE in endpoint.event_types
    patterns = operational_patterns(endpoint.event_types)
    if patterns and events is not OperationalEvents.ON:
        cause = (
            f"A customer gets no operational events, so {patterns[0]} matches none."
            if events is OperationalEvents.CUSTOMER
            else f"This tenant has `operational_events` off, so {patterns[0]} matches only events that you send."
        )
        warnings.append(cause if has_notices else f"{cause} To hear about problems, subscribe to {NOTICE_TYPE}.")
    if has_notices and endpoint.source is not None:
        warnings.append(f"An endpoint with a `source` gets no notices. Subscribe another endpoint to {NOTICE_TYPE}.")
    elif has_notices and (endpoint.filter or endpoint.channels):
        warnings.append("Filters and channels do not apply to notices, so this endpoint gets all of them.")
    return warnings


def chat_warnings(event_types: Sequence[str], events: OperationalEvents) -> list[str]:
    """Warn about a chat without a script that would show every operational event."""
    if events is not OperationalEvents.ON or RESERVED_PREFIX + ALL not in event_types:
        return []
    return [f"This chat shows each operational event as JSON. For readable messages, use {NOTICE_TYPE} instead."]
