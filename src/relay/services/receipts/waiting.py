"""Wait for receipts to close. One polling query serves all waiters, and nothing runs while there are none."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection
from uuid import UUID

from relay.domain.runtime import Ambient
from relay.store.history.receipts import Receipts
from relay.web.problems import ErrorCode, refuse

LOOK_SECONDS = 0.05

MOST_WAITING = 1_000
"""Maximum number of waiters per process, which also bounds the size of the query."""


class Waiting:
    """The waiters of one process. All of them are released when `is_draining` returns true."""

    def __init__(
        self,
        *,
        receipts: Receipts,
        ambient: Ambient,
        is_draining: Callable[[], bool],
        most_waiting: int = MOST_WAITING,
    ) -> None:
        self._receipts = receipts
        self._ambient = ambient
        self._is_draining = is_draining
        self._most_waiting = most_waiting
        self._waiters: dict[UUID, set[asyncio.Future[None]]] = {}
        self._count = 0
        self._looking: asyncio.Task[None] | None = None

    async def until_closed(self, receipt: UUID, *, seconds: float, gone: asyncio.Future[None]) -> None:
        """Return when the receipt closes, the time runs out, the process drains or `gone` completes.

        Raises `Refused` (`overloaded`), or any error from polling, such as `StoreUnavailable`.
        """
        if self._count >= self._most_waiting:
            raise refuse(ErrorCode.OVERLOADED, "Too many requests are waiting for receipts. Try again shortly.")
        waiter = self._join(receipt)
        try:
            await asyncio.wait({waiter, gone}, timeout=seconds, return_when=asyncio.FIRST_COMPLETED)
            if waiter.done():
                await waiter
        finally:
            self._leave(receipt, waiter)

    def _join(self, receipt: UUID) -> asyncio.Future[None]:
        waiter: asyncio.Future[None] = asyncio.get_running_loop().create_future()
        self._waiters.setdefault(receipt, set()).add(waiter)
        self._count += 1
        if self._looking is None:
            self._looking = asyncio.create_task(self._look(), name="waiting for receipts")
        return waiter

    def _leave(self, receipt: UUID, waiter: asyncio.Future[None]) -> None:
        waiter.cancel()
        self._count -= 1
        among = self._waiters.get(receipt, set())
        among.discard(waiter)
        if not among:
            self._waiters.pop(receipt, None)

    async def _look(self) -> None:
        """Poll until there are no waiters, and pass any error to all of them."""
        try:
            while self._waiters:
                if self._is_draining():
                    self._tell(self._waiters)
                    return
                self._tell(await self._receipts.closed_among(list(self._waiters)))
                if self._waiters:
                    await self._ambient.sleep(LOOK_SECONDS)
        except Exception as fault:  # noqa: BLE001 - The error is raised again in each waiter.
            self._tell(self._waiters, fault)
        finally:
            self._looking = None

    def _tell(self, receipts: Collection[UUID], fault: Exception | None = None) -> None:
        for receipt in list(receipts):
            for waiter in self._waiters.pop(receipt, ()):
                if waiter.done():
                    continue
                if fault is None:
                    waiter.set_result(None)
                else:
                    waiter.set_exception(fault)
