"""A canceled event has no unfinished delivery and gets none. Undoing restores what the cancellation stopped."""

import asyncio

import pytest

from relay.store.db import statements
from relay.store.db.calls import on
from tests.gateway.api.harness import DEADLINE, ENDPOINTS, new_id
from tests.services.ordering.ordered_events import claim, drain, post, release
from tests.services.receipts.diagnosis import Case
from tests.services.resending.recoveries import recover
from tests.services.resending.replays import replay
from tests.services.scheduling.waiting import act, path
from tests.services.sources.management import authenticate, create_source
from tests.services.sources.rejections import send
from tests.support.claiming import claim_due
from tests.support.consistency import assert_consistent_through
from tests.support.failing import exhaust, fail, receive, succeed
from tests.support.latest_only import LatestOnly
from tests.support.pull import Consumer
from tests.support.vendor_requests import source_fields


@pytest.fixture
async def case(harness):
    yield Case(harness)
    await assert_consistent_through(harness.database)


async def change(harness, verb, *events, **fields):
    body = {"receipt_ids": [event["receipt_id"] for event in events], **fields}
    reply = await harness.send("POST", f"/v1/receipts/{verb}", body)
    assert reply.status == 200, reply
    return reply.json()


def arrived(result):
    return [each["arrived"] for each in result["deliveries"]]


async def states(harness):
    return [row[0] for row in await harness.sql("select delivery_state(d) from deliveries d order by d.id")]


async def take(harness):
    await harness.claim()


async def nothing(harness):
    pass


@pytest.mark.parametrize(
    ("step", "arrival", "canceled", "restored"),
    [
        (nothing, "no", "canceled", "pending"),
        (take, "maybe", "canceled", "pending"),
        (fail, "maybe", "canceled", "pending"),
        (exhaust, "maybe", "discarded", "dead"),
        (succeed, "yes", "delivered", "delivered"),
    ],
)
async def test_nothing_sends_a_canceled_event_until_it_is_undone(harness, case, step, arrival, canceled, restored):
    event = await case.start()
    await step(harness)
    before = await states(harness)
    preview = await change(harness, "cancel", event, dry_run=True)
    assert (preview["count"], arrived(preview), await states(harness)) == (1, [arrival], before)

    results = [await change(harness, "cancel", event) for _ in range(2)]

    assert [(each["count"], arrived(each)) for each in results] == [(1, [arrival]), (0, [arrival])]
    receipt = await case.expect("event_canceled")
    assert (receipt["state"], bool(receipt["canceled_at"]), receipt["erased_at"]) == ("closed", True, None)
    for url in (f"/v1/receipts/{event['receipt_id']}", path(event)):
        problem = (await harness.send("POST", f"{url}/redrive")).json()
        assert (problem["code"], "canceled" in problem["detail"]) == ("not_redrivable", True)
    for endpoint in (case.endpoint, await harness.create(name="later")):
        assert await replay(harness, endpoint, "all") == 0
    assert await harness.count("replays where expired > 0") == 0
    await recover(harness)
    assert await states(harness) == [canceled]
    await assert_consistent_through(harness.database)

    assert [(await change(harness, "uncancel", event))["count"] for _ in range(2)] == [1, 0]
    assert await states(harness) == [restored]


async def test_unrouted_event_leaves_the_dead_letter_queue_and_returns(harness, case):
    event = await case.post()
    await change(harness, "cancel", event)
    assert not await harness.pages("/v1/dead-letters")
    await change(harness, "uncancel", event)
    await case.expect("no_route")
    assert len(await harness.pages("/v1/dead-letters")) == 1


async def test_unknown_receipts_are_reported(harness):
    unknown = [{"receipt_id": "rcp_" + "0" * 32}, {"receipt_id": "nonsense"}]
    result = await change(harness, "cancel", await harness.post_event(), *unknown)
    assert (result["count"], result["not_found"]) == (1, [each["receipt_id"] for each in unknown])


@pytest.mark.parametrize(("respond", "arrival"), [(succeed, "yes"), (fail, "maybe")])
async def test_correction_waits_for_a_request_in_flight(harness, case, respond, arrival):
    await harness.create(ordering="key")
    wrong = await post(harness, "sent", "parked")
    in_flight = (await claim(harness))["sent"]
    await change(harness, "cancel", *wrong)
    await post(harness, "correction")
    assert not await claim(harness)

    await respond(harness, in_flight)

    assert await drain(harness) == ["correction"]
    assert sorted(arrived(await change(harness, "cancel", *wrong, dry_run=True))) == sorted([arrival, "no"])


@pytest.mark.parametrize(
    ("respond", "ack", "state", "outcome"),
    [
        (succeed, "response", "delivered", "delivered"),
        (fail, "response", "pending", None),
        (receive, "explicit", "pending", None),
    ],
)
async def test_undo_repeats_no_request_that_succeeded_in_flight(harness, case, respond, ack, state, outcome):
    await harness.create(ordering="key", ack=ack)
    events = await post(harness, "sent")
    in_flight = (await claim(harness))["sent"]
    await change(harness, "cancel", *events)
    await respond(harness, in_flight)

    await change(harness, "uncancel", *events)

    assert await states(harness) == [state]
    assert (await harness.get(f"/v1/receipts/{events[0]['receipt_id']}")).json()["outcome"] == outcome


async def test_undo_repeats_no_success_that_an_earlier_release_left_canceled(harness, case):
    event = await case.start()
    in_flight = await harness.claim()
    await change(harness, "cancel", event)
    await succeed(harness, in_flight)
    await harness.sql("update deliveries d set canceled_at = r.canceled_at from receipts r where r.id = d.receipt_id")
    assert await states(harness) == ["canceled"]

    await change(harness, "uncancel", event)

    assert await states(harness) == ["delivered"]


async def test_arrival_in_flight_outlasts_its_attempt_and_the_endpoints_ack_mode(harness, case):
    event = await case.start()
    in_flight = await harness.claim()
    await change(harness, "cancel", event)
    await succeed(harness, in_flight)

    await harness.sql("delete from delivery_attempts")
    await case.call("PATCH", f"{ENDPOINTS}/{case.endpoint['id']}", {"ack": "explicit"})

    assert await states(harness) == ["delivered"]
    assert arrived(await change(harness, "cancel", event, dry_run=True)) == ["yes"]
    await change(harness, "uncancel", event)
    assert not await claim(harness)


async def test_response_that_races_a_cancellation_reads_as_delivered(harness, case):
    await harness.create()
    for _ in range(20):
        event = await harness.post_event()
        in_flight = await harness.claim()
        await asyncio.gather(change(harness, "cancel", event), succeed(harness, in_flight))
    assert set(await states(harness)) == {"delivered"}


async def test_diagnosis_says_that_a_request_in_flight_may_arrive(harness, case):
    async def may_have_arrived(event):
        receipt = (await harness.get(f"/v1/receipts/{event['receipt_id']}")).json()
        return "may have arrived" in receipt["diagnosis"]["text"]

    sent = await case.start()
    in_flight = await harness.claim()
    unsent = await harness.post_event()
    await change(harness, "cancel", sent, unsent)
    assert (await may_have_arrived(sent), await may_have_arrived(unsent)) == (True, False)

    await succeed(harness, in_flight)
    assert not await may_have_arrived(sent)


async def test_restored_dead_letter_blocks_its_key_again(harness, case):
    await harness.create(ordering="key", on_dead_letter="block")
    events = await post(harness, "dead", "behind")
    await exhaust(harness, (await claim(harness))["dead"])
    await change(harness, "cancel", *events)
    await change(harness, "uncancel", *events)
    assert not await claim(harness)
    await act(harness, events[0], "redrive")
    assert await drain(harness) == ["dead", "behind"]


async def test_undo_keeps_a_scheduled_time(harness, case):
    event = await case.start(delay_seconds=3600)
    await change(harness, "cancel", event)
    await change(harness, "uncancel", event)
    await case.expect("scheduled")
    assert not await claim(harness)


async def test_undo_sends_no_outdated_event(harness):
    latest = await LatestOnly.create(harness, delay=0)
    await latest.post("a1", "b1")
    wrong = list(latest.accepted.values())
    await change(harness, "cancel", *wrong)
    await latest.post("a2")
    assert await latest.drain() == ["a2"]
    await change(harness, "uncancel", *wrong)
    assert await latest.drain() == ["b1"]


async def test_pull_consumer_gets_only_the_restored_event(harness, case):
    consumer = await Consumer.create(harness)
    event = await case.post()
    await change(harness, "cancel", event)
    assert not await consumer.receive()
    await change(harness, "uncancel", event)
    assert len(await consumer.receive()) == 1


@pytest.mark.parametrize("is_dead", [False, True])
@pytest.mark.parametrize("obstacle", ["user", "erased", "erasing", "removed"])
async def test_undo_revives_nothing_else(harness, case, obstacle, is_dead):
    endpoint = await harness.create()
    event = await harness.post_event(relay_subject="ada")
    if is_dead:
        await exhaust(harness)
    if obstacle == "user" and is_dead:
        await case.call("POST", "/v1/dead-letters/discard", {"receipt_id": event["receipt_id"]})
    elif obstacle == "user":
        await act(harness, event, "cancel")
    await change(harness, "cancel", event)
    if obstacle == "erased":
        await case.call("DELETE", f"/v1/receipts/{event['receipt_id']}/payload")
    elif obstacle == "removed":
        await case.call("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    elif obstacle == "erasing":
        async with harness.database.transaction() as connection:  # Keep the erasure from reaching the event.
            await case.call("POST", "/v1/erasures", {"subject": "nobody"})
            await connection.execute(
                "update erasures set finished_at = null, (subject_hash, last_number) ="
                " (select subject_hash, number from event_subjects)"
            )

    assert (await change(harness, "uncancel", event))["count"] == 1
    assert await states(harness) == ["discarded" if is_dead else "canceled"]


@pytest.mark.parametrize("step", [nothing, exhaust, succeed])
@pytest.mark.parametrize("way", ["receipt", "delivery", "replay", "dead letters"])
async def test_resend_that_waited_for_the_cancellation_sees_it(harness, case, step, way):
    event = await case.start()
    await step(harness)
    resends = {
        "receipt": lambda: harness.send("POST", f"/v1/receipts/{event['receipt_id']}/redrive"),
        "delivery": lambda: harness.send("POST", f"{path(event)}/redrive"),
        "replay": lambda: replay(harness, case.endpoint, "all"),
        "dead letters": lambda: harness.send("POST", "/v1/dead-letters/redrive", {"consumer": "ledger"}),
    }
    await race(harness, resends[way])


async def test_late_routing_that_waited_for_the_cancellation_sees_it(harness, case):
    await case.post()
    await harness.create()
    await race(harness, lambda: harness.send("POST", "/v1/dead-letters/redrive", {"reason": "no_route"}))


async def until_blocked(harness, task):
    async with asyncio.timeout(DEADLINE):
        while not (task.done() or await harness.count("pg_locks where not granted")):  # noqa: ASYNC110 - no event signals a lock wait
            await asyncio.sleep(0.01)


async def race(harness, resend):
    async with harness.database.transaction() as connection:
        receipts = [await connection.fetchval("select id from receipts")]
        await on(connection).execute("lock_chosen_events", receipts)
        await on(connection).execute("cancel_events", receipts)
        resending = asyncio.create_task(resend())
        await until_blocked(harness, resending)
    await resending
    assert await harness.count("deliveries where status = 'pending'") == 0


@pytest.mark.parametrize(("hours", "is_kept"), [(23, True), (25, False)])
async def test_retention_waits_for_a_day(harness, case, hours, is_kept):
    await case.call("PATCH", "/v1/tenants/acct_default", {"payload_retention_seconds": 1})
    await change(harness, "cancel", await case.start())
    await harness.sql("update receipts set canceled_at = now() - $1 * interval '1 hour'", hours)

    (row,) = await harness.sql(
        "select p.expires_at > now() + interval '1 minute', past_retention(array[r.id], 0) = '{}'"
        " from receipts r, payload_deadlines(array[r.id]) p"
    )

    assert tuple(row) == (is_kept, is_kept)


@pytest.mark.parametrize("is_dead", [False, True])
@pytest.mark.parametrize(
    "narrower", [{"event_types": ["order.*"]}, {"filter": {"data": {"public": [True]}}}, {"channels": ["public"]}]
)
async def test_undo_restores_only_what_an_endpoint_still_subscribes_to(harness, case, narrower, is_dead):
    partner = await harness.create(name="partner")
    await harness.create(name="ledger")
    event = await harness.post_event()
    if is_dead:
        for claimed in (await claim_due(harness.queue, batch=2, token=new_id(), lease_seconds=60)).deliveries:
            await exhaust(harness, claimed)
    await change(harness, "cancel", event)
    await case.call("PATCH", f"{ENDPOINTS}/{partner['id']}", {**narrower, "cancel_excluded": True})

    preview = await change(harness, "uncancel", event, dry_run=True)
    result = await change(harness, "uncancel", event)

    assert (preview["left_out"], result["left_out"], result["count"]) == (1, 1, 1)
    await recover(harness)
    receipt = (await harness.get(f"/v1/receipts/{event['receipt_id']}")).json()
    by_endpoint = {each["consumer"]: each["state"] for each in receipt["deliveries"]}
    assert by_endpoint["partner"] == ("discarded" if is_dead else "canceled")
    assert by_endpoint["ledger"] in ("pending", "retrying")


@pytest.mark.parametrize(("defaults", "left_out"), [({"channels": ["v2"]}, 0), ({}, 1)])
async def test_undo_judges_default_channels_as_of_the_event(harness, case, organization, defaults, left_out):
    organization.act_in()
    await case.call("PATCH", "/v1/tenants/acct_org", {"endpoint_defaults": defaults})
    organization.act_in("ada")
    endpoint = await harness.create(channels=["v1"])
    event = await harness.post_event(relay_channels="v1")
    await change(harness, "cancel", event)
    await case.call("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"channels": ["v2"]})

    assert (await change(harness, "uncancel", event))["left_out"] == left_out
    assert await states(harness) == ["canceled" if left_out else "pending"]


async def test_request_that_succeeded_in_flight_is_not_left_out(harness, case):
    event = await case.start()
    in_flight = await harness.claim()
    await change(harness, "cancel", event)
    await succeed(harness, in_flight)
    await case.call("PATCH", f"{ENDPOINTS}/{case.endpoint['id']}", {"event_types": ["order.*"]})

    assert (await change(harness, "uncancel", event))["left_out"] == 0
    assert await states(harness) == ["delivered"]


@pytest.mark.parametrize(("edit", "left_out"), [("event_types = '{order.*}'", 1), ("status = 'paused'", 0)])
async def test_undo_follows_an_endpoint_that_changes_meanwhile(harness, case, edit, left_out):
    event = await case.start()
    await change(harness, "cancel", event)
    async with harness.database.transaction() as connection:
        await connection.execute("select from endpoint_state for update")
        body = {"receipt_ids": [event["receipt_id"]]}
        undoing = asyncio.create_task(harness.send("POST", "/v1/receipts/uncancel", body))
        await until_blocked(harness, undoing)
        await connection.execute(f"update endpoints set {edit}, revision = revision + 1")  # noqa: S608 - a constant

    reply = await undoing
    assert (reply.status, reply.json()["count"], reply.json()["left_out"]) == (200, 1, left_out)
    assert (await states(harness) == ["canceled"]) is bool(left_out)


async def test_undo_keeps_the_order_if_nothing_was_sent(harness, case):
    await harness.create(ordering="key")
    events = await post(harness, "0", "1", "2", "3")
    await change(harness, "cancel", *events[:2])
    await release(harness)

    await change(harness, "uncancel", *events[:2])

    assert await drain(harness) == ["0", "1", "2", "3"]


async def test_undo_leaves_the_turn_with_an_event_that_was_tried(harness, case):
    await harness.create(ordering="key")
    events = await post(harness, "0", "1")
    await change(harness, "cancel", events[0])
    await fail(harness, (await claim(harness))["1"])

    await change(harness, "uncancel", events[0])

    assert "0" not in await claim(harness)


async def test_restored_dead_letter_blocks_a_later_event_that_was_not_tried(harness, case):
    await harness.create(ordering="key", on_dead_letter="block")
    dead, _ = await post(harness, "dead", "behind")
    await exhaust(harness, (await claim(harness))["dead"])
    await change(harness, "cancel", dead)
    await release(harness)

    await change(harness, "uncancel", dead)

    assert not await claim(harness)


async def test_undo_across_customers_takes_as_many_statements_as_in_one(harness, organization, monkeypatch):
    events = {}
    for customer in organization.customers:
        organization.act_in(customer)
        await harness.create()
        events[customer] = await harness.post_event()
    organization.act_in()
    await change(harness, "cancel", *events.values())
    first, *others = events.values()
    bound = []
    bind = statements.bind
    monkeypatch.setattr(
        statements, "bind", lambda name, /, *args, **named: bound.append(name) or bind(name, *args, **named)
    )

    await change(harness, "uncancel", first)
    for_one, bound[:] = list(bound), []
    await change(harness, "uncancel", *others)

    assert "redrive_deliveries" in bound
    assert len(bound) <= len(for_one)
    assert await states(harness) == ["pending"] * len(events)
    assert await harness.count("audit where action = 'receipt.uncancel'") == len(events)


async def test_undo_across_customers_follows_each_endpoints_ordering(harness, case, organization):
    organization.act_in("ada")
    await harness.create(ordering="key")
    ordered = await post(harness, "0", "1", "2")
    organization.act_in("bob")
    latest = await LatestOnly.create(harness, delay=0)
    await latest.post("a1", "b1")
    wrong = [*ordered[:2], *latest.accepted.values()]
    organization.act_in()
    await change(harness, "cancel", *wrong)
    organization.act_in("bob")
    await latest.post("a2")
    await release(harness)
    organization.act_in()

    await change(harness, "uncancel", *wrong)

    sent = await latest.drain()
    assert [name for name in sent if name.isdigit()] == ["0", "1", "2"]
    assert sorted(name for name in sent if not name.isdigit()) == ["a2", "b1"]


async def test_undo_leaves_out_a_vendors_event_that_is_no_longer_named(harness, case):
    await authenticate(harness)
    source = await create_source(harness, **source_fields("github"))
    endpoint = await harness.create(event_types=["github.*"])
    assert await send(harness, source, b"{}", event_id="1") == 200
    (event,) = (await harness.get("/v1/receipts")).json()["data"]
    await change(harness, "cancel", event)
    assert (await change(harness, "uncancel", event, dry_run=True))["left_out"] == 0
    await case.call("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"event_types": ["*"]})

    assert (await change(harness, "uncancel", event))["left_out"] == 1
    assert await states(harness) == ["canceled"]


async def test_undo_across_customers_waits_for_an_apply_in_any_of_them(harness, case, organization):
    events = []
    for customer in organization.customers:
        organization.act_in(customer)
        events.append(await case.start())
    organization.act_in()
    await change(harness, "cancel", *events)

    async with harness.database.transaction() as connection:
        await on(connection).execute("lock_for_apply", max(organization.customers.values()))
        undoing = asyncio.create_task(change(harness, "uncancel", *events))
        await until_blocked(harness, undoing)
        assert not undoing.done()

    assert (await undoing)["count"] == len(events)
