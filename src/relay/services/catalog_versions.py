"""Find the catalog's payload versions, and keep each version's types apart.

A version is a channel that at least one type documents. A reader on a version does not get the types that only other
versions have. A reader on no version can get any type.
"""

from __future__ import annotations

from collections.abc import AsyncIterator, Collection

from relay.domain.schemas.channel_docs import read_docs
from relay.services.context import Context, query
from relay.store.catalog.event_types import EventType, EventTypeStore

_PAGE_SIZE = 100


@query(portal=True)
async def list_versions(ctx: Context) -> list[str]:
    """Return the channels that the caller's types document, newest first."""
    versions = {channel async for row in _visible_types(ctx) for channel in read_docs(row.entry.channels)}
    return sorted(versions, reverse=True)


@query(portal=True)
async def other_versions_types(ctx: Context, channels: Collection[str]) -> set[str]:
    """Return the caller's types that only versions other than that of `channels` have."""
    if not channels:
        return set()
    versions: set[str] = set()
    types = set()
    async for row in _visible_types(ctx):
        versions.update(read_docs(row.entry.channels))
        if row.is_only_in_others(channels):
            types.add(row.type)
    return set() if versions.isdisjoint(channels) else types


async def _visible_types(ctx: Context) -> AsyncIterator[EventType]:
    after = ""
    while page := await ctx.deps.store(EventTypeStore).page(ctx.tenant, after=after, limit=_PAGE_SIZE):
        after = page[-1].type
        for row in page:
            if ctx.may_see(row.entry.feature_flags):
                yield row
