"""Cancel a waiting delivery or send it now, and read canceled and replaced deliveries."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.gateway.api.harness import ENDPOINTS, attempt_record
from tests.services.ordering.ordered_events import claim, drain, post
from tests.services.receipts.diagnosis import Case
from tests.services.resending.recoveries import recover
from tests.services.resending.replays import replay
from tests.services.scheduling.waiting import SCHEDULE, act, path, replace
from tests.support.asgi import call
from tests.support.failing import exhaust, succeed
from tests.support.pull import Consumer


@pytest.fixture
def case(harness):
    return Case(harness)


def steps(receipt):
    return [each["what"] for each in receipt["timeline"] if each["delivery_id"]]


async def test_canceled_delivery_is_not_sent_and_not_reported_as_received(harness, case):
    event = await case.start()
    shown = await act(harness, event, "cancel")
    assert (shown["canceled"], shown["canceled_by"], shown["boundary"]) == (True, "user", "B3")
    receipt = await case.expect("canceled", "user", without=["transformation", "Delivered"])
    assert (receipt["state"], steps(receipt)) == ("closed", ["canceled"])
    assert (await harness.get(f"{ENDPOINTS}/{case.endpoint['id']}")).json()["health"] == "unknown"
    assert not await claim(harness)
    assert not await harness.pages("/v1/receipts?state=delivered")


async def test_replaced_delivery_names_the_newer_event_until_it_is_pruned(harness, case):
    event = await case.start()
    newer = await case.post()
    await replace(harness, event, newer)
    receipt = await case.expect("superseded", newer["receipt_id"], newer["event_id"], event=event)
    (shown,) = receipt["deliveries"]
    assert (shown["replaced_by"], shown["replaced_by_event_id"]) == (newer["receipt_id"], newer["event_id"])
    assert steps(receipt) == ["replaced"]
    await harness.sql("delete from receipts where outcome is null")
    (shown,) = (await case.expect("superseded", newer["receipt_id"], event=event))["deliveries"]
    assert (shown["canceled_by"], shown["replaced_by_event_id"]) == ("newer_event", None)


async def test_cancel_frees_a_key_and_keeps_the_failed_attempts(harness, case):
    await harness.create(ordering="key")
    bad, parked, _ = await post(harness, "a", "b", "c")
    claimed = (await claim(harness))["a"]
    await harness.queue.record(
        [attempt_record(claimed, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, delay_seconds=600)]
    )
    await act(harness, parked, "cancel")
    assert not await claim(harness)
    await act(harness, bad, "cancel")
    assert await drain(harness) == ["c"]
    assert [each["outcome_class"] for each in (await harness.get(path(bad))).json()["attempts"]] == ["retryable"]


async def test_late_attempt_and_ack_leave_the_delivery_canceled(harness, case):
    event = await case.start()
    claimed = await harness.claim()
    await harness.sql("update deliveries set lease_until = now() - interval '1 second'")
    await harness.queue.reap(batch=1)
    await act(harness, event, "cancel")
    assert (await harness.queue.record([attempt_record(claimed, DeliveryTransition.ACK, OutcomeClass.SUCCESS)])).lost
    acked = await case.call("POST", f"/v1/receipts/{event['receipt_id']}/acks", {"consumer": "ledger"})
    assert [acked.json()[name] for name in ("canceled", "delivery_state", "outcome")] == [
        True,
        "canceled",
        "closed_incomplete",
    ]
    await case.expect("canceled", "attempt 1")


async def test_pull_consumer_does_not_receive_a_canceled_delivery(harness):
    consumer = await Consumer.create(harness)
    await act(harness, await harness.post_event(), "cancel")
    assert not await consumer.receive()


@pytest.mark.parametrize("mode", ["missing", "failed", "all"])
async def test_replay_and_recovery_revive_nothing(harness, case, mode):
    canceled = await case.start()
    await case.fail(delay_seconds=600)
    await act(harness, canceled, "cancel")
    await replace(harness, await case.post(), canceled)
    assert await replay(harness, case.endpoint, mode) == 0
    await recover(harness)
    await case.call("POST", f"/v1/receipts/{canceled['receipt_id']}/redrive")
    assert await harness.count("deliveries where canceled_at is not null") == 2


async def test_resend_clears_the_marks_and_keeps_the_history(harness, case):
    event = await case.start()
    await act(harness, event, "cancel")
    assert not (await act(harness, event, "redrive"))["canceled"]
    await exhaust(harness)
    await case.expect("exhausted", without=["Delivered"])
    await recover(harness)
    await succeed(harness)
    assert steps(await case.expect("delivered")) == ["canceled", "redriven", "dead_lettered", "redriven", "acked"]
    assert len(await harness.pages("/v1/receipts?state=delivered")) == 1


@pytest.mark.parametrize("verb", ["cancel", "send-now"])
async def test_delivery_that_is_not_waiting_is_a_conflict(harness, case, verb):
    async def refusal():
        reply = await harness.send("POST", f"{path(case.event)}/{verb}")
        return reply.status, reply.code

    await case.start()
    claimed = await harness.claim()
    refusals = [await refusal()]
    await succeed(harness, claimed)
    refusals.append(await refusal())
    await act(harness, await case.post(), "cancel")
    refusals.append(await refusal())
    await case.post()
    await exhaust(harness)
    assert [*refusals, await refusal()] == [(409, "not_waiting")] * 4


async def test_repeated_cancel_with_one_key_returns_the_first_response(harness, case):
    url, headers = f"{path(await case.start())}/cancel", [*harness.default_headers, ("idempotency-key", "once")]
    first, second = [await call(harness.app, "POST", url, headers=headers) for _ in range(2)]
    assert (second.status, second.json()) == (202, first.json())


async def test_send_now_ends_a_planned_wait_and_a_backoff(harness, case):
    event = await case.start()
    await harness.sql(SCHEDULE)
    assert not await claim(harness)
    assert (await act(harness, event, "send-now"))["waiting_for"] is None
    await case.fail(delay_seconds=600)
    assert not await claim(harness)
    await act(harness, event, "send-now")
    assert len(await claim(harness)) == 1


async def test_send_now_waits_for_its_key_and_for_a_paused_endpoint(harness):
    endpoint = f"{ENDPOINTS}/{(await harness.create(ordering='key'))['id']}"
    first, second = await post(harness, "a", "b")
    await harness.sql(SCHEDULE)
    assert not await claim(harness)
    shown = await act(harness, second, "send-now")
    assert (shown["waiting_for"], shown["waiting_for_event"]["event_id"]) == ("order", "a")
    assert not await claim(harness)
    await harness.send("POST", f"{endpoint}/pause")
    assert (await act(harness, first, "send-now"))["waiting_for"] == "paused"
    assert not await claim(harness)
    await harness.send("POST", f"{endpoint}/resume")
    assert await drain(harness) == ["a", "b"]
