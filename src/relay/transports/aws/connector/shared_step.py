"""Let concurrent attempts share a request that each of them needs."""

import asyncio
from collections.abc import Awaitable, Callable

from relay.domain.delivery.request import SendResult
from relay.transports.aws.connector.client import Attempt
from relay.transports.connector import SendFailed


class SharedStep:
    """Runs a step for one caller at a time. All that are waiting share its outcome."""

    def __init__(self, step: Callable[[Attempt], Awaitable[None]]) -> None:
        self._step = step
        self._lock = asyncio.Lock()
        # Runs are numbered from 1. These are the latest one that started and the latest one that finished.
        self._started = self._finished = 0
        self._failure: SendResult | None = None

    async def run(self, attempt: Attempt) -> None:
        """Wait for a run that starts after this call. Raises that run's `SendFailed`."""
        needed = self._started + 1
        async with self._lock:
            if self._finished < needed:
                await self._run_once(attempt)
        if self._failure is not None:
            raise SendFailed(self._failure)

    async def _run_once(self, attempt: Attempt) -> None:
        self._started += 1
        try:
            await self._step(attempt)
            self._failure = None
        except SendFailed as failure:
            self._failure = failure.result
        self._finished = self._started
