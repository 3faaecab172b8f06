"""Find the catalog's payload versions, and keep each version's types apart.

A version is a channel that at least one type documents. A reader on a version does not get the types that only other
versions have. A reader on no version can get any type.
"""

from collections.abc import AsyncGenerator, Collection
from contextlib import aclosing

from relay.domain.schemas.channel_docs import read_docs
from relay.services.context import Context, query
from relay.store.catalog.event_types import EventType, EventTypeStore

_PAGE_SIZE = 100


@query(portal=True)
async def list_versions(ctx: Context) -> list[str]:
    """Return the channels that the caller's types document, newest first."""
    versions = {channel async for row in _versioned_types(ctx) for channel in read_docs(row.entry.channels)}
    return sorted(versions, reverse=True)


@query(portal=True)
async def other_versions_types(ctx: Context, channels: Collection[str]) -> set[str]:
    """Return the caller's types that only versions other than that of `channels` have."""
    if not await _is_version(ctx, channels):
        return set()
    return {row.type async for row in _versioned_types(ctx) if row.is_only_in_others(channels)}


async def without_other_versions(ctx: Context, rows: list[EventType], channels: Collection[str]) -> list[EventType]:
    """Drop the types that only other versions have. The rows usually show that `channels` has a version."""
    kept = [row for row in rows if not row.is_only_in_others(channels)]
    if len(kept) == len(rows) or any(_documents(row, channels) for row in kept) or await _is_version(ctx, channels):
        return kept
    return rows


async def _is_version(ctx: Context, channels: Collection[str]) -> bool:
    if not channels:
        return False
    async with aclosing(_versioned_types(ctx)) as rows:
        async for row in rows:
            if _documents(row, channels):
                return True
    return False


def _documents(row: EventType, channels: Collection[str]) -> bool:
    return not read_docs(row.entry.channels).keys().isdisjoint(channels)


async def _versioned_types(ctx: Context) -> AsyncGenerator[EventType]:
    """Yield the caller's types that document a version."""
    after, owner = "", ctx.caller.organization or ctx.tenant
    while page := await ctx.deps.store(EventTypeStore).versioned(owner, after=after, limit=_PAGE_SIZE):
        after = page[-1].type
        for row in page:
            if ctx.may_see(row.entry.feature_flags):
                yield row
