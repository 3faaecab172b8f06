"""Tests for the export of attempts. The harness reads pages of two rows."""

import asyncio
import csv
import io
import json

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.export.slots import MAX_PER_ORGANIZATION, MAX_PER_TENANT
from relay.web.bodies import ABORT_RESPONSE
from relay.web.downloads import INCOMPLETE
from tests.services.customers.access import portal_headers
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

EXPORT = "/v1/attempts/export"


async def deliver(harness, event_type="invoice.paid", failures=0):
    accepted = await harness.post_event(event_type)
    for _ in range(failures):
        await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=500, reason="=Lovelace")
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    return accepted["receipt_id"]


async def exported(harness, query=""):
    reply = await harness.get(f"{EXPORT}?format=jsonl&{query}")
    assert reply.status == 200, reply
    return [json.loads(line) for line in reply.body.splitlines()]


async def test_exports_each_attempt_once_and_filters(harness):
    expected = []
    for name, failures in {"a": (0, 4, 0), "b": (), "c": (1,), "d": (0, 0), "e": (0,)}.items():
        endpoint = await harness.create(name=name, event_types=[name])
        for count in failures:
            receipt = await deliver(harness, name, count)
            expected += [(name, receipt, status) for status in [500] * count + [200]]
    await harness.send("DELETE", f"/v1/endpoints/{endpoint['id']}")
    assert await harness.sql("select from deliveries where success_at is not null")

    rows = await exported(harness)
    assert [(row["endpoint"], row["receipt_id"], row["status_code"]) for row in rows] == expected
    assert await exported(harness, "endpoint=a") == rows[:7]
    assert await exported(harness, f"endpoint={endpoint['id']}") == rows[-1:]
    since, until = rows[3]["at"], rows[8]["at"]
    assert await exported(harness, f"since={since}&until={until}") == [r for r in rows if since <= r["at"] < until]
    assert await exported(harness, "since=0001-01-01&until=9999-12-31") == rows


async def test_csv_has_no_formula_or_erased_text(harness):
    await harness.create()
    erased, _ = await deliver(harness, failures=1), await deliver(harness, failures=1)
    await harness.send("DELETE", f"/v1/receipts/{erased}/payload")
    rows = csv.DictReader(io.StringIO((await harness.get(EXPORT)).body.decode()))
    texts = [(row["reason"], row["response"]) for row in rows]
    assert texts == [("", ""), ("", ""), ("'=Lovelace", "thanks"), ("", "thanks")]


async def test_bad_filters_are_rejected(harness, organization):
    for query in ("format=xls", "since=x", "since=2026-01-02&until=2026-01-01", "limit=1"):
        assert (await harness.get(f"{EXPORT}?{query}")).json()["code"] == "bad_filter"
    for query in ("endpoint=unknown", "tenant=*&endpoint=unknown"):
        assert (await harness.get(f"{EXPORT}?{query}")).status == 404


async def test_callers_export_only_their_own_attempts(harness, organization):
    endpoints = {}
    for uid in (None, "cyd", "bob", "ada"):
        organization.act_in(uid)
        endpoints[uid] = (await harness.create())["id"]
        await deliver(harness)
    key = (await harness.send("POST", "/v1/keys", {"name": "own", "scopes": ["read"]})).json()["secret"]
    portal = await portal_headers(harness, organization, "ada", read_only=True)
    assert {row["tenant_uid"]: row["endpoint_id"] for row in await exported(harness, "tenant=*")} == endpoints
    assert len(await exported(harness, f"tenant=*&endpoint={endpoints['bob']}")) == 1
    await harness.send("DELETE", "/v1/tenants/cyd")
    assert len(await exported(harness, "tenant=*")) == 3

    other = await create_organization(harness, "acct_other", ())
    assert await exported(harness, "tenant=*") == []
    bob = f"endpoint={endpoints['bob']}"
    for headers in (other.headers(), [bearer(key)], portal):
        harness.default_headers[:] = headers
        for query in (bob, f"tenant=*&{bob}", f"tenant={organization.customers['bob']}", "tenant=acct_org"):
            assert (await harness.get(f"{EXPORT}?{query}")).status in (403, 404)
    (row,) = await exported(harness)
    assert row["endpoint_id"] == endpoints["ada"]
    assert not row.keys() & {"tenant", "tenant_uid", "reason"}


async def test_export_of_one_endpoint_never_mixes_customers(harness, organization):
    endpoints = {}
    for uid in ("ada", "bob"):
        organization.act_in(uid)
        endpoints[uid] = (await harness.create(name="shop", description=f"{uid}'s shop"))["id"]
        await deliver(harness)
    organization.act_in(None)

    assert (await harness.get(f"{EXPORT}?tenant=*&endpoint=shop")).json()["code"] == "bad_filter"
    for query in ("tenant=ada&endpoint=shop", f"tenant=*&endpoint={endpoints['ada']}", "tenant=*&endpoint=ada's+shop"):
        assert [row["endpoint_id"] for row in await exported(harness, query)] == [endpoints["ada"]]
    assert (await harness.get(f"{EXPORT}?tenant=bob&endpoint=ada's+shop")).status == 404


async def test_export_does_not_take_one_customers_label_for_anothers_name(harness, organization):
    for uid, fields in (("ada", {"description": "shop"}), ("bob", {"name": "shop"})):
        organization.act_in(uid)
        await harness.create(**fields)
    organization.act_in(None)

    assert (await harness.get(f"{EXPORT}?tenant=*&endpoint=shop")).json()["code"] == "bad_filter"
    assert (await harness.get(f"{EXPORT}?tenant=bob&endpoint=shop")).status == 200


async def test_slow_clients_hold_a_slot_but_no_transaction(harness):
    await harness.create()
    await deliver(harness, failures=3)
    stalled = asyncio.Queue()

    async def with_slow_client(scope, receive, send):
        async def stall(message):
            if b"thanks" in message.get("body", b""):
                stalled.put_nowait(None)
                await asyncio.Event().wait()
            await send(message)

        await harness.app(scope, receive, stall)

    async with asyncio.timeout(60), asyncio.TaskGroup() as group:
        clients = [group.create_task(call(with_slow_client, "GET", EXPORT)) for _ in range(MAX_PER_TENANT)]
        for _ in clients:
            await stalled.get()
        assert (await harness.get(EXPORT)).status == 429
        async with harness.database.transaction() as connection:
            await connection.execute("lock table delivery_attempts")  # An open cursor would block this.
        for client in clients:
            client.cancel()
    assert len(await exported(harness)) == 4


@pytest.mark.parametrize("credential", ["key", "portal"])
async def test_revocation_ends_a_running_export(harness, organization, credential):
    organization.act_in("ada")
    await harness.create()
    await deliver(harness, failures=3)
    if credential == "key":
        key = (await harness.send("POST", "/v1/keys", {"name": "own", "scopes": ["read"]})).json()
        headers, revocation = [bearer(key["secret"])], f"/v1/keys/{key['id']}"
    else:
        headers, revocation = await portal_headers(harness, organization, "ada"), "/v1/tenants/ada/portal-sessions"
    after_revocation = []

    async def with_revocation(scope, receive, send):
        async def forward(message):
            if after_revocation:
                after_revocation.append(message.get("body", message["type"]))
            elif b"thanks" in message.get("body", b""):
                after_revocation.append((await harness.send("DELETE", revocation)).status)
                await send({**message, "more_body": False})
            else:
                await send(message)

        await harness.app(scope, receive, forward)

    await call(with_revocation, "GET", EXPORT, headers=headers)
    assert after_revocation == [204, INCOMPLETE, ABORT_RESPONSE]


async def test_one_organizations_customers_cannot_take_every_slot(harness):
    crowded = await create_organization(harness, uids=tuple(f"c{n}" for n in range(MAX_PER_ORGANIZATION + 1)))
    callers = [await portal_headers(harness, crowded, uid) for uid in crowded.customers]
    callers.append((await create_organization(harness, "acct_other", ())).headers())
    started, clients, statuses = asyncio.Queue(), [], []

    async def with_slow_client(scope, receive, _send):
        async def stall(message):
            started.put_nowait(message["status"])
            await asyncio.Event().wait()

        await harness.app(scope, receive, stall)

    async with asyncio.timeout(60), asyncio.TaskGroup() as group:
        for headers in callers:
            clients.append(group.create_task(call(with_slow_client, "GET", EXPORT, headers=headers)))
            statuses.append(await started.get())
        for client in clients:
            client.cancel()
    assert statuses == [200] * MAX_PER_ORGANIZATION + [429, 200]


async def test_label_exports_the_endpoints_that_had_it_before(harness, organization):
    endpoints = []
    for uid in ("bob", "ada", "ada"):
        if endpoints:
            await harness.send("DELETE", f"/v1/endpoints/{endpoints[-1]}")
        organization.act_in(uid)
        endpoints.append((await harness.create(description="Shop"))["id"])
        await deliver(harness)
    organization.act_in(None)

    assert {row["endpoint_id"] for row in await exported(harness, "tenant=*&endpoint=Shop")} == set(endpoints[1:])
