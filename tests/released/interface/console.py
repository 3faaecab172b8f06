"""The console's URL paths with their methods, and the query parameters that a bookmark can contain.

The console publishes no list of its routes, so this module probes a fixed list. Add new pages to it before you record a
release.
"""

from collections.abc import Iterator

from tests.released.interface.facts import Fact
from tests.released.interface.instance import Relay

# Paths below /console. The first part of each entry is the prefix of the others.
_PATHS = [
    ("", "/", "/overview/live", "/sign-in", "/sign-out", "/events", "/tail", "/tail/live", "/static/{digest}/{name}"),
    ("/dead-letters", "/redrive", "/discard"),
    ("/receipts/{id}", "/live", "/payload", "/redrive", "/discard", "/resend", "/ack", "/erase"),
    ("/receipts/{id}", "/cancel", "/send-now", "/cancel-event", "/uncancel-event"),
    ("/receipts/{id}/panel", "/live"),
    ("/start", "/live"),
    ("/endpoints", "/new"),
    ("/endpoints/{id}", "/edit", "/pause", "/resume", "/rotate", "/test", "/remove", "/disable", "/filter", "/replays"),
    ("/endpoints/{id}", "/try-now", "/transformation", "/preview", "/dismiss"),
    ("", "/search", "/export", "/oidc/login", "/oidc/callback"),
    ("/dead-letters/jobs/{id}", "/cancel"),
    ("/recoveries", "/{id}", "/{id}/cancel"),
    ("/replays/{id}", "/cancel"),
    ("/erasures", "/{id}", "/{id}/finish"),
    ("/customers", "/failing", "/endpoints", "/dead-letters", "/{id}/portal"),
    ("/settings/event-types", "/{type}/remove"),
    ("/settings", "/audit", "/schemas", "/schemas/{type}/{version}"),
    ("/settings/schemas", "/preview", "/{type}/{version}/remove"),
    ("/settings/notices", "/test", "/remove", "/delay"),
    ("/settings/keys", "/{id}/revoke"),
    ("/settings/sources", "/{id}/change", "/{id}/rotate", "/{id}/remove"),
    ("/settings/sources", "/new", "/new/{provider}", "/{id}", "/{id}/secret", "/{id}/options"),
    ("/settings/sources", "/new/application", "/{id}/rejections/retry", "/{id}/rejections/discard"),
    ("/settings/sources/{id}", "/setup", "/setup/handler", "/setup/live", "/test", "/pause", "/resume"),
    ("/settings/tenants", "/look", "/{id}/settings", "/{id}/branding", "/{id}/change", "/{id}/remove"),
]

_PERIOD = "since=2026-01-01T00:00:00Z&until=2026-01-02T00:00:00Z"
_BOOKMARKS = [
    "",
    "/",
    "/?range=30d",
    "/customers?range=30d",
    f"/events?state=open&type=order.*&event_id=1&consumer=demo&{_PERIOD}",
    "/events?q=demo.hello",
    "/events?delivery_state=retrying",
    "/events?source=demo&state=not_sent",
    f"/dead-letters?consumer=demo&reason=exhausted&type=order.*&{_PERIOD}",
    "/endpoints?state=paused",
    "/endpoints/{id}/edit?limits=suggested",
    "/endpoints/{id}/replays?mode=missing&since=2026-01-01T00:00:00Z",
    "/search?q=demo",
    "/events?tenant=acct_default",
    "/tail?type=order.*",
    "/settings/event-types?search=order",
    "/settings/keys?scope=own",
    "/settings/sources?scope=own",
    "/settings/audit?scope=own",
    f"/settings/audit?actor=anonymous&action=key.create&subject=demo&{_PERIOD}",
]


def collect(relay: Relay) -> Iterator[Fact]:
    for prefix, *suffixes in _PATHS:
        for suffix in ("", *suffixes):
            path = f"/console{prefix}{suffix}"
            # No page accepts PUT, so the response lists the path's methods. The list is empty for an unknown path.
            allowed = relay.http.put(path.replace("{", "").replace("}", "")).headers.get("allow", "")
            for method in allowed.replace(",", " ").split():
                yield f"{path} {method}", True
    endpoint_id = relay.add_endpoint("bookmarked", "/bookmarked")["id"]
    for bookmark in _BOOKMARKS:
        yield f"/console{bookmark} status", relay.http.get(f"/console{bookmark.format(id=endpoint_id)}").status_code
    relay.call("DELETE", f"/v1/endpoints/{endpoint_id}")
