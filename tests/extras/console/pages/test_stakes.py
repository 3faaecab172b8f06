"""The console asks before an action affects undelivered events, and offers no resend that would fail."""

import pytest

from tests.extras.console.pages.endpoint_forms import get_endpoint
from tests.support.failing import exhaust
from tests.support.questions import answer_to


async def states(harness):
    return [row[0] for row in await harness.relay.sql("select delivery_state(d) from deliveries d order by d.id")]


@pytest.mark.parametrize(("choice", "state"), [("send", "pending"), ("cancel", "canceled")])
@pytest.mark.parametrize(("action", "button"), [("edit", {}), ("filter", {"save": "yes"})])
async def test_narrowing_requires_a_choice(harness, browser, action, button, choice, state):
    endpoint = await harness.relay.create()
    await harness.relay.post_event()
    path = f"/console/endpoints/{endpoint['id']}/{action}"
    form = (await browser.get(path)).form("filter") | {"filter": '{"data": {"kind": "other"}}'}
    for _ in range(2):  # Saving again without a choice asks again.
        page = await browser.post(path, form | button)
        form = page.form("filter")
        assert page.values("data-stake") == ["excluded"]
        assert (await get_endpoint(harness, endpoint))["filter"] is None

    await browser.post(path, form | button | {"excluded": choice})

    assert (await get_endpoint(harness, endpoint))["filter"] == {"data": {"kind": "other"}}
    assert await states(harness) == [state]


@pytest.mark.parametrize(("choice", "state"), [("send", "pending"), ("cancel", "canceled")])
async def test_a_new_source_requires_a_choice_about_the_others_events(harness, admin, choice, state):
    await harness.relay.credentials.source("hmac", name="billing")
    endpoint = await harness.relay.create()
    await harness.relay.post_event()
    path = f"/console/endpoints/{endpoint['id']}/edit"
    form = (await admin.get(path)).form("url") | {"source": "billing", "impact_seen": "yes"}
    page = await admin.post(path, form)
    assert page.values("data-stake") == ["other_source"]
    await admin.post(path, form | answer_to(page, choice))
    assert (await get_endpoint(harness, endpoint))["source"] == "billing"
    assert await states(harness) == [state]


async def ask_to_narrow(harness, browser):
    """Drop one of three types. Return the form's path and fields, and the answer that cancels its waiting event."""
    endpoint = await harness.relay.create(event_types=["a", "b", "c"])
    for event_type in "abb":
        await harness.relay.send("POST", "/v1/events", {"type": event_type})
    path = f"/console/endpoints/{endpoint['id']}/edit"
    form = (await browser.get(path)).form("url") | {"event_types": "b c", "impact_seen": "yes"}
    return path, form, answer_to(await browser.post(path, form), "cancel")


async def test_answer_holds_only_for_the_values_that_were_shown(harness, browser):
    path, form, answer = await ask_to_narrow(harness, browser)
    page = await browser.post(path, form | answer | {"event_types": "c"})
    assert "3 waiting events" in page.texts('data-stake="excluded"')[0]
    assert await states(harness) == ["pending"] * 3


async def test_grown_backlog_is_not_asked_about_again_and_is_counted_in_the_result(harness, browser):
    path, form, answer = await ask_to_narrow(harness, browser)
    await harness.relay.send("POST", "/v1/events", {"type": "a"})
    page = await browser.post(path, form | answer)
    page = await browser.get(page.location) if page.status == 303 else page
    assert (await states(harness)).count("canceled") == 2
    assert "Canceled 2 events" in page.text


async def test_pausing_a_source_asks_again_about_a_new_handler(harness, admin):
    new = {"name": "code", "provider": "token"}
    source = (await harness.relay.send("POST", "/v1/sources", new)).json()
    handlers = [await harness.relay.create(name="first", source="code")]
    path = f"/console/settings/sources/{source['id']}/pause"
    form = (await admin.get(path)).form("handlers")
    handlers.append(await harness.relay.create(name="second", source="code"))
    page = await admin.post(path, form)
    assert (page.status, sorted(page.values("data-handler"))) == (422, ["first", "second"])
    assert [(await get_endpoint(harness, each))["state"] for each in handlers] == ["active"] * 2
    await admin.post(path, page.form("handlers"))
    assert [(await get_endpoint(harness, each))["state"] for each in handlers] == ["paused"] * 2


async def test_setting_that_ends_deliveries_is_saved_the_second_time(harness, browser):
    endpoint = await harness.relay.create(when_disabled="hold")
    await harness.relay.post_event()
    await harness.relay.send("POST", f"/v1/endpoints/{endpoint['id']}/disable")
    path = f"/console/endpoints/{endpoint['id']}/edit"
    page = await browser.post(path, (await browser.get(path)).form("url") | {"when_disabled": "skip"})
    assert page.values("data-stake") == ["failed", "turned_off"]
    assert (await get_endpoint(harness, endpoint))["when_disabled"] == "hold"
    await browser.post(path, page.form("url"))
    assert (await get_endpoint(harness, endpoint))["when_disabled"] == "skip"


@pytest.mark.parametrize(("when_disabled", "is_offered"), [("hold", True), ("skip", False)])
async def test_resend_is_not_offered_to_an_endpoint_that_skips(harness, browser, when_disabled, is_offered):
    endpoint = await harness.relay.create(when_disabled=when_disabled)
    event = await harness.relay.post_event()
    await exhaust(harness.relay)
    await harness.relay.send("POST", f"/v1/endpoints/{endpoint['id']}/disable")
    path = f"/console/receipts/{event['receipt_id']}/redrive"
    assert (path in (await browser.get(path)).values("action")) is is_offered


async def test_removing_a_recipient_with_waiting_notices_asks(harness, browser):
    endpoint = await harness.relay.create(event_types=["relay.notice"])
    await harness.relay.send("POST", f"/v1/endpoints/{endpoint['id']}/test")
    path = "/console/settings/notices/remove"
    await browser.get("/console/settings/notices")
    page = await browser.post(path, {"target": endpoint["id"]})
    assert page.values("data-stake") == ["failed", "final"]
    assert (await browser.post(path, page.form("target") | {"confirmed": "yes"})).status == 303
    assert (await harness.relay.get(f"/v1/endpoints/{endpoint['id']}")).status == 404
