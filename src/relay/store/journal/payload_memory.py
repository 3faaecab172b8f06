"""Make the work on large payloads take turns, so that it fits in memory.

Storing, reading, searching, validating or transforming a payload copies it several times: in this process, in a
script's sandbox or in PostgreSQL. Each of these steps first reserves the payload's size from a shared budget. Such a
reservation is called a turn. An HTTP connection has a `Reservation` for its request's reads. Other work uses `turn`.

A response that waits for a slow client holds only one copy. It gives up its turn, and counts against a second budget
for unsent responses. A read waits while its own tenant's unsent responses, or everyone's, fill that budget.
"""

import asyncio
from collections.abc import AsyncIterator, Callable, Sequence
from contextlib import AbstractAsyncContextManager, asynccontextmanager, nullcontext
from contextvars import ContextVar
from functools import lru_cache
from typing import NamedTuple
from uuid import UUID

from relay.domain import ids
from relay.portability.resources import large_payload_limit, return_free_memory
from relay.store.db.calls import Queryable, on
from relay.store.db.errors import PayloadMemoryFull
from relay.store.db.fair_lock import FairLock

LARGE_BYTES = 1024 * 1024
"""A payload up to this size needs no reservation."""

WAIT_SECONDS = 10.0
CLAIM_WAIT_SECONDS = 0.1
"""How long to wait for a turn. A dispatcher's claim has the shorter limit."""

HOLD_SECONDS = 30.0
"""After this time, a turn ends, and an unsent response can be aborted if a read needs its memory."""

SANDBOX_WEIGHT = 8
"""A sandbox builds the whole document in memory, so it reserves this multiple of the payload's size."""

_NO_TURN = nullcontext()


class _Unsent(NamedTuple):
    """A response that is waiting for its client. `since` is on the event loop's clock."""

    tenant: str
    size: int
    since: float
    abort: Callable[[], None]


class PayloadMemory:
    """A budget for turns, and an equal one for unsent responses. A single payload may exceed either one."""

    def __init__(self, limit: int, wait_seconds: float = WAIT_SECONDS, hold_seconds: float = HOLD_SECONDS) -> None:
        self.hold_seconds = hold_seconds
        self.unsent: dict[Reservation, _Unsent] = {}
        self._limit = limit
        self._wait_seconds = wait_seconds
        self._used = 0  # The bytes of all current turns.
        self._waiting_first = 0  # The number of callers in `acquire_first`.
        self._line = FairLock()  # Its holder is next in line for a turn.
        self._freed = asyncio.Event()

    async def acquire(self, tenant: str, size: int, *, is_read: bool) -> None:
        """Wait for a turn, or raise `PayloadMemoryFull`. With `is_read`, also wait until its response would fit."""
        try:
            async with asyncio.timeout(self._wait_seconds):
                while True:
                    async with self._line.hold(tenant):
                        while self._waiting_first or not self._fits(size):
                            await self._until_freed()
                        if not is_read or self._admit_response(tenant, size):
                            self._used += size
                            return
                    # The response would not fit. Wait outside the line, so that other work can go ahead.
                    await self._until_freed()
        except TimeoutError:
            raise PayloadMemoryFull("other work holds the memory for large payloads") from None

    async def acquire_first(self, size: int, seconds: float) -> bool:
        """Take a turn before all others. Return False if none is free within `seconds`."""
        self._waiting_first += 1
        try:
            async with asyncio.timeout(seconds):
                while not self._fits(size):
                    await self._until_freed()
        except TimeoutError:
            return False
        finally:
            self._waiting_first -= 1
            self._freed.set()
        self._used += size
        return True

    def _fits(self, size: int) -> bool:
        return not self._used or self._used + size <= self._limit

    def release(self, size: int) -> None:
        if size > self._limit // 2:
            return_free_memory()
        self._used -= size
        self._freed.set()

    async def _until_freed(self) -> None:
        self._freed.clear()
        await self._freed.wait()

    def _admit_response(self, tenant: str, size: int) -> bool:
        """Return whether another response fits. To make space, abort those that have waited for `hold_seconds`."""
        while True:
            own = [reservation for reservation, unsent in self.unsent.items() if unsent.tenant == tenant]
            # The tenant's responses must fit together with the new one. Everyone's must fit without it.
            if own and self._unsent_bytes(own) + size > self._limit:
                oldest = own[0]
            elif len(self.unsent) > 1 and self._unsent_bytes(list(self.unsent)) > self._limit:
                oldest = next(iter(self.unsent))
            else:
                return True
            if asyncio.get_running_loop().time() < self.unsent[oldest].since + self.hold_seconds:
                return False
            self.unsent.pop(oldest).abort()

    def _unsent_bytes(self, reservations: Sequence[Reservation]) -> int:
        return sum(self.unsent[reservation].size for reservation in reservations)


@lru_cache(maxsize=1)
def _shared_memory(_loop: asyncio.AbstractEventLoop) -> PayloadMemory:
    """Return the budget of the running event loop. The argument serves only as the cache key."""
    return PayloadMemory(large_payload_limit())


class Reservation:
    """The memory for the largest payload that one request or task works on."""

    __slots__ = ("_expiry", "_memory", "_tenant", "size")

    def __init__(self, memory: PayloadMemory | None = None) -> None:
        self.size = 0
        self._memory = memory or _shared_memory(asyncio.get_running_loop())
        self._tenant = ""
        self._expiry: asyncio.TimerHandle | None = None  # Ends the turn. It is None while there is no turn.

    async def grow(self, tenant: str, size: int, *, is_read: bool = True) -> None:
        """Replace the reservation with one of `size` bytes, unless the payload is small or already covered."""
        if size > max(self.size, LARGE_BYTES):
            self.release()  # Otherwise, two growing reservations could wait for each other's memory.
            await self._memory.acquire(tenant, size, is_read=is_read)
            self.size += size  # Add, because a concurrent call may also have gotten a turn during the wait.
            self._tenant = tenant
            if self._expiry is None:
                self._expiry = asyncio.get_running_loop().call_later(self._memory.hold_seconds, self.release)

    def release(self) -> None:
        if self._expiry is not None:
            self._expiry.cancel()
            self._memory.release(self.size)
            self.size, self._expiry = 0, None

    def start_sending(self, abort: Callable[[], None]) -> None:
        """End the turn, because the response waits for its client. `abort` closes the connection."""
        if self.size:
            self._memory.unsent[self] = _Unsent(self._tenant, self.size, asyncio.get_running_loop().time(), abort)
            self.release()

    def end_sending(self) -> None:
        if self._memory.unsent.pop(self, None):
            self._memory.release(0)  # This only wakes the waiting reads.


RESERVATION: ContextVar[Reservation | None] = ContextVar("reservation", default=None)


def turn(tenant: str, size: int, weight: int = 1) -> AbstractAsyncContextManager[None]:
    """Hold memory for work on a payload of this size. Entering can raise `PayloadMemoryFull`."""
    return _turn(tenant, size * weight) if size > LARGE_BYTES else _NO_TURN


@asynccontextmanager
async def _turn(tenant: str, size: int) -> AsyncIterator[None]:
    reservation = Reservation()
    await reservation.grow(tenant, size, is_read=False)
    try:
        yield
    finally:
        reservation.release()


@asynccontextmanager
async def claim_turn(size: int) -> AsyncIterator[bool]:
    """Yield whether a claim may read a payload of this size. It waits briefly, because other deliveries wait too."""
    memory = _shared_memory(asyncio.get_running_loop())
    is_held = size > LARGE_BYTES and await memory.acquire_first(size, CLAIM_WAIT_SECONDS)
    try:
        yield is_held or size <= LARGE_BYTES
    finally:
        if is_held:
            memory.release(size)


async def reserve(tenant: str, size: int) -> None:
    """Wait until the current request may read a payload of this size. Raise `PayloadMemoryFull`."""
    if reservation := RESERVATION.get():
        await reservation.grow(tenant, size)


async def reserve_for(connection: Queryable, tenant: str, receipts: Sequence[UUID]) -> None:
    """Reserve memory for the largest payload of these events. Raise `PayloadMemoryFull`."""
    if receipts and RESERVATION.get():
        await reserve(tenant, await largest_payload(connection, receipts, tenant))


async def largest_payload(connection: Queryable, receipts: Sequence[UUID], tenant: str | None = None) -> int:
    """Return the size of the largest payload of these events. With a `tenant`, ignore other tenants' events."""
    days = [ids.day_of(receipt) for receipt in receipts]
    (row,) = await on(connection).fetch("largest_payload", tenant, list(receipts), days)
    return int(row["bytes"])


def release() -> None:
    """Release the current request's memory early, because its response holds no payload."""
    if reservation := RESERVATION.get():
        reservation.release()
