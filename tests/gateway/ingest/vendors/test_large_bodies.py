"""Large requests are read at once and stored in turns, and one source does not stall another."""

import asyncio
import gzip
from contextlib import closing, suppress

import pytest

from relay.domain.telemetry.events import VendorRequestRejected
from relay.gateway.ingest.vendors.large_bodies import LARGE_BYTES, Upload, UploadLimits, Uploads
from relay.web.anonymous import AnonymousLimits
from relay.web.errors import ProblemError
from tests.gateway.ingest.harness import real_runtime
from tests.gateway.ingest.vendors.sender import ORIGIN, Vendor
from tests.store.timeouts import DEADLINE
from tests.support.asgi import call
from tests.support.raw_http import RawConnection, request
from tests.support.vendor_requests import signed_request
from tests.web.server.serving import served

SIZE = 2 * LARGE_BYTES
BODY = b"abcd" * (SIZE // 4)


def with_limits(*limits):
    return pytest.mark.parametrize("gateway_options", [{"uploads": each} for each in limits])


async def create(harness):
    vendor = await Vendor.create(harness, "github")
    await vendor.store.change(vendor.id, {"max_payload_bytes": SIZE}, None)
    return vendor


def signed(vendor):
    return signed_request("github", ORIGIN + vendor.path, BODY).headers


async def stored(harness):
    return [row[0] == BODY for row in await harness.sql("select payload from journal")]


@with_limits(UploadLimits(turn_bytes=SIZE))
async def test_a_burst_beyond_memory_is_stored_after_its_senders_hang_up(harness):
    first, *others = [await create(harness) for _ in range(7)]
    finished = asyncio.Queue()

    async def app(*arguments):
        try:
            await first.app(*arguments)
        finally:
            finished.put_nowait(None)

    async def send(vendor):
        async with await RawConnection.connect(server.url) as wire:
            await wire.write(request("POST", vendor.path, headers=signed(vendor), body=BODY))

    async with (
        served(app, limits=AnonymousLimits(memory=3 * SIZE)) as server,
        await RawConnection.connect(server.url) as stalled,
        asyncio.timeout(DEADLINE),
    ):
        await stalled.write(request("POST", first.path, headers=signed(first), body=BODY)[:-1])
        await asyncio.gather(*map(send, others), *(finished.get() for _ in others))
    assert await stored(harness) == [True] * len(others)


@with_limits(UploadLimits(spool_bytes=SIZE), UploadLimits(directory=None, spool_bytes=SIZE))
async def test_a_chunked_body_is_stored_whole_and_frees_its_space(harness):
    chunks = [BODY[start : start + 300_001] for start in range(0, SIZE, 300_001)]
    for vendor in (await create(harness), await create(harness)):
        await call(vendor.app, "POST", vendor.path, headers=signed(vendor).items(), body=chunks, declared=False)
    assert await stored(harness) == [True, True]


@with_limits(UploadLimits(spool_bytes=SIZE - 1), UploadLimits(directory="/dev/null"))
async def test_a_body_without_space_is_rejected_counted_and_logged(harness, caplog):
    vendor = await create(harness)
    assert [(await vendor.send(body)).status for body in (BODY, BODY, b"{}")] == [503, 503, 200]
    assert (await vendor.last("rejection"))["cause"] == "overloaded"
    assert len(harness.recorder.of_type(VendorRequestRejected)) == 2
    assert caplog.messages.count("vendor_request_dropped") == 1


VICTIM = ("org", "customer", "github")
FLOODS = {
    "other sources": [("org", "customer", f"source{each}") for each in range(2)],
    "another tenant's sources": [("org", "other", f"source{each}") for each in range(20)],
    "another organization's customers": [("other", f"customer{each}", "github") for each in range(20)],
}
floods = pytest.mark.parametrize("flooded", FLOODS.values(), ids=FLOODS)


def spooled(uploads, owner, body):
    upload = Upload(uploads, owner)
    upload.write(body)
    return upload


@floods
def test_a_flood_loses_its_newest_uploads_to_another_source(flooded):
    uploads = Uploads(real_runtime(), UploadLimits(directory=None, spool_bytes=80))
    flood = [spooled(uploads, flooded[each % len(flooded)], b"x") for each in range(80)]

    victim = spooled(uploads, VICTIM, b"v" * 25)
    for owner in flooded * 5:
        with suppress(ProblemError):
            flood.append(spooled(uploads, owner, b"x"))

    assert victim.read() == b"v" * 25
    kept = []
    for upload in flood:
        with suppress(ProblemError):
            kept.append(upload.read())
    assert kept == [b"x"] * 55


def test_a_dropped_upload_stays_rejected_after_space_is_free():
    uploads = Uploads(real_runtime(), UploadLimits(directory=None, spool_bytes=80))
    dropped = spooled(uploads, ("other", "other", "github"), b"x" * 80)
    spooled(uploads, VICTIM, b"v").close()
    with pytest.raises(ProblemError):
        dropped.write(b"x")
    dropped.close()
    assert spooled(uploads, VICTIM, b"v" * 80).read() == b"v" * 80


@floods
async def test_a_source_waits_for_few_turns_of_a_flood(flooded):
    uploads, served = Uploads(real_runtime(), UploadLimits(turn_bytes=SIZE)), []

    async def store(owner):
        with closing(Upload(uploads, owner)) as upload:
            await upload.take_turn(SIZE, expands=False)
            served.append(owner)
            await asyncio.sleep(0)

    await asyncio.gather(*map(store, [*flooded * 5, VICTIM]))
    assert served.index(VICTIM) <= 4


@pytest.mark.parametrize("expands", [False, True])
async def test_the_wait_for_a_turn_is_bounded(expands):
    uploads = Uploads(real_runtime(), UploadLimits(turn_bytes=SIZE, wait_seconds=0.01))
    with closing(Upload(uploads, VICTIM)) as first:
        await first.take_turn(SIZE, expands=False)
        with pytest.raises(ProblemError):
            await uploads.take_turn(VICTIM, SIZE, expands=expands)


@with_limits(UploadLimits(rest_seconds=3_600))
async def test_a_forged_large_expansion_delays_only_its_sources_large_ones(harness):
    forged, other = await create(harness), await create(harness)

    async def send(vendor, size, **options):
        return (await vendor.send(gzip.compress(b"a" * size), headers={"content-encoding": "gzip"}, **options)).status

    assert [await send(forged, SIZE), await send(forged, SIZE, secret="wrong")] == [200, 401]
    resting = asyncio.create_task(send(forged, SIZE))
    assert [await send(forged, LARGE_BYTES), await send(other, SIZE)] == [200, 200]
    assert resting.cancel()
    await asyncio.wait([resting])
