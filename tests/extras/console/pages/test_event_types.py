"""Test the event catalog page, and the endpoint pages that use a tenant's catalog and defaults."""

from unittest.mock import Mock

import pytest

from relay.store.catalog import event_types
from tests.gateway.api.harness import ENDPOINTS, URL

CATALOG = "/console/settings/event-types"
HOSTILE = "<script>alert(1)</script>"


async def test_entry_is_saved_sent_as_a_test_and_removed(harness):
    browser = harness.browser()
    await browser.get(CATALOG)
    entry = {"type": "orders/create", "description": HOSTILE, "example": '{"rate": 1.000000000000000001}'}
    assert (await browser.post(CATALOG, {**entry, "example": "{"})).status == 422
    assert (await browser.post(CATALOG, entry)).status == 303
    page = await browser.get(CATALOG)
    assert (HOSTILE in page.text, HOSTILE in page.markup) == (True, False)
    assert "1.000000000000000001" in page.text
    test = f"/console/endpoints/{(await harness.relay.create())['id']}/test"
    assert f"{test}?examples=1" in (await browser.get(test)).values("href")
    assert "orders/create" in (await browser.get(f"{test}?examples=1")).values("value")
    assert (await browser.post(test, {"type": "orders/create", "once": "1"})).status == 303
    assert [each["type"] for each in await harness.relay.pages("/v1/receipts")] == ["orders/create"]
    assert (await browser.post(f"{CATALOG}/orders/create/remove")).status == 303
    assert await harness.relay.count("event_types") == 0


async def test_search_finds_part_of_a_name_and_survives_saving(harness):
    for name in ("invoice.paid", "order.paid", "order.sent"):
        await harness.relay.send("PUT", f"/v1/event-types/{name}", {"description": name})
    browser = harness.browser()
    assert (await browser.get(f"{CATALOG}?search=PAID")).values("data-event-type") == ["order.paid", "invoice.paid"]
    saved = await browser.post(f"{CATALOG}?search=PAID", {"type": "order.paid", "description": "New"})
    assert "search=PAID" in saved.location
    assert (await browser.get(f"{CATALOG}?search=refund")).values("data-event-type") == []


async def test_new_endpoint_form_applies_the_defaults(harness):
    await harness.relay.send("PATCH", "/v1/tenants/acct_default", {"kind": "organization"})
    browser = harness.browser()
    assert "5 days" in (await browser.get("/console/endpoints/new")).values("placeholder")
    await browser.post("/console/endpoints/new", {"name": "ledger", "url": URL})
    (created,) = await harness.relay.pages(ENDPOINTS)
    assert (created["signature"], created["retry"]) == ("standard", {"preset": "patient"})


async def test_example_that_violates_its_schema_gets_a_notice(harness):
    browser = harness.browser()
    await browser.get(CATALOG)
    for path, fields, notice in (
        (CATALOG, {"example": "1"}, "event_type_put"),
        ("/console/settings/schemas", {"version": "v1", "schema": '{"type": "string"}'}, "example_mismatch"),
        (CATALOG, {"example": "2"}, "example_mismatch"),
        ("/console/settings/schemas", {"version": "v2", "schema": "{}", "impact_seen": "yes"}, "schema_put"),
    ):
        assert notice in (await browser.post(path, {"type": "a", **fields})).reply.headers["location"]


async def test_ignored_keyword_is_shown_in_the_preview_and_after_saving(harness):
    browser = harness.browser()
    await browser.get(CATALOG)
    form = {"type": "a", "version": "v1", "schema": '{"items": {"requried": []}}'}
    for path in ("/console/settings/schemas/preview", "/console/settings/schemas"):
        assert "/items/requried" in (await browser.post(path, form)).text


async def test_described_type_shows_its_fields_and_keeps_them_after_an_edit(harness):
    entry = {"payload_schema": {"properties": {HOSTILE: {}}}, "feature_flags": ["beta"]}
    await harness.relay.send("PUT", "/v1/event-types/a", entry)
    browser = harness.browser()
    page = await browser.get(CATALOG)
    assert (HOSTILE in page.text, HOSTILE in page.markup) == (True, False)
    assert (await browser.post(CATALOG, {"type": "a", "description": "New"})).status == 303
    assert entry.items() <= (await harness.relay.get("/v1/event-types/a")).json().items()


async def test_enforced_version_gives_the_fields_and_does_not_count_as_an_entry(harness):
    await harness.relay.send("PUT", "/v1/schemas/a/v1", {"properties": {"total_cents": {"examples": [7531]}}})
    browser = harness.browser()
    page = await browser.get(CATALOG)
    assert ("data-fields" in page.markup, "7531" in page.text) == (True, True)
    assert (await browser.post(CATALOG, {"type": "a", "description": "New", "is_new": "yes"})).status == 303


@pytest.mark.parametrize("path", ["events", "endpoints/new"])
async def test_type_picker_assembles_no_example(harness, monkeypatch, path):
    schema = {"properties": {"total": {"examples": [5]}}}
    await harness.relay.send("PUT", "/v1/event-types/order.shipped", {"payload_schema": schema})
    monkeypatch.setattr(event_types, "describe", describe := Mock(wraps=event_types.describe))
    assert "order.shipped" in (await harness.browser().get(f"/console/{path}")).markup
    assert describe.call_count == 0
