"""Acknowledge a delivery through the API. `relay.domain.delivery.acks` states who may do that."""

from uuid import UUID

from relay.domain import ids
from relay.domain.auth.credentials import Scope
from relay.domain.delivery.acks import AckedVia, AckRefusal
from relay.domain.delivery.lifecycle import DeliveryState
from relay.services.context import Context, command
from relay.services.parsing import not_found, parse_delivery_id
from relay.services.receipts.models import AckGiven, AckShown
from relay.store.journal.withholding import shown_actor
from relay.store.queue.acks import AckRequest
from relay.web import timestamps
from relay.web.auth.caller import require_scope
from relay.web.errors import ErrorCode, ProblemError, reject

_REFUSALS = {
    AckRefusal.NOT_ATTEMPTED: "Relay has not sent this delivery, or its resend, yet.",
    AckRefusal.NOT_EXPLICIT: "This endpoint does not use explicit acks.",
}
_AFTER_REFUSAL = 'Check the IDs. To close the delivery anyway, an admin can send `"manual": true`.'


@command(Scope.CONSUME, on_full_disk=True)
async def acknowledge(ctx: Context, receipt_id: UUID, given: AckGiven) -> AckShown:
    """Acknowledge a delivery. Repeating the call changes nothing and returns the same result."""
    request = AckRequest(
        tenant=ctx.tenant,
        receipt_id=receipt_id,
        delivery_id=None if given.delivery_id is None else parse_delivery_id(given.delivery_id),
        consumer=given.consumer,
        via=_kind_of_ack(ctx, given),
        actor=ctx.caller.actor,
        endpoint_id=ctx.caller.endpoint,
        author=ctx.author if given.manual else None,
        credentials_version=ctx.version_to_check,
    )
    ack = await ctx.deps.ack_batcher.acknowledge(request)
    if ack is None:
        raise _not_found(request)
    if isinstance(ack, AckRefusal):
        raise reject(ErrorCode.ACK_REFUSED, f"{_REFUSALS[ack]} {_AFTER_REFUSAL}", reason=str(ack))
    return AckShown(
        receipt_id=ids.write(ids.RECEIPT, receipt_id),
        delivery_id=str(ack.delivery_id),
        endpoint_id=ids.write(ids.ENDPOINT, ack.endpoint_id),
        consumer=ack.consumer,
        acked_at=timestamps.write(ack.acked_at),
        acked_via=ack.acked_via,
        acked_by=shown_actor(ack.acked_by),
        canceled=ack.state is not DeliveryState.DELIVERED,
        delivery_state=ack.state,
        state="open" if ack.outcome is None else "closed",
        outcome=ack.outcome,
    )


def _kind_of_ack(ctx: Context, given: AckGiven) -> AckedVia:
    if ctx.caller.endpoint is not None and not given.manual:
        return AckedVia.CONSUMER
    require_scope(ctx.caller, Scope.ADMIN)
    return AckedVia.MANUAL if given.manual else AckedVia.API


def _not_found(request: AckRequest) -> ProblemError:
    if request.endpoint_id is not None:
        detail = "The key's endpoint has no such delivery. A `consume` key acknowledges only its own endpoint's."
        return reject(ErrorCode.NOT_FOUND, detail)
    if request.consumer is not None:
        return reject(ErrorCode.NOT_FOUND, "The receipt has no delivery to an endpoint with that name.")
    return not_found("delivery")
