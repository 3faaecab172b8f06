"""Test the live tail in a browser, against a gateway with two workers."""

from __future__ import annotations

import asyncio
import re
from urllib.parse import parse_qs, urlsplit

import pytest
from playwright.async_api import Page, Route, expect

from relay.console.pages.events.routes import OUTCOMES
from tests.console.browser.conftest import Visitor, wait_until_live
from tests.support.browser import TIMEOUT_MS

TAIL = "/console/tail"


def link(part: str, receipt: str) -> str:
    """Return the selector for a receipt's link in a section of the table."""
    return f'{part} a[href="/console/receipts/{receipt}"]'


async def open_live(visitor: Visitor, path: str = TAIL) -> Page:
    """Open the page and wait until its event stream is connected."""
    _, page = await visitor.open_page(path)
    await wait_until_live(page)
    return page


async def test_new_event_appears_live_with_its_outcome(visitor: Visitor) -> None:
    page = await open_live(visitor)
    receipt = visitor.relay.send("order.paid")
    visible = page.locator("#arrived tr").filter(has=page.locator(link("", receipt).strip()))
    await expect(visible).to_have_count(1)
    await expect(visible.locator(".state")).to_have_text(OUTCOMES["delivered"].label)
    await expect(page.locator("#arrived tr").first.locator("a")).to_have_attribute("title", receipt)


@pytest.mark.slow
async def test_pausing_by_keyboard_holds_rows_until_resumed(visitor: Visitor) -> None:
    page = await open_live(visitor)
    button = page.locator("[data-pauses]")
    label = await button.inner_text()
    await button.focus()
    await page.keyboard.press("Enter")
    await expect(button).not_to_have_text(label)
    await expect(button).to_be_focused()
    receipt = visitor.relay.send("order.paid")
    held = page.locator(link("#arriving", receipt))
    visible = page.locator(link("#arrived", receipt))
    await expect(held).to_have_count(1)
    await expect(visible).to_have_count(0)
    await page.keyboard.press("Enter")
    await expect(visible).to_have_count(1)
    await expect(held).to_have_count(0)


@pytest.mark.slow
async def test_paused_count_includes_events_without_a_row(visitor: Visitor) -> None:
    page = await open_live(visitor)
    await page.locator("[data-pauses]").click()
    visitor.relay.call("POST", "/v1/events/batch", [{"type": "unmatched.event", "payload": 1}] * 120)
    await expect(page.locator("[data-count]")).to_have_text(re.compile(r"\b120\b"))


@pytest.mark.slow
async def test_a_page_keeps_two_hundred_rows(visitor: Visitor) -> None:
    page = await open_live(visitor)
    before = await page.locator("#arrived tr").count()
    last = ""
    for _ in range(5):
        visitor.relay.call(
            "POST", "/v1/events/batch", [{"type": "unmatched.event", "payload": number} for number in range(60)]
        )
        last = visitor.relay.send("unmatched.event")
        await expect(page.locator(link("#arrived", last))).to_have_count(1)
    assert before <= 50
    assert await page.locator("#arrived tr").count() == 200
    await expect(page.locator('#arrived .more a[href="/console/events"]').first).to_be_visible()


@pytest.mark.slow
async def test_stream_resumes_from_last_cursor_after_failed_reconnect(visitor: Visitor) -> None:
    """A proxy drops the stream and then returns 502. The browser stops reconnecting, and htmx opens a new stream."""
    monitor, page = await visitor.signed_in()
    requested_urls: list[str] = []

    async def broken(route: Route) -> None:
        requested_urls.append(route.request.url)
        if len(requested_urls) == 1:
            body = f"retry: 10\n\nevent: passed\nid: {_previous_cursor(_cursor_in(requested_urls[0]))}\ndata: \n\n"
            await route.fulfill(status=200, content_type="text/event-stream", body=body)
        elif len(requested_urls) == 2:
            await route.fulfill(status=502, body="away")
        else:
            await route.continue_()

    await page.route("**/console/tail/live*", broken)
    with monitor.expecting("502", r"\[object Event\]"):
        await page.goto(TAIL)
        await wait_until_live(page)
        async with asyncio.timeout(TIMEOUT_MS / 1000):
            while len(requested_urls) < 3:
                await page.wait_for_timeout(50)
    assert _cursor_in(requested_urls[2]) == _previous_cursor(_cursor_in(requested_urls[0]))


def _previous_cursor(cursor: str) -> str:
    """Return the cursor one journal position earlier."""
    partition, _, number = cursor.partition(":")
    return f"{partition}:{int(number.partition('.')[0]) - 1}"


def _cursor_in(url: str) -> str:
    """Return the `after` parameter of a stream's URL."""
    (cursor,) = parse_qs(urlsplit(url).query)["after"]
    return cursor
