"""Tell the portal when a customer's failures are probably not the customer's fault."""

from collections.abc import Iterable

from relay.services.context import Context, query
from relay.services.endpoints.responses import EndpointShown


@query(portal=True)
async def is_outage(ctx: Context, endpoints: Iterable[EndpointShown]) -> bool:
    """Return whether one of the endpoints fails in the same way as many of the organization's other customers.

    The cause is then probably on Relay's side. The result reveals no counts of other customers.
    """
    errors = {endpoint.last_error for endpoint in endpoints if endpoint.last_error}
    if not errors:
        return False
    customers = (await ctx.deps.signals_cache.get(ctx.caller.organization or ctx.tenant)).customers
    return customers is not None and any(map(customers.activity.explains, errors))
