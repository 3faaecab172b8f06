"""Tests for sending events to an organization's customers."""

import asyncio
import json

from tests.gateway.api.harness import DEADLINE, JSON
from tests.support.asgi import call
from tests.support.credentials import bearer, signature_headers
from tests.support.organizations import create_organization

BODY = b'{"type": "invoice.paid"}'
DELETE = "update tenants set removed_at = now() where id = $1"


async def post(harness, headers, body=BODY, content_type=JSON):
    return await call(harness.app, "POST", "/v1/events", headers=[*headers, content_type], body=body)


async def stored_for(harness):
    return [row[0] for row in await harness.sql("select tenant from journal order by received_at, number")]


async def test_ingest_key_posts_for_customers_with_separate_idempotency_keys(harness, organization):
    key = bearer((await harness.credentials.key("ingest", tenant=organization.id)).secret)
    ada, bob = organization.customers["ada"], organization.customers["bob"]
    replies = [await post(harness, [key, ("Relay-Tenant", to), ("Idempotency-Key", "k")]) for to in ("ada", bob, ada)]
    assert ["relay-idempotent-replay" in reply.headers for reply in replies] == [False, False, True]
    assert (await post(harness, [key, ("Relay-Tenant", "nobody")])).code == "not_found"
    assert await stored_for(harness) == [ada, bob]
    harness.default_headers[:] = [key]
    assert (await harness.get("/v1/receipts", ("Relay-Tenant", "ada"))).code == "scope_missing"


async def test_batch_items_name_their_tenants(harness, organization):
    foreign = (await create_organization(harness, "acct_other", ("zed",))).customers["zed"]
    organization.act_in("cyd")
    named = ["ada", organization.customers["bob"], organization.id, foreign, "zed", "\0", "\ud800", "", None, 7]
    event = {"type": "a", "event_id": "same", "payload": {}}
    reply = await harness.send(
        "POST", "/v1/events/batch?atomic=false", [*({**event, "tenant": each} for each in named), event]
    )
    codes = [each.get("error", {}).get("code") for each in reply.json()["data"]]
    assert codes == [None] * 3 + ["not_found"] * 5 + ["malformed"] * 2 + [None]
    assert sorted(await stored_for(harness)) == sorted([organization.id, *organization.customers.values()])
    harness.default_headers[:] = [bearer((await harness.credentials.key(tenant=foreign)).secret)]
    reply = await harness.send("POST", "/v1/events/batch", [{**event, "tenant": organization.customers["ada"]}])
    assert reply.json()["data"][0]["error"]["code"] == "scope_missing"


async def test_cloudevents_go_to_the_selected_customer(harness, organization):
    event = {"specversion": "1.0", "id": "1", "source": "/billing", "type": "invoice.paid"}
    for to, suffix, body in [("ada", "", event), ("bob", "-batch", [event])]:
        content_type = ("Content-Type", f"application/cloudevents{suffix}+json")
        assert (await post(harness, organization.headers(to), json.dumps(body).encode(), content_type)).status == 202
    assert await stored_for(harness) == [organization.customers["ada"], organization.customers["bob"]]


async def test_signed_request_cannot_be_replayed_to_another_customer(harness, organization):
    source = await harness.credentials.source("hmac", tenant=organization.id)
    signed = signature_headers(source.name, source.secret, BODY)
    replies = [await post(harness, [*signed, ("Relay-Tenant", to)]) for to in ("ada", "ada", "bob", organization.id)]
    assert [reply.status for reply in replies] == [202, 202, 401, 401]
    assert await stored_for(harness) == [organization.customers["ada"]]


async def test_cached_customer_that_was_deleted_gets_nothing(harness, organization):
    ada, bob = organization.customers["ada"], organization.customers["bob"]
    for to in ("ada", ada):
        await post(harness, organization.headers(to))
    await harness.sql(DELETE, ada)
    replies = await asyncio.gather(*(post(harness, organization.headers(to)) for to in ("ada", "bob", ada)))
    assert [reply.status for reply in replies] == [404, 202, 404]
    assert await stored_for(harness) == [ada, ada, bob]


async def test_cached_uid_follows_its_new_owner(harness, organization):
    await post(harness, organization.headers("ada"))
    await harness.send("PATCH", "/v1/tenants/ada", {"uid": "former"})
    second = (await harness.send("POST", "/v1/tenants", {"name": "Second", "uid": "ada"})).json()["id"]
    await post(harness, organization.headers("ada"))
    await harness.sql(DELETE, second)
    third = (await harness.send("POST", "/v1/tenants", {"name": "Third", "uid": "ada"})).json()["id"]
    await post(harness, organization.headers("ada"))
    assert await stored_for(harness) == [organization.customers["ada"], second, third]


async def test_deletion_waits_for_an_append_in_progress(harness, organization):
    ada = organization.customers["ada"]

    async def until_blocked(count):
        blocked = (
            "select count(*) from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
        )
        while (await harness.sql(blocked))[0][0] < count:  # noqa: ASYNC110 - the database sends no notification
            await asyncio.sleep(0.005)

    async with asyncio.timeout(DEADLINE):
        async with harness.database.transaction() as holder:
            await holder.execute("select from journal_heads for update")
            posting = asyncio.create_task(post(harness, organization.headers("ada")))
            await until_blocked(1)
            deleting = asyncio.create_task(harness.sql(DELETE, ada))
            await until_blocked(2)
        await deleting
        assert await stored_for(harness) == [ada]
        assert (await posting).status == 202
