"""Test ordered delivery through the API. The tests take the dispatcher's steps themselves."""

import json
import os

import pytest

from relay.store.backup.restores import record_restore
from relay.store.db import statements
from relay.store.erasure.customers import DeletionSteps
from relay.store.queue.ordering import OrderChangeSteps, OrderingStore
from relay.store.replays.steps import ReplaySteps
from tests.gateway.api.harness import ENDPOINTS, JSON
from tests.services.ordering.ordered_events import BATCH, claim, drain, post
from tests.support.asgi import call
from tests.support.backfills import add_sweep_columns, run_backfill
from tests.support.claiming import seconds_to_next_due
from tests.support.failing import exhaust, sweep
from tests.support.pull import Consumer

DETACH_A = "delete from journal where event_id = 'a'"
PARK_MORE = """
    insert into deliveries (id, receipt_id, endpoint_id, tenant, journal_day, due_at, order_key, order_no)
    select r.id, r.id, d.endpoint_id, d.tenant, d.journal_day, parked_at(), d.order_key, d.order_no + r.n
    from (select * from deliveries order by order_no desc limit 1) d,
         (select n, gen_random_uuid() as id from generate_series(1, $1::integer) n) r
"""


async def block(harness, **options):
    """Dead-letter `a`, which `b` waits for. Return the endpoint's path and the two receipts."""
    endpoint = await harness.create(ordering="key", **options)
    accepted = await post(harness, "a", "b")
    await exhaust(harness, (await claim(harness))["a"])
    return f"{ENDPOINTS}/{endpoint['id']}", *(f"/v1/receipts/{each['receipt_id']}" for each in accepted)


@pytest.mark.parametrize(
    ("ordering", "rounds"), [("none", ["a b c d e"]), ("key", ["a c d e", "b"]), ("endpoint", list("abcde"))]
)
async def test_batch_is_sent_in_order(harness, ordering, rounds):
    await harness.create(ordering=ordering)
    keys = [{"ordering_key": "x"}, {"ordering_key": "x"}, {"ordering_key": "y"}, {}, {}]
    events = [{"type": "t", "event_id": name, "payload": 1, **key} for name, key in zip("abcde", keys, strict=True)]
    await harness.send("POST", BATCH, events)
    assert await drain(harness) == rounds


async def test_invalid_keys_are_rejected(harness):
    keys = ["", " k", "é", "k" * 256, "a\x00", "\ud800", 1, ["k"]]
    reply = await harness.send("POST", BATCH, [{"type": "t", "payload": 1, "ordering_key": key} for key in keys])
    assert [each["error"]["code"] for each in reply.json()["data"]] == ["malformed"] * len(keys)
    for values in ([""], ["k" * 256], ["a", "b"]):
        headers = [JSON, *(("relay-ordering-key", value) for value in values)]
        assert (await call(harness.app, "POST", "/v1/events", headers=headers, body=b'{"type": "t"}')).status == 400


async def test_blocked_key_is_shown_but_not_late(harness):
    endpoint, _, second = await block(harness)
    await post(harness, "c", key="other")
    assert await drain(harness) == ["c"]

    (waiting,) = (await harness.get(second)).json()["deliveries"]
    (blocked,) = (await harness.get(f"{endpoint}/health")).json()["blocked_keys"]
    assert (waiting["waiting_for"], waiting["next_attempt_at"]) == ("order", None)
    assert waiting["waiting_for_event"] == {name: blocked[name] for name in ("event_id", "receipt_id", "delivery_id")}
    assert (blocked["ordering_key"], blocked["event_id"], blocked["waiting"]) == ("k", "a", 1)
    assert await seconds_to_next_due(harness.queue) is None
    async with harness.health.reporting() as reporter:
        assert not (await reporter.measure()).oldest_open_receipt_age > 0


async def test_bulk_redrive_keeps_the_order(harness):
    await block(harness)
    await harness.send("POST", "/v1/dead-letters/redrive", {})
    assert await drain(harness) == ["a", "b"]


async def test_expired_dead_letter_releases_its_key(harness):
    await block(harness)
    await harness.sql("select expire_dead_letters(0, 10)")
    assert await drain(harness) == ["b"]


async def test_swept_dead_letter_releases_its_key(harness):
    await block(harness)
    assert await drain(harness) == []
    await harness.sql(DETACH_A)
    await add_sweep_columns(harness)
    await harness.sql(
        "insert into old_days (day, kept, look_again_at, pruned_at)"
        " select distinct journal_day, 0, now(), now() from receipts"
    )
    await run_backfill(harness, "sweep_pruned_days")
    assert await drain(harness) == ["b"]


async def test_delivery_that_is_too_old_does_not_block(harness):
    await harness.create(ordering="key", max_age_seconds=60)
    first, _ = await post(harness, "a", "b")
    await harness.sql(
        "update deliveries set id = overlay(id::text placing '0100' from 1)::uuid where id = $1",
        first["deliveries"][0]["id"],
    )
    await sweep(harness)
    assert await drain(harness) == ["b"]


async def test_backlog_of_a_skipping_endpoint_can_be_redriven_in_order(harness):
    path = f"{ENDPOINTS}/{(await harness.create(ordering='key', when_disabled='skip'))['id']}"
    await post(harness, "a", "b")
    await harness.send("POST", f"{path}/disable")
    await sweep(harness)
    await harness.send("POST", f"{path}/resume")
    await post(harness, "c")
    assert await drain(harness) == ["c"]
    await harness.send("POST", "/v1/dead-letters/redrive", {"reason": "endpoint_disabled"})
    assert await drain(harness) == ["a", "b"]


@pytest.mark.parametrize("is_replay", [True, False])
async def test_unrouted_events_are_sent_in_order(harness, is_replay):
    await post(harness, "a", "b")
    endpoint = await harness.create(ordering="key")
    if is_replay:
        await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/replays", {"since": "2020-01-01", "mode": "missing"})
        await ReplaySteps(harness.database, entropy=os.urandom).take_step()
    else:
        await harness.send("POST", "/v1/dead-letters/redrive", {})
    assert await drain(harness) == ["a", "b"]


async def test_operational_events_are_sent_in_order(harness):
    await harness.sql("update tenants set operational_events = true")
    await harness.create(name="monitor", ordering="endpoint", event_types=["relay.endpoint.created"])
    await harness.create(name="other")
    assert len(await drain(harness)) == await harness.count("deliveries") == 2


async def test_nothing_is_released_while_a_backlog_is_reordered(harness):
    await harness.create()
    await post(harness, "a", "b", "c")
    await harness.sql("update endpoints set ordering = 'key'")
    await harness.sql("insert into order_changes (endpoint_id) select id from endpoints")
    store = OrderingStore(harness.database)
    while await harness.count("order_changes"):
        assert (await store.release(batch=100)).released == 0
        assert await OrderChangeSteps(harness.database, batch=1).take_step()
    assert await drain(harness) == ["a", "b", "c"]


async def test_locked_delivery_is_released_later(harness):
    await harness.create(ordering="key")
    await post(harness, "a")
    async with harness.database.transaction() as connection:
        await connection.execute("select from deliveries for update")
        assert await claim(harness) == {}
    assert await drain(harness) == ["a"]


async def test_pull_consumer_gets_the_next_event_right_after_an_ack_or_erasure(harness):
    consumer = await Consumer.create(harness, ordering="key")
    await post(harness, "a", "b", "c")

    async def receive():
        (delivery,) = await consumer.receive(max=10, wait_seconds=0)
        return delivery

    await consumer.settle("ack", await receive())
    await harness.send("DELETE", f"/v1/receipts/{(await receive())['receipt_id']}/payload")
    assert (await receive())["event_id"] == "c"


async def test_erased_event_frees_its_key_when_released_unsent(harness):
    await harness.create(ordering="key")
    first, _ = await post(harness, "a", "b")
    claimed = (await claim(harness))["a"]
    await harness.send("DELETE", f"/v1/receipts/{first['receipt_id']}/payload")
    assert await drain(harness) == []
    await harness.queue.release([(claimed.id, claimed.lease_token)])
    assert await drain(harness) == ["b"]


async def test_order_continues_after_a_restore(harness):
    await harness.create(ordering="key")
    await post(harness, "a", "b")
    await claim(harness)
    await record_restore(harness.database, None)
    await post(harness, "c")
    assert await drain(harness) == []
    await harness.sql(statements.text("reap_expired"), 10, "retryable", "lease_expired", "expired", False)
    assert await drain(harness) == ["a", "b", "c"]


async def test_deleted_customer_leaves_no_ordering_state(harness, organization):
    organization.act_in("ada")
    await block(harness)
    await post(harness, "c", key="other")
    organization.act_in("bob")
    await harness.create(ordering="key")
    await post(harness, "d", "e")
    organization.act_in()
    await harness.send("DELETE", "/v1/tenants/ada")
    deletions = DeletionSteps(harness.database, batch=2, settle_seconds=0)
    while await deletions.take_step():
        pass
    assert await harness.sql("select from order_marks where endpoint_id not in (select id from endpoints)") == []
    assert await drain(harness) == ["d", "e"]


@pytest.mark.slow
@pytest.mark.own_database
async def test_cost_of_parking_and_releasing_ignores_parked_deliveries(harness):
    await harness.create(ordering="key")
    (accepted,) = await post(harness, "a")
    park = f"order_deliveries(array['{accepted['deliveries'][0]['id']}'::uuid])"
    blocks = []
    async with harness.database.connection() as connection:
        # The first round makes the plans, while the table is small.
        for rows in (0, 0, 5_000):
            await connection.execute(PARK_MORE, rows)
            blocks.append(0)
            for function in (park, "advance_order_keys(100, '')"):
                plan = await connection.fetchval(f"explain (analyze, buffers, format json) select {function}")
                top = json.loads(plan)[0]["Plan"]
                blocks[-1] += top["Shared Hit Blocks"] + top["Shared Read Blocks"]
    assert blocks[2] < blocks[1] + 60
    assert list(await claim(harness)) == ["a"]
