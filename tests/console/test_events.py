"""Test the events page: filters, pagination and search."""

from __future__ import annotations

import re
from html import unescape
from urllib.parse import quote, urlencode

import pytest

from relay.console.pages.events.routes import state_of
from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.services.receipts.models import DeliveryShown, ReceiptShown
from relay.store.journal.tail import Tail
from tests.console.world import Browser, ConsoleWorld, Page, parse_receipt
from tests.store.test_endpoint_health import CLOSINGS

PATH = "/console/events"
HOSTILE = "<script>alert(1)</script>"

_RECEIPT = re.compile(r'href="/console/receipts/(rcp_[0-9a-f]{32})"')
_STEP = re.compile(r'<a href="([^"]*)" rel="(prev|next)"')


def listed(page: Page) -> list[str]:
    """Return the receipt IDs on a page, in order."""
    assert page.status == 200, page.text
    return _RECEIPT.findall(page.markup)


def ways(page: Page) -> dict[str, str]:
    return {rel: unescape(href) for href, rel in _STEP.findall(page.markup)}


def label(outcome: str | None = None, reason: str | None = None, *, dead: int = 0, waiting_for: str | None = None):
    """Return the status label of a receipt in that state."""
    pending = DeliveryShown.model_construct(status="pending", waiting_for=waiting_for)
    deliveries = [DeliveryShown.model_construct(status="dead", discarded_at=None)] * dead or [pending]
    return state_of(ReceiptShown.model_construct(outcome=outcome, reason=reason, deliveries=deliveries)).label


def labels(page: Page) -> list[str]:
    return page.texts('class="state ')


async def ask(browser: Browser, **fields: str) -> Page:
    return await browser.get(f"{PATH}?{urlencode(fields)}")


async def test_an_event_is_a_row_that_leads_to_its_receipt(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    accepted = await world.relay.post_event("invoice.paid")
    page = await browser.get(PATH)
    assert listed(page) == [accepted["receipt_id"]]
    assert [re.findall(r"\d+", cell) for cell in page.texts('data-name="acked"')] == [["0", "1"]]
    for shown in ("invoice.paid", label(), "anonymous", accepted["event_id"]):
        assert shown in page.text


async def test_a_list_that_is_empty_says_what_would_fill_it(browser: Browser) -> None:
    assert (await browser.get(PATH)).is_empty


async def test_how_an_event_stands_is_said_in_words(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.post_event("nobody.wants")
    await world.relay.create(name="ledger", event_types=["invoice.*"])
    for move, outcome, reason in [
        (DeliveryMove.ACK, OutcomeClass.SUCCESS, None),
        (DeliveryMove.BURY, OutcomeClass.PERMANENT, DeadReason.PERMANENT_FAILURE),
        (DeliveryMove.RETRY, OutcomeClass.RETRYABLE, None),
    ]:
        await world.relay.post_event("invoice.paid")
        await world.relay.attempt(move, outcome, dead_reason=reason, delay_seconds=600.0)
    page = await browser.get(PATH)
    assert labels(page) == [label(waiting_for="retry"), label(dead=1), label("delivered"), label(reason="no_route")]
    assert len({label(), *labels(page)}) == 5
    assert page.states == ["warn", "bad", "good", "bad"]


async def test_each_filter_leaves_what_it_names(world: ConsoleWorld, browser: Browser) -> None:
    unwanted = await world.relay.post_event("order.made")
    await world.relay.create(name="ledger")
    wanted = await world.relay.post_event("invoice.paid")
    await world.relay.attempt(DeliveryMove.ACK, OutcomeClass.SUCCESS)
    one, other = [unwanted["receipt_id"]], [wanted["receipt_id"]]
    assert listed(await ask(browser, state="open")) == one
    assert listed(await ask(browser, state="closed")) == other
    assert listed(await ask(browser, type="order.*")) == one
    assert listed(await ask(browser, event_id=wanted["event_id"])) == other
    assert listed(await ask(browser, consumer="ledger")) == other
    assert listed(await ask(browser, since="2020-01-01")) == other + one
    assert listed(await ask(browser, until="2020-01-01 00:00")) == []
    assert (await ask(browser, until="2020-01-01")).is_empty


async def test_pages_lead_to_older_events_and_back_to_the_same_ones(world: ConsoleWorld, browser: Browser) -> None:
    there = [each["receipt_id"] for each in await world.relay.post_batch(100)]
    there += [each["receipt_id"] for each in await world.relay.post_batch(20)]
    first = await ask(browser, type="invoice.*")
    seen = [listed(first)]
    assert set(ways(first)) == {"next"}
    second = await browser.get(ways(first)["next"])
    third = await browser.get(ways(second)["next"])
    seen += [listed(second), listed(third)]
    assert [len(each) for each in seen] == [50, 50, 20]
    assert sorted(seen[0] + seen[1] + seen[2]) == sorted(there)
    assert set(ways(third)) == {"prev"}
    await world.relay.post_batch(5)
    back = await browser.get(ways(third)["prev"])
    assert listed(back) == seen[1]
    assert f"{PATH}?type=invoice.%2A" in third.values("href")
    assert len(listed(await browser.get(ways(back)["prev"]))) == 50


@pytest.mark.parametrize(
    ("field", "value", "said"),
    [
        ("since", "yesterday", "2026-"),
        ("until", "0000-13-99", ""),
        ("type", "a..b", "*"),
        ("consumer", "nobody", "nobody"),
        ("state", "ajar", "closed"),
        ("consumer", "a\0b", "NUL"),
    ],
)
async def test_a_bad_filter_is_said_beside_its_field(browser: Browser, field: str, value: str, said: str) -> None:
    page = await ask(browser, **{field: value, "event_id": "kept"})
    assert page.status == 400
    found = re.search(rf'<p class="field-error" id="{field}-error">([^<]+)</p>', page.markup)
    assert found, page.markup
    assert said in unescape(found[1])
    assert f"{field}-error" in page.markup.split(f'id="{field}"')[1].split(">")[0]
    assert 'value="kept"' in page.markup


async def test_a_cursor_of_another_list_is_said_to_be_none(browser: Browser) -> None:
    page = await browser.get(f"{PATH}?from=nonsense")
    assert page.status == 400
    assert page.alert


async def test_an_id_that_is_typed_in_leads_straight_to_its_receipt(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    accepted = await world.relay.post_event()
    delivery = accepted["deliveries"][0]["id"]
    for sought in (accepted["receipt_id"], delivery, delivery.upper(), accepted["event_id"], f" {delivery} "):
        page = await ask(browser, q=sought)
        assert (page.status, page.location) == (303, f"/console/receipts/{accepted['receipt_id']}")


async def test_a_type_that_is_typed_in_lists_its_events(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.post_event("invoice.paid")
    assert (await ask(browser, q="invoice.*")).location == f"{PATH}?type={quote('invoice.*', safe='')}"


@pytest.mark.parametrize("sought", ["rcp_" + "0" * 32, "rcp_../../x", "00000000-0000-7000-8000-000000000000", HOSTILE])
async def test_what_nobody_knows_is_said_to_be_unknown_as_text(browser: Browser, sought: str) -> None:
    page = await ask(browser, q=sought)
    assert page.status == 400
    assert sought in page.texts('id="q-error"')[0]
    assert HOSTILE not in page.markup


async def test_nobody_sees_or_finds_the_events_of_another_tenant(world: ConsoleWorld, browser: Browser) -> None:
    accepted = await world.relay.post_event()
    await world.relay.credentials.tenant("acct_other")
    key = await world.relay.credentials.key(tenant="acct_other")
    await browser.sign_in(key.secret)
    assert accepted["receipt_id"] not in (await browser.get(PATH)).markup
    assert (await ask(browser, q=accepted["receipt_id"])).status == 400


async def test_what_a_sender_wrote_is_text(world: ConsoleWorld, browser: Browser) -> None:
    sent = {"type": "a", "event_id": HOSTILE, "payload": HOSTILE}
    reply = await world.relay.send("POST", "/v1/events/batch", [sent])
    assert reply.status == 202, reply
    page = await browser.get(PATH)
    assert HOSTILE in unescape(page.markup)
    assert HOSTILE not in page.markup


async def test_an_event_that_waits_behind_a_pause_is_said_to(world: ConsoleWorld, browser: Browser) -> None:
    endpoint = await world.relay.create(name="ledger")
    await world.relay.send("POST", f"/v1/endpoints/{endpoint['id']}/pause")
    await world.relay.post_event("invoice.paid")
    assert labels(await browser.get(PATH)) == [label(waiting_for="paused")] != [label()]


async def test_an_event_whose_ack_is_awaited_is_said_to_wait_for_that(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger", ack="explicit")
    await world.relay.post_event("invoice.paid")
    await world.relay.attempt(DeliveryMove.RECEIVE, OutcomeClass.SUCCESS)
    assert labels(await browser.get(PATH)) == [label(waiting_for="ack")] != [label()]


@pytest.mark.parametrize("path", [PATH, "/console/tail"])
async def test_all_consumers_of_an_event_are_counted(world: ConsoleWorld, path: str) -> None:
    """This includes an event that is too old for the tail to read from the journal."""
    tail = Tail(world.relay.database, world.relay.barrier, most_back=0)
    browser = ConsoleWorld.beside(world.relay, tail=tail).browser()
    for _ in range(103):
        await world.relay.create()
    receipt = f"/v1/receipts/{(await world.relay.post_event())['receipt_id']}"
    last = (await world.relay.get(receipt)).json()["deliveries"][-1]
    await world.relay.send("POST", f"{receipt}/acks", {"delivery_id": last["id"]})
    await world.relay.sql(
        "update deliveries set status = 'dead', dead_reason = 'exhausted', dead_at = now() where status = 'pending'"
    )
    page = await browser.get(path)
    (acked,) = page.values("data-acked") or page.texts('data-name="acked"')
    assert re.findall(r"\d+", acked) == ["1", "103"]
    assert "102" in labels(page)[0]


WAITS = {**CLOSINGS, "ack": "update deliveries set status = 'in_flight', received_at = now()"}


@pytest.mark.parametrize("delay", [0.0, 86_400.0])
@pytest.mark.parametrize("wait", WAITS)
async def test_the_list_says_what_an_event_waits_for_as_its_receipt_does(
    world: ConsoleWorld, browser: Browser, wait: str, delay: float
) -> None:
    await world.relay.create(name="ledger")
    accepted = await world.relay.post_event()
    await world.relay.attempt(DeliveryMove.RETRY, OutcomeClass.RETRYABLE, delay_seconds=delay)
    await world.relay.sql(WAITS[wait])
    receipt = (await world.relay.get(f"/v1/receipts/{accepted['receipt_id']}")).json()
    assert state_of(parse_receipt(receipt)).label in (await browser.get(PATH)).text


@pytest.mark.parametrize("name", ["rcp_x", "rcp_x/payload", "00000000-0000-4000-8000-000000000000"])
async def test_an_event_id_that_looks_like_one_of_ours_is_found(
    world: ConsoleWorld, browser: Browser, name: str
) -> None:
    accepted = await world.relay.post_event(idempotency_key=name)
    assert (await ask(browser, q=name)).location == f"/console/receipts/{accepted['receipt_id']}"
