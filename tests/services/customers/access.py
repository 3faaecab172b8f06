"""Call the API as a customer, with its own key or a portal token."""

from tests.support.credentials import bearer

ELSEWHERE = "https://other.example.com/"


async def use_own_key(harness, organization):
    key = await harness.credentials.key("admin", tenant=organization.customers["ada"])
    harness.default_headers[:] = [bearer(key.secret)]


async def restrict(harness, tenant, value=True):
    return await harness.send("PATCH", f"/v1/tenants/{tenant}", {"restrict_customer_keys": value})


async def portal_headers(harness, organization, uid, **fields):
    organization.act_in()
    return [bearer((await harness.send("POST", f"/v1/tenants/{uid}/portal-sessions", fields)).json()["token"])]
