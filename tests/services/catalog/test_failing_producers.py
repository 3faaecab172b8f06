"""A producer whose events keep failing is a problem, and strays are not."""

import asyncio
import json
from datetime import timedelta

import pytest

from relay.domain.notices.rejections import ProducerError, ProducerErrors
from relay.extras.svix.api.app import SvixApi
from relay.gateway.ingest.producer_errors import MAX_COUNTERS_PER_TENANT
from relay.store.catalog.schemas import SchemaStore
from tests.gateway.api.harness import JSON, MAX_BODY_BYTES
from tests.services.catalog.violations import INVALID, require_numbers, violate
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.notices import create_notifier
from tests.support.organizations import UIDS, create_organization


async def failing(harness, tenant="acct_default"):
    await harness.producers.flush()
    ((found,),) = await harness.sql("select failing_producers($1)::text", tenant)
    return [(each["cause"], each["count"]) for each in json.loads(found)]


def uncounted(caplog):
    return [each.fields.get("count") for each in caplog.records if each.msg == "producer_errors_not_recorded"]


async def pass_hours(harness, hours):
    shift = "update producer_errors set first_at = first_at - $1::interval, last_at = last_at - $1::interval"
    await harness.sql(shift, timedelta(hours=hours))


async def test_every_route_and_customer_counts_for_the_organization(harness, caplog):
    organization = await create_organization(harness)
    await require_numbers(harness)
    svix = SvixApi(harness.api.state.deps, max_body_bytes=MAX_BODY_BYTES)
    message = json.dumps({"eventType": "invoice.paid", "payload": INVALID}).encode()
    for uid in UIDS:
        headers = [*organization.headers(), JSON]
        assert (await call(svix, "POST", f"/api/v1/app/{uid}/msg", headers=headers, body=message)).status == 422
        organization.act_in(uid)
        await violate(harness)
        await harness.send("POST", "/v1/events/batch", [{"type": "invoice.paid", "payload": INVALID}])
        await harness.post_event()
    assert (await failing(harness, organization.id), await failing(harness)) == ([("schema", 9)], [])
    (logged,) = [each.fields for each in caplog.records if each.msg == "event_failed_schema"]
    assert INVALID["total"] not in str([logged, await harness.sql("select p::text from producer_errors p")])


@pytest.mark.parametrize(("hours_apart", "expected"), [(0, [("schema", 7)]), (24, [("schema", 7)]), (48, [])])
async def test_steady_errors_are_a_problem_until_they_stop(harness, hours_apart, expected):
    await require_numbers(harness)
    for _ in range(7):
        await violate(harness)
        await pass_hours(harness, hours_apart)
    assert await failing(harness) == expected
    await pass_hours(harness, 26)
    assert await failing(harness) == []
    await violate(harness)
    assert await failing(harness) == []


async def test_only_a_valid_event_of_the_organization_ends_a_problem_early(harness):
    organization = await create_organization(harness, uids=("ada",))
    await require_numbers(harness)
    organization.act_in("ada")
    await violate(harness, 5)
    await pass_hours(harness, 2)
    for event_type, expected in (("invoice.sent", [("schema", 5)]), ("invoice.paid", [])):
        assert (await harness.send("POST", "/v1/events", {"type": event_type, "total": 1})).status == 202
        assert await failing(harness, organization.id) == expected
        await create_notifier(harness).step()
        assert await harness.count("producer_errors") == len(expected)


async def test_a_flood_causes_no_write_per_request(harness, monkeypatch):
    monkeypatch.setattr("relay.gateway.ingest.producer_errors.INTERVAL_SECONDS", 3600)
    await require_numbers(harness)
    await violate(harness)
    before = await harness.sql("select xmin::text, events from producer_errors")
    for _ in range(50):
        await harness.send("POST", "/v1/events", INVALID)
    assert await harness.sql("select xmin::text, events from producer_errors") == before
    assert await failing(harness) == [("schema", 51)]


async def test_a_noisy_tenant_uses_up_only_its_own_counters(harness, caplog):
    noisy = (await create_organization(harness, uids=())).id
    for each in range(MAX_COUNTERS_PER_TENANT):
        harness.producers.record(ProducerErrors(noisy, str(each), ProducerError.SCHEMA, "invoice.paid", 1))
    for tenant in (noisy, "acct_default"):
        harness.producers.record(ProducerErrors(tenant, "billing", ProducerError.SCHEMA, "invoice.paid", 5))
    assert (await failing(harness, noisy), await failing(harness)) == ([], [("schema", 5)])
    assert uncounted(caplog) == [5]


async def test_all_tenants_share_a_limit_until_the_next_write(harness, monkeypatch, caplog):
    monkeypatch.setattr("relay.gateway.ingest.producer_errors.MAX_COUNTERS", 1)
    other = (await create_organization(harness, uids=())).id
    errors = ProducerErrors("acct_default", "billing", ProducerError.SCHEMA, "invoice.paid", 5)
    for tenant in (other, "acct_default", other, "acct_default"):
        harness.producers.record(errors._replace(tenant=tenant))
    assert (await failing(harness, other), await failing(harness)) == ([("schema", 10)], [])
    harness.producers.record(errors)
    assert await failing(harness) == [("schema", 5)]
    assert uncounted(caplog) == [10]


async def test_shutdown_logs_the_excess_although_a_write_hangs(harness, monkeypatch, caplog):
    is_writing = asyncio.Event()

    async def hang(*_):
        is_writing.set()
        await asyncio.Future()

    monkeypatch.setattr("relay.gateway.ingest.producer_errors.MAX_COUNTERS", 1)
    monkeypatch.setattr(SchemaStore, "record_producer_errors", hang)
    errors = ProducerErrors("acct_default", "billing", ProducerError.SCHEMA, "invoice.paid", 5)
    harness.producers.record(errors)
    await is_writing.wait()
    for producer in ("billing", "shipping"):
        harness.producers.record(errors._replace(producer=producer))
    await harness.producers.finish(0)
    assert 5 in uncounted(caplog)


async def test_gateways_add_up_and_strays_evict_no_problem(harness):
    errors = ProducerErrors("acct_default", "billing", ProducerError.SCHEMA, "invoice.paid", 2)
    for batch in ([errors], [errors], [errors], [errors._replace(producer=str(each)) for each in range(120)]):
        await SchemaStore(harness.database).record_producer_errors(batch)
    assert (await failing(harness), await harness.count("producer_errors")) == ([("schema", 6)], 100)


@pytest.mark.parametrize(("defaults", "expected"), [({"channels": ["v1"]}, [("no_channels", 5)]), ({}, [])])
async def test_missing_channels_count_if_the_organization_pins_endpoints(harness, defaults, expected):
    organization = await create_organization(harness, uids=("ada",))
    assert (await harness.send("PATCH", "/v1/tenants/acct_org", {"endpoint_defaults": defaults})).status == 200
    organization.act_in("ada")
    await harness.create(channels=["v1"])
    await harness.post_batch(5)
    assert await failing(harness, organization.id) == expected


async def test_a_customers_own_key_is_not_the_organizations_producer(harness):
    organization = await create_organization(harness, uids=("ada",))
    await require_numbers(harness)
    await harness.send("PATCH", "/v1/tenants/acct_org", {"endpoint_defaults": {"channels": ["v1"]}})
    key = await harness.credentials.key("admin", tenant=organization.customers["ada"])
    harness.default_headers[:] = [bearer(key.secret)]
    await harness.create(channels=["v1"])
    await harness.post_batch(5)
    await violate(harness, 5)
    assert await harness.count("producer_errors") == 0
