"""The limits of the `support` and `portal` scopes within the routes that they may use."""

import pytest

from relay.services.auth.tenant_models import TenantChange
from tests.gateway.api.scopes.applications import SESSIONS
from tests.services.resending.recoveries import outage, recover, state, step
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

ACCESS = "POST /api/v1/auth/app-portal-access/{app}"
OTHER_FIELDS = dict.fromkeys(TenantChange.model_fields.keys() - {"name", "uid", "metadata", "notification_emails"}) | {
    "kind": "organization",
    "unrouted": "close",
    "operational_events": True,
    "strict_schemas": True,
    "restrict_customer_keys": False,
    "svix_payload_retention": False,
}


async def test_only_portal_opens_a_session_that_can_write(site):
    for route in (f"POST {SESSIONS}", ACCESS):
        assert (await site.send("support", route)).status == 403
        site.tokens["session"] = (await site.send("portal", route)).json()["token"]
        assert (await site.send("session", "POST /v1/endpoints/{id}/pause")).status == 200


async def test_portal_creates_a_customer_only_by_upsert(site):
    route, new = ACCESS.replace("{app}", "dan"), {"name": "Dan", "uid": "dan"}
    for who in ("support", "portal"):
        assert (await site.send(who, route, application=new, readOnly=True)).status == 403
    for upsert, fields in (("PUT /api/v1/app/dan", new), ("PUT /v1/tenants/new", {})):
        assert (await site.send("portal", upsert, **fields)).status == 201
    assert (await site.send("portal", route, application=new)).status == 200


async def test_portal_sets_only_a_customers_name_uid_metadata_and_addresses(site):
    await site.admin("PATCH /api/v1/app/ada", throttleRate=5)
    before = await site.configuration()
    for route in ("PUT /v1/tenants/new", "PUT /v1/tenants/ada", "PATCH /v1/tenants/ada"):
        for name, value in OTHER_FIELDS.items():
            assert (await site.send("portal", route, name="New", **{name: value})).status == 403, (route, name)
    for route, fields in (
        (f"PATCH /v1/tenants/{site.organization.id}", {}),
        (f"PATCH /v1/tenants/{site.organization.id}", {"name": "New"}),
        (f"PATCH /v1/tenants/{site.organization.id}", {"notification_emails": ["ops@example.com"]}),
        ("PATCH /api/v1/app/ada", {"rateLimit": 1}),
        ("PUT /api/v1/app/ada", {"name": "Without its limit"}),
        ("PUT /api/v1/app/new", {"name": "New", "importedId": "app_1srOrx2ZWZBpBUvZwXKQmoEYga2"}),
    ):
        assert (await site.send("portal", route, **fields)).status == 403, (route, fields)
    assert await site.configuration() == before

    change = {"name": "New", "uid": "new", "metadata": {"plan": "pro"}, "notification_emails": ["ops@example.com"]}
    assert (await site.send("portal", "PATCH /v1/tenants/ada", **change)).json().items() >= change.items()
    change["uid"] = "dan"
    assert (await site.send("portal", "PUT /v1/tenants/dan", **change)).json().items() >= change.items()
    own = await site.send("portal", f"PUT /v1/tenants/{site.organization.id}", notification_emails=["a@example.com"])
    assert own.status == 422


async def test_support_cannot_choose_a_test_events_payload_type_or_url(site):
    for fields in ({"payload": {}}, {"url": "https://example.com/other"}, {"type": "refund.created"}):
        assert (await site.send("support", "POST /v1/endpoints/{id}/test", **fields)).status == 422
    assert await site.harness.count("deliveries") == 1


@pytest.mark.parametrize(("cause", "expected"), [("failing", "active"), ("manual", "disabled")])
async def test_supports_recovery_does_not_undo_a_users_decision(harness, cause, expected):
    endpoint, _ = await outage(harness, cause=cause)
    await harness.credentials.key("admin")
    harness.default_headers[:] = [bearer((await harness.credentials.key("support")).secret)]
    await recover(harness, endpoint=endpoint["id"])
    assert await state(harness, endpoint) == expected


async def test_support_recovers_a_gone_endpoint_from_its_page(site):
    page, link = "GET /console/endpoints/{id}", b"/console/recoveries?endpoint="
    await site.admin("DELETE /v1/recoveries/{id}")
    await site.admin("POST /v1/endpoints/{id}/disable")
    assert link not in (await site.send("support", page)).body
    await site.harness.sql("update endpoints set status_cause = 'gone' where status = 'disabled'")
    assert link in (await site.send("support", page)).body
    name = (await site.send("support", "GET /v1/endpoints/{id}")).json()["name"]
    await site.send("support", "POST /console/recoveries", since=site.since, endpoint=name)
    while await step(site.harness):
        pass
    assert (await site.send("support", "GET /v1/endpoints/{id}")).json()["state"] == "active"


async def test_supports_session_error_names_the_field(site):
    assert "read_only" in (await site.send("support", f"POST {SESSIONS}")).json()["detail"]


async def test_support_cannot_stop_a_discard(site):
    await site.start_job("discard")
    assert b"/cancel" not in (await site.send("support", "GET /console/dead-letters/jobs/{id}")).body
    assert (await site.send("support", "POST /console/dead-letters/jobs/{id}/cancel")).status == 403


async def test_keys_of_other_organizations_and_of_customers_manage_no_customer(site):
    other, customers = await create_organization(site.harness, "acct_other", ()), site.organization.customers
    for tenant, status in ((other.id, 404), (customers["ada"], 403), (customers["bob"], 403)):
        key = await site.harness.credentials.key("support", "portal", tenant=tenant)
        site.tokens["stranger"] = key.secret
        for route in ("POST /v1/tenants/{}/portal-sessions", "PATCH /v1/tenants/{}", "PUT /v1/tenants/{}"):
            assert (await site.send("stranger", route.format(customers["ada"]))).status == status


@pytest.mark.parametrize("scope", ["support", "portal"])
async def test_key_has_no_source(organization, scope):
    harness, new = organization.harness, {"name": "new", "scopes": [scope]}
    assert (await harness.send("POST", "/v1/sources", {"name": "till", "auth": ["bearer"]})).status == 201
    assert (await harness.send("POST", "/v1/keys", {**new, "source": "till"})).status == 422
    assert (await harness.send("POST", "/v1/keys", new)).status == 201


@pytest.mark.parametrize("route", [f"POST {SESSIONS}", ACCESS])
async def test_audit_log_records_a_sessions_actor(site, route):
    for invalid in ("", "a\0", "a" * 257, 17):
        assert (await site.send("portal", route, actor=invalid)).status == 422
    site.tokens["session"] = (await site.send("portal", route, actor="<user_17>")).json()["token"]
    await site.send("session", "POST /v1/endpoints/{id}/pause")
    paused, opened = (await site.admin("GET /v1/audit", limit=2))["data"]
    assert (opened["actor"], opened["details"]["actor"]) == ("key:portal", "<user_17>")
    assert (paused["actor"], paused["details"]["actor"]) == (opened["name"], "<user_17>")
    assert b">&lt;user_17&gt;<" in (await site.send("admin", "GET /console/settings/audit")).body
