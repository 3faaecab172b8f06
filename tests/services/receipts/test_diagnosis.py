"""A receipt's diagnosis is true in every state. The API and the dispatcher's queue bring about each one."""

import json
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest

from relay.cli.output.blocked import next_commands
from relay.domain import ids
from relay.domain.delivery.diagnosis_codes import DiagnosisCode
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import EndpointFeedback, OutcomeClass
from relay.extras.ui.wording import has_failed
from relay.services.receipts.models import DeliveryShown
from relay.services.receipts.views import list_delivery
from relay.store.queue.acks import AckStore
from relay.wording.durations import format_timestamp
from tests.gateway.api.harness import attempt_record, new_id
from tests.services.failures.outage import Outage
from tests.services.receipts.diagnosis import ERROR, Case
from tests.services.resending.recoveries import ordered_outage, recover, start_queueing
from tests.services.resending.replays import replay
from tests.support.failing import exhaust, fail, gone, succeed, sweep
from tests.support.pull import Consumer, expire_leases

ROOT = Path(__file__).parents[3]


@pytest.fixture
async def case(harness):
    await harness.health.record_heartbeat(new_id(), "dispatcher")
    return Case(harness)


def test_codes_are_documented_in_order_of_precedence():
    guide = (ROOT / "docs/reference/rules.md").read_text()
    table = guide[guide.index("| Code |") :]
    assert sorted(DiagnosisCode, key=lambda code: table.index(f"`{code}`")) == list(DiagnosisCode)


async def test_event_on_its_way(harness, case):
    await case.start()
    await case.expect("queued", "ledger")
    await case.fail()
    await case.expect("queued", ERROR)
    claimed = await harness.claim()
    await case.expect("sending", ERROR)
    await succeed(harness, claimed)
    receipt = await case.expect("delivered", "ledger", without=[ERROR])
    assert (await harness.get(f"/v1/receipts/{receipt['receipt_id']}/wait")).json() == receipt
    await case.erase()
    await case.expect("delivered", "erased")


async def test_retry_has_its_error_and_time(case):
    await case.start()
    await case.fail(delay_seconds=600)
    (delivery,) = (await case.expect("retry"))["deliveries"]
    await case.expect("retry", ERROR, format_timestamp(delivery["next_attempt_at"]))


async def test_queue_without_a_dispatcher(harness, case):
    await case.start()
    await harness.sql("update heartbeats set reported_at = now() - interval '1 minute'")
    await case.expect("no_dispatcher")


async def test_skip_outlasts_a_change_of_the_subscription(harness, case):
    await case.start(when_disabled="skip", event_types=["invoice.*"])
    await gone(harness)
    skipped, unmatched = await case.post(), await case.post("order.paid")
    await case.edit(event_types=["order.*"])

    await case.expect("endpoint_disabled", "ledger", event=skipped)
    await case.expect("no_route", event=unmatched)


async def test_skip_lasts_until_its_recovery(harness, case):
    await case.start(when_disabled="skip")
    await gone(harness)
    await case.post()
    await case.expect("endpoint_disabled", "recover")
    await case.act("resume")
    await case.expect("endpoint_disabled", "recover")
    await recover(harness)
    await case.expect("queued")


async def test_dismissed_event_is_not_offered_to_a_recovery(harness, case):
    await case.start(when_disabled="skip")
    await gone(harness)
    await case.post()
    await case.act("dismiss")
    await case.expect("discarded", without=["recover"])


@pytest.mark.parametrize("unrouted", ["close", "dead_letter"])
async def test_endpoint_that_a_user_disabled_is_not_subscribed(harness, case, unrouted):
    await harness.sql("update tenants set unrouted = $1", unrouted)
    await case.start("disable", when_disabled="skip")
    await case.expect("no_subscribers")


async def test_delivery_that_waits_for_the_rest_of_a_recovery(harness, case):
    endpoint, events = await ordered_outage(harness)
    await start_queueing(harness, endpoint)
    await case.expect("order", "recovery", event=events[0])


async def test_unrouted_event(case):
    await case.start(event_types=["order.*"], filter={"data": {"total": 1}})
    await case.expect("no_route", "invoice.paid")
    await case.call("POST", "/v1/dead-letters/discard", {})
    await case.expect("discarded", "invoice.paid")
    await case.erase()
    await case.expect("erased")
    await case.post("order.paid")
    await case.expect("no_subscribers")


@pytest.mark.parametrize("how", ["resend", "replay"])
async def test_resend_is_not_a_failure(harness, case, how):
    await case.start()
    await case.fail()
    await succeed(harness)
    await (case.resend() if how == "resend" else replay(harness, case.endpoint, "all"))
    (delivery,) = (await case.expect("queued", "200", without=["fail", ERROR]))["deliveries"]
    assert (delivery["waiting_for"], delivery["last_error"]) == (None, None)
    assert not has_failed(DeliveryShown(**delivery))
    await case.act("pause")
    await case.expire()
    await case.expect("too_old", "200", without=["fail", ERROR])


async def test_expiry_is_not_quoted_as_the_attempts_error(case):
    await case.start()
    await case.fail()
    await case.expire()
    await case.expect("too_old", f'"{ERROR}"')


async def test_advice_for_a_dead_letter_follows_its_endpoint(harness, case):
    async def commands():
        receipt = await case.expect("endpoint_disabled", f'"{ERROR}"')
        return [each.strip("`") for each in next_commands(receipt)]

    await case.start(when_disabled="skip")
    recover = f"relay recover --endpoint {case.endpoint['id']}"
    await case.fail()
    await case.act("disable")
    assert await commands() == []
    await sweep(harness)
    assert await commands() == ["relay endpoints resume ledger", recover]
    await case.act("resume")
    assert await commands() == [recover]
    await case.act("remove")
    assert await commands() == ["relay dlq discard --endpoint ledger --reason endpoint_disabled"]


@pytest.mark.parametrize("reason", ["permanent_failure", "exhausted", "refused"])
async def test_failed_dead_letter(case, reason):
    await case.start()
    await case.fail(DeliveryTransition.DEAD_LETTER, dead_reason=DeadReason(reason))
    await case.expect(reason, ERROR)
    await case.call("POST", "/v1/dead-letters/discard", {})
    await case.expect("discarded", ERROR)
    await case.resend()
    await case.expect("queued", ERROR)
    await case.erase()
    await case.expect("erased", without=[ERROR])


@pytest.mark.parametrize("reason", ["too_large", "event_missing", "internal_error"])
async def test_unsent_dead_letter(harness, case, reason):
    await case.start()
    claimed = await harness.claim()
    await harness.queue.dead_letter_unsent([(claimed.id, claimed.lease_token)], DeadReason(reason), "local: no memory")
    await case.expect(reason, "no memory", without=["Attempt"])


async def test_dead_letters_outlive_their_retention(harness, case):
    unrouted = await case.post()
    await case.start()
    await exhaust(harness)
    await harness.sql("select expire_dead_letters(0, 10)")
    await case.expect("expired", "408")
    await case.expect("expired", "invoice.paid", event=unrouted)


async def test_stopped_endpoint(harness, case):
    await case.start("pause")
    await case.expect("paused")
    await case.act("disable")
    await case.expect("held_while_disabled", without=["paused"])
    await case.act("remove")
    await case.expect("endpoint_removed")
    await harness.queue.dead_letter_removed(batch=10)
    await case.expect("endpoint_removed")


async def test_delivery_that_needs_action_comes_first(harness, case):
    await harness.create(name="mail")
    await case.start("pause")
    await case.expect("paused", "ledger")
    await exhaust(harness)
    await case.expect("exhausted", "mail")


@pytest.mark.parametrize(("respond", "code"), [(succeed, "erased_after_sending"), (fail, "erased")])
async def test_erasure_in_flight(harness, case, respond, code):
    await case.start()
    claimed = await harness.claim()
    await case.erase()
    await case.expect("erased")
    await respond(harness, claimed)
    await case.expect(code)


async def test_erasure_during_a_canceling_script_does_not_claim_a_request(harness, case):
    await case.start()
    claimed = await harness.claim()
    canceled = [{"generation": 0, "attempt": 1, "revision": 1, "result": "canceled"}]
    await harness.sql("update deliveries set script_runs = $1::text::jsonb", json.dumps(canceled))
    await case.erase()
    await succeed(harness, claimed)
    await case.expect("erased")


async def test_wait_for_order_names_what_stops_the_line(harness, case):
    first = await case.start(ordering="endpoint")
    await case.expect("queued")
    await case.post()
    await harness.sql("select from advance_order_keys(100, '')")
    await case.expect("order", first["receipt_id"])
    await case.act("pause")
    await case.expect("paused")
    await case.act("resume")
    await exhaust(harness)
    await case.expect("behind_dead_letter", first["receipt_id"])
    await case.act("pause")
    await case.expect("paused", "dead letter")


async def test_explicit_ack(harness, case):
    await case.start(ack="explicit")
    for code in ("queued", "exhausted"):
        await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
        await case.expect("awaiting_ack", "200")
        await AckStore(harness.database).reconcile(batch=10, deadline_seconds=0, max_generations=2)
        await case.expect(code, "200", "acknowledgment", without=["fail"])


async def test_rate_limit(harness, case):
    await case.start(rate_per_second=0.01, burst=1)
    await succeed(harness)
    first, _ = await case.post(), await case.post()
    (next_up,) = (await case.expect("rate_limit", "UTC", event=first))["deliveries"]
    (behind,) = (await case.expect("rate_limit", without=["UTC"]))["deliveries"]
    assert next_up["next_attempt_at"] is not None
    assert (behind["waiting_for"], behind["next_attempt_at"]) == ("rate_limit", None)


@pytest.mark.parametrize("wait", ["retry", "scheduled"])
@pytest.mark.parametrize(("seconds", "has_time"), [(250, False), (900, True)])
async def test_later_attempt_has_a_time_only_if_the_backlog_ends_first(harness, case, wait, seconds, has_time):
    event = await case.start(rate_per_second=0.01, burst=1)
    await case.fail(delay_seconds=seconds)
    if wait == "scheduled":
        at = datetime.now(UTC) + timedelta(seconds=seconds)
        event = await harness.post_event(relay_deliver_at=at.isoformat())
    await harness.post_batch(5)
    (delivery,) = (await case.expect(wait, event=event))["deliveries"]
    assert (delivery["waiting_for"], delivery["next_attempt_at"] is not None) == (wait, has_time)


@pytest.mark.parametrize("fails_again", [False, True])
@pytest.mark.parametrize("backlog", [0, 5])
async def test_limit_does_not_change_whether_a_resend_has_failed(harness, case, fails_again, backlog):
    await case.start(rate_per_second=0.01, burst=1 + fails_again)
    await case.fail(DeliveryTransition.DEAD_LETTER, dead_reason=DeadReason.EXHAUSTED)
    await case.resend()
    if fails_again:
        await case.fail(delay_seconds=50)
    ((tenant, delivery),) = await harness.sql("select tenant, id from deliveries")
    for _ in range(backlog):
        await harness.post_event()
    assert has_failed(list_delivery(await harness.receipts.delivery(tenant, delivery))) is fails_again


async def test_retry_after(harness, case):
    await case.start()
    record = attempt_record(await harness.claim(), DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=429)
    await harness.queue.record([record._replace(endpoint_feedback=EndpointFeedback(responded=True, hold_seconds=600))])
    await case.expect("retry_after", "429")


async def test_full_slots_explain_only_a_delivery_that_is_due(harness, case):
    delayed = await case.start(max_in_flight=1)
    await case.fail(delay_seconds=600)
    await case.post()
    await harness.claim()
    await case.post()
    await harness.sql("update endpoint_state set full_at = now() + interval '1 minute'")
    await case.expect("endpoint_concurrency")
    await case.expect("retry", event=delayed)
    await harness.queue.claims.mark_capacity_waits([ids.parse(ids.ENDPOINT, case.endpoint["id"])])
    await case.expect("dispatcher_capacity", without=["max_in_flight"])


async def test_breaker_stays_the_cause_through_an_early_probe(harness, case):
    outage = Outage(harness)
    await outage.start(6)
    case.endpoint = {"id": outage.path.rpartition("/")[2]}
    await case.post()
    await case.expect("breaker", "UTC")
    probe = (await case.act("test")).json()
    await case.expect("breaker", without=["UTC"])
    claimed = await harness.claim()
    await case.expect("sending", event=probe)
    await case.expect("breaker", without=["UTC"])
    await succeed(harness, claimed)
    await case.expect("queued")


async def test_failed_first_attempt_behind_the_breaker_is_reported(harness, organization, case):
    organization.act_in("ada")
    outage = Outage(harness)
    await outage.start(5)
    await case.post("bad")
    await case.expect("queued")
    assert await outage.send(1) == ["bad"]
    await case.expect("breaker", '"500"')


async def test_dispatcher_crash(harness, case):
    await case.start()
    claimed = await harness.claim()
    await expire_leases(harness, record=False)
    await case.expect("lease_expired", "dispatcher")
    await harness.queue.reap(batch=10)
    await case.expect("queued", "lease_expired")
    await succeed(harness, claimed)
    await case.expect("queued", "200", "lease", without=["fail"])


@pytest.mark.parametrize(("delay", "code"), [(600, "retry"), (None, "internal_error")])
async def test_lost_result_is_not_blamed_on_the_endpoint(harness, case, delay, code):
    await case.start()
    await case.fail()
    claimed = await harness.claim()
    await harness.queue.release_unrecorded((claimed.id, claimed.lease_token), delay)
    await case.expect(code, "database", without=[ERROR])


async def test_pull_consumer(harness, case):
    consumer = await Consumer.create(harness)
    await case.post()
    idle = await case.expect("awaiting_consumer", without=["attempt"])
    leased = await consumer.receive()
    await case.expect("awaiting_ack")
    await consumer.settle("release", *leased)
    assert (await case.expect("awaiting_consumer"))["diagnosis"] == idle["diagnosis"]
    await consumer.receive()
    await expire_leases(harness, record=False)
    await case.expect("lease_expired", "consumer")
    await expire_leases(harness)
    await case.expect("awaiting_consumer", "lease_expired")
    await consumer.settle("nack", *await consumer.receive())
    await harness.sql("update deliveries set due_at = due_at + interval '1 minute'")
    await case.expect("retry", "nack")


@pytest.mark.parametrize("reason", ["exhausted", "too_old"])
async def test_dead_letter_keeps_its_error_after_its_attempts_expire(harness, reason):
    case = Case(harness)
    await case.start()
    if reason == "too_old":
        await case.fail(delay_seconds=600.0)
        await case.expire()
    else:
        await case.fail(DeliveryTransition.DEAD_LETTER, dead_reason=DeadReason.EXHAUSTED)
    before = await case.expect(reason, ERROR)
    await harness.sql("delete from delivery_attempts")
    await case.expect(reason, f'"{ERROR}"', before["diagnosis"]["text"].partition(":")[0])
