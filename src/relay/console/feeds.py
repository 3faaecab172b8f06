"""Live parts of pages: one look at a time for all who watch the same thing, sent as server-sent events.

Owns the looking and the streams (the format: WHATWG HTML, 9.2). What is looked at is each room's. Invariants: a thing
that many watch is looked at once, and one that nobody watches not at all; whoever cannot keep up is let go and connects
again; a stream ends with its session, and when this process is to stop. Nothing lives here that another process would
need: a stream that is taken up again elsewhere goes on.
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

from relay.console.calls import ApiRefused
from relay.domain.runtime import Ambient
from relay.store.db.errors import StoreUnavailable
from relay.web.problems import ErrorCode, refuse

logger = logging.getLogger(__name__)

MEDIA_TYPE = "text/event-stream"

MOST_STREAMS = 256
"""How many streams one process serves. Each is a connection that stays."""

MOST_OF_A_TENANT = 64
"""How many of them one tenant may have, so that it cannot keep the others from watching."""

PAUSE_SECONDS = 1.0
"""How soon a stream notices that it is to end."""

ASSURED_EVERY_SECONDS = 15.0
"""How often a stream asks whether its session still holds, and lets a proxy see that it lives."""

RETRY_MS = 2000
"""What a browser waits before it connects again."""

_BEHIND = 64
"""How many looks a listener may be behind."""


@dataclass(frozen=True, slots=True)
class FeedLimits:
    """The limits and intervals of one process's streams. The constants above describe the defaults."""

    max_streams: int = MOST_STREAMS
    max_streams_per_tenant: int = MOST_OF_A_TENANT
    max_backlog: int = _BEHIND
    pause_seconds: float = PAUSE_SECONDS
    session_check_seconds: float = ASSURED_EVERY_SECONDS


class Event(NamedTuple):
    """One server-sent event; `id` is what a browser says it has seen last, empty for one that is not counted."""

    name: str
    data: str
    id: str = ""

    def written(self) -> str:
        """The event as it is sent."""
        lines = [f"event: {self.name}", *([f"id: {self.id}"] if self.id else ())]
        return "\n".join([*lines, *(f"data: {line}" for line in self.data.splitlines() or [""]), "", ""])


OVER = Event("over", "")
"""The last event of a stream: nothing more will change, or the session is over. Whoever hears it asks for the page
again, which leads to signing in where that is needed."""

AWAY = Event("state", "no answer from the database: what is shown is older")
BACK = Event("state", "live")
"""Said of a live part as a whole."""

_UNAVAILABLE = 503

_ALIVE = Event("", "")
"""Stands for a line that says nothing but that the stream lives."""

Look = Callable[[], Awaitable[Any]]
"""A look at what is watched; None where there is nothing to tell."""


@dataclass(eq=False)
class _Listener:
    queue: asyncio.Queue[Any]
    is_lost: bool = False


class _Feed:
    """What is looked at for a number of listeners."""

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
        """What a look sees; `OVER` where what is watched is gone; None also where the database does not answer, which
        is told when it begins and ends."""
        try:
            seen = await self._look()
        except (StoreUnavailable, ApiRefused) as fault:
            if isinstance(fault, ApiRefused) and fault.code is ErrorCode.NOT_FOUND:
                return OVER
            if isinstance(fault, ApiRefused) and fault.status != _UNAVAILABLE:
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
    """The feeds of one process, each under its tenant and a key that names what is looked at."""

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
        """The answer that tells of each look which saw something new, the last one first.

        Who joins a feed that runs already has its looks, whatever `look` and `every` say. `write` makes events of one
        look for this listener alone. Raises `Refused` (`overloaded`).
        """
        limits = self._limits
        if self._streams.total() >= limits.max_streams or self._streams[tenant] >= limits.max_streams_per_tenant:
            raise refuse(ErrorCode.OVERLOADED, "too many pages are watched live; close some")

        async def lines() -> AsyncIterator[str]:
            self._streams[tenant] += 1
            try:
                yield f"retry: {RETRY_MS}\n\n"
                with self._joined((tenant, key), look, every) as listener:
                    async for event in self._heard(listener, write, still_holds):
                        yield ":\n\n" if event is _ALIVE else event.written()
            finally:
                self._streams -= Counter([tenant])  # this drops a tenant that has none left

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
    """The stream of somebody who has no session: it is over."""

    async def lines() -> AsyncIterator[str]:
        yield OVER.written()

    return _response(lines())


def _response(lines: AsyncIterator[str]) -> StreamingResponse:
    # nginx keeps what it passes on until it has enough, unless it is told not to
    return StreamingResponse(lines, media_type=MEDIA_TYPE, headers={"x-accel-buffering": "no"})
