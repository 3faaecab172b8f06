"""An ack reads as few blocks in a database that grew after its session made the plans."""

from datetime import timedelta

import pytest

from relay.domain.delivery.acks import AckedVia
from relay.domain.delivery.pull import PullLease, acked_attempt
from relay.store.queue.acks import AckRequest, AckStore
from relay.store.queue.pull import PullAccess, PullQueue
from tests.store import bulk
from tests.store.db.sessions import profiled_session
from tests.store.harness import TENANT

pytestmark = pytest.mark.own_database

MAX_BLOCKS = 90
"""An ack by name, the costliest call, reads about 65. A scan of a whole index reads over 100."""

LEASE_NEWEST = """
update deliveries d
set status = 'in_flight', attempts = 1, lease_token = d.id, claimed_at = now(), lease_until = now() + interval '1 hour'
where d.id = (select id from deliveries where status = 'pending' order by id desc limit 1)
returning d.id, d.receipt_id, d.endpoint_id, (select name from endpoints where id = d.endpoint_id)
"""


async def ack(harness, row, **target):
    request = AckRequest(TENANT, row["receipt_id"], **target, via=AckedVia.API, actor="key:billing")
    (result,) = await AckStore(harness.database).acknowledge([request])
    assert result.closed


async def ack_by_id(harness, row):
    await ack(harness, row, delivery_id=row["id"])


async def ack_by_name(harness, row):
    await ack(harness, row, consumer=row["name"])


async def ack_lease(harness, row):
    access, lease = PullAccess(TENANT, row["endpoint_id"], None), PullLease(row["id"], row["id"])
    (leased,) = await PullQueue(harness.database).credit_acks(access, [lease], "key:billing")
    assert (await harness.record(acked_attempt(leased))).closed


async def extend_lease(harness, row):
    assert await PullQueue(harness.database).extend(row["endpoint_id"], [PullLease(row["id"], row["id"])], 60) == 1


async def add_rows(harness, *, endpoints, deliveries, since):
    async with harness.database.connection() as connection:
        await bulk.enqueue(connection, deliveries, await bulk.add_endpoints(connection, endpoints), since=since)
        await connection.execute("update endpoints set ack = 'explicit', transport = 'pull'")


async def blocks_by_call(session):
    blocks = {}
    for call in (ack_by_id, ack_by_name, ack_lease, extend_lease):
        (row,) = await session.harness.sql(LEASE_NEWEST)
        session.messages.clear()
        await call(session.harness, row)
        blocks[call.__name__] = session.blocks
    return blocks


@pytest.mark.parametrize("maintenance", ["select", "vacuum", "analyze"], ids=["new", "vacuumed", "analyzed"])
async def test_acks_stay_cheap_with_plans_for_nearly_empty_tables(database_dsn, maintenance):
    async with profiled_session(database_dsn) as session:
        await add_rows(session.harness, endpoints=1, deliveries=4, since=timedelta(hours=1))
        await session.harness.sql(maintenance)
        await blocks_by_call(session)

        await add_rows(session.harness, endpoints=500, deliveries=5_000, since=timedelta(minutes=1))
        await blocks_by_call(session)
        blocks = await blocks_by_call(session)

    assert max(blocks.values()) <= MAX_BLOCKS, blocks
