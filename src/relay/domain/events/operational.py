"""Operational events, which Relay publishes about endpoints and their deliveries.

The database writes and routes them: see append_operational_events.sql.
"""

from enum import StrEnum

OPERATIONAL_SOURCE = "relay:operations"

RESERVED_PREFIX = "relay."
"""Senders cannot post types with this prefix to a customer's tenant, or to one that receives operational events."""

SVIX_PREFIX = "relay.svix."
"""The prefix of operational events in Svix's format. Only patterns with this prefix subscribe to them."""

NOTICE_TYPE = "relay.notice"
"""The type of a notice. Unlike an operational event, each is addressed to one endpoint. See relay.domain.notices."""


def is_notice(event_type: str, source: str) -> bool:
    """Return whether an event is a notice. In a standard tenant, a sender can also post the type."""
    return event_type == NOTICE_TYPE and source == OPERATIONAL_SOURCE


class OperationalType(StrEnum):
    """The type of an operational event."""

    ENDPOINT_CREATED = "relay.endpoint.created"
    ENDPOINT_UPDATED = "relay.endpoint.updated"
    ENDPOINT_DELETED = "relay.endpoint.deleted"
    ENDPOINT_FAILING = "relay.endpoint.failing"
    ENDPOINT_RECOVERED = "relay.endpoint.recovered"
    ENDPOINT_DISABLED = "relay.endpoint.disabled"
    DELIVERY_EXHAUSTED = "relay.delivery.exhausted"
