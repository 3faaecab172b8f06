"""Publish ("announce") the ids of due deliveries to the broker. One elected leader does this for all dispatchers.

Deliveries are announced up to each endpoint's limit. Endpoints that are blocked, for example by an open circuit
breaker, are skipped. When idle, the publisher scans the database once per poll interval.

Broker messages can be lost, so a periodic sweep announces unclaimed deliveries again. A lost message is replaced within
the sweep interval plus the time that messages wait in the broker.

Each scan reads one page of endpoints, in id order. A "round" is one pass over all pages.
"""

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.broker import Broker, BrokerUnavailable
from relay.dispatcher.broker.announced import MAX_ANNOUNCED, AnnouncementTracker, split_into_messages
from relay.dispatcher.broker.mode import PACE_SECONDS, BrokerMode
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.queue.announcements import MAX_OPEN_ENDPOINTS, PublisherElection, PublisherSession
from relay.store.queue.scans import FIRST_ENDPOINT

MAX_PER_ENDPOINT = 500
"""One scan returns at most this many of an endpoint's deliveries for each running dispatcher.

This is more than the dispatchers can claim between two scans.
"""

MAX_PAUSE_SECONDS = 0.1
"""Maximum pause between database scans while published deliveries remain unclaimed. It doubles from `PACE_SECONDS`."""

IDLE_TO_SCAN_RATIO = 4
"""After a round finds nothing new, the publisher pauses for this multiple of the time that its scans took.

The pause is capped at `KEEPALIVE_SECONDS`. It limits database load when thousands of endpoints hang.
"""

BACKLOG_CHECK_SECONDS = 1.0
"""Interval between checks of the broker's backlog while published deliveries remain unclaimed."""

KEEPALIVE_SECONDS = 2.0
"""Maximum time between the leader's queries. It must stay below the idle timeout of the leader's database session."""

RETRY_SECONDS = 1.0
"""Delay before trying again after publishing to the broker has failed."""


@dataclass(frozen=True, slots=True)
class PublisherConfig:
    """The publisher's settings.

    A process tries to become leader every `poll_seconds`. A delivery id that is still unclaimed after `sweep_seconds`
    is published again, unless `skip_unread` is set and its message may still be unread. At most `max_announced`
    published ids may be unclaimed at once.
    """

    poll_seconds: float
    sweep_seconds: float
    skip_unread: bool = True
    max_announced: int = MAX_ANNOUNCED
    backlog_check_seconds: float = BACKLOG_CHECK_SECONDS


class BrokerPublisher:
    """The loop that publishes the ids of due deliveries to the broker while this process holds the leader lock.

    It calls `mark_blocked` (see `Claimer.mark_blocked`) when a scan finds blocked endpoints that are not recorded yet.
    """

    def __init__(
        self,
        *,
        store: PublisherElection,
        broker: Broker,
        mark_blocked: Callable[[UUID], Awaitable[None]],
        mode: BrokerMode,
        wakeup: Wakeup,
        config: PublisherConfig,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._store = store
        self._broker = broker
        self._mark_blocked = mark_blocked
        self._mode = mode
        self._wakeup = wakeup
        self._config = config
        self._runtime = runtime
        self._emit = emit
        self._rejected_id: UUID | None = None  # A delivery id from the last publish, if that publish failed.
        self._reset()

    def _reset(self) -> None:
        self._announced = AnnouncementTracker(self._config.max_announced)
        # The scan's cursor. It returns to `FIRST_ENDPOINT` at the end of a round.
        self._after = FIRST_ENDPOINT
        self._has_several_pages = False
        # The endpoints to read before the next scan. Each value is a fan-out: the number of endpoints in the same call
        # to `prioritize`.
        self._prioritized: dict[UUID, int] = {}
        self._announced_in_round = 0
        self._scan_seconds = 0.0  # The time that this round's scans have taken.
        self._pause = PACE_SECONDS
        self._backlog_checked_at = self._runtime.monotonic()
        # Set only during a sweep. Unclaimed ids that were published before this time are published again.
        self._stale_before: float | None = None

    def prioritize(self, endpoints: Sequence[UUID]) -> None:
        """Note endpoints that have new deliveries, so that they are read without waiting for their page's scan."""
        if self._has_several_pages and len(self._prioritized) < self._config.max_announced:
            self._prioritized |= {endpoint: len(endpoints) for endpoint in endpoints if endpoint not in self._announced}

    async def _select_prioritized(self, session: PublisherSession) -> list[UUID]:
        """Return the delivery ids to publish for the prioritized endpoints.

        Only one page of endpoints is read, those with the smallest fan-outs. Later scans find the others.
        """
        fan_outs, self._prioritized = self._prioritized, {}
        endpoints = sorted(fan_outs, key=fan_outs.__getitem__)[:MAX_OPEN_ENDPOINTS]
        queues = await session.read(endpoints, max_per_endpoint=MAX_PER_ENDPOINT) if endpoints else ()
        return self._announced.select_from(queues, self._runtime.monotonic())

    async def run(self) -> None:
        """Try to become leader, and publish delivery ids while leading, until canceled. Raises `StoreUnavailable`."""
        while True:
            pause = self._config.poll_seconds
            try:
                await self._retry_rejected()
                async with self._store.leading() as session:
                    if session is not None:
                        await self._lead(session)
                # Another process is the leader, so this one does not need to write to the broker.
                self._mode.mark_available(Loop.PUBLISHER)
            except BrokerUnavailable as error:
                self._mode.mark_unavailable(Loop.PUBLISHER, str(error))
                pause = RETRY_SECONDS
            self._emit_success(Loop.PUBLISHER)
            self._emit_success(Loop.SWEEP)
            await self._runtime.sleep(pause)

    async def _retry_rejected(self) -> None:
        """If the last publish failed, publish one of its delivery ids again to check that the broker has recovered.

        A ping would not be enough, because a server can respond and still reject writes.
        """
        if self._rejected_id is not None:
            await self._broker.announce([[self._rejected_id]])
            self._rejected_id = None

    async def _lead(self, session: PublisherSession) -> None:
        """Publish the ids of due deliveries until the broker or the database becomes unavailable."""
        self._reset()
        await self._wait_until_read(session)
        while True:
            self._wakeup.reset()
            scanned_at = self._runtime.monotonic()
            has_announced = await self._announce(session, scanned_at)
            self._mode.mark_available(Loop.PUBLISHER)
            is_round_over = self._after == FIRST_ENDPOINT
            if is_round_over:
                await self._end_round(session)
            if is_round_over or not has_announced:
                await self._pace(scanned_at)

    async def _end_round(self, session: PublisherSession) -> None:
        """End any sweep, schedule the next one if it is due, and wait for work if the round published nothing."""
        if self._stale_before is not None:
            self._stale_before = None
            self._emit_success(Loop.SWEEP, self._announced_in_round)
        await self._schedule_sweep()
        if not self._announced_in_round:
            await self._wait_for_work(session)
        self._announced_in_round, self._scan_seconds = 0, 0.0

    async def _wait_until_read(self, session: PublisherSession) -> None:
        """Wait until the previous leader's broker messages have been read, to avoid publishing duplicates.

        A new leader does not know which delivery ids those messages contain.
        """
        while self._config.skip_unread:
            backlog = await self._broker.backlog()
            # Enable the broker before waiting, because this process may have to read those announcements itself.
            self._mode.mark_available(Loop.PUBLISHER)
            if not backlog.unread:
                return
            await session.seconds_to_next_due()  # Keep the leader's session alive.
            self._emit_success(Loop.SWEEP)
            await self._runtime.sleep(MAX_PAUSE_SECONDS)

    async def _announce(self, session: PublisherSession, now: float) -> bool:
        """Scan the next page of endpoints and publish their newly due deliveries. Return whether there were any."""
        delivery_ids = await self._select_prioritized(session)
        scan = await session.scan(after=self._after, max_per_endpoint=MAX_PER_ENDPOINT)
        self._scan_seconds += self._runtime.monotonic() - now
        # A limit blocks one of the endpoints, and the database has no record of that yet.
        if scan.is_unmarked:
            await self._mark_blocked(self._after)
        delivery_ids += self._announced.select_new(scan, self._runtime.monotonic(), stale_before=self._stale_before)
        self._after = scan.resume_after
        # If one page holds every endpoint, both cursors are `FIRST_ENDPOINT`.
        self._has_several_pages = scan.after != scan.resume_after
        if delivery_ids:
            try:
                await self._broker.announce(split_into_messages(delivery_ids))
            except BrokerUnavailable:
                self._rejected_id = delivery_ids[0]
                raise
            self._announced_in_round += len(delivery_ids)
            self._pause = PACE_SECONDS
        self._emit_success(Loop.PUBLISHER, len(delivery_ids))
        return bool(delivery_ids)

    async def _wait_for_work(self, session: PublisherSession) -> None:
        """Sleep until there may be new deliveries to publish."""
        if self._announced.size:  # Published deliveries remain unclaimed.
            pause = max(self._pause, IDLE_TO_SCAN_RATIO * self._scan_seconds)
            await self._wakeup.wait(min(pause, KEEPALIVE_SECONDS))
            self._pause = min(2 * self._pause, MAX_PAUSE_SECONDS)
            return
        self._pause = PACE_SECONDS
        self._emit_success(Loop.SWEEP)
        max_wait = min(self._config.poll_seconds, KEEPALIVE_SECONDS)
        seconds = await session.seconds_to_next_due(max_wait)
        await self._wakeup.wait(max_wait if seconds is None else min(max(seconds, PACE_SECONDS), max_wait))

    async def _schedule_sweep(self) -> None:
        """Make the next round republish old, unclaimed delivery ids, in case their messages were lost."""
        now = self._runtime.monotonic()
        if not self._announced.size or now < self._backlog_checked_at + self._config.backlog_check_seconds:
            return
        backlog = await self._broker.backlog()
        self._backlog_checked_at = now
        # If the broker has no unread or unacknowledged messages, every unclaimed delivery is announced again.
        if not backlog.unread and not backlog.pending:
            self._stale_before = now
            return
        # Skip announcements that may still be unread, because duplicates would only lengthen the stream. Messages are
        # read in order, so repeat only those that are at least one sweep interval older than the oldest unread message.
        unread_age = backlog.unread_seconds if self._config.skip_unread else 0.0
        if unread_age < 0:  # The age of the unread messages is unknown.
            self._emit_success(Loop.SWEEP)
            return
        self._stale_before = now - unread_age - self._config.sweep_seconds

    async def _pace(self, scanned_at: float) -> None:
        remaining = scanned_at + PACE_SECONDS - self._runtime.monotonic()
        if remaining > 0:
            await self._runtime.sleep(remaining)

    def _emit_success(self, loop: Loop, handled: int = 0) -> None:
        """Report that `loop` is working. An idle loop reports this too."""
        self._emit(LoopSucceeded(loop, handled))
