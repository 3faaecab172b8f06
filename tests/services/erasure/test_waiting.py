"""An erasure by subject waits for the deliveries that are in progress, and for no others."""

import os
from datetime import UTC, datetime, timedelta

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.erasure.payloads import BATCH, ErasureSteps
from relay.store.jobs.steps import failing_jobs
from relay.store.replays.steps import ReplaySteps
from tests.services.ordering.ordered_events import claim as claim_ordered
from tests.services.resending.recoveries import outage, recover
from tests.support.consistency import assert_consistent_through
from tests.support.failing import exhaust, fail


async def erase(harness, **fields):
    return (await harness.send("POST", "/v1/erasures", {"subject": "ada", **fields})).json()


async def check_again(harness, erasure):
    """Run the erasure's next pass, and return its progress."""
    await harness.sql("update erasures set next_step_at = now()")
    while await ErasureSteps(harness.database).take_step() is not None:
        await harness.sql("update erasures set next_step_at = 'infinity' where next_step_at > now()")
    return (await harness.get(f"/v1/erasures/{erasure['id']}")).json()


def progress(erasure):
    return erasure["status"], erasure["count"], erasure["discarded"]


async def test_announcement_of_a_deletion_arrives_before_it_is_erased(harness):
    await harness.create()
    await harness.post_event("user.deleted", relay_subject="ada")

    erasure = await erase(harness)

    assert progress(erasure) == progress(await check_again(harness, erasure)) == ("running", 0, 0)
    wait = datetime.fromisoformat(erasure["deadline"]) - datetime.fromisoformat(erasure["created_at"])
    assert wait == timedelta(days=1)
    assert await failing_jobs(harness.database, 10) == []
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    finished = await check_again(harness, erasure)
    assert (progress(finished), finished["deadline"]) == (("done", 1, 0), None)


@pytest.mark.parametrize(
    "options", [{"delay_seconds": 3600}, {"ordering": "key", "latest_only": True}, {"transport": "pull", "url": None}]
)
async def test_wait_ends_at_the_deadline(harness, options):
    await harness.create(**options)
    await harness.post_event(relay_subject="ada", relay_ordering_key="ada")
    erasure = await erase(harness)
    assert progress(erasure) == ("running", 0, 0)

    await harness.sql("update erasures set wait_until = now()")

    assert progress(await check_again(harness, erasure)) == ("done", 1, 1)


async def test_now_overtakes_a_waiting_erasure(harness):
    await harness.create()
    await harness.post_event(relay_subject="ada")
    waiting = await erase(harness)

    assert progress(await erase(harness, now=True)) == ("done", 1, 1)
    assert progress(await check_again(harness, waiting)) == ("done", 0, 0)


async def test_scheduled_delivery_is_discarded_at_once(harness):
    await harness.create()
    await harness.post_event(relay_subject="ada", relay_deliver_at=(datetime.now(UTC) + timedelta(hours=1)).isoformat())

    assert progress(await erase(harness)) == ("done", 1, 1)


async def test_waiting_event_loses_its_dead_letters_and_gets_no_new_delivery(harness):
    await harness.create(name="failing")
    await harness.create(name="slow", delay_seconds=3600)
    event = await harness.post_event(relay_subject="ada")
    receipt = f"/v1/receipts/{event['receipt_id']}"
    await exhaust(harness)

    erasure = await erase(harness)

    assert progress(erasure) == ("running", 0, 1)
    assert (await harness.get("/v1/dead-letters")).json()["data"] == []
    shown = (await harness.get(receipt)).json()
    assert (shown["state"], shown["erased_at"]) == ("open", None)
    deliveries = [f"/v1/deliveries/{each['id']}" for each in event["deliveries"]]
    assert {(await harness.send("POST", f"{each}/redrive")).status for each in (receipt, *deliveries)} == {409}
    late = await harness.create(name="late")
    replay = await harness.send(
        "POST", f"/v1/endpoints/{late['id']}/replays", {"mode": "missing", "since": "2020-01-01T00:00:00Z"}
    )
    assert replay.status == 202
    await ReplaySteps(harness.database, entropy=os.urandom).take_step()
    assert (await harness.count("deliveries"), (await harness.sql("select status from replays"))[0][0]) == (2, "done")

    (pending,) = await harness.sql("select id from deliveries where status = 'pending'")
    await harness.send("POST", f"/v1/deliveries/{pending['id']}/cancel")
    assert progress(await check_again(harness, erasure)) == ("done", 1, 1)
    assert (await harness.get(receipt)).json()["outcome"] == "closed_incomplete"


async def test_delivery_that_dies_during_the_wait_is_discarded(harness):
    await harness.create()
    await harness.post_event(relay_subject="ada")
    erasure = await erase(harness)

    await exhaust(harness)

    assert (await harness.send("POST", "/v1/dead-letters/redrive", {"reason": "exhausted"})).json()["count"] == 0
    assert progress(await check_again(harness, erasure)) == ("done", 1, 1)


async def test_backlog_does_not_delay_the_events_behind_it(harness):
    await harness.create(event_types=["slow"])
    for _ in range(BATCH // 100 + 1):
        await harness.send("POST", "/v1/events/batch", [{"type": "slow", "payload": 1, "subject": "ada"}] * 100)
    unrouted = await harness.post_event("other", relay_subject="ada")
    erasure = await erase(harness)
    await harness.create(name="late", event_types=["other"])

    assert (await harness.send("POST", f"/v1/receipts/{unrouted['receipt_id']}/redrive")).status == 409
    assert (await harness.send("POST", "/v1/dead-letters/redrive", {"reason": "no_route"})).json()["count"] == 0
    assert progress(await check_again(harness, erasure)) == ("running", 1, 0)


async def test_recovery_sends_no_waiting_event_that_the_endpoint_skipped(harness):
    await outage(harness, name="disabled")
    await harness.create(name="slow", delay_seconds=3600)
    await harness.post_event(relay_subject="ada")
    erasure = await erase(harness)

    recovery = await recover(harness)

    assert (recovery["count"], await harness.count("deliveries where discarded_at is not null")) == (2, 1)
    assert progress(await check_again(harness, erasure)) == ("running", 0, 1)


async def test_erasure_reports_the_skipped_event_that_it_discards(harness):
    await outage(harness, skipped=1)
    await harness.post_event("user.deleted", relay_subject="ada")

    assert progress(await erase(harness)) == ("done", 1, 1)


async def test_recovery_restarts_the_retry_that_an_erasure_waits_for(harness):
    await harness.create()
    await harness.post_event("user.deleted", relay_subject="ada")
    await fail(harness)
    await harness.sql("update deliveries set due_at = now() + interval '2 days'")
    erasure = await erase(harness)

    recovery = await recover(harness)

    assert (recovery["expired"], await harness.count("deliveries")) == (0, 1)
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    assert progress(await check_again(harness, erasure)) == ("done", 1, 0)


async def test_discarded_dead_letter_frees_its_ordering_key(harness):
    await harness.create(ordering="key")
    await harness.create(name="slow", delay_seconds=3600)
    await harness.post_event(relay_subject="ada", relay_ordering_key="k")
    await harness.post_event(relay_ordering_key="k")
    await exhaust(harness, *(await claim_ordered(harness)).values())
    assert not await claim_ordered(harness)

    assert progress(await erase(harness)) == ("running", 0, 1)

    assert len(await claim_ordered(harness)) == 1
    await assert_consistent_through(harness.database)
