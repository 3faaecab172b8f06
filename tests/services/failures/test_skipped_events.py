"""An event for an endpoint that Relay disabled with `skip` is stored as a dead letter, which raises no signal."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.domain import ids
from relay.store.queue.expiry import ExpiryStore
from tests.gateway.api.harness import ENDPOINTS
from tests.services.failures.disabling import act, disable
from tests.services.resending.recoveries import SKIPPING, recover
from tests.services.resending.replays import pending
from tests.support.failing import gone, sweep
from tests.support.latest_only import LatestOnly

SKIPPED = ("dead", "endpoint_disabled")


async def disabled_endpoint(harness, **options):
    """Return an endpoint that Relay has disabled. The options apply from then on."""
    endpoint = await harness.create(**SKIPPING)
    await disable(harness, endpoint, "gone")
    if options:
        assert (await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", options)).status == 200
    await harness.sql("delete from dead_letters_noted")
    return endpoint


async def post(harness, count):
    """A lone event takes the append's fast path, and a batch the general one."""
    return [await harness.post_event()] if count == 1 else await harness.post_batch(count)


async def states(harness, event):
    """Return the status and the dead letter's reason of each of the event's deliveries, by endpoint."""
    rows = await harness.sql(
        "select endpoint_id, status::text, dead_reason::text from deliveries where receipt_id = $1",
        ids.parse(ids.RECEIPT, event["receipt_id"]),
    )
    return {ids.write(ids.ENDPOINT, endpoint): (status, reason) for endpoint, status, reason in rows}


@pytest.mark.parametrize("options", [{}, {"ordering": "endpoint"}, {"delay_seconds": 60}])
@pytest.mark.parametrize("count", [1, 3])
async def test_event_is_a_dead_letter_only_at_the_disabled_endpoint(harness, options, count):
    disabled = await disabled_endpoint(harness, **options)
    healthy = await harness.create()

    for event in await post(harness, count):
        assert await states(harness, event) == {disabled["id"]: SKIPPED, healthy["id"]: ("pending", None)}
    assert await harness.count("dead_letters_noted") == 0


async def test_filtered_endpoint_skips_only_the_events_that_it_wants(harness):
    endpoint = await disabled_endpoint(harness, filter={"type": "invoice.paid"})

    assert await states(harness, await harness.post_event("invoice.paid")) == {endpoint["id"]: SKIPPED}
    assert await states(harness, await harness.post_event("invoice.voided")) == {}


async def test_change_between_hold_and_skip_applies_to_the_next_event(harness):
    endpoint = await disabled_endpoint(harness, when_disabled="hold")
    assert await states(harness, await harness.post_event()) == {endpoint["id"]: ("pending", None)}

    await harness.send("PATCH", f"{ENDPOINTS}/{endpoint['id']}", {"when_disabled": "skip"})
    assert await states(harness, await harness.post_event()) == {endpoint["id"]: SKIPPED}

    await act(harness, endpoint, "resume")
    assert await states(harness, await harness.post_event()) == {endpoint["id"]: ("pending", None)}


async def test_skipped_events_move_no_signal(harness):
    await disabled_endpoint(harness)
    await harness.post_event()
    await harness.post_batch(3)

    signals = (await harness.get("/v1/signals")).json()

    assert signals["dead_letter_inflow"]["data"] == []
    assert signals["oldest_open_receipt"]["receipt_id"] is None


async def test_skipped_operational_event_is_a_dead_letter_from_the_start(harness):
    await harness.send("PATCH", "/v1/tenants/acct_default", {"operational_events": True})
    watcher = await disabled_endpoint(harness, event_types=["relay.endpoint.disabled"])
    await harness.create()
    await harness.post_event()
    await gone(harness)

    stored = await harness.sql(
        "select d.status::text, d.dead_reason::text from deliveries d join receipts r on r.id = d.receipt_id"
        " where d.endpoint_id = $1 and r.type = 'relay.endpoint.disabled'",
        ids.parse(ids.ENDPOINT, watcher["id"]),
    )
    assert [tuple(row) for row in stored] == [SKIPPED]


async def test_only_the_ended_backlog_counts_as_inflow(harness):
    await harness.create(**SKIPPING)
    await harness.post_batch(3)
    await gone(harness)
    await harness.post_event()
    # A revived event, and one from the previous release's gateway, is pending at first.
    await harness.sql(
        "update deliveries set status = 'pending', dead_at = null, dead_reason = null"
        " where dead_reason = 'endpoint_disabled'"
    )

    (reported,) = await ExpiryStore(harness.database).expire_deliveries(batch=100)

    assert await harness.count("deliveries where dead_reason = 'endpoint_disabled'") == 3
    assert await harness.count("dead_letters_noted where reason = 'endpoint_disabled'") == 2
    assert reported.count == 2


async def test_test_event_is_not_kept_as_a_skipped_event(harness):
    endpoint = await disabled_endpoint(harness)
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")
    await sweep(harness)

    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}/health")).json()["skipped"] == 0


async def test_recovery_keeps_a_skipped_events_time(harness):
    endpoint = await disabled_endpoint(harness)
    tomorrow = datetime.now(UTC) + timedelta(days=1)
    event = await harness.post_event(relay_deliver_at=tomorrow.isoformat())

    await recover(harness, endpoint=endpoint["name"])

    assert event["receipt_id"] in await pending(harness, endpoint)
    assert await harness.count("deliveries where status = 'pending' and due_at > now() + interval '1 hour'") == 1


async def test_later_version_replaces_a_skipped_one(harness):
    latest = await LatestOnly.create(harness, delay=None, **SKIPPING)
    await latest.post("a1")
    await latest.sequence()
    await gone(harness)
    await latest.post("a2", "a3")
    await latest.post("a4", key="another")
    await latest.sequence()

    health = (await harness.get(f"{ENDPOINTS}/{latest.endpoint['id']}/health")).json()

    assert (health["dead"], health["skipped"]) == (0, 2)
