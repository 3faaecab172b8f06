"""Tests for event subjects and the erasure routes."""

import json
from importlib.resources import files

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.erasure.payloads import ErasureSteps
from tests.gateway.api.harness import JSON
from tests.services.erasure.expiry import retain, sweep
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.database import tables_containing
from tests.support.organizations import create_organization

SUBJECT = "ada@example.com"
CLOUDEVENT = {"specversion": "1.0", "id": "1", "source": "/billing", "type": "invoice.paid"}


async def post(harness, path, value, *headers):
    return await call(harness.app, "POST", path, headers=headers, body=json.dumps(value).encode())


async def test_erased_payload_is_gone_everywhere(harness):
    await harness.create()
    accepted = (await harness.send("POST", "/v1/events", {"type": "invoice.paid", "name": "Lovelace"})).json()
    receipt, delivery = f"/v1/receipts/{accepted['receipt_id']}", f"/v1/deliveries/{accepted['deliveries'][0]['id']}"
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, reason="HTTP 500: Lovelace")
    await call(harness.app, "POST", f"{delivery}/redrive", headers=[("Idempotency-Key", "again")])
    assert await tables_containing(harness, "Lovelace") == {
        "journal",
        "deliveries",
        "delivery_attempts",
        "request_keys",
    }

    for _ in range(2):
        assert (await harness.send("DELETE", f"{receipt}/payload")).status == 204
    assert await tables_containing(harness, "Lovelace") == await tables_containing(harness, "thanks") == set()
    gone = await harness.get(f"{receipt}/payload")
    assert (gone.status, gone.json()["code"]) == (410, "payload_erased")
    shown = (await harness.get(receipt)).json()
    assert (shown["outcome"], shown["deliveries"][0]["reason"]) == ("closed_incomplete", "erased")
    assert shown["erased_at"] is not None
    assert [(await harness.send("POST", f"{each}/redrive")).status for each in (receipt, delivery)] == [409, 409]
    assert (await harness.get("/v1/dead-letters")).json()["data"] == []
    (entry,) = (await harness.get("/v1/audit?action=payload.erase")).json()["data"]
    assert entry["subject"] == accepted["receipt_id"]


async def test_subject_works_on_every_ingest_route_and_is_never_stored(harness):
    header, item = ("Relay-Subject", SUBJECT), {"type": "invoice.paid", "payload": 1}
    binary = [(f"ce-{name}", value) for name, value in CLOUDEVENT.items()]
    await post(harness, "/v1/events", item, JSON, header)
    await post(harness, "/v1/events", 1, JSON, header, *binary)
    await post(
        harness, "/v1/events", {**CLOUDEVENT, "id": "2"}, ("Content-Type", "application/cloudevents+json"), header
    )
    batch_type = ("Content-Type", "application/cloudevents-batch+json")
    await post(harness, "/v1/events", [{**CLOUDEVENT, "id": "3"}], batch_type, header)
    await post(harness, "/v1/events/batch", [item, {**item, "subject": "bob"}], JSON, header)
    await post(harness, "/v1/events/batch", [item, {**item, "subject": SUBJECT}], JSON)

    reply = await harness.send("POST", "/v1/erasures", {"subject": SUBJECT})
    erasure = reply.json()
    assert (reply.status, erasure["status"], erasure["total"], erasure["count"]) == (202, "done", 6, 6)
    assert (await harness.get(f"/v1/erasures/{erasure['id']}")).json() == erasure
    assert len(await harness.sql("select from journal where erased_at is null")) == 2
    (entry,) = (await harness.get("/v1/audit?action=erasure.create")).json()["data"]
    assert entry["subject"] == erasure["id"]
    assert await tables_containing(harness, SUBJECT) == set()


async def test_invalid_subject_is_rejected(harness):
    item = {"type": "invoice.paid", "payload": 1}
    for values in ([""], ["x" * 256], ["ada", "bob"]):
        reply = await post(harness, "/v1/events", item, JSON, *(("Relay-Subject", each) for each in values))
        assert (reply.status, reply.json()["code"]) == (400, "malformed")
    for value in (7, "", " ada", "a\x00", "\ud800", "x" * 256):
        (result,) = (await post(harness, "/v1/events/batch", [{**item, "subject": value}], JSON)).json()["data"]
        assert result["error"]["code"] == "malformed"
        assert (await harness.send("POST", "/v1/erasures", {"subject": value})).status in {400, 422}
    assert (await harness.send("POST", "/v1/erasures", {"subject": None})).status == 422
    assert await harness.count("journal") == await harness.count("erasures") == 0


@pytest.mark.parametrize("customers", [250, pytest.param(10_000, marks=pytest.mark.slow)])
async def test_no_table_has_a_marker_after_erasure_and_expiry_in_all_customers(harness, organization, customers):
    await harness.sql(
        "insert into tenants (id, name, partition, kind, parent, unrouted)"
        " select 'acct_' || n, 'Shop', 0, 'customer', 'acct_org', 'close' from generate_series(1, $1) n",
        customers,
    )
    events = [
        {"type": "user.updated", "tenant": f"acct_{n}", "subject": name, "payload": name}
        for n in (*range(1, customers + 1), 1, 1)
        for name in ("Lovelace", "Hopper")
    ]
    for first in range(0, len(events), 100):
        await harness.send("POST", "/v1/events/batch", events[first : first + 100])

    started = (await harness.send("POST", "/v1/erasures?tenant=*", {"subject": "Lovelace"})).json()
    assert (started["status"], started["total"]) == ("running", customers + 2)
    while await ErasureSteps(harness.database).take_step() is not None:
        pass
    erasure = (await harness.get(f"/v1/erasures/{started['id']}")).json()
    assert (erasure["status"], erasure["count"]) == ("done", customers + 2)
    assert await tables_containing(harness, "Lovelace") == set()
    assert await tables_containing(harness, "Hopper") == {"journal"}

    await retain(organization, 600)
    await sweep(harness, after=600, batch=customers // 50)
    assert await tables_containing(harness, "Hopper") == set()


async def test_tenant_parameter_reaches_only_own_customers(harness, organization):
    async def erased(tenant):
        shown = (await harness.send("POST", f"/v1/erasures?tenant={tenant}", {"subject": SUBJECT})).json()
        return shown.get("code") or shown["count"]

    for customer in (None, *organization.customers):
        organization.act_in(customer)
        await harness.post_event(relay_subject=SUBJECT)
    await create_organization(harness, "acct_other")
    assert await erased("*") == 0
    assert {await erased(each) for each in ("acct_org", organization.customers["bob"], "%00")} == {"not_found"}
    key = await harness.credentials.key("admin", tenant=organization.customers["ada"])
    harness.default_headers[:] = [bearer(key.secret)]
    assert [await erased(each) for each in ("*", organization.customers["bob"])] == [1, "not_found"]
    organization.act_in()
    assert [await erased(each) for each in ("bob", "*")] == [1, 2]


async def test_organization_must_name_a_scope_if_a_customer_has_the_subject(harness, organization):
    async def erased(query="", subject=SUBJECT):
        shown = (await harness.send("POST", f"/v1/erasures{query}", {"subject": subject})).json()
        return shown.get("code") or shown["count"]

    for customer in ("ada", None):
        organization.act_in(customer)
        await harness.post_event(relay_subject=SUBJECT)
    await harness.post_event(relay_subject="staff")

    assert await erased() == "bad_filter"
    assert await harness.count("erasures") == 0
    assert await erased(subject="staff") == 1
    assert await erased("?tenant=acct_org") == 1
    organization.act_in("bob")
    assert await erased() == 0
    harness.default_headers[:] = [bearer((await harness.credentials.key("operator")).secret)]
    harness.default_headers.append(("Relay-Tenant", "acct_org"))
    assert await erased() == "bad_filter"
    assert await erased("?tenant=*") == 1
    assert await erased() == 0


async def test_operator_erases_in_the_tenants_that_it_would_list(harness, organization):
    async def erased(tenant, *headers):
        harness.default_headers[:] = [bearer(operator.secret), *headers]
        shown = (await harness.send("POST", f"/v1/erasures?tenant={tenant}", {"subject": SUBJECT})).json()
        return shown.get("code") or (shown["count"], shown["covers"])

    operator = await harness.credentials.key("operator")
    for each in (organization, await create_organization(harness, "acct_other")):
        for customer in (None, *each.customers):
            each.act_in(customer)
            await harness.post_event(relay_subject=SUBJECT)
    assert await erased("*", ("Relay-Tenant", "acct_org")) == (4, "acct_org/*")
    assert await erased("acct_other", ("Relay-Tenant", "acct_org")) == "not_found"
    assert await erased("acct_other") == (1, "acct_other")
    assert await erased("*") == (3, "*")


async def test_operator_without_a_tenant_is_refused_only_if_its_own_has_no_match(harness, organization):
    organization.act_in("ada")
    await harness.post_event(relay_subject=SUBJECT)
    harness.default_headers[:] = [bearer((await harness.credentials.key("operator")).secret)]

    refused = await harness.send("POST", "/v1/erasures", {"subject": SUBJECT})
    assert (refused.status, refused.json()["code"], await harness.count("erasures")) == (400, "bad_filter", 0)

    await harness.post_event(relay_subject=SUBJECT)
    assert (await harness.send("POST", "/v1/erasures", {"subject": SUBJECT})).json()["count"] == 1


async def test_backfill_clears_the_channels_of_erased_events(harness, organization):
    for customer, kept in (("ada", 1000), ("bob", 1)):
        organization.act_in(customer)
        await harness.post_batch(kept)
        last = await harness.post_event(relay_subject=SUBJECT)
    await harness.send("DELETE", f"/v1/receipts/{last['receipt_id']}/payload")
    organization.act_in("ada")
    await harness.send("POST", "/v1/erasures", {"subject": SUBJECT})
    await harness.sql("update journal set channels = '{eu}'")
    (backfill,) = files("relay.store").joinpath("migrations").glob("*_erased_channels.backfill.sql")
    cursor = None
    while cursor := (await harness.sql(backfill.read_text(), cursor))[0]["cursor"]:
        pass
    cleared = await harness.sql("select erased_at is not null from journal where channels is null")
    assert [is_erased for (is_erased,) in cleared] == [True, True]
