"""Tests for disabling endpoints, for the maximum age of deliveries, and for keeping customers out of alerts."""

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.telemetry.events import DeadLettered
from relay.store.queue.expiry import ExpiryStore
from tests.gateway.api.harness import ENDPOINTS, attempt_record
from tests.services.signals.doctor import local_doctor
from tests.support.failing import age_deliveries, exhaust, fail, fail_for, gone, succeed, sweep


async def state(harness, endpoint):
    return (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()["state"]


async def outcomes(harness):
    rows = await harness.sql("select coalesce(dead_reason::text, status::text) from deliveries order by id")
    return [row[0] for row in rows]


async def test_endpoint_is_disabled_once_it_has_only_failed_for_its_limit(harness):
    endpoint = await harness.create(disable_after_seconds=100)
    await harness.post_event()
    await fail(harness, status_code=404)
    await fail_for(harness, 60)
    assert await state(harness, endpoint) == "active"
    await succeed(harness)
    await harness.post_event()
    await fail(harness)
    await fail_for(harness, 60)
    assert await state(harness, endpoint) == "active"
    await fail_for(harness, 60)
    assert await state(harness, endpoint) == "disabled"
    assert await outcomes(harness) == ["delivered", "pending"]


@pytest.mark.parametrize("change", [("POST", "/resume"), ("PATCH", "", {"url": "https://example.com/new"})])
async def test_failure_period_restarts(harness, change):
    endpoint = await harness.create(disable_after_seconds=100)
    await harness.post_event()
    await fail(harness)
    await fail_for(harness, 60)
    method, suffix, *body = change
    await harness.send(method, f"{ENDPOINTS}/{endpoint['id']}{suffix}", *body)
    await fail(harness)
    await fail_for(harness, 60)
    assert await state(harness, endpoint) == "active"


@pytest.mark.parametrize("cause", ["gone", "failing", "manual"])
async def test_every_way_of_disabling_skips_until_resumed(harness, cause):
    endpoint = await harness.create(when_disabled="skip", disable_after_seconds=100)
    await harness.post_event()
    claimed = await harness.claim()
    await harness.post_event()
    if cause == "gone":
        await gone(harness, claimed)
    elif cause == "failing":
        await fail(harness, claimed)
        await fail_for(harness, 100)
    else:
        assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/disable")).json()["state"] == "disabled"
        await fail(harness, claimed)
    await sweep(harness)
    await harness.post_event()
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/resume")
    await harness.post_event()
    first = "permanent_failure" if cause == "gone" else "endpoint_disabled"
    skipped = [] if cause == "manual" else ["endpoint_disabled"]
    assert await outcomes(harness) == [first, "endpoint_disabled", *skipped, "pending"]


async def test_held_deliveries_queue_until_the_option_changes(harness):
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"
    await harness.send("POST", f"{path}/disable")
    await harness.post_event()
    await sweep(harness)
    assert await outcomes(harness) == ["pending"]
    await harness.send("PATCH", path, {"when_disabled": "skip"})
    await harness.post_event()
    await sweep(harness)
    assert await outcomes(harness) == ["endpoint_disabled"]


async def test_old_deliveries_expire_in_batches_and_a_redrive_restarts_their_age(harness):
    for limit in (None, 60, None, 60, None):
        await harness.create(max_age_seconds=limit)
    await harness.post_event()
    store = ExpiryStore(harness.database)
    assert await store.expire_deliveries(batch=10) == []
    await age_deliveries(harness)
    assert [len(await store.expire_deliveries(batch=1)) for _ in range(3)] == [1, 1, 0]
    assert sorted(await outcomes(harness)) == ["pending"] * 3 + ["too_old"] * 2
    for (delivery,) in await harness.sql("select id from deliveries where status = 'dead'"):
        await harness.send("POST", f"/v1/deliveries/{delivery}/redrive")
    await sweep(harness)
    assert await outcomes(harness) == ["pending"] * 5


async def test_age_counts_from_the_event_and_spares_an_attempt_in_progress(harness):
    await harness.create(max_age_seconds=60)
    await harness.post_event()
    await age_deliveries(harness)
    claimed = await harness.claim()
    await sweep(harness)
    assert await outcomes(harness) == ["in_flight"]
    await harness.queue.record([attempt_record(claimed, DeliveryTransition.RETRY, OutcomeClass.RETRYABLE)])
    await sweep(harness)
    assert await outcomes(harness) == ["too_old"]


@pytest.mark.parametrize(("customer", "alerts"), [(None, True), ("ada", False)])
async def test_only_the_operators_endpoints_raise_alerts(harness, organization, customer, alerts):
    organization.act_in(customer)
    path = f"{ENDPOINTS}/{(await harness.create(when_disabled='hold'))['id']}"
    await harness.post_event()
    await exhaust(harness)
    await harness.post_batch(25)
    await harness.sql("update journal set committed_at = now() - interval '1 hour'")
    await harness.sql("update deliveries set due_at = now() - interval '1 hour'")
    await harness.sql("update endpoint_state set breaker = 'open', cooldown_until = now() - interval '1 hour'")
    await harness.sql("update endpoint_state set tokens_at = now() - interval '1 hour', full_at = null")
    async with harness.health.reporting() as reporter:
        measured = await reporter.measure()
    signals = (await harness.get("/v1/signals")).json()
    await harness.send("POST", f"{path}/disable")
    disabled = [each for each in await local_doctor(harness.database) if each.check.startswith("endpoint ")]
    assert [each.level for each in disabled] == ["warning"]
    await harness.send("DELETE", path)
    (removed,) = [each for each in harness.recorder.events if isinstance(each, DeadLettered)]
    assert [
        measured.oldest_open_receipt_age > 900,
        measured.oldest_pending_age > 60,
        bool(measured.open_breakers),
        bool(measured.dead_by_consumer),
        signals["oldest_open_receipt"]["verdict"] == "page",
        not removed.is_customer,
    ] == [alerts] * 6
