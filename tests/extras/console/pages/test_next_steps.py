"""Test the buttons and filters that lead from a problem to its repair."""

from html import unescape

import pytest

from relay.dispatcher.maintenance.queue_metrics import BacklogWatch
from relay.store.maintenance.health import HealthStore
from tests.extras.console.pages.endpoint_forms import form_fields, get_endpoint
from tests.services.resending.replays import finish
from tests.support.failing import gone, succeed
from tests.support.organizations import create_organization


def links(page, part):
    return [unescape(url).partition("#")[0] for url in page.values("href") if part in url]


@pytest.fixture
async def organization(harness, browser):
    """An organization whose admin is signed in. API calls act in its customer `ada`."""
    organization = await create_organization(harness.relay, uids=("ada",))
    organization.act_in("ada")
    await browser.sign_in(organization.secret)
    return organization


@pytest.fixture
async def limited(harness, organization):
    """A customer's endpoint whose rate limit causes a backlog."""
    endpoint = await harness.relay.create(rate_per_second=0.01, burst=1)
    await harness.relay.post_batch(31)
    await succeed(harness.relay)
    await harness.relay.sql("update deliveries set due_at = now() - interval '1 minute'")
    async with HealthStore(harness.relay.database).reporting() as session:
        await session.measure()
        await BacklogWatch(512, [].append).check(session, 0.0)
        yield endpoint


async def test_button_raises_a_customers_limit_through_the_edit_form(harness, browser, limited):
    overview = await browser.get("/console/")
    (button,) = links(overview, "limits=suggested")
    assert "relay endpoints update" not in overview.text
    url = (await browser.get(button)).location
    assert links(await browser.get(url.replace("/edit?limits=suggested&", "?")), "limits=suggested") == [url]
    fields = form_fields(await browser.get(url))
    assert (await get_endpoint(harness, limited))["rate_per_second"] == 0.01

    assert (await browser.post(url.replace("limits=suggested&", ""), fields)).status == 303

    assert (await get_endpoint(harness, limited))["rate_per_second"] == float(fields["rate_per_second"]) >= 1


async def test_api_omits_the_buttons_fields(harness, limited):
    (backlog,) = (await harness.relay.send("GET", "/v1/signals")).json()["limited_backlogs"]
    assert backlog.keys().isdisjoint({"suggested_options", "text_for_button"})


async def test_backlog_measured_by_the_previous_release_shows_its_command(harness, browser, limited):
    await harness.relay.sql("update limited_backlogs set notice = notice - 'suggested_options'")
    overview = await browser.get("/console/")
    assert f"relay endpoints update {limited['id']}" in overview.text
    assert links(overview, "limits=suggested") == []


async def test_support_key_gets_no_button(harness, organization, limited):
    browser = harness.browser()
    await browser.sign_in((await harness.relay.credentials.key("support", tenant=organization.id)).secret)
    overview = await browser.get("/console/")
    assert (overview.values("data-limit"), links(overview, "limits=suggested")) == (["rate_limit"], [])
    form = f"/console/endpoints/{limited['id']}/edit?limits=suggested&tenant=ada"
    assert (await browser.get(form)).status == 403


async def test_form_keeps_its_values_once_the_backlog_is_gone(harness, browser):
    path = f"/console/endpoints/{(await harness.relay.create())['id']}/edit"
    assert form_fields(await browser.get(f"{path}?limits=suggested")) == form_fields(await browser.get(path))
    assert (await browser.get(f"{path}?limits=9000")).status == 400


async def test_event_for_a_turned_off_endpoint_is_listed_as_not_sent_until_it_is_resent(harness, browser, organization):
    relay = harness.relay
    endpoint = await relay.create(when_disabled="skip", event_types=["invoice.*"])
    await relay.post_event("invoice.paid")
    unmatched = (await relay.post_event("order.paid"))["receipt_id"]
    await relay.send("POST", f"/v1/endpoints/{endpoint['id']}/disable")
    earlier = (await relay.post_event("invoice.paid"))["receipt_id"]
    skipped = (await relay.post_event("invoice.paid"))["receipt_id"]

    async def not_sent():
        listed = (await relay.get("/v1/receipts?state=not_sent")).json()["data"]
        page = await browser.get("/console/events?state=not_sent")
        assert page.markup.count('class="event-preview"') - 1 == len(listed)
        return [receipt["receipt_id"] for receipt in listed]

    assert await not_sent() == [skipped, earlier, unmatched]
    await relay.send("POST", f"/v1/endpoints/{endpoint['id']}/resume")
    await relay.send("POST", f"/v1/endpoints/{endpoint['id']}/replays", {"since": "2020-01-01", "mode": "missing"})
    await finish(relay)
    assert await not_sent() == [unmatched]
    for narrowed in ("consumer=main", "delivery_state=dead"):
        assert (await relay.get(f"/v1/receipts?state=not_sent&{narrowed}")).json()["code"] == "bad_filter"
    assert (await browser.get("/console/events?state=not_sent&consumer=main")).status == 400


async def test_event_that_relay_skipped_leads_to_a_recovery(harness, browser):
    endpoint = await harness.relay.create(when_disabled="skip")
    await harness.relay.post_event()
    await gone(harness.relay)
    event = await browser.get(f"/console/receipts/{(await harness.relay.post_event())['receipt_id']}")
    assert links(event, "/recoveries") == [f"/console/recoveries?endpoint={endpoint['id']}"]


async def test_customers_endpoint_shows_its_uid_and_channels(harness, browser, organization):
    path = f"/console/endpoints/{(await harness.relay.create(channels=['v1']))['id']}"
    page = await browser.get(f"{path}?tenant=ada")
    assert (page.texts("data-uid"), page.texts('data-fact="channels"')) == (["ada"], ["v1"])
    unfolded = (await browser.get(f"{path}/edit?tenant=ada")).markup.partition('class="folded"')[0]
    assert 'name="channels"' in unfolded


async def test_customers_with_one_name_differ_on_overview_and_events(harness, browser):
    organization = await create_organization(harness.relay, uids=("cus_1", "cus_2"))
    await harness.relay.sql("update tenants set name = 'Globex' where uid is not null")
    for uid in ("cus_1", "cus_2"):
        organization.act_in(uid)
        await harness.relay.create()
        await harness.relay.post_event()
        await gone(harness.relay)
    await browser.sign_in(organization.secret)
    assert sorted((await browser.get("/console/")).texts('class="clip"')[::2]) == ["Globex cus_1", "Globex cus_2"]
    events = await browser.get("/console/events")
    assert sorted(events.texts("data-customer")) == ["cus_1", "cus_2"]
    assert "Globex (cus_1)" in events.text


async def test_reload_of_a_new_endpoints_secret_leads_to_the_endpoint(harness, browser):
    form = form_fields(await browser.get("/console/endpoints/new")) | {"url": "https://example.com/hook"}
    created = await browser.post("/console/endpoints/new", form)
    (endpoint,) = (await harness.relay.send("GET", "/v1/endpoints")).json()["data"]
    assert f'href="/console/endpoints/{endpoint["id"]}" data-continue' in created.markup
