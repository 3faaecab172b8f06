"""Unverified requests use bounded memory, and cannot keep other requests out."""

from tests.gateway.ingest.harness import event
from tests.gateway.ingest.vendors.sender import Vendor
from tests.support.credentials import bearer
from tests.support.raw_http import request
from tests.web.server.anonymous import assert_shed, limited

BODY = bytes(2048)


async def stall(connect, vendor, body=BODY):
    """Upload a body up to its last byte."""
    wire = await connect()
    head = request("POST", vendor.path, headers={"expect": "100-continue"}, body=body).removesuffix(body)
    assert (await wire.exchange(head)).status == 100
    await wire.write(body[:-1])
    return wire


async def test_stalled_uploads_displace_only_each_other(harness):
    flooded, other = await Vendor.create(harness), await Vendor.create(harness, "token")
    async with limited(flooded.app, memory=24 * 1024) as connect:
        slow = await stall(connect, other)
        flood = [await stall(connect, flooded) for _ in range(10)]
        await assert_shed(flood[0])
        headers = dict([bearer(flooded.api_key), ("content-type", "application/json")])
        sender = await connect(request("POST", "/v1/events", headers=headers, body=event()))
        assert (await sender.read_response()).status == 202
        assert (await flood[-1].exchange(BODY[-1:])).status == 401
        assert (await slow.exchange(BODY[-1:])).status == 200


async def test_a_flood_at_many_sources_does_not_displace_another_tenants_larger_request(harness):
    other = await Vendor.create(harness, "token")
    tenant = await harness.credentials.tenant("acct_flooded")
    flooded = [await Vendor.create(harness, tenant=tenant) for _ in range(10)]
    async with limited(other.app, memory=24 * 1024) as connect:
        slow = await stall(connect, other, BODY * 3)
        for vendor in flooded:
            await stall(connect, vendor)
        assert (await slow.exchange(BODY[-1:])).status == 200


async def test_a_shed_upload_is_recorded(harness):
    vendor = await Vendor.create(harness)
    async with limited(vendor.app, connections=1) as connect:
        first = await stall(connect, vendor)
        await connect()
        await assert_shed(first)
        assert (await vendor.last("rejection"))["cause"] == "body_timeout"
