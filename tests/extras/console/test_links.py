"""Test that the selected tenant travels in the console's URLs."""

import re
from urllib.parse import parse_qs, urlsplit

import pytest

from relay.extras.console.links import keep_tenant, tenant_url
from relay.extras.console.rendering import NAVIGATION
from tests.extras.console.pages.receipts import dead_event, resend_form
from tests.support.organizations import create_organization

KEYS = "/console/settings/keys"


@pytest.fixture
async def organization(harness, browser):
    created = await create_organization(harness.relay)
    await browser.sign_in(created.secret)
    return created


@pytest.mark.parametrize(
    ("url", "expected"),
    [
        ("/console/", "/console/?tenant=acct_a"),
        ("/console/?range=day#charts", "/console/?range=day&tenant=acct_a#charts"),
        ("/console/?q=tenant%3Dx", "/console/?q=tenant%3Dx&tenant=acct_a"),
        ("/console/?a=1&tenant=*", "/console/?a=1&tenant=*"),
    ],
)
def test_url_gets_the_tenant_unless_it_names_one(url, expected):
    assert tenant_url(url, "acct_a") == expected


def test_users_text_is_not_rewritten():
    markup = '<input value="/console/events"><pre>&lt;a href=&#34;/console/events&#34;&gt;</pre>'
    assert keep_tenant(markup, "acct_a") == markup


async def test_every_url_on_a_customers_pages_names_a_tenant(harness, browser, organization):
    organization.act_in("ada")
    endpoint = await harness.relay.create()
    await harness.relay.post_event("order.created")
    (receipt,) = (await harness.relay.get("/v1/receipts")).json()["data"]
    details = [f"/console/endpoints/{endpoint['id']}", f"/console/receipts/{receipt['receipt_id']}"]
    for path in [*dict(NAVIGATION), *details]:
        page = await browser.get(f"{path}?tenant=ada")
        assert page.status == 200, path
        urls = re.findall(r"""=["'](/console/(?!static|sign-out)[^"']*|\?[^"']*)""", page.markup)
        assert [url for url in urls if "tenant=" not in url] == [], path
        assert page.markup.count('method="get"') == page.markup.count('type="hidden" name="tenant"'), path


async def test_two_tabs_work_on_two_customers(harness, browser, organization):
    tabs = {uid: await browser.get(f"{KEYS}?tenant={uid}") for uid in ("ada", "bob")}
    for uid, page in tabs.items():
        await browser.post(f"{KEYS}?tenant={uid}", {"name": uid, "scopes": "read"}, csrf=page.csrf)
    rows = await harness.relay.sql("select name, tenant from keys where name in ('ada', 'bob')")
    assert dict(map(tuple, rows)) == {uid: organization.customers[uid] for uid in tabs}
    for elsewhere in (KEYS, f"{KEYS}?tenant=bob"):
        assert (await browser.post(elsewhere, {"name": "x", "scopes": "read"}, csrf=tabs["ada"].csrf)).status == 403
    assert (await browser.post("/console/sign-out", csrf=tabs["ada"].csrf)).status == 303


async def test_redirect_stays_in_the_customer(browser, organization):
    await browser.get("/console/erasures?tenant=ada")
    page = await browser.post("/console/erasures?tenant=ada", {"subject": "user-1"})
    assert parse_qs(urlsplit(page.location).query)["tenant"] == [organization.customers["ada"]]


async def test_shared_link_survives_sign_in(harness, organization):
    colleague = harness.browser()
    location = (await colleague.get("/console/endpoints?tenant=ada")).location
    await colleague.get(location)
    (destination,) = parse_qs(urlsplit(location).query)["next"]
    page = await colleague.post("/console/sign-in", {"key": organization.secret, "next": destination})
    assert organization.customers["ada"] in (await colleague.get(page.location)).values("title")


async def test_link_is_closed_to_siblings_and_other_organizations(harness, organization):
    other = await create_organization(harness.relay, "acct_other", ("zed",))
    sibling = await harness.relay.credentials.key(tenant=organization.customers["bob"])
    for secret, status in ((other.secret, 404), (sibling.secret, 403)):
        outsider = harness.browser()
        await outsider.sign_in(secret)
        for tenant in (organization.customers["ada"], "ada", organization.id, "%00"):
            assert (await outsider.get(f"/console/endpoints?tenant={tenant}")).status == status


@pytest.mark.usefixtures("organization")
async def test_live_page_of_a_deleted_customer_reloads(browser):
    browser.headers = [("Accept", "text/event-stream")]
    assert (await browser.get("/console/overview/live?tenant=gone")).markup == "event: over\ndata: \n\n"
    browser.headers = [("HX-Request", "true")]
    assert (await browser.get("/console/?tenant=gone")).reply.headers["hx-redirect"] == "/console/?tenant=gone"


async def test_panel_of_a_customers_event_returns_to_the_organizations_list(harness, browser, organization):
    organization.act_in("ada")
    accepted = await dead_event(harness.relay)
    url, fields = resend_form(await browser.get(f"/console/receipts/{accepted['receipt_id']}/panel?tenant=ada"))
    assert url.endswith(f"?tenant={organization.customers['ada']}")
    done = await browser.post(url, fields, csrf=fields.pop("csrf"))
    assert done.location == "/console/events?tenant=*&said=redriven"
