"""The wait of a long-polling request, and the quorum check that precedes its response."""

from __future__ import annotations

import asyncio
from collections.abc import Awaitable, Callable
from typing import Self

from relay.services.context import Context
from relay.services.waiting import POLL_SECONDS, K, Watcher
from relay.store.replication.barrier import Barrier
from relay.web.bodies import Disconnected
from relay.web.problems import ErrorCode, Problem, ProblemError

NOT_REPLICATED = Problem(
    ErrorCode.JOURNAL_QUORUM, "Too few database replicas have confirmed these events. Try again shortly."
)


async def is_replicated(barrier: Barrier, timeline: int) -> bool:
    """Wait until everything that was committed on `timeline` has reached the quorum. Return False if it did not."""
    return not barrier.standbys_needed or (barrier.missing is None and await barrier.confirmed(timeline))


class LongPoll:
    """One request's wait of up to `seconds`. Use it in a `with` block."""

    def __init__(self, ctx: Context, seconds: float, until_disconnected: Callable[[], Awaitable[None]]) -> None:
        self._ctx = ctx
        self._deadline = ctx.deps.runtime.monotonic() + seconds
        self._disconnected = asyncio.ensure_future(until_disconnected())
        self._has_waited = False

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self._disconnected.cancel()

    @property
    def is_abandoned(self) -> bool:
        """Whether the client disconnected after the request began to wait."""
        return self._has_waited and self._disconnected.done()

    async def wait(self, watcher: Watcher[K], key: K) -> bool:
        """Wait until `key` is ready, and return True. Return False if time runs out or the process is shutting down.

        Raise `Disconnected` if the client left, or `ProblemError` if its credential was revoked during the wait.
        """
        deps = self._ctx.deps
        if self._has_waited:
            # The last wake-up found nothing, for example because the rows were locked. Do not spin.
            await deps.runtime.sleep(POLL_SECONDS)
        self._has_waited = True
        seconds = self._deadline - deps.runtime.monotonic()
        if seconds <= 0:
            return False
        is_ready = await watcher.until_ready(key, seconds=seconds, gone=self._disconnected)
        if self.is_abandoned:
            raise Disconnected
        if not is_ready or deps.is_draining():
            return False
        credentials = deps.authenticator.credential_cache
        if problem := credentials.recheck(await credentials.latest(), self._ctx.caller):
            raise ProblemError(problem)
        return True
