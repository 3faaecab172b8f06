"""Without the database or the quorum, no vendor gets a 2xx for an event."""

import asyncio
from functools import partial

import asyncpg

from relay.domain.telemetry.events import QuorumRegained
from tests.gateway.ingest.harness import Harness, event
from tests.gateway.ingest.vendors.sender import Vendor
from tests.store.timeouts import DEADLINE
from tests.support.installation import eventually
from tests.support.vendor_requests import SAMPLE_TYPES


async def statuses(vendors, event_id):
    return {reply.status for reply in await asyncio.gather(*(each.send(event_id=event_id) for each in vendors))}


async def test_no_success_without_the_database(harness, database_server):
    vendors = [await Vendor.create(harness, provider) for provider in SAMPLE_TYPES]
    assert await statuses(vendors, "before") == {200}
    ((name,),) = await harness.sql("select current_database()")
    admin = await asyncpg.connect(database_server.dsn("postgres"))
    try:
        await admin.execute(f'alter database "{name}" allow_connections false')
        await admin.execute("select pg_terminate_backend(pid, 60000) from pg_stat_activity where datname = $1", name)
        assert await statuses(vendors, "during") == await statuses(vendors, "before") == {503}
        await harness.gateway.activity.finish(DEADLINE)
    finally:
        await admin.execute(f'alter database "{name}" allow_connections true')
        await admin.close()
    assert await statuses(vendors, "during") == {200}
    assert await harness.count("journal") == 2 * len(vendors)
    assert (await vendors[0].last("rejection"))["cause"] == "database_unavailable"


async def test_no_success_without_the_quorum(reused_cluster_database, cluster):
    async with Harness.start(cluster.dsn(reused_cluster_database), quorum=2) as harness:
        vendors = [await Vendor.create(harness, provider) for provider in SAMPLE_TYPES]
        stripe, copies = vendors[0], [event(id="evt_1", copy=n) for n in range(4)]
        await harness.subscribe(*(f"{provider}.*" for provider in SAMPLE_TYPES))
        await harness.gateway.start()
        cluster.freeze()
        try:
            with harness.barrier.short_timeout():
                concurrent = asyncio.gather(*map(stripe.send, copies[:2]))
                await eventually(partial(harness.count, "journal"), DEADLINE, "the first copy is written")
                assert {each.status for each in (await stripe.send(copies[2]), *await concurrent)} == {503}
                assert await statuses(vendors, "during") == {503}
            assert [row["status"] for row in await harness.sql("select status from deliveries")] == ["void"]
        finally:
            cluster.thaw()
        await harness.recorder.until(lambda: bool(harness.recorder.of_type(QuorumRegained)), DEADLINE)
        assert await stripe.last("event") is None
        assert (await stripe.send(copies[3])).status == 200
        rows = await harness.sql("select status, payload from deliveries join journal using (receipt_id)")
        assert list(map(tuple, rows)) == [("pending", copies[0])]
