"""Stream live page updates as server-sent events (WHATWG HTML, 9.2).

Clients that watch the same data share one polling task, which stops when the last client leaves. A client that falls
behind is disconnected and reconnects. A stream ends with its session or when the process drains. Any process can resume
a stream.
"""

from __future__ import annotations

import asyncio
import logging
from collections import Counter
from collections.abc import AsyncIterator, Awaitable, Callable, Hashable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from typing import Any, NamedTuple

from starlette.responses import StreamingResponse

from relay.domain.runtime import Ambient
from relay.store.db.errors import StoreUnavailable
from relay.web.problems import ErrorCode, Refused, refuse

logger = logging.getLogger(__name__)

MEDIA_TYPE = "text/event-stream"

MOST_STREAMS = 256
"""Maximum number of open streams per process."""

MOST_OF_A_TENANT = 64
"""Prevents one tenant from using all of the streams."""

PAUSE_SECONDS = 1.0
"""Maximum delay before a stream notices that it must end."""

ASSURED_EVERY_SECONDS = 15.0
"""Interval at which a stream checks its session and sends a keepalive for proxies."""

RETRY_MS = 2000
"""Delay before a browser reconnects."""

_BEHIND = 64
"""Maximum number of snapshots queued for one listener."""


@dataclass(frozen=True, slots=True)
class FeedLimits:
    """The limits and intervals of one process's streams. The constants above describe the defaults."""

    max_streams: int = MOST_STREAMS
    max_streams_per_tenant: int = MOST_OF_A_TENANT
    max_backlog: int = _BEHIND
    pause_seconds: float = PAUSE_SECONDS
    session_check_seconds: float = ASSURED_EVERY_SECONDS


class Event(NamedTuple):
    """A server-sent event. On reconnecting, a browser sends the last non-empty `id` that it received."""

    name: str
    data: str
    id: str = ""

    def written(self) -> str:
        lines = [f"event: {self.name}", *([f"id: {self.id}"] if self.id else ())]
        return "\n".join([*lines, *(f"data: {line}" for line in self.data.splitlines() or [""]), "", ""])


OVER = Event("over", "")
"""The last event of a stream. The browser then reloads the page, which redirects to sign-in if the session has expired.
"""

AWAY = Event("state", "database unavailable: this data may be out of date")
BACK = Event("state", "live")

_UNAVAILABLE = 503

_ALIVE = Event("", "")
"""Sent as a comment line to keep the connection open."""

Look = Callable[[], Awaitable[Any]]
"""Returns a snapshot of the watched data, or None if there is nothing to send."""


@dataclass(eq=False)
class _Listener:
    queue: asyncio.Queue[Any]
    is_lost: bool = False


class _Feed:
    """A polling task and its listeners."""

    def __init__(self, look: Look, every: float, ambient: Ambient) -> None:
        self._look = look
        self._every = every
        self._ambient = ambient
        self._last: Any = None
        self._is_away = False
        self.listeners: set[_Listener] = set()
        self.task = asyncio.create_task(self._run(), name="console feed")

    def join(self, max_backlog: int) -> _Listener:
        listener = _Listener(asyncio.Queue(max_backlog))
        if self._last is not None:
            listener.queue.put_nowait(self._last)
        if self._is_away:
            listener.queue.put_nowait(AWAY)
        self.listeners.add(listener)
        return listener

    async def _run(self) -> None:
        try:
            while True:
                seen = await self._seen()
                if seen is not None and seen != self._last:
                    self._last = seen
                    self._tell(seen)
                await self._ambient.sleep(self._every)
        except Exception:
            logger.exception("console_feed_met_bug")
        finally:
            for each in self.listeners:
                each.is_lost = True

    async def _seen(self) -> object:
        """Return a snapshot, `END` if the resource is gone, or None during a database outage.

        Listeners are notified when an outage begins and when it ends.
        """
        try:
            seen = await self._look()
        except (StoreUnavailable, Refused) as error:
            if isinstance(error, Refused) and error.problem.code is ErrorCode.NOT_FOUND:
                return OVER
            if isinstance(error, Refused) and error.problem.kind.status != _UNAVAILABLE:
                raise
            if not self._is_away:
                self._is_away = True
                self._tell(AWAY)
            return None
        if self._is_away:
            self._is_away = False
            self._tell(BACK)
        return seen

    def _tell(self, seen: object) -> None:
        for each in self.listeners:
            if each.queue.full():
                each.is_lost = True
            else:
                each.queue.put_nowait(seen)


class Feeds:
    """The feeds of one process, by tenant and key."""

    def __init__(self, ambient: Ambient, is_draining: Callable[[], bool], limits: FeedLimits | None = None) -> None:
        self._limits = limits or FeedLimits()
        self._ambient = ambient
        self._is_draining = is_draining
        self._feeds: dict[Hashable, _Feed] = {}
        self._streams: Counter[str] = Counter()

    def stream(
        self,
        tenant: str,
        key: Hashable,
        look: Look,
        *,
        every: float,
        write: Callable[[Any], Iterable[Event]],
        still_holds: Callable[[], Awaitable[bool]],
    ) -> StreamingResponse:
        """Return a response that streams the latest snapshot and then every change.

        If the feed is already running, `poll` and `interval` are ignored. `write` converts a snapshot into events for
        this listener. Raise `Refused` (`overloaded`) if too many streams are open.
        """
        limits = self._limits
        if self._streams.total() >= limits.max_streams or self._streams[tenant] >= limits.max_streams_per_tenant:
            raise refuse(ErrorCode.OVERLOADED, "Too many live pages are open. Close some and try again.")

        async def lines() -> AsyncIterator[str]:
            self._streams[tenant] += 1
            try:
                yield f"retry: {RETRY_MS}\n\n"
                with self._joined((tenant, key), look, every) as listener:
                    async for event in self._heard(listener, write, still_holds):
                        yield ":\n\n" if event is _ALIVE else event.written()
            finally:
                self._streams -= Counter([tenant])  # Subtraction also removes tenants whose count is zero.

        return _response(lines())

    @contextmanager
    def _joined(self, key: Hashable, look: Look, every: float) -> Iterator[_Listener]:
        feed = self._feeds.get(key)
        if feed is None or feed.task.done():
            feed = self._feeds[key] = _Feed(look, every, self._ambient)
        listener = feed.join(self._limits.max_backlog)
        try:
            yield listener
        finally:
            feed.listeners.discard(listener)
            if not feed.listeners:
                feed.task.cancel()
                if self._feeds.get(key) is feed:
                    del self._feeds[key]

    async def _heard(
        self,
        listener: _Listener,
        write: Callable[[Any], Iterable[Event]],
        still_holds: Callable[[], Awaitable[bool]],
    ) -> AsyncIterator[Event]:
        asked = self._ambient.monotonic()
        while not (listener.is_lost or self._is_draining()):
            now = self._ambient.monotonic()
            if now - asked >= self._limits.session_check_seconds:
                asked = now
                if not await still_holds():
                    yield OVER
                    return
                yield _ALIVE
            try:
                async with asyncio.timeout(self._limits.pause_seconds):
                    seen = await listener.queue.get()
            except TimeoutError:
                continue
            for event in [seen] if isinstance(seen, Event) else write(seen):
                yield event
                if event is OVER:
                    return


def over() -> StreamingResponse:
    """Return a stream that ends immediately."""

    async def lines() -> AsyncIterator[str]:
        yield OVER.written()

    return _response(lines())


def _response(lines: AsyncIterator[str]) -> StreamingResponse:
    # This header stops nginx from buffering the stream.
    return StreamingResponse(lines, media_type=MEDIA_TYPE, headers={"x-accel-buffering": "no"})
