"""Test that the confirmations of deletions say what is at stake."""

from urllib.parse import urlsplit

import pytest

from tests.support.organizations import create_organization

SETTINGS = "/console/settings"


async def test_deleting_a_source_warns_once_of_its_handlers_and_their_held_events(harness, admin):
    relay, browser = harness.relay, admin
    source = (await relay.send("POST", "/v1/sources", {"name": "shop", "provider": "token"})).json()
    for name in ("first", "second", "third"):
        await relay.send("POST", f"/v1/endpoints/{(await relay.create(name=name, source='shop'))['id']}/pause")
    page = f"{SETTINGS}/sources/{source['id']}"
    assert (await browser.get(page)).values("data-stake") == ["both", "final", "orphaned"]
    await relay.send("POST", urlsplit(source["ingest_url"]).path, {"type": "paid"})
    assert (await browser.get(page)).values("data-stake") == ["both", "final", "orphaned", "held"]
    assert (await browser.get(page)).texts('data-stake="held"')[0].startswith("3 waiting deliveries")


@pytest.mark.parametrize(
    ("source", "signs"), [({"provider": "token"}, False), ({"provider": "github", "secret": "s"}, True)]
)
async def test_rotation_mentions_handlers_only_if_they_get_a_signature(harness, admin, source, signs):
    created = (await harness.relay.send("POST", "/v1/sources", {"name": "shop", **source})).json()
    await harness.relay.create(source="shop", sign_as_vendor=True)
    stakes = (await admin.get(f"{SETTINGS}/sources/{created['id']}")).values("data-stake")
    assert ("handlers_switch" in stakes) == signs


async def test_deleting_a_customer_counts_its_waiting_events_first(harness):
    organization = await create_organization(harness.relay, "acct_org", ("ada",))
    organization.act_in("ada")
    await harness.relay.create()
    for _ in range(2):
        await harness.relay.post_event()
    browser = harness.browser()
    await browser.sign_in(organization.secret)
    url = f"{SETTINGS}/tenants/{organization.customers['ada']}/remove"
    question = await browser.post(url)
    assert question.texts('data-stake="failed"')[0].startswith("2 ")
    assert not await harness.relay.sql("select from customer_deletions")
    assert "customer_removed" in (await browser.post(url, {"confirmed": "yes"})).reply.headers["location"]


async def test_deleted_type_with_a_schema_stays_archived(harness, browser):
    relay = harness.relay
    await relay.send("PUT", "/v1/schemas/invoice.paid/v1", {"type": "object"})
    entry = {"description": "Paid.", "archived": True, "channels": {"2026": {"description": "Old."}}}
    await relay.send("PUT", "/v1/event-types/invoice.paid", entry)
    assert (await browser.get(f"{SETTINGS}/event-types")).values("data-stake") == ["final", "channel_docs", "stays"]
    await browser.post(f"{SETTINGS}/event-types/invoice.paid/remove")
    left = (await relay.get("/v1/event-types/invoice.paid")).json()
    assert (left["archived"], left["description"], left["channels"]) == (True, "", {})


async def test_only_the_last_operator_key_has_a_warning(harness):
    browser = harness.browser()
    await harness.relay.credentials.key("admin")
    await browser.sign_in((await harness.relay.credentials.key("operator")).secret)
    assert (await browser.get(f"{SETTINGS}/keys")).values("data-stake").count("last_operator") == 1
    await harness.relay.credentials.tenant("acct_other")
    await harness.relay.credentials.key("operator", tenant="acct_other")
    assert "last_operator" not in (await browser.get(f"{SETTINGS}/keys")).values("data-stake")


async def test_key_that_cannot_be_revoked_has_no_button(harness):
    browser = harness.browser()
    operator = await harness.relay.credentials.key("operator", name="only")
    await browser.sign_in(operator.secret)
    await harness.relay.credentials.tenant("acct_other")
    await harness.relay.credentials.key("admin", tenant="acct_other")
    revoke = f"{SETTINGS}/keys/key_{operator.id.hex}/revoke"
    page = await browser.get(f"{SETTINGS}/keys")
    assert (page.values("data-last-admin"), revoke in page.values("action")) == (["only"], False)

    await harness.relay.credentials.key("operator", tenant="acct_other", name="second")
    page = await browser.get(f"{SETTINGS}/keys")
    assert (page.values("data-last-admin"), revoke in page.values("action")) == ([], True)
