"""Test that every console URL with an ID works for an organization without naming the customer."""

import re

from relay.extras.console.app import PAGE_MODULES
from tests.services.customers.operations import filled
from tests.support.organizations import create_organization

PREFIXES = {
    "/console/receipts": "rcp_",
    "/console/endpoints": "ep_",
    "/console/replays": "rpl_",
    "/console/recoveries": "rcv_",
    "/console/erasures": "era_",
    "/console/dead-letters/jobs": "job_",
    "/console/settings/keys": "key_",
    "/console/settings/sources": "src_",
}
TENANT_PAGES = ("/console/customers/", "/console/settings/tenants/")

# Reads come first and removals last, so that every request finds its resource.
ROUTES = sorted(
    (
        (method, route.path)
        for module in PAGE_MODULES
        for route in module.routes
        for method in route.methods - {"HEAD"}
        if "{id}" in route.path and not route.path.startswith(TENANT_PAGES)
    ),
    key=lambda each: (each[0], each[1].endswith(("remove", "erase"))),
)


async def urls(harness, organization, uid):
    customer = await filled(harness.relay, organization, uid)
    (job,) = await harness.relay.sql(
        "insert into dead_letter_jobs (id, tenant, is_discard, filters, actor, actor_tenant) "
        "select overlay(gen_random_uuid()::text placing '01' from 1)::uuid, $1, false, '{}', 'key:a', $1 returning id",
        customer.tenant,
    )
    known = [*customer.ids, f"job_{job['id'].hex}"]
    found = {base: next(each for each in known if each.startswith(prefix)) for base, prefix in PREFIXES.items()}
    return [(method, path.replace("{id}", found[path.partition("/{id}")[0]])) for method, path in ROUTES]


async def test_id_alone_works_like_naming_the_customer(harness, browser):
    organization = await create_organization(harness.relay)
    ada, bob = await urls(harness, organization, "ada"), await urls(harness, organization, "bob")
    outsider = harness.browser()
    await outsider.sign_in((await create_organization(harness.relay, "acct_other", ())).secret)
    await browser.sign_in(organization.secret)
    others_token = (await outsider.get("/console/settings/keys")).csrf
    own_token, bobs_token = [(await browser.get(f"/console/settings/keys{q}")).csrf for q in ("", "?tenant=bob")]

    for (method, url), (_, bobs_url) in zip(ada, bob, strict=True):
        if method == "GET":
            assert (await outsider.get(url)).status == (await browser.get(f"{url}?tenant=bob")).status == 404, url
            if "/recoveries/" not in url:  # An organization's recoveries include those of its customers.
                assert (await browser.get(url)).location == f"{url}?tenant={organization.customers['ada']}", url
        else:
            unknown = await outsider.post(re.sub("[0-9a-f]{32}", "1" * 32, url), csrf=others_token)
            assert (await outsider.post(url, csrf=others_token)).status == unknown.status >= 400, url
            assert (await browser.post(f"{url}?tenant=bob", csrf=bobs_token)).status == unknown.status, url
            named = await browser.post(f"{bobs_url}?tenant=bob", csrf=bobs_token)
            assert (await browser.post(url, csrf=own_token)).status == named.status, url
    removed = await harness.relay.sql("select tenant from sources where removed_at is not null")
    assert {row["tenant"] for row in removed} == {organization.customers[uid] for uid in ("ada", "bob")}
