"""Tests for listing, re-driving and discarding dead letters."""

from __future__ import annotations

import asyncio
import hashlib
import json
import os
from datetime import datetime
from typing import Any

import pytest

from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.telemetry.events import IdempotentReplay, ReceiptsClosed, ReceiptsRedriven
from relay.store.dead_letters.idempotency import KeptAnswer, RequestKey
from relay.store.dead_letters.redrive import Redrive, Redrives
from tests.api.world import DEADLINE, ENDPOINTS, JSON, World
from tests.support.asgi import Reply, call

DEAD_LETTERS = "/v1/dead-letters"
NOBODY = "rcp_" + "0" * 32


async def bury(world: World) -> Any:
    """Post an event and dead-letter its only delivery."""
    accepted = await world.post_event()
    await world.attempt(
        DeliveryMove.BURY, OutcomeClass.PERMANENT, status_code=404, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    return accepted


async def acked(world: World) -> Any:
    accepted = await world.post_event()
    await world.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    return accepted


async def receipt(world: World, accepted: Any) -> Any:
    return (await world.get(f"/v1/receipts/{accepted['receipt_id']}")).json()


def told(shown: Any) -> list[str]:
    return [entry["what"] for entry in shown["timeline"] if entry["what"] not in _UNTIL_ROUTED]


_UNTIL_ROUTED = {"checked", "receipt_assigned", "committed", "confirmed", "accepted", "routed"}


async def post(world: World, path: str, value: object = None, key: str | None = None) -> Reply:
    headers = [JSON] if value is not None else []
    if key is not None:
        headers.append(("Idempotency-Key", key))
    body = b"" if value is None else json.dumps(value).encode()
    return await call(world.app, "POST", path, headers=headers, body=body)


async def test_a_dead_receipt_is_sent_again_and_says_so(world: World) -> None:
    endpoint = await world.create(name="ledger")
    accepted = await bury(world)
    reply = await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    delivery = accepted["deliveries"][0]["id"]
    assert reply.status == 202
    assert reply.json() == {
        "receipt_id": accepted["receipt_id"],
        "redriven": [{"id": delivery, "endpoint_id": endpoint["id"], "consumer": "ledger", "generation": 1}],
    }
    shown = await receipt(world, accepted)
    (owed,) = shown["deliveries"]
    assert (owed["status"], owed["generation"], owed["waiting_for"], owed["reason"]) == ("pending", 1, "retry", None)
    assert owed["redriven_at"] is not None
    assert told(shown) == ["dead_lettered", "redriven"]
    await world.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    shown = await receipt(world, accepted)
    assert shown["outcome"] == "delivered_after_redrive"
    assert told(shown) == ["dead_lettered", "redriven", "acked", "closed"]


async def test_a_receipt_that_everybody_acked_has_nothing_to_send_again(world: World) -> None:
    await world.create()
    accepted = await acked(world)
    reply = await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    assert (reply.status, reply.json()["redriven"]) == (202, [])
    assert (await receipt(world, accepted))["state"] == "closed"


async def test_a_redrive_to_one_consumer_leaves_the_others_alone(world: World) -> None:
    await world.create(name="ledger")
    await world.create(name="mailer")
    accepted = await world.post_event()
    await world.sql("update deliveries set status = 'dead', dead_at = now(), dead_reason = 'exhausted'")
    reply = await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive", {"consumer": "mailer"})
    assert [each["consumer"] for each in reply.json()["redriven"]] == ["mailer"]
    owed = {each["consumer"]: each["status"] for each in (await receipt(world, accepted))["deliveries"]}
    assert owed == {"ledger": "dead", "mailer": "pending"}


async def test_an_event_without_a_route_is_routed_anew(world: World) -> None:
    accepted = await world.post_event()
    assert (await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive")).json()["redriven"] == []
    await world.create(name="ledger")
    reply = await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    assert [(each["consumer"], each["generation"]) for each in reply.json()["redriven"]] == [("ledger", 0)]
    shown = await receipt(world, accepted)
    assert (shown["reason"], shown["delivery_count"], told(shown)) == (None, 1, ["dead_lettered", "redriven"])


async def test_an_event_without_a_route_is_routed_to_the_consumer_that_is_named(world: World) -> None:
    """Only the named endpoint gets it. Naming one that does not subscribe to the type is an error, not an empty 202."""
    accepted = await world.post_event()
    await world.create(name="ledger")
    await world.create(name="mailer")
    await world.create(name="users", event_types=["user.*"])
    path = f"/v1/receipts/{accepted['receipt_id']}/redrive"
    refused = await post(world, path, {"consumer": "users"})
    assert (refused.status, refused.code) == (409, "not_redrivable")
    assert "invoice.paid" in refused.json()["detail"]
    reply = await post(world, path, {"consumer": "mailer"})
    assert [each["consumer"] for each in reply.json()["redriven"]] == ["mailer"]
    assert [each["consumer"] for each in (await receipt(world, accepted))["deliveries"]] == ["mailer"]


async def test_what_first_became_of_an_event_stays_in_its_story_however_often_it_is_sent_again(world: World) -> None:
    accepted = await world.post_event()
    await world.create(name="ledger")
    await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    await world.attempt(DeliveryMove.BURY, OutcomeClass.PERMANENT, dead_reason=DeadReason.PERMANENT_FAILURE)
    await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    shown = await receipt(world, accepted)
    assert [each["generation"] for each in shown["deliveries"]] == [1]
    assert told(shown) == ["dead_lettered", "redriven", "dead_lettered", "redriven"]


async def test_one_delivery_is_sent_again_even_if_it_was_delivered(world: World) -> None:
    await world.create()
    accepted = await acked(world)
    delivery = accepted["deliveries"][0]["id"]
    reply = await post(world, f"/v1/deliveries/{delivery}/redrive")
    assert reply.status == 202
    shown = reply.json()
    assert (shown["id"], shown["receipt_id"]) == (delivery, accepted["receipt_id"])
    assert (shown["status"], shown["generation"], shown["acked_at"]) == ("pending", 1, None)
    assert (await receipt(world, accepted))["state"] == "open"
    claimed = await world.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    assert str(claimed.id) == delivery
    assert (await receipt(world, accepted))["outcome"] == "delivered_after_redrive"


async def test_a_delivery_that_is_being_sent_is_not_sent_again(world: World) -> None:
    await world.create()
    accepted = await world.post_event()
    await world.claim()
    reply = await post(world, f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive")
    assert (reply.status, reply.code) == (409, "not_redrivable")


HELD = {
    "paused": "update endpoints set status = 'paused'",
    "disabled": "update endpoints set status = 'disabled', status_reason = 'the endpoint answered 410 Gone'",
    "breaker open": "update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'",
    "held by a 429": "update endpoint_state set held_until = now() + interval '1 hour', held_reason = 'retry_after'",
}


@pytest.mark.parametrize(
    ("held", "waiting_for"), [*zip(HELD, ("paused", "paused", "breaker", "retry_after"), strict=True)]
)
async def test_what_is_sent_again_into_a_closed_lane_says_what_it_waits_for(
    world: World, held: str, waiting_for: str
) -> None:
    """A 202 does not promise an immediate send. The delivery reports the block and is sent once it is lifted."""
    await world.create()
    accepted = await bury(world)
    await world.sql(HELD[held])
    reply = await post(world, f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive")
    assert (reply.status, reply.json()["status"], reply.json()["waiting_for"]) == (202, "pending", waiting_for)
    assert (await receipt(world, accepted))["deliveries"][0]["waiting_for"] == waiting_for
    await world.sql("update endpoints set status = 'active'")
    await world.sql("update endpoint_state set held_until = null, held_reason = null, breaker = 'closed'")
    claimed = await world.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    assert (claimed.generation, claimed.attempt) == (1, 2)


async def test_a_delivery_of_a_removed_endpoint_is_not_sent_again(world: World) -> None:
    endpoint = await world.create()
    accepted = await bury(world)
    await world.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    reply = await post(world, f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive")
    assert (reply.status, reply.code) == (409, "not_redrivable")


async def test_dead_letters_are_listed_with_what_a_person_needs(world: World) -> None:
    endpoint = await world.create(name="ledger", event_types=["invoice.*"])
    accepted = await bury(world)
    unrouted = await world.post_event("nobody.wants")
    newer, older = await world.pages(DEAD_LETTERS)
    assert (newer["receipt_id"], newer["reason"]) == (unrouted["receipt_id"], "no_route")
    assert (newer["delivery_id"], newer["endpoint_id"], newer["consumer"]) == (None, None, None)
    assert older.pop("dead_at") <= newer["dead_at"]
    assert older == {
        "receipt_id": accepted["receipt_id"],
        "delivery_id": accepted["deliveries"][0]["id"],
        "endpoint_id": endpoint["id"],
        "consumer": "ledger",
        "type": "invoice.paid",
        "event_id": accepted["event_id"],
        "reason": "permanent_failure",
        "boundary": "B3",
        "last_error": older["last_error"],
        "attempts": 1,
        "display_url": "https://example.com/hook",
    }


async def test_dead_letters_of_one_moment_are_all_listed_once_while_others_come_and_go(world: World) -> None:
    await world.create(name="ledger", event_types=["invoice.*"])
    there = {event["receipt_id"] for event in await world.post_batch(120)}
    there |= {event["receipt_id"] for event in await world.post_batch(30, "nobody.wants")}
    passing = await world.post_batch(100)
    await world.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = '2026-11-30T09:00Z'")
    await world.sql("update receipts set unrouted_at = '2026-11-30T09:00Z' where unrouted_at is not null")

    async def meanwhile() -> None:
        for _ in range(5):
            await post(world, f"/v1/receipts/{passing.pop()['receipt_id']}/redrive")
        await world.post_batch(10, "nobody.wants")
        await world.post_batch(10)
        await world.sql(
            "update deliveries set status = 'dead', dead_reason = 'refused', dead_at = now()"
            " where id in (select id from deliveries where status = 'pending' order by id desc limit 5)"
        )

    listed = await world.pages(DEAD_LETTERS, 50, meanwhile)
    ids = [letter["receipt_id"] for letter in listed]
    assert len(set(ids)) == len(ids)
    assert there <= set(ids)


@pytest.mark.parametrize(
    ("query", "reasons"),
    [
        ("", ["no_route", "permanent_failure"]),
        ("consumer=ledger", ["permanent_failure"]),
        ("reason=no_route", ["no_route"]),
        ("reason=permanent_failure", ["permanent_failure"]),
        ("reason=refused", []),
        ("type=invoice.*", ["permanent_failure"]),
        ("type=nobody.wants", ["no_route"]),
        ("since=2020-01-01T00:00:00Z&type=*", ["no_route", "permanent_failure"]),
        ("since=2999-01-01T00:00:00Z", []),
        ("consumer=ledger&reason=no_route", []),
    ],
)
async def test_the_same_filter_lists_counts_and_moves_the_same(world: World, query: str, reasons: list[str]) -> None:
    await world.create(name="ledger", event_types=["invoice.*"])
    await bury(world)
    await world.post_event("nobody.wants")
    assert [letter["reason"] for letter in await world.pages(f"{DEAD_LETTERS}?{query}")] == reasons
    wanted = dict(part.split("=") for part in query.split("&") if part)
    counted = await post(world, f"{DEAD_LETTERS}/discard", {**wanted, "dry_run": True})
    assert told_of(counted) == {"dry_run": True, "count": len(reasons), "more": False, "next_cursor": None}
    assert len(await world.pages(DEAD_LETTERS)) == 2
    discarded = await post(world, f"{DEAD_LETTERS}/discard", wanted)
    assert (discarded.status, told_of(discarded)) == (
        202,
        {"dry_run": False, "count": len(reasons), "more": False, "next_cursor": None},
    )
    assert len(await world.pages(DEAD_LETTERS)) == 2 - len(reasons)


async def test_dead_letters_are_sent_again_so_many_at_a_time(world: World) -> None:
    await world.create(name="ledger")
    await world.post_batch(5)
    await world.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    answers = [(await post(world, f"{DEAD_LETTERS}/redrive", {"limit": 2})).json() for _ in range(3)]
    assert [(each["count"], each["more"]) for each in answers] == [(2, True), (2, True), (1, False)]
    assert (await world.get(DEAD_LETTERS)).json()["data"] == []


def told_of(reply: Reply) -> dict[str, Any]:
    """Return a bulk response without its `as_of` timestamp."""
    return {name: value for name, value in reply.json().items() if name != "as_of"}


async def test_what_dies_after_a_count_is_not_sent_again_by_the_calls_that_go_on_until_its_moment(world: World) -> None:
    await world.create()
    await world.post_batch(3)
    await world.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    until = (await post(world, f"{DEAD_LETTERS}/redrive", {"dry_run": True})).json()["as_of"]
    await world.sql(
        "update deliveries set dead_at = $1::timestamptz where id = (select id from deliveries order by id limit 1)",
        datetime.fromisoformat(until),
    )
    wanted = {"until": until, "limit": 1}
    first = (await post(world, f"{DEAD_LETTERS}/redrive", wanted)).json()
    assert (first["count"], first["more"]) == (1, True)
    await world.sql(
        "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() + interval '1 second'"
        " where status = 'pending'"
    )
    second = (await post(world, f"{DEAD_LETTERS}/redrive", {**wanted, "cursor": first["next_cursor"]})).json()
    assert (second["count"], second["more"]) == (1, False)
    assert len(await world.pages(f"{DEAD_LETTERS}?until={until}")) == 0
    assert len(await world.pages(DEAD_LETTERS)) == 2


@pytest.mark.parametrize("call", ["redrive", "discard"])
async def test_one_dead_letter_is_named_by_its_receipt_and_consumer(world: World, call: str) -> None:
    await world.create(name="ledger")
    await world.create(name="mailer")
    accepted, _ = await world.post_batch(2)
    await world.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    one = {"receipt_id": accepted["receipt_id"], "consumer": "mailer"}
    listed = await world.pages(f"{DEAD_LETTERS}?receipt_id={accepted['receipt_id']}", 1)
    assert {each["consumer"] for each in listed} == {"ledger", "mailer"}
    assert (await post(world, f"{DEAD_LETTERS}/{call}", one)).json()["count"] == 1
    left = await world.pages(DEAD_LETTERS)
    assert len(left) == 3
    assert ("mailer", one["receipt_id"]) not in {(each["consumer"], each["receipt_id"]) for each in left}
    (entry,) = (await world.get(f"/v1/audit?subject={one['receipt_id']}")).json()["data"]
    assert entry["details"] == {"count": 1, "consumer": "mailer"}


async def test_dead_letters_are_counted_by_consumer_and_reason(world: World) -> None:
    endpoint = await world.create(name="ledger", event_types=["invoice.*"])
    await bury(world)
    await world.post_event("nobody.wants")
    page = (await world.get(f"{DEAD_LETTERS}/groups")).json()
    assert [(each["consumer"], each["reason"], each["count"], each["more"]) for each in page["data"]] == [
        (None, "no_route", 1, False),
        ("ledger", "permanent_failure", 1, False),
    ]
    assert page["data"][1]["endpoint_id"] == endpoint["id"]
    assert page["data"][1]["oldest_at"] == page["data"][1]["newest_at"] <= page["as_of"]
    assert page["next_cursor"] is None


@pytest.mark.parametrize("limit", [1, 2, 3])
async def test_groups_are_all_listed_once_page_by_page(world: World, limit: int) -> None:
    for name in ("a", "b"):
        await world.create(name=name, event_types=["invoice.*"])
    await world.post_batch(2)
    await world.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    await world.sql(
        "update deliveries set dead_reason = 'refused'"
        " where receipt_id = (select id from receipts order by id desc limit 1)"
    )
    await world.post_event("nobody.wants")
    groups = await world.pages(f"{DEAD_LETTERS}/groups", limit)
    assert groups.pop(0)["reason"] == "no_route"
    assert sorted((each["consumer"], each["reason"]) for each in groups) == [
        ("a", "exhausted"), ("a", "refused"), ("b", "exhausted"), ("b", "refused"),
    ]  # fmt: skip # keeps the pairs on one line
    assert (await world.get(f"{DEAD_LETTERS}/groups?cursor=nonsense")).code == "bad_cursor"


@pytest.mark.parametrize("receipt", ["rcp_", "x", "", "rcp_" + "g" * 32])
async def test_what_is_no_receipt_is_a_bad_filter(world: World, receipt: str) -> None:
    assert (await world.get(f"{DEAD_LETTERS}?receipt_id={receipt}")).code == "bad_filter"
    assert (await post(world, f"{DEAD_LETTERS}/discard", {"receipt_id": receipt})).code == "bad_filter"


async def test_a_call_goes_on_where_the_one_before_ended(world: World) -> None:
    await world.create()
    await world.post_batch(3)
    await world.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    counted = (await post(world, f"{DEAD_LETTERS}/redrive", {"dry_run": True, "limit": 2})).json()
    assert (counted["count"], counted["more"]) == (2, True)
    rest = {"dry_run": True, "cursor": counted["next_cursor"]}
    assert (await post(world, f"{DEAD_LETTERS}/redrive", rest)).json()["count"] == 1
    assert (await post(world, f"{DEAD_LETTERS}/redrive", {**rest, "type": "invoice.paid"})).code == "bad_cursor"


async def test_all_dead_letters_are_sent_again_where_none_is_named(world: World) -> None:
    await world.create()
    await world.post_batch(3)
    await world.sql("update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now()")
    assert told_of(await post(world, f"{DEAD_LETTERS}/redrive", {})) == {
        "dry_run": False,
        "count": 3,
        "more": False,
        "next_cursor": None,
    }


async def test_what_a_removed_endpoint_is_owed_is_discarded_but_not_sent_again(world: World) -> None:
    endpoint = await world.create()
    await world.post_event()
    await world.send("DELETE", f"{ENDPOINTS}/{endpoint['id']}")
    assert (await post(world, f"{DEAD_LETTERS}/redrive", {})).json()["count"] == 0
    assert (await post(world, f"{DEAD_LETTERS}/discard", {})).json()["count"] == 1


async def test_a_discarded_receipt_closes_at_once_and_can_be_brought_back(world: World) -> None:
    await world.create()
    accepted = await bury(world)
    await post(world, f"{DEAD_LETTERS}/discard", {})
    shown = await receipt(world, accepted)
    (owed,) = shown["deliveries"]
    assert (shown["state"], shown["outcome"], shown["discarded"]) == ("closed", "closed_incomplete", 1)
    assert (owed["status"], owed["discarded_at"] is None) == ("dead", False)
    assert told(shown) == ["dead_lettered", "closed"]
    await post(world, f"/v1/receipts/{accepted['receipt_id']}/redrive")
    shown = await receipt(world, accepted)
    assert (shown["state"], shown["discarded"], shown["deliveries"][0]["discarded_at"]) == ("open", 0, None)


async def test_a_repeated_request_gets_the_first_ones_bytes_and_does_nothing_again(world: World) -> None:
    await world.create()
    accepted = await bury(world)
    path = f"/v1/receipts/{accepted['receipt_id']}/redrive"
    first = await post(world, path, key="k1")
    await world.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    for spelling in ("k1", '"k1"'):
        again = await post(world, path, key=spelling)
        assert (again.status, again.body) == (first.status, first.body)
        assert again.headers["relay-idempotent-replay"] == "true"
    assert "relay-idempotent-replay" not in first.headers
    assert (await receipt(world, accepted))["state"] == "closed"
    assert len(world.ear.of(IdempotentReplay)) == 2


async def test_a_hundred_of_one_name_at_once_do_it_once(world: World) -> None:
    await world.create()
    accepted = await acked(world)
    path = f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive"
    replies = await asyncio.gather(*[post(world, path, key="k1") for _ in range(100)])
    assert {(reply.status, reply.body) for reply in replies} == {(202, replies[0].body)}
    assert sum("relay-idempotent-replay" in reply.headers for reply in replies) == 99
    assert (await receipt(world, accepted))["deliveries"][0]["generation"] == 1


async def test_those_who_wait_for_one_of_their_name_keep_nobody_from_the_database(world: World) -> None:
    path = f"{DEAD_LETTERS}/redrive"
    name = RequestKey("k1", hashlib.sha256(b"\0".join((b"POST", path.encode(), b"{}"))).digest())
    begun, go_on = asyncio.Event(), asyncio.Event()

    async def slow(_: Redrive) -> KeptAnswer:
        begun.set()
        await go_on.wait()
        return KeptAnswer(202, b"{}")

    redrives = Redrives(world.database, entropy=os.urandom, key_retention_seconds=60.0)
    async with asyncio.timeout(2 * DEADLINE), asyncio.TaskGroup() as group:
        group.create_task(redrives.perform("acct_default", name, slow))
        await begun.wait()
        repeated = [group.create_task(post(world, path, {}, key="k1")) for _ in range(8)]
        async with asyncio.timeout(DEADLINE):
            for _ in range(20):
                assert (await world.get(DEAD_LETTERS)).status == 200
        go_on.set()
    assert [(each.result().status, each.result().body) for each in repeated] == [(202, b"{}")] * 8


async def test_a_name_belongs_to_one_request(world: World) -> None:
    await world.create(name="ledger")
    accepted = await bury(world)
    path = f"/v1/receipts/{accepted['receipt_id']}/redrive"
    assert (await post(world, path, key="k1")).status == 202
    for other, value in ((path, {"consumer": "ledger"}), (f"{DEAD_LETTERS}/redrive", {})):
        reply = await post(world, other, value, key="k1")
        assert (reply.status, reply.code) == (409, "idempotency_key_reused")


async def test_a_refused_request_leaves_its_name_free(world: World) -> None:
    await world.create(name="ledger")
    assert (await post(world, f"{DEAD_LETTERS}/redrive", {"consumer": "x"}, key="k1")).status == 400
    assert (await post(world, f"/v1/receipts/{NOBODY}/redrive", key="k1")).status == 404
    assert (await post(world, f"{DEAD_LETTERS}/redrive", {"consumer": "ledger"}, key="k1")).status == 202


@pytest.mark.parametrize("key", ["", "a b", "x" * 256, '"open', "é"])
async def test_a_name_that_is_none_is_refused(world: World, key: str) -> None:
    reply = await post(world, f"{DEAD_LETTERS}/redrive", {"dry_run": True}, key=key)
    assert (reply.status, reply.code) == (400, "malformed")


async def test_a_name_that_comes_twice_is_refused(world: World) -> None:
    headers = [("Idempotency-Key", "a"), ("Idempotency-Key", "b")]
    assert (await call(world.app, "POST", f"{DEAD_LETTERS}/redrive", headers=headers)).code == "malformed"


@pytest.mark.parametrize(
    "path",
    [
        f"{DEAD_LETTERS}/discard?dry_run=true&consumer=nobody",
        f"{DEAD_LETTERS}/redrive?dry_run=true",
        "/v1/receipts/rcp_00000000000070008000000000000000/redrive?consumer=nobody",
        "/v1/deliveries/00000000-0000-7000-8000-000000000000/redrive?dry_run=true",
    ],
)
async def test_what_would_narrow_a_change_is_not_passed_over_in_a_query(world: World, path: str) -> None:
    reply = await post(world, path, {})
    assert (reply.status, reply.code) == (400, "bad_filter")
    assert path.partition("?")[2].partition("=")[0] in reply.json()["detail"]


BAD_FILTERS: list[tuple[object, str | None]] = [
    ({"reason": "boredom"}, "reason"),
    ({"reason": None}, "reason"),
    ({"consumer": None}, "consumer"),
    ({"consumer": "nobody"}, "consumer"),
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


@pytest.mark.parametrize(("wanted", "field"), BAD_FILTERS)
@pytest.mark.parametrize("call_of", ["redrive", "discard"])
async def test_a_filter_that_says_something_else_is_refused_and_moves_nothing(
    world: World, wanted: object, field: str | None, call_of: str
) -> None:
    await world.post_event("nobody.wants")
    before = len((await world.get(f"{DEAD_LETTERS}?limit=100")).json()["data"])
    reply = await post(world, f"{DEAD_LETTERS}/{call_of}", wanted)
    assert (reply.status, reply.code) == (400, "bad_filter")
    assert field is None or reply.json()["detail"].startswith(f"{field}: ")
    assert len((await world.get(f"{DEAD_LETTERS}?limit=100")).json()["data"]) == before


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
async def test_a_filter_that_is_no_json_is_refused(world: World, body: bytes) -> None:
    reply = await call(world.app, "POST", f"{DEAD_LETTERS}/discard", headers=[JSON], body=body)
    assert (reply.status, reply.code) == (400, "malformed")


@pytest.mark.parametrize("what", ["redrive", "discard"])
@pytest.mark.parametrize("headers", [[], [JSON], [("Content-Type", "text/plain")]], ids=["bare", "JSON", "text"])
@pytest.mark.parametrize("declared", [True, False], ids=["zero length", "chunked"])
async def test_a_body_that_got_lost_is_not_taken_for_all(
    world: World, what: str, headers: list[tuple[str, str]], declared: bool
) -> None:
    await world.create(name="ledger")
    await bury(world)
    reply = await call(world.app, "POST", f"{DEAD_LETTERS}/{what}", headers=headers, body=b"", declared=declared)
    if declared or headers == [JSON]:
        assert (reply.status, reply.code) == (400, "malformed")
        assert "{}" in reply.json()["detail"]
    else:
        assert (reply.status, reply.code) == (415, "content_type")
    assert len((await world.get(DEAD_LETTERS)).json()["data"]) == 1


async def test_null_is_no_empty_filter(world: World) -> None:
    reply = await call(world.app, "POST", f"{DEAD_LETTERS}/discard", headers=[JSON], body=b"null")
    assert (reply.status, reply.code) == (400, "bad_filter")


@pytest.mark.parametrize("query", ["reason=boredom", "reasn=exhausted", "limit=0", "consumer=nobody", "cursor=x"])
async def test_a_list_of_dead_letters_knows_its_filters(world: World, query: str) -> None:
    reply = await world.get(f"{DEAD_LETTERS}?{query}")
    assert (reply.status, reply.code) == (400, "bad_cursor" if query == "cursor=x" else "bad_filter")


async def test_dispatchers_are_woken_and_listeners_told_after_the_change(world: World) -> None:
    await world.create()
    await bury(world)
    await post(world, f"{DEAD_LETTERS}/redrive", {"dry_run": True})
    assert world.ear.of(ReceiptsRedriven) == []
    woken = world.wakeups.sent
    await post(world, f"{DEAD_LETTERS}/redrive", {})
    assert world.ear.of(ReceiptsRedriven) == [ReceiptsRedriven(1)]
    await world.wakeups.until_sent(woken + 1)
    await world.attempt(DeliveryMove.BURY, OutcomeClass.PERMANENT, dead_reason=DeadReason.EXHAUSTED)
    await post(world, f"{DEAD_LETTERS}/discard", {})
    assert world.ear.of(ReceiptsClosed) == [ReceiptsClosed(ReceiptOutcome.CLOSED_INCOMPLETE, 1)]


@pytest.mark.parametrize(
    "path",
    [
        f"/v1/receipts/{NOBODY}/redrive",
        "/v1/receipts/x/redrive",
        "/v1/deliveries/x/redrive",
        "/v1/deliveries/00000000-0000-0000-0000-000000000000/redrive",
    ],
)
async def test_what_nobody_has_is_not_sent_again(world: World, path: str) -> None:
    assert (await post(world, path)).code == "not_found"


async def test_another_tenants_dead_letters_are_neither_seen_nor_moved(world: World) -> None:
    await world.create(name="ledger", event_types=["invoice.*"])
    accepted = await bury(world)
    await world.sql("insert into tenants (id, name, partition) values ('acct_other', 'other', 1)")
    for table in ("journal", "receipts", "deliveries", "endpoints"):
        await world.sql(f"update {table} set tenant = 'acct_other'")  # noqa: S608 - the table names are constants
    own = await world.post_event("own.event")
    assert [letter["receipt_id"] for letter in await world.pages(DEAD_LETTERS)] == [own["receipt_id"]]
    for path in (
        f"/v1/receipts/{accepted['receipt_id']}/redrive",
        f"/v1/deliveries/{accepted['deliveries'][0]['id']}/redrive",
    ):
        assert (await post(world, path)).code == "not_found"
    assert (await post(world, f"{DEAD_LETTERS}/discard", {"consumer": "ledger"})).code == "bad_filter"
    assert (await post(world, f"{DEAD_LETTERS}/discard", {})).json()["count"] == 1
    rows = await world.sql("select tenant, discarded_at, status::text from deliveries")
    assert [tuple(row) for row in rows] == [("acct_other", None, "dead")]


async def test_a_database_that_is_away_is_a_503(own_world: World) -> None:
    await own_world.database.close()
    assert (await post(own_world, f"{DEAD_LETTERS}/redrive", {})).code == "database_unavailable"
    assert (await own_world.get(DEAD_LETTERS)).code == "database_unavailable"
