"""One tenant's backlog does not hold up another's at the API's connections or in the maintenance sweeps."""

import asyncio
from contextlib import AsyncExitStack

import pytest

from relay.domain.auth.credentials import Scope
from relay.services.context import Client, query
from relay.store.db.database import Database
from relay.store.queue.expiry import ExpiryStore
from relay.web.auth.caller import Caller
from tests.support.failing import age_deliveries
from tests.support.pull import Consumer


@pytest.mark.parametrize("is_removed", [False, True])
async def test_endpoints_take_turns_at_being_dead_lettered(harness, is_removed):
    for _ in range(2):
        await harness.create(max_age_seconds=60)
    await harness.post_batch(5)
    if is_removed:
        await harness.sql("update endpoints set removed_at = now()")
        sweep = harness.queue.dead_letter_removed
    else:
        await age_deliveries(harness)
        sweep = ExpiryStore(harness.database).expire_deliveries

    batches = [await sweep(batch=2) for _ in range(6)]
    assert batches[0][0].consumer != batches[1][0].consumer
    assert [sum(each.count for each in batch) for batch in batches] == [2, 2, 2, 2, 2, 0]


async def test_endpoints_take_turns_at_having_their_leases_expired(harness):
    consumers = [await Consumer.create(harness, name=name) for name in ("first", "second")]
    await harness.post_batch(3)
    for consumer in consumers:
        await consumer.receive(max=10, wait_seconds=0)
    await harness.sql("update deliveries set lease_until = now() - interval '1 second'")
    pull = ExpiryStore(harness.database).pull

    first, second = [await pull.find_expired(batch=2) for _ in range(2)]
    assert {first[0].consumer, second[0].consumer} == {"first", "second"}
    await pull.find_expired(batch=2)
    assert len(await pull.find_expired(batch=100)) == 6


async def test_tenants_take_turns_at_a_busy_connection_pool(harness):
    served = []

    @query()
    async def read(ctx):
        async with database.connection():
            served.append(ctx.tenant)

    async with AsyncExitStack() as stack:
        database = await Database.connect(harness.dsn, name="api", size=1)
        stack.push_async_callback(database.close)
        async with database.connection():
            calls = [
                asyncio.create_task(
                    read(Client(harness.api.state.deps, Caller(tenant, "", "key:test", frozenset(Scope))))
                )
                for tenant in [*["noisy"] * 10, "quiet"]
            ]
            await asyncio.sleep(0)
        await asyncio.gather(*calls)
    assert served.index("quiet") == 2
