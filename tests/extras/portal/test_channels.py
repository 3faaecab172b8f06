"""A customer sees its events' channels, and edits its endpoint's."""

import json
import re
from html import unescape

import pytest

from relay.extras.portal.app import create_portal
from relay.wording.examples import OTHER_VERSION
from tests.extras.portal.customer import BASE, Customer, customer, new_session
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
        page = await ada.open("GET", f"{BASE}/endpoints/{{id}}/test")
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
        samples = await ada.open("GET", f"{BASE}/endpoints/{{id}}/test")
        assert (OTHER_VERSION in unescape(samples.text)) == (field is None)


@pytest.fixture
async def bob(harness, organization):
    """A customer without events, whose server is on the old version. Only the new version has refunds."""
    organization.act_in()
    await harness.send("POST", "/v1/tenants", {"uid": "bob", "name": "Bob"})
    paid = {OLD: {"description": "Has an amount."}, NEW_CHANNEL: {"description": "Has a total."}}
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"channels": paid})
    await harness.send("PUT", "/v1/event-types/refund.created", {"channels": {NEW_CHANNEL: {"example": {"id": 1}}}})
    await harness.send("PUT", "/v1/event-types/user.created", {"description": "Is in every version."})
    await set_defaults(harness, organization.id, channels=[OLD])
    token = (await new_session(organization, "bob"))["token"]
    organization.act_in("bob")
    endpoint = await harness.create(url="https://bob.example.com/", event_types=["*"])
    return Customer(create_portal(harness.api.state.deps), token, {"endpoints": endpoint["id"]})


async def test_customer_is_offered_only_its_versions_types(bob):
    for path in (f"{BASE}/event-types", f"{BASE}/openapi.json", NEW, EDIT):
        text = (await bob.open("GET", path)).text
        assert "Has an amount." in text
        assert "user.created" in text
        assert "refund.created" not in text
    for path in (f"{BASE}/event-types", f"{BASE}/openapi.json"):
        assert "refund.created" in (await bob.open("GET", f"{path}?channel={NEW_CHANNEL}")).text
    for query, is_marked in (("", True), (f"?channel={NEW_CHANNEL}", False)):
        page = await bob.open("GET", f"{BASE}/event-types/refund.created{query}")
        assert ("other-version" in page.values("id")) is is_marked
        assert "No example yet" not in page.text


@pytest.mark.parametrize(("channel", "stakes"), [(OLD, ["unreached"]), (NEW_CHANNEL, [])])
async def test_subscribing_to_another_versions_type_asks_first(bob, channel, stakes):
    form = (await bob.open("GET", EDIT)).form("channels") | {"event_types": "refund.created", "channels": channel}
    assert (await bob.open("POST", EDIT, **form)).values("data-stake") == stakes


async def test_chat_chooses_the_version_only_without_another_endpoint(harness, bob):
    await harness.create(name="chat", url="slack://T1/B1", secret="token1", channels=[NEW_CHANNEL])
    for version in (OLD, NEW_CHANNEL):
        download = await bob.open("GET", f"{BASE}/openapi.json")
        assert version in json.loads(download.text)["info"]["title"]
        assert version in download.reply.headers["content-disposition"]
        await harness.send("DELETE", f"/v1/endpoints/{bob.ids['endpoints']}")


@pytest.mark.parametrize(
    ("channels", "warnings"), [(NEW_CHANNEL, set()), ("2027-01-51", {"unknown-channels"}), ("", {"every-channel"})]
)
async def test_customer_without_events_is_warned_of_a_channel_that_is_no_version(bob, channels, warnings):
    page = await submit(bob, EDIT, channels=channels)
    assert {"unknown-channels", "every-channel"}.intersection(page.values("id")) == warnings
    catalog = await bob.open("GET", f"{BASE}/event-types")
    assert ("unknown-version" in catalog.values("id")) is bool(warnings)
    assert "refund.created" in catalog.text
