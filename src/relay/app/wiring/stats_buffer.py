"""What this process has seen of the signals, added to what the database keeps of them.

Owns one loop, and what was counted since it last wrote. It writes some seconds after something happened, and not at all
while nothing does. Invariants: nobody whose happening is counted ever waits for it, whatever becomes of the database;
what could not be written is written with what comes next, and what is left at the end of the block is written then.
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
"""How long the end of a process waits for its last write."""


class Tally:
    """Counts what happens in one process, and writes it down."""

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
        """Count what happened, if it is of the signals."""
        # asked by its type alone: most of what happens is not, and this runs on the hot path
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
        """Write every few seconds until cancelled. Raises `StoreUnavailable`."""
        while True:
            await self._ambient.sleep(EVERY_SECONDS)
            await self.write()
            emit(LoopSucceeded(Loop.TALLY))

    async def write(self) -> None:
        """Write what was counted since the last time. Raises `StoreUnavailable`; some of it may be written then, and
        what the database has taken without a word is written twice."""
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
            # where no dispatcher runs, nobody else adds up what is noted
            self._has_unrouted = await self._store.add_up_dead_letters() == ADDED_UP_AT_ONCE


@asynccontextmanager
async def tallying(tally: Tally, world: Ambient, emit: Listener) -> AsyncIterator[None]:
    """Write inside the block what the tally counts, and at its end what is left."""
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
            emit(LoopHeldUp(Loop.TALLY, f"what was counted last is lost: {fault}", 0.0))
