"""Tests for listing, re-driving and discarding dead letters."""

import asyncio
import hashlib
import json
import os
from datetime import datetime
from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import IdempotentReplay, ReceiptsClosed, ReceiptsRedriven
from relay.store.dead_letters.redrive import RedriveStore, RedriveTransaction
from relay.store.request_keys.atomic import RequestKey
from relay.store.request_keys.outcomes import StoredResponse
from tests.gateway.api.harness import DEADLINE, ENDPOINTS, JSON, Harness
from tests.support.asgi import Reply, call

DEAD_LETTERS = "/v1/dead-letters"
UNKNOWN_RECEIPT = "rcp_" + "0" * 32


async def dead_letter(harness: Harness) -> Any:
    """Post an event and dead-letter its only delivery."""
    accepted = await harness.post_event()
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=404,
        reason="404 (rejected)",
        dead_reason=DeadReason.PERMANENT_FAILURE,
    )
    return accepted


async def deliver(harness: Harness) -> Any:
    accepted = await harness.post_event()
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    return accepted


async def get_receipt(harness: Harness, accepted: Any) -> Any:
    return (await harness.get(f"/v1/receipts/{accepted['receipt_id']}")).json()


def timeline_steps(view: Any) -> list[str]:
    return [entry["what"] for entry in view["timeline"] if entry["what"] not in _UNTIL_ROUTED]


_UNTIL_ROUTED = {"checked", "receipt_assigned", "committed", "confirmed", "accepted", "routed"}


async def post(harness: Harness, path: str, value: object = None, key: str | None = None) -> Reply:
    headers = [JSON] if value is not None else []
    if key is not None:
        headers.append(("Idempotency-Key", key))
    body = b"" if value is None else json.dumps(value).encode()
    return await call(harness.app, "POST", path, headers=headers, body=body)


async def test_redrive_resends_dead_receipt(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger")
    accepted = await dead_letter(harness)
    reply = await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    delivery = accepted["deliveries"][0]["id"]
    assert reply.status == 202
    assert reply.json() == {
        "receipt_id": accepted["receipt_id"],
        "redriven": [{"id": delivery, "endpoint_id": endpoint["id"], "consumer": "ledger", "generation": 1}],
    }
    view = await get_receipt(harness, accepted)
    (redriven,) = view["deliveries"]
    assert (redriven["status"], redriven["generation"], redriven["waiting_for"], redriven["reason"]) == (
        "pending",
        1,
        "retry",
        None,
    )
    assert redriven["redriven_at"] is not None
    assert timeline_steps(view) == ["dead_lettered", "redriven"]
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    view = await get_receipt(harness, accepted)
    assert view["outcome"] == "delivered_after_redrive"
    assert timeline_steps(view) == ["dead_lettered", "redriven", "acked", "closed"]


async def test_redrive_of_delivered_receipt_does_nothing(harness: Harness) -> None:
    await harness.create()
    accepted = await deliver(harness)
    reply = await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    assert (reply.status, reply.json()["redriven"]) == (202, [])
    assert (await get_receipt(harness, accepted))["state"] == "closed"


async def test_redrive_to_one_consumer_leaves_others(harness: Harness) -> None:
    await harness.create(name="ledger")
    await harness.create(name="mailer")
    accepted = await harness.post_event()
    await harness.sql("update deliveries set status = 'dead', dead_at = now(), dead_reason = 'exhausted'")
    reply = await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive", {"consumer": "mailer"})
    assert [each["consumer"] for each in reply.json()["redriven"]] == ["mailer"]
    delivery = {each["consumer"]: each["status"] for each in (await get_receipt(harness, accepted))["deliveries"]}
    assert delivery == {"ledger": "dead", "mailer": "pending"}


async def test_redrive_routes_unrouted_event(harness: Harness) -> None:
    accepted = await harness.post_event()
    assert (await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive")).json()["redriven"] == []
    await harness.create(name="ledger")
    reply = await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    assert [(each["consumer"], each["generation"]) for each in reply.json()["redriven"]] == [("ledger", 0)]
    view = await get_receipt(harness, accepted)
    assert (view["reason"], view["delivery_count"], timeline_steps(view)) == (None, 1, ["dead_lettered", "redriven"])


async def test_redrive_routes_unrouted_event_to_named_consumer(harness: Harness) -> None:
    """Only the named endpoint gets it. Naming one that does not subscribe to the type is an error, not an empty 202."""
    accepted = await harness.post_event()
    await harness.create(name="ledger")
    await harness.create(name="mailer")
    await harness.create(name="users", event_types=["user.*"])
    path = f"/v1/receipts/{accepted['receipt_id']}/redrive"
    rejected = await post(harness, path, {"consumer": "users"})
    assert (rejected.status, rejected.code) == (409, "not_redrivable")
    assert "invoice.paid" in rejected.json()["detail"]
    reply = await post(harness, path, {"consumer": "mailer"})
    assert [each["consumer"] for each in reply.json()["redriven"]] == ["mailer"]
    assert [each["consumer"] for each in (await get_receipt(harness, accepted))["deliveries"]] == ["mailer"]


async def test_timeline_keeps_history_across_redrives(harness: Harness) -> None:
    accepted = await harness.post_event()
    await harness.create(name="ledger")
    await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    await harness.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    view = await get_receipt(harness, accepted)
    assert [each["generation"] for each in view["deliveries"]] == [1]
    assert timeline_steps(view) == ["dead_lettered", "redriven", "dead_lettered", "redriven"]


async def test_delivered_delivery_can_be_redriven(harness: Harness) -> None:
    await harness.create()
    accepted = await deliver(harness)
    delivery = accepted["deliveries"][0]["id"]
    reply = await post(harness, f"/v1/deliveries/{delivery}/redrive")
    assert reply.status == 202
    view = reply.json()
    assert (view["id"], view["receipt_id"]) == (delivery, accepted["receipt_id"])
    assert (view["status"], view["generation"], view["acked_at"]) == ("pending", 1, None)
    assert (await get_receipt(harness, accepted))["state"] == "open"
    claimed = await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    assert str(claimed.id) == delivery
    assert (await get_receipt(harness, accepted))["outcome"] == "delivered_after_redrive"


async def test_in_flight_delivery_cannot_be_redriven(harness: Harness) -> None:
    await harness.create()
    accepted = await harness.post_event()
    await harness.claim()
    reply = await post(harness, f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive")
    assert (reply.status, reply.code) == (409, "not_redrivable")


HELD = {
    "paused": "update endpoints set status = 'paused'",
    "disabled": "update endpoints set status = 'disabled', status_cause = 'gone'",
    "probe in flight": "update endpoint_state set breaker = 'half_open', probe_until = now() + interval '1 hour'",
    "held by a 429": "update endpoint_state set held_until = now() + interval '1 hour', held_reason = 'retry_after'",
}


@pytest.mark.parametrize(
    ("held", "waiting_for"), [*zip(HELD, ("paused", "paused", "breaker", "retry_after"), strict=True)]
)
async def test_redrive_to_blocked_endpoint_reports_wait_reason(harness: Harness, held: str, waiting_for: str) -> None:
    """A 202 does not promise an immediate send. The delivery reports the block and is sent once it is lifted."""
    await harness.create()
    accepted = await dead_letter(harness)
    await harness.sql(HELD[held])
    reply = await post(harness, f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive")
    assert (reply.status, reply.json()["status"], reply.json()["waiting_for"]) == (202, "pending", waiting_for)
    assert (await get_receipt(harness, accepted))["deliveries"][0]["waiting_for"] == waiting_for
    await harness.sql("update endpoints set status = 'active'")
    await harness.sql("update endpoint_state set held_until = null, held_reason = null, breaker = 'closed'")
    claimed = await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    assert (claimed.generation, claimed.attempt) == (1, 2)


async def test_removed_endpoints_delivery_cannot_be_redriven(harness: Harness) -> None:
    endpoint = await harness.create()
    accepted = await dead_letter(harness)
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    reply = await post(harness, f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive")
    assert (reply.status, reply.code) == (409, "not_redrivable")


async def test_dead_letter_list_fields(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger", event_types=["invoice.*"])
    accepted = await dead_letter(harness)
    unrouted = await harness.post_event("unmatched.event")
    newer, older = await harness.pages(DEAD_LETTERS)
    assert (newer["receipt_id"], newer["reason"]) == (unrouted["receipt_id"], "no_route")
    assert (newer["delivery_id"], newer["endpoint_id"], newer["consumer"]) == (None, None, None)
    assert older.pop("dead_at") <= newer["dead_at"]
    assert older == {
        "tenant": "acct_default",
        "receipt_id": accepted["receipt_id"],
        "delivery_id": accepted["deliveries"][0]["id"],
        "endpoint_id": endpoint["id"],
        "consumer": "ledger",
        "removed": False,
        "type": "invoice.paid",
        "event_id": accepted["event_id"],
        "reason": "permanent_failure",
        "boundary": "B3",
        "last_error": older["last_error"],
        "attempts": 1,
        "display_url": "https://example.com/hook",
        "state": "dead",
        "test": False,
    }


async def test_paging_lists_tied_dead_letters_once_during_writes(harness: Harness) -> None:
    await harness.create(name="ledger", event_types=["invoice.*"])
    existing = {event["receipt_id"] for event in await harness.post_batch(120)}
    existing |= {event["receipt_id"] for event in await harness.post_batch(30, "unmatched.event")}
    redriven = await harness.post_batch(100)
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = '2026-11-30T09:00Z'")
    await harness.sql("update receipts set unrouted_at = '2026-11-30T09:00Z' where unrouted_at is not null")

    async def between_pages() -> None:
        for _ in range(5):
            await post(harness, f"/v1/receipts/{redriven.pop()['receipt_id']}/redrive")
        await harness.post_batch(10, "unmatched.event")
        await harness.post_batch(10)
        await harness.sql(
            "update deliveries set status = 'dead', dead_reason = 'refused', dead_at = now()"
            " where id in (select id from deliveries where status = 'pending' order by id desc limit 5)"
        )

    listed = await harness.pages(DEAD_LETTERS, 50, between_pages)
    ids = [letter["receipt_id"] for letter in listed]
    assert len(set(ids)) == len(ids)
    assert existing <= set(ids)


@pytest.mark.parametrize(
    ("query", "reasons"),
    [
        ("", ["no_route", "permanent_failure"]),
        ("consumer=ledger", ["permanent_failure"]),
        ("reason=no_route", ["no_route"]),
        ("reason=permanent_failure", ["permanent_failure"]),
        ("reason=refused", []),
        ("type=invoice.*", ["permanent_failure"]),
        ("type=unmatched.event", ["no_route"]),
        ("since=2020-01-01T00:00:00Z&type=*", ["no_route", "permanent_failure"]),
        ("since=2999-01-01T00:00:00Z", []),
        ("consumer=ledger&reason=no_route", []),
    ],
)
async def test_filter_selects_same_for_list_dry_run_and_discard(
    harness: Harness, query: str, reasons: list[str]
) -> None:
    await harness.create(name="ledger", event_types=["invoice.*"])
    await dead_letter(harness)
    await harness.post_event("unmatched.event")
    assert [letter["reason"] for letter in await harness.pages(f"{DEAD_LETTERS}?{query}")] == reasons
    requested = dict(part.split("=") for part in query.split("&") if part)
    counted = await post(harness, f"{DEAD_LETTERS}/discard", {**requested, "dry_run": True})
    assert bulk_result(counted) == {"dry_run": True, "count": len(reasons), "more": False, "next_cursor": None}
    assert len(await harness.pages(DEAD_LETTERS)) == 2
    discarded = await post(harness, f"{DEAD_LETTERS}/discard", requested)
    assert (discarded.status, bulk_result(discarded)) == (
        202,
        {"dry_run": False, "count": len(reasons), "more": False, "next_cursor": None},
    )
    assert len(await harness.pages(DEAD_LETTERS)) == 2 - len(reasons)


async def test_bulk_redrive_honors_limit(harness: Harness) -> None:
    await harness.create(name="ledger")
    await harness.post_batch(5)
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    responses = [(await post(harness, f"{DEAD_LETTERS}/redrive", {"limit": 2})).json() for _ in range(3)]
    assert [(each["count"], each["more"]) for each in responses] == [(2, True), (2, True), (1, False)]
    assert (await harness.get(DEAD_LETTERS)).json()["data"] == []


def bulk_result(reply: Reply) -> dict[str, Any]:
    """Return a bulk response without its `as_of` timestamp."""
    return {name: value for name, value in reply.json().items() if name != "as_of"}


async def test_until_excludes_later_dead_letters(harness: Harness) -> None:
    await harness.create()
    await harness.post_batch(3)
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    until = (await post(harness, f"{DEAD_LETTERS}/redrive", {"dry_run": True})).json()["as_of"]
    await harness.sql(
        "update deliveries set dead_at = $1::timestamptz where id = (select id from deliveries order by id limit 1)",
        datetime.fromisoformat(until),
    )
    requested = {"until": until, "limit": 1}
    first = (await post(harness, f"{DEAD_LETTERS}/redrive", requested)).json()
    assert (first["count"], first["more"]) == (1, True)
    await harness.sql(
        "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() + interval '1 second'"
        " where status = 'pending'"
    )
    second = (await post(harness, f"{DEAD_LETTERS}/redrive", {**requested, "cursor": first["next_cursor"]})).json()
    assert (second["count"], second["more"]) == (1, False)
    assert len(await harness.pages(f"{DEAD_LETTERS}?until={until}")) == 0
    assert len(await harness.pages(DEAD_LETTERS)) == 2


@pytest.mark.parametrize("call", ["redrive", "discard"])
async def test_manuals_loop_handles_each_earlier_dead_letter_once(harness: Harness, call: str) -> None:
    """Follow the loop in docs/reference/rules.md, while every delivery that is pending fails again."""
    fail = "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() where status = 'pending'"
    await harness.create()
    await harness.post_batch(3)
    await harness.sql(fail)

    first = response = (await post(harness, f"{DEAD_LETTERS}/{call}", {"limit": 1})).json()
    counts = [first["count"]]
    while response["more"]:
        await harness.post_event()
        await harness.sql(fail)
        body = {"limit": 1, "cursor": response["next_cursor"], "until": first["as_of"]}
        reply = await post(harness, f"{DEAD_LETTERS}/{call}", body)
        assert reply.status == 202, reply
        response = reply.json()
        counts.append(response["count"])

    assert counts == [1, 1, 1]


@pytest.mark.parametrize("call", ["redrive", "discard"])
async def test_receipt_and_consumer_select_one_dead_letter(harness: Harness, call: str) -> None:
    await harness.create(name="ledger")
    await harness.create(name="mailer")
    accepted, _ = await harness.post_batch(2)
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    one = {"receipt_id": accepted["receipt_id"], "consumer": "mailer"}
    listed = await harness.pages(f"{DEAD_LETTERS}?receipt_id={accepted['receipt_id']}", 1)
    assert {each["consumer"] for each in listed} == {"ledger", "mailer"}
    assert (await post(harness, f"{DEAD_LETTERS}/{call}", one)).json()["count"] == 1
    remaining = await harness.pages(DEAD_LETTERS)
    assert len(remaining) == 3
    assert ("mailer", one["receipt_id"]) not in {(each["consumer"], each["receipt_id"]) for each in remaining}
    (entry,) = (await harness.get(f"/v1/audit?subject={one['receipt_id']}")).json()["data"]
    assert entry["details"] == {"count": 1, "consumer": "mailer"}


async def test_dead_letters_are_grouped_by_consumer_and_reason(harness: Harness) -> None:
    endpoint = await harness.create(name="ledger", event_types=["invoice.*"])
    await dead_letter(harness)
    await harness.post_event("unmatched.event")
    page = (await harness.get(f"{DEAD_LETTERS}/groups")).json()
    assert [(each["consumer"], each["reason"], each["count"], each["more"]) for each in page["data"]] == [
        (None, "no_route", 1, False),
        ("ledger", "permanent_failure", 1, False),
    ]
    assert page["data"][1]["endpoint_id"] == endpoint["id"]
    assert page["data"][1]["oldest_at"] == page["data"][1]["newest_at"] <= page["as_of"]
    assert page["next_cursor"] is None


@pytest.mark.parametrize("limit", [1, 2, 3])
async def test_paging_lists_each_group_once(harness: Harness, limit: int) -> None:
    for name in ("a", "b"):
        await harness.create(name=name, event_types=["invoice.*"])
    await harness.post_batch(2)
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    await harness.sql(
        "update deliveries set dead_reason = 'refused'"
        " where receipt_id = (select id from receipts order by id desc limit 1)"
    )
    await harness.post_event("unmatched.event")
    groups = await harness.pages(f"{DEAD_LETTERS}/groups", limit)
    assert groups.pop(0)["reason"] == "no_route"
    assert sorted((each["consumer"], each["reason"]) for each in groups) == [
        ("a", "exhausted"), ("a", "refused"), ("b", "exhausted"), ("b", "refused"),
    ]  # fmt: skip # keeps the pairs on one line
    assert (await harness.get(f"{DEAD_LETTERS}/groups?cursor=nonsense")).code == "bad_cursor"


@pytest.mark.parametrize("receipt_id", ["rcp_", "x", "", "rcp_" + "g" * 32])
async def test_invalid_receipt_id_is_bad_filter(harness: Harness, receipt_id: str) -> None:
    assert (await harness.get(f"{DEAD_LETTERS}?receipt_id={receipt_id}")).code == "bad_filter"
    assert (await post(harness, f"{DEAD_LETTERS}/discard", {"receipt_id": receipt_id})).code == "bad_filter"


async def test_bulk_cursor_continues_previous_call(harness: Harness) -> None:
    await harness.create()
    await harness.post_batch(3)
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    counted = (await post(harness, f"{DEAD_LETTERS}/redrive", {"dry_run": True, "limit": 2})).json()
    assert (counted["count"], counted["more"]) == (2, True)
    rest = {"dry_run": True, "cursor": counted["next_cursor"]}
    assert (await post(harness, f"{DEAD_LETTERS}/redrive", rest)).json()["count"] == 1
    assert (await post(harness, f"{DEAD_LETTERS}/redrive", {**rest, "type": "invoice.paid"})).code == "bad_cursor"


async def test_empty_filter_redrives_all(harness: Harness) -> None:
    await harness.create()
    await harness.post_batch(3)
    await harness.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    assert bulk_result(await post(harness, f"{DEAD_LETTERS}/redrive", {})) == {
        "dry_run": False,
        "count": 3,
        "more": False,
        "next_cursor": None,
    }


async def test_removed_endpoints_dead_letters_can_only_be_discarded(harness: Harness) -> None:
    endpoint = await harness.create()
    await harness.post_event()
    await harness.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    assert (await post(harness, f"{DEAD_LETTERS}/redrive", {})).json()["count"] == 0
    assert (await post(harness, f"{DEAD_LETTERS}/discard", {})).json()["count"] == 1


async def test_discard_closes_receipt_and_redrive_reopens_it(harness: Harness) -> None:
    await harness.create()
    accepted = await dead_letter(harness)
    await post(harness, f"{DEAD_LETTERS}/discard", {})
    view = await get_receipt(harness, accepted)
    (delivery,) = view["deliveries"]
    assert (view["state"], view["outcome"], view["discarded"]) == ("closed", "closed_incomplete", 1)
    assert (delivery["status"], delivery["discarded_at"] is None) == ("dead", False)
    assert timeline_steps(view) == ["dead_lettered", "closed"]
    await post(harness, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    view = await get_receipt(harness, accepted)
    assert (view["state"], view["discarded"], view["deliveries"][0]["discarded_at"]) == ("open", 0, None)


async def test_repeated_idempotency_key_replays_response(harness: Harness) -> None:
    await harness.create()
    accepted = await dead_letter(harness)
    path = f"/v1/receipts/{accepted['receipt_id']}/redrive"
    first = await post(harness, path, key="k1")
    await harness.attempt(DeliveryTransition.ACK, OutcomeClass.SUCCESS)
    for spelling in ("k1", '"k1"'):
        again = await post(harness, path, key=spelling)
        assert (again.status, again.body) == (first.status, first.body)
        assert again.headers["relay-idempotent-replay"] == "true"
    assert "relay-idempotent-replay" not in first.headers
    assert (await get_receipt(harness, accepted))["state"] == "closed"
    assert len(harness.recorder.of_type(IdempotentReplay)) == 2


async def test_concurrent_requests_with_one_key_redrive_once(harness: Harness) -> None:
    await harness.create()
    accepted = await deliver(harness)
    path = f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive"
    replies = await asyncio.gather(*[post(harness, path, key="k1") for _ in range(12)])
    assert {(reply.status, reply.body) for reply in replies} == {(202, replies[0].body)}
    assert sum("relay-idempotent-replay" in reply.headers for reply in replies) == len(replies) - 1
    assert (await get_receipt(harness, accepted))["deliveries"][0]["generation"] == 1


async def test_waiting_duplicates_do_not_exhaust_connection_pool(harness: Harness) -> None:
    path = f"{DEAD_LETTERS}/redrive"
    name = RequestKey("k1", hashlib.sha256(b"\0".join((b"POST", path.encode(), b"{}"))).digest())
    started, proceed = asyncio.Event(), asyncio.Event()

    async def slow(_: RedriveTransaction) -> StoredResponse:
        started.set()
        await proceed.wait()
        return StoredResponse(202, b"{}")

    redrives = RedriveStore(harness.database, entropy=os.urandom, key_retention_seconds=60.0)
    async with asyncio.timeout(2 * DEADLINE), asyncio.TaskGroup() as group:
        group.create_task(redrives.perform("acct_default", name, slow))
        await started.wait()
        repeated = [group.create_task(post(harness, path, {}, key="k1")) for _ in range(8)]
        async with asyncio.timeout(DEADLINE):
            for _ in range(20):
                assert (await harness.get(DEAD_LETTERS)).status == 200
        proceed.set()
    assert [(each.result().status, each.result().body) for each in repeated] == [(202, b"{}")] * 8


async def test_reused_idempotency_key_returns_409(harness: Harness) -> None:
    await harness.create(name="ledger")
    accepted = await dead_letter(harness)
    path = f"/v1/receipts/{accepted['receipt_id']}/redrive"
    assert (await post(harness, path, key="k1")).status == 202
    for other, value in ((path, {"consumer": "ledger"}), (f"{DEAD_LETTERS}/redrive", {})):
        reply = await post(harness, other, value, key="k1")
        assert (reply.status, reply.code) == (409, "idempotency_key_reused")


async def test_rejected_request_does_not_consume_idempotency_key(harness: Harness) -> None:
    await harness.create(name="ledger")
    assert (await post(harness, f"{DEAD_LETTERS}/redrive", {"consumer": "x"}, key="k1")).status == 400
    assert (await post(harness, f"/v1/receipts/{UNKNOWN_RECEIPT}/redrive", key="k1")).status == 404
    assert (await post(harness, f"{DEAD_LETTERS}/redrive", {"consumer": "ledger"}, key="k1")).status == 202


@pytest.mark.parametrize("key", ["", "a b", "x" * 256, '"open', "é"])
async def test_invalid_idempotency_key_is_rejected(harness: Harness, key: str) -> None:
    reply = await post(harness, f"{DEAD_LETTERS}/redrive", {"dry_run": True}, key=key)
    assert (reply.status, reply.code) == (400, "malformed")


async def test_duplicate_idempotency_header_is_rejected(harness: Harness) -> None:
    headers = [("Idempotency-Key", "a"), ("Idempotency-Key", "b")]
    assert (await call(harness.app, "POST", f"{DEAD_LETTERS}/redrive", headers=headers)).code == "malformed"


@pytest.mark.parametrize(
    "path",
    [
        f"{DEAD_LETTERS}/discard?dry_run=true&consumer=unknown",
        f"{DEAD_LETTERS}/redrive?dry_run=true",
        "/v1/receipts/rcp_00000000000070008000000000000000/redrive?consumer=unknown",
        "/v1/deliveries/00000000-0000-7000-8000-000000000000/redrive?dry_run=true",
    ],
)
async def test_query_parameters_on_redrive_are_rejected(harness: Harness, path: str) -> None:
    reply = await post(harness, path, {})
    assert (reply.status, reply.code) == (400, "bad_filter")
    assert path.partition("?")[2].partition("=")[0] in reply.json()["detail"]


BAD_FILTERS: list[tuple[object, str | None]] = [
    ({"reason": "boredom"}, "reason"),
    ({"reason": None}, "reason"),
    ({"consumer": None}, "consumer"),
    ({"consumer": "unknown"}, "consumer"),
    ({"consumer": ["a", "b"]}, "consumer"),
    ({"consumer": "a\0b"}, "consumer"),
    ({"consumer": ""}, "consumer"),
    ({"type": "order.*.paid"}, "type"),
    ({"type": 7}, "type"),
    ({"since": "yesterday"}, "since"),
    ({"since": 7}, "since"),
    ({"limit": 0}, "limit"),
    ({"limit": 10_001}, "limit"),
    ({"limit": 1e9}, "limit"),
    ({"limit": "7"}, "limit"),
    ({"dry_run": "true"}, "dry_run"),
    ({"dry_run": None}, "dry_run"),
    ({"dryrun": True}, "dryrun"),
    ({"tenant": "acct_other"}, "tenant"),
    ([], None),
    (7, None),
]


@pytest.mark.parametrize("action", ["redrive", "discard"])
async def test_invalid_filter_is_rejected_without_effect(harness: Harness, action: str) -> None:
    await harness.post_event("unmatched.event")
    for requested, field in BAD_FILTERS:
        reply = await post(harness, f"{DEAD_LETTERS}/{action}", requested)
        assert (reply.status, reply.code) == (400, "bad_filter"), requested
        assert field is None or reply.json()["detail"].startswith(f"{field}: "), requested
    assert len(await harness.pages(DEAD_LETTERS)) == 1


@pytest.mark.parametrize(
    "body",
    [
        b'{"limit":' + b"9" * 5000 + b"}",
        b'{"limit":1e999}',
        b'{"limit":NaN}',
        b'{"consumer":"\\ud800"}',
        b'{"consumer":"\xed\xa0\x80"}',
        b"{",
    ],
)
async def test_malformed_json_filter_is_rejected(harness: Harness, body: bytes) -> None:
    reply = await call(harness.app, "POST", f"{DEAD_LETTERS}/discard", headers=[JSON], body=body)
    assert (reply.status, reply.code) == (400, "malformed")


@pytest.mark.parametrize("action", ["redrive", "discard"])
@pytest.mark.parametrize("headers", [[], [JSON], [("Content-Type", "text/plain")]], ids=["bare", "JSON", "text"])
@pytest.mark.parametrize("declared", [True, False], ids=["zero length", "chunked"])
async def test_missing_body_does_not_select_everything(
    harness: Harness, action: str, headers: list[tuple[str, str]], declared: bool
) -> None:
    await harness.create(name="ledger")
    await dead_letter(harness)
    reply = await call(harness.app, "POST", f"{DEAD_LETTERS}/{action}", headers=headers, body=b"", declared=declared)
    if declared or headers == [JSON]:
        assert (reply.status, reply.code) == (400, "malformed")
        assert "{}" in reply.json()["detail"]
    else:
        assert (reply.status, reply.code) == (415, "content_type")
    assert len((await harness.get(DEAD_LETTERS)).json()["data"]) == 1


async def test_null_filter_is_rejected(harness: Harness) -> None:
    reply = await call(harness.app, "POST", f"{DEAD_LETTERS}/discard", headers=[JSON], body=b"null")
    assert (reply.status, reply.code) == (400, "bad_filter")


@pytest.mark.parametrize("query", ["reason=boredom", "reasn=exhausted", "limit=0", "consumer=unknown", "cursor=x"])
async def test_dead_letter_list_validates_filters(harness: Harness, query: str) -> None:
    reply = await harness.get(f"{DEAD_LETTERS}?{query}")
    assert (reply.status, reply.code) == (400, "bad_cursor" if query == "cursor=x" else "bad_filter")


async def test_bulk_change_emits_events_and_wakes_dispatchers(harness: Harness) -> None:
    await harness.create()
    await dead_letter(harness)
    await post(harness, f"{DEAD_LETTERS}/redrive", {"dry_run": True})
    assert harness.recorder.of_type(ReceiptsRedriven) == []
    sent_before = harness.wakeups.sent
    await post(harness, f"{DEAD_LETTERS}/redrive", {})
    assert harness.recorder.of_type(ReceiptsRedriven) == [ReceiptsRedriven(1)]
    await harness.wakeups.until_sent(sent_before + 1)
    await harness.attempt(DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, dead_reason=DeadReason.EXHAUSTED)
    await post(harness, f"{DEAD_LETTERS}/discard", {})
    assert harness.recorder.of_type(ReceiptsClosed) == [ReceiptsClosed(ReceiptOutcome.CLOSED_INCOMPLETE, 1)]


@pytest.mark.parametrize(
    "path",
    [
        f"/v1/receipts/{UNKNOWN_RECEIPT}/redrive",
        "/v1/receipts/x/redrive",
        "/v1/deliveries/x/redrive",
        "/v1/deliveries/00000000-0000-0000-0000-000000000000/redrive",
    ],
)
async def test_unknown_id_returns_404(harness: Harness, path: str) -> None:
    assert (await post(harness, path)).code == "not_found"


async def test_other_tenants_dead_letters_are_unreachable(harness: Harness) -> None:
    await harness.create(name="ledger", event_types=["invoice.*"])
    accepted = await dead_letter(harness)
    await harness.sql("insert into tenants (id, name, partition) values ('acct_other', 'other', 1)")
    for table in ("journal", "receipts", "deliveries", "endpoints"):
        await harness.sql(f"update {table} set tenant = 'acct_other'")  # noqa: S608 - the table names are constants
    own = await harness.post_event("own.event")
    assert [letter["receipt_id"] for letter in await harness.pages(DEAD_LETTERS)] == [own["receipt_id"]]
    for path in (
        f"/v1/receipts/{accepted['receipt_id']}/redrive",
        f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive",
    ):
        assert (await post(harness, path)).code == "not_found"
    assert (await post(harness, f"{DEAD_LETTERS}/discard", {"consumer": "ledger"})).code == "bad_filter"
    assert (await post(harness, f"{DEAD_LETTERS}/discard", {})).json()["count"] == 1
    rows = await harness.sql("select tenant, discarded_at, status::text from deliveries")
    assert [tuple(row) for row in rows] == [("acct_other", None, "dead")]


async def test_database_outage_returns_503(harness: Harness) -> None:
    await harness.database.close()
    assert (await post(harness, f"{DEAD_LETTERS}/redrive", {})).code == "database_unavailable"
    assert (await harness.get(DEAD_LETTERS)).code == "database_unavailable"
