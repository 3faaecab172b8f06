"""Tell the portal when a customer's failures are probably not the customer's fault."""

from __future__ import annotations

from relay.services.context import Context, query


@query(portal=True)
async def is_outage(ctx: Context) -> bool:
    """Return whether the caller's organization has an outage. Its counts stay private."""
    customers = (await ctx.deps.signals_cache.get(ctx.caller.organization or ctx.tenant)).customers
    return customers is not None and customers.activity.is_outage
