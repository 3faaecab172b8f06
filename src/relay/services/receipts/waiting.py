"""Let HTTP requests wait until a receipt closes. One polling query serves all waiting requests."""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Collection
from uuid import UUID

from relay.domain.runtime import Runtime
from relay.store.history.receipts import ReceiptReader
from relay.web.problems import ErrorCode, reject

POLL_SECONDS = 0.05

MAX_WAITERS = 1_000
"""Maximum number of waiting requests per process. This also limits the size of the polling query."""


class ReceiptWatcher:
    """Tracks this process's requests that wait for a receipt to close. All waits end when `is_draining` is true."""

    def __init__(
        self,
        *,
        receipts: ReceiptReader,
        runtime: Runtime,
        is_draining: Callable[[], bool],
        max_waiters: int = MAX_WAITERS,
    ) -> None:
        self._receipts = receipts
        self._runtime = runtime
        self._is_draining = is_draining
        self._max_waiters = max_waiters
        self._waiters: dict[UUID, set[asyncio.Future[None]]] = {}
        self._count = 0
        self._poller: asyncio.Task[None] | None = None

    async def until_closed(self, receipt: UUID, *, seconds: float, gone: asyncio.Future[None]) -> None:
        """Wait up to `seconds` for the receipt to close.

        Return early if the process starts shutting down or the client disconnects (`gone` completes). Raises
        `ProblemError` (`overloaded`), or any error from polling, such as `StoreUnavailable`.
        """
        if self._count >= self._max_waiters:
            raise reject(ErrorCode.OVERLOADED, "Too many requests are waiting for receipts. Try again shortly.")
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
        if self._poller is None:
            self._poller = asyncio.create_task(self._poll(), name="waiting for receipts")
        return waiter

    def _leave(self, receipt: UUID, waiter: asyncio.Future[None]) -> None:
        waiter.cancel()
        self._count -= 1
        waiters = self._waiters.get(receipt, set())
        waiters.discard(waiter)
        if not waiters:
            self._waiters.pop(receipt, None)

    async def _poll(self) -> None:
        try:
            while self._waiters:
                if self._is_draining():
                    self._notify(self._waiters)
                    return
                self._notify(await self._receipts.closed_among(list(self._waiters)))
                if self._waiters:
                    await self._runtime.sleep(POLL_SECONDS)
        except Exception as error:  # noqa: BLE001 - The error is raised again in each waiter.
            self._notify(self._waiters, error)
        finally:
            self._poller = None

    def _notify(self, receipts: Collection[UUID], error: Exception | None = None) -> None:
        for receipt in list(receipts):
            for waiter in self._waiters.pop(receipt, ()):
                if waiter.done():
                    continue
                if error is None:
                    waiter.set_result(None)
                else:
                    waiter.set_exception(error)
