"""Test the picture of sources and endpoints, and a source's part in the endpoint pages."""

from urllib.parse import urlsplit

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.console.pages.vendors.routes import ENDPOINTS_IN_LIST
from relay.services.endpoints.source_links.fan_out import MAX_EXAMINED
from tests.extras.console.harness import values_of
from tests.gateway.api.harness import JSON
from tests.services.endpoints.editing import destination
from tests.store import bulk
from tests.support.asgi import call

SOURCES, ENDPOINTS = "/console/settings/sources", "/console/endpoints"


async def add_source(harness, name, provider="stripe", **fields):
    body = {"name": name, "provider": provider, **(fields or {"secret": "whsec_vendors"})}
    return (await harness.relay.send("POST", "/v1/sources", body)).json()


async def picture(admin, attribute="data-feeds"):
    """Return the attribute's values for each source, in the page's order."""
    _, *rows = (await admin.get(SOURCES)).markup.split('class="source-flow"')
    return {values_of(row, "data-source")[0]: values_of(row, attribute) for row in rows}


async def edit(harness, admin, endpoint, **changes):
    """Save the edit form, without the fields that are None. Return the response and the fields that changed."""
    path, api = f"{ENDPOINTS}/{endpoint['id']}/edit", f"/v1/endpoints/{endpoint['id']}"
    before, form = (await harness.relay.get(api)).json(), (await admin.get(path)).form("url") | changes
    page = await admin.post(path, {name: text for name, text in form.items() if text is not None})
    after = (await harness.relay.get(api)).json()
    return page, {name: value for name, value in after.items() if value != before[name] and name != "updated_at"}


async def test_each_source_shows_what_it_feeds_and_an_unreceived_one_comes_first(harness, admin):
    for name, provider in (("live", "stripe"), ("test", "stripe"), ("work", "github")):
        await add_source(harness, name, provider)
    await harness.relay.create(name="payments", source="live")
    await harness.relay.create(name="audit", event_types=["stripe.*"])
    await harness.relay.create(name="orders", event_types=["order.*"])
    await harness.relay.create(name="mistyped", source="work", event_types=["push"])
    fed = [("work", ["mistyped"]), ("live", ["payments", "audit"]), ("test", ["audit"])]
    assert list((await picture(admin)).items()) == fed
    assert await picture(admin, "data-status") == {"work": ["unsubscribed"], "live": ["waiting"], "test": ["waiting"]}
    assert (await admin.get(f"{ENDPOINTS}?source=live")).texts('data-name="source"') == ["live"]


async def test_a_failing_endpoint_is_never_among_the_hidden_ones(harness, admin):
    await add_source(harness, "live")
    await harness.relay.create(name="oldest", wildcard_sources=["live"])
    await harness.relay.sql("update endpoint_state set first_failed_at = now()")
    for _ in range(ENDPOINTS_IN_LIST + 1):
        await harness.relay.create(source="live")
    page = await admin.get(SOURCES)
    assert (page.values("data-feeds")[0], page.values("data-more")) == ("oldest", ["2"])


@pytest.mark.slow
async def test_with_too_many_endpoints_the_picture_keeps_handlers_and_says_it_is_incomplete(harness, admin):
    for name in ("live", "test"):
        await add_source(harness, name)
    await harness.relay.create(name="payments", source="live")
    async with harness.relay.database.connection() as connection:
        await bulk.add_endpoints(connection, MAX_EXAMINED)
    await harness.relay.sql("update endpoints set event_types = '{order.*}' where source is null")
    page = await admin.get(SOURCES)
    assert (page.values("data-feeds"), page.texts("data-unreceived")) == (["payments"], [])
    assert page.texts("data-partial")


async def test_the_form_offers_the_sources_own_types_even_behind_many_other_events(harness, admin):
    for name, kind in (("a", "rare"), ("b", "other")):
        url = urlsplit((await add_source(harness, name, "token", type_from="body:kind"))["ingest_url"])
        await call(harness.app, "POST", url.path, headers=[JSON], body=f'{{"kind": "{kind}"}}'.encode())
    async with harness.relay.database.connection() as connection:
        await bulk.enqueue(connection, 2_100, await bulk.add_endpoints(connection, 1))
    await harness.relay.sql("update sources set last_event = null")
    page = await admin.get(f"{ENDPOINTS}/new?source=a")
    assert [each for each in page.values("value") if each.startswith("token.")] == ["token.rare"]


async def test_saving_a_handler_changes_only_the_edited_option(harness, admin):
    await add_source(harness, "live")
    handler = await harness.relay.create(source="live", sign_as_vendor=True)
    for changes, expected in (
        ({}, {}),
        ({"description": "Billing", "refresh": "source"}, {}),
        ({"description": "Billing"}, {"description": "Billing"}),
        ({"max_attempts": "200"}, {"retry": handler["retry"] | {"max_attempts": 200}}),
        ({"max_attempts": ""}, {"retry": handler["retry"]}),
        ({"source": None, "sign_as_vendor": None}, {}),
        ({"sign_as_vendor": None}, {"sign_as_vendor": False}),
    ):
        page, changed = await edit(harness, admin, handler, **changes)
        assert (page.status < 400, changed) == (True, expected), changes


async def test_moving_or_deleting_a_sources_only_endpoint_warns(harness, admin):
    for name in ("live", "test"):
        await add_source(harness, name)
    handler = await harness.relay.create(source="live")
    assert (await admin.get(f"{ENDPOINTS}/{handler['id']}/remove")).texts("data-warning")
    page, changed = await edit(harness, admin, handler, source="test")
    assert (changed, len(page.texts("data-warning"))) == ({"source": "test"}, 1)


async def test_a_handlers_pages_have_neither_the_vendors_secret_nor_verification_code(harness, admin):
    source = await add_source(harness, "live")
    form = (await admin.get(f"{ENDPOINTS}/new?source=live")).form("url")
    form |= {"url": "https://example.com/hook", "sign_as_vendor": "on", "signature": "stripe"}
    page = await admin.get((await admin.post(f"{ENDPOINTS}/new", form)).location)
    assert "whsec_" not in page.markup
    assert f"{SOURCES}/{source['id']}/test" in page.values("href")
    assert "30 seconds" in page.texts('data-settings="changed"')[0]


@pytest.mark.parametrize("provider", ["stripe", "github"])
async def test_the_secret_that_replaces_the_vendors_is_shown(harness, admin, provider):
    await add_source(harness, "live", provider)
    handler = await harness.relay.create(source="live", sign_as_vendor=True, signature=provider)
    page, _ = await edit(harness, admin, handler, sign_as_vendor=None)
    assert (await destination(harness.relay, handler)).secret.expose() in page.values("value")
    assert "whsec_vendors" not in page.markup


async def test_the_picture_shows_each_known_warning_once(harness, admin):
    await add_source(harness, "fine")
    await harness.relay.create(source="fine")
    source = await add_source(harness, "wrong")
    handler = await harness.relay.create(source="wrong", filter={"data": {"object": {"currency": "eur"}}})
    (warning,) = handler["warnings"]
    assert list(await picture(admin)) == ["wrong", "fine"]
    for path in (SOURCES, f"{SOURCES}/{source['id']}"):
        page = await admin.get(path)
        assert page.texts("data-warning") == [warning.replace("`", "")]
        assert page.values("class").count("branch warn") == 1


async def test_the_picture_says_that_hidden_endpoints_have_warnings(harness, admin):
    await add_source(harness, "live")
    for _ in range(ENDPOINTS_IN_LIST):
        await harness.relay.create(source="live")
    await harness.relay.create(ordering="key", latest_only=True, wildcard_sources=["live"])
    assert (await admin.get(SOURCES)).texts("data-more-warnings")


async def test_the_picture_shows_delays_and_debouncing(harness, admin):
    await add_source(harness, "live")
    await harness.relay.create(source="live")
    await harness.relay.create(source="live", ordering="key", delay_seconds=7200, latest_only=True)
    page = await admin.get(SOURCES)
    (delay,) = page.texts("data-delay")
    assert ("2 hours" in delay, len(page.texts("data-latest-only"))) == (True, 1)


async def test_vendors_with_one_initial_have_different_monograms(harness, admin):
    for name, provider in zip("abcde", ("stripe", "shopify", "slack", "github", "gitlab"), strict=True):
        await add_source(harness, name, provider)
    await add_source(harness, "mailgun", "token", type_from="body:kind")
    page = await admin.get(SOURCES)
    assert len(set(page.values("data-color"))) == 6
    assert page.texts('class="monogram"') == ["St", "Sh", "Sl", "GH", "GL", "Ma"]


async def test_a_handlers_request_names_the_withheld_headers(harness, admin):
    url = urlsplit((await add_source(harness, "drive", "token", type_from="body:kind"))["ingest_url"])
    await harness.relay.create(source="drive", sign_as_vendor=True)
    await call(harness.app, "POST", url.path, headers=[JSON, ("x-goog-channel-token", "hunter2")], body=b"{}")
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    (receipt,) = (await admin.get("/console/events")).values("data-receipt")
    page = await admin.get(f"/console/receipts/{receipt}")
    assert page.texts("data-withheld") == ["x-goog-channel-token"]
    assert "hunter2" not in page.markup


@pytest.mark.parametrize(("provider", "count"), [("twilio", 1), ("stripe", 0)])
async def test_a_sources_page_says_if_replies_are_dropped(harness, admin, provider, count):
    source = await add_source(harness, "live", provider)
    assert len((await admin.get(f"{SOURCES}/{source['id']}")).texts("data-reply-help")) == count


async def test_endpoint_shows_its_own_retries_and_folds_the_vendors(harness, admin):
    await add_source(harness, "live")
    partner, handler = await harness.relay.create(name="partner"), await harness.relay.create(source="live")
    page = await admin.get(f"{ENDPOINTS}/{partner['id']}")
    (shown,), (folded,) = page.texts('data-settings="changed"'), page.texts('data-settings="default"')
    assert "24 min" in shown
    assert "5xx" in shown
    assert "3 days" not in shown
    assert "3 days" in folded
    page = await admin.get(f"{ENDPOINTS}/{handler['id']}")
    assert "3 days" in page.texts('data-settings="changed"')[0]


async def test_a_limited_application_feeds_only_the_endpoints_of_its_types(harness, admin):
    new = {"name": "shipping", "auth": ["hmac"], "event_types": ["shipment.*"]}
    await harness.relay.send("POST", "/v1/sources", new)
    for name, pattern in (("all", "*"), ("ledger", "invoice.*"), ("tracking", "shipment.sent")):
        await harness.relay.create(name=name, event_types=[pattern])
    assert sorted((await picture(admin))["shipping"]) == ["all", "tracking"]
