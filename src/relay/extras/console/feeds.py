"""Stream live page updates to browsers as server-sent events (WHATWG HTML, 9.2).

Browsers that watch the same data share one polling task. A stream ends when the user's session ends, the process shuts
down or the browser reads too slowly. The browser can then reconnect to any process.
"""

import asyncio
import logging
import math
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, NamedTuple

from starlette.responses import StreamingResponse

from relay.domain.runtime import Runtime
from relay.store.db.errors import StoreUnavailable
from relay.web.errors import ErrorCode, ProblemError, reject

logger = logging.getLogger(__name__)

MEDIA_TYPE = "text/event-stream"


RETRY_MS = 2000
"""Delay before a browser reconnects."""


@dataclass(frozen=True, slots=True)
class FeedLimits:
    """Limits and intervals for one process's event streams."""

    max_streams: int = 256
    max_streams_per_tenant: int = 64
    max_backlog: int = 64
    """Maximum number of updates queued for one browser. A browser that falls further behind is disconnected."""
    pause_seconds: float = 1.0
    """How long a stream waits for an update before it checks whether it should close."""
    session_check_seconds: float = 15.0
    """Interval at which a stream checks that its session is still valid and sends a keepalive for proxies."""


class ServerSentEvent(NamedTuple):
    """A server-sent event."""

    name: str
    data: str

    def encode(self) -> str:
        lines = (f"data: {line}" for line in self.data.splitlines() or [""])
        return "\n".join([f"event: {self.name}", *lines, "", ""])


END = ServerSentEvent("over", "")
"""The last event of a stream. It makes the browser reload the page, or go to sign-in if the session has expired."""

DATABASE_DOWN = ServerSentEvent("state", "database unavailable: this data may be out of date")
DATABASE_UP = ServerSentEvent("state", "live")


_KEEPALIVE = ServerSentEvent("", "")
"""A placeholder event that is sent as a comment line to keep the connection open."""

Poll = Callable[[], Awaitable[Any]]
"""A function that returns a snapshot of the watched data, or None if there is nothing to send."""


@dataclass(eq=False)
class _Listener:
    """One browser's queue of updates. `is_dropped` tells its stream to end."""

    queue: asyncio.Queue[Any]
    is_dropped: bool = False


class _Feed:
    """A task that polls for data and sends each change to the subscribed streams."""

    def __init__(self, poll: Poll, interval: float, runtime: Runtime) -> None:
        self._poll = poll
        self._interval = interval
        self._runtime = runtime
        self._last: Any = None
        self._is_database_down = False
        self.listeners: set[_Listener] = set()
        self.task = asyncio.create_task(self._run(), name="console feed")

    def subscribe(self, max_backlog: int) -> _Listener:
        listener = _Listener(asyncio.Queue(max_backlog))
        if self._last is not None:
            listener.queue.put_nowait(self._last)
        if self._is_database_down:
            listener.queue.put_nowait(DATABASE_DOWN)
        self.listeners.add(listener)
        return listener

    async def _run(self) -> None:
        try:
            while True:
                snapshot = await self._poll_once()
                if snapshot is not None and snapshot != self._last:
                    self._last = snapshot
                    self._broadcast(snapshot)
                await self._runtime.sleep(self._interval)
        except Exception:
            logger.exception("console_feed_met_bug")
        finally:
            for listener in self.listeners:
                listener.is_dropped = True

    async def _poll_once(self) -> object:
        """Return a snapshot, `END` if the resource is gone, or None during a database outage.

        Listeners are notified when an outage begins and when it ends.
        """
        try:
            snapshot = await self._poll()
        except (StoreUnavailable, ProblemError) as error:
            if isinstance(error, ProblemError) and error.problem.code is ErrorCode.NOT_FOUND:
                return END
            if isinstance(error, ProblemError) and error.problem.kind.status != 503:
                raise
            if not self._is_database_down:
                self._is_database_down = True
                self._broadcast(DATABASE_DOWN)
            return None
        if self._is_database_down:
            self._is_database_down = False
            self._broadcast(DATABASE_UP)
        return snapshot

    def _broadcast(self, snapshot: object) -> None:
        for listener in self.listeners:
            if listener.queue.full():
                listener.is_dropped = True
            else:
                listener.queue.put_nowait(snapshot)


class Feeds:
    """The polling tasks that supply one process's live pages. Pages that show the same data share a task."""

    def __init__(self, runtime: Runtime, is_draining: Callable[[], bool], limits: FeedLimits | None = None) -> None:
        self._limits = limits or FeedLimits()
        self._runtime = runtime
        self._is_draining = is_draining
        self._feeds: dict[Hashable, _Feed] = {}
        self._streams: Counter[str] = Counter()

    def stream(
        self,
        tenant: str,
        key: Hashable,
        poll: Poll,
        *,
        interval: float,
        write: Callable[[Any], Iterable[ServerSentEvent]],
        is_session_valid: Callable[[], Awaitable[bool]],
        until: float = math.inf,
    ) -> StreamingResponse:
        """Return a response that streams the current result of `poll`, and then every change to it.

        `write` converts each result into server-sent events. The stream ends at the monotonic time `until`. Raise
        `ProblemError` (`overloaded`) if too many streams are open.
        """
        limits = self._limits
        if self._streams.total() >= limits.max_streams or self._streams[tenant] >= limits.max_streams_per_tenant:
            raise reject(ErrorCode.OVERLOADED, "Too many live pages are open. Close some and try again.")

        async def lines() -> AsyncIterator[str]:
            self._streams[tenant] += 1
            try:
                yield f"retry: {RETRY_MS}\n\n"
                with self._subscribe((tenant, key), poll, interval) as listener:
                    async for event in self._events(listener, write, is_session_valid, until):
                        yield ":\n\n" if event is _KEEPALIVE else event.encode()
            finally:
                self._streams -= Counter([tenant])  # Subtraction also removes tenants whose count is zero.

        return _response(lines())

    @contextmanager
    def _subscribe(self, key: Hashable, poll: Poll, interval: float) -> Iterator[_Listener]:
        # Streams with the same key share one polling task, which uses the first stream's `poll` and `interval`. The
        # task stops when its last listener leaves.
        feed = self._feeds.get(key)
        if feed is None or feed.task.done():
            feed = self._feeds[key] = _Feed(poll, interval, self._runtime)
        listener = feed.subscribe(self._limits.max_backlog)
        try:
            yield listener
        finally:
            feed.listeners.discard(listener)
            if not feed.listeners:
                feed.task.cancel()
                if self._feeds.get(key) is feed:
                    del self._feeds[key]

    async def _events(
        self,
        listener: _Listener,
        write: Callable[[Any], Iterable[ServerSentEvent]],
        is_session_valid: Callable[[], Awaitable[bool]],
        until: float,
    ) -> AsyncIterator[ServerSentEvent]:
        checked_at = self._runtime.monotonic()
        while not (listener.is_dropped or self._is_draining()):
            now = self._runtime.monotonic()
            if now - checked_at >= self._limits.session_check_seconds:
                checked_at = now
                if not await is_session_valid():
                    yield END
                    return
                yield _KEEPALIVE
            try:
                async with asyncio.timeout(self._limits.pause_seconds):
                    snapshot = await listener.queue.get()
            except TimeoutError:
                snapshot = None
            if self._runtime.monotonic() >= until:
                snapshot = END
            elif snapshot is None:
                continue
            # The queue holds both results of `poll` and ready-made events, such as `DATABASE_DOWN`.
            events = [snapshot] if isinstance(snapshot, ServerSentEvent) else write(snapshot)
            for event in events:
                yield event
                if event == END:
                    return


def ended_stream() -> StreamingResponse:
    """Return a stream that sends only `END`."""

    async def lines() -> AsyncIterator[str]:
        yield END.encode()

    return _response(lines())


def _response(lines: AsyncIterator[str]) -> StreamingResponse:
    # This header stops nginx from buffering the stream.
    return StreamingResponse(lines, media_type=MEDIA_TYPE, headers={"x-accel-buffering": "no"})
