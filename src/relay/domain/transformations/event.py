"""Build `webhook.event`, the object that tells a transformation script how an event arrived."""

from datetime import UTC
from urllib.parse import parse_qs

from relay.domain.delivery.headers import QUERY_HEADER, cloudevent_headers, vendor_headers
from relay.domain.transformations.script import ScriptInput


def describe_event(given: ScriptInput) -> dict[str, object]:
    """Return the event's ID, its arrival time, its forwarded vendor or CloudEvents headers, and its query."""
    headers = vendor_headers(given.forwarded) | cloudevent_headers(given.forwarded)
    query = dict(given.forwarded).get(QUERY_HEADER)  # The request's query is stored among the headers.
    parameters = parse_qs(query, keep_blank_values=True) if query else {}
    return {
        "id": given.event_id,
        "time": given.now.astimezone(UTC).isoformat(timespec="milliseconds").replace("+00:00", "Z"),
        "headers": headers,
        "query": {name: values[0] if len(values) == 1 else values for name, values in parameters.items()},
    }
