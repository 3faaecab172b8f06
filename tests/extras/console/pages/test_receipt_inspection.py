"""Test an event's attempts, its side panel, and resending it."""

from urllib.parse import urlencode

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.extras.console.feeds import Feeds, ended_stream
from relay.extras.ui import wording
from tests.extras.console.pages.endpoint_forms import form_fields
from tests.extras.console.pages.receipts import dead_event, partly_dead_event, path, pending_event, resend_form, why
from tests.services.scheduling.waiting import replace


async def deliver(harness):
    await harness.relay.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS, response_headers="x-trace: <b>t-17")


async def test_resend_sends_a_delivered_event_once_per_form(harness, browser):
    await harness.relay.create(name="ledger")
    accepted = await harness.relay.post_event()
    url = f"/console/receipts/{accepted['receipt_id']}"
    assert f"{url}/resend" not in (await browser.get(url)).values("href")
    await deliver(harness)
    assert f"{url}/resend" in (await browser.get(url)).values("href")
    confirmation = await browser.get(f"{url}/resend")
    assert confirmation.values("data-affected") == ["ledger"]
    await browser.post(f"{url}/resend", {"once": "a"}, csrf=confirmation.csrf)
    await deliver(harness)
    assert (await browser.post(f"{url}/resend", {"once": "a"}, csrf=confirmation.csrf)).status == 303
    (delivery,) = await harness.relay.sql("select status::text, generation from deliveries")
    assert tuple(delivery) == ("delivered", 1)


async def test_receipt_shows_masked_headers_and_curl(harness, browser):
    endpoint = await harness.relay.create(name="ledger", headers={"X-Team": "hunter2"})
    accepted = await harness.relay.post_event()
    await deliver(harness)
    page = await browser.get(f"/console/receipts/{accepted['receipt_id']}")
    assert "x-trace: &lt;b&gt;t-17" in page.markup
    (curl,) = page.texts('id="curl-')
    assert "-H 'X-Team: ***'" in curl
    assert """--data-raw '{"type": "invoice.paid"}'""" in curl
    assert "hunter2" not in page.markup

    page = await browser.get(f"/console/endpoints/{endpoint['id']}")
    assert page.texts("data-endpoint-url") == [endpoint["url"]]
    assert accepted["event_id"] in page.values("title")
    assert "ledger" in (await browser.get("/console/endpoints?search=edg")).text
    assert (await browser.get("/console/endpoints?search=other")).is_empty


async def test_live_page_shares_no_data_between_keys_with_different_scopes(harness, monkeypatch):
    accepted, keys = await pending_event(harness.relay), []
    monkeypatch.setattr(Feeds, "stream", lambda _feeds, _tenant, key, *_, **__: keys.append(key) or ended_stream())
    admin = (await harness.relay.send("POST", "/v1/keys", {"name": "boss", "scopes": ["admin"]})).json()
    harness.relay.default_headers.append(("authorization", f"Bearer {admin['secret']}"))
    reader = (await harness.relay.send("POST", "/v1/keys", {"name": "looks-on", "scopes": ["read"]})).json()
    for key in (admin, admin, reader):
        viewer = harness.browser()
        await viewer.sign_in(key["secret"])
        await viewer.get(f"{path(accepted)}/live")
    assert keys[0] == keys[1] != keys[2]


async def test_failed_delivery_comes_first_and_stays_on_top(harness, browser):
    await harness.relay.create(name="crm")
    accepted = await partly_dead_event(harness.relay)
    await deliver(harness)
    await harness.relay.sql("update endpoints set description = 'Books' where name = 'ledger'")
    page = await browser.get(f"{path(accepted)}?consumer=crm")
    assert page.values("data-consumer") == ["ledger", "crm"]
    assert "Books" in why(page)
    assert "t-17" in page.texts('id="response-headers"')[0]


async def test_any_attempt_can_be_selected(harness, browser):
    accepted = await pending_event(harness.relay)
    for code in (500, 502, 503):
        await harness.relay.attempt(
            DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=code, reason=str(code), delay_seconds=0.0
        )
    await harness.relay.sql("update delivery_attempts set snippet = 'body of ' || attempt")
    page = await browser.get(path(accepted))
    assert page.texts('id="response-body"') == ["body of 3"]
    earlier = await browser.get(next(each for each in page.values("href") if each.endswith("attempt=2")))
    assert earlier.texts('id="response-body"') == ["body of 2"]
    assert earlier.values("data-cause") == ["http_503"]


async def test_error_without_a_response_is_stated_once(harness, browser):
    accepted = await dead_event(harness.relay)
    await harness.relay.sql(
        "update delivery_attempts set status_code = null, snippet = null, error_class = 'tls_certificate',"
        " reason = 'tls_certificate: no local issuer'"
    )
    text = (await browser.get(path(accepted))).text
    once = ("tls_certificate", wording.label("tls_certificate"), "no local issuer")
    assert [text.count(each) for each in once] == [0, 1, 1]


@pytest.mark.parametrize(
    ("status", "error_class", "reason", "details"),
    [
        (500, None, "500 (server_error)", []),
        (None, "total_timeout", "total_timeout (timed_out)", []),
        (500, None, "500: the body ended early", ["the body ended early"]),
    ],
)
async def test_pages_show_no_code_of_a_stored_error(harness, browser, status, error_class, reason, details):
    accepted = await dead_event(harness.relay)
    await harness.relay.sql(
        "update delivery_attempts set snippet = null, status_code = $1, error_class = $2, reason = $3",
        *(status, error_class, reason),
    )
    await harness.relay.sql("update deliveries set last_error = $1", reason)
    page, letters = await browser.get(path(accepted)), await browser.get("/console/dead-letters")
    assert page.texts('id="response-detail"') == details
    shown = " ".join([page.text, letters.text, *letters.values("title")])
    assert [code for code in ("server_error", "total_timeout", "timed_out") if code in shown] == []


@pytest.mark.parametrize(
    ("back", "location"),
    [
        ("/console/events?state=failed", "/console/events?state=failed&said=redriven"),
        ("https://elsewhere.example/console/events", "/console/?said=redriven"),
    ],
)
async def test_resend_from_the_panel_returns_to_the_list(harness, browser, back, location):
    accepted = await dead_event(harness.relay)
    panel = await browser.get(f"{path(accepted)}/panel?{urlencode({'back': back})}")
    assert "<h1" not in panel.markup
    assert (await browser.post(*resend_form(panel))).location == location
    assert await harness.relay.sql("select from deliveries where generation = 1")


async def test_confirmed_resend_from_the_panel_returns_to_the_list(harness, browser):
    accepted = await pending_event(harness.relay)
    await deliver(harness)
    panel = await browser.get(f"{path(accepted)}/panel?back=/console/events?type=a")
    confirmation = await browser.get(next(each for each in panel.values("href") if "/resend" in each))
    done = await browser.post(f"{path(accepted)}/resend", form_fields(confirmation))
    assert done.location == "/console/events?type=a&said=resent"


async def test_waiting_delivery_is_sent_now_or_canceled_once_per_form(harness, browser):
    await harness.relay.create(name="ledger")
    url = path(await harness.relay.post_event())
    await harness.relay.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, delay_seconds=600)
    for action, effect in (("send-now", "due_at <= now()"), ("cancel", "canceled_at is not null")):
        link = f"{url}/{action}?consumer=ledger"
        assert link in (await browser.get(url)).values("href")
        fields = form_fields(await browser.get(link)) | {"once": action}
        assert [(await browser.post(f"{url}/{action}", fields)).status for _ in range(2)] == [303, 303]
        assert await harness.relay.count(f"deliveries where {effect}") == 1
    assert (await browser.get(url)).values("data-diagnosis") == ["canceled"]
    assert not (await browser.get(link)).values("data-affected")


async def test_replaced_event_links_to_the_newer_one(harness, browser):
    await harness.relay.create(name="ledger")
    older, newer = await harness.relay.post_event(), await harness.relay.post_event()
    await replace(harness.relay, older, newer)
    page = await browser.get(path(older))
    assert page.values("data-diagnosis") == ["superseded"]
    assert path(newer) in page.values("href")


async def test_replaced_delivery_is_resent_only_by_name_and_still_waits(harness, browser):
    await harness.relay.create(name="ledger", delay_seconds=3600)
    older, newer = await harness.relay.post_event(), await harness.relay.post_event()
    await replace(harness.relay, older, newer)
    url = f"{path(older)}/resend"
    assert [each for each in (await browser.get(path(older))).values("href") if url in each] == [
        f"{url}?consumer=ledger"
    ]
    assert (await browser.get(url)).values("data-unaffected") == ["ledger"]
    named = await browser.get(f"{url}?consumer=ledger")
    assert "scheduled" in named.texts("data-affected")[0]
    await browser.post(url, {"once": "a"}, csrf=named.csrf)
    assert await harness.relay.count("deliveries where replaced_by is not null") == 1
    await browser.post(url, {"once": "b", "consumer": "ledger"}, csrf=named.csrf)
    assert await harness.relay.count("deliveries where status = 'pending' and due_at = scheduled_for") == 2
