"""Tell the portal when a customer's failures are probably not the customer's fault."""

from __future__ import annotations

from collections.abc import Iterable

from relay.services.context import Context, query
from relay.services.endpoints.models import EndpointShown


@query(portal=True)
async def is_outage(ctx: Context, endpoints: Iterable[EndpointShown]) -> bool:
    """Return whether an outage of the organization explains an endpoint's failure. Its counts stay private."""
    errors = {each.last_error for each in endpoints if each.last_error}
    if not errors:
        return False
    customers = (await ctx.deps.signals_cache.get(ctx.caller.organization or ctx.tenant)).customers
    return customers is not None and any(map(customers.activity.explains, errors))
