"""A well-behaved event producer, which retries each event with the same idempotency key until it is accepted.

An event counts as accepted only after a complete 202 response.
"""

import asyncio
from collections import Counter
from collections.abc import Iterable, Iterator, Sequence
from contextlib import suppress
from dataclasses import dataclass, field

from tests.support.raw_http import RawConnection, Reply, request

RETRY_DELAY_SECONDS = 0.05
"""Delay before a retry after a 503 or a connection error."""


@dataclass(frozen=True, slots=True)
class Event:
    """An event to post. `key` is both its idempotency key and its id. If `type` is None, the body contains the type."""

    key: str
    body: bytes
    type: str | None = "load.posted"
    content_type: str = "application/json"
    authorization: str | None = None

    @property
    def bytes(self) -> bytes:
        """The complete HTTP request."""
        headers = {"content-type": self.content_type, "idempotency-key": f'"{self.key}"'}
        if self.type is not None:
            headers["relay-event-type"] = self.type
        if self.authorization is not None:
            headers["authorization"] = self.authorization
        return request("POST", "/v1/events", headers=headers, body=self.body)


def numbered_events(count: int, *, prefix: str = "event", event_type: str = "load.posted") -> list[Event]:
    """Return `count` events with distinct bodies."""
    return [
        Event(f"{prefix}-{number}", b'{"number": %d, "text": "%b"}' % (number, b"x" * (number % 200)), event_type)
        for number in range(count)
    ]


@dataclass(slots=True)
class Producer:
    """Posts events over several connections. After each failure, a connection moves on to the next gateway."""

    urls: Sequence[str]
    connections: int = 8
    accepted: dict[str, Reply] = field(default_factory=dict)
    rejections: Counter[int] = field(default_factory=Counter)
    lost_responses: int = 0
    _progress: asyncio.Condition = field(default_factory=asyncio.Condition)

    async def post(self, events: Iterable[Event], timeout: float) -> None:
        """Post each event until it is accepted. Raises `AssertionError` on any status but 202 or 503."""
        pending = iter(events)
        async with asyncio.timeout(timeout), asyncio.TaskGroup() as group:
            for number in range(self.connections):
                group.create_task(self._work(pending, number))

    async def wait_for_accepted(self, count: int, timeout: float) -> None:
        """Wait until `count` events have been accepted. Raises `TimeoutError`."""
        async with asyncio.timeout(timeout), self._progress:
            await self._progress.wait_for(lambda: len(self.accepted) >= count)

    async def _work(self, pending: Iterator[Event], number: int) -> None:
        event = next(pending, None)
        while event is not None:
            url = self.urls[number % len(self.urls)]
            number += 1
            with suppress(OSError, TimeoutError):
                async with await RawConnection.connect(url) as wire:
                    event = await self._post_on_connection(wire, event, pending)
                    continue
            await asyncio.sleep(RETRY_DELAY_SECONDS)

    async def _post_on_connection(self, wire: RawConnection, event: Event, pending: Iterator[Event]) -> Event | None:
        """Post events until one fails. Return that event, or None when all are accepted."""
        current: Event | None = event
        while current is not None:
            try:
                reply = await wire.exchange(current.bytes)
            except OSError, TimeoutError:
                self.lost_responses += 1
                return current
            if reply.status == 202:
                await self._accept(current, reply)
                current = next(pending, None)
                continue
            assert reply.status == 503, f"{current.key} got status {reply.status}: {reply.body!r}"
            self.rejections[reply.status] += 1
            await asyncio.sleep(RETRY_DELAY_SECONDS)
            return current
        return None

    async def _accept(self, event: Event, reply: Reply) -> None:
        async with self._progress:
            self.accepted[event.key] = reply
            self._progress.notify_all()


async def post_once(url: str, event: Event, timeout: float) -> Reply:
    """Post an event without retrying. Raises `ConnectionClosed`, `OSError` or `TimeoutError` if no response arrives."""
    async with await RawConnection.connect(url) as wire:
        return await wire.exchange(event.bytes, timeout)


async def post_until_accepted(url: str, event: Event, timeout: float) -> Reply:
    """Retry one event until it is accepted, and return the 202 response. Raises the same errors as `Producer.post`."""
    producer = Producer([url], connections=1)
    await producer.post([event], timeout)
    return producer.accepted[event.key]
