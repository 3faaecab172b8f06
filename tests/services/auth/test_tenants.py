"""Tests for creating, reading and changing organizations and their customers."""

import asyncio

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.support.credentials import bearer
from tests.support.organizations import create_organization

TENANTS = "/v1/tenants"


async def act_as_operator(harness, tenant=None):
    key = await harness.credentials.key("operator")
    harness.default_headers[:] = [bearer(key.secret), *([("Relay-Tenant", tenant)] if tenant else [])]


def pointers(reply):
    assert reply.status == 422, reply
    return [error["pointer"] for error in reply.json()["errors"]]


async def test_customer_is_found_by_id_and_uid_and_does_not_reload_credentials(harness, organization):
    version = await harness.credentials.version()
    body = {"name": "Dee", "uid": "dee@example.com", "metadata": {"seats": [5]}, "limits": {"max_endpoints": 2}}
    created = (await harness.send("POST", TENANTS, body)).json()
    assert (created["kind"], created["parent"], created["unrouted"]) == ("customer", organization.id, "close")
    assert (created["metadata"], created["limits"]) == ({"seats": [5]}, {"events_per_second": None, "max_endpoints": 2})
    for reference in (created["id"], "dee@example.com"):
        assert (await harness.get(f"{TENANTS}/{reference}")).json() == created
    changed = await harness.send("PATCH", f"{TENANTS}/dee@example.com", {"limits": {"events_per_second": 5}})
    assert changed.json()["limits"] == {"events_per_second": 5, "max_endpoints": 2}
    assert await harness.credentials.version() == version
    entries = (await harness.get(f"/v1/audit?subject={created['id']}")).json()["data"]
    assert [each["action"] for each in entries] == ["tenant.change", "tenant.create"]


async def test_invalid_customer_is_rejected(harness, organization):
    cases = [("uid", each) for each in ("ada", "*", "acct_x", "", "a b", "a/b", "..", "é", "\0", "x" * 257, 7)]
    cases += [("metadata", each) for each in (None, [], {"a": "\0"}, {"\ud800": 1}, {"a": "x" * 5000})]
    cases += [("id", "acct_mine"), ("endpoint_defaults", {}), ("operational_events", True), ("unrouted", "drop")]
    for field, value in cases:
        reply = await harness.send("POST", TENANTS, {"name": "x", field: value})
        assert reply.status == 400 or pointers(reply)[0].startswith(f"/{field}"), (field, value)
    assert len(await harness.pages(f"{TENANTS}?kind=customer", limit=2)) == 3


async def test_organization_cannot_raise_its_own_privileges(harness, organization):
    own = f"{TENANTS}/{organization.id}"
    for method, path, body in [
        ("PATCH", own, {"limits": {"max_endpoints": 1}}),
        ("PATCH", own, {"limits": None}),
        ("PATCH", own, {"kind": "standard"}),
        ("PATCH", f"{TENANTS}/ada", {"kind": "organization"}),
        ("POST", TENANTS, {"name": "x", "kind": "organization"}),
        ("POST", TENANTS, {"name": "x", "kind": "standard"}),
    ]:
        assert (await harness.send(method, path, body)).code == "scope_missing", body
    changed = await harness.send("PATCH", own, {"endpoint_defaults": {"timeout_seconds": 5}})
    assert changed.json()["endpoint_defaults"]["timeout_seconds"] == 5


async def test_organization_acts_only_in_its_own_customers(harness, organization):
    other = await create_organization(harness, "acct_other", ("ada", "zed"))
    organization.act_in("ada")
    await harness.create(name="hook")
    assert [each["id"] for each in await harness.pages(TENANTS)] == [organization.customers["ada"]]
    assert (await harness.send("POST", TENANTS, {"name": "x"})).status == 403
    for acting, customer, count in [(organization, organization.customers["ada"], 1), (other, "ada", 0)]:
        acting.act_in(customer)
        assert len(await harness.pages("/v1/endpoints")) == count
    for customer in ("zed", other.customers["ada"], other.id, "acct_default", "acct_missing", "*", "", "a b"):
        organization.act_in(customer)
        assert (await harness.get("/v1/endpoints")).code == "not_found", customer


async def test_customers_own_key_stays_in_the_customer(harness, organization):
    organization.act_in("ada")
    key = (await harness.send("POST", "/v1/keys", {"name": "own", "scopes": ["admin"]})).json()
    harness.default_headers[:] = [bearer(key["secret"])]
    await harness.post_event()
    assert (await harness.send("POST", TENANTS, {"name": "x"})).status == 403
    assert (await harness.send("PATCH", f"{TENANTS}/ada", {"name": "x"})).status == 403
    assert (await harness.get(f"{TENANTS}/bob")).status == 404
    for tenant in ("bob", organization.customers["bob"], organization.id):
        assert (await harness.get("/v1/endpoints", ("Relay-Tenant", tenant))).status == 403
    organization.act_in("ada")
    assert (await harness.send("DELETE", f"/v1/keys/{key['id']}")).status == 204


async def test_conversion(harness, organization):
    await act_as_operator(harness)
    path = f"{TENANTS}/{await harness.credentials.tenant('acct_plain')}"
    for kind in ("organization", "standard"):
        assert (await harness.send("PATCH", path, {"kind": kind})).json()["kind"] == kind
    assert pointers(await harness.send("PATCH", path, {"kind": "customer"})) == ["/kind"]
    customer = f"{TENANTS}/{organization.customers['ada']}"
    assert pointers(await harness.send("PATCH", customer, {"kind": "standard"})) == ["/kind"]
    assert (await harness.send("PATCH", f"{TENANTS}/{organization.id}", {"kind": "standard"})).code == "tenant_in_use"


async def test_operator_creates_a_customer_in_the_selected_organization(harness, organization):
    await act_as_operator(harness)
    assert pointers(await harness.send("POST", TENANTS, {"name": "x", "uid": "x"})) == ["/uid"]
    await act_as_operator(harness, organization.id)
    created = (await harness.send("POST", TENANTS, {"name": "x"})).json()
    assert created["parent"] == organization.id
    await act_as_operator(harness, created["id"])
    await harness.post_event()


async def test_lists_span_the_organizations_customers(harness, organization):
    other = await create_organization(harness, "acct_other", ("zed",))
    ada, bob, zed = organization.customers["ada"], organization.customers["bob"], other.customers["zed"]
    for owner, customer in [(organization, ada), (other, zed), (organization, bob)]:
        owner.act_in(customer)
        await harness.create(name=f"of-{customer}")
        await harness.post_event()
        await harness.attempt(
            DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
        )
    organization.act_in()
    await harness.post_event("order.lost")

    async def tenants_in(path):
        return [each["tenant"] for each in await harness.pages(f"/v1/{path}", limit=1)]

    assert await tenants_in("endpoints?tenant=*") == [bob, ada]
    assert await tenants_in("endpoints?tenant=*&state=paused") == []
    assert await tenants_in("dead-letters?tenant=*") == [organization.id, bob, ada]
    assert await tenants_in("dead-letters?tenant=*&reason=no_route") == [organization.id]
    assert await tenants_in("dead-letters?tenant=*&type=invoice.*") == [bob, ada]
    assert await tenants_in(f"dead-letters?tenant=*&consumer=of-{ada}") == [ada]
    assert await tenants_in("audit?tenant=*&action=endpoint.create") == [bob, ada]
    assert await tenants_in("endpoints?tenant=bob") == await tenants_in("dead-letters?tenant=bob") == [bob]
    await act_as_operator(harness)
    assert await tenants_in("endpoints?tenant=*") == [bob, zed, ada]


async def test_concurrent_puts_create_one_customer_and_keep_omitted_fields(harness, organization):
    bodies = [{"name": "Dee"}, {"metadata": {"plan": "pro"}}, {"limits": {"max_endpoints": 2}}, {"uid": "dee"}, {}]
    replies = await asyncio.gather(*(harness.send("PUT", f"{TENANTS}/dee", each) for each in bodies))
    assert sorted(each.status for each in replies) == [200, 200, 200, 200, 201]
    (tenant,) = {each.json()["id"] for each in replies}
    shown = (await harness.send("PUT", f"{TENANTS}/{tenant}", {})).json()
    assert (shown["name"], shown["metadata"], shown["limits"]["max_endpoints"]) == ("Dee", {"plan": "pro"}, 2)
    assert (shown["uid"], shown["parent"], shown["unrouted"]) == ("dee", organization.id, "close")
    entries = (await harness.get(f"/v1/audit?subject={tenant}")).json()["data"]
    assert {each["action"] for each in entries} == {"tenant.create", "tenant.change"}


async def test_put_during_a_deletion_creates_a_new_customer(harness, organization):
    deleted = organization.customers["ada"]
    await harness.send("DELETE", f"{TENANTS}/ada")
    assert (await harness.send("PUT", f"{TENANTS}/{deleted}", {})).status == 404
    reply = await harness.send("PUT", f"{TENANTS}/ada", {})
    assert (reply.status, reply.json()["name"]) == (201, "ada")
    assert reply.json()["id"] != deleted


async def test_put_changes_only_the_organizations_customers(harness, organization):
    for uid, body, pointer in [
        ("ada", {"uid": "other"}, "/uid"),
        ("new", {"uid": None}, "/uid"),
        ("*", {}, "/uid"),
        ("new", {"kind": "organization"}, "/kind"),
        (organization.id, {"limits": None}, "/kind"),
    ]:
        assert pointers(await harness.send("PUT", f"{TENANTS}/{uid}", body)) == [pointer]
    organization.act_in("ada")
    assert (await harness.send("PUT", f"{TENANTS}/ada", {})).status == 403
    await create_organization(harness, "acct_rival", ())
    assert (await harness.send("PUT", f"{TENANTS}/{organization.customers['ada']}", {})).status == 404
    assert (await harness.send("PUT", f"{TENANTS}/ada", {})).status == 201
    await act_as_operator(harness)
    assert pointers(await harness.send("PUT", f"{TENANTS}/ada", {})) == ["/uid"]
