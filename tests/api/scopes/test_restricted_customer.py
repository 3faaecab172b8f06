"""Try a restricted customer's key and a portal session on every route and page that the applications serve."""

import re
from dataclasses import replace

import pytest

from tests.api.scopes.applications import CREDENTIAL, SESSIONS, Site
from tests.api.scopes.test_every_route import ALLOWED, outcome, valid_fields

PRIVATE = "zebra"
"""A word in the organization's key name, and in the header, script and variable that it sets on the endpoint."""

SCRIPT = f"function handler(webhook) {{ /* {PRIVATE} */ return webhook }}"


@pytest.fixture
async def site(organization):
    """A site that also has the tokens `customer` and `session`."""
    key = await organization.harness.send("POST", "/v1/keys", {"name": f"{PRIVATE}-key", "scopes": ["admin"]})
    site = await Site.create(replace(organization, secret=key.json()["secret"]))
    await site.admin(f"PATCH /v1/tenants/{organization.id}", restrict_customer_keys=True)
    script = {"code": SCRIPT, "variables": {"plan": f"{PRIVATE}-variable"}}
    await site.admin("PATCH /v1/endpoints/{id}", headers={"X-Plan": f"{PRIVATE}-header"}, transformation=script)
    site.tokens["customer"] = (await site.admin("POST /v1/keys", name="own", scopes=["admin"], tenant="ada"))["secret"]
    site.tokens["session"] = (await site.admin(f"POST {SESSIONS}"))["token"]
    return site


def sweep_order(route):
    """Read first, then change, then delete, and sign out last."""
    deletes = re.search(r"^DELETE|^POST.*/(remove|delete|erase|discard)$", route) is not None
    return route.endswith("out"), deletes, not route.startswith("GET"), route


@pytest.mark.parametrize("who", ["customer", pytest.param("session", marks=pytest.mark.slow)])
async def test_no_route_shows_the_organizations_private_values(site, who):
    private = re.compile("|".join(map(re.escape, (PRIVATE, CREDENTIAL, site.tokens["admin"]))))
    for route in ("GET /v1/audit", "GET /v1/receipts/{id}", "GET /v1/endpoints/{id}"):
        assert PRIVATE in str(await site.admin(route))
    fields = {
        "POST /v1/endpoints/{id}/filter/test": {"filter": {}},
        "POST /v1/endpoints/{id}/transformation/test": {"receipt_id": site.ids["receipts"]},
        "POST /v1/listen": {"receipt_id": site.ids["receipts"]},
        "POST /v1/receipts/{id}/acks": {"delivery_id": str(site.ids["deliveries"])},
    }
    wrong, served = {}, set()
    public = {route for route, allowed in ALLOWED.items() if "public" in allowed}
    for route in sorted(site.routes() - public, key=sweep_order):
        reply = await site.send(who, route, **fields.get(route, valid_fields(site, route)))
        if private.search(f"{reply.headers} {reply.body}") or reply.status in (429, 500):
            wrong[route] = reply.status
        if outcome(reply) == "served":
            served.add(route)
    assert wrong == {}
    # The sweep proves nothing unless it reaches the customer's resources.
    assert {route for route, allowed in ALLOWED.items() if "viewer" in allowed and " /v1" in route} <= served
    assert ("GET /console/settings/audit" if who == "customer" else "GET /portal/{organization}/") in served


async def test_audit_log_masks_only_outside_actors(site):
    async def actors(**query):
        return {each["actor"] for each in (await site.send("customer", "GET /v1/audit", **query)).json()["data"]}

    await site.send("customer", "POST /v1/endpoints/{id}/pause")
    assert await actors() == {"key:own", "key:***"}
    assert await actors(actor=f"key:{PRIVATE}-key") == set()
    await site.admin(f"PATCH /v1/tenants/{site.organization.id}", restrict_customer_keys=False)
    assert f"key:{PRIVATE}-key" in await actors()


async def test_quota_counts_only_what_a_session_can_do(site):
    for route, fields in (
        ("POST /v1/keys", {"name": "more", "scopes": ["read"]}),
        ("POST /v1/sources", {"name": "more", "provider": "token"}),
        ("POST /v1/erasures", {"subject": "nobody"}),
        ("GET /v1/audit", {}),
    ):
        assert outcome(await site.send("customer", route, **fields)) == "served"
    assert not await site.harness.sql("table portal_usage")
    await site.send("customer", "POST /v1/endpoints/{id}/pause")
    assert await site.harness.sql("table portal_usage")
