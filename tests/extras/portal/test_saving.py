"""The portal asks before it saves settings with which no recent event would reach the endpoint."""

import pytest

from relay.extras.portal.app import create_portal
from tests.extras.portal.customer import BASE, Customer, customer, new_session
from tests.services.endpoints.queue_endpoints import QUEUE, offer
from tests.support.questions import answer_to

EDIT, NEW = f"{BASE}/endpoints/{{id}}/edit", f"{BASE}/endpoints/new"
SHALLOW, NESTED = '{"data": {"currency": "EUR"}}', '{"data": {"data": {"currency": "EUR"}}}'
URL = "https://example.com/new"


@pytest.fixture
async def ada(harness, organization):
    """A customer whose endpoint gets two types of orders."""
    ada = await customer(organization, "ada")
    await harness.send("PATCH", path_of(ada), {"event_types": ["order.paid", "order.sent"]})
    for event_type in ("order.paid", "order.sent", "refund.paid"):
        await harness.send("POST", "/v1/events", {"type": event_type, "data": {"currency": "EUR"}})
    return ada


def path_of(ada):
    return f"/v1/endpoints/{ada.ids['endpoints']}"


async def submit(ada, path, **fields):
    """Post the form. If its only question is about the undelivered events, still send them."""
    form = (await ada.open("GET", path)).form("channels") | fields
    page = await ada.open("POST", path, **form)
    stakes = set(page.values("data-stake"))
    is_about_excluded = stakes and stakes <= {"excluded", "excluded_dead"}
    return await ada.open("POST", path, **form | answer_to(page)) if is_about_excluded else page


def asks(page):
    return not {"unreached", "repeated_url"}.isdisjoint(page.values("data-stake"))


@pytest.mark.parametrize(
    ("path", "fields"),
    [
        (EDIT, {"event_types": "order.payed"}),
        (EDIT, {"filter": SHALLOW}),
        (EDIT, {"channels": "v1"}),
        (NEW, {"url": URL, "filter": SHALLOW}),
        (NEW, {"url": URL, "event_types": "order.*", "channels": "v1"}),
    ],
)
async def test_settings_that_stop_every_event_are_saved_only_anyway(harness, ada, path, fields):
    before = await harness.pages("/v1/endpoints")
    page = await submit(ada, path, **fields)
    assert asks(page)
    assert await harness.pages("/v1/endpoints") == before
    assert (
        await ada.open("POST", path, **(await ada.open("GET", path)).form("channels") | fields | answer_to(page))
    ).location
    assert await harness.pages("/v1/endpoints") != before


async def test_other_settings_are_saved_at_once(harness, organization, ada):
    organization.act_in()
    await harness.send("PUT", "/v1/event-types/order.returned", {"description": "It has no events yet."})
    for path, fields in (
        (EDIT, {"event_types": "order.paid"}),
        (EDIT, {"event_types": "refund.paid"}),
        (EDIT, {"filter": NESTED}),
        (NEW, {"url": URL, "filter": NESTED}),
        (NEW, {"url": f"{URL}/returns", "event_types": "order.returned", "filter": SHALLOW}),
    ):
        assert (await submit(ada, path, **fields)).location, fields


async def test_disabled_endpoint_is_checked_as_if_it_had_resumed(harness, ada):
    await harness.send("PATCH", path_of(ada), {"when_disabled": "skip"})
    await harness.send("POST", f"{path_of(ada)}/disable")
    assert asks(await submit(ada, EDIT, event_types="order.payed"))
    assert (await submit(ada, EDIT, event_types="order.paid")).location


async def test_test_events_are_not_recent_events(harness, organization, ada):
    await harness.send("PATCH", path_of(ada), {"event_types": ["order.returned"]})
    organization.act_in()
    await harness.send("PUT", "/v1/event-types/order.returned", {"example": {"total": 1}})
    organization.act_in("ada")
    for body in ({}, {"type": "order.returned"}):
        assert (await harness.send("POST", f"{path_of(ada)}/test", body)).status == 202
    tested = await harness.send("POST", f"{path_of(ada)}/filter/test", {"filter": {}})
    assert tested.json()["examined"] == 0
    assert (await submit(ada, EDIT, filter='{"data": {"total": 1}}')).location
    page = await submit(ada, NEW, url=URL, event_types="order.returned", filter=SHALLOW)
    assert "examples" in page.texts('data-stake="unreached"')[0]


async def test_question_shows_no_secret(organization, ada):
    await offer(organization, "sqs")
    key = {"aws_access_key_id": "AKIDEXAMPLE", "aws_secret_access_key": "hunter"}
    page = await submit(ada, NEW, url=QUEUE["url"], filter=SHALLOW, **key)
    assert (asks(page), "hunter" in page.markup) == (True, False)
    page = await submit(ada, NEW, url=f"{URL}?token=hunter", filter=SHALLOW, headers="Authorization: hunter")
    assert (asks(page), "hunter" in page.markup) == (True, False)


async def test_preview_uses_the_types_in_the_form(ada):
    page = await submit(ada, EDIT, event_types="refund.paid", filter=NESTED, preview="1")
    assert "1 of 1" in page.text


async def test_type_outside_the_catalog_is_questioned_before_any_event(harness, organization):
    await harness.send("PUT", "/v1/event-types/invoice.paid", {"description": "Paid."})
    token = (await new_session(organization, "bob"))["token"]
    bob = Customer(create_portal(harness.api.state.deps), token, {})
    assert asks(await submit(bob, NEW, url=URL, event_types="invoice.payed"))
    assert asks(await submit(bob, NEW, url=URL, event_types="invoce.*"))
    assert (await submit(bob, NEW, url=URL, event_types="invoice.paid invoice.* *.paid")).location


async def test_clearing_the_last_type_asks_before_it_subscribes_to_all(harness, ada):
    page = await submit(ada, EDIT, event_types="")
    assert page.values("data-stake") == ["all_types"]
    assert (await submit(ada, EDIT, event_types="", **answer_to(page))).location
    assert (await harness.send("GET", path_of(ada))).json()["event_types"] == ["*"]


async def test_same_url_is_added_again_only_anyway(harness, ada):
    url = f"{URL}?token=Zq7xK2mVb9Lr4TtW8pYc3NdH"
    assert not asks(await submit(ada, NEW, url=url))
    count = len(await harness.pages("/v1/endpoints"))
    page = await submit(ada, NEW, url=url)
    assert asks(page)
    assert len(await harness.pages("/v1/endpoints")) == count
    await submit(ada, NEW, url=url, **answer_to(page))
    assert len(await harness.pages("/v1/endpoints")) == count + 1


async def test_edit_that_repeats_a_url_is_saved_only_anyway(harness, ada):
    await submit(ada, NEW, url=URL)
    page = await submit(ada, EDIT, url=URL)
    assert asks(page)
    assert (await submit(ada, EDIT, url=URL, **answer_to(page))).location


async def test_answer_about_one_mistake_does_not_cover_another(ada):
    page = await submit(ada, EDIT, event_types="order.payed")
    assert asks(await submit(ada, EDIT, event_types="order.pain", **answer_to(page)))


@pytest.mark.parametrize(
    "url",
    [
        "https://discord.com/channels/123456789012345678/123456789012345679",
        "https://acme.slack.com/archives/C0123ABCD",
        "https://hooks.slack.com/services/T9876",
    ],
)
async def test_wrong_chat_url_is_an_error_of_its_field(organization, ada, url):
    await offer(organization, "slack", "discord")
    for path in (NEW, EDIT):
        page = await submit(ada, path, url=url, description="Ours")
        assert (page.status, page.form("channels")["description"]) == (422, "Ours")
        assert "url-error" in page.values("id")
        assert url not in page.markup


async def test_same_url_with_other_types_is_added_at_once(ada):
    await submit(ada, NEW, url=URL, event_types="order.paid")
    assert (await submit(ada, NEW, url=URL, event_types="order.sent")).location


async def test_choice_does_not_promise_to_send_missing_events(harness, ada):
    await harness.sql(
        "update deliveries set status = 'dead', dead_at = now(), dead_reason = 'exhausted' where status = 'pending'"
    )
    await harness.send("POST", "/v1/events", {"type": "order.paid", "data": {}})
    form = (await ada.open("GET", EDIT)).form("channels") | {"event_types": "refund.paid"}
    page = await ada.open("POST", EDIT, **form)
    assert {"excluded", "excluded_dead"} <= set(page.values("data-stake"))
    assert "keep the missing ones for a resend or a recovery" in page.text
