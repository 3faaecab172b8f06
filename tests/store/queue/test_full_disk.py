"""On a full disk, a delivery adds at most one attempt, and says that its history is incomplete."""

from datetime import timedelta
from functools import partial

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.store.queue.acks import AckStore
from tests.store.harness import TENANT, attempt
from tests.store.verification import redrive
from tests.support.volumes import simulated_volume


async def retry(harness, _):
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))


async def lose_lease(harness, _):
    claimed = await harness.claim_expired()
    assert await harness.queue.reap(batch=10) == 1
    await harness.record(attempt(claimed))


async def wait_for_hold(harness, _):
    hold = partial(harness.sql, "update endpoint_state set held_until = now() + $1, held_reason = 'retry_after'")
    await hold(timedelta(minutes=1))
    await harness.claim()
    await harness.sql("update endpoint_state set found_closed_at = found_closed_at - interval '5 seconds'")
    await harness.sql("update deliveries set due_at = due_at - interval '9 seconds'")
    await hold(timedelta(seconds=-1))
    await harness.claim_one()


async def miss_ack(harness, _):
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RECEIVE))
    await AckStore(harness.database).reconcile(batch=10, deadline_seconds=0, max_generations=10)


async def resend(harness, receipt):
    dead = attempt(await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED)
    await harness.record(dead)
    await redrive(harness, receipt)
    await harness.record(attempt(await harness.claim_one()))


@pytest.mark.parametrize("is_full", [False, True])
@pytest.mark.parametrize(
    ("act", "usual", "kept"),
    [(retry, 1, 0), (lose_lease, 2, 0), (wait_for_hold, 1, 0), (miss_ack, 2, 1), (resend, 3, 2)],
)
async def test_omitted_history_is_marked(harness, tmp_path, act, usual, kept, is_full):
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    with simulated_volume(harness.database, tmp_path) as volume:
        volume.leave(10)
        await harness.sql("select")
        volume.leave(74 if is_full else 76)
        await act(harness, receipt)
    rows = await harness.count_rows("all_attempts") + await harness.count_rows("past_generations")
    (delivery,) = (await harness.receipts.get(TENANT, receipt)).deliveries
    assert (rows, delivery.history_omitted) == (kept if is_full else usual, is_full)
