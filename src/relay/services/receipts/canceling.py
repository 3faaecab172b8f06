"""Cancel whole events, so that nobody can send them again, or undo that."""

from typing import Annotated, Literal

from pydantic import Field

from relay.domain import ids
from relay.domain.auth.references import ALL_TENANTS
from relay.domain.events.receipt import MAX_CANCELED_AT_ONCE
from relay.services.context import Context, command
from relay.services.customer_uids import TenantUid
from relay.services.fields import EXAMPLE_ENDPOINT, EXAMPLE_RECEIPT, request_config
from relay.services.parsing import uuid_in
from relay.services.request_model import RequestModel
from relay.services.response_model import ResponseModel
from relay.store.queue.canceled_events import CanceledEvents
from relay.web.errors import ErrorCode, reject


class ReceiptsChosen(RequestModel):
    """The events to change."""

    model_config = request_config({"receipt_ids": [EXAMPLE_RECEIPT]})

    receipt_ids: list[Annotated[str, Field(max_length=100)]] = Field(min_length=1, max_length=MAX_CANCELED_AT_ONCE)
    dry_run: bool = Field(False, strict=True, description="Report the deliveries without changing anything.")


class Arrival(ResponseModel):
    """Whether an endpoint got an event."""

    tenant: str = Field(examples=["acct_default"])
    tenant_uid: TenantUid = None
    receipt_id: str = Field(examples=[EXAMPLE_RECEIPT])
    event_id: str = Field(examples=["inv_4711"])
    endpoint_id: str = Field(examples=[EXAMPLE_ENDPOINT])
    consumer: str = Field(description="The endpoint's name.", examples=["ledger"])
    arrived: Literal["yes", "maybe", "no"] = Field(
        description="`maybe` means that an attempt failed or is still in flight.", examples=["no"]
    )


class ReceiptsChanged(ResponseModel):
    """The result of a cancellation, or of undoing one."""

    dry_run: bool
    count: int = Field(description="How many events changed, or would. The others were in that state.", examples=[1])
    left_out: int = Field(
        description="How many deliveries an undo does not restore, because their endpoints no longer subscribe to the "
        "events.",
        examples=[0],
    )
    not_found: list[str] = Field(description="The IDs of the receipts that were not found.", examples=[[]])
    deliveries: list[Arrival] = Field(description="Every delivery of the events that were found.")


@command(is_repair=True, charges_itself=True)  # A customer is rejected, so it uses no quota.
async def change_events(ctx: Context, chosen: ReceiptsChosen, tenant: str | None, *, undo: bool) -> ReceiptsChanged:
    if ctx.customer_access is not None:
        raise reject(ErrorCode.SCOPE_MISSING, "Only the sender can cancel an event, or undo that.")
    # An ID finds a customer's event, as on every route.
    reach = await ctx.resolve_tenants(ALL_TENANTS if ctx.is_organization and tenant is None else tenant)
    given = {text: uuid_in(text) for text in chosen.receipt_ids}
    receipts = list({receipt for receipt in given.values() if receipt})
    store = CanceledEvents(ctx.deps.database, ctx.author, ctx.new_id, ctx.deps.runtime.entropy)
    change = await store.change(reach, receipts, undo=undo, dry_run=chosen.dry_run)
    ctx.deps.wake()  # Even a cancellation can release the next event of an ordering key.
    for event in change.telemetry:
        ctx.deps.emit(event)
    deliveries = []
    for row in change.arrivals:
        receipt, endpoint = ids.write(ids.RECEIPT, row["receipt_id"]), ids.write(ids.ENDPOINT, row["endpoint_id"])
        deliveries.append(Arrival(**{**row, "receipt_id": receipt, "endpoint_id": endpoint}))
    not_found = [text for text, receipt in given.items() if receipt not in change.found]
    return ReceiptsChanged(
        dry_run=chosen.dry_run,
        count=change.changed,
        left_out=change.left_out,
        not_found=not_found,
        deliveries=deliveries,
    )
