"""Test payload retention through the API. The tests take the dispatcher's steps themselves."""

import asyncio
import os
import time

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.operations.doctor.backlog import diagnose_backlog
from relay.store.erasure.expiry import PayloadExpiry
from relay.store.maintenance.retention import DEFAULT_RETENTION
from tests.gateway.api.harness import DEADLINE
from tests.services.erasure.expiry import age, retain, sweep
from tests.services.failures.disabling import disable
from tests.services.resending.recoveries import outage, recover
from tests.services.resending.replays import deliver, finish, start
from tests.support.database import tables_containing

MARKER = "Lovelace"


async def make_dead_letter(harness):
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, dead_reason=DeadReason.TOO_OLD, reason=MARKER
    )


async def test_payload_is_held_until_it_is_delivered_and_then_gone_everywhere(harness, organization):
    await retain(organization, 600)
    await harness.create()
    accepted = (await harness.send("POST", "/v1/events", {"type": "invoice.paid", "name": MARKER})).json()
    receipt = f"/v1/receipts/{accepted['receipt_id']}"
    assert await sweep(harness, after=600) == 1
    await make_dead_letter(harness)
    assert (await sweep(harness), await harness.count("payload_expiries")) == (1, 0)
    assert await tables_containing(harness, MARKER) >= {"journal", "deliveries", "delivery_attempts"}

    await harness.send("POST", f"{receipt}/redrive")
    await deliver(harness)
    outcome = (await harness.get(receipt)).json()["outcome"]
    assert (await sweep(harness), await harness.count("payload_expiries")) == (0, 0)
    assert await tables_containing(harness, MARKER) == await tables_containing(harness, "thanks") == set()
    assert (await harness.get(receipt)).json()["outcome"] == outcome
    assert (await harness.get(f"{receipt}/payload")).status == 410


async def test_changed_settings_apply_to_stored_events(harness, organization):
    for customer, count in (("ada", 25), ("bob", 2), ("cyd", 1)):
        organization.act_in(customer)
        await harness.post_batch(count)
    assert await sweep(harness, after=1000) == 28
    await retain(organization, 2000)
    assert await sweep(harness) == 28
    await retain(organization, 500, "cyd")
    assert await sweep(harness) == 27
    await retain(organization, 9000, "bob")
    await retain(organization, None)
    assert await sweep(harness, after=2000) == 27
    await retain(organization, 2000)
    assert await sweep(harness) == 2
    await retain(organization, None, "bob")
    assert await sweep(harness) == 0


async def test_tenants_take_turns(harness, organization):
    await retain(organization, 600)
    await harness.post_batch(30)
    organization.act_in("bob")
    quiet = await harness.post_event()
    await age(harness, 600)
    await PayloadExpiry(harness.database, 4).take_step()
    assert (await harness.get(f"/v1/receipts/{quiet['receipt_id']}/payload")).status == 410


async def make_ready(harness, organization, count):
    """Give each of the three customers `count` payloads that are ready to be erased."""
    await retain(organization, 600)
    for customer in organization.customers:
        organization.act_in(customer)
        await harness.post_batch(count)
    await age(harness, 600)
    await harness.sql("select find_expired_payloads(100)")


async def erased_by_tenant(harness):
    return [row[0] for row in await harness.sql("select count(erased_at) from journal group by tenant order by tenant")]


async def test_step_in_progress_does_not_hold_up_another_process(harness, organization):
    await make_ready(harness, organization, 2)
    async with harness.database.transaction() as other:
        await other.execute("select find_expired_payloads(100), expire_payloads('', 3)")
        assert await PayloadExpiry(harness.database, 3).take_step()
        assert await erased_by_tenant(harness) == [1, 1, 1]
    assert await erased_by_tenant(harness) == [2, 2, 2]


async def test_idle_step_does_not_cost_later_tenants_their_turn(harness, organization):
    await make_ready(harness, organization, 3)
    expiry = PayloadExpiry(harness.database, 1)
    for _ in range(3):
        await expiry.take_step()
        async with harness.database.transaction() as other:
            await other.execute("select from payload_expiries for update")
            assert not await expiry.take_step()
    assert await erased_by_tenant(harness) == [1, 1, 1]


async def test_retry_and_erasure_after_expiry_store_nothing(harness, organization):
    await retain(organization, 600)
    await sweep(harness)
    first = await harness.post_event(idempotency_key="once", relay_subject="grace")
    assert await sweep(harness, after=600) == 0
    assert await harness.post_event(idempotency_key="once", relay_subject="grace") == first
    erasure = (await harness.send("POST", "/v1/erasures", {"subject": "grace"})).json()
    assert (erasure["status"], await sweep(harness), await harness.count("event_subjects")) == ("done", 0, 0)


async def test_void_event_keeps_its_payload_for_a_retry(harness, organization):
    await retain(organization, 600)
    await harness.post_event()
    await harness.sql("update receipts set void_at = now(), outcome = null, closed_at = null")
    assert await sweep(harness, after=600) == 1
    await harness.sql("update receipts set void_at = now() - interval '1 day'")
    assert await sweep(harness, after=600) == 0


@pytest.mark.parametrize("fields", [{}, {"filter": {"type": "invoice.paid"}}])
async def test_replay_counts_expired_events(harness, organization, fields):
    await retain(organization, 600)
    await harness.post_batch(2)
    await harness.post_event("other.type")
    await sweep(harness, after=600)
    await harness.post_event()
    path = await start(harness, await harness.create(event_types=["invoice.paid"], **fields))
    await finish(harness)
    shown = (await harness.get(path)).json()
    assert (shown["count"], shown["expired"], await harness.count("deliveries")) == (1, 2, 1)


async def test_skipped_events_expire_with_their_payloads(harness, organization):
    await retain(organization, 600)
    _, (_, *skipped) = await outage(harness, skipped=3)
    assert await sweep(harness, after=500) == 4
    assert await sweep(harness, after=100) == 1

    for event in skipped:
        assert (await harness.get(f"/v1/receipts/{event['receipt_id']}")).json()["outcome"] == "expired"
    shown = await recover(harness)
    assert (shown["redriven"], shown["replayed"], shown["expired"]) == (1, 0, 3)


async def test_backlog_that_a_disabling_ended_keeps_its_payloads(harness, organization):
    await retain(organization, 600)
    endpoint = await harness.create(when_disabled="skip")
    await harness.post_batch(2)
    await disable(harness, endpoint, "gone")

    assert await sweep(harness, after=600) == 3


async def test_skipped_event_expires_while_another_endpoint_holds_its_payload(harness, organization):
    await retain(organization, 600)
    await disable(harness, await harness.create(when_disabled="skip"), "gone")
    await harness.create()
    event = await harness.post_event()

    assert await sweep(harness, after=600) == 2
    receipt = (await harness.get(f"/v1/receipts/{event['receipt_id']}")).json()
    assert sorted(each["state"] for each in receipt["deliveries"]) == ["discarded", "pending"]
    await deliver(harness)
    assert await sweep(harness) == 1


@pytest.mark.parametrize("skew", [-7200, 7200])
async def test_expiry_does_not_depend_on_the_gateways_clock(harness, organization, skew):
    await retain(organization, 600)
    await sweep(harness)
    await harness.post_event()
    skewed = ids.uuid7(int(time.time() + skew) * 1000, os.urandom(ids.ENTROPY_BYTES))
    await harness.sql("with moved as (update receipts set id = $1) update journal set receipt_id = $1", skewed)
    assert await sweep(harness) == 1
    assert await sweep(harness, after=600) == 0


async def test_held_payload_expires_after_its_event_is_voided(harness, organization):
    await retain(organization, 600)
    await harness.create()
    await harness.post_event()
    assert await sweep(harness, after=600) == 1
    await harness.sql("update receipts set void_at = now() - interval '1 day'")
    assert await sweep(harness) == 0


@pytest.mark.parametrize("way", ["resend", "replay"])
async def test_sending_a_closed_event_again_holds_its_payload(harness, organization, way):
    await retain(organization, 600)
    await harness.create()
    accepted = await harness.post_event()
    await deliver(harness)
    if way == "resend":
        await harness.send("POST", f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive")
    else:
        await start(harness, await harness.create(name="second"))
        await finish(harness)
    assert await sweep(harness, after=600) == 1
    await deliver(harness)
    assert await sweep(harness) == 0


async def test_doctor_reports_each_stage_that_falls_behind(harness, organization):
    async def is_reported(after=0):
        await age(harness, after)
        return "payloads" in [each.check for each in await diagnose_backlog(harness.database, DEFAULT_RETENTION)]

    await retain(organization, 600)
    assert [await is_reported(), await is_reported(after=3600)] == [False, True]
    await sweep(harness)
    await harness.post_event()
    assert [await is_reported(), await is_reported(after=3600)] == [False, True]
    async with harness.database.transaction() as holder:
        await holder.execute("select from receipts for no key update")
        await sweep(harness)
        await sweep(harness, after=3600)
        assert await is_reported()
    await harness.create()
    await harness.post_event()
    assert await sweep(harness, after=3600) == 1
    assert not await is_reported(after=3600)


async def test_locked_event_delays_only_itself(harness, organization):
    await retain(organization, 600)
    await harness.post_batch(3)
    async with harness.database.transaction() as holder:
        await holder.execute("select from receipts order by id limit 1 for no key update")
        assert await sweep(harness, after=600) == 1
    assert await sweep(harness, after=1) == 0


@pytest.mark.parametrize("path", ["receipts/{receipt_id}", "deliveries/{deliveries[0][id]}"])
async def test_redrive_that_waited_for_an_expiry_is_rejected(harness, organization, path):
    await retain(organization, 600)
    await harness.create()
    accepted = await harness.post_event()
    await make_dead_letter(harness)
    assert await sweep(harness, after=600) == 1
    await harness.send("POST", "/v1/dead-letters/discard", {})
    async with asyncio.timeout(DEADLINE), harness.database.transaction() as sweeper:
        await sweeper.execute("select expire_payloads('', 10)")
        redrive = asyncio.create_task(harness.send("POST", f"/v1/{path.format(**accepted)}/redrive"))
        while not await sweeper.fetch("select from pg_locks where pg_backend_pid() = any (pg_blocking_pids(pid))"):
            pass
    assert (await redrive).status == 409
    assert await harness.sql("select from deliveries where status = 'pending'") == []


async def test_invalid_settings_are_rejected(harness, organization):
    values = [{"payload_retention_seconds": each} for each in (0, 1.5, "1", True, 2**31)]
    for fields in (*values, {"svix_payload_retention": True}, {"svix_payload_retention": None}):
        assert (await harness.send("PATCH", "/v1/tenants/ada", fields)).status == 422
