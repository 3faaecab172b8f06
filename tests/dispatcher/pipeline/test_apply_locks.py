"""The dispatcher keeps serving other endpoints while an apply has locked one."""

import asyncio
from contextlib import asynccontextmanager
from dataclasses import replace

import pytest

from relay.dispatcher.pipeline.recorder import Recorder
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.auth.tenants import TenantConfig
from relay.domain.delivery.lifecycle import DeliveryStatus
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.endpoints.config import Ordering
from relay.domain.telemetry.events import DeadLettered, DeliveriesHandedBack, EndpointThrottled, ReceiptsClosed
from relay.store.auth.tenants import TenantStore
from relay.store.queue.deliveries import Queue
from tests.store.harness import TENANT, new_id
from tests.support.chats import HOOK, configure_chat, platforms
from tests.support.claiming import claim_due
from tests.support.runtime import fast_runtime, real_runtime

OTHER = "acct_other"


@asynccontextmanager
async def applying_to(harness, endpoint_id):
    async with harness.endpoints.shared_transaction(TENANT):
        await harness.endpoints.lock_for_changes(TENANT, [endpoint_id])
        yield


@pytest.mark.parametrize("status", [400, 410])
async def test_failure_at_a_locked_endpoint_does_not_delay_other_tenants(harness, receiver, monkeypatch, status):
    await TenantStore(harness.database).create(OTHER, TenantConfig(OTHER))
    locked = await harness.endpoint(receiver.url(f"/status/{status}"), retry={"max_attempts": 1})
    other = await harness.endpoint(receiver.url("/ok"), tenant=OTHER)
    has_failed, is_locked, record = asyncio.Event(), asyncio.Event(), Queue.record

    async def record_once_locked(*arguments, **options):
        has_failed.set()
        await is_locked.wait()
        return await record(*arguments, **options)

    monkeypatch.setattr(Queue, "record", record_once_locked)
    receipt = await harness.event(locked)
    async with harness.dispatching():
        await has_failed.wait()
        async with applying_to(harness, locked):
            is_locked.set()
            await asyncio.create_task(harness.events(3, other, tenant=OTHER))  # A new task is outside the transaction.
            await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 3)
            assert (await harness.delivery(receipt)).status is DeliveryStatus.IN_FLIGHT
    attempts = await harness.receipts.attempts(await harness.delivery(receipt))
    assert [each.status_code for each in attempts] == [status]


async def test_lease_of_a_locked_endpoint_is_released_after_the_apply(harness, receiver):
    locked, other = [await harness.endpoint(receiver.url("/ok")) for _ in range(2)]
    receipt = await harness.event(locked)
    await harness.event(other)
    claimed = (await claim_due(harness.queue, batch=10, token=new_id(), lease_seconds=60.0)).deliveries
    runtime = real_runtime()
    recorder = Recorder(
        queue=harness.queue, in_flight=None, wakeup=Wakeup(runtime.monotonic), runtime=runtime, emit=harness.recorder
    )
    async with asyncio.TaskGroup() as tasks:
        running = tasks.create_task(recorder.run())
        async with applying_to(harness, locked):
            recorder.release([(each.id, each.lease_token) for each in claimed], HandBackReason.GATE, 0.0)
            await harness.until(lambda: bool(harness.emitted(DeliveriesHandedBack)))
            assert (await harness.delivery(receipt)).status is DeliveryStatus.IN_FLIGHT
        await recorder.drain()
        running.cancel()
    assert (await harness.delivery(receipt)).status is DeliveryStatus.PENDING
    assert [each.count for each in harness.emitted(DeliveriesHandedBack)] == [1, 1]


@pytest.mark.usefixtures("housekeeping")
async def test_other_pull_leases_expire_while_an_endpoint_is_locked(harness):
    options = {"transport": "pull", "retry": {"max_attempts": 1}}
    locked, other = [await harness.endpoint("", name=name, **options) for name in ("locked", "other")]
    await harness.event(locked, other)
    expire = """update deliveries set status = 'in_flight', lease_token = id, lease_until = now(), claimed_at = now(),
                attempts = 1, generation_attempts = 1, generation_started_at = now()"""
    async with harness.dispatching(runtime=fast_runtime(0.1)):
        async with applying_to(harness, locked):
            await asyncio.create_task(harness.execute(expire))
            await harness.until(lambda: bool(harness.emitted(DeadLettered)))
        await harness.until(lambda: len(harness.emitted(DeadLettered)) > 1)
    assert [each.consumer for each in harness.emitted(DeadLettered)] == ["other", "locked"]


async def test_global_chat_limit_does_not_wait_for_a_locked_endpoint(harness, receiver):
    limited = await harness.chat("discord://4711", secret=HOOK)
    locked = await harness.chat("discord://4712", secret=f"{HOOK}x")
    configure_chat(receiver, "/discord/4711?error=global_limit&retry_after=600&times=1")
    async with (
        harness.dispatching(platforms=platforms(receiver)),
        applying_to(harness, locked),
    ):
        await asyncio.create_task(harness.event(limited))
        await harness.until(lambda: bool(harness.emitted(EndpointThrottled)))


@pytest.mark.usefixtures("housekeeping")
async def test_ordered_backlogs_move_while_an_ordered_endpoint_is_locked(harness, receiver):
    await TenantStore(harness.database).create(OTHER, TenantConfig(OTHER))
    locked = await harness.endpoint(receiver.url("/ok"), ordering="endpoint")
    other = await harness.endpoint(receiver.url("/ok"), tenant=OTHER, ordering="endpoint")
    await harness.events(3, locked)
    await harness.events(3, other, tenant=OTHER)
    is_locked, may_commit = asyncio.Event(), asyncio.Event()

    async def apply():
        async with applying_to(harness, locked):
            await harness.endpoints.update(TENANT, locked, lambda old: replace(old, ordering=Ordering.NONE))
            is_locked.set()
            await may_commit.wait()

    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(apply())
        await is_locked.wait()
        async with harness.dispatching():
            await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 3)
            may_commit.set()
            await harness.until(lambda: sum(each.count for each in harness.emitted(ReceiptsClosed)) == 6)
