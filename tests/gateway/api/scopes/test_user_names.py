"""The audit log names the user, also in entries that a dispatcher writes later."""

import os
from datetime import UTC, datetime

from relay.store.dead_letters.jobs import BulkSteps
from tests.gateway.api.scopes.applications import SESSIONS
from tests.services.resending.recoveries import step
from tests.support.asgi import call
from tests.support.credentials import bearer


async def names(site, actor):
    rows = await site.harness.sql("select action, details ->> 'actor' from audit where starts_with(actor, $1)", actor)
    return {tuple(row) for row in rows}


async def test_tenant_creation_and_bulk_job_name_the_user(site):
    await site.send("user:admin", "POST /console/settings/tenants", name="New")
    await site.send("user:support", "POST /console/dead-letters/redrive", as_of=datetime.now(UTC).isoformat())
    while await BulkSteps(site.harness.database, entropy=os.urandom).take_step() is not None:
        pass
    assert await names(site, "user:") == {
        ("tenant.create", "admin@example.com"),
        ("dead_letters.redrive", "support@example.com"),
    }


async def test_recovery_names_the_user(site):
    site.tokens["session"] = (await site.send("portal", f"POST {SESSIONS}", actor="user_17")).json()["token"]
    await site.admin("DELETE /v1/recoveries/{id}")
    for who, route, actor, name in (
        ("session", "POST /v1/recoveries", "portal:", "user_17"),
        ("user:support", "POST /console/recoveries", "user:", "support@example.com"),
    ):
        await site.admin("POST /v1/endpoints/{id}/disable")
        await site.harness.sql("update endpoints set status_cause = 'failing' where status = 'disabled'")
        await site.send(who, route, since=site.since)
        while await step(site.harness):
            pass
        assert await names(site, actor) == {("replay.create", name), ("endpoint.resume", name)}


async def audit(site, tenant, query):
    key = await site.harness.credentials.key("admin", tenant=tenant)
    return (await call(site.harness.app, "GET", f"/v1/audit?{query}", headers=[bearer(key.secret)])).json()["data"]


async def test_test_event_names_the_user_except_to_the_customer(site):
    await site.send("user:support", "POST /console/endpoints/{id}/test")
    assert await names(site, "user:") == {("endpoint.test", "support@example.com")}
    for tenant in ("*", "ada"):
        (entry,) = await audit(site, site.organization.id, f"tenant={tenant}&actor=Support@example.com")
        assert entry["action"] == "endpoint.test"
        assert entry["details"] == {"actor": "support@example.com", "type": "relay.test"}
    (shown,) = await audit(site, entry["tenant"], "action=endpoint.test")
    assert (shown["actor"], shown["details"]) == ("user:***", {"type": "relay.test"})
    for actor in ("support@example.com", entry["actor"]):
        assert await audit(site, entry["tenant"], f"actor={actor}") == []
