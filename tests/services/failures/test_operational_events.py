"""Tests for the events that Relay publishes about endpoints and deliveries."""

import json

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.queue.acks import AckStore
from tests.gateway.api.harness import ENDPOINTS, JSON
from tests.services.failures.operational_events import published, subscribe, types
from tests.store.verification import run_verification
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.failing import age_deliveries, exhaust, fail, fail_for, gone, succeed, sweep
from tests.support.organizations import create_organization


async def test_organization_learns_about_a_customers_endpoint(harness, organization):
    organization.act_in(None)
    await harness.create(event_types=["*", "*.created"])
    subscriber = await subscribe(harness, "relay.*")
    organization.act_in("ada")
    endpoint = await harness.create(
        name="shop", url="https://example.com/?key=s3cret", event_types=["*", "relay.*"], disable_after_seconds=100
    )
    path = f"{ENDPOINTS}/{endpoint['id']}"
    await harness.send("PATCH", path, {"headers": {"Authorization": "Bearer s3cret"}})
    accepted = await harness.post_event()
    for _ in range(4):
        await fail(harness)
    await succeed(harness)
    await harness.post_event()
    await exhaust(harness)
    await fail_for(harness, 100)
    await harness.send("POST", f"{path}/disable")
    await harness.send("POST", f"{path}/resume")
    await harness.send("DELETE", path)

    _, *events = await published(harness)
    expected = ["created", "updated", "failing", "recovered", "exhausted", "failing", "disabled", "updated", "deleted"]
    assert (await types(harness))[1:] == expected
    subjects = {(each["tenant"], each["tenant_uid"], each["endpoint_id"], each["endpoint_name"]) for each in events}
    assert subjects == {(organization.customers["ada"], "ada", endpoint["id"], "shop")}
    failing = events[2]
    assert (failing["receipt_id"], failing["event_id"]) == (accepted["receipt_id"], accepted["event_id"])
    assert (failing["last_attempt"]["attempt"], failing["last_attempt"]["status_code"]) == (3, 408)
    assert (events[1]["changed"], events[6]["cause"]) == (["headers"], "failing")
    assert "s3cret" not in json.dumps(events)
    targets = await harness.sql(
        "select distinct d.endpoint_id from deliveries d join receipts r on r.id = d.receipt_id where r.type ~ '^relay'"
    )
    assert [f"ep_{row[0].hex}" for row in targets] == [subscriber["id"]]
    assert (await run_verification(harness)).faults == ()


async def test_nothing_is_stored_without_the_setting_or_a_subscriber(harness):
    await subscribe(harness, "relay.endpoint.deleted")
    await harness.send("DELETE", f"{ENDPOINTS}/{(await harness.create())['id']}")
    await harness.sql("update tenants set operational_events = true")
    endpoint = await harness.create()
    assert await harness.count("journal") == 0
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    assert await types(harness) == ["deleted"]


async def test_throttling_is_reported_only_if_it_lasts(harness):
    await subscribe(harness, "relay.endpoint.failing", "relay.endpoint.recovered")
    await harness.sql("update tenants set operational_events = true")
    await harness.create()
    await harness.post_event()
    for _ in range(4):
        await fail(harness, status_code=429)
    await succeed(harness)
    assert await types(harness) == []

    await harness.post_event()
    await fail(harness, status_code=429)
    await fail_for(harness, 10)
    await succeed(harness)
    assert await types(harness) == ["failing", "recovered"]


async def test_each_cause_is_reported(harness):
    await subscribe(harness, "relay.endpoint.disabled", "relay.delivery.*")
    await harness.sql("update tenants set operational_events = true")
    path = f"{ENDPOINTS}/{(await harness.create(ack='explicit', max_age_seconds=60))['id']}"
    await harness.post_event()
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    await AckStore(harness.database).reconcile(batch=10, deadline_seconds=0, max_generations=1)
    await harness.post_event()
    await gone(harness)
    await harness.send("POST", f"{path}/resume")
    await harness.send("POST", f"{path}/disable")
    await harness.post_event()
    await age_deliveries(harness)
    await sweep(harness)
    causes = [each.get("cause") or each["reason"] for each in await published(harness)]
    assert causes == ["exhausted", "gone", "manual", "too_old"]


async def test_failing_to_deliver_an_operational_event_reports_only_the_disabling(harness):
    await harness.sql("update tenants set operational_events = true")
    await harness.create(event_types=["relay.*"], disable_after_seconds=100)
    for _ in range(4):
        await fail(harness)
    await exhaust(harness)
    await fail_for(harness, 100)
    assert await types(harness) == ["created", "disabled"]


@pytest.mark.parametrize("kind", ["organization", "customer", "enabled", "standard"])
async def test_senders_cannot_forge_relay_types(harness, kind):
    tenant = "acct_default"
    if kind == "enabled":
        await harness.sql("update tenants set operational_events = true")
    elif kind != "standard":
        organization = await create_organization(harness, "acct_org", ("ada",))
        tenant = organization.id if kind == "organization" else organization.customers["ada"]
    harness.default_headers[:] = [bearer((await harness.credentials.key(tenant=tenant)).secret)]
    endpoint = await harness.create()
    source = (
        await harness.send("POST", "/v1/sources", {"name": "shop", "auth": ["bearer"], "type_from": "header:X-Kind"})
    ).json()
    forged = "relay.endpoint.disabled"
    cloudevent = {"specversion": "1.0", "id": "1", "source": "/shop", "type": forged}
    requests = [
        ([*harness.default_headers, JSON], {"type": forged}),
        ([*harness.default_headers, ("Content-Type", "application/cloudevents+json")], cloudevent),
        ([bearer(source["secret"]), JSON, ("X-Kind", forged)], {}),
    ]
    statuses = [
        (await call(harness.app, "POST", "/v1/events", headers=headers, body=json.dumps(body).encode())).status
        for headers, body in requests
    ]
    batch = [{"type": forged, "payload": {}}, {"type": "relayed", "payload": {}}]
    items = (await harness.send("POST", "/v1/events/batch?atomic=false", batch)).json()["data"]
    assert statuses == [202 if kind == "standard" else 422] * 3
    assert [each.get("error", {}).get("code") for each in items] == [
        None if kind == "standard" else "reserved_type",
        None,
    ]
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")).status == 202
    await harness.send("PUT", f"/v1/event-types/{forged}", {"example": {}})
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test", {"type": forged})).status == 422


@pytest.mark.parametrize("pattern", ["relay.*", "relay.svix.*"])
async def test_disabled_event_overtakes_another_customers_flood(harness, organization, pattern):
    organization.act_in(None)
    subscriber = await subscribe(harness, pattern)
    organization.act_in("ada")
    await harness.create()
    for _ in range(12):
        await harness.post_event()
        await harness.sql("update endpoint_state set tokens_at = now() - interval '1 hour'")
        await exhaust(harness)
    organization.act_in("bob")
    await harness.create()
    await harness.post_event()
    await gone(harness)
    organization.act_in(None)
    await harness.send("POST", f"{ENDPOINTS}/{subscriber['id']}/resume")

    assert (await harness.claim()).type == pattern.replace("*", "endpoint.disabled")


async def test_flood_of_disabled_events_loses_its_priority(harness, organization):
    organization.act_in(None)
    await subscribe(harness, "relay.endpoint.disabled")
    for uid, count in (("ada", 21), ("bob", 1), ("ada", 1)):
        organization.act_in(uid)
        path = f"{ENDPOINTS}/{(await harness.create())['id']}"
        for _ in range(count):
            await harness.send("POST", f"{path}/disable")
            await harness.send("POST", f"{path}/resume")

    queue = await harness.sql("select payload from deliveries join journal using (receipt_id) order by due_at")
    assert json.loads(queue[0][0])["tenant_uid"] == "bob"
