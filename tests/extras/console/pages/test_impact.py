"""Test the preview in the forms of endpoints and schemas."""

import asyncio

import pytest

from relay.extras.console.impact import SEEN, load_impact
from tests.extras.console.pages.endpoint_forms import form_fields
from tests.support.organizations import create_organization

SCHEMAS = "/console/settings/schemas"
STRICTER = {"type": "invoice.paid", "version": "v1", "schema": '{"required": ["total"]}'}
TYPO = {"filter": '{"data": {"ammount": 1}}'}
BROKEN = {"code": "function handler(w) { throw Error(w.env.token) }", "variables": '{"token": "hunter2hunter2"}'}


@pytest.fixture
async def path(harness):
    """The path of an endpoint that has two events."""
    endpoint = await harness.relay.create(event_types=["invoice.*"])
    await harness.relay.post_batch(2)
    return f"endpoints/{endpoint['id']}"


async def filled(browser, path, form, changes):
    saving = {"enabled": "on", "save": "yes"}
    return form_fields(await browser.get(f"/console/{path}/{form}")) | saving | changes


def examples(page):
    return [each for each in page.values("href") if each.startswith("/console/receipts/")]


@pytest.mark.parametrize(
    ("form", "changes", "kind"),
    [
        ("edit", {"event_types": "invoice.payed"}, "removed"),
        ("edit", {"channels": "eu"}, "removed"),
        ("filter", TYPO, "removed"),
        ("transformation", BROKEN, "failed"),
    ],
)
async def test_harm_is_previewed_and_is_reported_after_a_blind_save(harness, browser, path, form, changes, kind):
    async def revision():
        return (await harness.relay.get(f"/v1/{path}")).headers["etag"]

    fields, before = await filled(browser, path, form, changes), await revision()
    previewed = await browser.post(f"/console/{path}/preview", fields)
    assert await revision() == before
    saved = await browser.save(f"/console/{path}/{form}", fields)
    assert await revision() != before
    for page in (previewed, saved):
        assert (page.values("data-finding"), len(examples(page))) == ([kind], 2)
        assert "hunter2" not in page.markup


@pytest.mark.parametrize(
    ("changes", "verdict"),
    [({"burst": "7"}, []), ({"event_types": "invoice.paid"}, ["harmless"]), (TYPO | {SEEN: "yes"}, ["harmful"])],
)
async def test_a_harmless_or_seen_impact_adds_no_step(browser, path, changes, verdict):
    fields = await filled(browser, path, "edit", changes)
    assert (await browser.post(f"/console/{path}/preview", fields)).values("data-impact") == verdict
    assert (await browser.save(f"/console/{path}/edit", fields)).status == 303


async def test_endpoint_form_says_that_its_other_settings_are_not_tried(browser, path):
    fields = await filled(browser, path, "edit", {"event_types": "invoice.paid", "burst": "7"})
    assert b"data-caveats" in (await browser.post(f"/console/{path}/preview", fields)).reply.body


async def test_trying_a_filter_and_deleting_show_the_impact_without_a_script(browser, path):
    for page in (await browser.get(f"/console/{path}/remove"), await browser.post(f"/console/{path}/filter", TYPO)):
        assert (page.values("data-finding"), page.values("data-checked")) == (["removed"], ["2"])


async def test_invalid_input_and_missing_events_are_not_a_pass(browser, path):
    await browser.get(SCHEMAS)
    for url, fields, verdict in (
        (f"/console/{path}", {"filter": "{"}, "unchecked"),
        (f"/console/{path}", {"filter": '{"data": {"$gte": []}}'}, "unchecked"),
        (f"/console/{path}", {"code": "function (", "enabled": "on"}, "unchecked"),
        (SCHEMAS, STRICTER | {"schema": "{"}, "unchecked"),
        (SCHEMAS, STRICTER | {"type": "never.sent"}, "unknown"),
    ):
        assert (await browser.post(f"{url}/preview", fields)).values("data-impact") == [verdict], fields


async def test_unchecked_note_names_no_field_of_the_api(browser, path):
    await browser.get(SCHEMAS)
    for fields, start in (
        ({"filter": "{"}, "Filter: "),
        ({"filter": '{"data": {"$gte": []}}'}, "Filter: At “data.$gte”"),
        ({"event_types": "x" * 300}, "Event types: "),
    ):
        (note,) = (await browser.post(f"/console/{path}/preview", fields)).texts('data-impact="unchecked"')
        assert note.partition(". ")[2].startswith(start), note


async def test_a_bug_in_the_preview_is_logged_and_the_change_is_saved(harness, browser, path, monkeypatch, caplog):
    monkeypatch.setattr("relay.extras.console.pages.endpoints.impact.preview_endpoint", lambda *_: 1 / 0)
    await browser.save(f"/console/{path}/filter", await filled(browser, path, "filter", TYPO))
    assert (await harness.relay.get(f"/v1/{path}")).json()["filter"] == {"data": {"ammount": 1}}
    assert "request_met_bug" in caplog.messages


async def test_a_preview_that_hangs_is_abandoned():
    view = await load_impact(None, lambda _: asyncio.Event().wait(), seconds=0)
    assert (view.impact, bool(view.problem)) == (None, True)


async def test_an_organizations_schemas_are_tried_on_its_customers_events(harness, browser):
    organization = await create_organization(harness.relay, uids=("ada",))
    organization.act_in("ada")
    receipt, customer = (await harness.relay.post_event("invoice.paid"))["receipt_id"], organization.customers["ada"]
    await browser.sign_in(organization.secret)
    previewed, saved = await browser.post(f"{SCHEMAS}/preview", STRICTER), await browser.post(SCHEMAS, STRICTER)
    assert (await browser.post(SCHEMAS, STRICTER | {"version": "v2", "schema": "{}", SEEN: "yes"})).status == 303
    lenient, link = f"{SCHEMAS}/invoice.paid/v2", f"/console/receipts/{receipt}?tenant={customer}"

    assert (await browser.get(link)).status == 200
    assert "/remove" not in (await browser.get(f"{lenient}?tenant=ada")).markup
    assert (await browser.get(f"{lenient}/remove?tenant=ada")).status == 404
    for page in (previewed, saved, await browser.get(f"{lenient}/remove")):
        assert (page.values("data-finding"), examples(page), "<bdi>ada</bdi>" in page.markup) == (
            ["rejected"],
            [link],
            True,
        )
    await browser.post(f"{lenient}/remove")
    assert (await browser.get(lenient)).status == 404


async def test_caveat_uses_the_endpoints_label(harness, browser):
    body = {"url": "https://example.com/hook", "description": "Billing", "when_disabled": "skip"}
    endpoint = (await harness.relay.send("POST", "/v1/endpoints", body)).json()
    path = f"endpoints/{endpoint['id']}"
    await harness.relay.post_batch(2)
    await harness.relay.send("POST", f"/v1/{path}/disable")
    previewed = await browser.post(f"/console/{path}/preview", await filled(browser, path, "filter", TYPO))
    (caveats,) = previewed.texts("data-caveats")
    assert ("Billing" in caveats, endpoint["name"] in caveats) == (True, False)


@pytest.mark.parametrize(("more", "expected"), [(0, 0), (600, 1)])
async def test_preview_says_once_that_a_sample_is_uneven(harness, browser, path, more, expected):
    for _ in range(more // 100):
        await harness.relay.send("POST", "/v1/events/batch", [{"type": "invoice.sent", "payload": {}}] * 100)
    previewed = await browser.post(f"/console/{path}/preview", await filled(browser, path, "filter", TYPO))
    assert (previewed.values("data-finding"), previewed.text.count("rare types")) == (["removed"], expected)


async def test_breaking_schema_that_was_saved_before_its_preview_gets_the_warning(harness):
    admin = harness.browser()
    await admin.get(SCHEMAS)
    assert (await admin.post(SCHEMAS, STRICTER)).status == 303
    saved = await admin.post(SCHEMAS, STRICTER | {"version": "v2", "schema": "{}"})
    (warning,) = saved.texts("data-warning")
    assert "total" in warning


async def test_schema_of_a_reserved_type_is_refused(harness, browser):
    organization = await create_organization(harness.relay, uids=())
    await browser.sign_in(organization.secret)
    assert (await browser.post(SCHEMAS, STRICTER | {"type": "relay.test"})).status == 422
    organization.act_in()
    applied = await harness.relay.send("POST", "/v1/config/apply", {"config": {"schemas": {"relay.test/v1": {}}}})
    assert applied.status == 422
    assert await harness.relay.pages("/v1/schemas") == []
