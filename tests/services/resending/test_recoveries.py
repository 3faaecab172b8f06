"""Test recoveries through the API. The tests take the dispatcher's steps themselves."""

import asyncio
import json
from contextlib import suppress
from datetime import timedelta

import asyncpg
import pytest

from relay.store.erasure.customers import CustomerDeletions
from relay.store.jobs.history import MAX_RUNNING
from relay.store.jobs.steps import StepFailed
from tests.gateway.api.harness import ENDPOINTS, new_id
from tests.services.failures.disabling import act
from tests.services.failures.operational_events import subscribe
from tests.services.ordering.ordered_events import claim as claim_ordered
from tests.services.ordering.ordered_events import drain
from tests.services.resending.recoveries import (
    PATH,
    SINCE,
    TINY,
    finish,
    ordered_outage,
    outage,
    recover,
    start,
    start_queueing,
    state,
    step,
)
from tests.services.resending.replays import pending
from tests.support.claiming import claim_due
from tests.support.consistency import assert_consistent_through
from tests.support.failing import age_deliveries, exhaust, fail, gone, sweep
from tests.support.installation import eventually


async def test_recovery_sends_exactly_what_the_outage_cost(harness):
    await harness.post_event()
    endpoint, missed = await outage(harness, 4, filter={"$not": {"data": {"type": "invoice.voided"}}})
    await harness.send("DELETE", f"/v1/receipts/{missed.pop()['receipt_id']}/payload")
    await harness.send("POST", "/v1/dead-letters/discard", {"receipt_id": missed.pop()["receipt_id"]})
    await harness.post_event("invoice.voided")
    await harness.send("POST", f"{ENDPOINTS}/{(await harness.create(name='other'))['id']}/test")
    audited = await harness.count("audit")

    counted = await recover(harness, dry_run=True)
    assert (await state(harness, endpoint), await pending(harness, endpoint)) == ("disabled", {})
    assert await harness.count("audit") == audited
    done = await recover(harness)

    for shown in (counted, done):
        assert (shown["count"], shown["redriven"], shown["replayed"], shown["endpoints"]["enabled"]) == (3, 3, 0, 1)
    assert (await pending(harness, endpoint)).keys() == {each["receipt_id"] for each in missed}
    assert await harness.count("audit where action = 'endpoint.resume'") == 1
    assert (await recover(harness))["count"] == 0
    await assert_consistent_through(harness.database)


@pytest.mark.parametrize(("dry_run", "steps"), [(True, 1), (False, 2)])
async def test_endpoint_with_few_events_takes_few_steps(harness, dry_run, steps):
    await outage(harness)
    path = await start(harness, dry_run=dry_run)

    for _ in range(steps):
        await step(harness)

    assert await harness.count("recovery_tasks") == 0
    assert (await finish(harness, path))["count"] == 2


async def test_future_since_is_rejected(harness):
    reply = await harness.send("POST", PATH, {"since": "2999-01-01"})
    assert (reply.status, reply.json()["errors"][0]["pointer"]) == (422, "/since")
    assert await harness.count("recoveries") == 0


async def test_since_excludes_earlier_dead_letters_and_skipped_events(harness):
    await outage(harness)
    await harness.sql("select pg_sleep(0.002)")
    skewed = harness.api.state.deps.runtime.now() + timedelta(seconds=30)
    assert (await recover(harness, since=skewed.isoformat()))["count"] == 0
    assert (await recover(harness))["count"] == 2


async def test_long_retry_delay_and_open_breaker_are_cut_short(harness):
    await harness.create()
    posted = await harness.post_event()
    await fail(harness)
    await harness.sql("update deliveries set due_at = now() + interval '5 hours'")
    await harness.sql("update endpoint_state set breaker = 'open', opened_at = now(), cooldown_until = now() + '1h'")

    assert (await recover(harness))["endpoints"]["probed"] == 1
    assert (await harness.claim()).event_id == posted["event_id"]


@pytest.mark.parametrize(("cause", "then"), [("manual", "disable"), ("failing", "disable"), ("failing", "pause")])
async def test_endpoint_that_a_user_stopped_is_left_alone(harness, cause, then):
    endpoint, _ = await outage(harness, cause=cause)
    await act(harness, endpoint, then)
    shown = await recover(harness, endpoint=endpoint["id"])
    assert (shown["count"], shown["endpoints"]["left_alone"], await state(harness, endpoint)) == (0, 1, "disabled")


@pytest.mark.parametrize(("cause", "count"), [("manual", 1), ("failing", 2), ("gone", 2)])
async def test_past_period_is_recovered_except_what_passed_while_a_user_had_it_disabled(harness, cause, count):
    endpoint, _ = await outage(harness, cause=cause)
    await act(harness, endpoint, "resume")
    assert (await recover(harness))["count"] == count


async def test_events_skipped_before_a_user_also_disabled_the_endpoint_are_recovered(harness):
    endpoint, missed = await outage(harness)
    for _ in range(2):
        await act(harness, endpoint, "disable")
        await harness.post_event()
    await act(harness, endpoint, "resume")
    await recover(harness)
    assert (await pending(harness, endpoint)).keys() == {each["receipt_id"] for each in missed}


@pytest.mark.parametrize("narrow", [{"event_types": ["invoice.*"]}, {"filter": {"type": "invoice.paid"}}])
async def test_event_must_match_the_subscription_of_its_time(harness, narrow):
    endpoint, missed = await outage(harness, **narrow)
    path = f"{ENDPOINTS}/{endpoint['id']}"
    await harness.post_event("order.paid")
    await harness.send("PATCH", path, {"event_types": ["*"], "filter": None})
    missed.append(await harness.post_event("order.paid"))
    missed.append(await harness.post_event("order.voided"))
    await harness.send("PATCH", path, {"event_types": ["*.paid"]})
    await recover(harness)
    assert (await pending(harness, endpoint)).keys() == {each["receipt_id"] for each in missed}


async def test_endpoint_that_returned_410_must_be_named(harness):
    endpoint, _ = await outage(harness, cause="gone")
    assert (await recover(harness))["endpoints"]["left_alone"] == 1
    assert (await recover(harness, endpoint=endpoint["name"]))["count"] == 2


@pytest.mark.parametrize("recoveries", [1, 2])
async def test_dead_skipped_and_live_events_arrive_once_in_journal_order(harness, recoveries):
    _, events = await ordered_outage(harness)
    for _ in range(recoveries):
        await start(harness)
    arrived = []

    while await step(harness):
        if len(events) < 14:
            events.append(await harness.post_event())
        arrived += await drain(harness)

    assert arrived == [each["event_id"] for each in events]


async def test_dead_letter_goes_ahead_of_the_delivery_that_has_the_turn(harness):
    await harness.create(ordering="endpoint", on_dead_letter="skip")
    events = await harness.post_batch(3)
    for outcome in (exhaust, fail):
        await outcome(harness, *(await claim_ordered(harness)).values())
    await recover(harness)
    assert await drain(harness) == [each["event_id"] for each in events]


async def test_cancel_halfway_keeps_the_order(harness):
    endpoint, events = await ordered_outage(harness)
    path = await start_queueing(harness, endpoint)
    await harness.send("DELETE", path)
    events.append(await harness.post_event())

    assert (await finish(harness, path))["status"] == "canceled"
    assert await drain(harness) == [each["event_id"] for each in events]


async def test_cancel_stops_an_unordered_endpoint_and_the_next_recovery_sends_the_rest(harness):
    endpoint, missed = await outage(harness, 5)
    path = await start_queueing(harness, endpoint)
    await harness.send("DELETE", path)
    assert (await finish(harness, path))["count"] == TINY.page
    assert (await recover(harness))["count"] == len(missed) - TINY.page


@pytest.mark.parametrize("stop", ["pause", "disable"])
async def test_stop_halfway_keeps_the_order(harness, stop):
    endpoint, events = await ordered_outage(harness)
    path = await start_queueing(harness, endpoint)
    events.append(await harness.post_event())
    await act(harness, endpoint, stop)

    await finish(harness, path)
    assert await drain(harness) == []
    await act(harness, endpoint, "resume")
    assert await drain(harness) == [each["event_id"] for each in events]


async def test_pause_halfway_queues_no_more_for_an_unordered_endpoint(harness):
    endpoint, _ = await outage(harness, 4)
    path = await start_queueing(harness, endpoint)
    await act(harness, endpoint, "pause")
    assert (await finish(harness, path))["count"] == TINY.page


async def test_erasure_applies_to_listed_events_and_maximum_age_does_not(harness):
    endpoint, missed = await outage(harness, 4, max_age_seconds=600)
    path = await start_queueing(harness, endpoint)
    await harness.send("DELETE", f"/v1/receipts/{missed.pop()['receipt_id']}/payload")
    await finish(harness, path)
    await age_deliveries(harness)
    await harness.sql("update deliveries set redriven_at = now() - interval '1 hour'")
    await sweep(harness)
    assert await harness.count("deliveries where status = 'pending'") == len(missed)


async def test_ordered_endpoint_is_probed_when_its_hold_ends(harness):
    await harness.create(ordering="endpoint")
    events = await harness.post_batch(3)
    await fail(harness, *(await claim_ordered(harness)).values())
    await harness.sql("update endpoint_state set breaker = 'open', opened_at = now(), cooldown_until = now() + '1h'")
    await recover(harness)
    assert not (await claim_due(harness.queue, batch=1, token=new_id(), lease_seconds=60)).deliveries
    assert list(await claim_ordered(harness)) == [events[0]["event_id"]]


async def test_endpoint_that_is_disabled_again_ends_its_part(harness):
    endpoint, _ = await outage(harness)
    path = await start(harness)
    await step(harness)
    await harness.post_event()
    await gone(harness)
    assert (await finish(harness, path))["endpoints"]["incomplete"] == 1
    assert await state(harness, endpoint) == "disabled"


async def test_list_waits_for_appends_from_before_the_enabling(harness):
    await outage(harness)
    path = await start(harness)
    async with harness.database.transaction() as earlier:
        await earlier.execute("select rules from versions")
        for _ in range(5):
            await step(harness)
        assert (await harness.get(path)).json()["examined"] == 0
    assert (await finish(harness, path))["count"] == 2


async def test_operational_event_that_was_routed_before_the_enabling_is_recovered(harness):
    endpoint, _ = await outage(harness, event_types=["invoice.*", "relay.endpoint.deleted"])
    await subscribe(harness, "relay.endpoint.deleted")
    other = await harness.create(event_types=["unused"])
    await harness.sql("update tenants set operational_events = true")
    event = {"type": "relay.endpoint.deleted", "endpoint_id": other["id"].removeprefix("ep_")}
    blocked = "select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
    async with harness.database.transaction() as large_append:
        await large_append.execute("select from journal_heads for no key update")
        append = asyncio.create_task(
            harness.sql("select append_operational_events($1::text::jsonb)", json.dumps([event]))
        )
        await eventually(lambda: harness.sql(blocked), 60.0, "the event waits for its partition")
        path = await start(harness, endpoint=endpoint["name"])
        for _ in range(5):
            await step(harness)
        assert await state(harness, endpoint) == "active"
    await append
    await finish(harness, path)
    assert len(await pending(harness, endpoint)) == 3


@pytest.mark.parametrize(
    "work",
    ["create temporary table other (id integer)", "lock versions, journal, schema_backfills in access share mode"],
    ids=["another application", "a backup"],
)
async def test_list_does_not_wait_for_unrelated_transactions(harness, work):
    await outage(harness)
    path = await start(harness)
    async with harness.database.transaction() as earlier:
        await earlier.execute(work)
        for _ in range(5):
            await step(harness)
        assert (await harness.get(path)).json()["count"] == 2


async def outages(harness, organization):
    """Give two customers an outage each, and act as their organization."""
    for uid in ("ada", "bob"):
        organization.act_in(uid)
        await outage(harness)
    organization.act_in(None)


async def test_tenant_parameter_selects_customers(harness, organization):
    await outages(harness, organization)
    for query, count in (("", 0), ("?tenant=ada", 2), ("?tenant=*", 4)):
        assert (await recover(harness, query, dry_run=True))["count"] == count
    path = await start(harness, include_customers=True)
    assert (await finish(harness, path))["count"] == 4
    organization.act_in("ada")
    assert [(await harness.send(method, path)).status for method in ("GET", "DELETE")] == [404, 404]
    assert (await recover(harness, "?tenant=*", dry_run=True))["count"] == 0  # Its own were resent above.


async def test_error_for_a_customers_endpoint_names_the_parameter_that_finds_it(harness, organization):
    organization.act_in("ada")
    endpoint, missed = await outage(harness)
    organization.act_in(None)

    refused = await harness.send("POST", PATH, SINCE | {"endpoint": endpoint["name"]})

    assert refused.status == 404
    assert "?tenant=*" in refused.json()["detail"]
    assert (await recover(harness, "?tenant=*", endpoint=endpoint["id"]))["count"] == len(missed)


async def test_error_does_not_offer_the_tenant_parameter_to_a_tenant_without_customers(harness):
    key = await harness.credentials.key("admin")
    harness.default_headers[:] = [("Authorization", f"Bearer {key.secret}")]
    refused = await harness.send("POST", PATH, SINCE | {"endpoint": "unknown"})
    assert refused.status == 404
    assert "?tenant=*" not in refused.json()["detail"]


async def test_search_waits_for_a_full_batch_of_tasks(harness, organization):
    await outages(harness, organization)
    await start(harness, "?tenant=*")
    at_once = set()
    while await step(harness):
        at_once.add(await harness.count("recovery_tasks"))
    assert max(at_once) == TINY.tenants


async def test_stuck_customer_is_given_up_while_the_other_recovers(harness, organization):
    await outages(harness, organization)
    for uid in ("ada", "bob"):
        organization.act_in(uid)
        await act(harness, *await harness.pages(ENDPOINTS), "resume")
    organization.act_in(None)
    path = await start(harness, "?tenant=*")
    errors = set()
    holder = await asyncpg.connect(harness.dsn)
    try:
        await holder.execute("begin")
        await holder.execute("select from deliveries where tenant = $1 for update", organization.customers["ada"])
        while (shown := (await harness.get(path)).json())["status"] == "running":
            errors.add(shown["last_error"])
            await harness.sql("update recovery_tasks set next_step_at = now()")
            with suppress(StepFailed):
                await step(harness)
    finally:
        await holder.close()
    assert any(errors)
    assert (shown["count"], shown["endpoints"]["recovered"], shown["endpoints"]["incomplete"]) == (2, 1, 1)


async def test_customer_that_is_deleted_meanwhile_gets_nothing(harness, organization):
    await outages(harness, organization)
    path = await start(harness, "?tenant=*")
    while not (started := await harness.sql("select tenant from recovery_tasks")):
        await step(harness)
    await CustomerDeletions(harness.database).start(started[0]["tenant"])
    assert (await finish(harness, path))["count"] == 2


async def test_dead_letter_of_a_pull_endpoint_is_queued_again(harness):
    created = await harness.send("POST", ENDPOINTS, {"name": "laptop", "transport": "pull"})
    posted = await harness.post_event()
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    await recover(harness)
    assert (await pending(harness, created.json())).keys() == {posted["receipt_id"]}


async def test_bad_input_and_too_many_recoveries_are_rejected(harness):
    for body, status in (
        ({"since": "soon"}, 422),
        (SINCE | {"endpoint": ""}, 422),
        (SINCE | {"endpoint": "unknown"}, 404),
    ):
        assert (await harness.send("POST", PATH, body)).status == status
    assert (await harness.send("POST", f"{PATH}?dry_run=true", SINCE)).code == "bad_filter"
    for _ in range(MAX_RUNNING):
        await start(harness)
    assert (await harness.send("POST", PATH, SINCE)).code == "limit_reached"
