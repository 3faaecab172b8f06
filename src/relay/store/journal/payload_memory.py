"""Make the requests that read large payloads take turns, so that together they fit in memory.

The HTTP server gives each connection a `Reservation`, and releases it when a response has been sent. A read reserves
its size first. Outside a request, nothing is reserved: a dispatcher has its own budget.
"""

from __future__ import annotations

import asyncio
from collections.abc import Sequence
from contextvars import ContextVar
from uuid import UUID

from relay.domain import ids
from relay.portability.resources import usable_memory
from relay.store.db.calls import on
from relay.store.db.database import Queryable
from relay.store.db.errors import PayloadMemoryFull

LARGE_BYTES = 1024 * 1024
"""A payload up to this size needs no reservation."""

WAIT_SECONDS = 10.0
HOLD_SECONDS = 30.0
"""When a reservation expires, so that a client that stops reading cannot block the others for long."""


class PayloadMemory:
    """A budget for large payloads. One payload alone may exceed it.

    The default is small, because a response can hold five copies of its payload.
    """

    def __init__(self, limit: int | None = None, wait_seconds: float = WAIT_SECONDS) -> None:
        self._limit = limit or usable_memory() // 16
        self._wait_seconds = wait_seconds
        self._used = 0
        self._turn = asyncio.Lock()
        self._freed = asyncio.Event()

    async def acquire(self, size: int) -> None:
        try:
            async with asyncio.timeout(self._wait_seconds), self._turn:
                while self._used and self._used + size > self._limit:
                    self._freed.clear()
                    await self._freed.wait()
                self._used += size
        except TimeoutError:
            raise PayloadMemoryFull("other requests hold the memory for large payloads") from None

    def release(self, size: int) -> None:
        self._used -= size
        self._freed.set()


class Reservation:
    """The memory for the largest payload that one request has read."""

    __slots__ = ("_expiry", "memory", "size")

    def __init__(self, memory: PayloadMemory) -> None:
        self.memory = memory
        self.size = 0
        self._expiry: asyncio.TimerHandle | None = None

    async def grow(self, size: int) -> None:
        if size > max(self.size, LARGE_BYTES):
            self.release()  # Two requests that kept their memory could wait for each other.
            await self.memory.acquire(size)
            self.size += size
            self._expiry = self._expiry or asyncio.get_running_loop().call_later(HOLD_SECONDS, self.release)

    def release(self) -> None:
        if self._expiry is not None:
            self._expiry.cancel()
            self.memory.release(self.size)
            self.size, self._expiry = 0, None


RESERVATION: ContextVar[Reservation | None] = ContextVar("reservation", default=None)


async def reserve(size: int) -> None:
    """Wait until the current request may read a payload of this size. Raise `PayloadMemoryFull`."""
    if reservation := RESERVATION.get():
        await reservation.grow(size)


async def reserve_for(connection: Queryable, tenant: str, receipts: Sequence[UUID]) -> None:
    """Reserve memory for the largest payload of these events. Raise `PayloadMemoryFull`."""
    if receipts and RESERVATION.get():
        days = [ids.day_of(each) for each in receipts]
        (row,) = await on(connection).fetch("largest_payload", tenant, list(receipts), days)
        await reserve(row["bytes"])


def release() -> None:
    """Release the current request's memory early, because its response holds no payload."""
    if reservation := RESERVATION.get():
        reservation.release()
