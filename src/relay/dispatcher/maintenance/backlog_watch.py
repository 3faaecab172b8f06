"""Report the backlogs that Relay's own limits cause."""

from __future__ import annotations

from relay.domain.delivery.bottleneck import MIN_BACKLOG
from relay.domain.telemetry.events import Listener
from relay.domain.telemetry.maintenance import BacklogLimit, BacklogLimited
from relay.store.maintenance.health import QueueReporter
from relay.store.queue.limited_backlogs import refresh_limited_backlogs

FORGET_SECONDS = 300.0
"""A limit is logged again only after it has caused no backlog for this long."""


class BacklogWatch:
    """The step after each queue measurement that stores the notices and logs the new ones."""

    def __init__(self, worker_slots: int, emit: Listener) -> None:
        self._worker_slots = worker_slots
        self._emit = emit
        self._notices: list[BacklogLimited] = []
        self._seen_at: dict[tuple[str | None, BacklogLimit, float], float] = {}

    async def check(self, session: QueueReporter, now: float) -> None:
        """Update the notices. Without a backlog, this runs no statement."""
        if session.backlog < MIN_BACKLOG and not self._notices:
            return
        self._notices = await refresh_limited_backlogs(session.connection, self._worker_slots, self._notices)
        self._seen_at = {key: at for key, at in self._seen_at.items() if now - at < FORGET_SECONDS}
        for notice in self._notices:
            is_shared = notice.limit is BacklogLimit.DISPATCHER_CAPACITY
            key = (None if is_shared else notice.endpoint_id, notice.limit, notice.value)
            if key not in self._seen_at:
                self._emit(notice)
            self._seen_at[key] = now
