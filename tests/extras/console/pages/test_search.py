"""Test how an organization finds its customers' events, endpoints and failures."""

from dataclasses import dataclass
from urllib.parse import quote

import pytest

from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.svix import ids as svix_ids
from relay.extras.console.links import tenant_url
from relay.extras.console.pages.events.listing import PAGE_SIZE
from tests.extras.console.pages.event_list import listed
from tests.extras.console.pages.streams import live_url, open_stream
from tests.support.organizations import Organization, create_organization


@dataclass
class Incident:
    """A dead letter of the customer Ada. `pages` maps each text that identifies something to its page."""

    organization: Organization
    ada: str
    receipt_url: str
    delivery: str
    endpoint: str
    pages: dict[str, str]


@pytest.fixture
async def incident(harness, browser):
    relay = harness.relay
    organization = await create_organization(relay)
    ada = organization.customers["ada"]
    await relay.send("PATCH", "/v1/tenants/ada", {"name": "Lovelace Engines"})
    organization.act_in("ada")
    endpoint = (await relay.create(name="Ledger"))["id"]
    await relay.sql("update endpoints set uid = 'Books-1'")
    receipt = (await relay.post_event(Idempotency_Key="invoice-7"))["receipt_id"]
    await relay.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.RETRYABLE, dead_reason=DeadReason.EXHAUSTED, status_code=503
    )
    delivery = (await relay.get(f"/v1/receipts/{receipt}")).json()["deliveries"][0]["id"]
    second = await relay.post_event()
    message = svix_ids.encode(svix_ids.MESSAGE, ids.parse(ids.RECEIPT, receipt))
    svix_endpoint = svix_ids.encode(svix_ids.ENDPOINT, ids.parse(ids.ENDPOINT, endpoint))
    texts = {
        f"/console/receipts/{receipt}": (receipt, delivery, f" {delivery.upper()} ", "invoice-7", message),
        f"/console/receipts/{second['receipt_id']}": (second["event_id"],),
        f"/console/endpoints/{endpoint}": (endpoint, svix_endpoint, "ledger", "Books-1"),
        "/console/endpoints": (ada, "lovelace", svix_ids.application_id(ada)),
    }
    await browser.sign_in(organization.secret)
    pages = {text: f"{path}?tenant={ada}" for path, each in texts.items() for text in each}
    return Incident(organization, ada, pages[receipt], delivery, endpoint, pages)


async def test_single_match_opens_its_page_from_any_customer(browser, incident):
    for text, url in {**incident.pages, "ada": incident.pages[incident.ada]}.items():
        for place in ("", "&tenant=bob"):
            assert (await browser.get(f"/console/search?q={quote(text)}{place}")).location == url, text


async def test_several_matches_are_listed_with_their_customers(harness, browser, incident):
    incident.organization.act_in("bob")
    endpoint = (await harness.relay.create(name="invoice-7"))["id"]
    page = await browser.get("/console/search?q=invoice-7")
    assert page.texts('class="below mono quiet"') == ["bob", "ada"]
    assert page.values("data-match")[0] == endpoint
    assert incident.receipt_url in page.values("href")


@pytest.mark.parametrize(("text", "status"), [("", 200), ("%25", 200), ("%00", 400), ("x" * 301, 400)])
async def test_search_validates_its_text(browser, text, status):
    page = await browser.get(f"/console/search?q={text}")
    assert (page.status, page.values("data-match")) == (status, [])


async def test_bare_link_finds_the_customer(browser, incident):
    for url in (incident.receipt_url, incident.pages[incident.endpoint]):
        assert (await browser.get(url.partition("?")[0])).location == url
        assert (await browser.get(url)).status == 200


async def test_outsiders_find_nothing(harness, incident):
    incident.organization.act_in()
    token = (await harness.relay.send("POST", "/v1/tenants/ada/portal-sessions", {})).json()["token"]
    assert (await harness.browser().sign_in(token)).status == 401
    sibling = await harness.relay.credentials.key("admin", tenant=incident.organization.customers["bob"])
    other = await create_organization(harness.relay, "acct_other", ("zed",))
    for secret in (sibling.secret, other.secret):
        outsider = harness.browser()
        await outsider.sign_in(secret)
        for text in incident.pages:
            page = await outsider.get(f"/console/search?q={quote(text)}")
            assert (page.status, page.values("data-match")) == (200, []), text
        for path in ("events?tenant=*", f"events?q={incident.delivery}", "dead-letters"):
            assert (await outsider.get(f"/console/{path}")).is_empty, path
        assert (await outsider.get(incident.receipt_url.partition("?")[0])).status == 404
        assert (await outsider.post(f"/console/customers/{incident.ada}/portal")).status in {403, 404}


async def test_organizations_lists_include_and_name_its_customers(browser, incident):
    for path in ("/console/events", "/console/dead-letters"):
        page = await browser.get(path)
        assert incident.receipt_url in page.values("href")
        assert "Lovelace Engines" in page.text
        assert (await browser.get(f"{path}?scope=own")).is_empty
        assert (await browser.get(f"{path}?scope=typo")).status == 400
    assert not (await browser.get("/console/customers/dead-letters?reason=exhausted")).is_empty
    assert (await browser.get("/console/customers/dead-letters?reason=refused")).is_empty
    for text in (incident.delivery, "invoice-7"):
        assert (await browser.get(f"/console/events?q={text}")).location == incident.receipt_url


async def test_organizations_events_are_filtered_and_streamed_by_customer(harness, browser, incident):
    incident.organization.act_in("bob")
    sent = [{"type": "order.made", "payload": "from-bob"}]
    assert (await harness.relay.send("POST", "/v1/events/batch", sent)).status == 202
    bobs, *adas = listed(await browser.get("/console/events"))
    for text in (incident.ada, "ada", "lovelace"):
        assert listed(await browser.get(f"/console/events?customer={text}")) == adas
    for text in ("acct_default", "acct_"):
        assert (await browser.get(f"/console/events?customer={text}")).texts('id="customer-error"')
    url = live_url(await browser.get("/console/events?live=on"))
    async with open_stream(harness, url, cookie=f"relay_console={browser.cookie}") as stream:
        event = await stream.next()
    assert event.receipts == [bobs, *adas]
    assert "from-bob" in event.data
    assert incident.receipt_url in event.data


async def test_selected_event_is_shown_beside_the_list_only_to_those_who_may_read_it(harness, browser, incident):
    receipt = listed(await browser.get("/console/events"))[-1]
    page = await browser.get(f"/console/events?state=failed&event={receipt}")
    assert page.values("data-receipt") == [receipt, receipt], "the row and the panel"
    assert f'id="panel-page" href="{incident.receipt_url}"' in page.markup
    assert 'id="panel-close" href="/console/events?state=failed"' in page.markup
    for query in (f"event={receipt}&tenant=bob", "event=nonsense&scope=own", f"event=rcp_{'0' * 32}&scope=own"):
        page = await browser.get(f"/console/events?{query}")
        assert (page.status, page.values("data-receipt")) == (200, [])


@pytest.fixture
async def customer(harness, incident):
    """A browser with Ada's own key. It has the same scopes as the organization's, but is restricted."""
    incident.organization.act_in()
    path = f"/v1/tenants/{incident.organization.id}"
    assert (await harness.relay.send("PATCH", path, {"restrict_customer_keys": True})).status == 200
    key = (await harness.relay.send("POST", "/v1/keys", {"name": "own", "scopes": ["admin"], "tenant": "ada"})).json()
    browser = harness.browser()
    await browser.sign_in(key["secret"])
    return browser


async def test_panel_names_the_customer_to_its_organization(browser, customer, incident):
    receipt = incident.receipt_url.partition("?")[0]
    beside_list = f"/console/events?event={receipt.rpartition('/')[2]}"
    for path in (beside_list, tenant_url(f"{receipt}/panel", incident.ada)):
        assert "data-customer><bdi>Lovelace Engines" in (await browser.get(path)).markup
    assert "data-customer" not in (await customer.get(beside_list)).markup


async def test_restricted_customer_cannot_learn_the_organizations_key_names(browser, customer, incident):
    receipt = incident.receipt_url.partition("?")[0]
    for path in (receipt, f"{receipt}/panel", f"/console/events?event={receipt.rpartition('/')[2]}"):
        assert "API (" in (await browser.get(tenant_url(path, incident.ada))).text
        page = await customer.get(path)
        assert (page.status, "API (" in page.text, "org:" in page.markup) == (200, False, False)
    assert (await customer.get("/console/events?source=org:a")).texts('id="source-error"')


@pytest.mark.parametrize("event", ["results", "story"])
async def test_customer_does_not_share_the_organizations_live_updates(harness, browser, customer, incident, event):
    url = live_url(await browser.get("/console/tail?tenant=ada" if event == "results" else incident.receipt_url))
    async with open_stream(harness, url, cookie=f"relay_console={browser.cookie}") as theirs:
        assert "API (" in (await theirs.next(event)).data
        async with open_stream(harness, url, cookie=f"relay_console={customer.cookie}") as own:
            # A change ends the wait, because the page of an event skips a shared snapshot that differs from its own.
            await browser.get(incident.receipt_url)
            await browser.post(incident.receipt_url.replace("?", "/redrive?"))
            assert "API (" not in (await own.next(event)).data


async def test_restricted_customer_sees_its_own_source(harness, customer, incident):
    new = {"name": "shop", "auth": ["bearer"], "tenant": "ada"}
    source = (await harness.relay.send("POST", "/v1/sources", new)).json()
    for path in (f"/console/settings/sources/{source['id']}", "/console/events?source=shop"):
        assert (await customer.get(path)).status == 200


async def test_customer_keeps_its_cause_of_failure_while_disabled(harness, browser, incident):
    assert (await harness.relay.send("POST", f"/v1/endpoints/{incident.endpoint}/disable")).status == 200
    for path in ("/console/customers", "/console/settings/tenants"):
        assert (await browser.get(path)).values("data-cause") == ["http_503"]
    assert (await browser.get("/console/customers/failing")).is_empty  # A user disabled the endpoint.


async def test_customers_transformations_are_turned_on_and_off(harness, browser, incident):
    tenant = incident.organization.id
    incident.organization.act_in()
    for text, expected in (("true", True), ("false", False)):
        await browser.post(f"/console/settings/tenants/{tenant}/branding", {"portal_transformations": text})
        assert (await harness.relay.get(f"/v1/tenants/{tenant}")).json()["portal"]["transformations"] is expected


async def test_portal_branding_is_validated_and_saved(harness, browser, incident):
    path = f"/console/settings/tenants/{incident.organization.id}/branding"
    rejected = await browser.post(path, {"portal_color": "reddish"})
    assert (rejected.status, "portal-color-error" in rejected.values("id")) == (422, True)
    await browser.post(path, {"portal_color": "#112233", "portal_frame_ancestors": "https://a.test\r\nhttps://b.test"})
    incident.organization.act_in()
    portal = (await harness.relay.get(f"/v1/tenants/{incident.organization.id}")).json()["portal"]
    assert (portal["color"], portal["frame_ancestors"]) == ("#112233", ["https://a.test", "https://b.test"])
    await browser.post(path, {"portal_home_url": "https://a.test/hooks"})
    portal = (await harness.relay.get(f"/v1/tenants/{incident.organization.id}")).json()["portal"]
    assert portal["home_url"] == "https://a.test/hooks"


async def test_exact_event_id_opens_behind_a_page_of_newer_matches(harness, browser):
    wanted = await harness.relay.post_event(Idempotency_Key="order-1")
    for number in range(PAGE_SIZE + 1):
        await harness.relay.post_event(Idempotency_Key=f"order-1{number}")
    assert (await browser.get("/console/events?q=order-1")).location == f"/console/receipts/{wanted['receipt_id']}"
    assert len(listed(await browser.get("/console/events?q=order-"))) == PAGE_SIZE
