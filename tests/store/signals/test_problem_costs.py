"""The cost of the overview, in blocks, for a large organization with many failing customers."""

import pytest

from relay.extras.console.pages.overview.view import MAX_ROWS
from relay.store.endpoints.health import EndpointHealthReader
from relay.store.notices.summary import MAX_CUSTOMER_SUBJECTS
from relay.store.signals.customer_totals import CustomerTotalsRecorder
from relay.store.signals.signals import SignalStore
from tests.store import bulk
from tests.store.db.sessions import profiled_session

pytestmark = pytest.mark.slow

CUSTOMERS, FAILING = 5_000, 500

BLOCKS_WITHOUT_CUSTOMERS = 11_300
"""The measured cost of the same reads when the list of problems leaves out the customers."""

# Each customer gets one endpoint, with its deliveries. A failing one has retries and dead letters.
_SPREAD = """
insert into tenants (id, name, kind, partition) values ('acct_org', 'Org', 'organization', 0);
insert into tenants (id, name, kind, parent, partition)
select 'acct_' || replace(e.id::text, '-', ''), 'Customer', 'customer', 'acct_org', 0 from endpoints e;
update endpoints set tenant = 'acct_' || replace(id::text, '-', '');
update deliveries
set tenant = 'acct_' || replace(endpoint_id::text, '-', ''), attempts = 2, generation_attempts = 2,
    last_error = 'HTTP 503', claimed_at = now(), generation_started_at = due_at, due_at = now() + interval '1 hour';
update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()
where id in (select distinct on (endpoint_id) id from deliveries order by endpoint_id, id);
update endpoint_state
set failing_since = now() - interval '1 hour', first_failed_at = now() - interval '1 hour', last_failed_at = now(),
    last_error = 'http_503', answered_at = null
where endpoint_id in (select endpoint_id from deliveries);
"""


async def test_overview_of_a_large_organization(database, database_dsn, health):
    async with database.connection() as connection:
        endpoints = await bulk.add_endpoints(connection, CUSTOMERS)
        await bulk.enqueue(connection, 10 * FAILING, endpoints[:: CUSTOMERS // FAILING])
        await connection.execute(_SPREAD, timeout=600)
        await bulk.analyze(connection)
        await connection.execute("vacuum (analyze) tenants")
    async with health.reporting() as reporter:
        await reporter.measure()
        await CustomerTotalsRecorder(lambda: 0.0).save(reporter)

    async with profiled_session(database_dsn) as session:
        store = SignalStore(session.harness.database)
        failing = endpoints[:: CUSTOMERS // FAILING]
        for _ in range(2):  # The first round fills the session's caches.
            snapshot = await store.read("acct_org")
            summary = await store.problems.read("acct_org")
            await EndpointHealthReader(session.harness.database).summaries("acct_org", failing[:MAX_ROWS])
            blocks = session.blocks

    listed = summary.followed_by(summary.of_customers)
    assert (snapshot.customers.activity.active, snapshot.customers.activity.failing) == (CUSTOMERS, FAILING)
    assert (len(listed.problems), listed.is_complete, summary.is_complete) == (MAX_CUSTOMER_SUBJECTS, False, True)
    assert blocks <= 2 * BLOCKS_WITHOUT_CUSTOMERS
