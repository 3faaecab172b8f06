"""Nothing is sent before an event's `deliver_at` or its endpoint's `delay_seconds`."""

import json

import pytest

from tests.gateway.api.harness import ENDPOINTS, JSON
from tests.services.ordering.ordered_events import BATCH, PASS_HOUR, claim, drain
from tests.services.resending.recoveries import SKIPPING, recover
from tests.services.resending.replays import replay
from tests.services.scheduling.waiting import in_minutes
from tests.store.states import VOID
from tests.support.asgi import call
from tests.support.failing import exhaust, fail, fail_for

any_ordering = pytest.mark.parametrize("ordering", ["none", "endpoint"])


async def schedule(harness, minutes=50, name="a"):
    return await harness.post_event(idempotency_key=name, relay_deliver_at=in_minutes(minutes))


async def waits(harness):
    """Return the planned wait of each delivery in minutes, by event ID."""
    rows = await harness.sql(
        "select r.event_id, round(extract(epoch from d.scheduled_for - now()) / 60) from deliveries d"
        " join receipts r on r.id = d.receipt_id"
    )
    return dict(rows)


async def assert_waits(harness):
    assert await drain(harness) == []
    await harness.sql(PASS_HOUR)
    assert await drain(harness) == ["a"]


@any_ordering
async def test_delay(harness, ordering):
    await harness.create(ordering=ordering, delay_seconds=3000)
    await harness.post_event(idempotency_key="a")
    await assert_waits(harness)


@any_ordering
async def test_later_time_wins(harness, ordering):
    await harness.create(ordering=ordering, delay_seconds=600)
    for name, minutes in {"past": -5, "sooner": 5, "later": 20}.items():
        await schedule(harness, minutes, name)
    assert await waits(harness) == {"past": 10, "sooner": 10, "later": 20}


async def test_batch_field_overrides_the_header(harness):
    await harness.create()
    times = {"default": None, "own": in_minutes(5), "past": in_minutes(-5), "bad": "2026-12-01T09:00:00"}
    items = [{"type": "t", "event_id": name, "payload": 1, "deliver_at": time} for name, time in times.items()]
    headers = [JSON, *harness.default_headers, ("relay-deliver-at", in_minutes(20))]
    reply = await call(harness.app, "POST", f"{BATCH}?atomic=false", headers=headers, body=json.dumps(items).encode())
    *_, bad = reply.json()["data"]
    assert bad["error"]["code"] == "malformed"
    assert await waits(harness) == {"default": 20, "own": 5, "past": None}
    assert await harness.count("receipts where deliver_at is not null") == 2
    assert await drain(harness) == ["past"]


@pytest.mark.parametrize("times", [["2026-12-01T09:00:00"], ["9000-01-01T00:00:00Z"], ["2020-01-01T00:00:00Z"] * 2])
async def test_invalid_header_is_rejected(harness, times):
    headers = [JSON, *harness.default_headers, *(("relay-deliver-at", each) for each in times)]
    reply = await call(harness.app, "POST", "/v1/events", headers=headers, body=b'{"type":"t"}')
    assert (reply.status, reply.json()["code"], await harness.count("receipts")) == (400, "malformed", 0)


@pytest.mark.parametrize("is_void", [False, True])
async def test_repeat_keeps_the_first_time(harness, is_void):
    await harness.create()
    first = await schedule(harness)
    if is_void:
        ((receipt,),) = await harness.sql("select id from receipts")
        assert (await harness.sql(VOID, [receipt]))[0][0] == "void"
    assert await schedule(harness, 5) == await harness.post_event(idempotency_key="a") == first
    assert await waits(harness) == {"a": 50}
    await assert_waits(harness)


@any_ordering
async def test_resend(harness, ordering):
    await harness.create(ordering=ordering)
    (delivery,) = (await schedule(harness))["deliveries"]
    await claim(harness)
    assert (await harness.send("POST", f"/v1/deliveries/{delivery['id']}/redrive")).status < 300
    await assert_waits(harness)


@any_ordering
@pytest.mark.parametrize("is_new", [False, True])
async def test_replay(harness, ordering, is_new):
    endpoint = await harness.create(ordering=ordering, event_types=["other" if is_new else "*"])
    await schedule(harness)
    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"event_types": ["*"]})
    await replay(harness, endpoint, "all")
    await assert_waits(harness)


@any_ordering
@pytest.mark.parametrize(("delay", "minutes"), [(None, 50), (3000, -1)])
async def test_routing_an_unrouted_event(harness, ordering, delay, minutes):
    receipt = await schedule(harness, minutes)
    await harness.create(ordering=ordering, delay_seconds=delay)
    assert (await harness.send("POST", f"/v1/receipts/{receipt['receipt_id']}/redrive")).status < 300
    await assert_waits(harness)


async def test_replay_adds_no_new_delay(harness):
    await harness.post_event(idempotency_key="a")
    await harness.sql("update journal set committed_at = committed_at - interval '1 hour'")
    await replay(harness, await harness.create(delay_seconds=3000))
    assert await drain(harness) == ["a"]


@pytest.mark.parametrize("ordering", ["none", "key"])
async def test_recovery(harness, ordering):
    await harness.create(ordering=ordering, **SKIPPING)
    await harness.post_event(idempotency_key="a", relay_ordering_key="k", relay_deliver_at=in_minutes(50))
    await harness.post_event(idempotency_key="failed")
    await fail(harness)
    await fail_for(harness, 61)
    # A disabled endpoint skips a scheduled delivery only when its wait ends.
    assert await harness.count("deliveries where status = 'dead'") == 1
    assert (await recover(harness))["count"] == 1
    assert await drain(harness) == ["failed"]
    await assert_waits(harness)


async def test_pause_and_resume(harness):
    path = f"{ENDPOINTS}/{(await harness.create())['id']}"
    await schedule(harness)
    for action in ("pause", "resume"):
        assert (await harness.send("POST", f"{path}/{action}")).status == 200
    await assert_waits(harness)


@any_ordering
async def test_test_event_is_not_delayed(harness, ordering):
    endpoint = await harness.create(ordering=ordering, delay_seconds=3000)
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")
    assert len(await drain(harness)) == 1


async def test_operational_event_waits_for_the_delay(harness):
    await harness.send("PATCH", "/v1/tenants/acct_default", {"operational_events": True})
    await harness.create(event_types=["relay.delivery.exhausted"], delay_seconds=3000)
    await harness.create(event_types=["invoice.paid"])
    await harness.post_event()
    await exhaust(harness, await harness.claim())
    assert await drain(harness) == []
    await harness.sql(PASS_HOUR)
    assert len(await drain(harness)) == 1


async def test_latest_only_needs_ordering(harness):
    path = f"{ENDPOINTS}/{(await harness.create(ordering='key', latest_only=True))['id']}"
    created = await harness.send(
        "POST", ENDPOINTS, {"url": (await harness.get(path)).json()["url"], "latest_only": True}
    )
    for reply in (created, await harness.send("PATCH", path, {"ordering": "none"})):
        assert (reply.status, reply.json()["errors"][0]["pointer"]) == (422, "/latest_only")
    assert (await harness.send("PATCH", path, {"ordering": "none", "latest_only": False})).status == 200
