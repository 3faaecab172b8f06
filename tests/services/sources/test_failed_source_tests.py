"""However a source's test fails, it is not taken for a lost event. A real event that fails in the same way is."""

from importlib.resources import files

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry.events import DeadLettered
from relay.store.queue.acks import AckStore
from relay.store.queue.expiry import ExpiryStore
from tests.extras.notices.team import team
from tests.gateway.api.harness import attempt_record, new_id
from tests.services.resending.recoveries import recover
from tests.services.sources.trial_events import create, send_real, send_test
from tests.support.backfills import install_released_function
from tests.support.claiming import claim_due
from tests.support.consistency import assert_consistent_through
from tests.support.failing import age_deliveries, exhaust, fail_script, script_failure, succeed
from tests.support.pull import Consumer

__all__ = ["team"]

BOTH = pytest.mark.parametrize(("send", "lost"), [(send_test, 0), (send_real, 1)], ids=["test", "real"])


@pytest.fixture
async def source(harness, organization):
    return await create(harness)


async def rejected(harness, endpoint):
    await exhaust(harness)


async def script_failed(harness, endpoint):
    await fail_script(harness)


async def unsent(harness, endpoint):
    claimed = await harness.claim()
    counts = await harness.queue.dead_letter_unsent([(claimed.id, claimed.lease_token)], DeadReason.INTERNAL_ERROR, "x")
    return [DeadLettered(ref, DeadReason.INTERNAL_ERROR, count) for ref, count in counts.items()]


async def expired(harness, endpoint):
    ((original,),) = await harness.sql("select id from deliveries")
    await age_deliveries(harness)
    events = await ExpiryStore(harness.database).expire_deliveries(batch=10)
    await harness.sql("update deliveries set id = $1 where status = 'dead'", original)
    return events


async def disabled(harness, endpoint):
    await harness.send("POST", f"/v1/endpoints/{endpoint}/disable")
    return await ExpiryStore(harness.database).expire_deliveries(batch=10)


async def removed(harness, endpoint):
    await harness.send("DELETE", f"/v1/endpoints/{endpoint}")
    return harness.recorder.of_type(DeadLettered)


async def unacknowledged(harness, endpoint, max_generations=1):
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    acks = AckStore(harness.database)
    return (await acks.reconcile(batch=10, deadline_seconds=0, max_generations=max_generations)).dead


async def nacked(harness, endpoint):
    consumer = Consumer(harness, endpoint)
    await consumer.settle("nack", *await consumer.receive())
    return harness.recorder.of_type(DeadLettered)


FAILURES = [rejected, script_failed, unsent, expired, disabled, removed, unacknowledged, nacked]
"""Each returns the events that feed the metrics, or None if the dispatcher emits them."""


@BOTH
@pytest.mark.parametrize("failure", FAILURES)
async def test_only_a_real_event_becomes_a_dead_letter(harness, source, failure, send, lost):
    options = {"source": "shop", "max_age_seconds": 60, "when_disabled": "skip", "retry": {"max_attempts": 1}}
    if failure is nacked:
        endpoint = (await Consumer.create(harness, **options)).id
    else:
        endpoint = (await harness.create(**options))["id"]
    await send(harness, source)

    events = await failure(harness, endpoint)

    assert events is None or len(events) == lost
    assert len(await harness.pages("/v1/dead-letters/groups")) == lost
    assert len((await harness.get("/v1/signals")).json()["dead_letter_inflow"]["data"]) == lost
    (receipt,) = await harness.pages("/v1/receipts")
    assert receipt["outcome"] == (None if lost else "closed_incomplete")
    await assert_consistent_through(harness.database)


@BOTH
async def test_attempt_reports_the_receipt_that_a_failed_test_closes(harness, source, send, lost):
    await harness.create(source="shop")
    await send(harness, source)
    recorded = await harness.queue.record([script_failure(await harness.claim())])
    assert list(recorded.closed.values()) == ([] if lost else ["closed_incomplete"])


@BOTH
async def test_only_a_real_event_is_reported_as_exhausted(harness, source, send, lost):
    await harness.create(source="shop")
    await harness.create(name="pager", event_types=["relay.delivery.*"])
    await send(harness, source)
    await exhaust(harness)
    assert await harness.count("journal where type = 'relay.delivery.exhausted'") == lost


@BOTH
async def test_only_a_real_event_is_resent_for_a_missing_ack(harness, source, send, lost):
    endpoint = await harness.create(source="shop")
    await send(harness, source)
    await unacknowledged(harness, endpoint["id"], max_generations=5)
    assert await harness.count("deliveries where status = 'pending'") == lost


@BOTH
async def test_only_a_real_event_that_waits_raises_an_alarm(harness, source, team, send, lost):
    await team.subscribe()
    await Consumer.create(harness, source="shop")
    await send(harness, source)
    await age_deliveries(harness)
    await harness.sql("update deliveries set due_at = now() - interval '1 day'")
    assert bool((await harness.get("/v1/signals")).json()["oldest_open_receipt"]["receipt_id"]) == lost
    assert len(await team.hear(60) + await team.hear(60)) == lost


async def test_waiting_test_leaves_a_recoverys_probe_to_a_real_event(harness, source):
    await harness.create(source="shop")
    await send_real(harness, source)
    await exhaust(harness)
    tested = await send_test(harness, source)
    await harness.sql(
        "update endpoint_state set breaker = 'open', opened_at = now(), cooldown_until = now() + interval '1 hour',"
        " last_error = 'connect_refused'"
    )
    assert (await recover(harness))["count"] == 1
    first = await harness.claim()
    assert (first.event_id, first.is_free) == (tested["event_id"], False)
    await exhaust(harness, first)
    await harness.sql("update endpoint_state set probe_search.probed_early_at = now() - interval '5 seconds'")
    assert (await harness.claim()).is_free


async def test_resend_by_id_completes_a_test_that_one_handler_rejected(harness, source):
    for name in ("good", "bad"):
        await harness.create(name=name, source="shop")
    path = f"/v1/receipts/{(await send_test(harness, source))['receipt_id']}"
    good, bad = (await claim_due(harness.queue, batch=2, token=new_id(), lease_seconds=60)).deliveries
    dead = attempt_record(bad, DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, dead_reason=DeadReason.EXHAUSTED)
    await harness.queue.record([attempt_record(good, DeliveryTransition.ACK, OutcomeClass.SUCCESS), dead])
    for result in (exhaust, succeed):
        assert (await harness.get(path)).json()["outcome"] == "closed_incomplete"
        await harness.send("POST", f"{path}/redrive")
        await result(harness)
    assert (await harness.get(path)).json()["outcome"] == "delivered_after_redrive"
    await assert_consistent_through(harness.database)


@pytest.mark.own_database
async def test_upgrade_discards_the_failed_tests_of_0_5_0(harness, source):
    await install_released_function(harness, "discard_failed_test")
    await harness.create(source="shop")
    for send in (send_test, send_real):
        await send(harness, source)
        await exhaust(harness)
    await harness.sql("update deliveries set discarded_at = null")
    await harness.sql("update receipts set discarded = 0, outcome = null, closed_at = null")
    await send_test(harness, source)
    await exhaust(harness)
    (backfill,) = (files("relay.store") / "migrations").glob("*_discard_failed_tests.backfill.sql")

    (first,) = await harness.sql(backfill.read_text(), None)
    (last,) = await harness.sql(backfill.read_text(), first["cursor"])

    assert last["cursor"] is None
    receipts = sorted((each["test"], each["discarded"]) for each in await harness.pages("/v1/receipts"))
    assert receipts == [(False, 0), (True, 1), (True, 1)]
    await assert_consistent_through(harness.database)
