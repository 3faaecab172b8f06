"""Track the PostgreSQL timelines on which a block of code writes.

A failover starts a new timeline and can lose recent commits, so a caller that waits for the quorum must know which
timeline it wrote to. Inside `track_timelines`, every connection that can write records its server's timeline.

At a quorum of 1 (`quorum=False`), the server's epoch stands in for its timeline. The epoch is the server's start time,
which a restart or a failover changes. It is recorded only if the server has synchronous standbys.
"""

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

import asyncpg

from relay.store.db.calls import on


@dataclass(slots=True)
class TimelineTracker:
    """The PostgreSQL timelines seen in a `track_timelines` block. `is_open` becomes false when the block ends.

    `last_session` is the connection whose timeline was last read.
    """

    quorum: bool
    timelines: set[int] = field(default_factory=set)
    last_session: object = None
    is_open: bool = True

    def add(self, timeline: int | None) -> None:
        if self.is_open and timeline is not None:
            self.timelines.add(timeline)


_TRACKER: ContextVar[TimelineTracker | None] = ContextVar("timelines", default=None)


@contextmanager
def track_timelines(*, quorum: bool = True) -> Iterator[set[int]]:
    """Collect the timelines of the servers used inside the block, including by tasks that it starts."""
    tracker = TimelineTracker(quorum)
    token = _TRACKER.set(tracker)
    try:
        yield tracker.timelines
    finally:
        tracker.is_open = False
        _TRACKER.reset(token)


@contextmanager
def untracked() -> Iterator[None]:
    """Suspend tracking in a block that only reads, such as the input of a later write. That saves a round trip."""
    token = _TRACKER.set(None)
    try:
        yield
    finally:
        _TRACKER.reset(token)


@contextmanager
def tracked_by_statement() -> Iterator[TimelineTracker]:
    """Save a round trip in a block that writes in one transaction, with a statement that returns its own timeline.

    Pass the tracker's `quorum` to that statement, and `add` the result.
    """
    tracker = _TRACKER.get() or TimelineTracker(quorum=False)
    with untracked():
        yield tracker


def is_tracking_timelines() -> bool:
    return _TRACKER.get() is not None


async def record_timeline(
    connection: asyncpg.pool.PoolConnectionProxy | asyncpg.Connection, *, pooled: bool = False
) -> None:
    """Record the connection's timeline if tracking is active.

    A direct connection never changes servers, so it is not asked twice in a row. `pooled` means that the connection
    goes through a pooler such as PgBouncer, which can send each transaction to another server.
    """
    tracker = _TRACKER.get()
    if tracker is not None and tracker.is_open and (pooled or connection is not tracker.last_session):
        tracker.add(await on(connection).fetch_value("read_timeline" if tracker.quorum else "read_synchronous_epoch"))
        tracker.last_session = connection
