"""Test that an organization's key finds its customers' resources by ID, on every route in the OpenAPI document."""

import json

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.receipts.lookup import Lookup
from tests.gateway.api.harness import JSON
from tests.services.customers.operations import OPERATIONS, filled, id_pattern, path_of, send
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

# Reads come first and deletions last, so that every request finds its resource.
BY_ID = sorted(
    (each for each in OPERATIONS.values() if id_pattern(each) not in (None, "^acct_")),
    key=lambda each: (each["method"] != "GET", each["method"] == "DELETE", -len(each["path"])),
)


async def request(customer, operation, headers, query="", *, names_endpoint=True):
    path = path_of(operation, customer.resource_for(operation))
    query = query.replace("?", "&") if "?" in path else query
    # The example names an endpoint, which would be rejected before the receipt is read.
    body = {} if operation["operationId"] == "redrive_receipt" and not names_endpoint else customer.body_for(operation)
    return await send(customer.harness, operation, path + query, headers, body)


async def audit_entries(harness, tenant):
    rows = await harness.sql("select action, actor, actor_tenant from audit where tenant = $1", tenant)
    return sorted(map(tuple, rows))


@pytest.mark.parametrize(
    "scope", ["admin", *(pytest.param(s, marks=pytest.mark.slow) for s in ("read", "support", "ingest"))]
)
async def test_id_alone_works_like_naming_the_customer(harness, organization, scope):
    ada, bob = await filled(harness, organization, "ada"), await filled(harness, organization, "bob")
    key = [bearer((await harness.credentials.key(scope, tenant=organization.id)).secret)]
    own_entries = await audit_entries(harness, organization.id)
    for operation in BY_ID:
        if operation["operationId"] == "wait_for_receipt":
            continue  # The test client disconnects during a wait. test_all_customers.py waits for a closed receipt.
        unnamed = await request(ada, operation, key)
        named = await request(bob, operation, [*key, ("Relay-Tenant", "bob")])
        assert unnamed.status == named.status != 404, (operation["operationId"], unnamed, named)
    assert await audit_entries(harness, ada.tenant) == await audit_entries(harness, bob.tenant)
    assert await audit_entries(harness, organization.id) == own_entries


async def test_nobody_else_finds_the_id(harness, organization):
    other = await create_organization(harness, "acct_other", ("ada",))
    ada = await filled(harness, organization, "ada")
    organization.act_in()
    portal = (await harness.send("POST", "/v1/tenants/bob/portal-sessions", {})).json()["token"]
    sibling = await harness.credentials.key("admin", tenant=organization.customers["bob"])
    outsiders = {
        "other organization": (other.headers(), ""),
        "sibling's key": ([bearer(sibling.secret)], ""),
        "sibling's portal session": ([bearer(portal)], ""),
        "sibling named": (organization.headers("bob"), ""),
        "organization named": (organization.headers(organization.id), ""),
        "sibling named in the query": (organization.headers(), "?tenant=bob"),
    }
    before = await ada.rows()
    for operation in BY_ID:
        for outsider, (headers, query) in outsiders.items():
            if "/recoveries/" in operation["path"] and (query or outsider == "organization named"):
                continue  # An organization's recoveries include those of its customers.
            reply = await request(ada, operation, headers, query, names_endpoint=False)
            # Some routes are closed to portal sessions, and some reject unknown parameters.
            also = "scope_missing" if "portal" in outsider else "bad_filter" if query else None
            assert reply.code in {"not_found", also or "not_found"}, (operation["operationId"], outsider, reply)
    assert await ada.rows() == before


async def dead_letter(harness):
    endpoint, event = await harness.create(name="ledger"), await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    return endpoint["id"], event["receipt_id"], event["event_id"]


async def test_ids_in_filters_and_bodies_find_the_customer(harness, organization):
    organization.act_in("ada")
    endpoint, receipt, event = await dead_letter(harness)
    other = await create_organization(harness, "acct_other", ())
    for caller, count, status in ((other, 0, 404), (organization, 1, 202)):
        caller.act_in()
        for path in (f"/v1/receipts?event_id={event}", f"/v1/dead-letters?receipt_id={receipt}"):
            assert len(await harness.pages(path)) == count, path
        assert (await harness.send("POST", "/v1/listen", {"receipt_id": receipt})).status == (200 if count else 404)
        exported = await harness.get(f"/v1/attempts/export?endpoint={endpoint}&since=2020-01-01")
        assert exported.status == (200 if count else 404)
        recovery = await harness.send("POST", "/v1/recoveries", {"since": "2020-01-01", "endpoint": endpoint})
        assert recovery.status == status
        headers, body = [*caller.headers(), JSON, ("Idempotency-Key", "k")], json.dumps({"receipt_id": receipt})
        for _ in range(2):
            resent = await call(harness.app, "POST", "/v1/dead-letters/redrive", headers=headers, body=body.encode())
            assert resent.json()["count"] == count
    assert await harness.sql("select from request_keys where tenant = $1", organization.id) == []


async def test_tenant_in_the_body_keeps_its_errors(harness, organization):
    organization.act_in("ada")
    endpoint = (await harness.send("POST", "/v1/endpoints", {"name": "inbox", "transport": "pull"})).json()
    organization.act_in()
    key = {"name": "worker", "scopes": ["consume"], "endpoint": endpoint["id"]}
    tenants = ("bob", organization.id, "ada", "ada")
    replies = [await harness.send("POST", "/v1/keys", key | {"tenant": each}) for each in tenants]
    assert [each.status for each in replies] == [422, 422, 201, 422]


async def test_consume_key_reaches_no_customers_endpoint(harness, organization):
    endpoints = []
    for tenant in (("ada",), ()):
        organization.act_in(*tenant)
        created = await harness.send("POST", "/v1/endpoints", {"name": "inbox", "transport": "pull"})
        endpoints.append(created.json()["id"])
    key = await harness.send("POST", "/v1/keys", {"name": "worker", "scopes": ["consume"], "endpoint": endpoints[1]})
    harness.default_headers[:] = [bearer(key.json()["secret"])]
    replies = [await harness.send("POST", f"/v1/endpoints/{each}/receive", {"wait_seconds": 0}) for each in endpoints]
    assert [each.status for each in replies] == [403, 200]


async def test_names_do_not_find_the_customer(harness, organization):
    organization.act_in("ada")
    await harness.create(name="ledger")
    await harness.post_event(Idempotency_Key="invoice-7")
    organization.act_in()
    assert await harness.pages("/v1/receipts?event_id=invoice-7") == []
    assert (await harness.send("POST", "/v1/recoveries", {"since": "2020-01-01", "endpoint": "ledger"})).status == 404


@pytest.mark.usefixtures("organization")
async def test_own_resources_need_no_lookup(harness, monkeypatch):
    monkeypatch.delattr(Lookup, "owning_customer")
    endpoint, receipt, event = await dead_letter(harness)
    for path in (f"/v1/endpoints/{endpoint}", f"/v1/receipts/{receipt}", f"/v1/receipts?event_id={event}"):
        assert (await harness.get(path)).status == 200
