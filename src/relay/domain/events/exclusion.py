"""Say why an endpoint does not get an event. Previews and an event's page give the same reasons."""

from dataclasses import replace
from typing import TYPE_CHECKING

from relay.domain.events.routing import Rule, subscribes
from relay.domain.open_enum import OpenEnum

if TYPE_CHECKING:
    from relay.domain.filters.event import FilterInput


class ExclusionReason(OpenEnum):
    """Why an endpoint has no delivery of an event. A response may contain a value from a later release."""

    # Facts about the time when the event arrived.
    TEST_EVENT = "test_event"
    NOTICE = "notice"
    CREATED_AFTER_EVENT = "created_after_event"
    DISABLED = "disabled"

    # The endpoint's conditions, in the order in which they are checked.
    EVENT_TYPES = "event_types"
    SOURCE = "source"
    CHANNELS = "channels"
    FILTER = "filter"

    # The endpoint's present settings match the event.
    MATCHES_NOW = "matches_now"
    UNKNOWN = "unknown"


def exclusion_before_filter(rule: Rule, event: FilterInput) -> ExclusionReason | None:
    """Return the first condition that excludes the event, among those that need no payload.

    If there is none and `rule.accepts` rejects the event, the cause is the filter.
    """
    if not subscribes(rule.patterns, event.type, event.source):
        return ExclusionReason.EVENT_TYPES
    if not rule.admits(event.source):
        return ExclusionReason.SOURCE
    if not rule.admits_sender(event):  # Only a leading wildcard matches the vendor's type.
        return ExclusionReason.EVENT_TYPES
    if not replace(rule, filter=None).accepts(event):
        return ExclusionReason.CHANNELS
    return None
