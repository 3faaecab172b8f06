"""With `latest_only`, a dead letter neither stalls a later event of its series nor overwrites it."""

import json
import os

import pytest

from relay.domain import ids
from relay.store.db.calls import on
from relay.store.dead_letters.requeue import Requeuer
from relay.store.queue.ordering import OrderChangeSteps
from relay.store.replays.sender import EventSender, endpoint_rule
from relay.store.replays.steps import ReplaySteps
from tests.gateway.api.harness import ENDPOINTS
from tests.services.resending.recoveries import SINCE, SKIPPING, finish, recover, resume_without_recovery, start
from tests.services.resending.recoveries import step as step_recovery
from tests.services.scheduling.series import PROVISIONAL, VOID, die, names, post_dead, upgrade
from tests.services.sources.management import authenticate, create_source
from tests.services.sources.rejections import send
from tests.support.consistency import assert_consistent_through
from tests.support.failing import exhaust, fail, gone, succeed
from tests.support.latest_only import LatestOnly
from tests.support.pull import Consumer
from tests.support.vendor_requests import source_fields

KILL = "update deliveries set status = 'dead', dead_at = now(), dead_reason = $1 where status = 'pending'"


@pytest.fixture(params=["block", "skip"])
async def latest(harness, request):
    return await LatestOnly.create(harness, delay=0, on_dead_letter=request.param)


async def post_canceled_by_script(latest, name):
    await latest.post(name)
    claimed = (await latest.claim())[name]
    runs = json.dumps([{"generation": 0, "attempt": 1, "revision": 1, "result": "canceled"}])
    await latest.harness.sql("update deliveries set script_runs = $2::text::jsonb where id = $1", claimed.id, runs)
    await succeed(latest.harness, claimed)


async def resend_in_bulk(latest, way):
    harness = latest.harness
    if way == "recovery":
        await recover(harness)
    elif way == "dead letters":
        selection = {"consumer": latest.endpoint["name"], **SINCE}
        assert (await harness.send("POST", "/v1/dead-letters/redrive", selection)).status < 300
    else:
        reply = await harness.send("POST", f"{ENDPOINTS}/{latest.endpoint['id']}/replays", SINCE | {"mode": way})
        assert reply.status == 202
        while await ReplaySteps(harness.database, entropy=os.urandom).take_step():
            pass


@pytest.mark.parametrize("is_early", [True, False])
async def test_later_event_replaces_a_dead_letter(harness, latest, is_early):
    await latest.post("a1")
    claimed = await latest.claim()
    steps = [latest.post("a2"), exhaust(harness, claimed["a1"])]
    for step in steps if is_early else reversed(steps):
        await step
        await latest.sequence()
    assert await harness.sql(VOID, "a2") == [("unknown",)]
    assert (await latest.drain(), await latest.replaced(), latest.closed.total()) == (["a2"], {"a1": "a2"}, 1)
    assert (await recover(harness))["count"] == 0
    await assert_consistent_through(harness.database)

    await latest.resend("a1")
    assert await latest.drain() == ["a1"]


async def test_every_reason_is_replaced(harness, latest):
    reasons = ("permanent_failure", "transformation_failed", "too_old", "endpoint_disabled", "endpoint_removed")
    for reason in (*reasons, "event_missing"):
        await latest.post(f"a-{reason}")
        await harness.sql(KILL, reason)
        await harness.sql("delete from journal where event_id = 'a-event_missing'")
        await latest.sequence()
        await latest.post(f"a-after-{reason}")
        assert await latest.drain() == [f"a-after-{reason}"]
        assert (await latest.replaced())[f"a-{reason}"] == f"a-after-{reason}"


async def test_recovered_dead_letter_that_dies_again_is_replaced(harness, latest):
    await post_dead(latest, "a1")
    await recover(harness)
    await latest.post("a2")
    await die(latest, "a1")
    assert (await latest.drain(), await latest.replaced()) == (["a2"], {"a1": "a2"})


async def fail_until_tomorrow(latest, claimed):
    await fail(latest.harness, claimed)
    await latest.harness.sql("update deliveries set due_at = now() + interval '1 day' where id = $1", claimed.id)


@pytest.mark.parametrize("is_early", [True, False])
@pytest.mark.parametrize("way", ["recovery", "dead letters", "failed", "missing"])
async def test_later_event_replaces_a_bulk_resend_that_fails_again(harness, way, is_early):
    if way == "missing":
        await LatestOnly(harness, None, 0).post("a1")
    latest = await LatestOnly.create(harness, delay=0)
    if way != "missing":
        await post_dead(latest, "a1")
    await resend_in_bulk(latest, way)
    steps = [latest.post("a2"), fail_until_tomorrow(latest, (await latest.claim())["a1"])]
    for step in steps if is_early else reversed(steps):
        assert (await latest.claim(), await latest.replaced()) == ({}, {})
        await step
    assert (await latest.drain(), await latest.replaced(), latest.closed.total()) == (["a2"], {"a1": "a2"}, 1)
    await assert_consistent_through(harness.database)


async def test_scheduled_event_replaces_a_recovered_retry_at_its_time(harness, latest):
    await latest.post("a1")
    await fail_until_tomorrow(latest, (await latest.claim())["a1"])
    assert (await recover(harness))["retries"] == 1
    await fail_until_tomorrow(latest, (await latest.claim())["a1"])
    await latest.post("b1")
    await latest.post("a2", deliver_in=600)
    assert (await latest.drain(), await latest.replaced()) == ([], {})
    await latest.wait(600)
    assert (await latest.drain(), await latest.replaced()) == (["b1", "a2"], {"a1": "a2"})


@pytest.mark.parametrize("when", ["alone", "after bulk", "after bulk, by 0.5.0"])
async def test_resend_by_id_keeps_its_retries(harness, when):
    latest = await LatestOnly.create(harness, delay=0)
    await post_dead(latest, "a1")
    if when != "alone":
        await recover(harness)
        await fail(harness, (await latest.claim())["a1"])
    ((before,),) = await harness.sql("select bulk_generation from deliveries")
    await latest.resend("a1")
    if "0.5.0" in when:
        await harness.sql("update deliveries set bulk_generation = $1", before)
    await latest.post("a2")
    await fail(harness, (await latest.claim())["a1"])
    assert (await latest.drain(), await latest.replaced()) == (["a1", "a2"], {})


@pytest.mark.parametrize("way", ["recovery", "dead letters", "failed"])
async def test_failed_resend_of_an_old_event_is_not_sent_again(harness, latest, way):
    await latest.post("a1", "a2")
    await latest.drain()
    await latest.resend("a1")
    await exhaust(harness, (await latest.claim())["a1"])
    await resend_in_bulk(latest, way)
    await latest.post("b1")
    assert (await latest.drain(), await latest.replaced()) == (["b1"], {"a1": "a2"})


async def test_only_the_newest_of_several_dead_letters_remains(harness, latest):
    await latest.post(*names("a", 9))
    await harness.sql(PROVISIONAL, ["a1", "a8"])
    await harness.sql(KILL, "exhausted")
    await latest.sequence(batch=2)
    assert await latest.replaced() == dict.fromkeys(names("a", 8), "a8")
    await resend_in_bulk(latest, "dead letters")
    assert await latest.drain() == ["a8"]


async def test_other_series_and_withdrawn_events_replace_nothing(latest):
    await post_dead(latest, "a1")
    await latest.post("a2", "a3", "b1")
    await latest.post("a4", key="other")
    await latest.cancel("a2")
    await latest.erase("a3")
    assert await latest.drain() == (["a4"] if latest.endpoint["on_dead_letter"] == "block" else ["a4", "b1"])
    assert await latest.replaced() == {}


@pytest.mark.parametrize("is_sent_now", [True, False])
async def test_scheduled_event_replaces_a_dead_letter_at_its_time(harness, latest, is_sent_now):
    await post_dead(latest, "a1")
    await latest.post("a2", deliver_in=600)
    assert (await latest.drain(), await latest.replaced()) == ([], {})
    path = f"/v1/deliveries/{await latest.delivery('a2')}/send-now"
    await (harness.send("POST", path) if is_sent_now else latest.wait(600))
    assert (await latest.drain(), await latest.replaced()) == (["a2"], {"a1": "a2"})


async def test_new_event_does_not_overtake_a_bulk_resend_in_progress(harness, latest):
    await post_dead(latest, "a1")
    await latest.post("a2")
    async with harness.database.transaction() as connection:
        await connection.execute("select from deliveries where status = 'dead' for update")
        assert await latest.drain() == []
    async with harness.database.transaction() as connection:
        endpoint = ids.parse(ids.ENDPOINT, latest.endpoint["id"])
        await on(connection).execute("hold_latest_only", latest.endpoint["tenant"], [endpoint])
        assert await latest.drain() == []
    assert await latest.drain() == ["a2"]


@pytest.mark.parametrize("is_queued", [True, False])
async def test_replay_holds_live_events_only_while_it_queues(harness, is_queued):
    latest = await LatestOnly.create(harness, delay=0)
    await latest.post("a1")
    await latest.drain()
    (endpoint,) = await harness.sql("select id as endpoint_id, * from endpoints")
    async with harness.database.transaction() as connection:
        sender = EventSender(
            Requeuer(connection, endpoint["tenant"], os.urandom), endpoint_rule(endpoint), dry_run=False
        )
        (row,) = await sender.lock([ids.parse(ids.RECEIPT, latest.accepted["a1"]["receipt_id"])])
        if is_queued:
            await sender.queue([row])
        await latest.post("a2")
        assert (await latest.store.release()).released == (not is_queued)
        if not is_queued:
            assert await sender.queue([row]) == (0, 0, 0)
    assert await latest.drain() == (["a1", "a2"] if is_queued else ["a2"])


async def test_replay_sends_the_latest_event_that_the_script_did_not_cancel(harness):
    latest = await LatestOnly.create(harness, delay=0)
    for name in ("a1", "a2"):
        await latest.post(name)
        await latest.drain()
    await post_canceled_by_script(latest, "a3")
    await resend_in_bulk(latest, "all")
    assert await latest.drain() == ["a2", "a3"]


@pytest.mark.parametrize("is_upgrade", [True, False])
async def test_event_that_a_script_has_canceled_replaces_no_stored_dead_letter(harness, is_upgrade):
    latest = await LatestOnly.create(harness, delay=0, on_dead_letter="skip")
    await latest.turn(on=False)
    await post_dead(latest, "a1")
    await post_canceled_by_script(latest, "a2")
    await latest.turn(on=True)
    if is_upgrade:
        await upgrade(harness)
    await latest.sequence()
    await recover(harness)
    assert await latest.drain() == ["a1"]


async def test_pull_consumer_gets_the_later_event_at_once(harness):
    consumer = await Consumer.create(harness, ordering="key", latest_only=True, retry={"max_attempts": 1})
    for name in ("a1", "a2"):
        assert await consumer.receive(wait_seconds=0) == []
        await harness.post_event(idempotency_key=name, relay_ordering_key="k")
        (received,) = await consumer.receive(wait_seconds=0)
        await consumer.settle("nack", received)
        assert [each["event_id"] for each in (await harness.get("/v1/dead-letters")).json()["data"]] == [name]


async def test_resume_ends_on_the_newest_state(harness):
    latest = await LatestOnly.create(harness, delay=0, **SKIPPING)
    await latest.post("a1")
    await gone(harness, (await latest.claim())["a1"])
    await latest.post("a2", "b1")
    await harness.send("POST", f"{ENDPOINTS}/{latest.endpoint['id']}/resume")
    await latest.post("a3")
    while await step_recovery(harness):
        pass
    assert await latest.drain() == ["b1", "a3"]
    assert (await latest.replaced()).keys() == {"a1", "a2"}
    await assert_consistent_through(harness.database)


@pytest.mark.parametrize("way", ["recovery", "dead letters", "missing", "all"])
async def test_missed_event_does_not_overwrite_a_later_one(harness, way):
    latest = await LatestOnly.create(harness, delay=0, **SKIPPING)
    await latest.post("a1")
    await gone(harness, (await latest.claim())["a1"])
    await latest.post("a2", "b1")
    await resume_without_recovery(harness, latest.endpoint)
    await latest.post("a3")
    assert await latest.drain() == ["a3"]
    assert (await recover(harness, dry_run=True))["count"] == 1
    await resend_in_bulk(latest, way)
    assert await latest.drain() == (["b1", "a3"] if way == "all" else ["b1"])
    assert (await latest.replaced(), await harness.pages("/v1/dead-letters")) == ({"a1": "a3", "a2": "a3"}, [])
    await assert_consistent_through(harness.database)


@pytest.mark.parametrize("is_upgrade", [True, False])
async def test_stored_dead_letter_is_replaced_after_an_upgrade_or_a_change(harness, latest, is_upgrade):
    await latest.turn(on=False)
    await post_dead(latest, "a1")
    await latest.post("a2")
    sent = await latest.drain()
    if is_upgrade:
        await harness.sql("update endpoints set latest_only = true")
        await upgrade(harness)
    else:
        await latest.turn(on=True)
    assert (sent + await latest.drain(), await latest.replaced()) == (["a2"], {"a1": "a2"})


async def test_live_events_do_not_wait_while_a_change_reads_the_history(harness):
    latest = await LatestOnly.create(harness, delay=0, on_dead_letter="skip")
    await latest.turn(on=False)
    await post_dead(latest, "a1")
    await latest.post(*names("b", 4))
    await latest.post("a2")
    await latest.drain()
    await harness.sql("update endpoints set latest_only = true")
    await harness.sql("insert into order_changes (endpoint_id, keeps_retries) select id, true from endpoints")
    steps = OrderChangeSteps(harness.database, batch=2)
    await steps.take_step()
    await latest.post("c1")
    assert (await latest.drain(), await latest.replaced()) == (["c1"], {})
    while await steps.take_step():
        await latest.sequence()
    assert await latest.replaced() == {"a1": "a2"}


async def test_replay_and_recovery_wait_while_a_change_reads_the_history(harness):
    latest = await LatestOnly.create(harness, delay=0, on_dead_letter="skip")
    await latest.turn(on=False)
    await post_dead(latest, "a1")
    await latest.post("a2")
    await latest.drain()
    await harness.sql("update endpoints set latest_only = true")
    await harness.sql("insert into order_changes (endpoint_id, keeps_retries) select id, true from endpoints")
    changes = OrderChangeSteps(harness.database, batch=2)
    await changes.take_step()
    await resend_in_bulk(latest, "failed")
    recovery = await start(harness)
    for _ in range(5):
        await step_recovery(harness)
    await latest.post("b1")
    assert (await latest.drain(), await harness.count("recovery_tasks where started_at is null")) == (["b1"], 1)

    while await changes.take_step():
        pass
    await harness.sql("update replays set next_step_at = now()")
    assert await ReplaySteps(harness.database, entropy=os.urandom).take_step()
    await finish(harness, recovery)
    assert (await latest.drain(), await latest.replaced()) == ([], {"a1": "a2"})
    assert await harness.count("replays where status = 'running'") == 0


async def shops(harness):
    await authenticate(harness)
    fields = source_fields("github") | {"ordering_key_from": "body:id"}
    return [await create_source(harness, name, **fields) for name in ("east", "west")]


async def update_order(harness, shop, name):
    assert await send(harness, shop, json.dumps({"id": 1042, "name": name}).encode(), event_id=name) == 200


async def test_vendor_sources_have_their_own_series_across_an_upgrade(harness, latest):
    east, west = await shops(harness)
    (endpoint,) = (await harness.get("/v1/endpoints")).json()["data"]
    await harness.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"wildcard_sources": ["east", "west"]})
    for shop, name in ((east, "east1"), (west, "west1"), (east, "east2")):
        await update_order(harness, shop, name)
    await upgrade(harness)
    await update_order(harness, west, "west2")
    await die(latest, "east2")
    assert await latest.replaced() == {"east1": "east2", "west1": "west2"}
    await update_order(harness, east, "east3")
    assert await latest.drain() == ["west2", "east3"]


@pytest.mark.parametrize("is_dead", [True, False])
async def test_sources_test_replaces_no_real_event(harness, is_dead):
    east, _ = await shops(harness)
    latest = await LatestOnly.create(harness, delay=0, source="east")
    await update_order(harness, east, "real")
    if is_dead:
        await die(latest, "real")
    ((event_type,),) = await harness.sql("select type from journal")
    reply = await harness.send(
        "POST", f"/v1/sources/{east['id']}/test", {"type": event_type, "payload": '{"id": 1042}'}
    )
    assert reply.status < 300, reply
    await harness.sql("""update journal set forwarded = forwarded || '[["relay-ordering-key", "1042"]]'""")
    await upgrade(harness)
    sent = await latest.drain()
    await recover(harness)
    assert ("real" in sent + await latest.drain(), await latest.replaced()) == (True, {})
