"""Test live feeds: shared polling, broadcasting and ending streams."""

import asyncio
from collections.abc import AsyncIterator, Awaitable, Callable
from typing import Any

import pytest
from starlette.responses import StreamingResponse

from relay.extras.console.feeds import DATABASE_DOWN, FeedLimits, Feeds, ServerSentEvent
from relay.store.db.errors import StoreUnavailable
from relay.web.errors import ErrorCode, ProblemError, reject
from tests.gateway.api.harness import DEADLINE
from tests.support.runtime import real_runtime


class ScriptedPoll:
    """A poll function that waits for the next enqueued result, and returns or raises it."""

    def __init__(self) -> None:
        self.polls = 0
        self._next: asyncio.Queue[Any] = asyncio.Queue()

    def enqueue(self, *snapshot: object) -> None:
        for each in snapshot:
            self._next.put_nowait(each)

    async def wait_until_consumed(self) -> None:
        """Wait until every enqueued result has been polled."""
        async with asyncio.timeout(DEADLINE):
            await self._next.join()

    async def __call__(self) -> Any:
        self.polls += 1
        snapshot = await self._next.get()
        self._next.task_done()
        if isinstance(snapshot, Exception):
            raise snapshot
        return snapshot


class DrainFlag:
    is_on = False

    def __call__(self) -> bool:
        return self.is_on


@pytest.fixture
def draining() -> DrainFlag:
    return DrainFlag()


def feeds_with(is_draining: Callable[[], bool] = lambda: False, **limits: float) -> Feeds:
    return Feeds(real_runtime(), is_draining, FeedLimits(pause_seconds=0.02, **limits))


@pytest.fixture
def feeds(draining: DrainFlag) -> Feeds:
    return feeds_with(draining)


async def always_valid() -> bool:
    return True


def stream(
    feeds: Feeds,
    poll: Callable[[], Awaitable[Any]],
    *,
    tenant: str = "acct_one",
    key: str = "key",
    is_session_valid: Callable[[], Awaitable[bool]] = always_valid,
    until: float = float("inf"),
) -> StreamingResponse:
    return feeds.stream(
        tenant,
        key,
        poll,
        interval=0.001,
        write=lambda snapshot: [ServerSentEvent("seen", str(snapshot))],
        is_session_valid=is_session_valid,
        until=until,
    )


async def body(response: StreamingResponse) -> AsyncIterator[str]:
    async for each in response.body_iterator:
        assert isinstance(each, str)
        yield each


async def next_event(lines: AsyncIterator[str]) -> str:
    """Return the stream's next event, skipping the preamble and keepalives."""
    async with asyncio.timeout(DEADLINE):
        async for each in lines:
            if each.startswith("event:"):
                return each
    raise AssertionError("the stream ended")


async def wait_for_end(lines: AsyncIterator[str]) -> None:
    async with asyncio.timeout(DEADLINE):
        async for _ in lines:
            pass


async def test_multiline_data_is_encoded_as_data_lines() -> None:
    assert ServerSentEvent("story", "<p>\r\n</p>").encode() == "event: story\ndata: <p>\ndata: </p>\n\n"


async def test_subscribers_share_one_poll(feeds: Feeds) -> None:
    source = ScriptedPoll()
    listeners = [body(stream(feeds, source)) for _ in range(3)]
    waiting = [asyncio.create_task(next_event(each)) for each in listeners]
    await asyncio.sleep(0)
    source.enqueue("a")
    assert await asyncio.gather(*waiting) == ["event: seen\ndata: a\n\n"] * 3
    assert source.polls <= 2
    for each in listeners:
        await each.aclose()  # type: ignore[attr-defined] # an async generator


async def test_late_subscriber_receives_latest_snapshot(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue("a")
    first = body(stream(feeds, source))
    await next_event(first)
    assert "data: a" in await next_event(body(stream(feeds, source)))


async def test_unchanged_snapshot_is_not_sent(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue("a", "a", None, "b")
    lines = body(stream(feeds, source))
    assert ["data: a" in await next_event(lines), "data: b" in await next_event(lines)] == [True, True]


async def test_polling_stops_without_subscribers(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue("a")
    response = stream(feeds, source)
    lines = response.body_iterator
    assert source.polls == 0
    async for each in lines:
        if "event" in str(each):
            break
    await lines.aclose()  # type: ignore[attr-defined] # an async generator
    polls = source.polls
    source.enqueue("b", "c")
    for _ in range(20):
        await asyncio.sleep(0)
    assert source.polls == polls


async def test_a_stream_ends_with_its_session() -> None:
    feeds = feeds_with(session_check_seconds=0.0)

    async def never_valid() -> bool:
        return False

    lines = body(stream(feeds, ScriptedPoll(), is_session_valid=never_valid))
    assert await next_event(lines) == "event: over\ndata: \n\n"
    await wait_for_end(lines)


async def test_stream_with_valid_session_sends_keepalives() -> None:
    feeds = feeds_with(session_check_seconds=0.0)
    async with asyncio.timeout(DEADLINE):
        async for each in body(stream(feeds, ScriptedPoll())):
            if each == ":\n\n":
                break


async def test_stream_ends_when_process_drains(feeds: Feeds, draining: DrainFlag) -> None:
    lines = body(stream(feeds, ScriptedPoll()))
    ending = asyncio.create_task(wait_for_end(lines))
    await asyncio.sleep(0)
    draining.is_on = True
    await ending


async def test_stream_survives_database_outage(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue(StoreUnavailable("away"), StoreUnavailable("away"), "a")
    lines = body(stream(feeds, source))
    assert await next_event(lines) == DATABASE_DOWN.encode()
    assert await next_event(lines) == "event: state\ndata: live\n\n"
    assert "data: a" in await next_event(lines)


async def test_stream_survives_database_unavailable_rejection(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue(reject(ErrorCode.DATABASE_UNAVAILABLE, "away"), "a")
    lines = body(stream(feeds, source))
    assert await next_event(lines) == DATABASE_DOWN.encode()
    assert [await next_event(lines), "data: a" in await next_event(lines)] == ["event: state\ndata: live\n\n", True]


async def test_unexpected_poll_error_ends_streams_and_is_logged(feeds: Feeds, caplog: pytest.LogCaptureFixture) -> None:
    source = ScriptedPoll()
    source.enqueue(RuntimeError("bug"))
    await wait_for_end(body(stream(feeds, source)))
    assert "console_feed_met_bug" in caplog.text


async def test_next_stream_polls_again_after_unexpected_error(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue(RuntimeError("bug"))
    await wait_for_end(body(stream(feeds, source)))
    source.enqueue("a")
    assert "data: a" in await next_event(body(stream(feeds, source)))


async def test_slow_subscriber_is_disconnected() -> None:
    feeds = feeds_with(max_backlog=2)
    source = ScriptedPoll()
    lines = body(stream(feeds, source))
    source.enqueue(*range(50))
    await next_event(lines)
    await source.wait_until_consumed()
    await wait_for_end(lines)


async def test_streams_over_process_limit_are_rejected() -> None:
    feeds = feeds_with(max_streams=1)
    source = ScriptedPoll()
    source.enqueue("a")
    await next_event(body(stream(feeds, source)))
    with pytest.raises(ProblemError) as rejected:
        stream(feeds, source)
    assert rejected.value.problem.code == "overloaded"


async def test_stream_limit_applies_per_tenant() -> None:
    feeds = feeds_with(max_streams_per_tenant=1)
    one, other = ScriptedPoll(), ScriptedPoll()
    one.enqueue("a")
    other.enqueue("b")
    lines = body(stream(feeds, one))
    await next_event(lines)
    with pytest.raises(ProblemError) as rejected:
        stream(feeds, one, key="another")
    assert rejected.value.problem.code == "overloaded"
    assert "data: b" in await next_event(body(stream(feeds, other, tenant="acct_other")))


async def test_subscriber_joining_during_outage_is_notified(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue(StoreUnavailable("away"))
    first = body(stream(feeds, source))
    await next_event(first)
    assert await next_event(body(stream(feeds, source))) == DATABASE_DOWN.encode()


async def test_stream_ends_when_resource_is_gone(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue(reject(ErrorCode.NOT_FOUND, "gone"))
    lines = body(stream(feeds, source))
    assert await next_event(lines) == "event: over\ndata: \n\n"
    await wait_for_end(lines)


async def test_stream_sends_nothing_after_its_key_has_expired(feeds: Feeds) -> None:
    source = ScriptedPoll()
    source.enqueue("a")
    assert await next_event(body(stream(feeds, source, until=0.0))) == "event: over\ndata: \n\n"
