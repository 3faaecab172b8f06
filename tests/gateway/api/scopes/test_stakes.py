"""`POST /v1/stakes` stands for many operations. It tells a caller only about those that the caller could run."""

from typing import get_args

from relay.services.stakes import Operation
from tests.gateway.api.openapi_document import operations
from tests.gateway.api.scopes.applications import SESSIONS, Site
from tests.gateway.api.scopes.routes import outcome
from tests.support.organizations import create_organization

OPERATIONS = set(get_args(Operation))
ON_TENANTS = {"change_tenant", "remove_tenant"}
BODIES = {"change_tenant": {"name": "Renamed"}, "create_erasure": {"subject": "nobody"}}


async def ask_about_all(site, who, owner):
    """Return the outcome of each operation's preview, on the resources of `owner`'s customer."""
    targets = owner.ids | dict.fromkeys(("tenants", "erasures"), owner.organization.customers["ada"])
    outcomes = {}
    for name in sorted(OPERATIONS):
        target = targets[operations()[name]["path"].split("/")[2]]
        body = BODIES.get(name, {})
        if name == "create_source":  # It has no ID, and names its tenant in the body.
            body = {"name": "new", "provider": "token", "tenant": targets["tenants"]}
        reply = await site.send(who, "POST /v1/stakes", operation=name, id=target, body=body)
        assert not any(secret in str(reply) for secret in owner.secrets), name
        outcomes[name] = outcome(reply)
    return outcomes


async def test_each_caller_learns_only_of_its_own_operations(site):
    await site.admin(f"PATCH /v1/tenants/{site.organization.id}", restrict_customer_keys=True)
    site.tokens["customer"] = (await site.admin("POST /v1/keys", name="own", scopes=["admin"], tenant="ada"))["secret"]
    site.tokens["session"] = (await site.admin(f"POST {SESSIONS}"))["token"]
    expected = {
        "admin": OPERATIONS,
        "customer": OPERATIONS - ON_TENANTS,
        "portal": {"change_tenant"},
        "support": set(),
        "session": set(),
    }
    for who, served in expected.items():
        outcomes = await ask_about_all(site, who, site)
        assert outcomes == {name: "served" if name in served else "refused" for name in OPERATIONS}, who


async def test_portal_scope_cannot_preview_a_setting_that_it_cannot_change(site):
    change = {"payload_retention_seconds": 3600}
    for who, status in (("admin", 200), ("portal", 403)):
        reply = await site.send(who, "POST /v1/stakes", operation="change_tenant", id="ada", body=change)
        assert reply.status == status


async def test_another_organizations_resources_are_not_found(site):
    rival = await Site.create(await create_organization(site.harness, "acct_rival"))
    rival.ids["event-types"] = "only.theirs"
    await rival.admin("PUT /v1/event-types/{type}")
    assert await ask_about_all(site, "admin", rival) == dict.fromkeys(OPERATIONS, 404)


async def test_hidden_type_looks_like_an_unknown_one_to_a_customer(site):
    site.tokens["customer"] = (await site.admin("POST /v1/keys", name="own", scopes=["admin"], tenant="ada"))["secret"]
    await site.admin("PUT /v1/event-types/staff.only", feature_flags=["staff"])
    hidden, unknown = [
        await site.send("customer", "POST /v1/stakes", operation="remove_event_type", id=name)
        for name in ("staff.only", "no.such")
    ]
    assert (hidden.status, hidden.body) == (404, unknown.body)
