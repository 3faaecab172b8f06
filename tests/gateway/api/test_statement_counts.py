"""Count the statements, and so the round trips, that a new customer or an event costs."""

import asyncio
import json
from dataclasses import replace

import pytest

from relay.extras.svix.api.app import SvixApi
from relay.store.db import statements
from relay.store.db.database import Database
from tests.gateway.api.harness import DEADLINE, JSON, URL, Harness
from tests.services.failures.disabling import disable
from tests.services.sources.management import authenticate, create_source
from tests.services.sources.rejections import send
from tests.support.asgi import call
from tests.support.pull import Consumer

NAMES = {each.text: each.name for each in statements.load().values()}


@pytest.fixture
async def harness(resources):
    """Run a harness that has only one connection, so that `sent_by` sees every statement."""
    database = await Database.connect(resources.dsn, name="relay-tests", size=1, connect_seconds=DEADLINE)
    try:
        async with Harness.using(replace(resources, database=database)) as created:
            yield created
    finally:
        await database.close()


async def sent_by(harness, request):
    """Await the request, and return the names of the statements that it sent."""
    sent = []

    def record(query):
        if "typeinfo_tree" not in query.query and "jit" not in query.query:  # The driver looks up a new type.
            sent.append(NAMES.get(query.query, query.query))

    async with harness.database.connection() as connection:
        connection.add_query_logger(record)
    await request
    await asyncio.sleep(0)  # The driver calls its loggers from the event loop.
    async with harness.database.connection() as connection:
        connection.remove_query_logger(record)
    return sent


async def create(app, path, headers, document):
    reply = await call(app, "POST", path, headers=[JSON, *headers], body=json.dumps(document).encode())
    assert reply.status == 201, reply


@pytest.mark.parametrize("api", ["native", "svix"])
async def test_customer_and_its_endpoint(harness, organization, api):
    if api == "native":
        app, customers, endpoints, headers = harness.app, "/v1/tenants", "/v1/endpoints", organization.headers("new")
    else:
        app, headers = SvixApi(harness.api.state.deps, max_body_bytes=1000), organization.headers()
        customers, endpoints = "/api/v1/app", "/api/v1/app/new/endpoint"
    customer = await sent_by(harness, create(app, customers, organization.headers(), {"name": "New", "uid": "new"}))
    endpoint = await sent_by(harness, create(app, endpoints, headers, {"url": URL}))
    looks_for_duplicates = api == "native"  # Svix's responses have no warnings.
    assert (len(customer), len(endpoint)) == (2, 5 if looks_for_duplicates else 4), (customer, endpoint)


async def test_event_is_not_routed_again_after_another_customer_adds_an_endpoint(harness, organization):
    async def add_endpoint(customer):
        organization.act_in(customer)
        return (await harness.create())["id"]

    async def appends(customer, *endpoints):
        async def post():
            assert sorted(each["endpoint_id"] for each in (await harness.post_event())["deliveries"]) == [*endpoints]

        organization.act_in(customer)
        return [each for each in await sent_by(harness, post()) if each.startswith(("append_", "changed_rules"))]

    adas = await add_endpoint("ada")
    await appends("ada", adas)
    bobs = await add_endpoint("bob")
    assert await appends("ada", adas) == ["append_one_event", "append_events"]
    assert await appends("bob", bobs) == ["changed_rules", "append_one_event"]
    assert await appends("ada", adas) == ["append_one_event"]


async def test_event_for_a_disabled_endpoint_takes_the_fast_path(harness):
    await disable(harness, await harness.create(when_disabled="skip"), "gone")
    await harness.post_event()

    assert await sent_by(harness, harness.post_event()) == ["append_one_event"]


async def test_vendor_event_with_a_new_id_costs_only_its_append(harness):
    async def statements_of(body):
        sent = await sent_by(harness, send(harness, source, body))
        return [name for name in sent if name != "record_source_activity"]  # A background task sends that.

    await authenticate(harness)
    source = await create_source(harness, provider="token", id_from="body:id")
    await statements_of(b'{"id": 1}')
    assert await statements_of(b'{"id": 2}') == ["append_events"]
    assert await statements_of(b'{"id": 2}') == ["append_events", "review_duplicate"]


@pytest.mark.parametrize("fields", [{}, {"retry": {"max_attempts": 2}}], ids=["plain", "own retry policy"])
async def test_delivery_to_a_waiting_pull_consumer(harness, fields):
    """The poll is shared, and repeats until the event arrives, so its count depends on time."""

    async def deliver():
        waiting = await consumer.start_waiting()
        await harness.post_event()
        assert await consumer.settle("ack", *(await waiting).json()["data"]) == {"applied": 1, "stale": 0}

    await authenticate(harness)
    consumer = await Consumer.create(harness, **fields)
    await deliver()
    of_others = ("ready_endpoints", "append_one_event", "select pg_notify($1, $2)")
    sent = [name for name in await sent_by(harness, deliver()) if name not in of_others]
    assert sent == ["lease_deliveries", "lease_deliveries", "credit_acks", "record_successes"]
