"""Tests for the rate at which sources' activity is written."""

import asyncio
from dataclasses import replace
from types import SimpleNamespace
from uuid import uuid4

from relay.domain.auth.vendor_sources import LastRejection, NotKept
from relay.gateway.ingest.source_activity import ActivityRecorder
from tests.store.timeouts import DEADLINE
from tests.support.runtime import real_runtime


async def test_values_recorded_during_a_write_share_the_next_write():
    writes, may_commit, ticks, source = asyncio.Queue(), asyncio.Event(), asyncio.Queue(), uuid4()

    async def write(activity):
        writes.put_nowait(dict(activity)[source].cause)
        await may_commit.wait()
        return set()

    runtime = replace(real_runtime(), sleep=lambda _seconds: ticks.get())
    recorder = ActivityRecorder(SimpleNamespace(record_activity=write), runtime)
    recorder.record(source, LastRejection(runtime.now(), "first", ""))
    async with asyncio.timeout(DEADLINE):
        assert await writes.get() == "first"
        for number in range(100):
            recorder.record(source, LastRejection(runtime.now(), str(number), ""))
        may_commit.set()
        await asyncio.sleep(0)
        assert writes.empty()
        ticks.put_nowait(None)
        assert await writes.get() == "99"
    await recorder.finish(DEADLINE)
    assert writes.empty()


async def test_a_count_that_grows_during_a_write_is_written_once():
    counts, source, runtime = [], uuid4(), real_runtime()
    one = NotKept(1, runtime.now(), runtime.now())

    async def write(activity):
        counts.append(dict(activity)[source].count)
        if len(counts) == 1:
            recorder.record(source, one)
        return set()

    recorder = ActivityRecorder(SimpleNamespace(record_activity=write), runtime)
    recorder.record(source, one)
    recorder.record(source, one)
    await asyncio.sleep(0)
    await recorder.finish(DEADLINE)
    assert counts == [2, 1]


async def test_a_count_that_is_being_written_at_shutdown_is_written_once():
    counts, source, runtime = [], uuid4(), real_runtime()
    is_committed, may_respond = asyncio.Event(), asyncio.Event()

    async def write(activity):
        counts.append(dict(activity)[source].count)
        is_committed.set()
        await may_respond.wait()
        return set()

    recorder = ActivityRecorder(SimpleNamespace(record_activity=write), runtime)
    recorder.record(source, NotKept(1, runtime.now(), runtime.now()))
    await is_committed.wait()
    asyncio.get_running_loop().call_soon(may_respond.set)
    await recorder.finish(DEADLINE)
    assert counts == [1]


async def test_activity_of_a_locked_source_is_written_later_even_at_shutdown():
    writes, locked, free, runtime = [], uuid4(), uuid4(), real_runtime()

    async def write(activity):
        writes.append(set(dict(activity)))
        return {locked} if len(writes) <= 2 else set()

    recorder = ActivityRecorder(SimpleNamespace(record_activity=write), runtime)
    for source in (locked, free):
        recorder.record(source, NotKept(1, runtime.now(), runtime.now()))
    await asyncio.sleep(0)
    await recorder.finish(DEADLINE)
    assert writes == [{locked, free}, {locked}, {locked}]
