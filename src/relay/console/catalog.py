"""The event types and sources that the console's pickers offer."""

from __future__ import annotations

import asyncio

from relay.console.requests import PageVisit
from relay.services.credentials.models import SourceShown
from relay.services.credentials.sources import list_sources
from relay.services.event_types import list_event_types
from relay.services.fields import PageQuery
from relay.ui import markdown
from relay.web.paging import MAX_LIMIT
from relay.web.public_url import base_url

MAX_PAGES = 5
"""A picker offers the first 500 entries. The user can type any other event type."""


async def _current_types(visit: PageVisit) -> list[tuple[str, str]]:
    """Return the name and description of the catalog's event types, except archived ones."""
    choices: list[tuple[str, str]] = []
    cursor = None
    for _ in range(MAX_PAGES):
        page = await list_event_types(visit.client, PageQuery(limit=MAX_LIMIT, cursor=cursor))
        choices += [(each.type, each.description) for each in page.data if not each.archived]
        if (cursor := page.next_cursor) is None:
            break
    return choices


async def event_type_choices(visit: PageVisit) -> list[tuple[str, str]]:
    """Return each type's name, and the start of its description as plain text."""
    types = await _current_types(visit)
    return await asyncio.to_thread(lambda: [(name, markdown.summary(description)) for name, description in types])


async def event_type_names(visit: PageVisit) -> list[str]:
    return [name for name, _ in await _current_types(visit)]


async def all_sources(visit: PageVisit) -> list[SourceShown]:
    """Return the sources that a picker offers, by name."""
    found: list[SourceShown] = []
    cursor, base = None, base_url(visit.request.scope)
    for _ in range(MAX_PAGES):
        page = await list_sources(visit.client, PageQuery(limit=MAX_LIMIT, cursor=cursor), base)
        found += page.data
        if (cursor := page.next_cursor) is None:
            break
    return sorted(found, key=lambda each: each.name)


async def find_source(visit: PageVisit, name: str | None) -> SourceShown | None:
    return next((each for each in await all_sources(visit) if each.name == name), None) if name else None
