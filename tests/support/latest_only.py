"""An endpoint with `latest_only`, for tests that take the dispatcher's steps and move the clock themselves."""

from collections import Counter

from relay.store.queue.ordering import OrderingStore
from tests.gateway.api.harness import ENDPOINTS, new_id
from tests.support.claiming import claim_due
from tests.support.failing import succeed

_PASS_TIME = """
    with timers as (update order_timers set wake_at = wake_at - $1 * interval '1 second'),
         claims as (update endpoint_state set looked_from = looked_from - $1 * interval '1 second'),
         events as (update receipts set deliver_at = deliver_at - $1 * interval '1 second' where deliver_at is not null)
    update deliveries set scheduled_for = scheduled_for - $1 * interval '1 second',
        due_at = case when due_at = parked_at() then due_at else due_at - $1 * interval '1 second' end
    where status in ('pending', 'in_flight', 'dead')
"""
_SCHEDULE = """
    with event as (
        update receipts set deliver_at = now() + $3::integer * interval '1 second' where event_id = any ($1) returning *
    )
    update deliveries d
    set scheduled_for = greatest(now() + nullif($2::integer, 0) * interval '1 second', e.deliver_at),
        due_at = greatest(d.due_at, now() + $2 * interval '1 second', e.deliver_at)
    from event e where d.receipt_id = e.id
"""
_REPLACED = """
    select old.event_id, new.event_id from deliveries d
    join receipts old on old.id = d.receipt_id join receipts new on new.id = d.replaced_by
"""


class LatestOnly:
    """An event's name starts with its type: `a1` and `a2` have the type `a`."""

    def __init__(self, harness, endpoint, delay):
        self.harness, self.endpoint, self.delay = harness, endpoint, delay
        self.store = OrderingStore(harness.database)
        self.closed = Counter()
        self.accepted = {}

    @classmethod
    async def create(cls, harness, *, delay=60, ordering="key", **options):
        endpoint = await harness.create(ordering=ordering, latest_only=True, **options)
        return cls(harness, endpoint, delay)

    async def post(self, *names, key="k", deliver_in=None):
        keyed = {} if key is None else {"ordering_key": key}
        events = [{"type": name[0], "event_id": name, "payload": 1, **keyed} for name in names]
        reply = await self.harness.send("POST", "/v1/events/batch", events)
        self.accepted.update(zip(names, reply.json()["data"], strict=True))
        await self.harness.sql(_SCHEDULE, names, self.delay, deliver_in)

    async def delivery(self, name):
        query = "select d.id from deliveries d join receipts r on r.id = d.receipt_id where r.event_id = $1"
        return (await self.harness.sql(query, name))[0][0]

    async def resend(self, name):
        reply = await self.harness.send("POST", f"/v1/deliveries/{await self.delivery(name)}/redrive")
        assert reply.status < 300, reply

    async def cancel(self, name):
        reply = await self.harness.send("POST", f"/v1/deliveries/{await self.delivery(name)}/cancel")
        assert reply.status < 300, reply

    async def erase(self, name):
        reply = await self.harness.send("DELETE", f"/v1/receipts/{self.accepted[name]['receipt_id']}/payload")
        assert reply.status < 300, reply

    async def turn(self, *, on):
        reply = await self.harness.send("PATCH", f"{ENDPOINTS}/{self.endpoint['id']}", {"latest_only": on})
        assert reply.status == 200, reply

    async def wait(self, seconds):
        await self.harness.sql(_PASS_TIME, seconds)

    async def sequence(self, batch=100):
        for _ in range(1000):
            release = await self.store.release(batch=batch)
            self.closed.update({each.outcome: each.count for each in release.closed})
            if not release.has_more:
                return
        raise AssertionError("the sequencer never finishes")

    async def claim(self, batch=100):
        await self.sequence(batch)
        await self.harness.sql("update endpoint_state set answered_at = now(), tokens_at = now() - interval '1 hour'")
        claimed = await claim_due(self.harness.queue, batch=100, token=new_id(), lease_seconds=60)
        return {each.event_id: each for each in claimed.deliveries}

    async def drain(self, batch=100):
        """Acknowledge everything that can be sent, and return the events' names."""
        sent = []
        while claimed := await self.claim(batch):
            for name, each in sorted(claimed.items()):
                sent.append(name)
                await succeed(self.harness, each)
        return sent

    async def replaced(self):
        return dict(await self.harness.sql(_REPLACED))
