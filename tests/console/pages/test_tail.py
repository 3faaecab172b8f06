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
from relay.console.pages.tail.cursor import MAX_ROWS, TailCursor
from relay.domain.delivery.lifecycle import DeadReason, DeliveryTransition
from relay.domain.delivery.outcome import OutcomeClass
from relay.store.journal.tail import EventStatus, JournalTail
from tests.api.harness import DEADLINE
from tests.console.harness import HOST, Browser, ConsoleHarness, Page, values_of
from tests.console.pages.test_events import HOSTILE, listed
from tests.store.harness import TENANT
from tests.support.runtime import real_runtime
from tests.support.variants import slow_after

PATH = "/console/tail"

_LIVE = re.compile(r'sse-connect="([^"]*)"')
_RECEIPT = re.compile(r'href="/console/receipts/(rcp_[0-9a-f]{32})"')


class StreamEvent(NamedTuple):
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
        self._received: list[StreamEvent] = []

    async def next(self, name: str = "rows") -> StreamEvent:
        """Return the next event with this name, skipping any others."""
        async with asyncio.timeout(DEADLINE):
            while True:
                while self._received:
                    event = self._received.pop(0)
                    if event.name == name:
                        return event
                message = await self.messages.get()
                self._received += _parse_events(message.get("body", b"").decode())


def _parse_events(text: str) -> list[StreamEvent]:
    found = []
    for block in text.split("\n\n"):
        fields = [line.partition(": ")[::2] for line in block.split("\n") if line.partition(": ")[1]]
        by_name = dict(fields)
        if "event" in by_name:
            data = "\n".join(value for name, value in fields if name == "data")
            found.append(StreamEvent(by_name["event"], by_name.get("id", ""), data))
    return found


@asynccontextmanager
async def open_stream(
    harness: ConsoleHarness, url: str, *, last: str | None = None, cookie: str = ""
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
    disconnected = asyncio.Event()

    async def receive() -> Message:
        await disconnected.wait()
        return {"type": "http.disconnect"}

    async def serve() -> None:
        await harness.app(scope, receive, stream.messages.put)

    serving = asyncio.create_task(serve())
    try:
        start = await asyncio.wait_for(stream.messages.get(), DEADLINE)
        assert start["status"] == 200, start
        yield stream
    finally:
        disconnected.set()
        serving.cancel()
        await asyncio.gather(serving, return_exceptions=True)


def live_url(page: Page) -> str:
    found = _LIVE.search(page.markup)
    assert found, page.markup
    return unescape(found[1])


async def test_the_page_shows_the_last_events_without_script(harness: ConsoleHarness, browser: Browser) -> None:
    accepted = [each["receipt_id"] for each in await harness.relay.post_batch(60)]
    page = await browser.get(PATH)
    assert listed(page) == accepted[:-51:-1]
    assert page.values("href").count(PATH) == 2, "the navigation and the refresh link"


async def test_new_events_are_streamed_to_open_page(harness: ConsoleHarness, browser: Browser) -> None:
    before = await harness.relay.post_event()
    page = await browser.get(PATH)
    after = await harness.relay.post_event("order.made")
    async with open_stream(harness, live_url(page)) as stream:
        event = await stream.next()
        assert event.receipts == [after["receipt_id"]]
        assert str(TailCursor.parse(event.id).place) == after["journal_pos"]
        again = await harness.relay.post_event()
        assert (await stream.next()).receipts == [again["receipt_id"]]
    assert before["receipt_id"] in page.markup


async def test_stream_resumes_in_another_process(harness: ConsoleHarness, browser: Browser) -> None:
    url = live_url(await browser.get(PATH))
    first = await harness.relay.post_event()
    async with open_stream(harness, url) as stream:
        last = (await stream.next()).id
    missed = [each["receipt_id"] for each in await harness.relay.post_batch(3)]
    async with ConsoleHarness.start(harness.relay.dsn) as other, open_stream(other, url, last=last) as stream:
        event = await stream.next()
    assert event.receipts == missed[::-1]
    assert first["receipt_id"] not in event.receipts


async def test_long_gap_reports_number_of_skipped_events(harness: ConsoleHarness, browser: Browser) -> None:
    url = live_url(await browser.get(PATH))
    await harness.relay.post_batch(100)
    newest = [each["receipt_id"] for each in await harness.relay.post_batch(100)]
    async with open_stream(harness, url) as stream:
        event = await stream.next()
    assert event.receipts == newest[:-51:-1]
    assert values_of(event.data, "data-events") == ["150"]


async def test_burst_is_truncated_and_the_rest_counted(harness: ConsoleHarness, browser: Browser) -> None:
    url = live_url(await browser.get(PATH))
    async with open_stream(harness, url) as stream:
        await harness.relay.post_event()
        await stream.next()
        newest = [each["receipt_id"] for each in await harness.relay.post_batch(follower.MAX_ROWS_PER_POLL + 7)]
        event = await stream.next()
    assert event.receipts == newest[7:][::-1]
    assert values_of(event.data, "data-events") == ["7"]


async def test_event_status_is_updated_live(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    await harness.relay.create(name="crm")
    accepted = await harness.relay.post_event()
    page = await browser.get(PATH)
    assert page.values("data-acked") == ["0/2"]
    async with open_stream(harness, live_url(page)) as stream:
        assert values_of((await stream.next("became")).data, "data-acked") == ["0/2"]
        key = re.search(r'id="(became-\d+)"', page.markup)
        assert key
        await harness.relay.send("POST", f"/v1/receipts/{accepted['receipt_id']}/acks", {"consumer": "crm"})
        event = await stream.next("became")
        assert f'id="{key[1]}"' in event.data
        assert values_of(event.data, "data-acked") == ["1/2"]
    assert accepted["receipt_id"] in page.markup


async def test_dead_letter_and_retry_show_their_reason(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.create(name="ledger")
    await harness.relay.post_event()
    await harness.relay.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=503, delay_seconds=600.0)
    await harness.relay.post_event()
    await harness.relay.attempt(
        DeliveryTransition.DEAD_LETTER,
        OutcomeClass.PERMANENT,
        status_code=404,
        dead_reason=DeadReason.PERMANENT_FAILURE,
    )
    page = await browser.get(PATH)
    assert page.states == ["bad", "warn"]
    assert "ledger" in page.texts("why-not")[0]
    assert len(page.texts("data-next-attempt")) == 1


@pytest.mark.parametrize("pattern", ["order.*", "*.made"])
async def test_filtered_stream_sends_only_matching_events(
    harness: ConsoleHarness, browser: Browser, pattern: str
) -> None:
    await harness.relay.create(name="ledger", event_types=["invoice.*"])
    by_type = live_url(await browser.get(f"{PATH}?type={pattern}"))
    by_consumer = live_url(await browser.get(f"{PATH}?consumer=ledger"))
    invoice = await harness.relay.post_event("invoice.paid")
    order = await harness.relay.post_event("order.made")
    async with open_stream(harness, by_type) as one, open_stream(harness, by_consumer) as other:
        assert (await one.next()).receipts == [order["receipt_id"]]
        assert (await other.next()).receipts == [invoice["receipt_id"]]


async def test_invalid_filter_shows_field_error(browser: Browser) -> None:
    page = await browser.get(f"{PATH}?consumer=missing-name")
    assert page.status == 400
    assert "missing-name" in page.texts('id="consumer-error"')[0]
    assert _LIVE.search(page.markup) is None


@pytest.mark.parametrize("cursor", ["p99:1", "p06:9.x", "p06:9.-1", "p06:9." + "9" * 30, "p06:9" + "." * 201])
async def test_invalid_cursor_is_rejected(browser: Browser, cursor: str) -> None:
    assert (await browser.get(f"{PATH}/live?after={cursor}")).status == 400


async def test_other_tenants_events_are_not_streamed(harness: ConsoleHarness, browser: Browser) -> None:
    await harness.relay.credentials.key()
    await harness.relay.credentials.tenant("acct_other")
    key = await harness.relay.credentials.key("read", tenant="acct_other")
    own = await harness.relay.credentials.key("read", "ingest")
    await browser.sign_in(key.secret)
    url = live_url(await browser.get(PATH))
    harness.relay.default_headers.append(("Authorization", f"Bearer {own.secret}"))
    accepted = await harness.relay.post_event()
    assert accepted["receipt_id"] not in (await browser.get(PATH)).markup
    sender = await harness.relay.credentials.key("ingest", tenant="acct_other", name="sender")
    harness.relay.default_headers[:] = [("Authorization", f"Bearer {sender.secret}")]
    theirs = await harness.relay.post_event()
    async with open_stream(harness, url, cookie=f"relay_console={browser.cookie}") as stream:
        assert (await stream.next()).receipts == [theirs["receipt_id"]]


async def test_untrusted_text_is_escaped(harness: ConsoleHarness, browser: Browser) -> None:
    """A row can contain text from the receiver's response."""
    await harness.relay.create(name="ledger")
    url = live_url(await browser.get(PATH))
    await harness.relay.post_event()
    await harness.relay.attempt(
        DeliveryTransition.DEAD_LETTER, OutcomeClass.PERMANENT, reason=HOSTILE, dead_reason=DeadReason.PERMANENT_FAILURE
    )
    await harness.relay.sql("update deliveries set last_error = $1", HOSTILE)
    async with open_stream(harness, url) as stream:
        event = await stream.next()
    assert HOSTILE in unescape(event.data)
    assert HOSTILE not in event.data


async def test_subscribers_share_one_poll(
    harness: ConsoleHarness, browser: Browser, monkeypatch: pytest.MonkeyPatch
) -> None:
    polls = 0
    poll = follower.TailPoller.poll

    async def counted(self: follower.TailPoller) -> follower.TailSnapshot | None:
        nonlocal polls
        polls += 1
        return await poll(self)

    monkeypatch.setattr(follower.TailPoller, "poll", counted)
    harness = ConsoleHarness.wrapping(harness.relay, replace(real_runtime(), sleep=lambda _: asyncio.Event().wait()))
    await harness.relay.post_event()
    url = live_url(await browser.get(PATH))
    await harness.relay.post_event()
    async with open_stream(harness, url) as one, open_stream(harness, url) as two, open_stream(harness, url) as three:
        for each in (one, two, three):
            await each.next()
    assert polls == 1


async def test_consumer_filter_with_nul_is_rejected(browser: Browser) -> None:
    assert (await browser.get(f"{PATH}?consumer=a%00b")).status == 400


@pytest.mark.parametrize("batches", slow_after(1, [[100, 100, 100, 7], [50, 50, 50], [50, 50, 50, 50]]))
async def test_reconnect_updates_exactly_the_rows_on_the_page(
    harness: ConsoleHarness, browser: Browser, batches: list[int]
) -> None:
    await harness.relay.create(name="ledger")
    await harness.relay.post_batch(50)
    page = await browser.get(PATH)
    assert f'data-max-rows="{MAX_ROWS}"' in page.markup
    table, last = page.markup, None
    for count in batches:
        await harness.relay.post_batch(count)
        async with open_stream(harness, live_url(page), last=last) as stream:
            event = await stream.next()
        table, last = event.data + table, event.id
    kept = [each for each in re.findall(r'id="(?:event-(\d+)|more-)', table)[:MAX_ROWS] if each]
    await harness.relay.sql("update receipts set acked = 1, outcome = 'delivered', closed_at = now()")
    async with open_stream(harness, live_url(page), last=last) as stream:
        event = await stream.next("became")
    assert sorted(re.findall(r'id="became-(\d+)"', event.data)) == sorted(kept)
    assert values_of(event.data, "data-acked") == ["1/1"] * len(kept)


@pytest.fixture
def summarized(monkeypatch: pytest.MonkeyPatch) -> list[UUID]:
    """Record the IDs of the receipts whose status is queried."""
    requested: list[UUID] = []
    original = JournalTail.statuses

    async def recording(self: JournalTail, tenant: str, receipts: Collection[UUID]) -> dict[UUID, EventStatus]:
        requested.extend(receipts)
        return await original(self, tenant, receipts)

    monkeypatch.setattr(JournalTail, "statuses", recording)
    return requested


async def test_page_loads_status_only_for_shown_events(
    harness: ConsoleHarness, browser: Browser, summarized: list[UUID]
) -> None:
    await harness.relay.post_batch(80)
    assert len(listed(await browser.get(PATH))) == len(summarized) == 50


async def test_expensive_poll_delays_the_next_one(harness: ConsoleHarness, summarized: list[UUID]) -> None:
    """On the fake clock, summarizing a receipt takes a quarter of a second."""
    idle_seconds = 0.0
    runtime = replace(real_runtime(), monotonic=lambda: len(summarized) / 4 + idle_seconds)
    feed = follower.TailPoller(
        JournalTail(harness.relay.database, harness.relay.barrier), TENANT, follower.TailFilter(), runtime
    )
    await harness.relay.post_event()
    await feed.poll()
    await harness.relay.post_event()
    idle_seconds = 4.5
    assert await feed.poll() is None
    idle_seconds = 5.0
    assert await feed.poll() is not None


async def test_blocked_row_names_limit_instead_of_next_attempt(harness: ConsoleHarness, browser: Browser) -> None:
    """While an endpoint is blocked, a delivery's due time does not predict when it is sent."""
    await harness.relay.create(name="ledger")
    await harness.relay.post_event()
    await harness.relay.attempt(DeliveryTransition.RETRY, OutcomeClass.RETRYABLE, status_code=503, delay_seconds=600.0)
    assert (await browser.get(PATH)).texts("data-next-attempt")
    await harness.relay.sql("update endpoint_state set breaker = 'open', cooldown_until = now() + interval '1 hour'")
    page = await browser.get(PATH)
    assert "breaker" in page.texts('class="state ')[0]
    assert page.texts("data-next-attempt") == []
