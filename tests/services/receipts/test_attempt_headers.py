"""Tests for the request and response headers of attempts."""

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.transports.registry import prepare
from tests.support.database import tables_containing


async def test_request_is_reconstructed_and_response_headers_are_erased(harness):
    endpoint = await harness.create(headers={"X-Team": "hunter2"})
    accepted = await harness.post_event()
    claimed = await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS, response_headers="x-user: Lovelace")

    async def attempt():
        return (await harness.get(f"/v1/deliveries/{claimed.id}")).json()["attempts"][0]

    shown = await attempt()
    headers = shown["request"]["headers"]
    destination = (await harness.destinations.read([claimed.endpoint_id]))[claimed.endpoint_id]
    prepared = prepare(destination, user_agent=headers["User-Agent"], timeout_seconds=1, platforms=None)
    sent = dict(prepared.request(claimed, timestamp=int(headers["Relay-Timestamp"]), entropy=b"1" * 24).headers)
    del sent["traceparent"]
    assert headers == sent | {"Relay-Signature": "v1=***", "X-Team": "***"}
    assert (shown["response_headers"], shown["request"]["endpoint_changed"]) == ({"x-user": "Lovelace"}, False)
    (listed,) = await harness.pages(f"/v1/endpoints/{endpoint['id']}/deliveries")
    assert (listed["type"], listed["event_id"]) == ("invoice.paid", claimed.event_id)

    await harness.send("PATCH", f"/v1/endpoints/{endpoint['id']}", {"method": "PUT"})
    assert (await attempt())["request"]["endpoint_changed"]

    await harness.send("DELETE", f"/v1/receipts/{accepted['receipt_id']}/payload")
    assert await tables_containing(harness, "Lovelace") == set()
    assert (await attempt())["request"] is None
