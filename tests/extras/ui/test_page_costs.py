"""No page's statements or buffers grow with the event types or the customers that it does not list."""

import json
import re
from functools import partial
from typing import NamedTuple

import pytest

from relay.extras.console.app import PAGE_MODULES
from relay.extras.console.pages.sign_in import routes as signing_in
from relay.extras.portal.app import PAGES
from relay.store.db.pool import ConnectionPool
from tests.extras.console.harness import ConsoleHarness, Page
from tests.extras.portal.customer import customer
from tests.gateway.api.conftest import harness, organization, resources, sandboxes

__all__ = ["harness", "organization", "resources", "sandboxes"]

pytestmark = pytest.mark.own_database

FILTERED_LISTS = [
    f"/console/{path}?consumer={text}"
    for path in ("events", "customers/dead-letters")
    for text in ("shared", "only-1", "mistyped", "ada.example.com/")
]
API_LISTS = [
    f"/v1/{path}?tenant=*{query}"
    for path in ("receipts", "dead-letters")
    for query in ("", "&consumer=shared", "&consumer=only-1", "&consumer=mistyped")
]
REJECTED = {url for url in FILTERED_LISTS if url.endswith("mistyped")} | {"/console/dead-letters/jobs/{id}"}
"""Requests for an endpoint or a job that does not exist."""
PREVIEW = "/console/settings/schemas/{name:path}/remove"
"""The one page that grows. Its preview loads the schemas' versions, and probes a limited number of customers."""
SCHEMA = json.dumps({"properties": {f"field_{number}": {"examples": [1]} for number in range(30)}}).encode()
SEEDED_NAME = re.compile(r"seeded[._]\d+")

_EXPLAIN = """load 'auto_explain'; set client_min_messages = notice; set auto_explain.log_min_duration = 0;
set auto_explain.log_level = notice; set auto_explain.log_analyze = on; set auto_explain.log_buffers = on;
set auto_explain.log_timing = off"""
_TOP_BUFFERS = re.compile(r"\(actual .*\n(?: {2}[A-Z].*\n)*? {2}Buffers: shared(?: hit=(\d+))?(?: read=(\d+))?")


class Cost(NamedTuple):
    """`listed` is the number of seeded types and customers that the response names."""

    status: int
    statements: int
    buffers: int
    listed: int

    def is_explained_by(self, small):
        """Allow for deeper indexes, and for the rows that only this response lists."""
        rows = max(0, self.listed - small.listed)
        max_statements = small.statements + rows / 25
        max_buffers = 1.5 * small.buffers + 50 + 15 * rows
        return self.status == small.status and self.statements <= max_statements and self.buffers <= max_buffers


@pytest.fixture
def plans(monkeypatch):
    """The plans of the statements that any pool has run, with their buffers."""
    logged, explaining = [], set()
    borrow, give_back = ConnectionPool.borrow, ConnectionPool.give_back

    def log(_, message):
        logged.append(message.message)

    async def borrow_explaining(pool):
        connection = await borrow(pool)
        if connection.get_server_pid() not in explaining:
            explaining.add(connection.get_server_pid())
            await connection.execute(_EXPLAIN)
        connection.add_log_listener(log)
        return connection

    async def give_back_silent(pool, connection):
        connection.remove_log_listener(log)
        await give_back(pool, connection)

    monkeypatch.setattr(ConnectionPool, "borrow", borrow_explaining)
    monkeypatch.setattr(ConnectionPool, "give_back", give_back_silent)
    return logged


def buffers_of(plan):
    found = _TOP_BUFFERS.search(plan)
    return sum(int(count or 0) for count in found.groups()) if found else 0


async def measure(plans, request):
    plans.clear()
    page = await request()
    listed = len(set(SEEDED_NAME.findall(page.markup)))
    return Cost(page.status, len(plans), sum(map(buffers_of, plans)), listed)


async def add_types(harness, first, last):
    """Give every type an entry, and every other one an enforced schema. The rest have theirs in the entry."""
    await harness.sql(
        """with types as (select n, 'seeded.' || lpad(n::text, 4, '0') as type from generate_series($1::int, $2) n),
        entries as (
            insert into event_types (tenant, type, description, archived, schemas)
            select 'acct_org', type, 'A type.', false, case when n % 2 = 1 then '{"1":' || $3::bytea || '}' end
            from types
        )
        insert into schemas (tenant, type, version, schema) select 'acct_org', type, 1, $3
        from types where n % 2 = 0""",
        first,
        last,
        SCHEMA,
    )


async def add_customers(harness, first, last):
    """Give every customer an endpoint with a shared name, and the first one another."""
    await harness.sql(
        """with customers as (
            insert into tenants (id, name, partition, kind, parent, uid)
            select 'acct_seeded_' || n, 'seeded_' || n, n % 16, 'customer', 'acct_org', 'seeded_' || n
            from generate_series($1::int, $2) n returning id
        ), added as (
            insert into endpoints (id, tenant, name, url, event_types, rate_per_second, burst, max_in_flight, secret_id,
                                   is_masked, is_link_checked)
            select gen_random_uuid(), id, name, 'https://example.com/' || id, '{*}', 10, 10, 10,
                   (select secret_id from endpoints limit 1), true, true
            from (select id, 'shared' from customers
                  union all select id, 'only-1' from customers where id = 'acct_seeded_1') named (id, name)
            returning id
        )
        insert into endpoint_state (endpoint_id) select id from added""",
        first,
        last,
    )


async def every_request(harness, organization):
    """Return a request for each page of the portal and the console, and for the lists across customers."""
    ada = await customer(organization, "ada")
    organization.act_in()
    source = await harness.send("POST", "/v1/sources", {"name": "shop", "provider": "github", "secret": "s3cret"})
    erasure = await harness.send("POST", "/v1/erasures", {"subject": "nobody"})
    ids = ada.ids | {"receipts": ada.ids["events"], "sources": source.json()["id"], "tenants": "acct_org"}
    ids |= {"erasures": erasure.json()["id"], "jobs": ada.ids["recoveries"]}
    browser = ConsoleHarness.wrapping(harness).browser()
    await browser.sign_in(organization.secret)

    async def call_api(url):
        return Page(await harness.get(url))

    requests = {url: partial(call_api, url) for url in API_LISTS}
    requests |= {url: partial(browser.get, url) for url in FILTERED_LISTS}
    menu = f"/console/endpoints/{ids['endpoints']}/test?examples=1&tenant={organization.customers['ada']}"
    requests[menu] = partial(browser.get, menu)
    for route in PAGES:
        if "GET" in route.methods:
            url = route.path.replace("{organization}", "acct_org")
            requests[url] = partial(ada.open, "GET", url)
    for route in (route for module in PAGE_MODULES if module is not signing_in for route in module.routes):
        if "GET" in route.methods and not route.path.endswith("/live"):  # A stream repeats its page's reads.
            url = re.sub(r"(\w+)/\{id\}", lambda found: f"{found[1]}/{ids[found[1]]}", route.path)
            url = url.replace("{name:path}", "invoice.paid/v1").replace("{provider}", "github")
            if any(each in url for each in ada.ids.values()):
                url += f"?tenant={organization.customers['ada']}"
            requests[route.path] = partial(browser.get, url)
    return requests


@pytest.mark.parametrize(("types", "customers"), [(300, 1_000), pytest.param(1_000, 20_000, marks=pytest.mark.slow)])
async def test_no_page_pays_for_what_it_does_not_list(harness, organization, plans, types, customers):
    requests = await every_request(harness, organization)
    await add_types(harness, 1, 10)
    await add_customers(harness, 1, 100)
    small = {}
    for url, request in requests.items():
        await request()  # A first request also fills caches, and prepares its statements.
        small[url] = await measure(plans, request)
    await add_types(harness, 11, types)
    await add_customers(harness, 101, customers)
    grown = {}
    for url, request in requests.items():
        for _ in range(4):  # A cache can expire again, and each of the pool's connections prepares its own statements.
            cost = await measure(plans, request)
            if cost.is_explained_by(small[url]):
                break
        else:
            grown[url] = (small[url], cost)
    assert grown.keys() == {PREVIEW}, grown
    assert {url for url, cost in small.items() if cost.status not in (200, 303)} == REJECTED
    assert all(cost.buffers for cost in small.values())
