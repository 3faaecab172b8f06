"""A lookup of one endpoint reads none of its tenant's others, even where most tenants have only one."""

from relay.store.db.calls import on
from tests.store import bulk
from tests.store.harness import TENANT

CUSTOMERS, SIBLINGS = 2_000, 200

ONE_FOR_EACH_CUSTOMER = """
with customers as (
    insert into tenants (id, name, partition)
    select 'acct_' || n, 'Customer', 0 from generate_series(1, $2::integer) n returning id
)
insert into endpoints
select copy.*
from customers c, endpoints e,
    jsonb_populate_record(e, jsonb_build_object('id', gen_random_uuid(), 'tenant', c.id)) copy
where e.id = $1
"""
ROWS_READ = """
select sum(pg_stat_get_xact_tuples_returned(indexrelid)) from pg_index where indrelid = 'endpoints'::regclass
"""


async def test_lookup_by_id_ignores_the_tenants_other_endpoints(harness):
    async with harness.database.connection() as connection:
        endpoint, *_ = await bulk.add_endpoints(connection, SIBLINGS)
        await connection.execute(ONE_FOR_EACH_CUSTOMER, endpoint, CUSTOMERS)
        await connection.execute("analyze endpoints")
    lookups = {
        "get_endpoint": (endpoint,),
        "lock_endpoint": (endpoint,),
        "get_signing_secret": (endpoint,),
        "endpoint_queues": ([endpoint], 10),
        "remove_endpoint": (endpoint,),
    }
    read = {}
    async with harness.database.transaction() as connection:
        for name, arguments in lookups.items():
            before = await connection.fetchval(ROWS_READ)
            assert len(await on(connection).fetch(name, TENANT, *arguments)) == 1
            read[name] = await connection.fetchval(ROWS_READ) - before
    assert all(0 < rows < SIBLINGS / 10 for rows in read.values()), read
