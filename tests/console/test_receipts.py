"""Test the receipt page: its content for each kind of receipt, its actions and its live updates."""

from __future__ import annotations

import asyncio
import json
import re
from collections.abc import AsyncIterator, Awaitable, Callable
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from html import unescape
from typing import Any
from urllib.parse import quote

import httpx
import pytest

from relay.console.feeds import _Feed
from relay.console.pages.events.routes import OUTCOMES
from relay.console.pages.receipts import actions, loader, payloads, routes
from relay.console.pages.receipts.loader import Selection, Watch
from relay.console.pages.receipts.view import durability, redrive_button
from relay.domain import ids
from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.context import UNAVAILABLE, Client
from relay.web.auth.caller import ANONYMOUS
from relay.web.problems import Refused
from relay.web.story.limits import gate_words
from tests.api.world import DEADLINE, World
from tests.console.test_dead_letters import kill
from tests.console.test_endpoint_forms import fields_of
from tests.console.world import Browser, ConsoleWorld, Page, parse_receipt
from tests.support.asgi import call, served
from tests.support.world import real_ambient

HOSTILE = "<script>alert(1)</script>"
SVG = re.compile(r'<svg viewBox="0 0 1000.*?</svg>', re.DOTALL)
WHY = re.compile(r'<p class="why[^>]*>(.*?)</p>', re.DOTALL)


def path(accepted: Any) -> str:
    return f"/console/receipts/{accepted['receipt_id']}"


def watch_for(world, accepted):
    receipt_id = ids.parse(ids.RECEIPT, accepted["receipt_id"])
    return Watch(Client(world.relay.api.state.deps, ANONYMOUS), receipt_id, Selection(), real_ambient().monotonic)


def why(page: Page) -> str:
    """Return the sentence that explains why the event has not been delivered."""
    assert page.status == 200, page.text
    found = WHY.search(page.markup)
    assert found, page.markup
    return unescape(found[1])


def outcome(page: Page) -> str | None:
    """Return the outcome that the page's status label stands for, or None while the receipt is open."""
    label = page.texts('class="state ')[0]
    return next((name for name, state in OUTCOMES.items() if state.label == label), None)


def plan_for(page: Page, consumer: str) -> str:
    """Return what a confirmation page says will happen to the consumer's delivery."""
    (text,) = page.texts(f'data-affected="{consumer}"')
    return text


def picture(page: Page) -> str:
    found = SVG.search(page.markup)
    assert found, page.markup
    return found[0]


async def sent(world: World, **endpoint: Any) -> Any:
    """Post an event with one pending delivery."""
    await world.create(name="ledger", **endpoint)
    return await world.post_event("invoice.paid")


async def buried(world: World) -> Any:
    """Post an event whose only delivery is a dead letter."""
    accepted = await sent(world)
    await world.attempt(
        DeliveryMove.BURY,
        OutcomeClass.PERMANENT,
        status_code=400,
        reason="the answer was 400",
        dead_reason=DeadReason.PERMANENT_FAILURE,
    )
    return accepted


async def retried(world: World) -> Any:
    """Post an event whose only delivery is waiting for a retry."""
    accepted = await sent(world)
    await world.attempt(
        DeliveryMove.RETRY,
        OutcomeClass.RETRYABLE,
        status_code=503,
        reason="the answer was 503",
        delay_seconds=600.0,
    )
    return accepted


async def test_what_has_arrived_is_said_to_have(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await sent(world.relay)
    await world.relay.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    page = await browser.get(path(accepted))
    assert outcome(page) == "delivered"
    assert 'class="sign acked"' in picture(page)
    assert "sse-connect" not in page.markup  # A closed receipt needs no live updates.


async def test_what_waits_for_a_retry_says_when_the_next_attempt_is(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await retried(world.relay)
    page = await browser.get(path(accepted))
    (owed,) = (await world.relay.get(f"/v1/receipts/{accepted['receipt_id']}")).json()["deliveries"]
    assert all(each in why(page) for each in ("ledger", "the answer was 503"))
    assert f"{owed['next_attempt_at'][:19].replace('T', ' ')} UTC" in why(page)
    assert 'class="sign failed"' in picture(page)
    assert 'class="sign next"' in picture(page)
    assert live_url(page).startswith(f"{path(accepted)}/live?")


@pytest.mark.parametrize(
    ("closing", "gate"),
    [
        ("held_until = now() + interval '1 hour', held_reason = 'retry_after'", "retry_after"),
        ("breaker = 'open', cooldown_until = now() + interval '1 hour'", "breaker"),
    ],
)
async def test_what_stands_before_a_gate_names_it(
    world: ConsoleWorld, browser: Browser, closing: str, gate: str
) -> None:
    accepted = await sent(world.relay)
    await world.relay.sql(f"update endpoint_state set {closing}")  # noqa: S608 - the SQL is a test constant
    page = await browser.get(path(accepted))
    assert gate in why(page)
    assert 'class="stretch gate"' in picture(page)


async def test_what_is_paused_says_who_can_resume_it(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    accepted = await world.relay.post_event("invoice.paid")
    await world.relay.send("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    page = await browser.get(path(accepted))
    assert all(each in why(page) for each in ("paused", "ledger"))
    assert f'href="/console/endpoints/{endpoint["id"]}"' in page.markup
    assert 'class="why stopped"' in page.markup


async def test_a_dead_letter_names_the_button_that_sends_it_again(world: ConsoleWorld, browser: Browser) -> None:
    page = await browser.get(path(await buried(world.relay)))
    assert all(each in why(page) for each in ("B3", "permanent_failure", "the answer was 400"))
    assert redrive_button("ledger") in why(page)
    assert page.texts("/redrive?consumer=ledger") == [redrive_button("ledger")]
    assert 'class="station stopped"' in picture(page)
    assert 'class="sign dead"' in picture(page)


async def test_what_nobody_wanted_stops_at_the_third_boundary(world: ConsoleWorld, browser: Browser) -> None:
    page = await browser.get(path(await world.relay.post_event("nobody.wants")))
    assert "nobody.wants" in why(page)
    assert 'class="station stopped"' in picture(page)
    assert "no_route" in picture(page)


async def test_an_ack_that_is_awaited_can_be_given_by_hand(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await sent(world.relay, ack="explicit")
    await world.relay.attempt(DeliveryMove.RECEIVE, OutcomeClass.SUCCESS)
    page = await browser.get(path(accepted))
    assert 'class="sign received"' in picture(page)
    assert f'href="{path(accepted)}/ack?consumer=ledger"' in page.markup
    asked = await browser.get(f"{path(accepted)}/ack?consumer=ledger")
    assert asked.values("data-affected") == ["ledger"]
    done = await browser.post(f"{path(accepted)}/ack", fields_of(asked))
    assert (done.status, done.location) == (303, f"{path(accepted)}?said=acked")
    assert outcome(await browser.get(path(accepted))) == "delivered"


async def test_an_ack_that_came_while_it_was_sent_is_told_once(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await sent(world.relay, ack="explicit")
    await world.relay.claim()
    await world.relay.send("POST", f"/v1/receipts/{accepted['receipt_id']}/acks", {"consumer": "ledger"})
    page = await browser.get(path(accepted))
    assert outcome(page) == "delivered"
    assert picture(page).count('class="sign acked"') == 1


async def test_a_redrive_says_first_what_it_will_do_and_then_does_it(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await buried(world.relay)
    asked = await browser.get(f"{path(accepted)}/redrive?consumer=ledger")
    assert "permanent_failure" in plan_for(asked, "ledger")
    assert accepted["journal_pos"] in asked.texts('class="why"')[0]
    done = await browser.post(f"{path(accepted)}/redrive", {"consumer": "ledger", "once": "a"})
    assert (done.status, done.location) == (303, f"{path(accepted)}?said=redriven")
    await world.relay.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    page = await browser.get(path(accepted))
    assert outcome(page) == "delivered_after_redrive"
    assert 'class="back"' in picture(page)
    assert 'class="sign redriven"' in picture(page)


async def test_a_form_that_is_sent_twice_redrives_once(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await buried(world.relay)
    await browser.get(f"{path(accepted)}/redrive")
    for _ in range(2):
        await browser.post(f"{path(accepted)}/redrive", {"once": "the-same"})
    (owed,) = (await world.relay.get(f"/v1/receipts/{accepted['receipt_id']}")).json()["deliveries"]
    assert owed["generation"] == 1


async def test_a_redrive_to_one_leaves_the_others_alone(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="crm")
    accepted = await buried_beside(world.relay)
    page = await browser.get(f"{path(accepted)}/redrive?consumer=ledger")
    assert (page.values("data-affected"), page.values("data-unaffected")) == (["ledger"], ["crm"])


async def buried_beside(world: World) -> Any:
    """Post an event whose delivery to `ledger` is dead while any others are still pending."""
    await world.create(name="ledger")
    accepted = await world.post_event("invoice.paid")
    await world.sql(
        "update deliveries d set status = 'dead', dead_reason = 'exhausted', dead_at = now(), attempts = 1"
        " from endpoints e where e.id = d.endpoint_id and e.name = 'ledger'"
    )
    return accepted


def until(page: Page) -> str:
    found = re.search(r'name="until" value="([^"]+)"', page.markup)
    assert found, page.markup
    return found[1]


async def test_what_died_after_the_page_was_made_is_not_given_up(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await buried(world.relay)
    asked = await browser.get(f"{path(accepted)}/discard")
    await world.relay.sql("update deliveries set dead_at = now() + interval '1 second'")
    done = await browser.post(f"{path(accepted)}/discard", {"once": "a", "until": until(asked)})
    assert done.location == f"{path(accepted)}?said=nothing_discarded"


async def test_a_discard_says_first_what_it_will_do_and_then_does_it(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await buried(world.relay)
    asked = await browser.get(f"{path(accepted)}/discard?consumer=ledger")
    assert "permanent_failure" in plan_for(asked, "ledger")
    assert "closed_incomplete" in why(asked)
    done = await browser.post(f"{path(accepted)}/discard", {"consumer": "ledger", "once": "a", "until": until(asked)})
    assert (done.status, done.location) == (303, f"{path(accepted)}?said=discarded")
    assert outcome(await browser.get(path(accepted))) == "closed_incomplete"


async def test_what_nobody_wanted_is_given_up_as_a_whole(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await world.relay.post_event("nobody.wants")
    asked = await browser.get(f"{path(accepted)}/discard")
    assert "closed_incomplete" in why(asked)
    done = await browser.post(f"{path(accepted)}/discard", {"once": "a", "until": until(asked)})
    assert done.location == f"{path(accepted)}?said=discarded"
    assert outcome(await browser.get(path(accepted))) == "closed_incomplete"


async def test_what_was_given_up_is_not_said_to_have_arrived(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await buried(world.relay)
    await world.relay.send("POST", "/v1/dead-letters/discard", {"consumer": "ledger"})
    page = await browser.get(path(accepted))
    assert outcome(page) == "closed_incomplete"
    assert 'class="why stopped"' in page.markup
    assert "closed_incomplete" in picture(page)
    assert f"{path(accepted)}/redrive?consumer=ledger" in page.values("href")  # A discarded delivery can be re-driven.


async def test_what_was_pruned_while_open_is_said_to_be_over(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await sent(world.relay)
    await world.relay.sql("update receipts set outcome = 'expired', closed_at = now()")
    await world.relay.sql("delete from deliveries")
    page = await browser.get(path(accepted))
    assert outcome(page) == "expired"
    assert "expired" in why(page)


@pytest.mark.parametrize("receipt", ["rcp_" + "0" * 32, "nonsense", HOSTILE, "rcp_%00"])
@pytest.mark.parametrize("rest", ["", "/live", "/payload", "/redrive", "/discard", "/ack"])
async def test_an_unknown_receipt_is_a_page_that_says_so(browser: Browser, receipt: str, rest: str) -> None:
    page = await browser.get(f"/console/receipts/{receipt}{rest}")
    assert page.status == 404
    assert HOSTILE not in page.markup


async def test_a_receipt_of_another_tenant_is_unknown(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await sent(world.relay)
    await world.relay.sql("update receipts set tenant = 'acct_other'")
    assert (await browser.get(path(accepted))).status == 404


async def test_the_envelope_says_who_set_each_field(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await sent(world.relay)
    page = await browser.get(path(accepted))
    shown = (await world.relay.get(f"/v1/receipts/{accepted['receipt_id']}")).json()
    for name in ("receipt_id", "event_id", "type", "tenant", "source", "received_at", "journal_pos", "payload_sha256"):
        assert re.search(rf">{name}</th><td class=\"mono\">{re.escape(shown[name])}</td>", page.markup), name
    assert durability(parse_receipt(shown)) in page.text


async def post(world: World, body: bytes, content_type: str = "application/json") -> Any:
    headers = [("content-type", content_type), ("relay-event-type", "invoice.paid"), *world.shown]
    reply = await call(world.app, "POST", "/v1/events", headers=headers, body=body)
    assert reply.status == 202, reply
    return reply.json()


async def test_a_payload_is_pretty_without_a_changed_token(world: ConsoleWorld, browser: Browser) -> None:
    page = await browser.get(path(await post(world.relay, b'{"b":1.00,"a":90071992547409931,"b":[]}')))
    assert "{\n  &#34;b&#34;: 1.00,\n  &#34;a&#34;: 90071992547409931,\n  &#34;b&#34;: []\n}" in page.markup


async def test_a_lone_surrogate_in_a_payload_is_shown_as_it_came(world: ConsoleWorld, browser: Browser) -> None:
    body = b'{"type":"t","s":"x\\ud83d","\\ud800":1}'
    page = await browser.get(path(await post(world.relay, body)))
    assert "x\\ud83d" in page.text
    assert (await browser.get(f"{path(await post(world.relay, body))}/payload")).reply.body == body


@pytest.mark.parametrize("body", [b"\xed\xa0\x80", b"\x00\x01\xff", b"\x89PNG\r\n\x1a\n"])
async def test_bytes_that_are_no_text_are_shown_as_hex(world: ConsoleWorld, browser: Browser, body: bytes) -> None:
    page = await browser.get(path(await post(world.relay, body, "application/octet-stream")))
    assert body.hex(" ") in page.text
    assert page.markup.count("<pre") == 1


async def test_a_long_payload_is_shown_in_part(world: ConsoleWorld, browser: Browser, shared_database) -> None:
    body = json.dumps({"x": "y" * 2 * payloads.MOST_SHOWN}).encode()
    async with World.using(shared_database.resources, max_body_bytes=len(body)) as roomy:
        accepted = await post(roomy, body)

    page = await browser.get(path(accepted))

    assert max(map(len, re.findall("y+", page.markup))) == payloads.MOST_SHOWN - len('{"x": "')
    assert page.values("data-shown-bytes") == [str(payloads.MOST_SHOWN)]
    assert (await browser.get(f"{path(accepted)}/payload")).reply.body == body


async def test_a_download_is_a_file_of_text(world: ConsoleWorld, browser: Browser) -> None:
    """A sender's payload is never served as HTML."""
    accepted = await post(world.relay, HOSTILE.encode(), "text/html")
    reply = (await browser.get(f"{path(accepted)}/payload")).reply
    assert reply.body == HOSTILE.encode()
    assert reply.headers["content-type"].startswith("text/plain")
    assert reply.headers["x-content-type-options"] == "nosniff"
    assert reply.headers["content-disposition"].startswith("attachment;")


async def test_what_a_receiver_wrote_is_text(world: ConsoleWorld, browser: Browser) -> None:
    """Covers the response's reason and body, the consumer's name and the payload."""
    await world.relay.create(name=f"led{HOSTILE}")
    accepted = await post(world.relay, json.dumps({"x": HOSTILE}).encode())
    await world.relay.attempt(DeliveryMove.RETRY, OutcomeClass.RETRYABLE, status_code=503, reason=HOSTILE)
    await world.relay.sql("update delivery_attempts set snippet = $1, error_class = $1, display_url = $1", HOSTILE)
    page = await browser.get(path(accepted))
    assert page.status == 200
    assert "alert(1)" in page.text
    assert HOSTILE not in page.markup


async def test_whoever_only_looks_is_offered_nothing_to_do(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await buried(world.relay)
    made = (await world.relay.send("POST", "/v1/keys", {"name": "boss", "scopes": ["admin"]})).json()
    world.relay.shown.append(("authorization", f"Bearer {made['secret']}"))
    looks = (await world.relay.send("POST", "/v1/keys", {"name": "looks-on", "scopes": ["read"]})).json()
    await browser.sign_in(looks["secret"])
    assert "/redrive" not in (await browser.get(path(accepted))).markup
    for action in ("redrive", "discard", "ack"):
        assert (await browser.get(f"{path(accepted)}/{action}")).status == 403
        assert (await browser.post(f"{path(accepted)}/{action}", {"consumer": "ledger"})).status == 403


async def test_of_many_consumers_some_have_lanes_and_all_can_be_found(world: ConsoleWorld, browser: Browser) -> None:
    for number in range(60):
        await world.relay.create(name=f"consumer-{number:02}")
    accepted = await world.relay.post_event("invoice.paid")
    page = await browser.get(path(accepted))
    assert picture(page).count('class="swimlane"') == 12
    assert page.values("data-swimlanes-left-out") == ["48"]
    assert f"{path(accepted)}?start=50#consumers" in page.values("href")
    names = set(re.findall(r"consumer=(consumer-\d\d)", page.markup))
    names |= set(re.findall(r"consumer=(consumer-\d\d)", (await browser.get(f"{path(accepted)}?start=50")).markup))
    assert len(names) == 60
    alone = await browser.get(f"{path(accepted)}?consumer=consumer-59")
    assert picture(alone).count('class="swimlane"') == 1
    assert "consumer-59" in picture(alone)


@pytest.mark.parametrize("asked", ["?show=dead", "?show=", "?start=999999", "?consumer=ledger", "?consumer="])
async def test_what_a_receipt_can_be_asked_for_is_a_page(world: ConsoleWorld, browser: Browser, asked: str) -> None:
    assert (await browser.get(f"{path(await sent(world.relay))}{asked}")).status == 200


@pytest.mark.parametrize(
    ("asked", "named"),
    [
        ("?show=zzz", "show dead missing acked"),
        ("?start=-1", "start"),
        ("?start=99999999999", "start"),
        ("?start=٣", "start"),
        ("?consumer=zzz", "consumer zzz ledger"),
        ("?consumer=ledge", "consumer ledge"),
    ],
)
@pytest.mark.parametrize("rest", ["", "/live"])
async def test_what_it_cannot_be_asked_for_is_named(
    world: ConsoleWorld, browser: Browser, rest: str, asked: str, named: str
) -> None:
    page = await browser.get(f"{path(await sent(world.relay))}{rest}{quote(asked, safe='?=')}")
    assert page.status == 400
    assert set(named.split()) <= set(re.findall(r"\w+", page.alert))


@pytest.mark.parametrize("action", ["redrive", "discard", "ack"])
async def test_nothing_is_offered_for_a_consumer_that_the_event_is_not_for(
    world: ConsoleWorld, browser: Browser, action: str
) -> None:
    accepted = await sent(world.relay)
    await world.relay.create(name="mailer")
    page = await browser.get(f"{path(accepted)}/{action}?consumer=mailer")
    assert page.status == 400
    assert all(each in page.alert for each in ("mailer", "ledger"))


async def test_an_ack_that_names_no_consumer_is_for_none(world: ConsoleWorld, browser: Browser) -> None:
    page = await browser.get(f"{path(await sent(world.relay))}/ack")
    assert page.status == 200
    assert "None" not in page.markup.partition("<h1>")[2].partition("</h1>")[0]
    assert not [action for action in page.values("action") if action.endswith("/ack")]


@pytest.mark.parametrize("receipt", ["rcp_" + "0" * 32, "some"])
@pytest.mark.parametrize("action", ["redrive", "discard", "ack"])
async def test_nothing_is_done_to_a_receipt_that_is_not_there(
    world: ConsoleWorld, browser: Browser, action: str, receipt: str
) -> None:
    await browser.get(f"{path(await buried(world.relay))}/discard")
    page = await browser.post(
        f"/console/receipts/{receipt}/{action}", {"consumer": "ledger", "until": "2030-01-01T00:00:00Z"}
    )
    assert page.status == 404


@pytest.mark.parametrize("action", ["redrive", "discard"])
async def test_nothing_is_done_to_a_receipt_of_another_tenant(
    world: ConsoleWorld, browser: Browser, action: str
) -> None:
    accepted = await buried(world.relay)
    await browser.get(f"{path(accepted)}/discard")
    await world.relay.sql("update receipts set tenant = 'acct_other'")
    await world.relay.sql("update deliveries set tenant = 'acct_other'")
    page = await browser.post(f"{path(accepted)}/{action}", {"consumer": "ledger", "until": "2030-01-01T00:00:00Z"})
    assert page.status == 404


async def test_a_page_that_is_watched_follows_until_the_receipt_closes(world: ConsoleWorld) -> None:
    accepted = await sent(world.relay)
    async with (
        served(world.app) as (host, port),
        httpx.AsyncClient(base_url=f"http://{host}:{port}", trust_env=False, timeout=DEADLINE) as client,
        client.stream("GET", f"{path(accepted)}/live") as stream,
    ):
        events = follow(stream)
        await told(events, "event: story")
        await world.relay.attempt(DeliveryMove.RETRY, OutcomeClass.RETRYABLE, status_code=503, delay_seconds=0.0)
        await told(events, 'class="sign failed"')
        await world.relay.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
        await told(events, 'class="sign acked"')
        await told(events, "event: over")


def live_url(page: Page) -> str:
    found = re.search(r'sse-connect="([^"]+)"', page.markup)
    assert found, page.markup
    return unescape(found[1])


async def test_whoever_joins_others_is_not_set_back_to_what_they_saw_last(
    world: ConsoleWorld, browser: Browser, monkeypatch: pytest.MonkeyPatch
) -> None:
    looks_again = asyncio.Event()

    class Slow(Watch):
        looks = 0

        async def __call__(self) -> Any:
            if self.looks:
                await looks_again.wait()
            self.looks += 1
            return await super().__call__()

    joins: asyncio.Queue[None] = asyncio.Queue()
    join = _Feed.join

    def told_of(feed: _Feed, max_backlog: int) -> Any:
        joins.put_nowait(None)
        return join(feed, max_backlog)

    monkeypatch.setattr(_Feed, "join", told_of)
    monkeypatch.setattr(routes, "Watch", Slow)
    accepted = await sent(world.relay)
    async with (
        served(world.app) as (host, port),
        httpx.AsyncClient(base_url=f"http://{host}:{port}", trust_env=False, timeout=DEADLINE) as client,
        client.stream("GET", live_url(await browser.get(path(accepted)))) as others,
    ):
        events = follow(others)  # The stream stays open while this reference exists.
        await told(events, "event: story")
        await world.relay.attempt(DeliveryMove.RETRY, OutcomeClass.RETRYABLE, status_code=503, delay_seconds=600.0)
        async with client.stream("GET", live_url(await browser.get(path(accepted)))) as joined:
            await joins.get()
            await joins.get()
            looks_again.set()
            assert 'class="sign failed"' in await anext(follow(joined))


async def test_a_page_that_a_gateway_with_another_clock_made_is_told_of_the_end(world: ConsoleWorld) -> None:
    """The receipt closes after the page is rendered and before its stream connects."""
    accepted = await sent(world.relay)
    hour_ahead = replace(real_ambient(), now=lambda: datetime.now(UTC) + timedelta(hours=1))
    page = await ConsoleWorld.beside(world.relay, hour_ahead).browser().get(path(accepted))
    await world.relay.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    async with (
        asyncio.timeout(DEADLINE),
        served(world.app) as (host, port),
        httpx.AsyncClient(base_url=f"http://{host}:{port}", trust_env=False, timeout=DEADLINE) as client,
        client.stream("GET", live_url(page)) as stream,
    ):
        await told(follow(stream), 'class="sign acked"')


@pytest.mark.parametrize("owed", [buried, retried])
@pytest.mark.parametrize(
    "closing",
    [
        "held_until = now() + interval '1 hour', held_reason = 'retry_after'",
        "breaker = 'open', cooldown_until = now() + interval '1 hour'",
    ],
)
async def test_a_redrive_says_first_that_it_opens_no_gate(
    world: ConsoleWorld, browser: Browser, owed: Callable[[World], Awaitable[Any]], closing: str
) -> None:
    accepted = await owed(world.relay)
    gate = gate_words("breaker" if "breaker" in closing else "retry_after")
    assert gate not in plan_for(await browser.get(f"{path(accepted)}/redrive"), "ledger")
    await world.relay.sql(f"update endpoint_state set {closing}")  # noqa: S608 - the SQL is a test constant
    page = await browser.get(f"{path(accepted)}/redrive")
    assert gate in plan_for(page, "ledger")


async def test_behind_a_gate_the_sentence_still_says_what_failed(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await retried(world.relay)
    await world.relay.sql("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'")
    sentence = why(await browser.get(path(accepted)))
    assert all(each in sentence for each in ("the answer was 503", "breaker"))


async def test_what_a_discard_says_it_leaves_alone_it_does(
    world: ConsoleWorld, browser: Browser, monkeypatch: pytest.MonkeyPatch
) -> None:
    accepted = await sent(world.relay)
    discard = actions.discard_dead_letters

    async def dying(*args: Any) -> Any:
        await kill(world)
        return await discard(*args)

    monkeypatch.setattr(actions, "discard_dead_letters", dying)
    page = await browser.get(f"{path(accepted)}/discard")
    assert (page.values("data-affected"), page.values("data-unaffected")) == (["ledger"], [])


async def told(events: AsyncIterator[str], words: str) -> None:
    """Wait for an event that contains the text."""
    async for event in events:
        if words in event:
            return
    raise AssertionError(words)


async def follow(stream: httpx.Response) -> AsyncIterator[str]:
    """Yield the stream's server-sent events."""
    event = ""
    async for line in stream.aiter_lines():
        event += line + "\n"
        if not line:
            if event.startswith("event:"):
                yield event
            event = ""


async def test_a_receipt_of_which_nothing_changes_is_told_once_and_looked_at_ever_less_often(
    world: ConsoleWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    accepted = await sent(world.relay)
    asked = []
    get = loader.get_receipt

    async def counted(*args: Any) -> Any:
        asked.append(args)
        return await get(*args)

    monkeypatch.setattr(loader, "get_receipt", counted)
    watch = watch_for(world, accepted)
    seen = [await watch() for _ in range(100)]
    assert seen[0] is not None
    assert seen[1:] == [None] * 99
    assert len(asked) < 40


async def test_no_look_at_a_receipt_passes_for_answered_while_the_database_is_away(
    world: ConsoleWorld, monkeypatch: pytest.MonkeyPatch
) -> None:
    accepted = await sent(world.relay)

    async def away(*_: Any) -> Any:
        raise Refused(UNAVAILABLE)

    monkeypatch.setattr(loader, "get_receipt", away)
    watch = watch_for(world, accepted)
    for _ in range(100):
        with pytest.raises(Refused):
            await watch()


async def test_what_died_before_its_endpoint_was_removed_is_not_offered_a_redrive(
    world: ConsoleWorld, browser: Browser
) -> None:
    accepted = await sent(world.relay)
    await kill(world)
    await world.relay.sql("update endpoints set removed_at = now()")
    page = await browser.get(path(accepted))
    assert redrive_button("ledger") not in why(page)
    assert "/redrive" not in page.markup


@pytest.mark.parametrize("state", ["paused", "disabled"])
async def test_a_redrive_says_first_that_it_will_be_held(world: ConsoleWorld, browser: Browser, state: str) -> None:
    accepted = await sent(world.relay)
    await kill(world)
    await world.relay.sql("update endpoints set status = $1::text::endpoint_status", state)
    page = await browser.get(f"{path(accepted)}/redrive")
    assert state in plan_for(page, "ledger")
