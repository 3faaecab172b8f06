"""The overview page and its live updates."""

from __future__ import annotations

from collections.abc import Iterator

from starlette.responses import Response
from starlette.routing import Route

from relay.console.feeds import Event
from relay.console.pages.overview.view import Overview, overview
from relay.console.rendering import render
from relay.console.requests import Visit, visited
from relay.services.context import Client
from relay.services.signals.service import read_signals

PATH = "/console/"

LOOK_EVERY_SECONDS = 2.0


async def look(client: Client) -> Overview:
    return overview(await read_signals(client))


async def show_overview(visit: Visit) -> Response:
    return visit.page("overview/page.html", title="Overview", now=await look(visit.client))


async def watch_overview(visit: Visit) -> Response:
    def write(seen: Overview) -> Iterator[Event]:
        yield Event("now", render("overview/signals.html", {"now": seen}))

    return visit.stream("overview", lambda: look(visit.client), every=LOOK_EVERY_SECONDS, write=write)


routes = [
    Route(PATH, visited(show_overview), methods=["GET"]),
    Route(f"{PATH}overview/live", visited(watch_overview), methods=["GET"]),
]
