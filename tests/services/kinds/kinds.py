"""Create each kind of delivery at a vendor source's handler."""

from dataclasses import dataclass

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.svix import ids as svix_ids
from tests.services.scheduling.waiting import replace
from tests.services.sources.trial_events import create, send_real, send_test
from tests.support.pull import Consumer

HOUR = 3_600

# The due deliveries come last, so that the other kinds' claims do not take them.
STATES = {
    "delivered": "delivered",
    "retrying": "retrying",
    "scheduled": "scheduled",
    "canceled": "canceled",
    "replaced": "replaced",
    "dead": "dead",
    "discarded": "discarded",
    "erased": "discarded",
    "passed_test": "delivered",
    "failed_test": "discarded",
    "waiting_test": "pending",
    "pending": "pending",
}
"""Each kind's `state`."""


@dataclass(frozen=True)
class Delivery:
    id: str
    receipt: str

    @property
    def message(self):
        return svix_ids.encode(svix_ids.MESSAGE, ids.parse(ids.RECEIPT, self.receipt))

    def is_in(self, reply):
        return any(each.encode() in reply.body for each in (self.id, self.receipt, self.message))


class Handler:
    """An HTTP endpoint with a source, in the harness's current tenant."""

    def __init__(self, harness, source, endpoint):
        self.harness, self.source, self.id = harness, source, endpoint
        self.path = f"/v1/endpoints/{endpoint}"

    @classmethod
    async def create(cls, harness):
        return cls(harness, await create(harness), (await harness.create(name="shop", source="shop"))["id"])

    async def add_all(self):
        return {kind: await self.add(kind) for kind in STATES}

    async def add(self, kind):
        if kind == "scheduled":
            await self._call("PATCH", self.path, delay_seconds=HOUR)
        await (send_test if kind.endswith("_test") else send_real)(self.harness, self.source)
        ((delivery, receipt),) = await self.harness.sql(
            "select d.id::text, d.receipt_id from deliveries d join journal j using (receipt_id)"
            " order by j.committed_at desc limit 1"
        )
        receipt = ids.write(ids.RECEIPT, receipt)
        match kind:
            case "delivered" | "passed_test":
                await self._accept()
            case "retrying" | "dead" | "failed_test":
                await self._reject(is_final=kind != "retrying")
            case "discarded":
                await self._reject(is_final=True)
                await self._call("POST", "/v1/dead-letters/discard", receipt_id=receipt)
            case "scheduled":
                await self._call("PATCH", self.path, delay_seconds=None)
            case "canceled":
                await self._call("POST", f"/v1/deliveries/{delivery}/cancel")
            case "replaced":  # The newer event has no delivery, which would add to every count.
                await self.harness.sql("update tenants set unrouted = 'close'")
                await replace(self.harness, {"deliveries": [{"id": delivery}]}, await self.harness.post_event())
            case "erased":
                await self._call("DELETE", f"/v1/receipts/{receipt}/payload")
        return Delivery(delivery, receipt)

    async def _accept(self):
        await self.harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)

    async def _reject(self, *, is_final):
        move = DeliveryTransition.DEAD_LETTER if is_final else DeliveryTransition.RETRY
        fields = {"dead_reason": DeadReason.EXHAUSTED} if is_final else {"delay_seconds": HOUR}
        await self.harness.attempt(move, OutcomeClass.RETRYABLE, status_code=500, reason="500", **fields)

    async def _call(self, method, path, **body):
        reply = await self.harness.send(method, path, body or None)
        assert reply.status < 300, reply


class PullHandler(Handler):
    """A pull endpoint with a source."""

    @classmethod
    async def create(cls, harness):
        return cls(harness, await create(harness), (await Consumer.create(harness, source="shop")).id)

    @property
    def consumer(self):
        return Consumer(self.harness, self.id)

    async def _accept(self):
        await self.consumer.settle("ack", *await self.consumer.receive())

    async def _reject(self, *, is_final):
        await self._call("PATCH", self.path, retry={"max_attempts": 1 if is_final else 2, "window_seconds": 2 * HOUR})
        await self.consumer.settle("nack", *await self.consumer.receive())
        # The retry's jitter could make it due at once.
        await self.harness.sql("update deliveries set due_at = due_at + interval '1 hour' where status = 'pending'")
