"""The state of a task that appends events, and the pacing of its appends."""

import asyncio
from dataclasses import dataclass, field

from relay.gateway.ingest.append.submission import SubmissionQueue

BUSY_REQUESTS = 4
"""Appends are delayed to form larger groups once a single append serves at least this many HTTP requests."""

MAX_DELAY_SECONDS = 0.01

SLOW_APPEND_SECONDS = 0.05
"""After an append that takes this long, the next append does not lease its deliveries.

An append can lease its deliveries to a dispatcher in this process, but that dispatcher's other claims wait meanwhile.
"""


class AppendPacer:
    """Delays appends under load, so that each append writes more events.

    The delay equals the duration of the previous append, up to `longest_seconds`. Times are monotonic seconds.
    """

    def __init__(self, longest_seconds: float = MAX_DELAY_SECONDS) -> None:
        self._longest_seconds = longest_seconds
        self._not_before = 0.0

    def record_append(self, started: float, now: float, requests: int) -> None:
        # The round trip, commit and locks of one append cost about as much as writing fifteen events.
        is_busy = requests >= BUSY_REQUESTS
        self._not_before = now + min(now - started, self._longest_seconds) if is_busy else now

    def delay(self, now: float) -> float:
        return max(0.0, self._not_before - now)


@dataclass(slots=True)
class Writer:
    """A queue of events, and the task that appends them. It runs one append at a time."""

    pacer: AppendPacer
    queue: SubmissionQueue = field(default_factory=SubmissionQueue)
    task: asyncio.Task[None] | None = None
    awaited_confirmation: asyncio.Task[None] | None = None
    """The confirmation of a part of an atomic batch. The rest waits for it, because the part may yet be canceled."""
    lock_failures: int = 0
    """How many appends have hit a lock conflict since the last success. It sets the backoff."""
    is_backlogged: bool = False
    """Whether the last append left events in the queue."""
    was_stale: bool = False
    """Whether the last append failed because the configuration had changed."""
    was_slow: bool = False
    """Whether the last append took `SLOW_APPEND_SECONDS`. If so, the next one asks for no leases."""

    async def await_confirmation(self) -> None:
        if self.awaited_confirmation is not None:
            await asyncio.wait([self.awaited_confirmation])
            self.awaited_confirmation = None
