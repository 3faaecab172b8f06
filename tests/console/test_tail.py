"""Test the live tail: its page, its event stream and resuming after a disconnect."""

from __future__ import annotations

import asyncio
import re
from collections.abc import AsyncIterator, Collection
from contextlib import asynccontextmanager
from dataclasses import replace
from html import unescape
from typing import NamedTuple
from uuid import UUID

import pytest
from starlette.types import Message

from relay.console.pages.tail import follower
from relay.console.pages.tail.cursor import ON_PAGE, Bookmark
from relay.domain.delivery.lifecycle import DeadReason, DeliveryMove
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.journal.tail import Became, Tail
from tests.api.world import DEADLINE
from tests.console.test_events import HOSTILE, listed
from tests.console.world import HOST, Browser, ConsoleWorld, Page, values_of
from tests.store.world import TENANT
from tests.support.world import real_ambient

PATH = "/console/tail"

_LIVE = re.compile(r'sse-connect="([^"]*)"')
_RECEIPT = re.compile(r'href="/console/receipts/(rcp_[0-9a-f]{32})"')


class Told(NamedTuple):
    """One server-sent event."""

    name: str
    id: str
    data: str

    @property
    def receipts(self) -> list[str]:
        """The receipt IDs in the event, in order."""
        return _RECEIPT.findall(self.data)


class Stream:
    """The client side of an event stream."""

    def __init__(self) -> None:
        self.messages: asyncio.Queue[Message] = asyncio.Queue()
        self._heard: list[Told] = []

    async def next(self, name: str = "rows") -> Told:
        """Return the next event with this name, skipping any others."""
        async with asyncio.timeout(DEADLINE):
            while True:
                while self._heard:
                    told = self._heard.pop(0)
                    if told.name == name:
                        return told
                message = await self.messages.get()
                self._heard += _told(message.get("body", b"").decode())


def _told(text: str) -> list[Told]:
    found = []
    for block in text.split("\n\n"):
        fields = [line.partition(": ")[::2] for line in block.split("\n") if line.partition(": ")[1]]
        of = dict(fields)
        if "event" in of:
            data = "\n".join(value for name, value in fields if name == "data")
            found.append(Told(of["event"], of.get("id", ""), data))
    return found


@asynccontextmanager
async def watching(
    world: ConsoleWorld, url: str, *, last: str | None = None, cookie: str = ""
) -> AsyncIterator[Stream]:
    """Open the event stream at `url` for the duration of the block."""
    stream = Stream()
    headers = [("host", HOST), ("accept", "text/event-stream"), *([("last-event-id", last)] if last else ())]
    path, _, query = url.partition("?")
    scope = {
        "type": "http",
        "http_version": "1.1",
        "method": "GET",
        "scheme": "http",
        "path": path,
        "raw_path": path.encode(),
        "query_string": query.encode(),
        "root_path": "",
        "headers": [(name.encode(), value.encode()) for name, value in [*headers, ("cookie", cookie)]],
        "client": ("127.0.0.1", 50_000),
        "server": ("127.0.0.1", 8080),
    }
    left = asyncio.Event()

    async def receive() -> Message:
        await left.wait()
        return {"type": "http.disconnect"}

    async def serve() -> None:
        await world.app(scope, receive, stream.messages.put)

    serving = asyncio.create_task(serve())
    try:
        start = await asyncio.wait_for(stream.messages.get(), DEADLINE)
        assert start["status"] == 200, start
        yield stream
    finally:
        left.set()
        serving.cancel()
        await asyncio.gather(serving, return_exceptions=True)


def live_url(page: Page) -> str:
    found = _LIVE.search(page.markup)
    assert found, page.markup
    return unescape(found[1])


async def test_the_page_shows_the_last_events_without_script(world: ConsoleWorld, browser: Browser) -> None:
    accepted = [each["receipt_id"] for each in await world.relay.post_batch(60)]
    page = await browser.get(PATH)
    assert listed(page) == accepted[:-51:-1]
    assert page.values("href").count(PATH) == 2, "the navigation and the refresh link"


async def test_what_comes_in_is_told_to_the_page_that_is_open(world: ConsoleWorld, browser: Browser) -> None:
    before = await world.relay.post_event()
    page = await browser.get(PATH)
    after = await world.relay.post_event("order.made")
    async with watching(world, live_url(page)) as stream:
        told = await stream.next()
        assert told.receipts == [after["receipt_id"]]
        assert str(Bookmark.parse(told.id).place) == after["journal_pos"]
        again = await world.relay.post_event()
        assert (await stream.next()).receipts == [again["receipt_id"]]
    assert before["receipt_id"] in page.markup


async def test_whoever_is_cut_off_goes_on_in_another_process(world: ConsoleWorld, browser: Browser) -> None:
    url = live_url(await browser.get(PATH))
    first = await world.relay.post_event()
    async with watching(world, url) as stream:
        last = (await stream.next()).id
    missed = [each["receipt_id"] for each in await world.relay.post_batch(3)]
    async with ConsoleWorld.over(world.relay.dsn) as other, watching(other, url, last=last) as stream:
        told = await stream.next()
    assert told.receipts == missed[::-1]
    assert first["receipt_id"] not in told.receipts


async def test_whoever_was_away_too_long_is_told_how_much_was_left_out(world: ConsoleWorld, browser: Browser) -> None:
    url = live_url(await browser.get(PATH))
    await world.relay.post_batch(100)
    newest = [each["receipt_id"] for each in await world.relay.post_batch(100)]
    async with watching(world, url) as stream:
        told = await stream.next()
    assert told.receipts == newest[:-51:-1]
    assert values_of(told.data, "data-events") == ["150"]


async def test_of_many_at_once_some_are_shown_and_the_rest_is_counted(world: ConsoleWorld, browser: Browser) -> None:
    url = live_url(await browser.get(PATH))
    async with watching(world, url) as stream:
        await world.relay.post_event()
        await stream.next()
        newest = [each["receipt_id"] for each in await world.relay.post_batch(follower.TOLD_AT_ONCE + 7)]
        told = await stream.next()
    assert told.receipts == newest[7:][::-1]
    assert values_of(told.data, "data-events") == ["7"]


async def test_what_becomes_of_an_event_is_brought_up_to_date(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    await world.relay.create(name="crm")
    shown = await world.relay.post_event()
    page = await browser.get(PATH)
    assert page.values("data-acked") == ["0/2"]
    async with watching(world, live_url(page)) as stream:
        assert values_of((await stream.next("became")).data, "data-acked") == ["0/2"]
        key = re.search(r'id="(became-\d+)"', page.markup)
        assert key
        await world.relay.send("POST", f"/v1/receipts/{shown['receipt_id']}/acks", {"consumer": "crm"})
        told = await stream.next("became")
        assert f'id="{key[1]}"' in told.data
        assert values_of(told.data, "data-acked") == ["1/2"]
    assert shown["receipt_id"] in page.markup


async def test_a_dead_letter_and_a_retry_are_said_with_their_reason(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger")
    await world.relay.post_event()
    await world.relay.attempt(DeliveryMove.RETRY, OutcomeClass.RETRYABLE, status_code=503, delay_seconds=600.0)
    await world.relay.post_event()
    await world.relay.attempt(
        DeliveryMove.BURY, OutcomeClass.PERMANENT, status_code=404, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    page = await browser.get(PATH)
    assert page.states == ["bad", "warn"]
    assert "ledger" in page.texts("why-not")[0]
    assert len(page.texts("data-next-attempt")) == 1


async def test_a_page_with_a_filter_is_told_of_what_fits_alone(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.create(name="ledger", event_types=["invoice.*"])
    by_type = live_url(await browser.get(f"{PATH}?type=order.*"))
    by_consumer = live_url(await browser.get(f"{PATH}?consumer=ledger"))
    invoice = await world.relay.post_event("invoice.paid")
    order = await world.relay.post_event("order.made")
    async with watching(world, by_type) as one, watching(world, by_consumer) as other:
        assert (await one.next()).receipts == [order["receipt_id"]]
        assert (await other.next()).receipts == [invoice["receipt_id"]]


async def test_a_bad_filter_is_said_beside_its_field(browser: Browser) -> None:
    page = await browser.get(f"{PATH}?consumer=nobody")
    assert page.status == 400
    assert "nobody" in page.texts('id="consumer-error"')[0]
    assert _LIVE.search(page.markup) is None


@pytest.mark.parametrize("place", ["p99:1", "p06:9.x", "p06:9.-1", "p06:9." + "9" * 30, "p06:9" + "." * 201])
async def test_a_place_that_is_none_is_refused(browser: Browser, place: str) -> None:
    assert (await browser.get(f"{PATH}/live?after={place}")).status == 400


async def test_nobody_is_told_of_the_events_of_another_tenant(world: ConsoleWorld, browser: Browser) -> None:
    await world.relay.credentials.key()
    await world.relay.credentials.tenant("acct_other")
    key = await world.relay.credentials.key("read", tenant="acct_other")
    own = await world.relay.credentials.key("read", "ingest")
    await browser.sign_in(key.secret)
    url = live_url(await browser.get(PATH))
    world.relay.shown.append(("Authorization", f"Bearer {own.secret}"))
    accepted = await world.relay.post_event()
    assert accepted["receipt_id"] not in (await browser.get(PATH)).markup
    sender = await world.relay.credentials.key("ingest", tenant="acct_other", name="sender")
    world.relay.shown[:] = [("Authorization", f"Bearer {sender.secret}")]
    theirs = await world.relay.post_event()
    async with watching(world, url, cookie=f"relay_console={browser.cookie}") as stream:
        assert (await stream.next()).receipts == [theirs["receipt_id"]]


async def test_what_a_sender_wrote_is_text(world: ConsoleWorld, browser: Browser) -> None:
    """A row can contain text from the receiver's response."""
    await world.relay.create(name="ledger")
    url = live_url(await browser.get(PATH))
    await world.relay.post_event()
    await world.relay.attempt(
        DeliveryMove.BURY, OutcomeClass.PERMANENT, reason=HOSTILE, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    await world.relay.sql("update deliveries set last_error = $1", HOSTILE)
    async with watching(world, url) as stream:
        told = await stream.next()
    assert HOSTILE in unescape(told.data)
    assert HOSTILE not in told.data


async def test_many_who_watch_cost_one_look(
    world: ConsoleWorld, browser: Browser, monkeypatch: pytest.MonkeyPatch
) -> None:
    looks = 0
    look = follower.Following.look

    async def counted(self: follower.Following) -> follower.Seen | None:
        nonlocal looks
        looks += 1
        return await look(self)

    monkeypatch.setattr(follower.Following, "look", counted)
    world = ConsoleWorld.beside(world.relay, replace(real_ambient(), sleep=lambda _: asyncio.Event().wait()))
    await world.relay.post_event()
    url = live_url(await browser.get(PATH))
    await world.relay.post_event()
    async with watching(world, url) as one, watching(world, url) as two, watching(world, url) as three:
        for each in (one, two, three):
            await each.next()
    assert looks == 1


async def test_a_consumer_that_no_database_takes_is_a_bad_filter(browser: Browser) -> None:
    assert (await browser.get(f"{PATH}?consumer=a%00b")).status == 400


@pytest.mark.parametrize("batches", [(50, 50, 50), (50, 50, 50, 50), (100, 100, 100, 7)])
async def test_whoever_comes_back_is_told_how_just_the_rows_stand_that_the_page_has(
    world: ConsoleWorld, browser: Browser, batches: tuple[int, ...]
) -> None:
    await world.relay.create(name="ledger")
    await world.relay.post_batch(50)
    page = await browser.get(PATH)
    assert f'data-max-rows="{ON_PAGE}"' in page.markup
    table, last = page.markup, None
    for count in batches:
        await world.relay.post_batch(count)
        async with watching(world, live_url(page), last=last) as stream:
            told = await stream.next()
        table, last = told.data + table, told.id
    kept = [each for each in re.findall(r'id="(?:event-(\d+)|more-)', table)[:ON_PAGE] if each]
    await world.relay.sql("update receipts set acked = 1, outcome = 'delivered', closed_at = now()")
    async with watching(world, live_url(page), last=last) as stream:
        told = await stream.next("became")
    assert sorted(re.findall(r'id="became-(\d+)"', told.data)) == sorted(kept)
    assert values_of(told.data, "data-acked") == ["1/1"] * len(kept)


@pytest.fixture
def summed_up(monkeypatch: pytest.MonkeyPatch) -> list[UUID]:
    """Record the IDs of the receipts whose status is queried."""
    asked: list[UUID] = []
    became = Tail.became

    async def noted(self: Tail, tenant: str, receipts: Collection[UUID]) -> dict[UUID, Became]:
        asked.extend(receipts)
        return await became(self, tenant, receipts)

    monkeypatch.setattr(Tail, "became", noted)
    return asked


async def test_the_page_sums_up_no_more_events_than_it_shows(
    world: ConsoleWorld, browser: Browser, summed_up: list[UUID]
) -> None:
    await world.relay.post_batch(80)
    assert len(listed(await browser.get(PATH))) == len(summed_up) == 50


async def test_a_dear_look_rests(world: ConsoleWorld, summed_up: list[UUID]) -> None:
    """On the fake clock, summarizing a receipt takes a quarter of a second."""
    rested = 0.0
    ambient = replace(real_ambient(), monotonic=lambda: len(summed_up) / 4 + rested)
    feed = follower.Following(Tail(world.relay.database, world.relay.barrier), TENANT, follower.Wanted(), ambient)
    await world.relay.post_event()
    await feed.look()
    await world.relay.post_event()
    rested = 4.5
    assert await feed.look() is None
    rested = 5.0
    assert await feed.look() is not None


async def test_behind_a_gate_a_row_names_that_and_no_time(world: ConsoleWorld, browser: Browser) -> None:
    """While an endpoint is blocked, a delivery's due time does not predict when it is sent."""
    await world.relay.create(name="ledger")
    await world.relay.post_event()
    await world.relay.attempt(DeliveryMove.RETRY, OutcomeClass.RETRYABLE, status_code=503, delay_seconds=600.0)
    assert (await browser.get(PATH)).texts("data-next-attempt")
    await world.relay.sql("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'")
    page = await browser.get(PATH)
    assert "breaker" in page.texts('class="state ')[0]
    assert page.texts("data-next-attempt") == []
