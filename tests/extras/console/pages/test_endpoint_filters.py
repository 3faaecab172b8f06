"""Every filter and the export accept an endpoint's label, name or ID."""

import csv

import pytest

from tests.extras.console.pages.dead_letters import dead_letter_pending, get_page
from tests.extras.console.pages.endpoint_forms import form_fields
from tests.extras.console.pages.event_list import listed
from tests.support.failing import exhaust
from tests.support.organizations import create_organization

EVENTS, DEAD_LETTERS, EXPORT = "/console/events", "/console/customers/dead-letters", "/console/export"


@pytest.fixture
async def organization(harness, browser):
    organization = await create_organization(harness.relay)
    await browser.sign_in(organization.secret)
    return organization


async def add_dead_letter(harness, organization, uid, **fields):
    """Give a customer an endpoint with a dead letter. Return the endpoint and the receipt's ID."""
    organization.act_in(uid)
    endpoint = await harness.relay.create(**fields)
    receipt = (await harness.relay.post_event())["receipt_id"]
    await dead_letter_pending(harness)
    return endpoint, receipt


async def dead_letters(browser, text):
    page = await get_page(browser, DEAD_LETTERS, consumer=text)
    return await browser.get(page.location) if page.status == 303 else page


@pytest.mark.parametrize(
    ("fields", "label"),
    [
        ({"url": "https://example.com/shop_3"}, "example.com/shop_3"),
        ({"url": "https://example.com/shop?token=hunter2hunter2"}, "example.com/shop?token=***"),
        ({"url": "https://example.com/" + "shop/" * 30}, "example.com/" + "shop/" * 30),
        ({"name": "shop", "description": "Ada's shop"}, "Ada's shop"),
    ],
)
async def test_label_and_id_select_one_customers_endpoint(harness, browser, organization, fields, label):
    endpoint, receipt = await add_dead_letter(harness, organization, "ada", **fields)
    await add_dead_letter(harness, organization, "bob", name="shop", url="https://example.com/shop_30")

    for text in (label, endpoint["id"]):
        assert listed(await get_page(browser, EVENTS, consumer=text)) == [receipt]
        assert listed(await dead_letters(browser, text)) == [receipt]
        assert (await get_page(browser, EXPORT, endpoint=text, format="csv")).status == 200


async def test_shared_name_lists_every_customer_but_is_not_exported(harness, browser, organization):
    receipts = {(await add_dead_letter(harness, organization, uid, name="shop"))[1] for uid in ("ada", "bob")}

    assert set(listed(await get_page(browser, EVENTS, consumer="shop"))) == receipts
    assert set(listed(await dead_letters(browser, "shop"))) == receipts
    refused = await get_page(browser, EXPORT, endpoint="shop", format="csv")
    assert (refused.status, "endpoint-error" in refused.values("id")) == (400, True)


@pytest.mark.parametrize("text", ["Production", "unknown", "%", "elsewhere"])
async def test_text_that_selects_no_single_endpoint_is_an_error(harness, browser, organization, text):
    for uid in ("ada", "bob"):
        await add_dead_letter(harness, organization, uid, description="Production")
    other = await create_organization(harness.relay, "acct_other", ("zed",))
    await add_dead_letter(harness, other, "zed", name="elsewhere")

    for page in (await get_page(browser, EVENTS, consumer=text), await dead_letters(browser, text)):
        assert (page.status, page.is_empty, "consumer-error" in page.values("id")) == (400, False, True)
    assert "endpoint-error" in (await get_page(browser, EXPORT, endpoint=text, format="csv")).values("id")


async def test_field_shows_a_generated_name_only_if_the_label_is_shared(harness, browser, organization):
    endpoint, _ = await add_dead_letter(harness, organization, "ada", url="https://example.com/shop")
    for path in (EVENTS, DEAD_LETTERS):
        assert (await get_page(browser, path, consumer=endpoint["name"])).form("since")[
            "consumer"
        ] == "example.com/shop"

    await add_dead_letter(harness, organization, "bob", url="https://example.com/shop")
    for path in (EVENTS, DEAD_LETTERS):
        assert (await get_page(browser, path, consumer=endpoint["name"])).form("since")["consumer"] == endpoint["name"]


async def test_url_finds_an_endpoint_that_has_another_label(harness, browser, organization):
    _, receipt = await add_dead_letter(harness, organization, "ada", name="shop", url="https://example.com/shop")
    await add_dead_letter(harness, organization, "bob", name="shop", url="https://www.example.com/shop")

    for text in ("https://example.com/shop", "example.com/shop"):
        assert listed(await get_page(browser, EVENTS, consumer=text)) == [receipt]
        assert listed(await dead_letters(browser, text)) == [receipt]


@pytest.mark.parametrize("is_replacement_deleted", [False, True])
async def test_label_leads_to_a_deleted_endpoint_that_had_it(harness, browser, organization, is_replacement_deleted):
    old, old_receipt = await add_dead_letter(harness, organization, "ada", url="https://example.com/shop")
    await harness.relay.send("DELETE", f"/v1/endpoints/{old['id']}")
    new, new_receipt = await add_dead_letter(harness, organization, "ada", url="https://example.com/shop")
    if is_replacement_deleted:
        await harness.relay.send("DELETE", f"/v1/endpoints/{new['id']}")

    for page in (
        await get_page(browser, EVENTS, consumer="example.com/shop"),
        await dead_letters(browser, "example.com/shop"),
    ):
        (link,) = [href for href in page.values("href") if f"consumer={old['id']}" in href]
        assert listed(page) == [new_receipt]
        assert listed(await browser.get(f"{link}&tenant=ada")) == [old_receipt]


@pytest.mark.parametrize(
    ("filters", "exported"),
    [
        ({"customer": "ada"}, {"ada"}),
        ({"customer": "bob", "consumer": "shop"}, {"bob"}),
        ({"consumer": "example.com/ada"}, {"ada"}),
        ({"scope": "own"}, set()),
        ({"until": "2020-01-01T00:00"}, set()),
        ({}, {"ada", "bob"}),
    ],
)
async def test_export_keeps_the_filters_of_the_event_list(harness, browser, organization, filters, exported):
    for uid in ("ada", "bob"):
        organization.act_in(uid)
        await harness.relay.create(name="shop", url=f"https://example.com/{uid}")
        await harness.relay.post_event()
        await exhaust(harness.relay)
    (link,) = [url for url in (await get_page(browser, EVENTS, **filters)).values("href") if url.startswith(EXPORT)]

    fields = form_fields(await browser.get(link))
    download = await get_page(browser, EXPORT, **fields)

    assert download.status == 200
    assert {row["tenant_uid"] for row in csv.DictReader(download.markup.splitlines())} == exported


@pytest.mark.parametrize("field", ["customer", "customers"])
@pytest.mark.parametrize("text", ["nobody", "a\0"])
async def test_export_for_an_unknown_customer_is_rejected(browser, organization, field, text):
    assert (await get_page(browser, EXPORT, format="csv", **{field: text})).status == 400
