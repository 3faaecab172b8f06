"""Tests for what can run while an apply is in the middle of its transaction."""

import asyncio
import json
from contextlib import asynccontextmanager
from datetime import UTC, datetime

import pytest

from relay.domain import ids
from relay.domain.auth.tenants import TenantKind
from relay.domain.auth.vendor_sources import NotKept
from relay.extras.config_files.services import writing
from relay.store.db.errors import StoreBusy
from relay.store.queue.acks import AckStore
from tests.extras.config_files.applying import SECRET, URL, export
from tests.extras.config_files.sources import create_all, listed
from tests.gateway.api.harness import DEADLINE, JSON
from tests.services.sources.management import OTHER, SOURCES, SUBJECT, authenticate, create_source
from tests.support.asgi import call
from tests.support.credentials import bearer
from tests.support.gates import gate
from tests.support.releases import THIS_RELEASE

BEFORE = {
    "event_types": {"old": {}},
    "schemas": {"old/v1": {}},
    "endpoints": {"old": {"url": URL}, "pull": {"transport": "pull"}},
    "sources": {"old": {"auth": ["bearer"]}, "vendor": {"provider": "github", "secret": "one"}},
}
CHANGES = {
    "settings": {"strict_schemas": True, "operational_events": True},
    "event_types": {"new": {}},
    "schemas": {"new/v1": {}},
    "endpoints": {"old": {"url": f"{URL}/2", "secret": SECRET}, "new": {"url": URL}},
    "sources": {"vendor": {"secret": "two", "type_prefix": "hub"}, "new": {"provider": "stripe"}},
}
"""With `prune`, each section makes every kind of change that it has."""


@pytest.fixture
async def harness(harness):
    await authenticate(harness)
    await create_all(harness, BEFORE)
    await harness.credentials.tenant(OTHER, kind=TenantKind.ORGANIZATION)
    return harness


@pytest.fixture
def paused_apply(harness, monkeypatch):
    """Return a context manager that holds an apply after its last change, and yields its task."""
    reached, resume, write_plan = asyncio.Event(), asyncio.Event(), writing.write_plan

    async def write_and_pause(client, plan):
        change, write = plan.steps.pop()

        async def pause(client):
            await write(client)
            reached.set()
            await resume.wait()

        plan.steps.append((change, pause))
        await write_plan(client, plan)

    @asynccontextmanager
    async def paused(config):
        monkeypatch.setattr("relay.extras.config_files.services.service.write_plan", write_and_pause)
        async with asyncio.timeout(DEADLINE):
            applying = asyncio.create_task(harness.send("POST", "/v1/config/apply", {"config": config, "prune": True}))
            try:
                await reached.wait()
                yield applying
            finally:
                resume.set()
            await applying

    return paused


async def until_waiting(harness, task):
    waiting = "select from pg_stat_activity where datname = current_database() and wait_event_type = 'Lock'"
    while not await harness.sql(waiting):
        assert not task.done()


async def work_in_other_tenant(harness):
    headers = [JSON, bearer((await harness.credentials.key("admin", "ingest", tenant=OTHER)).secret)]

    async def send(method, path, body):
        reply = await call(harness.app, method, path, headers=headers, body=body.encode())
        assert reply.status < 300, reply
        return reply.json()

    endpoint = await send("POST", "/v1/endpoints", f'{{"url": "{URL}"}}')
    await send("PATCH", f"/v1/endpoints/{endpoint['id']}", '{"description": "edited"}')
    await send("POST", "/v1/keys", '{"name": "new", "scopes": ["read"]}')
    await send("POST", "/v1/tenants", '{"name": "customer", "kind": "customer"}')
    await send("POST", "/v1/events", '{"type": "a"}')


async def test_waiting_changes_leave_a_connection_for_pulls(harness, paused_apply):
    (pull,) = [each for each in await harness.pages("/v1/endpoints") if each["name"] == "pull"]
    async with asyncio.TaskGroup() as tasks, paused_apply({"event_types": CHANGES["event_types"]}):
        creations = [tasks.create_task(harness.create(name=f"later{number}")) for number in range(4)]
        await until_waiting(harness, creations[0])
        await harness.post_event()
        reply = await harness.send("POST", f"/v1/endpoints/{pull['id']}/receive", {})
        assert reply.status == 200
        assert not any(creation.done() for creation in creations)


@pytest.mark.parametrize("section", CHANGES)
async def test_other_tenants_work_during_an_apply(harness, paused_apply, section):
    before = await export(harness)
    async with paused_apply({section: CHANGES[section]}) as applying:
        await harness.sql("select from versions, journal_heads for no key update nowait")
        await work_in_other_tenant(harness)
        assert await export(harness) == before
    assert applying.result().status == 200
    assert (await export(harness))[section] != before[section]


async def test_edit_that_waits_for_an_apply_does_not_block_other_tenants(harness, paused_apply):
    source = (await listed(harness))["vendor"]
    async with paused_apply(CHANGES) as applying:
        editing = asyncio.create_task(harness.send("PATCH", f"{SOURCES}/{source['id']}", {"type_prefix": "later"}))
        await until_waiting(harness, editing)
        await work_in_other_tenant(harness)
    assert (applying.result().status, (await editing).status) == (200, 200)
    assert (await export(harness))["sources"]["vendor"]["type_prefix"] == "later"


async def test_apply_fails_if_its_key_is_revoked_meanwhile(harness, paused_apply):
    before, own_headers = await export(harness), list(harness.default_headers)
    key = await harness.credentials.key("operator", tenant=OTHER)
    harness.default_headers[:] = [bearer(key.secret), ("Relay-Tenant", "acct_default")]
    async with paused_apply(CHANGES) as applying:
        version = await harness.credentials.version()
        await harness.credentials.issuer.revoke_key(OTHER, key.id, by_operator=True, credentials_version=version)
    harness.default_headers[:] = own_headers
    assert (applying.result().status, await export(harness)) == (401, before)


async def test_apply_gives_way_to_a_writer_that_holds_the_versions_row(harness, paused_apply):
    async def edit_versions_first():
        async with harness.database.transaction() as connection:
            await connection.execute("set local deadlock_timeout = '1min'")
            await connection.execute("update versions set credentials = credentials + 1")
            await connection.execute("update sources set keep_rejected = false where name = 'vendor'")

    async with paused_apply(CHANGES) as applying:
        editing = asyncio.create_task(edit_versions_first())
        await until_waiting(harness, editing)
    await editing
    fields = [field for change in applying.result().json()["changes"] for field in change["fields"]]
    urls = [each["new"].strip('"') for each in fields if each["field"] == "ingest_url"]
    assert urls == [(await listed(harness))["new"]["ingest_url"]]
    vendor = (await export(harness))["sources"]["vendor"]
    assert (vendor["type_prefix"], vendor["keep_rejected"]) == ("hub", False)


async def test_source_activity_does_not_wait_for_an_apply(harness, paused_apply):
    await create_source(harness, "free", provider="token")
    sources, now = await listed(harness), datetime.now(UTC)
    locked, free = (ids.parse(ids.SOURCE, sources[name]["id"]) for name in ("vendor", "free"))
    async with paused_apply({"sources": CHANGES["sources"] | {"free": {}}}):
        activity = [(each, NotKept(1, now, now)) for each in (locked, free)]
        assert await harness.credentials.sources.record_activity(activity) == {locked}
    assert [row["id"] for row in await harness.sql("select id from sources where not_kept is not null")] == [free]


async def test_ack_that_waits_for_an_apply_does_not_delay_other_acks(harness, paused_apply, monkeypatch):
    await harness.create(name="ledger", ack="explicit")
    receipt = (await harness.post_event())["receipt_id"]
    await harness.sql("update endpoint_state set failing_since = now()")
    await harness.sql("update deliveries set status = 'in_flight', attempts = 1, received_at = now()")
    has_given_way, acknowledge = asyncio.Event(), AckStore.acknowledge

    async def observed(*arguments, **options):
        try:
            return await acknowledge(*arguments, **options)
        except StoreBusy:
            has_given_way.set()
            raise

    async def ack(consumer):
        return await harness.send("POST", f"/v1/receipts/{receipt}/acks", {"consumer": consumer})

    monkeypatch.setattr(AckStore, "acknowledge", observed)
    async with paused_apply({"endpoints": BEFORE["endpoints"] | {"ledger": {"url": URL, "description": "new"}}}):
        waiting = asyncio.create_task(ack("ledger"))
        await has_given_way.wait()
        assert (await ack("old")).status == 200
        assert not waiting.done()
    assert (await waiting).status == 200
    failing = "select from endpoint_state s join endpoints e on e.id = s.endpoint_id where e.name = 'ledger'"
    assert not await harness.sql(f"{failing} and s.failing_since is not null")


async def test_resend_locks_nothing_while_it_waits_for_an_apply(harness, paused_apply):
    receipt = (await harness.post_event())["receipt_id"]
    await harness.sql("update endpoint_state set failing_since = now()")
    await harness.sql("update deliveries set status = 'dead', dead_at = now(), dead_reason = 'exhausted'")
    async with paused_apply({"endpoints": BEFORE["endpoints"] | CHANGES["endpoints"]}):
        resending = asyncio.create_task(harness.send("POST", f"/v1/receipts/{receipt}/redrive", {}))
        await until_waiting(harness, resending)
        await harness.sql("select from deliveries, receipts for no key update nowait")
    assert (await resending).status < 300


async def test_claim_of_the_same_certificate_subject_gives_way_to_an_apply(harness, paused_apply):
    fields = {"auth": ["mtls"], "certificate_subject": SUBJECT}
    headers = [JSON, bearer((await harness.credentials.key("operator", tenant=OTHER)).secret)]
    async with paused_apply({"sources": {"new": fields}}) as applying:
        reply = await call(
            harness.app, "POST", SOURCES, headers=headers, body=json.dumps({"name": "a"} | fields).encode()
        )
    assert (reply.status, applying.result().status) == (503, 200)


@pytest.mark.own_database
async def test_first_use_of_a_feature_gives_way_to_an_apply(harness, paused_apply):
    await harness.sql(gate("sources", "r ->> 'name' = 'new'"))
    async with paused_apply({"sources": {"new": {"provider": "token"}}}) as applying:
        with pytest.raises(StoreBusy):
            await harness.sql("select raise_upgrade_fence($1)", THIS_RELEASE)
    assert applying.result().status == 200
