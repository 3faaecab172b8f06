"""Tests for `POST /v1/endpoints/{id}/test`, which sends a real event to a single endpoint."""

import asyncio
from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.gateway.api.harness import ENDPOINTS, Harness
from tests.support.failing import gone


async def send_test(harness: Harness, endpoint: Any) -> Any:
    reply = await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")
    assert reply.status == 202, reply
    return reply.json()


async def test_event_goes_only_to_its_endpoint(harness: Harness) -> None:
    await harness.create(name="all", event_types=["*"])
    await harness.create(name="tests", event_types=["relay.test"])
    endpoint = await harness.create(name="ledger", event_types=["invoice.*"])
    accepted = await send_test(harness, endpoint)
    (delivery,) = accepted.pop("deliveries")
    assert (delivery["endpoint_id"], delivery["consumer"]) == (endpoint["id"], "ledger")
    assert accepted.keys() == {"receipt_id", "event_id", "journal_pos", "received_at", "durability"}
    claimed = await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    assert (str(claimed.id), claimed.type) == (delivery["id"], "relay.test")
    receipt = (await harness.get(f"/v1/receipts/{accepted['receipt_id']}")).json()
    assert (receipt["outcome"], receipt["delivery_count"]) == ("delivered", 1)


async def test_event_payload_identifies_endpoint(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    accepted = await send_test(harness, endpoint)
    payload = (await harness.get(f"/v1/receipts/{accepted['receipt_id']}/payload")).json()
    assert payload.pop("message")
    assert payload == {
        "type": "relay.test",
        "endpoint_id": endpoint["id"],
        "consumer": "ledger",
    }


async def test_event_does_not_affect_others_in_its_append(harness: Harness) -> None:
    await harness.create(name="all")
    endpoint = await harness.create(name="ledger", event_types=["nothing.else"])
    responses = await asyncio.gather(
        *[harness.post_event() for _ in range(5)],
        send_test(harness, endpoint),
        *[harness.post_event() for _ in range(5)],
    )
    consumers = [[each["consumer"] for each in response["deliveries"]] for response in responses]
    assert consumers == [["all"]] * 5 + [["ledger"]] + [["all"]] * 5


async def test_published_event_of_the_same_type_is_no_test(harness: Harness) -> None:
    endpoint = await harness.create(ordering="endpoint")
    for _ in range(2):
        await harness.post_event("relay.test")
    await harness.sql("select from advance_order_keys(10, '')")
    assert await harness.count("deliveries where due_at <= now()") == 1
    await gone(harness)
    assert (await harness.get(f"{ENDPOINTS}/{endpoint['id']}")).json()["state"] == "disabled"


async def test_event_shows_its_callers_source(harness: Harness) -> None:
    events = [await send_test(harness, await harness.create()), await harness.post_event()]
    receipts = [(await harness.get(f"/v1/receipts/{each['receipt_id']}")).json() for each in events]
    assert len({each["source"] for each in receipts + await harness.pages("/v1/receipts")}) == 1


async def test_event_waits_while_endpoint_is_paused(harness: Harness) -> None:
    endpoint = await harness.create()
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/pause")
    accepted = await send_test(harness, endpoint)
    (delivery,) = (await harness.get(f"/v1/receipts/{accepted['receipt_id']}")).json()["deliveries"]
    assert delivery["waiting_for"] == "paused"


@pytest.mark.parametrize("endpoint", ["x", "ep_" + "0" * 32])
async def test_unknown_endpoint_returns_404(harness: Harness, endpoint: str) -> None:
    before = await harness.count("receipts")
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint}/test")).code == "not_found"
    assert await harness.count("receipts") == before


async def test_removed_endpoint_returns_404(harness: Harness) -> None:
    endpoint = await harness.create()
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")).code == "not_found"


async def test_other_tenants_endpoint_returns_404(harness: Harness) -> None:
    endpoint = await harness.create()
    await harness.sql("insert into tenants (id, name, partition) values ('acct_other', 'other', 1)")
    await harness.sql("update endpoints set tenant = 'acct_other'")
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")).code == "not_found"
    assert await harness.count("receipts") == 0


async def test_database_outage_returns_503(harness: Harness) -> None:
    endpoint = await harness.create()
    await harness.database.close()
    assert (await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/test")).code == "database_unavailable"
