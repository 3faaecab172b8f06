"""The buffers that periodic work and reports read for a large organization in which nothing happens."""

from datetime import UTC, datetime, timedelta

import pytest

from relay.store.maintenance.health import DEFAULT_DEADLINES, QueueReporter
from relay.store.notices.problems import ProblemStore
from relay.store.signals.customer_totals import CustomerTotalsRecorder, read_customer_totals
from relay.store.stats.delivery_counts import CountedPeriod, DeliveryCountStore
from tests.store import bulk
from tests.store.harness import TENANT, single_connection

pytestmark = pytest.mark.own_database

CUSTOMERS = 1_000

GIVE_ENDPOINTS_TO_CUSTOMERS = """
update tenants set kind = 'organization';
insert into tenants (id, name, kind, parent, partition)
select 'acct_' || id, name, 'customer', tenant, 0 from endpoints;
update endpoints set tenant = 'acct_' || id;
update deliveries set tenant = 'acct_' || endpoint_id, due_at = now() + interval '1 day';
"""
DIE = "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() - make_interval(days => $1)"
DISABLE = """
insert into disabled_periods (endpoint_id, disabled_at, cause, skips, rules_versions)
select id, now(), 'manual', true, '[0,)' from endpoints
"""
BUFFERS = (
    "select sum(pg_stat_get_xact_blocks_fetched(oid)) from pg_class where relnamespace = to_regnamespace('public')"
)


@pytest.fixture
async def connection(harness):
    """A connection to a database in which each customer has one delivery that is not due."""
    async with harness.database.connection() as connection:
        await bulk.enqueue(connection, CUSTOMERS, await bulk.add_endpoints(connection, CUSTOMERS))
        await connection.execute(GIVE_ENDPOINTS_TO_CUSTOMERS)
        yield connection


async def make_dead_letters(connection, days_ago):
    await connection.execute(DIE, days_ago)
    await connection.execute("delete from dead_letters_noted")


async def report(connection):
    reporter = QueueReporter(connection)
    await reporter.measure()
    await CustomerTotalsRecorder(lambda: 0.0).save(reporter)


async def find_suspects(connection):
    await ProblemStore(single_connection(connection)).suspects([])


async def buffers_per_customer(connection, work):
    """Measure the second run, whose plans are cached. A session keeps its counters until its transaction ends."""
    await connection.execute("vacuum (analyze)")
    await work(connection)
    async with connection.transaction(isolation="repeatable_read"):
        before = await connection.fetchval(BUFFERS)
        await work(connection)
        return (await connection.fetchval(BUFFERS) - before) / CUSTOMERS


def descents(connection, arrays):
    """Return the extra buffers before PostgreSQL 17, which descends two index levels for each element of an array."""
    return 2 * arrays if connection.get_server_version().major < 17 else 0


async def stored_depth(connection):
    return (await read_customer_totals(connection, TENANT, DEFAULT_DEADLINES)).workload.depth


async def test_reporter_counts_dead_letters_without_visiting_their_customers(connection):
    await make_dead_letters(connection, days_ago=1)
    assert 0 < await buffers_per_customer(connection, report) < 8 + descents(connection, 2)
    assert (await stored_depth(connection)).dead == CUSTOMERS


async def test_totals_reuse_the_reading_of_backlogs(connection):
    assert 0 < await buffers_per_customer(connection, report) < 46 + descents(connection, 3)
    assert (await stored_depth(connection)).pending == CUSTOMERS


@pytest.mark.parametrize(("days_ago", "limit"), [(1, 9), (20, 4)])
async def test_notifier_looks_up_customers_with_dead_letters_together(connection, days_ago, limit):
    await make_dead_letters(connection, days_ago)
    assert 0 < await buffers_per_customer(connection, find_suspects) < limit + descents(connection, 2)


async def test_one_customers_counts_read_no_other_disabled_endpoint(connection):
    await connection.execute(DISABLE)
    customer = await connection.fetchval("select max(tenant) from endpoints")
    store, now = DeliveryCountStore(single_connection(connection)), datetime.now(UTC)
    period = CountedPeriod(now - timedelta(days=1), now + timedelta(days=1))

    async def count(_connection):
        (totals,) = await store.totals([customer], period, with_customers=False)
        worst = await store.worst(customer, period, with_customers=False)
        assert (totals.skipping_endpoints, len(worst)) == (1, 1)

    assert 0 < await buffers_per_customer(connection, count) * CUSTOMERS < 40
