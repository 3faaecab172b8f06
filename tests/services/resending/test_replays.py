"""Test replays through the API. The tests take the dispatcher's steps themselves."""

import asyncio

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.jobs.history import MAX_RUNNING
from relay.store.journal.matching import MAX_BYTES
from tests.gateway.api.harness import ENDPOINTS, attempt_record, new_id
from tests.services.resending.replays import SINCE, deliver, finish, pending, replay, start, steps
from tests.support.claiming import claim_due
from tests.support.consistency import assert_consistent_through
from tests.support.failing import age_deliveries, sweep


def queued(result):
    return sum(event.count for event in result.events)


async def test_new_endpoint_gets_unrouted_closed_and_delivered_events(harness):
    discarded = await harness.post_event()
    await harness.send("POST", "/v1/dead-letters/discard", {})
    dead_letter = await harness.post_event()
    await harness.sql("update tenants set unrouted = 'close'")
    closed = await harness.post_event()
    old = await harness.create(name="old")
    delivered = await harness.post_event()
    await deliver(harness)
    new = await harness.create(name="new")

    assert await replay(harness, new) == 4

    assert (await pending(harness, new)).keys() == {
        each["receipt_id"] for each in (discarded, dead_letter, closed, delivered)
    }
    assert await pending(harness, old) == {}
    assert await harness.pages("/v1/dead-letters") == []
    assert await harness.count("receipts where outcome is null") == 4
    await assert_consistent_through(harness.database)


@pytest.mark.parametrize(
    ("mode", "expected"),
    [("missing", {"missing"}), ("failed", {"dead"}), ("all", {"missing", "dead", "delivered"})],
)
async def test_mode_selects_events_and_deliveries_keep_their_ids(harness, mode, expected):
    posted = {"missing": await harness.post_event()}
    endpoint = await harness.create()
    posted["delivered"] = await harness.post_event()
    await deliver(harness)
    posted["dead"] = await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    posted["waiting"] = await harness.post_event()

    assert await replay(harness, endpoint, mode, dry_run=True) == len(expected)
    assert len(await pending(harness, endpoint)) == 1
    assert await replay(harness, endpoint, mode) == len(expected)

    queued = await pending(harness, endpoint)
    assert {name for name, each in posted.items() if each["receipt_id"] in queued} == expected | {"waiting"}
    assert all(
        queued[posted[name]["receipt_id"]] == posted[name]["deliveries"][0]["id"] for name in expected - {"missing"}
    )
    await assert_consistent_through(harness.database)


async def test_replay_applies_types_filter_and_period(harness):
    for event_type in ("invoice.paid", "invoice.sent", "invoice.voided", "refund.made"):
        await harness.post_event(event_type)
    endpoint = await harness.create(event_types=["invoice.*"], filter={"data": {"type": {"$neq": "invoice.voided"}}})

    assert await replay(harness, endpoint, until="2021-01-01") == 0
    assert await replay(harness, endpoint, since="2999-01-01") == 0
    assert await replay(harness, endpoint, types=["*.paid", "refund.*"]) == 1
    assert await replay(harness, endpoint) == 1


async def test_replay_skips_void_erased_and_test_events(harness):
    await harness.post_event("void")
    await harness.post_event("erased")
    await harness.sql("update receipts set void_at = now(), unrouted_at = null where type = 'void'")
    await harness.sql("update journal set erased_at = now(), payload = '' where type = 'erased'")
    other = await harness.create()
    assert (await harness.send("POST", f"{ENDPOINTS}/{other['id']}/test")).status == 202

    assert await replay(harness, await harness.create(event_types=["*", "relay.test"]), "all") == 0


async def test_catalog_example_is_never_replayed(harness):
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"example": {"invoice": "in_example"}})
    tested = await harness.create()
    assert (await harness.send("POST", f"{ENDPOINTS}/{tested['id']}/test", {"type": "invoice.paid"})).status == 202
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)

    other = await harness.create()
    assert [await replay(harness, other, mode) for mode in ("missing", "all")] == [0, 0]
    assert await replay(harness, tested, "all") == 0


async def test_sources_test_is_never_replayed(harness, organization):
    source = (await harness.send("POST", "/v1/sources", {"name": "shop", "provider": "token"})).json()
    tested = await harness.create(source="shop")
    assert (await harness.send("POST", f"/v1/sources/{source['id']}/test")).status == 202
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)

    endpoints = [await harness.create(), await harness.create(source="shop"), tested]
    assert [await replay(harness, each, "all") for each in endpoints] == [0, 0, 0]


async def test_operational_events_are_not_replayed_to_a_wildcard(harness):
    await harness.sql("update tenants set operational_events = true")
    await harness.create(event_types=["relay.*"])
    everything = await harness.create(event_types=["*"])

    assert await replay(harness, everything) == 0
    assert await replay(harness, await harness.create(event_types=["relay.*"])) > 0


async def test_large_payloads_are_filtered_over_several_steps(harness):
    await harness.post_batch(3)
    await harness.sql("update journal set payload = payload || convert_to(repeat(' ', $1), 'UTF8')", MAX_BYTES)
    path = await start(harness, await harness.create(filter={"data": {"$gte": 1}}))

    assert (await steps(harness).take_step()).handled == 1
    await finish(harness)

    shown = (await harness.get(path)).json()
    assert (shown["status"], shown["examined"], shown["count"]) == ("done", 3, 2)


async def test_concurrent_replays_create_one_delivery_per_event(harness):
    await harness.post_batch(50)
    endpoint = await harness.create()
    paths = [await start(harness, endpoint, mode) for mode in ("missing", "all")]

    await asyncio.gather(finish(harness), finish(harness))

    assert sum([(await harness.get(path)).json()["count"] for path in paths]) == 50
    assert await harness.count("deliveries") == 50


async def test_replay_waits_for_backlog_and_can_be_canceled(harness):
    await harness.post_batch(5)
    endpoint = await harness.create()
    path = await start(harness, endpoint)
    paged = steps(harness, page_size=2)

    assert [queued(await paged.take_step()) for _ in range(2)] == [2, 0]
    canceled = (await harness.send("DELETE", path)).json()

    assert (canceled["status"], canceled["count"]) == ("canceled", 2)
    assert await harness.pages(f"{ENDPOINTS}/{endpoint['id']}/replays") == [canceled]
    await harness.sql("update replays set next_step_at = now()")
    await finish(harness)
    assert (await harness.get(path)).json() == canceled
    assert (await harness.count("deliveries"), await harness.count("replay_events")) == (2, 0)


@pytest.mark.parametrize("is_listed", [False, True])
async def test_replay_continues_from_the_position_of_an_older_dispatcher(harness, is_listed):
    receipts = sorted(each["receipt_id"] for each in await harness.post_batch(30))
    endpoint = await harness.create()
    await start(harness, endpoint)
    if is_listed:
        await steps(harness, page_size=2).take_step()
        assert await harness.count("replays where reached is null and listed is not null") == 1
    await harness.sql("update replays set reached = (select id from receipts order by id offset 9 limit 1)")

    await finish(harness)

    assert sorted(await pending(harness, endpoint)) == receipts[10:]


async def test_live_event_goes_first_and_replay_does_not_age_the_signal(harness):
    await harness.post_batch(3)
    endpoint = await harness.create()
    await replay(harness, endpoint)
    assert (await harness.get("/v1/signals")).json()["oldest_open_receipt"]["receipt_id"] is None
    live = await harness.post_event()

    claim = await claim_due(harness.queue, batch=1, token=new_id(), lease_seconds=60.0)

    assert [str(each.id) for each in claim.deliveries] == [live["deliveries"][0]["id"]]


async def test_removing_endpoint_cancels_replay(harness):
    await harness.post_event()
    endpoint = await harness.create()
    path = await start(harness, endpoint)

    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    await finish(harness)

    assert (await harness.get(path)).json()["status"] == "canceled"
    assert await harness.count("deliveries") == 0


async def test_invalid_and_excess_replays_are_rejected(harness):
    endpoint = await harness.create()
    path, body = f"{ENDPOINTS}/{endpoint['id']}/replays", {"since": SINCE, "mode": "all"}
    for field, value in [("since", None), ("until", SINCE), ("types", []), ("mode", "some"), ("dry_run", "yes")]:
        reply = await harness.send("POST", path, {**body, field: value})
        assert [each["pointer"] for each in reply.json()["errors"]] == [f"/{field}"]
    for _ in range(MAX_RUNNING):
        await start(harness, endpoint, since="0001-01-01", until="9999-12-31")

    assert (await harness.send("POST", path, body)).json()["code"] == "limit_reached"


@pytest.mark.parametrize("mode", ["missing", "all"])
async def test_replayed_deliveries_expire_only_at_a_stalled_endpoint(harness, mode):
    if mode == "missing":
        await harness.post_event()
    endpoint = await harness.create(max_age_seconds=60)
    if mode == "all":
        await harness.post_event()
        await deliver(harness)
    await replay(harness, endpoint, mode)
    await harness.sql("delete from past_generations")
    await age_deliveries(harness)
    await harness.sql(
        "update deliveries set due_at = due_at - interval '1h', redriven_at = redriven_at - interval '1h'"
    )

    await sweep(harness)
    assert await harness.count("deliveries where status = 'pending'") == 1

    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/pause")
    await harness.sql("update endpoints set updated_at = now() - interval '1h'")
    await sweep(harness)
    assert await harness.count("deliveries where dead_reason = 'too_old'") == 1


@pytest.mark.parametrize("mode", ["missing", "all"])
async def test_replayed_deliveries_do_not_expire_while_they_wait_for_their_turn(harness, mode):
    await harness.post_batch(2)
    endpoint = await harness.create(max_age_seconds=60, ordering="endpoint")
    if mode == "all":
        await replay(harness, endpoint)
        for _ in range(2):
            await harness.sql("select from advance_order_keys(10, '')")
            await deliver(harness)
    await replay(harness, endpoint, mode)
    await harness.sql("delete from past_generations")
    await age_deliveries(harness)
    await harness.sql("update deliveries set redriven_at = redriven_at - interval '1h'")
    await harness.sql("select from advance_order_keys(10, '')")

    await sweep(harness)

    assert await harness.count("deliveries where status = 'pending'") == 2


async def test_replay_queues_no_more_than_can_be_sent_before_they_expire(harness):
    await harness.post_batch(30)
    endpoint = await harness.create(max_age_seconds=5)
    await harness.sql("update endpoints set rate_per_second = 10")
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/pause")
    await start(harness, endpoint)
    assert queued(await steps(harness).take_step()) == 0

    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/resume")
    await harness.sql("update replays set next_step_at = now()")
    assert [queued(await steps(harness).take_step()) for _ in range(2)] == [12, 0]


@pytest.mark.parametrize("dry_run", [True, False])
async def test_replay_of_failures_examines_no_delivered_event(harness, dry_run):
    endpoint = await harness.create()
    for _ in range(5):
        await harness.post_event()
        await deliver(harness)
        await harness.post_event()
        await harness.attempt(
            DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
        )
    path = await start(harness, endpoint, "failed", dry_run=dry_run)
    await finish(harness)
    shown = (await harness.get(path)).json()
    assert (shown["status"], shown["examined"], shown["count"]) == ("done", 5, 5)


async def test_as_listed_needs_the_failed_mode(harness):
    path = f"{ENDPOINTS}/{(await harness.create())['id']}/replays"
    assert (await harness.send("POST", path, {"since": SINCE, "mode": "all", "as_listed": True})).status == 422


@pytest.mark.parametrize("is_delivered", [False, True])
async def test_as_listed_waits_for_a_retry_in_progress_and_resends_it_if_it_fails(harness, is_delivered):
    endpoint, failure = await harness.create(), {"status_code": 503, "reason": "HTTP 503"}
    die = {"dead_reason": DeadReason.EXHAUSTED, **failure}
    await harness.post_event()
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, delay_seconds=0.0, **failure)
    retry = await harness.claim()
    await harness.post_event()
    await harness.attempt(DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, **die)

    path = await start(harness, endpoint, "failed", as_listed=True)
    for _ in range(3):
        await harness.sql("update replays set next_step_at = now()")
        await steps(harness).take_step()
    shown = (await harness.get(path)).json()
    assert (shown["status"], shown["count"], shown["examined"]) == ("running", 1, 1)

    if is_delivered:
        await harness.queue.record([attempt_record(retry, DeliveryTransition.ACK, OutcomeClass.SUCCESS)])
    else:
        await harness.queue.record(
            [attempt_record(retry, DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, **die)]
        )
    await harness.sql("update replays set next_step_at = now()")
    await finish(harness)
    shown, resent = (await harness.get(path)).json(), 1 if is_delivered else 2
    assert (shown["status"], shown["count"], shown["examined"]) == ("done", resent, 2)
    assert len(await pending(harness, endpoint)) == await harness.count("past_generations") == resent
    assert await harness.count("replay_events") == 0


async def deliver_all(harness):
    while claimed := (await claim_due(harness.queue, batch=10, token=new_id(), lease_seconds=60.0)).deliveries:
        await harness.queue.record(
            [attempt_record(each, DeliveryTransition.ACK, OutcomeClass.SUCCESS) for each in claimed]
        )


async def test_new_endpoints_past_event_is_no_redrive(harness):
    unrouted = await harness.post_event()
    await harness.create(name="old")
    delivered, resent = await harness.post_event(), await harness.post_event()
    await deliver_all(harness)
    assert (await harness.send("POST", f"/v1/deliveries/{resent['deliveries'][0]['id']}/redrive")).status < 300
    await deliver_all(harness)

    assert await replay(harness, await harness.create(name="new")) == 3
    await deliver_all(harness)

    shown = [(await harness.get(f"/v1/receipts/{each['receipt_id']}")).json() for each in (delivered, resent, unrouted)]
    assert [(each["outcome"], each["diagnosis"]["text"].partition(".")[0]) for each in shown] == [
        ("delivered", "Delivered to 2 endpoints"),
        ("delivered_after_redrive", "Delivered to new, and to old after a resend"),
        ("delivered_after_redrive", "Delivered to new after a resend"),
    ]
    await assert_consistent_through(harness.database)
