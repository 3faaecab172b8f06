"""A customer sees its events' channels, and edits its endpoint's."""

import re
from html import unescape

from relay.wording.examples import OTHER_VERSION
from tests.extras.portal.customer import BASE, customer
from tests.services.endpoints.defaults import set_defaults
from tests.services.endpoints.versioned_events import NEW as NEW_CHANNEL
from tests.services.endpoints.versioned_events import OLD, publish_both_versions
from tests.services.preview.support import LARGE

EDIT, NEW = f"{BASE}/endpoints/{{id}}/edit", f"{BASE}/endpoints/new"
FACT = 'data-fact="channels"'


async def submit(ada, path, form=None, **fields):
    form = form or (await ada.open("GET", path)).form("channels")
    return await ada.open("GET", (await ada.save(path, **form | fields)).location)


async def test_customer_is_warned_about_a_typo_and_about_no_channels(harness, organization):
    ada = await customer(organization, "ada")
    event = await harness.post_event(relay_channels="v1,v2")
    for path in (f"events/{event['receipt_id']}", f"deliveries/{event['deliveries'][0]['id']}"):
        assert (await ada.open("GET", f"{BASE}/{path}")).texts(FACT) == ["v1 v2"]
    for text, shown, warnings in (
        ("v1, v2", ["v1 v2"], set()),
        ("v1 V2", ["v1 V2"], {"unknown-channels"}),
        ("", [], {"every-channel"}),
    ):
        page = await submit(ada, EDIT, channels=text)
        assert page.texts(FACT) == shown
        assert {"unknown-channels", "every-channel"}.intersection(page.values("id")) == warnings
    assert (await ada.open("POST", EDIT, channels="v/1")).values("aria-invalid") == ["true"]


async def test_forms_keep_a_pin_that_is_newer_than_they_are(harness, organization):
    ada = await customer(organization, "ada")
    stale = {path: (await ada.open("GET", path)).form("channels") for path in (EDIT, NEW)}
    await harness.send("PATCH", f"/v1/endpoints/{ada.ids['endpoints']}", {"channels": ["v1"]})
    organization.act_in()
    await set_defaults(harness, organization.id, channels=["v2"])
    urls = (f"https://example.com/{letter}" for letter in "abcde")
    for path, form, fields, shown in (
        (EDIT, stale[EDIT], {}, ["v1"]),
        (NEW, stale[NEW], {}, ["v2"]),
        (NEW, None, {}, ["v2"]),
        (NEW, None, {"channels": "v1"}, ["v1"]),
        (NEW, None, {"channels": ""}, []),
    ):
        assert (await submit(ada, path, form, url=next(urls), **fields)).texts(FACT) == shown


async def test_customer_is_warned_before_saving_channels_that_its_filter_excludes(harness, organization):
    ada = await customer(organization, "ada")
    path = f"/v1/endpoints/{ada.ids['endpoints']}"
    await harness.send("PATCH", path, {"channels": [OLD], "filter": LARGE, "event_types": ["*"]})
    await publish_both_versions(harness)
    form = (await ada.open("GET", EDIT)).form("channels") | {"channels": NEW_CHANNEL}
    (warning,) = (await ada.open("POST", EDIT, **form)).texts('data-stake="unreached"')
    assert "invoice.paid" in warning
    assert (await harness.get(path)).json()["channels"] == [OLD]
    assert (await submit(ada, EDIT, form)).texts(FACT) == [NEW_CHANNEL]


async def test_pinned_endpoints_test_form_says_that_the_example_may_differ(harness, organization):
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"example": {"total": 1}})
    ada = await customer(organization, "ada")
    for channels in ([], [OLD]):
        await harness.send("PATCH", f"/v1/endpoints/{ada.ids['endpoints']}", {"channels": channels})
        page = await ada.open("GET", f"{BASE}/endpoints/{{id}}")
        assert (OTHER_VERSION in unescape(page.text)) == bool(channels)


async def test_sample_is_marked_on_its_pages(harness, organization):
    ada = await customer(organization, "ada")
    sample = await harness.send("POST", f"/v1/endpoints/{ada.ids['endpoints']}/test", {"type": "invoice.paid"})
    for event, is_marked in ((sample.json(), True), (await harness.post_event(), False)):
        for path in (f"events/{event['receipt_id']}", f"deliveries/{event['deliveries'][0]['id']}"):
            assert bool((await ada.open("GET", f"{BASE}/{path}")).texts("data-test")) is is_marked


async def test_catalog_shows_the_endpoints_version_and_offers_the_others(harness, organization):
    ada = await customer(organization, "ada")
    organization.act_in()
    channels = {OLD: {"example": {"amount": 1}}, NEW_CHANNEL: {"example": {"total": 1}}}
    await harness.send("PATCH", "/v1/event-types/invoice.paid", {"channels": channels})
    organization.act_in("ada")
    for subscribed, query, field in (
        ([OLD], "", "amount"),
        ([OLD], f"?channel={NEW_CHANNEL}", "total"),
        ([NEW_CHANNEL, OLD, "eu"], "", "total"),
        (["eu"], "", None),
    ):
        await harness.send("PATCH", f"/v1/endpoints/{ada.ids['endpoints']}", {"channels": subscribed})
        page = await ada.open("GET", f"{BASE}/event-types/invoice.paid{query}")
        download = await ada.open("GET", f"{BASE}/openapi.json{query}")
        for text in (page.text, download.text):
            assert {"amount", "total"}.intersection(re.findall(r"\w+", text)) == {field} - {None}
        assert len([link for link in page.values("href") if "invoice.paid?channel=" in link]) == 1 + (field is None)
        endpoint_page = await ada.open("GET", f"{BASE}/endpoints/{{id}}")
        assert (OTHER_VERSION in unescape(endpoint_page.text)) == (field is None)
