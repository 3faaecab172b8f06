"""A search starts with what the user typed, and not with the longer texts that contain it."""

from relay.domain.auth.tenants import TenantKind
from relay.extras.console.pages.customers.routes import PAGE_SIZE
from tests.extras.console.pages.dead_letters import get_page
from tests.extras.console.pages.event_list import listed, page_links
from tests.support.organizations import create_organization

EVENTS, CUSTOMERS = "/console/events", "/console/customers"


async def post_orders(harness, *numbers):
    events = [{"type": "order.paid", "payload": {"order": number}} for number in numbers]
    return [
        each["receipt_id"] for each in (await harness.relay.send("POST", "/v1/events/batch", events)).json()["data"]
    ]


async def test_order_number_comes_before_newer_numbers_that_contain_it(harness, admin):
    (exact,) = await post_orders(harness, 1015)
    longer = await post_orders(harness, *range(101500, 101570))

    found, url = [], f"{EVENTS}?q=1015"
    while url:
        page = await admin.get(url)
        found += listed(page)
        url = page_links(page).get("next")
    assert (found[0], sorted(found[1:])) == (exact, sorted(longer))


async def test_order_number_is_found_with_a_number_sign(harness, admin):
    receipts = await post_orders(harness, 101501)
    assert listed(await admin.get((await get_page(admin, EVENTS, q="#101501")).location)) == receipts
    assert (await get_page(admin, EVENTS, q="#999999")).is_empty


async def test_new_customer_comes_before_the_uids_that_contain_its_own(harness, browser):
    organization = await create_organization(harness.relay, uids=())
    await harness.relay.sql(
        "insert into tenants (id, name, uid, kind, parent, partition)"
        " select 'acct_0' || n, 'Other', 'cus_1' || n, 'customer', $1, 0 from generate_series(1, $2::integer) n",
        organization.id,
        PAGE_SIZE + 5,
    )
    await browser.sign_in(organization.secret)
    await browser.get(CUSTOMERS)

    created = await browser.post("/console/settings/tenants", {"name": "New", "uid": "cus_1", "kind": "customer"})
    first = await browser.get(created.location)
    second = await browser.get(page_links(first)["next"])
    uids = [uid for page in (first, second) for uid in page.texts('class="below mono quiet"')]
    assert (uids[0], len(uids), len(set(uids))) == ("cus_1", PAGE_SIZE + 6, PAGE_SIZE + 6)


async def test_customers_leads_to_an_existing_organization(harness, browser):
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    assert "New organization" in (await browser.get(CUSTOMERS)).values("aria-label")

    await harness.relay.credentials.tenant("acct_org", kind=TenantKind.ORGANIZATION)
    page = await browser.get(CUSTOMERS)
    assert "New organization" not in page.values("aria-label")
    assert f"{CUSTOMERS}?tenant=acct_org" in page.values("href")


async def test_organization_created_on_customers_opens_its_customers(harness, browser):
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    form = (await browser.get(CUSTOMERS)).form("open_customers") | {"name": "Acme"}
    created = await browser.post("/console/settings/tenants", form)
    assert created.location.startswith(f"{CUSTOMERS}?")
    assert (await browser.get(created.location)).texts('class="tenant"')[0].startswith("Organization")


async def test_changed_tenant_stays_in_view_on_a_long_list(harness, browser):
    tenants = [f"acct_n{number:03}" for number in range(PAGE_SIZE + 5)]
    for tenant in tenants:
        await harness.relay.credentials.tenant(tenant)
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    for tenant in (tenants[0], tenants[-1]):
        changed = await browser.post(f"/console/settings/tenants/{tenant}/change", {"strict": "yes", "confirmed": "1"})
        assert (await browser.get(changed.location)).values("data-strict") == ["yes"]
