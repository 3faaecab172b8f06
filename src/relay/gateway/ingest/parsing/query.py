"""Check the query string of a request that publishes events."""

from collections.abc import Sequence
from urllib.parse import parse_qsl

from relay.web.auth.caller import Caller
from relay.web.queries import KEY_HEADER, TENANT_HEADER, check_query_names

_HEADERS = {
    **TENANT_HEADER,
    **KEY_HEADER,
    "channels": "the Relay-Channels header",
    "deliver_at": "the Relay-Deliver-At header",
    "event_type": "the Relay-Event-Type header",
    "ordering_key": "the Relay-Ordering-Key header",
    "schema": "the Relay-Schema header",
    "subject": "the Relay-Subject header",
    "type": "the Relay-Event-Type header",
}


def check_query(caller: Caller, query: bytes, allowed: Sequence[str] = ()) -> None:
    """Raise `ProblemError` (`bad_filter`) for an unknown parameter, if the caller can select a tenant.

    Ignoring such a caller's `?customer=` would send the event to the wrong tenant. Any other caller may be a third
    party that adds its own parameters.
    """
    if query and caller.can_select_tenant:
        given = (name for name, _ in parse_qsl(query.decode("latin-1"), keep_blank_values=True))
        check_query_names(given, allowed, _HEADERS)
