"""On a full disk, deliveries add only the history and the operational events that have reserved space."""

import json
from collections import defaultdict
from dataclasses import replace
from datetime import timedelta
from functools import partial
from itertools import cycle
from operator import attrgetter

import pytest

from relay.app.wiring.runtime import system_runtime
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.disk import DELIVERY_BYTES, OPERATIONAL_EVENT_WEIGHT
from relay.store.db.errors import DiskFull
from relay.store.disk.forecast import BACKLOG_SECONDS, DiskForecast
from relay.store.journal.operational import append_exhausted_events
from relay.store.maintenance.retention import DEFAULT_RETENTION
from relay.store.queue.acks import AckStore
from relay.store.queue.expiry import ExpiryStore
from tests.store.harness import TENANT, UNLIMITED, attempt, event
from tests.store.search.support import add_customers
from tests.store.verification import redrive
from tests.support.volumes import simulated_volume


async def retry(harness, _):
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RETRY))


async def lose_lease(harness, _):
    claimed = await harness.claim_expired()
    assert await harness.queue.reap(batch=10) == 1
    await harness.record(attempt(claimed))


async def wait_for_hold(harness, _):
    hold = partial(harness.sql, "update endpoint_state set held_until = now() + $1, held_reason = 'retry_after'")
    await hold(timedelta(minutes=1))
    await harness.claim()
    await harness.sql("update endpoint_state set found_closed_at = found_closed_at - interval '5 seconds'")
    await harness.sql("update deliveries set due_at = due_at - interval '9 seconds'")
    await hold(timedelta(seconds=-1))
    await harness.claim_one()


async def miss_ack(harness, _):
    await harness.record(attempt(await harness.claim_one(), DeliveryTransition.RECEIVE))
    await AckStore(harness.database).reconcile(batch=10, deadline_seconds=0, max_generations=10)


async def resend(harness, receipt):
    dead = attempt(await harness.claim_one(), DeliveryTransition.DEAD_LETTER, dead=DeadReason.EXHAUSTED)
    await harness.record(dead)
    await redrive(harness, receipt)
    await harness.record(attempt(await harness.claim_one()))


@pytest.mark.parametrize("is_full", [False, True])
@pytest.mark.parametrize(
    ("act", "usual", "kept"),
    [(retry, 1, 0), (lose_lease, 2, 0), (wait_for_hold, 1, 0), (miss_ack, 2, 1), (resend, 3, 2)],
)
async def test_omitted_history_is_marked(harness, tmp_path, act, usual, kept, is_full):
    (receipt,) = await harness.enqueue(1, await harness.add_endpoint())
    with simulated_volume(harness.database, tmp_path) as volume:
        volume.leave(10)
        await harness.sql("select")
        volume.leave(74 if is_full else 76)
        await act(harness, receipt)
    rows = await harness.count_rows("all_attempts") + await harness.count_rows("past_generations")
    (delivery,) = (await harness.receipts.get(TENANT, receipt)).deliveries
    assert (rows, delivery.history_omitted) == (kept if is_full else usual, is_full)


async def subscribe(harness, *patterns):
    await harness.sql("update tenants set operational_events = true")
    return await harness.add_endpoint(replace(UNLIMITED, name="alerts", event_types=patterns))


@pytest.fixture
def volume(harness, tmp_path):
    with simulated_volume(harness.database, tmp_path) as simulated:
        yield simulated


@pytest.fixture
async def respond(harness):
    """Return a function that records one attempt per character: `+` for a success, and `-` for a failure."""
    await harness.enqueue(30, await harness.add_endpoint())
    claims = list((await harness.claim()).deliveries)
    await subscribe(harness, "relay.endpoint.failing", "relay.endpoint.recovered")

    async def record(results):
        for result in results:
            move = DeliveryTransition.ACK if result == "+" else DeliveryTransition.RETRY
            await harness.record(attempt(claims.pop(), move))

    return record


async def reports(harness):
    await ExpiryStore(harness.database).check_failing(batch=10)
    rows = await harness.sql("select type from journal where source = 'relay:operations' order by number")
    return [row[0].removeprefix("relay.endpoint.") for row in rows]


@pytest.mark.parametrize(
    ("before", "while_full", "after", "later"),
    [
        ("", "---+---+---+", "", ["recovered"]),
        ("", "---+---", "", []),
        ("", "---+---", "+", ["recovered"]),
        ("", "---+", "---", ["recovered", "failing"]),
        ("---", "+---+", "", ["recovered"]),
    ],
)
async def test_flapping_endpoint_is_reported_once_until_there_is_space(
    harness, volume, respond, before, while_full, after, later
):
    await respond(before)
    volume.leave(74)
    await respond(while_full)
    assert await reports(harness) == ["failing"]
    volume.leave(76)
    await respond(after)
    assert await reports(harness) == await reports(harness) == ["failing", *later]
    assert await harness.count_rows("endpoint_state where withheld_event is not null") == 0


async def test_postponed_recovery_outlives_its_delivery(harness, volume, respond):
    volume.leave(74)
    await respond("---+")
    await harness.sql("delete from deliveries where status = 'delivered'")
    volume.leave(76)
    assert await reports(harness) == ["failing", "recovered"]
    payload = await harness.value("select payload from journal where type = 'relay.endpoint.recovered'")
    assert json.loads(payload)["event_type"] == "invoice.paid"


async def test_postponed_recovery_does_not_precede_the_failure_in_its_batch(harness, volume):
    await harness.enqueue(4, *await harness.add_endpoints(20))
    claims = sorted((await harness.claim()).deliveries, key=attrgetter("endpoint_id"))
    await subscribe(harness, "relay.endpoint.failing", "relay.endpoint.recovered")
    volume.leave(74)
    await harness.record(*map(attempt, claims, cycle([DeliveryTransition.RETRY] * 3 + [DeliveryTransition.ACK])))
    volume.leave(76)
    await ExpiryStore(harness.database).check_failing(batch=20)
    times = defaultdict(list)
    for (payload,) in await harness.sql(
        "select payload from journal where source = 'relay:operations' order by number"
    ):
        times[json.loads(payload)["endpoint_id"]].append(json.loads(payload)["occurred_at"])
    assert [failed <= recovered for failed, recovered in times.values()] == [True] * 20


TRANSITIONS = {
    "+": DeliveryTransition.ACK,
    "?": DeliveryTransition.RECEIVE,
    "-": DeliveryTransition.RETRY,
    "x": DeliveryTransition.DEAD_LETTER,
}


@pytest.mark.parametrize("free", [76, 74])
@pytest.mark.parametrize(
    ("results", "expected"),
    [
        ("----+", [("failing", 504), ("recovered", 200)]),
        ("----???", [("failing", 504), ("recovered", 200)]),
        ("?--???", []),
        ("----x?-??", [("failing", 504), ("recovered", 200)]),
    ],
)
async def test_svix_attempt_events_do_not_depend_on_history(harness, volume, free, results, expected):
    """`?` is a 2xx whose ack never comes, and `x` is a dead letter that a user re-drives."""
    (customer,) = await add_customers(harness, 1)
    endpoint = await harness.add_endpoint(tenant=customer)
    await harness.append(event(to=[endpoint], tenant=customer))
    alerts = await subscribe(harness, "relay.svix.message.attempt.failing", "relay.svix.message.attempt.recovered")
    await harness.sql("update endpoints set status = 'paused' where id = $1", alerts)
    volume.leave(free)
    for result in results:
        await harness.sql("update endpoint_state set breaker = 'closed', failures = 0")
        claimed = await harness.claim_one()
        finished = attempt(claimed, TRANSITIONS[result], dead=DeadReason.EXHAUSTED if result == "x" else None)
        await harness.record(finished._replace(status_code=200 if result in "+?" else 500 + claimed.attempt))
        await AckStore(harness.database).reconcile(batch=10, deadline_seconds=0, max_generations=10)
        if result == "x":
            await redrive(harness, claimed.receipt_id, customer)
    rows = await harness.sql("select payload from journal where source = 'relay:operations' order by number")
    assert [
        (each["type"].removeprefix("message.attempt."), each["data"]["lastAttempt"]["responseStatusCode"])
        for each in (json.loads(payload) for (payload,) in rows)
    ] == expected


@pytest.mark.parametrize(
    ("pattern", "per_delivery", "per_endpoint"),
    [("relay.notice", 0, 0), ("relay.endpoint.*", 0, 2), ("relay.*", 1, 2), ("relay.svix.*", 2, 1)],
)
async def test_backlog_keeps_the_space_for_its_operational_events(harness, volume, pattern, per_delivery, per_endpoint):
    await subscribe(harness, pattern)
    await harness.enqueue(3, await harness.add_endpoint())
    await harness.sql("delete from deliveries where endpoint_id in (select id from endpoints where name = 'alerts')")
    status = await DiskForecast(harness.database, DEFAULT_RETENTION, system_runtime()).status()
    assert status.space.pending_deliveries == 3 + (3 * per_delivery + per_endpoint) * OPERATIONAL_EVENT_WEIGHT


async def test_changes_within_the_reserve_leave_the_space_for_the_backlog(harness, volume):
    """A bulk re-drive checks this before each step, so it waits for the deliveries that it has queued."""
    now = 0.0
    forecast = DiskForecast(harness.database, DEFAULT_RETENTION, replace(system_runtime(), monotonic=lambda: now))
    await subscribe(harness, "relay.*")
    await harness.enqueue(100, await harness.add_endpoint())
    volume.leave(50.2)
    await forecast.count_backlog()
    with pytest.raises(DiskFull):
        forecast.require_space_for_change()

    await harness.sql("update deliveries set status = 'delivered', acked_at = now()")
    now += BACKLOG_SECONDS
    await forecast.count_backlog()
    forecast.require_space_for_change()


async def test_new_subscription_needs_the_space_for_the_backlogs_events(harness, volume):
    await harness.enqueue(100, await harness.add_endpoint())
    volume.leave(75.2)
    with pytest.raises(DiskFull):
        await subscribe(harness, "relay.*")
    alerts = await subscribe(harness, "relay.notice")

    def change_to(*patterns):
        return harness.endpoints.update(TENANT, alerts, lambda old: replace(old, event_types=patterns))

    with pytest.raises(DiskFull):
        await change_to("relay.delivery.exhausted")
    volume.leave(76)
    await change_to("relay.*")
    assert volume.guard.pending_deliveries > 100 * OPERATIONAL_EVENT_WEIGHT
    volume.leave(10)
    await change_to("relay.endpoint.disabled")


@pytest.mark.own_database
async def test_operational_events_fit_their_reserved_space(harness):
    count, endpoint = 3000, await harness.add_endpoint()
    await harness.enqueue(1, endpoint)
    claimed = await harness.claim_one()
    await harness.record(attempt(claimed, DeliveryTransition.DEAD_LETTER, dead=DeadReason.PERMANENT_FAILURE))
    await subscribe(harness, "relay.delivery.exhausted")
    size = partial(harness.value, "select pg_database_size(current_database())")
    before = await size()
    for _ in range(count // 100):
        async with harness.database.transaction() as connection:
            await append_exhausted_events(connection, [endpoint] * 100, [claimed.id] * 100)
    while claims := (await harness.claim()).deliveries:
        await harness.record(*map(attempt, claims))
    assert (await harness.statuses())["delivered"] == count
    assert (await size() - before) / count <= OPERATIONAL_EVENT_WEIGHT * DELIVERY_BYTES
