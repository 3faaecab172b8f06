"""Find out before saving whether an endpoint would duplicate another."""

from __future__ import annotations

from uuid import UUID

from relay.services.context import Context, query
from relay.services.endpoints.duplicates import duplicate_warnings
from relay.services.endpoints.models import EndpointChange, EndpointNew
from relay.services.endpoints.preparation import prepare_endpoint
from relay.services.endpoints.service import load_endpoint
from relay.services.endpoints.snapshot import TenantSnapshot


@query(portal=True)
async def would_duplicate(ctx: Context, endpoint_id: UUID | None, request: EndpointNew | EndpointChange) -> bool:
    current = None if endpoint_id is None else await load_endpoint(ctx, endpoint_id)
    prepared = await prepare_endpoint(ctx, current, request, TenantSnapshot(ctx), warns=False)
    return bool(await duplicate_warnings(ctx, current, prepared.config))
