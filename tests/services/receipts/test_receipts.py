"""Tests for reading receipts, payloads and deliveries."""

import hashlib
import re
from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from tests.gateway.api.harness import ENDPOINTS, JSON, Harness
from tests.support.asgi import call

TIMESTAMP = re.compile(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z")


async def get_receipt(harness: Harness, accepted: Any) -> Any:
    """Fetch the receipt of an accepted event."""
    reply = await harness.get(f"/v1/receipts/{accepted['receipt_id']}")
    assert reply.status == 200, reply
    return reply.json()


async def get_delivery(harness: Harness, accepted: Any) -> Any:
    """Fetch the first delivery of an accepted event, with its attempts."""
    reply = await harness.get(f"/v1/deliveries/{accepted['deliveries'][0]['id']}")
    assert reply.status == 200, reply
    return reply.json()


def timeline_steps(view: Any) -> list[tuple[str, str]]:
    return [(entry["boundary"], entry["what"]) for entry in view["timeline"]]


UNTIL_ROUTED = [
    ("B1", "checked"),
    ("B1", "receipt_assigned"),
    ("B2", "committed"),
    ("B2", "confirmed"),
    ("B1", "accepted"),
    ("B3", "routed"),
]


async def test_receipt_has_envelope_and_deliveries(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    accepted = await harness.post_event(Idempotency_Key="order-17")
    view = await get_receipt(harness, accepted)
    (delivery,) = view.pop("deliveries")
    assert TIMESTAMP.fullmatch(delivery.pop("next_attempt_at"))
    assert delivery == {
        "state": "pending",
        "acked_via": None,
        "acked_by": None,
        "canceled_by": None,
        "replaced_by": None,
        "replaced_by_event_id": None,
        "scheduled_for": None,
        "canceled": False,
        "history_omitted": False,
        "id": accepted["deliveries"][0]["id"],
        "endpoint_id": endpoint["id"],
        "consumer": "ledger",
        "status": "pending",
        "attempts": 0,
        "generation": 0,
        "acked_at": None,
        "waiting_for": None,
        "waiting_for_event": None,
        "reason": None,
        "boundary": "B3",
        "last_error": None,
        "redriven_at": None,
        "discarded_at": None,
        "endpoint_state": "active",
    }
    assert timeline_steps(view) == UNTIL_ROUTED
    offsets = [entry["at_ms"] for entry in view.pop("timeline")]
    assert offsets == sorted(offsets)
    assert view.pop("rules_version") > 1
    assert view.pop("diagnosis").keys() == {"code", "text"}
    assert view.pop("query") is None
    body = b'{"type": "invoice.paid"}'
    assert view == {
        "deliver_at": None,
        "channels": [],
        "match": None,
        "receipt_id": accepted["receipt_id"],
        "event_id": "order-17",
        "type": "invoice.paid",
        "schema": None,
        "erased_at": None,
        "tenant": "acct_default",
        "source": "anonymous",
        "test": False,
        "received_at": accepted["received_at"],
        "journal_pos": accepted["journal_pos"],
        "content_type": "application/json",
        "payload_sha256": hashlib.sha256(body).hexdigest(),
        "payload_bytes": len(body),
        "state": "open",
        "canceled_at": None,
        "outcome": None,
        "reason": None,
        "closed_at": None,
        "delivery_count": 1,
        "discarded": 0,
    }


async def test_accepted_time_equals_confirmation_time(harness: Harness) -> None:
    view = await get_receipt(harness, await harness.post_event())
    at_ms = {entry["what"]: entry["at_ms"] for entry in view["timeline"]}
    assert at_ms["accepted"] == at_ms["confirmed"]
    assert at_ms["accepted"] >= at_ms["receipt_assigned"]


async def test_void_event_is_hidden_everywhere(harness: Harness) -> None:
    endpoint = await harness.create()
    accepted = await harness.post_event()
    await harness.sql("update deliveries set status = 'void'")
    await harness.sql("update receipts set void_at = now()")
    receipt_id, delivery_id = accepted["receipt_id"], accepted["deliveries"][0]["id"]
    for path in (
        f"/v1/receipts/{receipt_id}",
        f"/v1/receipts/{receipt_id}/payload",
        f"/v1/receipts/{receipt_id}/wait?timeout=0",
        f"/v1/deliveries/{delivery_id}",
    ):
        assert (await harness.get(path)).status == 404, path
    for path in (
        "/v1/receipts",
        "/v1/receipts?state=open",
        "/v1/receipts?type=invoice.paid",
        f"/v1/receipts?event_id={accepted['event_id']}",
        f"/v1/receipts?consumer={endpoint['name']}",
        f"/v1/endpoints/{endpoint['id']}/deliveries",
        "/v1/dead-letters",
    ):
        assert (await harness.get(path)).json()["data"] == [], path
    assert (await harness.send("POST", f"/v1/receipts/{receipt_id}/redrive")).status == 404
    assert (await harness.send("POST", f"/v1/deliveries/{delivery_id}/redrive")).status == 404


async def test_delivered_receipt_is_closed_with_full_timeline(harness: Harness) -> None:
    await harness.create(name="ledger")
    accepted = await harness.post_event()
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    view = await get_receipt(harness, accepted)
    assert (view["state"], view["outcome"]) == ("closed", "delivered")
    assert TIMESTAMP.fullmatch(view["closed_at"])
    assert timeline_steps(view) == [*UNTIL_ROUTED, ("B4", "acked"), ("B4", "closed")]
    assert [entry["consumer"] for entry in view["timeline"]] == [None] * 6 + ["ledger", None]
    (delivery,) = view["deliveries"]
    assert (delivery["status"], delivery["boundary"], delivery["attempts"]) == ("delivered", "B4", 1)
    assert (delivery["waiting_for"], delivery["next_attempt_at"]) == (None, None)
    assert TIMESTAMP.fullmatch(delivery["acked_at"])


async def test_retrying_delivery_reports_next_attempt(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    await harness.attempt(
        DeliveryTransition.RETRY,
        OutcomeClass.RETRYABLE,
        status_code=503,
        reason="503 from the endpoint",
        delay_seconds=60.0,
    )
    (delivery,) = (await get_receipt(harness, accepted))["deliveries"]
    assert (delivery["status"], delivery["waiting_for"], delivery["attempts"]) == ("pending", "retry", 1)
    assert delivery["next_attempt_at"] > accepted["received_at"]
    assert delivery["last_error"]


async def test_dead_letter_keeps_receipt_open_and_has_reason(harness: Harness) -> None:
    await harness.create(name="ledger")
    accepted = await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=404,
        dead_reason=DeadReason.PERMANENT_FAILURE,
        reason="404",
    )
    view = await get_receipt(harness, accepted)
    (delivery,) = view["deliveries"]
    assert (view["state"], view["outcome"]) == ("open", None)
    assert (delivery["status"], delivery["reason"], delivery["boundary"]) == ("dead", "permanent_failure", "B3")
    assert (delivery["waiting_for"], delivery["next_attempt_at"]) == (None, None)
    assert timeline_steps(view)[-1] == ("B3", "dead_lettered")


@pytest.mark.parametrize("state", ["paused", "disabled"])
async def test_delivery_to_inactive_endpoint_reports_paused(harness: Harness, state: str) -> None:
    endpoint = await harness.create()
    accepted = await harness.post_event()
    await harness.send("POST", f"{ENDPOINTS}/{endpoint['id']}/pause")
    await harness.sql("update endpoints set status = $1::text::endpoint_status", state)
    (delivery,) = (await get_receipt(harness, accepted))["deliveries"]
    assert (delivery["waiting_for"], delivery["next_attempt_at"]) == ("paused", None)


async def test_held_delivery_reports_reason_and_end_time(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    await harness.sql("update endpoint_state set held_until = now() + interval '1 hour', held_reason = 'retry_after'")
    (delivery,) = (await get_receipt(harness, accepted))["deliveries"]
    (row,) = await harness.sql("select held_until from endpoint_state")
    assert delivery["waiting_for"] == "retry_after"
    assert delivery["next_attempt_at"] == row["held_until"].isoformat(timespec="milliseconds")[:23] + "Z"


async def test_in_flight_delivery_has_no_wait_reason(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    await harness.claim()
    (delivery,) = (await get_receipt(harness, accepted))["deliveries"]
    assert (delivery["status"], delivery["waiting_for"], delivery["next_attempt_at"]) == ("in_flight", None, None)


async def test_received_delivery_waits_for_ack(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    await harness.attempt(DeliveryTransition.RECEIVE, OutcomeClass.SUCCESS)
    (delivery,) = (await get_receipt(harness, accepted))["deliveries"]
    assert (delivery["status"], delivery["waiting_for"], delivery["boundary"]) == ("in_flight", "ack", "B4")


async def test_unrouted_event_reports_no_route(harness: Harness) -> None:
    view = await get_receipt(harness, await harness.post_event())
    assert (view["state"], view["reason"], view["deliveries"]) == ("open", "no_route", [])
    assert timeline_steps(view) == [*UNTIL_ROUTED[:-1], ("B3", "dead_lettered")]


async def test_delivery_keeps_name_of_removed_endpoint(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    accepted = await harness.post_event()
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    (delivery,) = (await get_receipt(harness, accepted))["deliveries"]
    assert (delivery["consumer"], delivery["status"], delivery["reason"]) == ("ledger", "dead", "endpoint_removed")


async def test_delivery_lists_every_attempt(harness: Harness) -> None:
    await harness.create(name="ledger")
    accepted = await harness.post_event()
    await harness.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=503, reason="server_error")
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    view = await get_delivery(harness, accepted)
    assert (view["receipt_id"], view["consumer"], view["status"]) == (accepted["receipt_id"], "ledger", "delivered")
    assert view["attempt_count"] == 2
    first, second = view["attempts"]
    assert (first["attempt"], first["outcome_class"], first["status_code"], first["reason"]) == (
        (1, "retryable", 503, "server_error")
    )
    assert TIMESTAMP.fullmatch(second.pop("at"))
    assert (second.pop("request")["method"], second.pop("response_headers")) == ("POST", {})
    assert second == {
        "transformation": None,
        "attempt": 2,
        "generation": 0,
        "outcome_class": "success",
        "reason": None,
        "deferred_for_ms": None,
        "status_code": 200,
        "error_class": None,
        "snippet": "thanks",
        "wait_ms": 1.0,
        "connect_ms": 2.0,
        "send_ms": 0.5,
        "first_byte_ms": 3.0,
        "total_ms": 7.0,
        "display_url": "https://example.com/hook",
    }


async def test_expired_lease_appears_as_attempt(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    claimed = await harness.claim()
    await harness.sql("update deliveries set lease_until = now() - interval '1 second'")
    assert await harness.queue.reap(batch=10) == 1
    view = await get_delivery(harness, accepted)
    (lost,) = view["attempts"]
    assert (lost["attempt"], lost["generation"], lost["outcome_class"]) == (claimed.attempt, 0, "retryable")
    assert (lost["error_class"], lost["status_code"], lost["total_ms"]) == ("lease_expired", None, None)
    assert view["last_error"] == lost["reason"]
    assert lost["reason"].startswith("lease_expired")
    assert (view["status"], view["waiting_for"], view["attempt_count"]) == ("pending", "retry", 1)


async def test_new_delivery_has_no_attempts(harness: Harness) -> None:
    await harness.create()
    view = await get_delivery(harness, await harness.post_event())
    assert (view["attempts"], view["attempt_count"]) == ([], 0)


@pytest.mark.parametrize(
    ("content_type", "body"),
    [
        ("application/json; charset=utf-8", b'{"a":1e400, "a":"\\ud800"}'),
        ("text/html", b"<script>alert(1)</script>"),
        ("text/plain", bytes(range(256))),
        ("image/svg+xml", b"<svg onload=alert(3)>"),
        ("nonsense", b""),
    ],
)
async def test_payload_is_returned_verbatim_as_sandboxed_attachment(
    harness: Harness, content_type: str, body: bytes
) -> None:
    headers = [("Relay-Event-Type", "a"), ("Content-Type", content_type)]
    accepted = (await call(harness.app, "POST", "/v1/events", headers=headers, body=body)).json()
    reply = await harness.get(f"/v1/receipts/{accepted['receipt_id']}/payload")
    assert (reply.status, reply.body, reply.headers["content-type"]) == (200, body, content_type)
    assert reply.headers["x-content-type-options"] == "nosniff"
    assert reply.headers["content-disposition"].startswith("attachment")
    assert "sandbox" in reply.headers["content-security-policy"]


@pytest.mark.parametrize(
    "path",
    [
        "receipts/rcp_" + "0" * 32,
        "receipts/rcp_" + "f" * 32,
        "receipts/rcp_",
        "receipts/x",
        "receipts/ep_" + "0" * 32,
        "receipts/rcp_" + "0" * 32 + "/payload",
        "receipts/x/payload",
        "deliveries/00000000-0000-0000-0000-000000000000",
        "deliveries/ffffffff-ffff-ffff-ffff-ffffffffffff",
        "deliveries/00000000000000000000000000000000",
        "deliveries/{00000000-0000-0000-0000-000000000000}",
        "deliveries/urn:uuid:00000000-0000-0000-0000-000000000000",
        "deliveries/x",
        "deliveries/\x00",
    ],
)
async def test_unknown_id_returns_404(harness: Harness, path: str) -> None:
    reply = await harness.get(f"/v1/{path}")
    assert (reply.status, reply.code) == (404, "not_found")


async def test_other_tenants_resources_return_404(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    await harness.sql("insert into tenants (id, name, partition) values ('acct_other', 'other', 1)")
    for table in ("journal", "receipts", "deliveries"):
        await harness.sql(f"update {table} set tenant = 'acct_other'")  # noqa: S608 - the table names are constants
    paths = [
        f"/v1/receipts/{accepted['receipt_id']}",
        f"/v1/receipts/{accepted['receipt_id']}/payload",
        f"/v1/deliveries/{accepted['deliveries'][0]['id']}",
    ]
    assert [(await harness.get(path)).status for path in paths] == [404] * 3


async def test_database_outage_returns_503(harness: Harness) -> None:
    accepted = await harness.post_event()
    await harness.database.close()
    assert (await harness.get(f"/v1/receipts/{accepted['receipt_id']}")).code == "database_unavailable"


async def test_rejected_event_has_no_receipt(harness: Harness) -> None:
    assert (await call(harness.app, "POST", "/v1/events", headers=[JSON], body=b"{}")).status == 400
    assert await harness.count("receipts") == 0


async def test_delivery_with_too_many_attempts_shows_the_latest_and_says_so(harness):
    await harness.create()
    accepted = await harness.post_event()
    for first, last, expected in ((1, 1000, (1, 1000, False)), (1001, 1001, (2, 1001, True))):
        await harness.sql(
            "insert into delivery_attempts (delivery_id, at, lease_token, attempt, generation, outcome_class)"
            " select d.id, d.due_at + n * interval '1 ms', d.id, n, 0, 'retryable'"
            " from deliveries d, generate_series($1::integer, $2) n",
            first,
            last,
        )
        view = await get_delivery(harness, accepted)
        assert (view["attempts"][0]["attempt"], view["attempts"][-1]["attempt"], view["incomplete"]) == expected
