"""Large requests take turns, and small ones never wait."""

import asyncio
import gzip
from uuid import uuid4

from relay.gateway.vendors import large_bodies
from relay.gateway.vendors.large_bodies import LARGE_BYTES, STEP_SECONDS, Uploads
from tests.gateway.vendors.sender import Vendor

SOURCE, SIZE = uuid4(), 2 * LARGE_BYTES


class Clock:
    now = 0.0

    def monotonic(self):
        return self.now

    async def sleep(self, seconds):
        self.now += seconds
        await asyncio.sleep(0)


async def test_a_stalled_upload_delays_only_its_sources_large_ones_and_briefly():
    clock = Clock()
    uploads = Uploads(clock, LARGE_BYTES)
    with uploads.pacing(SOURCE, 0) as stalled:
        await stalled(SIZE, False)
        for source, size in ((SOURCE, LARGE_BYTES), (uuid4(), SIZE), (SOURCE, SIZE)):
            assert clock.now == 0
            with uploads.pacing(source, 0) as pace:
                await pace(size, False)
    assert STEP_SECONDS <= clock.now < 2 * STEP_SECONDS


async def test_an_upload_keeps_its_turn_until_it_is_stored():
    clock = Clock()
    uploads = Uploads(clock, LARGE_BYTES)
    with uploads.pacing(SOURCE, 0) as second:
        with uploads.pacing(SOURCE, 0) as first:
            await first(SIZE, False)
            await first(SIZE + 1, True)
            waiting = asyncio.create_task(second(SIZE, False))
            await clock.sleep(2 * STEP_SECONDS)
            assert not waiting.done()
        await waiting


async def test_a_forged_large_expansion_delays_only_other_large_ones(harness, monkeypatch):
    monkeypatch.setattr(large_bodies, "REST_SECONDS", 3_600)
    vendor = await Vendor.create(harness, "github")
    await vendor.store.change(vendor.id, {"max_payload_bytes": SIZE}, None)

    async def send(size, **options):
        return (await vendor.send(gzip.compress(b"a" * size), headers={"content-encoding": "gzip"}, **options)).status

    assert [await send(SIZE), await send(SIZE, secret="wrong"), await send(LARGE_BYTES)] == [200, 401, 200]
    monkeypatch.setattr(large_bodies, "READ_SECONDS", 0.01)
    assert await send(SIZE, secret="wrong") == 503
