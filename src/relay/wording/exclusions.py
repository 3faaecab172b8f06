"""Explain why endpoints do not get an event."""

from collections.abc import Collection
from typing import TYPE_CHECKING

from relay.domain.events.exclusion import ExclusionReason
from relay.domain.events.operational import OPERATIONAL_SOURCE, RESERVED_PREFIX, SVIX_PREFIX
from relay.domain.events.routing import subscribes
from relay.domain.plurals import count_of

if TYPE_CHECKING:
    from relay.api_responses import ExcludedEndpointShown


_MAX_NAMES = 5
_INDEPENDENT_OF_SETTINGS = (ExclusionReason.TEST_EVENT, ExclusionReason.NOTICE, ExclusionReason.CREATED_AFTER_EVENT)


def heading(total: int) -> str:
    return f"Not sent to {count_of(total, 'endpoint')}"


def describe_row(endpoint: ExcludedEndpointShown) -> str:
    return with_caveat(endpoint["text"], endpoint["reason"], is_changed=endpoint["changed_after_event"])


def with_caveat(text: str, reason: str, *, is_changed: bool) -> str:
    """Add a caveat to the reason why an endpoint did not get an event, if it may have been another at the time."""
    is_uncertain = is_changed and reason not in _INDEPENDENT_OF_SETTINGS
    return f"{text} The endpoint has changed since the event." if is_uncertain else text


def footnote(listed: int, total: int) -> str:
    """Return the note below the list. An empty list needs one only if the event has no deliveries."""
    if total == 0:
        return "The event's customer or tenant has no endpoints. Other tenants' endpoints never get its events."
    note = "The reasons reflect today's settings."
    if listed < total:
        return f"{note} Only {listed} of {total:,} endpoints are listed, with the closest matches first."
    return note


def describe_types(patterns: Collection[str], event_type: str, source: str) -> str:
    text = f"It gets only {_names(patterns)}, and the event is {event_type}."
    if source != OPERATIONAL_SOURCE and subscribes(patterns, event_type, source):
        return f"A vendor's event needs its source, or a pattern that does not start with '*', such as {event_type}."
    if source != OPERATIONAL_SOURCE:
        return text
    prefix = SVIX_PREFIX if event_type.startswith(SVIX_PREFIX) else RESERVED_PREFIX
    return f"{text} This operational event needs a pattern that starts with {prefix!r}."


def describe_channels(wanted: Collection[str], given: Collection[str]) -> str:
    actual = f"is in {_names(given)}" if given else "has none"
    return f"It gets only {_names(wanted)}, and the event {actual}."


def describe_missing_field(path: tuple[str, ...]) -> str:
    if "." in path[-1]:
        return f"The payload has no key named {path[-1]!r}. To filter on a nested field, nest objects instead."
    place = f"in {'.'.join(path[:-1])!r}" if path[:-1] else "at its top level"
    text = f"The payload lacks the filter's field {path[-1]!r} {place}."
    return text if path[:-1] else f"{text} A filter's first 'data' stands for the whole payload."


def _names(names: Collection[str]) -> str:
    listed = ", ".join(sorted(names)[:_MAX_NAMES]) or "none"
    return f"{listed} and {len(names) - _MAX_NAMES} more" if len(names) > _MAX_NAMES else listed
