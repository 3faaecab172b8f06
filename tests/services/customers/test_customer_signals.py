"""Tests for the customers in an organization's signals."""

import itertools
from dataclasses import replace

import pytest

from relay.domain.delivery.lifecycle import DeadReason
from relay.store.db import statements
from relay.store.db.errors import StoreUnavailable
from relay.store.queue.expiry import ExpiryStore
from relay.store.signals.customer_totals import ROUND_SECONDS, CustomerTotalsRecorder
from relay.store.signals.signals import SignalStore
from relay.store.signals.workload import read_busy_workload
from relay.store.stats.activity import read_customer_activity
from tests.gateway.api.harness import ENDPOINTS
from tests.services.customers.signals import fail_all, make_large
from tests.support.failing import exhaust, fail_for, succeed
from tests.support.installation import eventually
from tests.support.organizations import UIDS, create_organization

ALL = "/v1/signals?include_customers=true"


async def totals(harness, organization):
    return (await SignalStore(harness.database).read(organization.id)).customers


async def counts(harness, organization):
    activity = (await totals(harness, organization)).activity
    return activity.failing, activity.active, activity.is_widespread


async def report(harness, recorder=None):
    """Do what the reporting dispatcher does."""
    async with harness.health.reporting() as reporter:
        await reporter.measure()
        await SignalStore(harness.database).aggregate_dead_letters()
        return await (recorder or CustomerTotalsRecorder(lambda: 0.0)).save(reporter)


async def test_totals_include_customers_on_request(harness, organization):
    await fail_all(harness, organization)
    oldest = await harness.post_event()
    await harness.sql("update journal set committed_at = now() - interval '1 hour'")
    organization.act_in()
    await harness.create(event_types=["invoice.*"])
    await harness.post_event()
    own, whole = [(await harness.get(path)).json() for path in ("/v1/signals", ALL)]
    expected = {"active": 3, "failing": 3, "common_error": "http_408", "new_dead_letters": {"exhausted": 3}}
    assert own["customers"].items() >= expected.items()
    assert [(each["depth"]["pending"], each["depth"]["dead"]) for each in (own, whole)] == [(1, 0), (2, 3)]
    added = whole["throughput"]["accepted_per_second"] - own["throughput"]["accepted_per_second"]
    assert added == pytest.approx(4 / 60)
    expected = {"receipt_id": oldest["receipt_id"], "tenant": organization.customers["cyd"], "verdict": "warn"}
    assert whole["oldest_open_receipt"].items() >= expected.items()


async def test_other_callers_see_nothing_of_the_customers(harness, organization):
    await fail_all(harness, organization)
    organization.act_in()
    ada = organization.customers["ada"]
    token = (await harness.send("POST", f"/v1/tenants/{ada}/portal-sessions", {})).json()["token"]
    await create_organization(harness, "acct_rival")
    rival = (await harness.get(ALL)).json()
    assert (rival["customers"]["active"], rival["depth"]["dead"]) == (0, 0)
    harness.default_headers.clear()
    key = await harness.credentials.key("admin", tenant=ada)
    customer = (await harness.get(ALL, ("Authorization", f"Bearer {key.secret}"))).json()
    assert (customer["customers"], customer["depth"]["dead"]) == (None, 1)
    assert (await harness.get(ALL, ("Authorization", f"Bearer {token}"))).status == 403


async def test_each_disabled_endpoint_is_reported_with_its_customer(harness, organization):
    await fail_all(harness, organization)
    await harness.sql(
        "update endpoint_state set failing_since = failing_since - interval '200 seconds',"
        " outage_since = outage_since - interval '200 seconds'"
    )
    checked = await ExpiryStore(harness.database).check_failing(batch=100)
    stored = await harness.sql("select name, tenant, id from endpoints where status = 'disabled'")
    assert len(stored) == len(UIDS)
    assert {event.endpoint for event in checked.disabled} == set(map(tuple, stored))


async def test_customers_that_relay_disabled_count_until_they_are_abandoned(harness, organization):
    path = await fail_all(harness, organization)
    await fail_for(harness, 200)
    assert (await harness.get(path)).json()["state"] == "disabled"
    await harness.sql("update endpoint_state set first_failed_at = now() - interval '6 days'")
    assert await counts(harness, organization) == (3, 3, True)
    await harness.sql("update endpoint_state set first_failed_at = now() - interval '8 days'")
    assert await counts(harness, organization) == (0, 0, False)


@pytest.mark.parametrize(("method", "action"), [("POST", "/pause"), ("POST", "/disable"), ("DELETE", "")])
async def test_endpoint_that_a_user_stopped_does_not_count(harness, organization, method, action):
    await harness.send(method, await fail_all(harness, organization) + action)
    assert await counts(harness, organization) == (2, 2, False)


async def test_disabling_an_endpoint_after_relay_did_ends_the_page(harness, organization):
    path = await fail_all(harness, organization)
    await fail_for(harness, 200)
    await harness.send("POST", f"{path}/disable")
    assert await counts(harness, organization) == (2, 2, False)


async def test_large_organization_gets_the_same_totals_from_the_dispatcher(harness, organization):
    await fail_all(harness, organization)
    await harness.post_event()
    assert await report(harness) == 0
    live = await totals(harness, organization)
    await make_large(harness, organization)
    organization.act_in()
    assert (await harness.get(ALL)).json().items() >= {"customers": None, "customers_unmeasured": True}.items()
    assert await report(harness) == 1
    await succeed(harness)
    stored = await totals(harness, organization)
    async with harness.database.connection() as connection:
        assert await read_customer_activity(connection, organization.id) == live.activity
    assert (stored.activity, stored.workload.depth) == (live.activity, live.workload.depth)
    assert stored.workload.new_dead_letters == {DeadReason.EXHAUSTED: 3}
    assert stored.workload.accepted_per_second == live.workload.accepted_per_second
    assert stored.workload.oldest_open.id == live.workload.oldest_open.id
    await report(harness)
    assert await counts(harness, organization) == (2, 3, False)
    await harness.sql("delete from tenants where name = 'Idle'")
    await report(harness)
    assert await harness.count("customer_totals") == 0


CHANGES = {
    "in flight": "update deliveries set status = 'in_flight', lease_token = id, lease_until = now()"
    " where tenant = $1 and status = 'pending'",
    "scheduled": "update deliveries set scheduled_for = now() + interval '1 day', due_at = now() + interval '1 day'"
    " where tenant = $1 and status = 'pending'",
    "only failing": "with forgotten as (delete from dead_letters_noted) delete from deliveries where tenant = $1",
    "skipped": "update deliveries set status = 'dead', dead_at = now(), dead_reason = 'endpoint_disabled'"
    " where tenant = $1",
    "unrouted": "update receipts set unrouted_at = now() where tenant = $1",
    "paused": "update endpoints set status = 'paused' where tenant = $1",
    "removed endpoint": "update endpoints set removed_at = now() where tenant = $1",
    "removed customer": "update tenants set removed_at = now() where id = $1",
}


def without_times(workload):
    queues = replace(workload.queues, late_seconds=0)
    return replace(workload, at=None, oldest_open=replace(workload.oldest_open, age=0), queues=queues)


@pytest.mark.parametrize("change", CHANGES.values(), ids=CHANGES)
async def test_stored_workload_equals_the_live_one(harness, organization, change):
    """The change affects the customer with the oldest open receipt. The organization's own is older still."""
    await fail_all(harness, organization)
    organization.act_in()
    await harness.create(event_types=["invoice.*"])
    for uid in (None, *UIDS):
        organization.act_in(uid)
        await harness.post_event()
    await harness.sql(change, organization.customers["ada"])
    live = await totals(harness, organization)
    await make_large(harness, organization)
    assert await report(harness) == 1
    stored = await totals(harness, organization)
    assert without_times(stored.workload) == without_times(live.workload)


async def test_healthy_customers_add_throughput_without_a_search_for_their_backlog(harness, organization):
    for uid in (None, *UIDS):
        organization.act_in(uid)
        endpoint = await harness.create()
        await harness.post_event()
        await succeed(harness)
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    await harness.sql(
        "with times as (select now() - unnest('{-60,35,40,100}'::interval[]) as at),"
        " explicit as (insert into acks_counted (tenant, at, acks) select $1, at, 5 from times)"
        " insert into recent_attempts (at, shard, endpoints, buckets, failed, acked, attempts)"
        " select at, get_byte(uuid_send(id), 15), array[id, id], '{1,1}', '{f,t}', '{t,f}', '{3,100}'"
        " from endpoints, times",
        organization.customers["ada"],
    )
    live = (await totals(harness, organization)).workload
    await make_large(harness, organization)
    await report(harness)
    assert replace((await totals(harness, organization)).workload, at=live.at) == live
    assert live.acked_per_second == 2 * (5 + 3 + 3) / 60
    assert [row["backlogged"] for row in await harness.sql(statements.text("busy_customers"))] == [[]]


async def test_stored_depth_counts_a_backlog_that_moves_between_customers(harness, organization, monkeypatch):
    async def queue_for(uid):
        organization.act_in(uid)
        await harness.create()
        await harness.post_event()

    async def move_and_read(*arguments):
        await succeed(harness)
        await queue_for("cyd")
        return await read_busy_workload(*arguments)

    await queue_for("ada")
    await make_large(harness, organization)
    monkeypatch.setattr("relay.store.signals.customer_totals.read_busy_workload", move_and_read)
    await report(harness)
    assert (await totals(harness, organization)).workload.depth.pending == 1


async def measured(harness):
    """Return the organizations whose totals were stored since the last call."""
    return [row[0] for row in await harness.sql("delete from customer_totals returning organization")]


async def make_two_large(harness, organization):
    for each in (organization, await create_organization(harness, "acct_other", ("zed",))):
        await make_large(harness, each)
        each.act_in(next(iter(each.customers)))
        await harness.create()
        await harness.post_event()
        await succeed(harness)


async def test_slow_organizations_take_turns(harness, organization):
    await make_two_large(harness, organization)
    recorder = CustomerTotalsRecorder(itertools.count(step=ROUND_SECONDS).__next__)
    rounds = []
    for _ in range(2):
        assert await report(harness, recorder) == 2
        rounds.append(await measured(harness))
    assert sorted(rounds) == [["acct_org"], ["acct_other"]]


@pytest.mark.own_database
async def test_organization_that_cannot_be_measured_does_not_hold_up_another(harness):
    await make_two_large(harness, await create_organization(harness))
    await harness.post_event()
    await exhaust(harness)
    await harness.sql(
        "create or replace function endpoints_of(p_tenants text[]) returns setof endpoints language plpgsql as $$ begin"
        " if p_tenants <> '{}' then raise query_canceled; end if; end $$"
    )
    recorder = CustomerTotalsRecorder(lambda: 0.0)
    with pytest.raises(StoreUnavailable):
        await report(harness, recorder)

    async def is_lock_free():
        async with harness.health.reporting() as reporter:
            return reporter is not None

    await eventually(is_lock_free, 30, "the failed reporter's session has ended")
    await report(harness, recorder)
    assert await measured(harness) == ["acct_org"]


@pytest.mark.parametrize(
    ("hours", "is_checked"),
    [(1, False), (-1, True), (None, True)],
    ids=["awaits a retry", "is due", "waits for its turn"],
)
async def test_organization_checks_a_customers_endpoint_only_for_a_backlog(harness, organization, hours, is_checked):
    organization.act_in("ada")
    await harness.create()
    await harness.post_event()
    await harness.post_event()
    await harness.sql("update deliveries set due_at = now() + interval '2 hours'")
    await harness.sql(
        "update deliveries set due_at = coalesce(now() + make_interval(hours => $1), parked_at())"
        " where id = (select id from deliveries limit 1)",
        hours,
    )

    suspects = await harness.sql("select tenant from suspect_endpoints(now(), 'infinity')")
    tenants = {row["tenant"] for row in suspects}
    assert organization.customers["ada"] in tenants
    assert (organization.id in tenants) == is_checked
