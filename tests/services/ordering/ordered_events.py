"""Post events with ordering keys, and take the dispatcher's steps to deliver them."""

from relay.store.queue.ordering import OrderingStore
from tests.gateway.api.harness import new_id
from tests.support.claiming import claim_due
from tests.support.failing import succeed

PASS_HOUR = """
    update deliveries set scheduled_for = scheduled_for - interval '1 hour',
        due_at = case when due_at = parked_at() then due_at else due_at - interval '1 hour' end
"""

BATCH = "/v1/events/batch"


async def post(harness, *names, key="k"):
    return [await harness.post_event(idempotency_key=name, relay_ordering_key=key) for name in names]


async def release(harness):
    """Give each ordering key's turn to its first delivery."""
    await OrderingStore(harness.database).release(batch=100)


async def claim(harness):
    """Release and claim every delivery that has its turn, and return them by event ID."""
    await release(harness)
    await harness.sql("update endpoint_state set answered_at = now()")
    claimed = await claim_due(harness.queue, batch=100, token=new_id(), lease_seconds=60)
    return {each.event_id: each for each in claimed.deliveries}


async def drain(harness):
    """Acknowledge everything that can be sent, and return the event IDs of each round."""
    rounds = []
    while claimed := await claim(harness):
        rounds.append(" ".join(sorted(claimed)))
        for each in claimed.values():
            await succeed(harness, each)
    return rounds
