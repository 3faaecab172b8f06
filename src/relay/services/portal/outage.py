"""Tell the portal when a customer's failures are probably not the customer's fault."""

from __future__ import annotations

from relay.services.context import Context, query


@query(portal=True)
async def is_outage(ctx: Context) -> bool:
    """Return whether the caller's organization has a widespread failure. Its counts stay private."""
    activity = await ctx.deps.signals.attempts.customer_activity(ctx.caller.organization or ctx.tenant)
    return activity.is_widespread
