"""The SQL that benchmarks write by hand matches the schema and the store's statements."""

from __future__ import annotations

from benchmarks import console_data
from benchmarks.customers import seed_customers
from benchmarks.scale import PERIODIC_QUERIES
from relay.domain.telemetry.attempt_stats import Period
from relay.store.db import statements
from relay.store.stats.attempts import AttemptStatsStore
from tests.store import bulk


async def test_periodic_queries_accept_their_arguments(database):
    async with database.connection() as connection:
        for name, _, arguments in PERIODIC_QUERIES:
            assert await connection.fetch(f"explain {statements.text(name)}", *arguments)


async def test_console_data_has_attempts_and_recent_counts(database):
    async with database.connection() as connection:
        (template,) = await bulk.add_endpoints(connection, 1)
        await connection.execute("update tenants set kind = 'organization' where id = $1", console_data.ORGANIZATION)
    await seed_customers(database, console_data.ORGANIZATION, 2, template=template)
    await console_data.add_history(database, 1_000)
    await console_data.add_statistics(database, rate=1)
    async with database.connection() as connection:
        attempts = dict(await connection.fetch("select status_code, count(*) from all_attempts group by 1"))
        dead = await connection.fetchval("select count(*) from deliveries where status = 'dead'")
        assert await connection.fetchval("select sum(n) from recent_attempts, unnest(attempts) n") == 3_600
    assert attempts == {200: 1_000 - dead} | ({500: dead} if dead else {})
    minutes = await AttemptStatsStore(database).read(console_data.BUSY_CUSTOMER, None, Period.HOUR)
    assert sum(counts.attempts > 0 for counts in minutes.values()) > 50
