"""List an endpoint's deliveries."""

from __future__ import annotations

from typing import Literal
from uuid import UUID

from pydantic import Field

from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.services.context import Context, query
from relay.services.endpoints.service import load_endpoint
from relay.services.fields import PageQuery
from relay.services.receipts.models import DeliveryPage, Status
from relay.services.receipts.views import endpoint_delivery
from relay.store.endpoints.config import NEWEST
from relay.web import paging


class DeliveryQuery(PageQuery):
    """A filter for listing an endpoint's deliveries."""

    status: Literal[Status, "failed"] | None = Field(
        None,
        description=(
            "Filter by status. `failed` selects the dead letters and the deliveries whose last attempt failed. "
            "Its pages can be short or empty, so continue until `next_cursor` is null."
        ),
        json_schema_extra={"example": "dead"},
    )


@query(portal=True)
async def list_deliveries(ctx: Context, endpoint_id: UUID, params: DeliveryQuery) -> DeliveryPage:
    await load_endpoint(ctx, endpoint_id)
    listing = paging.Paginator("deliveries", paging.BY_ID, (endpoint_id.hex, params.status))
    before = NEWEST if params.cursor is None else listing.read_cursor(params.cursor)
    history = ctx.deps.history
    if params.status == "failed":
        page = await history.failures.page(ctx.tenant, endpoint_id, before=before, limit=params.limit)
    else:
        status = None if params.status is None else DeliveryStatus(params.status)
        page = await history.deliveries(ctx.tenant, endpoint_id, status=status, before=before, limit=params.limit)
    return DeliveryPage(
        data=[endpoint_delivery(delivery) for delivery in page.items],
        next_cursor=None if page.next is None else listing.write_cursor(page.next),
    )
