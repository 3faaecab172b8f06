"""An ingest URL stores compressed bodies readable, and keeps the events of different webhooks apart."""

import asyncio
import gzip

from tests.gateway.ingest.harness import MAX_PAYLOAD_BYTES, event
from tests.gateway.ingest.vendors.sender import Vendor
from tests.support.vendor_requests import JSON


async def test_compressed_body_is_stored_readable(harness):
    vendor, body = await Vendor.create(harness), event("message.new")
    assert (await vendor.send(gzip.compress(body), headers={"content-encoding": "gzip"})).status == 200
    (row,) = await harness.sql("select payload, type, content_type from journal")
    assert tuple(row) == (body, "stripe.message.new", JSON)


async def test_body_that_expands_too_far_is_rejected(harness):
    vendor = await Vendor.create(harness)
    reply = await vendor.send(gzip.compress(bytes(MAX_PAYLOAD_BYTES + 1)), headers={"content-encoding": "gzip"})
    assert (reply.status, (await vendor.last("rejection"))["cause"]) == (413, "payload_too_large")
    assert await harness.stored_nothing()


async def test_hooks_that_share_a_delivery_id_each_get_one_event(harness):
    vendor = await Vendor.create(harness, "github")
    await harness.gateway.start()

    async def send(hook):
        return (await vendor.send(hook.encode(), event_id="guid", headers={"x-github-hook-id": hook})).status

    assert {*await asyncio.gather(*map(send, "123123")), *[await send(hook) for hook in "321"]} == {200}
    assert sorted(map(tuple, await harness.sql("select event_id, payload from journal"))) == [
        ("guid", hook) for hook in (b"1", b"2", b"3")
    ]


async def test_redelivery_of_an_event_that_0_3_0_stored_is_recognized(harness):
    vendor = await Vendor.create(harness, "github")
    await vendor.send(event_id="guid")
    await harness.sql("update idempotency_keys set fingerprint = ''")
    assert (await vendor.send(event_id="guid")).status == 200
    assert await harness.count("journal") == 1
