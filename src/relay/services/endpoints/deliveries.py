"""List an endpoint's deliveries."""

from typing import Literal
from uuid import UUID

from pydantic import Field

from relay.domain.delivery.lifecycle import FAILED_STATES, DeliveryState, DeliveryStatus
from relay.services.context import Context, query
from relay.services.endpoints.service import load_endpoint
from relay.services.fields import PageQuery
from relay.services.receipts.models import DeliveryPage, Status
from relay.services.receipts.views import endpoint_delivery
from relay.store.endpoints.config import NEWEST
from relay.store.receipts.listing import HistoryReader
from relay.web import paging


class DeliveryQuery(PageQuery):
    """A filter for listing an endpoint's deliveries."""

    state: DeliveryState | None = Field(
        None,
        description="Filter by state. A page can be short or empty, so continue until `next_cursor` is null.",
        json_schema_extra={"example": "dead"},
    )
    status: Literal[Status, "failed"] | None = Field(
        None,
        description=(
            "Filter by the status in the queue. `failed` selects the states `retrying` and `dead`, and its pages can "
            "also be short or empty."
        ),
    )


@query(portal=True)
async def list_deliveries(ctx: Context, endpoint_id: UUID, params: DeliveryQuery) -> DeliveryPage:
    await load_endpoint(ctx, endpoint_id)
    # A cursor is valid only with the same filter values.
    state_filter = (params.state,) if params.state else ()
    bound_to = (endpoint_id.hex, params.status, *state_filter)
    paginator = paging.Paginator("deliveries", paging.BY_ID, bound_to)
    before = NEWEST if params.cursor is None else paginator.read_cursor(params.cursor)
    status = None
    states = None if params.state is None else [params.state]
    if params.status == "failed":
        states = [state for state in FAILED_STATES if params.state in (None, state)]
    elif params.status is not None:
        status = DeliveryStatus(params.status)
    page = await ctx.deps.store(HistoryReader).deliveries(
        ctx.tenant, endpoint_id, status=status, states=states, before=before, limit=params.limit
    )
    return DeliveryPage(
        data=[endpoint_delivery(delivery) for delivery in page.items],
        next_cursor=None if page.next is None else paginator.write_cursor(page.next),
        incomplete=page.next is not None and len(page.items) < params.limit,
    )
