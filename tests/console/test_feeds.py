"""Test live feeds: shared polling, broadcasting and ending streams."""

from __future__ import annotations

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

import pytest
from starlette.responses import StreamingResponse

from relay.console.feeds import AWAY, Event, FeedLimits, Feeds
from relay.store.db.errors import StoreUnavailable
from relay.web.problems import ErrorCode, Refused, refuse
from tests.api.world import DEADLINE
from tests.support.world import real_ambient


class Watched:
    """A poll function that waits for the next enqueued result, and returns or raises it."""

    def __init__(self) -> None:
        self.looks = 0
        self._next: asyncio.Queue[Any] = asyncio.Queue()

    def shows(self, *seen: object) -> None:
        for each in seen:
            self._next.put_nowait(each)

    async def is_empty(self) -> None:
        """Wait until every enqueued result has been polled."""
        async with asyncio.timeout(DEADLINE):
            await self._next.join()

    async def __call__(self) -> Any:
        self.looks += 1
        seen = await self._next.get()
        self._next.task_done()
        if isinstance(seen, Exception):
            raise seen
        return seen


class Switch:
    is_on = False

    def __call__(self) -> bool:
        return self.is_on


@pytest.fixture
def draining() -> Switch:
    return Switch()


def feeds_with(is_draining: Callable[[], bool] = lambda: False, **limits: float) -> Feeds:
    return Feeds(real_ambient(), is_draining, FeedLimits(pause_seconds=0.02, **limits))


@pytest.fixture
def feeds(draining: Switch) -> Feeds:
    return feeds_with(draining)


async def holds() -> bool:
    return True


def stream(
    feeds: Feeds,
    look: Callable[[], Awaitable[Any]],
    *,
    tenant: str = "acct_one",
    key: str = "key",
    still_holds: Callable[[], Awaitable[bool]] = holds,
) -> StreamingResponse:
    return feeds.stream(
        tenant, key, look, every=0.001, write=lambda seen: [Event("seen", str(seen), "7")], still_holds=still_holds
    )


async def body(response: StreamingResponse) -> AsyncIterator[str]:
    async for each in response.body_iterator:
        assert isinstance(each, str)
        yield each


async def heard(lines: AsyncIterator[str]) -> str:
    """Return the stream's next event, skipping the preamble and keepalives."""
    async with asyncio.timeout(DEADLINE):
        async for each in lines:
            if each.startswith("event:"):
                return each
    raise AssertionError("the stream ended")


async def ends(lines: AsyncIterator[str]) -> None:
    async with asyncio.timeout(DEADLINE):
        async for _ in lines:
            pass


async def test_each_line_of_what_is_told_is_a_line_of_data() -> None:
    assert Event("story", "<p>\r\n</p>", "3").written() == "event: story\nid: 3\ndata: <p>\ndata: </p>\n\n"


async def test_what_many_watch_is_looked_at_once(feeds: Feeds) -> None:
    watched = Watched()
    listeners = [body(stream(feeds, watched)) for _ in range(3)]
    waiting = [asyncio.create_task(heard(each)) for each in listeners]
    await asyncio.sleep(0)
    watched.shows("a")
    assert await asyncio.gather(*waiting) == ["event: seen\nid: 7\ndata: a\n\n"] * 3
    assert watched.looks <= 2
    for each in listeners:
        await each.aclose()  # type: ignore[attr-defined] # an async generator


async def test_who_comes_later_hears_the_last_look(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows("a")
    first = body(stream(feeds, watched))
    await heard(first)
    assert "data: a" in await heard(body(stream(feeds, watched)))


async def test_what_is_the_same_as_before_is_not_told(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows("a", "a", None, "b")
    lines = body(stream(feeds, watched))
    assert ["data: a" in await heard(lines), "data: b" in await heard(lines)] == [True, True]


async def test_what_nobody_watches_is_not_looked_at(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows("a")
    response = stream(feeds, watched)
    lines = response.body_iterator
    assert watched.looks == 0
    async for each in lines:
        if "event" in str(each):
            break
    await lines.aclose()  # type: ignore[attr-defined] # an async generator
    looks = watched.looks
    watched.shows("b", "c")
    for _ in range(20):
        await asyncio.sleep(0)
    assert watched.looks == looks


async def test_a_stream_ends_with_its_session() -> None:
    feeds = feeds_with(session_check_seconds=0.0)

    async def is_over() -> bool:
        return False

    lines = body(stream(feeds, Watched(), still_holds=is_over))
    assert await heard(lines) == "event: over\ndata: \n\n"
    await ends(lines)


async def test_a_stream_whose_session_holds_says_that_it_lives() -> None:
    feeds = feeds_with(session_check_seconds=0.0)
    async with asyncio.timeout(DEADLINE):
        async for each in body(stream(feeds, Watched())):
            if each == ":\n\n":
                break


async def test_a_stream_ends_when_the_process_is_to_stop(feeds: Feeds, draining: Switch) -> None:
    lines = body(stream(feeds, Watched()))
    ending = asyncio.create_task(ends(lines))
    await asyncio.sleep(0)
    draining.is_on = True
    await ending


async def test_a_database_that_is_away_ends_no_stream(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows(StoreUnavailable("away"), StoreUnavailable("away"), "a")
    lines = body(stream(feeds, watched))
    assert await heard(lines) == AWAY.written()
    assert await heard(lines) == "event: state\ndata: live\n\n"
    assert "data: a" in await heard(lines)


async def test_an_api_whose_database_is_away_ends_no_stream_either(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows(refuse(ErrorCode.DATABASE_UNAVAILABLE, "away"), "a")
    lines = body(stream(feeds, watched))
    assert await heard(lines) == AWAY.written()
    assert [await heard(lines), "data: a" in await heard(lines)] == ["event: state\ndata: live\n\n", True]


async def test_a_look_that_meets_a_bug_ends_its_streams_and_is_logged(
    feeds: Feeds, caplog: pytest.LogCaptureFixture
) -> None:
    watched = Watched()
    watched.shows(RuntimeError("bug"))
    await ends(body(stream(feeds, watched)))
    assert "console_feed_met_bug" in caplog.text


async def test_after_a_bug_the_next_stream_looks_anew(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows(RuntimeError("bug"))
    await ends(body(stream(feeds, watched)))
    watched.shows("a")
    assert "data: a" in await heard(body(stream(feeds, watched)))


async def test_whoever_cannot_keep_up_is_let_go() -> None:
    feeds = feeds_with(max_backlog=2)
    watched = Watched()
    lines = body(stream(feeds, watched))
    watched.shows(*range(50))
    await heard(lines)
    await watched.is_empty()
    await ends(lines)


async def test_more_streams_than_a_process_serves_are_refused() -> None:
    feeds = feeds_with(max_streams=1)
    watched = Watched()
    watched.shows("a")
    await heard(body(stream(feeds, watched)))
    with pytest.raises(Refused) as refused:
        stream(feeds, watched)
    assert refused.value.problem.code == "overloaded"


async def test_one_tenant_cannot_take_the_streams_of_all() -> None:
    feeds = feeds_with(max_streams_per_tenant=1)
    one, other = Watched(), Watched()
    one.shows("a")
    other.shows("b")
    lines = body(stream(feeds, one))
    await heard(lines)
    with pytest.raises(Refused) as refused:
        stream(feeds, one, key="another")
    assert refused.value.problem.code == "overloaded"
    assert "data: b" in await heard(body(stream(feeds, other, tenant="acct_other")))


async def test_who_joins_while_the_database_is_away_is_told_so(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows(StoreUnavailable("away"))
    first = body(stream(feeds, watched))
    await heard(first)
    assert await heard(body(stream(feeds, watched))) == AWAY.written()


async def test_a_stream_of_what_is_gone_is_over(feeds: Feeds) -> None:
    watched = Watched()
    watched.shows(refuse(ErrorCode.NOT_FOUND, "gone"))
    lines = body(stream(feeds, watched))
    assert await heard(lines) == "event: over\ndata: \n\n"
    await ends(lines)
