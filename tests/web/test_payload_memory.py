"""Requests that read large payloads take turns."""

import asyncio

import pytest

from relay.store.db.errors import PayloadMemoryFull
from relay.store.journal.payload_memory import LARGE_BYTES, PayloadMemory, Reservation
from relay.web.outages import outage_problem
from relay.web.problems import ErrorCode

LIMIT = 4 * LARGE_BYTES


async def test_a_large_read_waits_for_another_but_a_small_one_does_not():
    memory = PayloadMemory(LIMIT, wait_seconds=60)
    first, second = Reservation(memory), Reservation(memory)
    await first.grow(LIMIT)
    await first.grow(2 * LIMIT)
    waiting = asyncio.create_task(second.grow(LIMIT))
    await asyncio.sleep(0)
    await Reservation(memory).grow(LARGE_BYTES)
    assert not waiting.done()

    first.release()
    await waiting
    assert (first.size, second.size) == (0, LIMIT)


async def test_a_long_wait_is_refused_and_reserves_nothing():
    memory = PayloadMemory(LIMIT, wait_seconds=0)
    first, second = Reservation(memory), Reservation(memory)
    await first.grow(LIMIT)
    with pytest.raises(PayloadMemoryFull) as raised:
        await second.grow(LIMIT)
    assert outage_problem(raised.value).code is ErrorCode.OVERLOADED

    first.release()
    await second.grow(LIMIT)
