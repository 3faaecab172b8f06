"""Cancel a pending delivery, or end its wait. Call these in a transaction."""

from uuid import UUID

from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.events.receipt import ReceiptOutcome
from relay.store.db.calls import Connection, on
from relay.store.queue.probes import request_probes

_NOT_WAITING = {
    DeliveryStatus.IN_FLIGHT: "The delivery is in flight. If its attempt fails, try again while it waits for a retry.",
    DeliveryStatus.DELIVERED: "The delivery was already acknowledged. To send it again, resend it.",
    DeliveryStatus.DEAD: "The delivery is a dead letter. Resend or discard it instead.",
}
_ALREADY_CANCELED = "The delivery was already canceled or replaced. To send it after all, resend it."


class NotWaiting(Exception):
    """The delivery is in flight or has finished. The message says which, and what to do."""


async def lock_waiting(connection: Connection, tenant: str, delivery: UUID) -> UUID | None:
    """Lock a pending delivery and return its endpoint, or None if it does not exist. Can raise `NotWaiting`."""
    row = await on(connection).fetch_one("lock_waiting_delivery", tenant, delivery)
    if row is None:
        return None
    if row["status"] != DeliveryStatus.PENDING:
        raise NotWaiting(_ALREADY_CANCELED if row["is_canceled"] else _NOT_WAITING[DeliveryStatus(row["status"])])
    endpoint: UUID = row["endpoint_id"]
    return endpoint


async def cancel(connection: Connection, tenant: str, delivery: UUID) -> ReceiptOutcome | None:
    """Cancel a locked delivery. Return its receipt's outcome, if this closes the receipt."""
    outcome = await on(connection).fetch_value("cancel_delivery", tenant, delivery)
    return None if outcome is None else ReceiptOutcome(outcome)


async def send_now(connection: Connection, tenant: str, delivery: UUID, endpoint: UUID) -> None:
    """Make a locked delivery due now, and let it be the trial request of an open circuit breaker."""
    await on(connection).execute("send_delivery_now", tenant, delivery)
    await request_probes(connection, tenant, {endpoint: delivery})
