"""A script's failures are no evidence against the receiver. Time is simulated."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from tests.gateway.api.harness import ENDPOINTS, attempt_record, new_id
from tests.services.failures.outage import Outage
from tests.support.claiming import claim_due
from tests.support.failing import age_deliveries, exhaust, fail_for, fail_script, script_failure, stay_silent

DAY = 86_400


async def claim_one(harness):
    return (await claim_due(harness.queue, batch=1, token=new_id(), lease_seconds=60.0)).deliveries[0]


async def fail_scripts(harness, count=1):
    for _ in range(count):
        await harness.post_event()
        await fail_script(harness)


@pytest.mark.parametrize("days", [1.5, 6])
async def test_one_receiver_failure_after_days_of_script_failures_disables_nothing(harness, days):
    endpoint = await harness.create(disable_after_seconds=DAY)
    await harness.sql("update endpoint_state set answered_at = now()")
    await harness.post_batch(3, "a")
    # One batch gives the end of the receiver's failures and the start of the script's the same time.
    sent = [
        attempt_record(await claim_one(harness), DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, delay_seconds=DAY),
        attempt_record(await claim_one(harness), DeliveryTransition.ACK, OutcomeClass.SUCCESS),
    ]
    sent = [each._replace(endpoint_feedback=EndpointFeedback(responded=True)) for each in sent]
    await harness.queue.record([*sent, script_failure(await claim_one(harness))])
    await stay_silent(harness, days * DAY)
    await fail_scripts(harness)
    await harness.post_event()
    await exhaust(harness)
    await fail_for(harness, 0)
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()["state"] == "active"


async def test_known_bad_message_does_not_count_toward_the_breaker_after_script_failures(harness):
    outage = Outage(harness)
    await outage.start(5)
    await harness.post_event("good")
    await outage.wait(30)
    assert await outage.send(1) == ["good"]
    await harness.queue.record([script_failure(await claim_one(harness))])
    await outage.wait(60)
    assert await outage.send(1) == ["bad"]
    assert (await harness.get(f"{outage.path}/health")).json()["breaker"]["failures"] == 0


async def test_one_rejection_after_script_failures_does_not_reorder_the_backlog(harness):
    await harness.create()
    await fail_scripts(harness, 3)
    await harness.post_event()
    await exhaust(harness)
    assert not await harness.sql("select from endpoint_state s where has_priorities(s)")


async def test_script_failures_do_not_expire_a_waiting_replay(harness):
    endpoint = await harness.create(max_age_seconds=DAY)
    await fail_scripts(harness)
    await harness.post_event()
    await harness.sql("update deliveries set is_replayed = true where status = 'pending'")
    await age_deliveries(harness)
    await fail_for(harness, 2 * DAY)
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}/health")).json()["pending"] == 1
