"""Test the console as an organization uses it."""

from urllib.parse import parse_qs, urlsplit

import pytest

from tests.services.customers.signals import fail_all
from tests.support.organizations import create_organization

TENANTS = "/console/settings/tenants"


async def test_organization_creates_changes_and_switches_to_a_customer(harness):
    other = await create_organization(harness.relay, "acct_other", ("zed",))
    organization = await create_organization(harness.relay, uids=())
    browser = harness.browser()
    await browser.sign_in(organization.secret)
    await browser.get(TENANTS)
    assert (await browser.post(TENANTS, {"name": "<b>Dee</b>", "uid": "dee", "kind": "customer"})).status == 303
    page = await browser.get(TENANTS)
    assert ("<b>Dee</b>" in page.text, "zed" in page.text) == (True, False)
    settings = f"{TENANTS}/dee/settings"
    assert (await browser.get(settings)).status == 200
    assert (await browser.post(settings, {"max_endpoints": "many"})).status == 422
    assert (await browser.post(settings, {"max_endpoints": "2", "metadata": '{"a": 1}', "uid": "dee"})).status == 303
    assert (await browser.post(settings, {"notification_emails": "nobody"})).status == 422
    await browser.post(settings, {"notification_emails": "a@example.org, b@example.org", "notify_after_seconds": "1s"})
    await browser.post(f"{TENANTS}/{organization.id}/settings", {"payload_retention_seconds": "90s"})
    assert (await browser.get(settings)).texts("data-inherited-retention") == ["1 minute 30 seconds"]
    for text in ("1 fortnight", "30"):
        assert (await browser.post(settings, {"payload_retention_seconds": text})).status == 422
    await browser.post(settings, {"payload_retention_seconds": "1 min"})
    assert "1 minute" in (await browser.get(settings)).values("value")
    assert (await browser.get(settings)).texts("data-inherited-retention") == []
    dee = (await harness.relay.get("/v1/tenants/dee")).json()
    assert dee["payload_retention_seconds"] == 60
    assert (dee["notification_emails"], dee["notify_after_seconds"]) == (["a@example.org", "b@example.org"], 1)
    assert (dee["limits"]["max_endpoints"], dee["metadata"]) == (2, {"a": 1})
    assert (await browser.post(f"{TENANTS}/{organization.id}/settings", {"max_endpoints": "2"})).status == 403

    await harness.relay.post_event("order.lost")
    organization.act_in("dee")
    await harness.relay.create(name="dees-hook")
    assert "dees-hook" not in (await browser.get("/console/endpoints?scope=own")).text
    assert (await browser.post(f"{TENANTS}/look", {"tenant": other.customers["zed"]})).status == 404
    assert (await browser.post(f"{TENANTS}/look", {"tenant": "dee"})).status == 303
    for path in ("/console/endpoints?tenant=dee", "/console/customers/endpoints"):
        assert "dees-hook" in (await browser.get(path)).text
    for query, offers_recovery in (("", True), ("?tenant=dee", False)):
        page = await browser.get(f"/console/customers/dead-letters{query}")
        assert "order.lost" in page.text
        # A recovery in a customer would cover less than the list shows.
        assert ("/console/recoveries" in page.markup) is offers_recovery


async def test_customers_key_sees_no_sibling(harness):
    organization = await create_organization(harness.relay)
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key(tenant=organization.customers["ada"])).secret)
    bob = organization.customers["bob"]
    assert bob not in (await browser.get(TENANTS)).markup
    assert (await browser.post(f"{TENANTS}/look", {"tenant": bob})).status == 403
    assert (await browser.get(f"{TENANTS}/{bob}/settings")).status == 404
    organization.act_in("bob")
    assert (await harness.relay.create())["id"] not in (await browser.get("/console/customers/endpoints")).markup


async def test_pages_lead_an_organization_to_its_failing_customers(harness):
    organization = await create_organization(harness.relay)
    await fail_all(harness.relay, organization)
    browser = harness.browser()
    await browser.sign_in(organization.secret)
    assert set((await browser.get("/console/endpoints")).states) == {"bad"}
    assert "/console/recoveries" in (await browser.get("/console/")).values("href")
    assert (await browser.get("/console/dead-letters")).values("data-cause")


async def test_new_customer_is_shown_and_deleting_it_returns_to_the_customers(harness):
    organization = await create_organization(harness.relay)
    browser = harness.browser()
    await browser.sign_in(organization.secret)
    await browser.get(TENANTS)
    created = await browser.post(TENANTS, {"name": "Dorothea", "uid": "dee", "kind": "customer"})
    assert urlsplit(created.location).path == "/console/customers"
    assert parse_qs(urlsplit(created.location).query)["search"] == ["dee"]
    assert "Dorothea" in (await browser.get(created.location)).text

    dee = (await harness.relay.get("/v1/tenants/dee")).json()["id"]
    await browser.get(f"{TENANTS}/{dee}/settings?tenant={dee}")
    removed = await browser.post(f"{TENANTS}/{dee}/remove?tenant={dee}", {"confirmed": "yes"})
    assert urlsplit(removed.location).path == "/console/customers"
    page = await browser.get(removed.location)
    assert page.status == 200
    assert "Dorothea" not in page.text


async def test_operator_stays_in_the_organization_after_deleting_a_customer(harness):
    organization = await create_organization(harness.relay)
    ada = organization.customers["ada"]
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    await browser.get(f"{TENANTS}/{ada}/settings?tenant={ada}")
    removed = urlsplit((await browser.post(f"{TENANTS}/{ada}/remove?tenant={ada}", {"confirmed": "yes"})).location)
    assert removed.path == "/console/customers"
    assert parse_qs(removed.query)["tenant"] == [organization.id]


async def test_operator_creates_the_first_organization_and_gets_404_for_a_deleted_customer(harness):
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    await browser.post(TENANTS, (await browser.get("/console/customers")).form("kind") | {"name": "Shop"})
    assert len(await harness.relay.sql("select from tenants where kind = 'organization'")) == 1

    ada = (await create_organization(harness.relay, "acct_org", ("ada",))).customers["ada"]
    await harness.relay.send("DELETE", f"/v1/tenants/{ada}")
    assert (await browser.get(f"/console/endpoints?tenant={ada}")).status == 404


@pytest.mark.parametrize(("text", "is_found"), [("ada", False), ("0ada12", True), ("019", True), ("acct_0", True)])
async def test_short_hexadecimal_text_matches_only_the_start_of_an_id(harness, text, is_found):
    await harness.relay.credentials.tenant("acct_0190ada123")
    await harness.relay.sql("update tenants set name = 'Zoo' where id = 'acct_0190ada123'")
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    assert ("Zoo" in (await browser.get(f"{TENANTS}?search={text}")).markup) == is_found


async def test_audit_log_has_the_email_addresses_of_an_organization_but_not_of_a_customer(harness):
    organization = await create_organization(harness.relay, "acct_org", ("ada",))
    for tenant, recorded in (("acct_org", ["ops@example.com"]), (organization.customers["ada"], None)):
        await harness.relay.send("PATCH", f"/v1/tenants/{tenant}", {"notification_emails": ["ops@example.com"]})
        entries = (await harness.relay.get(f"/v1/audit?tenant=*&action=tenant.change&subject={tenant}")).json()
        changes = {change["field"]: change.get("new") for change in entries["data"][0]["changes"]}
        assert changes["notification_emails"] == recorded
