"""Work on large payloads takes turns."""

import asyncio

import pytest

from relay.store.db.errors import PayloadMemoryFull
from relay.store.journal import payload_memory
from relay.store.journal.payload_memory import LARGE_BYTES, PayloadMemory, Reservation
from relay.web.errors import ErrorCode
from relay.web.outages import outage_problem
from tests.support.raw_http import request
from tests.web.server.serving import host_and_port, served

LIMIT = 4 * LARGE_BYTES


async def test_a_large_read_waits_for_another_but_a_small_one_does_not():
    memory = PayloadMemory(LIMIT, wait_seconds=60)
    first, second = Reservation(memory), Reservation(memory)
    await first.grow("a", LIMIT)
    await first.grow("a", 2 * LIMIT)
    waiting = asyncio.create_task(second.grow("b", LIMIT))
    await asyncio.sleep(0)
    await Reservation(memory).grow("b", LARGE_BYTES)
    assert not waiting.done()

    first.release()
    await waiting
    assert (first.size, second.size) == (0, LIMIT)


async def test_a_long_wait_is_refused_and_reserves_nothing():
    memory = PayloadMemory(LIMIT, wait_seconds=0)
    first, second = Reservation(memory), Reservation(memory)
    await first.grow("a", LIMIT)
    with pytest.raises(PayloadMemoryFull) as raised:
        await second.grow("b", LIMIT)
    assert outage_problem(raised.value).code is ErrorCode.OVERLOADED

    first.release()
    await second.grow("b", LIMIT)


async def test_a_claim_goes_before_waiting_reads():
    memory = PayloadMemory(LIMIT, wait_seconds=60)
    assert await memory.acquire_first(LIMIT, 0)
    assert not await memory.acquire_first(LIMIT, 0)
    read = asyncio.create_task(memory.acquire("a", LIMIT, is_read=True))
    claim = asyncio.create_task(memory.acquire_first(LIMIT, 60))
    await asyncio.sleep(0)

    memory.release(LIMIT)
    assert (await claim, read.done()) == (True, False)
    memory.release(LIMIT)
    await read


async def test_unsent_responses_are_bounded_and_old_ones_make_way():
    memory, aborted = PayloadMemory(LIMIT, wait_seconds=0), []
    for tenant in "ab":
        await (reservation := Reservation(memory)).grow(tenant, LIMIT)
        reservation.start_sending(lambda tenant=tenant: aborted.append(tenant))
        with pytest.raises(PayloadMemoryFull):
            await Reservation(memory).grow(tenant, LIMIT)
    with pytest.raises(PayloadMemoryFull):
        await Reservation(memory).grow("c", LIMIT)

    memory.hold_seconds = 0
    await Reservation(memory).grow("c", LIMIT)
    assert aborted == ["a"]


async def test_a_stalled_download_does_not_hold_up_another_tenant():
    body = bytes(16 * LARGE_BYTES)

    async def download(scope, _, send):
        await payload_memory.reserve(scope["path"], 2**50)
        await send({"type": "http.response.start", "status": 200, "headers": [(b"content-length", b"%d" % len(body))]})
        await send({"type": "http.response.body", "body": body})

    async with served(download) as server:
        stalled, other = [await asyncio.open_connection(*host_and_port(server)) for _ in range(2)]
        for (reader, writer), path in [(stalled, "/a"), (other, "/b"), (other, "/b")]:
            writer.write(request("GET", path))
            assert (await reader.readuntil(b"\r\n\r\n")).startswith(b"HTTP/1.1 200")
            if path == "/b":
                await reader.readexactly(len(body))
        for _, writer in (stalled, other):
            writer.close()
