"""Relay's own resends never leave a `latest_only` endpoint on an old state, even if a later event is hard to find."""

import os

import pytest

from relay.domain import ids
from relay.store.dead_letters.jobs import BulkSteps
from relay.store.maintenance.retention import Retention
from relay.store.queue.ordering import OrderChangeSteps
from relay.store.replays.steps import ReplaySteps
from tests.gateway.api.harness import ENDPOINTS
from tests.services.resending.recoveries import SINCE, SKIPPING, finish, recover, resume_without_recovery, start
from tests.services.resending.recoveries import step as step_recovery
from tests.services.scheduling.series import die, post_dead, upgrade
from tests.services.sources.management import authenticate, patch
from tests.services.sources.rejections import fix, mistyped, retry, send
from tests.support.consistency import assert_consistent_through
from tests.support.failing import exhaust, gone
from tests.support.latest_only import LatestOnly
from tests.support.partitions import backdate, prune_day
from tests.support.vendor_requests import vendor_secret

START_JOB = """
    insert into dead_letter_jobs (tenant, id, is_discard, filters, actor, actor_tenant)
    select tenant, id, false, '{}', 'test', tenant from endpoints
"""
AWAIT_ACK = """
    update deliveries set lease_token = null, lease_until = null, received_at = now() - interval '1 hour'
    where status = 'in_flight'
"""


async def resend(latest, way, **options):
    """Return the numbers of queued events and of those that may be outdated."""
    harness = latest.harness
    if way == "recovery":
        result = await recover(harness, **options)
    elif way == "dead letters":
        result = (await harness.send("POST", "/v1/dead-letters/redrive", SINCE | options)).json()
    else:
        path = f"{ENDPOINTS}/{latest.endpoint['id']}/replays"
        await harness.send("POST", path, SINCE | {"mode": way} | options)
        while await ReplaySteps(harness.database, entropy=os.urandom).take_step():
            pass
        (result,) = await harness.sql("select * from replays order by created_at desc limit 1")
    return result["count"], result.get("maybe_outdated", 0)


@pytest.mark.parametrize(
    ("way", "is_upgrade"), [("recovery", False), ("recovery", True), ("dead letters", False), ("missing", False)]
)
async def test_skipped_event_stays_replaced_if_the_later_one_loses_its_key(harness, way, is_upgrade):
    latest = await LatestOnly.create(harness, delay=0, **SKIPPING)
    await latest.post("a1")
    await gone(harness, (await latest.claim())["a1"])
    await latest.post("a2", "b1")
    await latest.post("a-keyless", key=None)
    await resume_without_recovery(harness, latest.endpoint)
    await latest.post("a3")
    assert await latest.drain() == ["a3"]
    await latest.erase("a3")
    if is_upgrade:
        await upgrade(harness)
    named = {"reason": "endpoint_disabled"} if way == "dead letters" else {}
    assert await resend(latest, way, dry_run=True, **named) == await resend(latest, way, **named) == (2, 0)
    assert await latest.drain() == ["a-keyless", "b1"]
    await assert_consistent_through(harness.database)

    await latest.resend("a2")
    assert await latest.drain() == ["a2"]


@pytest.mark.parametrize("way", ["recovery", "dead letters"])
async def test_erasure_keeps_nothing_of_a_key_and_holds_back_no_other_keys_dead_letter(harness, way):
    latest = await LatestOnly.create(harness, delay=0, on_dead_letter="skip")
    await post_dead(latest, "a1")
    for name in ("a2", "a3"):
        await latest.post(name, key=name)
        await latest.drain()
        await latest.erase(name)
    assert len(await harness.sql("select distinct series, order_key from deliveries where status = 'delivered'")) == 1
    assert (await resend(latest, way), await latest.drain()) == ((1, 0), ["a1"])


async def test_dry_run_does_not_count_an_outdated_dead_letter(harness):
    latest = await LatestOnly.create(harness, delay=0)
    await latest.post("a1", "a2")
    await latest.drain()
    await latest.resend("a1")
    await exhaust(harness, (await latest.claim())["a1"])
    assert await resend(latest, "dead letters", dry_run=True) == await resend(latest, "dead letters") == (0, 0)


@pytest.mark.parametrize("way", ["recovery", "dead letters", "job"])
async def test_nothing_old_is_sent_while_series_are_assigned(harness, way):
    latest = await LatestOnly.create(harness, delay=0, on_dead_letter="skip")
    await latest.turn(on=False)
    await post_dead(latest, "a1")
    await latest.post("a2")
    await latest.drain()
    if way == "recovery":
        recovery = await start(harness)
        while not await harness.count("recovery_tasks where started_at is not null"):
            await step_recovery(harness)
    await harness.sql("update endpoints set latest_only = true")
    await harness.sql("insert into order_changes (endpoint_id, keeps_retries) select id, true from endpoints")
    if way == "recovery":
        for _ in range(5):
            await step_recovery(harness)
    elif way == "job":
        await harness.sql(START_JOB)
        await BulkSteps(harness.database, entropy=os.urandom).take_step()
        assert await harness.sql("select count, maybe_outdated from dead_letter_jobs") == [(0, 1)]
    else:
        assert await resend(latest, way) == (0, 1)
    while await OrderChangeSteps(harness.database).take_step():
        pass
    if way == "recovery":
        await finish(harness, recovery)
    assert (await latest.drain(), await latest.replaced()) == ([], {"a1": "a2"})


async def test_requeue_after_an_ack_timeout_stays_ahead_of_a_later_event(harness):
    latest = await LatestOnly.create(harness, delay=0)
    await latest.post("a1")
    await latest.claim()
    await harness.sql(AWAIT_ACK)
    await latest.post("a2")
    assert await latest.drain() == []
    assert len(await harness.database.fetch("reconcile", 10, 1.0, 3, "no ack")) == 1
    assert await latest.drain() == ["a1", "a2"]


@pytest.mark.parametrize("later", ["waiting", "delivered", "dead"])
async def test_retried_rejection_keeps_the_time_of_its_first_arrival(harness, later):
    await authenticate(harness)
    latest = await LatestOnly.create(harness, delay=0, on_dead_letter="skip", event_types=["github.*"])
    source = await mistyped(harness, ordering_key_from="body:id")
    assert await send(harness, source, b'{"id": "k", "n": 1}', event_id="old") == 401
    await fix(harness, source)
    assert await send(harness, source, b'{"id": "k", "n": 2}', event_id="new") == 200
    sent = await latest.drain() if later == "delivered" else []
    if later == "dead":
        await die(latest, "new")
    assert await retry(harness, source) == {"accepted": 1}
    sent += await latest.drain()
    await recover(harness)
    assert (sent + await latest.drain(), await latest.replaced()) == (["new"], {"old": "new"})
    await latest.resend("old")
    assert await latest.drain() == ["old"]


async def test_retried_rejection_replaces_what_arrived_before_it(harness):
    await authenticate(harness)
    latest = await LatestOnly.create(harness, delay=0, event_types=["github.*"])
    source = await mistyped(harness, ordering_key_from="body:id")
    await fix(harness, source)
    assert await send(harness, source, b'{"id": "k", "n": 1}', event_id="first") == 200
    await die(latest, "first")
    await patch(harness, source, secret=vendor_secret("github", "wrong"))
    for name in ("second", "third"):
        assert await send(harness, source, b'{"id": "k", "n": "%s"}' % name.encode(), event_id=name) == 401
    await fix(harness, source)
    assert await retry(harness, source) == {"accepted": 2}
    assert (await latest.drain(), await latest.replaced()) == (["third"], {"first": "third", "second": "third"})


@pytest.mark.parametrize("way", ["recovery", "dead letters", "failed"])
async def test_dead_letter_is_held_back_if_a_later_event_expired_before_the_option_was_on(harness, way):
    latest = await LatestOnly.create(harness, delay=0, on_dead_letter="skip")
    await latest.turn(on=False)
    await post_dead(latest, "a1")
    await latest.post("a2")
    await latest.drain()
    await harness.sql("select clear_payloads(array[receipt_id], array[id]) from deliveries where status = 'delivered'")
    await latest.turn(on=True)
    await latest.erase("a2")
    assert (await resend(latest, way), await latest.drain()) == ((0, 1), [])
    await latest.turn(on=False)
    assert (await resend(latest, way), await latest.drain()) == ((1, 0), ["a1"])


async def miss_then_deliver(latest, *, is_unsubscribed=False):
    """Have `a2` and a keyless event skipped, or unrouted if the endpoint is unsubscribed. Then deliver `a3`."""
    path = f"{ENDPOINTS}/{latest.endpoint['id']}"
    await latest.post("z1", key=None)
    await gone(latest.harness, (await latest.claim())["z1"])
    if is_unsubscribed:
        await latest.harness.send("PATCH", path, {"event_types": ["other"]})
    await latest.post("a2")
    await latest.post("a-keyless", key=None)
    if is_unsubscribed:
        await latest.harness.send("PATCH", path, {"event_types": latest.endpoint["event_types"]})
    await resume_without_recovery(latest.harness, latest.endpoint)
    await latest.post("a3")
    assert await latest.drain() == ["a3"]


async def test_event_that_was_delivered_before_the_option_is_a_missed_ones_successor(harness):
    latest = await LatestOnly.create(harness, delay=0, **SKIPPING)
    await latest.turn(on=False)
    await miss_then_deliver(latest)
    await latest.resend("z1")
    await latest.drain()
    await latest.turn(on=True)
    assert (await resend(latest, "recovery"), await latest.drain()) == ((1, 0), ["a-keyless"])


@pytest.mark.parametrize(("endpoint_age", "expected"), [(50, (2, 1)), (0, (3, 0))])
async def test_missed_event_is_held_back_if_its_successor_may_have_been_pruned(harness, endpoint_age, expected):
    latest = await LatestOnly.create(harness, delay=0, **SKIPPING)
    await miss_then_deliver(latest, is_unsubscribed=True)
    await harness.sql("update endpoints set created_at = now() - make_interval(days => $1)", endpoint_age)
    aged = await backdate(harness.database, [row["id"] for row in await harness.sql("select id from receipts")], 40)
    await prune_day(Retention(harness.database), ids.day_of(aged[0]), 30)
    assert await harness.count("deliveries where status = 'delivered'") == 0
    assert await resend(latest, "dead letters", since="2020-01-01T00:00:00Z") == expected
