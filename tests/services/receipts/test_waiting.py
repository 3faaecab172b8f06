"""Tests for `GET /v1/receipts/{id}/wait`."""

import asyncio
from collections.abc import AsyncIterator
from contextlib import AsyncExitStack, asynccontextmanager
from typing import Any
from uuid import UUID

import httpx
import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.gateway.api.v1.receipts import MAX_WAIT_SECONDS
from relay.services.waiting import Watcher
from relay.store.db.database import Database
from relay.store.db.pool import borrowing_for
from relay.store.receipts.receipts import ReceiptReader
from relay.web.errors import ProblemError
from tests.gateway.api.harness import DEADLINE, Harness, new_id
from tests.support.asgi import served
from tests.support.runtime import real_runtime


@asynccontextmanager
async def socket_client(harness: Harness) -> AsyncIterator[httpx.AsyncClient]:
    """Yield a client on a real socket, which the server needs to detect a disconnect."""
    async with (
        served(harness.app) as (host, port),
        asyncio.timeout(MAX_WAIT_SECONDS - 5),  # This fires before a wait would time out.
        httpx.AsyncClient(base_url=f"http://{host}:{port}", timeout=2 * DEADLINE) as client,
    ):
        yield client


def wait_for(
    client: httpx.AsyncClient, accepted: Any, seconds: float = MAX_WAIT_SECONDS
) -> asyncio.Task[httpx.Response]:
    path = f"/v1/receipts/{accepted['receipt_id']}/wait?timeout={seconds}"
    return asyncio.create_task(client.get(path))


async def until_waiting(harness: Harness, count: int) -> None:
    """Wait until a single poll covers `count` receipts."""
    await harness.receipts.until(lambda: harness.receipts.last_size == count)


def running_poller() -> asyncio.Task[None]:
    """Return the shared polling task, which ends when no request is waiting."""
    [poller] = (task for task in asyncio.all_tasks() if task.get_name() == "polling for waiting requests")
    return poller


async def test_wait_returns_when_receipt_closes(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    async with socket_client(harness) as client:
        request = wait_for(client, accepted)
        await until_waiting(harness, 1)
        await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
        view = (await request).json()
    assert (view["state"], view["outcome"]) == ("closed", "delivered")
    assert view == (await harness.get(f"/v1/receipts/{accepted['receipt_id']}")).json()


async def test_closed_receipt_returns_immediately(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    async with socket_client(harness) as client:
        assert (await wait_for(client, accepted)).json()["state"] == "closed"


@pytest.mark.parametrize("seconds", [0, 0.01, 0.2])
async def test_timeout_returns_open_receipt(harness: Harness, seconds: float) -> None:
    accepted = await harness.post_event()
    async with socket_client(harness) as client:
        reply = await wait_for(client, accepted, seconds)
    assert (reply.status_code, reply.json()["state"]) == (200, "open")


async def test_draining_ends_waits(harness: Harness) -> None:
    accepted = await harness.post_event()
    async with socket_client(harness) as client:
        request = wait_for(client, accepted)
        await until_waiting(harness, 1)
        harness.draining.is_on = True
        reply = await request
    assert (reply.status_code, reply.json()["state"]) == (200, "open")


async def test_client_disconnect_ends_wait(harness: Harness) -> None:
    accepted = await harness.post_event()
    async with socket_client(harness) as client:
        request = wait_for(client, accepted)
        await until_waiting(harness, 1)
        poller = running_poller()
        request.cancel()
        await poller


async def test_database_outage_fails_all_waiters(harness: Harness) -> None:
    accepted = [await harness.post_event() for _ in range(3)]
    async with socket_client(harness) as client:
        requests = [wait_for(client, each) for each in accepted]
        await until_waiting(harness, 3)
        await harness.database.close()
        replies = await asyncio.gather(*requests)
    assert [reply.json()["code"] for reply in replies] == ["database_unavailable"] * 3


@pytest.mark.parametrize("timeout", ["-1", "61", "nan", "inf", "soon", ""])
async def test_invalid_timeout_is_rejected(harness: Harness, timeout: str) -> None:
    accepted = await harness.post_event()
    reply = await harness.get(f"/v1/receipts/{accepted['receipt_id']}/wait?timeout={timeout}")
    assert (reply.status, reply.code) == (400, "bad_filter")


@pytest.mark.parametrize("receipt", ["x", "rcp_" + "0" * 32])
async def test_unknown_receipt_returns_404(harness: Harness, receipt: str) -> None:
    assert (await harness.get(f"/v1/receipts/{receipt}/wait")).code == "not_found"


def never() -> bool:
    return False


async def test_waiters_share_one_poll_that_stops_when_idle(harness: Harness) -> None:
    await harness.create()
    receipts = [UUID(hex=event["receipt_id"][4:]) for event in await harness.post_batch(200)]
    watched = harness.receipts
    watcher = Watcher(watched.closed_among, runtime=real_runtime(), is_draining=never)
    disconnected = asyncio.get_running_loop().create_future()
    waits = [
        asyncio.create_task(watcher.until_ready(each, tenant="a", seconds=DEADLINE, gone=disconnected))
        for each in receipts * 2
    ]
    await watched.until(lambda: watched.polls >= 3)
    poller = running_poller()
    await harness.sql("update receipts set outcome = 'delivered', closed_at = now(), acked = 1")
    await asyncio.gather(*waits)
    await asyncio.wait_for(poller, DEADLINE)
    assert watched.max_concurrent == 1
    assert watched.polls < len(receipts)


async def test_tenant_that_fills_the_watcher_leaves_a_reserve_for_others(harness: Harness) -> None:
    watcher = Watcher(harness.receipts.closed_among, runtime=real_runtime(), is_draining=never, max_waiters=8)
    receipt = UUID(hex=(await harness.post_event())["receipt_id"][4:])
    gone = asyncio.get_running_loop().create_future()
    waits = [
        asyncio.create_task(watcher.until_ready(receipt, tenant=tenant, seconds=DEADLINE, gone=gone))
        for tenant in [*["noisy"] * 9, "quiet"]
    ]
    await asyncio.sleep(0)
    gone.set_result(None)
    results = await asyncio.gather(*waits, return_exceptions=True)
    assert [index for index, each in enumerate(results) if isinstance(each, ProblemError)] == [8]


async def test_too_many_waiters_are_rejected(harness: Harness) -> None:
    watcher = Watcher(
        ReceiptReader(harness.database).closed_among, runtime=real_runtime(), is_draining=never, max_waiters=1
    )
    receipt = UUID(hex=(await harness.post_event())["receipt_id"][4:])
    disconnected = asyncio.get_running_loop().create_future()
    first = asyncio.create_task(watcher.until_ready(receipt, tenant="a", seconds=DEADLINE, gone=disconnected))
    await asyncio.sleep(0)
    with pytest.raises(
        ProblemError,
    ) as rejected:
        await watcher.until_ready(receipt, tenant="a", seconds=DEADLINE, gone=disconnected)
    assert rejected.value.problem.code == "overloaded"
    disconnected.set_result(None)
    await first
    await watcher.until_ready(receipt, tenant="a", seconds=0, gone=disconnected)


async def test_tenant_whose_queries_are_stuck_does_not_stop_the_poll_that_it_started(harness: Harness) -> None:
    await harness.create()
    closed = UUID(hex=(await harness.post_event())["receipt_id"][4:])
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    database = await Database.connect(harness.dsn, name="api", size=3)
    watcher = Watcher(ReceiptReader(database).closed_among, runtime=real_runtime(), is_draining=never)
    gone = asyncio.get_running_loop().create_future()

    async with AsyncExitStack() as stack:
        stack.push_async_callback(database.close)
        with borrowing_for("busy"):
            for _ in range(2):  # This is the tenant's whole share.
                await stack.enter_async_context(database.connection())
            first = asyncio.create_task(watcher.until_ready(new_id(), tenant="busy", seconds=DEADLINE, gone=gone))
        await asyncio.sleep(0)  # Let it start the poll.

        is_ready = await watcher.until_ready(closed, tenant="quiet", seconds=DEADLINE / 2, gone=gone)

        poller = running_poller()
        gone.set_result(None)
        await first
    await poller
    assert is_ready
