"""Find the channels that a customer can choose from. Relay keeps no list of them, so this reads recent events."""

from __future__ import annotations

from relay.services.context import Context, query
from relay.store.journal.matching import StoredEvents

MAX_EVENTS = 200


@query(portal=True)
async def recent_channels(ctx: Context) -> list[str] | None:
    """Return the channels of the tenant's newest events, or None if it has no events or those are all erased."""
    samples = ctx.deps.store(StoredEvents).samples
    events = await samples.describe([ctx.tenant], list(await samples.of_tenant(ctx.tenant, MAX_EVENTS)))
    if all(event.is_erased for event in events):
        return None
    return sorted({channel for event in events for channel in event.channels})
