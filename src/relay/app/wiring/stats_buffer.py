"""Buffer a process's signal statistics and periodically add them to the database.

Counting never waits for the database, and an idle process writes nothing. Counts from a failed write are included in
the next one, and a final write happens at shutdown.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import AsyncIterator, Callable
from contextlib import asynccontextmanager
from typing import Any

from relay.dispatcher.supervisor import supervise
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.runtime import Ambient
from relay.domain.telemetry import signals
from relay.domain.telemetry.events import (
    AppendCommitted,
    AttemptsRecorded,
    DeadLettered,
    DeliveriesAcked,
    Happening,
    Listener,
    Loop,
    LoopHeldUp,
    LoopSucceeded,
)
from relay.store.db.errors import StoreUnavailable
from relay.store.history.signals import ADDED_UP_AT_ONCE, Signals

EVERY_SECONDS = 10.0

LAST_SECONDS = 2.0
"""How long shutdown waits for the final write."""


class Tally:
    """A telemetry listener that counts events in memory and flushes the counts to the database."""

    def __init__(self, store: Signals, ambient: Ambient) -> None:
        self._store = store
        self._ambient = ambient
        self._commits = [0] * signals.BUCKETS
        self._acks: Counter[str] = Counter()
        self._has_commits = self._has_unrouted = False
        self._handlers: dict[type[Happening], Callable[[Any], None]] = {
            AppendCommitted: self._committed,
            AttemptsRecorded: self._recorded,
            DeliveriesAcked: self._acked,
            DeadLettered: self._buried,
        }

    def __call__(self, happening: Happening) -> None:
        """Count the event if it contributes to a signal."""
        # Look up by exact type, because this runs on the hot path and most events are irrelevant.
        handler = self._handlers.get(type(happening))
        if handler is not None:
            handler(happening)

    def _committed(self, happening: AppendCommitted) -> None:
        self._has_commits = True
        for each in happening.seconds:
            self._commits[signals.bucket_of(each)] += 1

    def _recorded(self, happening: AttemptsRecorded) -> None:
        self._acks.update([each.tenant for each in happening.attempts if each.delivery_seconds is not None])

    def _acked(self, happening: DeliveriesAcked) -> None:
        self._acks.update([each.tenant for each in happening.acks])

    def _buried(self, happening: DeadLettered) -> None:
        self._has_unrouted |= happening.reason is DeadReason.NO_ROUTE

    async def run(self, emit: Listener) -> None:
        """Flush periodically until canceled. May raise `StoreUnavailable`."""
        while True:
            await self._ambient.sleep(EVERY_SECONDS)
            await self.write()
            emit(LoopSucceeded(Loop.TALLY))

    async def write(self) -> None:
        """Write the counts gathered since the last flush.

        May raise `StoreUnavailable` after a partial write. Counts that were committed without confirmation are written
        twice.
        """
        if self._has_commits:
            counts, self._commits, self._has_commits = self._commits, [0] * signals.BUCKETS, False
            try:
                await self._store.add_commits(counts)
            except BaseException:
                self._commits, self._has_commits = signals.add_up([counts, self._commits]), True
                raise
        if self._acks:
            acks, self._acks = self._acks, Counter()
            try:
                await self._store.add_acks(acks)
            except BaseException:
                self._acks += acks
                raise
        if self._has_unrouted:
            # Roll up dead letters here too, because no dispatcher may be running.
            self._has_unrouted = await self._store.add_up_dead_letters() == ADDED_UP_AT_ONCE


@asynccontextmanager
async def tallying(tally: Tally, world: Ambient, emit: Listener) -> AsyncIterator[None]:
    """Flush the buffer periodically during the block and once when it exits."""
    writing = asyncio.create_task(
        supervise({Loop.TALLY: lambda: tally.run(emit)}, ambient=world, emit=emit), name="tallying"
    )
    try:
        yield
    finally:
        writing.cancel()
        await asyncio.wait([writing])
        try:
            async with asyncio.timeout(LAST_SECONDS):
                await tally.write()
        except (StoreUnavailable, TimeoutError) as fault:
            emit(LoopHeldUp(Loop.TALLY, f"The last statistics were not saved: {fault}", 0.0))
