"""Tests for event subjects and the erasure routes."""

import json

from relay.domain.delivery.lifecycle import DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.api.harness import JSON
from tests.support.asgi import call
from tests.support.database import tables_containing

SUBJECT = "ada@example.com"
CLOUDEVENT = {"specversion": "1.0", "id": "1", "source": "/billing", "type": "invoice.paid"}


async def post(harness, path, value, *headers):
    return await call(harness.app, "POST", path, headers=headers, body=json.dumps(value).encode())


async def test_erased_payload_is_gone_everywhere(harness):
    await harness.create()
    accepted = (await harness.send("POST", "/v1/events", {"type": "invoice.paid", "name": "Lovelace"})).json()
    receipt, delivery = f"/v1/receipts/{accepted['receipt_id']}", f"/v1/deliveries/{accepted['deliveries'][0]['id']}"
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, reason="HTTP 500: Lovelace")
    await call(harness.app, "POST", f"{delivery}/redrive", headers=[("Idempotency-Key", "again")])
    assert await tables_containing(harness, "Lovelace") == {
        "journal",
        "deliveries",
        "delivery_attempts",
        "request_keys",
    }

    assert [(await harness.send("DELETE", f"{receipt}/payload")).status for _ in range(2)] == [204, 204]
    assert await tables_containing(harness, "Lovelace") == await tables_containing(harness, "thanks") == set()
    gone = await harness.get(f"{receipt}/payload")
    assert (gone.status, gone.json()["code"]) == (410, "payload_erased")
    shown = (await harness.get(receipt)).json()
    assert (shown["outcome"], shown["deliveries"][0]["reason"]) == ("closed_incomplete", "erased")
    assert shown["erased_at"] is not None
    assert [(await harness.send("POST", f"{each}/redrive")).status for each in (receipt, delivery)] == [409, 409]
    assert (await harness.get("/v1/dead-letters")).json()["data"] == []
    (entry,) = (await harness.get("/v1/audit?action=payload.erase")).json()["data"]
    assert entry["subject"] == accepted["receipt_id"]


async def test_subject_works_on_every_ingest_route_and_is_never_stored(harness):
    header, item = ("Relay-Subject", SUBJECT), {"type": "invoice.paid", "payload": 1}
    binary = [(f"ce-{name}", value) for name, value in CLOUDEVENT.items()]
    await post(harness, "/v1/events", item, JSON, header)
    await post(harness, "/v1/events", 1, JSON, header, *binary)
    await post(
        harness, "/v1/events", {**CLOUDEVENT, "id": "2"}, ("Content-Type", "application/cloudevents+json"), header
    )
    batch_type = ("Content-Type", "application/cloudevents-batch+json")
    await post(harness, "/v1/events", [{**CLOUDEVENT, "id": "3"}], batch_type, header)
    await post(harness, "/v1/events/batch", [item, {**item, "subject": "bob"}], JSON, header)
    await post(harness, "/v1/events/batch", [item, {**item, "subject": SUBJECT}], JSON)

    reply = await harness.send("POST", "/v1/erasures", {"subject": SUBJECT})
    erasure = reply.json()
    assert (reply.status, erasure["status"], erasure["total"], erasure["count"]) == (202, "done", 6, 6)
    assert (await harness.get(f"/v1/erasures/{erasure['id']}")).json() == erasure
    assert len(await harness.sql("select from journal where erased_at is null")) == 2
    (entry,) = (await harness.get("/v1/audit?action=erasure.create")).json()["data"]
    assert entry["subject"] == erasure["id"]
    assert await tables_containing(harness, SUBJECT) == set()


async def test_invalid_subject_is_rejected(harness):
    item = {"type": "invoice.paid", "payload": 1}
    for values in ([""], ["x" * 256], ["ada", "bob"]):
        reply = await post(harness, "/v1/events", item, JSON, *(("Relay-Subject", each) for each in values))
        assert (reply.status, reply.json()["code"]) == (400, "malformed")
    for value in (7, "", " ada", "a\x00", "\ud800", "x" * 256):
        (result,) = (await post(harness, "/v1/events/batch", [{**item, "subject": value}], JSON)).json()["data"]
        assert result["error"]["code"] == "malformed"
        assert (await harness.send("POST", "/v1/erasures", {"subject": value})).status in {400, 422}
    assert (await harness.send("POST", "/v1/erasures", {"subject": None})).status == 422
    assert await harness.count("journal") == await harness.count("erasures") == 0
