"""Count the events that a source's endpoints lose when its name passes to another sender.

That sender is another account at the vendor, an organization that takes over its restricted customer's secret, or a
vendor that reuses an application's name.
"""

from dataclasses import replace
from uuid import UUID

from relay.domain.endpoints.config import EndpointConfig
from relay.domain.endpoints.source_link import VendorSecret, follows_secret
from relay.services.context import Context, query
from relay.services.endpoints.service import all_endpoints
from relay.services.parsing import invalid_field
from relay.services.sources.errors import source_errors
from relay.services.sources.lockouts import read_lockouts
from relay.services.sources.models import SourceChange, SourceNew
from relay.services.sources.preparation import PreparedSource, prepare_source
from relay.services.sources.vendor_models import SourceRotation
from relay.services.sources.vendors import given_secret
from relay.store.sources.source_rows import SourceRow
from relay.wording.stakes import (
    NONE,
    Count,
    ReplaceSender,
    Stake,
    at_stake,
)


@query()
async def get_creation_stakes(ctx: Context, new: SourceNew) -> list[Stake]:
    """Return what creating a source would put at stake now. It inherits the endpoints of a deleted namesake."""
    tenant = await ctx.resolve_tenant(new.tenant, invalid_field)
    with source_errors():
        prepared = prepare_source(ctx, None, new)
    return await read_sender_stakes(ctx, tenant, None, prepared)


@query()
async def get_change_stakes(ctx: Context, source_id: UUID, change: SourceChange) -> list[Stake]:
    """Return what changing a source would put at stake now."""
    with source_errors():
        source = await ctx.sources.source(ctx.tenant, source_id)
        prepared = prepare_source(ctx, source, change)
    return await read_sender_stakes(ctx, ctx.tenant, source, prepared) + await read_lockouts(ctx, source, prepared)


@query()
async def get_new_secret_stakes(ctx: Context, source_id: UUID, rotation: SourceRotation) -> list[Stake]:
    """Return what a rotation to this particular secret adds to the stakes of any rotation."""
    with source_errors():
        source = await ctx.sources.source(ctx.tenant, source_id)
        vendor = source.vendor
        if vendor is None or given_secret(vendor.provider, rotation.secret) in (None, vendor.secret):
            return []
    return await get_change_stakes(ctx.client, source_id, SourceChange.model_construct(secret=rotation.secret))


async def read_sender_stakes(
    ctx: Context, tenant: str, current: SourceRow | None, prepared: PreparedSource
) -> list[Stake]:
    """Count the undelivered events that a source's endpoints lose if the change gives it another sender."""
    vendor = prepared.config
    if not isinstance(vendor, VendorSecret):
        return []
    if current is None and await ctx.sources.was_vendor_source(tenant, vendor.name) is False:
        losing = [endpoint.id async for endpoint in all_endpoints(ctx, tenant, vendor.name)]
    elif prepared.secret and await ctx.sources.cuts_off(tenant, current, vendor, by_customer=ctx.is_restricted):
        vendor = replace(vendor, is_customers=ctx.is_restricted)
        linked = all_endpoints(ctx, tenant, vendor.name)
        losing = [endpoint.id async for endpoint in linked if _keeps_signing(endpoint.config, vendor)]
    else:
        return []
    found = await ctx.sources.count_waiting(tenant, vendor.name, losing)
    dead = Count(found.dead, found.is_complete) if found.dead else NONE
    return at_stake(ReplaceSender(Count(found.events - found.dead, found.is_complete), dead))


def _keeps_signing(config: EndpointConfig, vendor: VendorSecret) -> bool:
    """Return whether a handler keeps `sign_as_vendor` with this secret. Without it, the handler gets every event."""
    suits_profile = follows_secret(config, None) == follows_secret(config, vendor)
    return config.sign_as_vendor and suits_profile and vendor.may_sign_at(config)
