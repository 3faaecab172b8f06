"""Track which PostgreSQL timelines handled a piece of work.

A failover starts a new timeline, so a caller that waits for the quorum needs to know where its writes went. Inside
`track_timelines`, every connection that can write records its server's timeline.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

import asyncpg

from relay.store.db import statements


@dataclass(slots=True)
class Note:
    """The timelines seen so far. Tracking stops when the block ends, even for tasks that outlive it."""

    timelines: set[int] = field(default_factory=set)
    is_open: bool = True


_NOTE: ContextVar[Note | None] = ContextVar("timelines", default=None)


@contextmanager
def noted() -> Iterator[set[int]]:
    """Collect the timelines of the servers used inside the block, including by tasks that it starts."""
    note = Note()
    token = _NOTE.set(note)
    try:
        yield note.timelines
    finally:
        note.is_open = False
        _NOTE.reset(token)


async def take_note(connection: asyncpg.pool.PoolConnectionProxy | asyncpg.Connection) -> None:
    """Record the connection's timeline if tracking is active. On a standby this fails as a write would."""
    note = _NOTE.get()
    if note is not None and note.is_open:
        note.timelines.add(await connection.fetchval(statements.text("tell_timeline")))
