"""Idle loops are suspended until they have work or the poller cannot tell."""

import asyncio

import pytest

from relay.dispatcher.maintenance.poller import MAX_SUSPENDED_SECONDS, WorkPoller
from relay.domain.telemetry.events import Loop
from relay.store.maintenance.pending_work import PendingWork
from tests.support.runtime import EventRecorder, fast_runtime

POLLED = {Loop.NOTIFIER, Loop.REAPER, Loop.RECONCILER, Loop.EXPIRER, Loop.SEQUENCER, Loop.REPLAYER, Loop.ERASER}
DEADLINE = MAX_SUSPENDED_SECONDS / 2
LEASE = "update deliveries set status = 'in_flight', lease_token = id, lease_until = now()"
FAILING = (
    "update endpoint_state set failing_since = now() - interval '1 hour', last_failed_at = now(),"
    " failed_delivery = endpoint_id"
)
REPORTED = f"{FAILING}, failing_reported_at = now()"
SHORT_LIMIT, PAUSE = "update endpoints set disable_after_seconds = 3600", "update endpoints set status = 'paused'"
RETENTION, SCANNED = "update tenants set payload_retention_seconds", "delete from payload_scans"
EXPIRES = "insert into payload_expiries (receipt_id, tenant, deadline) select id, tenant, now()"


@pytest.mark.parametrize(
    ("change", "busy"),
    [
        ("select", set()),
        (f"{LEASE} + interval '1 hour'", {Loop.REAPER}),
        (LEASE, {Loop.REAPER, Loop.EXPIRER}),
        ("update deliveries set status = 'in_flight', received_at = now()", {Loop.REAPER, Loop.RECONCILER}),
        ("update endpoints set removed_at = now()", {Loop.REAPER}),
        ("update endpoints set max_age_seconds = 60", {Loop.EXPIRER}),
        ("update endpoints set status = 'disabled', status_cause = 'gone', when_disabled = 'skip'", {Loop.EXPIRER}),
        (FAILING, {Loop.EXPIRER}),
        (REPORTED, set()),
        (f"{REPORTED}; {SHORT_LIMIT}", {Loop.EXPIRER}),
        (f"{REPORTED}; {PAUSE}", {Loop.EXPIRER}),
        ("insert into order_marks (endpoint_id, order_key) select id, 1 from endpoints", {Loop.SEQUENCER}),
        ("insert into order_changes (endpoint_id) select id from endpoints", {Loop.REPLAYER}),
        ("update endpoints set canceling_after = id", {Loop.REPLAYER}),
        ("update tenants set payload_retention_seconds = 3600", {Loop.ERASER}),
        (f"{RETENTION} = 3600; {SCANNED}", set()),
        (f"{RETENTION} = 3599; {SCANNED}", {Loop.ERASER}),
        (f"{EXPIRES} from receipts", {Loop.ERASER}),
        (f"{EXPIRES} + interval '1 hour' from receipts", set()),
        ("update endpoints set event_types = '{relay.notice}'", {Loop.NOTIFIER}),
        ("update tenants set notification_emails = '{ops@example.org}'", {Loop.NOTIFIER}),
        ("insert into customer_deletions (tenant) select id from tenants", {Loop.ERASER}),
        ("insert into customer_deletions (tenant, due_at) select id, now() + interval '1 hour' from tenants", set()),
    ],
)
async def test_only_loops_without_work_are_idle(harness, receiver, change, busy):
    await harness.event(await harness.endpoint(receiver.url()))
    await harness.execute(change)
    assert await PendingWork(harness.database).idle_loops() == POLLED - busy


@pytest.mark.parametrize(
    "change",
    [
        "update endpoints set removed_at = now()",
        "update endpoints set max_age_seconds = 60",
        "update endpoints set status = 'disabled', status_cause = 'gone', when_disabled = 'skip'",
    ],
)
async def test_endpoint_keeps_no_loop_running_without_a_backlog(harness, receiver, change):
    await harness.event(await harness.endpoint(receiver.url()))
    await harness.execute("update deliveries set scheduled_for = now() + interval '1 day', due_at = now()")
    await harness.execute(change)
    assert await PendingWork(harness.database).idle_loops() == POLLED


async def test_expirer_runs_if_too_many_endpoints_fail_to_check_each(harness, receiver):
    for _ in range(21):
        await harness.endpoint(receiver.url())
    await harness.execute(REPORTED)
    assert await PendingWork(harness.database).idle_loops() == POLLED - {Loop.EXPIRER}


@pytest.fixture
async def suspended(harness, receiver):
    """Yield a poller's task and the wait of a suspended expirer."""
    await harness.event(await harness.endpoint(receiver.url()))
    emitted = EventRecorder()
    runtime = fast_runtime(MAX_SUSPENDED_SECONDS)
    poller = WorkPoller(PendingWork(harness.database), poll_seconds=0.2, runtime=runtime, emit=emitted)
    polling = asyncio.create_task(poller.run())
    await emitted.until(lambda: bool(emitted.events), DEADLINE)
    waiting = asyncio.create_task(poller.wait_for_work(Loop.EXPIRER))
    await asyncio.sleep(0)
    assert not waiting.done()
    yield polling, waiting
    polling.cancel()
    await asyncio.wait([polling, waiting])


async def test_loop_resumes_when_it_has_work(harness, suspended):
    _, waiting = suspended
    await harness.execute("update endpoints set max_age_seconds = 60")
    await asyncio.wait_for(waiting, DEADLINE)


async def test_loop_resumes_while_poll_is_blocked(harness, suspended):
    polling, waiting = suspended
    async with harness.database.transaction() as connection:
        await connection.execute("lock table replays")
        await asyncio.wait_for(waiting, DEADLINE)
        assert not polling.done()


async def test_loop_resumes_when_poller_stops(suspended):
    polling, waiting = suspended
    polling.cancel()
    await asyncio.wait_for(waiting, DEADLINE)
