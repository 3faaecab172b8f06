"""The overview: how Relay is, at a glance.

Owns the page and its live part; what they show is worked out in `overview_view`. Invariant: it shows what the API
tells, of its tenant.
"""

from __future__ import annotations

from collections.abc import Iterator

from starlette.responses import Response
from starlette.routing import Route

from relay.console.calls import Api
from relay.console.feeds import Event
from relay.console.pages.overview.view import Overview, overview
from relay.console.rendering import render
from relay.console.requests import Visit, visited

PATH = "/console/"

LOOK_EVERY_SECONDS = 2.0


async def look(api: Api) -> Overview:
    """The signals as they are now. One look that shows nothing new is equal to the one before."""
    return overview(await api.get("/v1/signals"))


async def show_overview(visit: Visit) -> Response:
    """The page."""
    return visit.page("overview.html", title="Overview", now=await look(visit.api))


async def watch_overview(visit: Visit) -> Response:
    """The signals anew whenever what is shown of them has changed."""
    api = visit.api

    def write(seen: Overview) -> Iterator[Event]:
        yield Event("now", render("parts/signals.html", {"now": seen}))

    return visit.stream("overview", lambda: look(api), every=LOOK_EVERY_SECONDS, write=write)


routes = [
    Route(PATH, visited(show_overview), methods=["GET"]),
    Route(f"{PATH}overview/live", visited(watch_overview), methods=["GET"]),
]
