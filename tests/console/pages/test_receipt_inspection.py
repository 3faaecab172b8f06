"""Test resending a delivered event, and the requests and responses on a receipt's page."""

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass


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


async def test_receipt_shows_payload_first_then_masked_headers_and_curl(harness, browser):
    endpoint = await harness.relay.create(name="ledger", headers={"X-Team": "hunter2"})
    accepted = await harness.relay.post_event()
    await deliver(harness)
    page = await browser.get(f"/console/receipts/{accepted['receipt_id']}")
    assert page.markup.index('id="summary"') < page.markup.index('id="payload"') < page.markup.index('id="line"')
    assert "x-trace: &lt;b&gt;t-17" in page.markup
    (curl,) = page.texts('id="curl-')
    assert "-H 'X-Team: ***'" in curl
    assert """--data-raw '{"type": "invoice.paid"}'""" in curl
    assert "hunter2" not in page.markup

    page = await browser.get(f"/console/endpoints/{endpoint['id']}")
    assert page.texts("data-endpoint-url") == [endpoint["url"]]
    assert accepted["event_id"] in page.text
    assert "ledger" in (await browser.get("/console/endpoints?search=edg")).text
    assert (await browser.get("/console/endpoints?search=other")).is_empty
