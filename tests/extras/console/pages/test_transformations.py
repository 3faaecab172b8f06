"""The transformation editor, which the portal shares, and its templates."""

import json

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.ui.transformations import TEMPLATES
from tests.extras.console.pages.endpoint_forms import edit, form_fields
from tests.extras.console.pages.script_editor import CODE, Editor
from tests.support.questions import answer_to

ORDER = {"id": 2**53 + 1, "amount": 100, "users": [{"email": "a@example.com", "name": None}]}


def output(page):
    return json.loads(page.texts('id="output"')[0])


@pytest.fixture
async def editor(harness, browser):
    return Editor(harness.relay, browser, (await harness.relay.create())["id"])


async def test_trying_counts_failures_and_shows_one_with_its_line(editor):
    good, bad = [
        (await editor.relay.send("POST", "/v1/events", {"type": "order.paid", "data": data})).json()["receipt_id"]
        for data in ({"user": {"name": ["Ada"]}}, {})
    ]
    page = await editor.submit(receipt_id=good)
    assert (output(page), page.texts('id="logs"')) == (["Ada"], ["ops"])
    assert f"Relay-Receipt-Id: {good}" in page.texts('id="request"')[0]
    assert (page.values("data-failed"), page.values("data-examined")) == (["1"], ["2"])
    assert f'name="show" value="{bad}"' in page.markup
    page = await editor.submit(receipt_id=good, show=bad)
    assert (page.values("data-line"), page.texts('id="line"')) == (["3"], [CODE.split("\n")[2].strip()])
    assert await editor.saved() is None


async def test_a_single_failure_is_named_as_in_the_list_of_events(editor):
    receipt = (await editor.relay.send("POST", "/v1/events", {"type": "order.paid"})).json()["receipt_id"]
    page = await editor.submit(receipt_id=receipt)
    assert page.texts("data-failed-event") == page.texts(f'value="{receipt}"')[:1] != []
    assert "1 events" not in page.text


async def test_a_script_is_saved_turned_off_and_removed(editor, browser):
    for fields, sign in (
        ({"save": "yes"}, ["on"]),
        ({"save": "yes", "enabled": ""}, ["off"]),
        ({"remove": "yes"}, []),
    ):
        page = await editor.submit(**fields)
        if answer := answer_to(page):
            page = await editor.submit(**fields, **answer)
        page = await browser.get(page.location)
        assert page.values("data-transformation") == sign


async def test_the_endpoint_form_keeps_the_script(editor, browser):
    await editor.submit(save="yes")
    assert (await edit(browser, {"id": editor.path.partition("/")[2]}, burst="7")).status == 303
    reopened = form_fields(await browser.get(f"/console/{editor.path}/transformation"))
    assert reopened["code"] == CODE
    assert (await editor.submit(**reopened)).texts('id="logs"') == ["ops"]


async def test_saving_untouched_code_keeps_its_revision(editor):
    await editor.relay.send("PATCH", f"/v1/{editor.path}", {"transformation": {"code": f"{CODE}\n"}})
    before = await editor.saved()
    await editor.submit(variables="", enabled="", save="yes")
    assert await editor.saved() == before | {"enabled": False}


@pytest.mark.parametrize(
    ("field", "text", "button"),
    [
        ("code", "function handler( </textarea>", {"save": "yes"}),
        ("code", "", {"save": "yes"}),
        ("variables", "{oops", {"save": "yes"}),
        ("variables", '{"a": 1}', {"save": "yes"}),
        ("payload", "{oops", {}),
    ],
)
async def test_a_rejected_form_keeps_its_text(editor, field, text, button):
    page = await editor.submit(**{field: text}, **button)
    assert (page.status, page.texts(f'name="{field}"')) == (422, [text])
    assert f"{field}-error" in page.values("id")
    assert await editor.saved() is None


async def test_overwriting_a_concurrent_change_takes_a_second_save(editor, browser):
    stale = await browser.get(f"/console/{editor.path}/transformation")
    await editor.submit(code=f"{CODE} // theirs", save="yes")
    rejected = await editor.submit(await editor.submit(stale, payload="{}"), save="yes")
    assert (rejected.status, (await editor.saved())["code"]) == (422, f"{CODE} // theirs")
    await editor.submit(rejected, save="yes")
    assert (await editor.saved())["code"] == CODE


async def test_chat_endpoint_starts_with_its_template_and_choosing_one_tries_it(harness, browser):
    created = await harness.relay.create(url="slack://T0123/B0456", transport="slack", secret="a" * 24)
    editor = Editor(harness.relay, browser, created["id"])
    page = await browser.get(f"/console/{editor.path}/transformation")
    assert form_fields(page)["code"].strip() == TEMPLATES["Slack message"].strip()
    assert page.texts('name="template"')[0] == "Slack message"
    assert output(await editor.submit(code=form_fields(page)["code"], template="Slack message"))["blocks"]
    assert await editor.saved() is None


async def test_editor_opens_with_the_newest_payload_unless_it_was_erased(editor, browser):
    receipt = (await editor.relay.send("POST", "/v1/events", {"type": "a.b", "data": 7})).json()["receipt_id"]
    url = f"/console/{editor.path}/transformation"
    assert json.loads((await browser.get(url)).texts('id="input"')[0])["data"] == 7
    await editor.relay.send("DELETE", f"/v1/receipts/{receipt}/payload")
    page = await browser.get(url)
    assert (page.status, page.texts('id="input"')) == (200, [])


async def test_templates_do_what_their_names_say(editor):
    async def run(name, **changes):
        return await editor.submit(code=TEMPLATES[name], payload=json.dumps({"data": ORDER | changes}))

    assert output(await run("Remove private fields"))["data"] == ORDER | {"users": [{"name": None}]}
    renamed = {"external_id": ORDER["id"], "total": 100, "users": ORDER["users"]}
    assert output(await run("Rename fields"))["data"] == renamed
    assert output(await run("Cancel some events"))["data"] == ORDER
    assert "data-canceled" in (await run("Cancel some events", amount=99)).markup
    title, facts = output(await run("Microsoft Teams card"))["attachments"][0]["content"]["body"]
    assert title["text"] == "invoice.paid"
    assert facts["facts"] == [{"title": "id", "value": "9007199254740993"}, {"title": "amount", "value": "100"}]


async def test_event_list_shows_a_cancellation_until_a_redrive_is_sent(harness, browser):
    await harness.relay.create(transformation={"code": CODE})
    await harness.relay.post_event()
    runs = json.dumps([{"generation": 0, "attempt": 1, "revision": 1, "result": "canceled"}])
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    for generation, acked in ((0, "0 of 1 delivered, 1 canceled"), (1, "1 of 1 delivered")):
        await harness.relay.sql("update deliveries set script_runs = $1, generation = $2", runs, generation)
        page = await browser.get("/console/events")
        assert page.values("data-progress") == [acked]
        assert ("Canceled" in page.texts("data-progress=")[0]) == (generation == 0)


async def test_receipt_page_shows_no_acknowledgment_for_a_cancellation(harness, browser):
    await harness.relay.create(transformation={"code": CODE})
    await harness.relay.post_event()
    claimed = await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS, status_code=None)
    runs = json.dumps([{"generation": 0, "attempt": 1, "revision": 1, "result": "canceled"}])
    await harness.relay.sql("update deliveries set script_runs = $1", runs)
    page = await browser.get(f"/console/receipts/rcp_{claimed.receipt_id.hex}")
    assert {each for each in page.values("class") if each.startswith("sign ")} == {"sign canceled"}
    assert "state good" not in page.values("class")
