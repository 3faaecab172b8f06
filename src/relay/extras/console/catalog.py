"""The event types and sources that the console's pickers offer."""

from __future__ import annotations

import asyncio

from relay.extras.console.requests import PageVisit
from relay.extras.ui import markdown
from relay.services.event_types import EventTypeShown, list_event_types
from relay.services.fields import PageQuery
from relay.services.sources.models import SourceShown
from relay.services.sources.sources import list_sources
from relay.web.paging import MAX_LIMIT
from relay.web.public_url import base_url

MAX_PAGES = 5
"""A picker offers the first 500 entries. The user can type any other event type."""


async def current_types(visit: PageVisit) -> list[EventTypeShown]:
    """Return the catalog's event types, except archived ones."""
    choices: list[EventTypeShown] = []
    cursor = None
    for _ in range(MAX_PAGES):
        page = await list_event_types(visit.client, PageQuery(limit=MAX_LIMIT, cursor=cursor))
        choices += [each for each in page.data if not each.archived]
        if (cursor := page.next_cursor) is None:
            break
    else:
        visit.picker_notes["types"] = f"Only the catalog's first {MAX_PAGES * MAX_LIMIT} types are listed."
    return choices


async def event_type_choices(visit: PageVisit) -> list[tuple[str, str]]:
    """Return each type's name, and the start of its description as plain text."""
    types = await current_types(visit)
    return await asyncio.to_thread(lambda: [(each.type, markdown.summary(each.description)) for each in types])


async def event_type_names(visit: PageVisit) -> list[str]:
    return [each.type for each in await current_types(visit)]


async def all_sources(visit: PageVisit, *selected: str | None) -> list[SourceShown]:
    """Return the sources that a picker offers, by name. They include the `selected` ones."""
    found: list[SourceShown] = []
    cursor, base = None, base_url(visit.request.scope)
    for _ in range(MAX_PAGES):
        page = await list_sources(visit.client, PageQuery(limit=MAX_LIMIT, cursor=cursor), base)
        found += page.data
        if (cursor := page.next_cursor) is None:
            break
    else:
        visit.picker_notes["sources"] = (
            f"Only the newest {len(found)} sources are listed. For another, add the endpoint from that source's page."
        )
        older = set(selected) - {each.name for each in found}
        found += [source for name in older if (source := await find_source(visit, name))]
    return sorted(found, key=lambda each: each.name)


async def find_source(visit: PageVisit, name: str | None) -> SourceShown | None:
    """Return the source with this name, even if no picker offers it."""
    cursor, base = None, base_url(visit.request.scope)
    while name:
        page = await list_sources(visit.client, PageQuery(limit=MAX_LIMIT, cursor=cursor), base)
        found = next((each for each in page.data if each.name == name), None)
        if found or (cursor := page.next_cursor) is None:
            return found
    return None
