"""Failures inside Relay lose no delivery and overwrite no other worker's result."""

import asyncio
import errno
import socket
from dataclasses import replace
from datetime import UTC, datetime
from typing import Any
from uuid import UUID

import pytest

from relay.dispatcher import ClaimConfig, EndpointCache
from relay.dispatcher.pipeline.executor import Executor
from relay.domain.delivery.lifecycle import DeadReason, DeliveryStatus
from relay.domain.delivery.outcome import HandBackReason, OutcomeClass, OutcomeReason, Retry
from relay.domain.delivery.request import ErrorClass
from relay.domain.endpoints.reference import EndpointRef
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import (
    AttemptsRecorded,
    DeadLettered,
    DeliveriesHandedBack,
    DeliveryCrashed,
    InFlightChanged,
    LeasesLost,
    LeasesReaped,
    Loop,
    LoopCrashed,
    LoopSucceeded,
    ProcessStopped,
    ReceiptsClosed,
    SendsFailedLocally,
    TelemetryEvent,
)
from relay.net import connection_setup
from relay.store.db import statements
from relay.store.db.database import Database
from relay.store.db.errors import StoreUnavailable
from relay.store.encryption.vault import Vault, new_key
from relay.store.queue.wakeups import WakeupSender
from relay.transports.http.request import HttpDestination
from tests.store.harness import single_connection
from tests.support.claiming import claim_due, stall_claims
from tests.support.deliveries import new_id
from tests.support.dispatching import DEADLINE, TENANT, TUNING, DispatchHarness
from tests.support.failing_inserts import reject_attempt_inserts
from tests.support.partitions import move_to_just_before
from tests.support.runtime import fast_runtime
from tests.support.servers.faulty_proxy import FaultyProxy
from tests.support.servers.manual_receiver import ManualReceiver
from tests.support.servers.receiver import Receiver
from tests.support.servers.scripted_server import never_accepting


async def test_shutdown_finishes_sends_and_releases_the_rest(
    harness: DispatchHarness, receiver: Receiver, monkeypatch
) -> None:
    endpoint, other = [await harness.endpoint(receiver.url("/slow?ms=300")) for _ in range(2)]
    async with harness.dispatching(replace(TUNING, drain_seconds=DEADLINE)) as running:
        receipts = await harness.events(2, endpoint)
        await harness.until(lambda: any(each.count for each in harness.emitted(InFlightChanged)))

        async def until_draining():
            await running.stop.wait()
            for _ in range(100):  # The cancellation takes some iterations of the event loop to reach the claimer.
                await asyncio.sleep(0)

        stalled = stall_claims(monkeypatch, until_draining)
        receipts += await harness.events(18, other)
        await asyncio.wait_for(stalled.wait(), DEADLINE)
        running.stop.set()
        await running.task
    assert harness.emitted(ProcessStopped)[0].abandoned == 0
    assert {each.reason for each in harness.emitted(DeliveriesHandedBack)} == {HandBackReason.DRAINING}
    views = [await harness.delivery(receipt) for receipt in receipts]
    assert {view.status for view in views} == {DeliveryStatus.PENDING, DeliveryStatus.DELIVERED}
    for view in views:
        assert view.attempts == (1 if view.status is DeliveryStatus.DELIVERED else 0)
        assert len(await harness.receipts.attempts(view)) == view.attempts


async def test_shutdown_counts_unanswered_request_as_attempt(harness: DispatchHarness) -> None:
    async with ManualReceiver() as gate, harness.dispatching(replace(TUNING, drain_seconds=0.2)) as running:
        receipt = await harness.event(await harness.endpoint(gate.url))
        await gate.next_request(DEADLINE)
        running.stop.set()
        await running.task
    delivery = await harness.delivery(receipt)
    (attempt,) = await harness.receipts.attempts(delivery)
    assert (delivery.status, delivery.attempts) == (DeliveryStatus.PENDING, 1)
    assert (attempt.outcome_class, attempt.error_class) == (OutcomeClass.RETRYABLE, ErrorClass.CUT_SHORT)
    ((recorded,),) = [each.attempts for each in harness.emitted(AttemptsRecorded)]
    assert recorded.verdict == Retry(1.0, OutcomeReason.CUT_SHORT)


async def test_shutdown_releases_delivery_that_never_connected(harness: DispatchHarness) -> None:
    with never_accepting() as url:
        endpoint = await harness.endpoint(url)
        async with harness.dispatching(replace(TUNING, drain_seconds=0.2)) as running:
            receipt = await harness.event(endpoint)
            await harness.until(lambda: any(each.count for each in harness.emitted(InFlightChanged)))
            running.stop.set()
            await running.task
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == (DeliveryStatus.PENDING, 0)
    assert await harness.receipts.attempts(delivery) == []


async def test_reaped_lease_cannot_record_outcome(harness: DispatchHarness) -> None:
    async with ManualReceiver() as gate, harness.dispatching():
        receipt = await harness.event(await harness.endpoint(gate.url))
        request = await gate.next_request(DEADLINE)
        # The lease is reaped while the response is pending. Pausing the endpoint prevents a new claim.
        await harness.execute("update endpoints set status = 'paused'")
        await harness.execute("update deliveries set lease_until = now() - interval '1 second'")
        await harness.queue.reap(batch=10)
        request.respond()
        await harness.until(lambda: bool(harness.emitted(LeasesLost)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.acked_at) == (DeliveryStatus.PENDING, None)
    recorded = [(attempt.error_class, attempt.status_code) for attempt in await harness.receipts.attempts(delivery)]
    assert recorded == [(ErrorClass.LEASE_EXPIRED, None), (None, 200)]


async def test_dead_process_leases_are_reaped_without_traffic(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    receipt = await harness.event(endpoint)
    claim = await claim_due(harness.queue, batch=10, token=endpoint, lease_seconds=0.2)
    assert len(claim.deliveries) == 1
    async with harness.dispatching(runtime=fast_runtime(0.1)):
        await harness.until(lambda: bool(harness.emitted(LeasesReaped)))
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == (DeliveryStatus.DELIVERED, 2)
    recorded = [
        (each.attempt, each.error_class, each.status_code) for each in await harness.receipts.attempts(delivery)
    ]
    assert recorded == [(1, ErrorClass.LEASE_EXPIRED, None), (2, None, 200)]


async def attempt_errors(harness: DispatchHarness, delivery_id: UUID) -> list[tuple[int, str | None]]:
    delivery = await harness.receipts.delivery(TENANT, delivery_id)
    assert delivery is not None
    return [(each.attempt, each.error_class) for each in await harness.receipts.attempts(delivery)]


@pytest.mark.own_database
async def test_rejected_attempt_record_does_not_block_reaping(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    await harness.events(2, endpoint)
    claim = await claim_due(harness.queue, batch=10, token=endpoint, lease_seconds=-1.0)
    doomed, other = claim.deliveries
    await reject_attempt_inserts(
        harness.database, where=f"new.delivery_id = '{doomed.id}' and new.error_class is not null"
    )
    async with harness.dispatching():
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 2)
    assert [each.loop for each in harness.emitted(LoopCrashed)] == [Loop.REAPER]
    assert [each.count for each in harness.emitted(LeasesReaped)] == [2]
    assert await attempt_errors(harness, doomed.id) == [(2, None)]
    assert await attempt_errors(harness, other.id) == [(1, "lease_expired"), (2, None)]


async def test_delivery_that_crashes_workers_is_dead_lettered(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"), retry={"max_attempts": 3})
    receipt = await harness.event(endpoint)
    for _ in range(3):
        claim = await claim_due(harness.queue, batch=1, token=new_id(), lease_seconds=-1.0)
        assert (len(claim.deliveries), await harness.queue.reap(batch=1)) == (1, 1)
    async with harness.dispatching():
        await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.dead_reason) == (DeliveryStatus.DEAD, "exhausted")
    assert "3" in delivery.last_error
    recorded = [(each.attempt, each.error_class) for each in await harness.receipts.attempts(delivery)]
    assert recorded == [(1, "lease_expired"), (2, "lease_expired"), (3, "lease_expired"), (4, None)]
    assert receiver.received() == []


async def test_delivery_is_not_sent_if_lease_is_shorter_than_timeout(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"), timeout_seconds=30.0)
    async with harness.dispatching(replace(TUNING, claim=ClaimConfig(100, 20.0, 0.5))):
        receipt = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(DeliveriesHandedBack)))
        await harness.execute("update endpoints set status = 'paused'")
    assert harness.emitted(DeliveriesHandedBack)[0].reason is HandBackReason.LEASE
    assert receiver.received() == []
    assert (await harness.delivery(receipt)).attempts == 0


async def test_local_failure_costs_no_attempt_and_is_logged_once(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    def raise_emfile(*_: int) -> socket.socket:
        raise OSError(errno.EMFILE, "Too many open files")

    monkeypatch.setattr(connection_setup, "_AutoClosingSocket", raise_emfile)
    endpoint = await harness.endpoint(receiver.url("/ok"), name="billing")
    async with harness.dispatching():
        receipt = await harness.event(endpoint)
        for times in (1, 2):
            await harness.until(lambda times=times: len(harness.emitted(DeliveriesHandedBack)) >= times)
            await harness.advance_time(30)
        await harness.until(lambda: len(harness.emitted(DeliveriesHandedBack)) >= 3)
        monkeypatch.undo()
        await harness.advance_time(30)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    assert {each.reason for each in harness.emitted(DeliveriesHandedBack)} == {HandBackReason.LOCAL}
    recorded = [replace(each, delivery_id=None) for each in harness.emitted(SendsFailedLocally)]
    assert recorded == [SendsFailedLocally(EndpointRef("billing", "acct_default", endpoint), 1, "Too many open files")]
    assert (await harness.delivery(receipt)).attempts == 1


async def test_connection_lost_while_reading_an_older_event_costs_no_attempt(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    receipt = await harness.event(await harness.endpoint(receiver.url("/ok")))
    midnight = datetime.now(UTC).replace(hour=0, minute=0, second=0, microsecond=0)
    await move_to_just_before(harness.database, receipt, midnight)
    text, disconnect = statements.text, "select pg_terminate_backend(pg_backend_pid()), $1::date[], $2::uuid[]"
    monkeypatch.setattr(statements, "text", lambda name: disconnect if name == "read_claimed_events" else text(name))
    async with harness.dispatching():
        await harness.until(lambda: bool(harness.emitted(DeliveriesHandedBack)))
        monkeypatch.undo()
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    assert [each.header("relay-attempt") for each in receiver.received()] == ["1"]


async def test_outcomes_are_written_after_database_reconnects(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/slow?ms=300"), max_in_flight=32)
    async with harness.dispatching():
        receipts = await harness.events(20, endpoint)
        await harness.until(lambda: any(each.count for each in harness.emitted(InFlightChanged)))
        for name in ("claims", "records", "wake-ups"):
            await harness.terminate_connections(name)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 20)
    assert len(receiver.received()) == 20
    for receipt in receipts:
        assert (await harness.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED


async def test_rejected_outcome_does_not_block_others(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    # A NUL character in the snippet stands in for any value that the database rejects.
    monkeypatch.setattr(
        "relay.dispatcher.pipeline.pending_outcome.snippet_text", lambda body: "\x00" if b"slow" in body else "ok"
    )
    good = await harness.endpoint(receiver.url("/ok"))
    unstorable = await harness.endpoint(receiver.url("/slow?ms=1"))
    async with harness.dispatching():
        receipts = await harness.events(5, good, unstorable)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 5)
    for receipt in receipts:
        assert (await harness.receipt(receipt)).outcome is ReceiptOutcome.DELIVERED


async def test_bug_in_result_handling_frees_slots_and_spares_others(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    handle_result = Executor._handle_result
    broken: list[object] = []

    def buggy(self: Executor, delivery: object, *rest: object) -> None:
        if not broken:
            broken.append(delivery)
            raise RuntimeError("a bug")
        handle_result(self, delivery, *rest)  # type: ignore[arg-type] # The arguments are passed through unchanged.

    monkeypatch.setattr(Executor, "_handle_result", buggy)
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching():
        await harness.events(10, endpoint)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 10)
        await harness.until(lambda: harness.emitted(InFlightChanged)[-1].count == 0)
    assert [str(bug.error) for bug in harness.emitted(DeliveryCrashed)] == ["a bug"]


async def test_undecryptable_secret_blocks_only_its_endpoint(harness: DispatchHarness, receiver: Receiver) -> None:
    locked = await harness.endpoint(receiver.url("/ok/locked"))
    harness.vault = Vault([new_key()])
    harness.endpoints = type(harness.endpoints)(harness.database, harness.vault)
    good = await harness.endpoint(receiver.url("/ok/good"))
    async with harness.dispatching():
        receipt = await harness.event(locked)
        await harness.event(good)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
        await harness.until(lambda: bool(harness.emitted(DeliveriesHandedBack)))
    assert [arrival.path for arrival in receiver.received()] == ["/ok/good"]
    delivery = await harness.delivery(receipt)
    assert (delivery.status, delivery.attempts) == (DeliveryStatus.PENDING, 0)


async def test_new_event_wakes_idle_dispatcher_before_poll(harness: DispatchHarness, receiver: Receiver) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(replace(TUNING, claim=ClaimConfig(100, 60.0, 300.0))):
        await harness.event(endpoint)
        await harness.until(lambda: len(harness.emitted(ReceiptsClosed)) == 1)
        await harness.event(endpoint)
        await harness.until(lambda: len(harness.emitted(ReceiptsClosed)) == 2)


async def test_wakeup_before_commit_delays_delivery_by_one_poll(harness: DispatchHarness, receiver: Receiver) -> None:
    """The woken dispatcher finds nothing, and no other wakeup or traffic follows."""
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching():
        async with harness.database.transaction() as connection:
            (receipt,) = await harness.append(single_connection(connection), 1, endpoint)
            await WakeupSender(harness.database).send()
            before = claims(harness)
            await harness.until(lambda: claims(harness) > before)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    assert (await harness.delivery(receipt)).attempts == 1


def claims(harness: DispatchHarness) -> int:
    """Return the number of claim rounds so far."""
    return sum(each.loop is Loop.CLAIMER for each in harness.emitted(LoopSucceeded))


async def test_bug_in_request_building_releases_only_that_delivery(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    request = HttpDestination.request
    broken: list[UUID] = []

    def buggy(destination: HttpDestination, claimed: Any, **kwargs: Any) -> Any:
        if not broken:
            broken.append(claimed.id)
            raise RuntimeError("a bug")
        return request(destination, claimed, **kwargs)

    monkeypatch.setattr(HttpDestination, "request", buggy)
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching():
        await harness.events(10, endpoint)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 10)
    assert [str(bug.error) for bug in harness.emitted(DeliveryCrashed)] == ["a bug"]
    assert harness.emitted(ProcessStopped)[0].abandoned == 0
    retried = await harness.receipts.delivery(TENANT, broken[0])
    assert retried is not None
    assert (retried.status, retried.attempts) == (DeliveryStatus.DELIVERED, 1)


async def test_leases_are_released_when_endpoint_lookup_fails(
    harness: DispatchHarness, receiver: Receiver, monkeypatch: pytest.MonkeyPatch
) -> None:
    addresses = EndpointCache.get_many
    failed: list[int] = []

    async def fail_once(self: EndpointCache, claimed: Any) -> Any:
        if not failed:
            failed.append(len(claimed))
            raise StoreUnavailable("briefly unavailable")
        return await addresses(self, claimed)

    monkeypatch.setattr(EndpointCache, "get_many", fail_once)
    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching():
        receipts = await harness.events(5, endpoint)
        await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 5)
    assert [each.count for each in harness.emitted(DeliveriesHandedBack)] == failed
    assert {(await harness.delivery(receipt)).attempts for receipt in receipts} == {1}


async def test_failing_listener_does_not_repeat_outcome_write(harness: DispatchHarness, receiver: Receiver) -> None:
    record_event = harness.recorder.__call__
    failing = [True]

    def failing_listener(event: TelemetryEvent) -> None:
        if isinstance(event, AttemptsRecorded) and failing:
            failing.clear()
            raise RuntimeError("a listener's bug")
        record_event(event)

    endpoint = await harness.endpoint(receiver.url("/ok"))
    async with harness.dispatching(emit=failing_listener):
        first = await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(LoopCrashed)))
        await harness.event(endpoint)
        await harness.until(lambda: bool(harness.emitted(ReceiptsClosed)))
    assert harness.emitted(LeasesLost) == []
    assert (await harness.receipt(first)).outcome is ReceiptOutcome.DELIVERED


async def test_outcome_with_lost_database_reply_is_reported_once(
    database_dsn: str, database: Database, receiver: Receiver
) -> None:
    async with FaultyProxy(database_dsn) as link:
        harness = DispatchHarness(link.dsn, database, housekeeping=False)
        endpoint = await harness.endpoint(receiver.url("/ok/lost"))
        async with harness.dispatching():
            link.drop_next_response(b"/ok/lost")
            receipt = await harness.event(endpoint)
            await harness.until(lambda: bool(harness.emitted(AttemptsRecorded)))
    assert link.dropped_responses == 1
    assert len(await harness.receipts.attempts(await harness.delivery(receipt))) == 1
    assert [len(each.attempts) for each in harness.emitted(AttemptsRecorded)] == [1]
    assert harness.emitted(ReceiptsClosed) == [ReceiptsClosed(ReceiptOutcome.DELIVERED, 1)]
    assert harness.emitted(LeasesLost) == []


async def test_removed_endpoint_backlog_is_reported_as_dead_letters(
    harness: DispatchHarness, receiver: Receiver
) -> None:
    endpoint = await harness.endpoint(receiver.url("/ok"), name="ledger")
    await harness.events(3, endpoint)
    await harness.endpoints.remove(TENANT, endpoint)
    async with harness.dispatching():
        await harness.until(lambda: bool(harness.emitted(DeadLettered)))
    assert harness.emitted(DeadLettered) == [
        DeadLettered(EndpointRef("ledger", "acct_default", endpoint), DeadReason.ENDPOINT_REMOVED, 3)
    ]
    assert receiver.received() == []
