"""Tests for routing rules that change while events arrive, on a real database."""

import asyncio
import json

import pytest

from relay.domain import ids
from relay.services.publisher import NewEvent
from relay.web.auth.caller import ANONYMOUS
from relay.web.errors import ErrorCode, ProblemError
from tests.gateway.ingest.harness import TENANT, Harness, event


async def test_new_endpoint_gets_next_event_in_every_gateway_under_load(harness: Harness) -> None:
    """Other senders keep both gateways busy, so their cached rules are constantly in use and stale."""
    stop = asyncio.Event()

    async def load(gateway: Harness) -> int:
        count = 0
        while not stop.is_set():
            reply = await gateway.post(event("load.more", n=count))
            assert reply.status == 202
            count += 1
        return count

    async with Harness.start(harness.dsn) as other:
        senders = [asyncio.create_task(load(each)) for each in (harness, other) for _ in range(4)]
        for n in range(10):
            endpoint = ids.write(ids.ENDPOINT, await harness.subscribe(f"made.{n}"))
            for gateway in (harness, other):
                response = (await gateway.post(event(f"made.{n}"))).json()
                assert [delivery["endpoint_id"] for delivery in response["deliveries"]] == [endpoint]
        stop.set()
        assert min(await asyncio.gather(*senders)) > 0


async def test_removed_endpoint_gets_no_more_events(harness: Harness) -> None:
    endpoint = await harness.subscribe()
    async with Harness.start(harness.dsn) as other:
        assert len((await other.post()).json()["deliveries"]) == 1
        assert await harness.endpoints.remove(TENANT, endpoint)
        assert (await other.post()).json()["deliveries"] == []


async def test_response_reflects_rerouting_after_rules_change(harness: Harness) -> None:
    """The group is first routed with stale rules. The response and its replay must show the second routing."""
    key = ("Idempotency-Key", "k")
    await harness.gateway.start()
    async with Harness.start(harness.dsn) as other:
        await other.subscribe()
    first, again = await asyncio.gather(harness.post(event(), key), harness.post(event(), key))
    assert len(first.json()["deliveries"]) == 1
    assert first.body == again.body
    (row,) = await harness.sql("select id from deliveries")
    assert str(row["id"]) == first.json()["deliveries"][0]["id"]


async def test_event_for_removed_target_endpoint_is_not_stored(harness: Harness) -> None:
    """If it were stored without a route, a later re-drive would send it to every catch-all endpoint."""
    endpoint = await harness.subscribe("nothing.else")
    await harness.subscribe("*")
    await harness.gateway.start()
    async with Harness.start(harness.dsn) as other:
        assert await other.endpoints.remove(TENANT, endpoint)
    with pytest.raises(ProblemError) as raised:
        await harness.gateway.publisher.publish_to(ANONYMOUS, NewEvent("relay.test", b"{}"), endpoint)
    assert raised.value.problem.code is ErrorCode.NOT_FOUND
    assert await harness.stored_nothing()


async def test_missing_target_endpoint_does_not_affect_others_in_append(harness: Harness) -> None:
    await harness.subscribe("*")
    removed = await harness.subscribe("nothing.else")
    assert await harness.endpoints.remove(TENANT, removed)
    async with harness.appends_blocked():
        first = asyncio.create_task(harness.post())
        await harness.until_append_blocks()
        test_event = asyncio.create_task(
            harness.gateway.publisher.publish_to(ANONYMOUS, NewEvent("relay.test", b"{}"), removed)
        )
        others = [asyncio.create_task(harness.post()) for _ in range(3)]
    replies = await asyncio.gather(first, *others)
    assert [len(reply.json()["deliveries"]) for reply in replies] == [1] * 4
    with pytest.raises(ProblemError):
        await test_event
    assert await harness.count("receipts") == 4


async def test_target_endpoint_is_found_despite_stale_cache(harness: Harness) -> None:
    await harness.subscribe("earlier.type")  # The first change gives the cached rules a mark.
    await harness.gateway.start()
    async with Harness.start(harness.dsn) as other:
        endpoint = await other.subscribe("nothing.else")
    assert (
        await harness.gateway.publisher.publish_to(ANONYMOUS, NewEvent("relay.test", b"{}"), endpoint)
    ).result.deliveries
    assert await harness.count("deliveries") == 1


async def test_stale_rules_return_503_after_retry_window(database_dsn: str) -> None:
    async with Harness.start(database_dsn, retry_window_seconds=0.0) as harness:
        await harness.gateway.start()
        await harness.subscribe()
        reply = await harness.post()
        assert (reply.status, reply.code) == (503, "database_unavailable")
        assert (await harness.post()).status == 202
        assert await harness.count("journal") == 1


async def subscribe_shops(harness, count):
    """Give each endpoint a filter for one shop, or else a channel, and return their IDs."""
    endpoints = [await harness.subscribe() for _ in range(count)]
    for n, endpoint in enumerate(endpoints):
        if n % 2:
            await harness.sql(
                "update endpoints set filter = $2 where id = $1", endpoint, json.dumps({"data": {"shop": n}})
            )
        else:
            await harness.sql("update endpoints set channels = $2 where id = $1", endpoint, [f"s{n}"])
    return [ids.write(ids.ENDPOINT, endpoint) for endpoint in endpoints]


async def test_an_event_reaches_its_few_among_many_endpoints_and_is_parsed_once(harness, monkeypatch):
    endpoints, parsed = await subscribe_shops(harness, 40), []
    await harness.post()  # Load the rules.
    monkeypatch.setattr(
        "relay.domain.filters.event.parse_payload", lambda text, _: parsed.append(1) or json.loads(text)
    )
    reply = await harness.post(b'{"type": "order.paid", "shop": "7.0"}', ("Relay-Channels", "s4"))
    assert [delivery["endpoint_id"] for delivery in reply.json()["deliveries"]] == [endpoints[4], endpoints[7]]
    assert len(parsed) == 1


async def test_an_event_that_the_index_rules_out_is_filtered_and_no_dead_letter(harness):
    await subscribe_shops(harness, 40)
    assert (await harness.post(b'{"type": "order.paid", "shop": 99}')).json()["deliveries"] == []
    assert await harness.sql("select from receipts where unrouted_at is not null") == []


async def test_many_candidates_are_filtered_too(harness):
    endpoints = await subscribe_shops(harness, 140)
    await harness.sql("""update endpoints set filter = filter || '{"id": "other"}' where filter is not null""")
    payload = json.dumps({"type": "order.paid", "shop": list(range(140))}).encode()
    reply = await harness.post(payload, ("Relay-Channels", "s4"))
    assert [delivery["endpoint_id"] for delivery in reply.json()["deliveries"]] == [endpoints[4]]


async def test_a_payload_that_is_too_deep_for_the_index_is_rejected(database_dsn):
    payload = b"[" * 200_000 + b"]" * 200_000
    async with Harness.start(database_dsn, max_payload_bytes=len(payload)) as harness:
        await subscribe_shops(harness, 40)
        reply = await harness.post(payload, ("Relay-Event-Type", "order.paid"))
        assert (reply.status, await harness.count("journal")) == (422, 0)
