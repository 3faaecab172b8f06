"""Announce due deliveries to the broker. One elected process does this for all dispatchers.

Only due deliveries of unblocked endpoints are announced, up to each endpoint's limit. A sweep repeats lost
announcements within the sweep interval plus the time that messages wait in the broker. When idle, the publisher scans
once per poll interval.

The sweep skips announcements that may still be unread, because duplicates would only lengthen the stream. The broker is
read in order, so it skips everything announced later than one sweep interval before the oldest unread message. A new
leader does not know what was announced, so it waits until everything has been read and then sweeps.
"""

from __future__ import annotations

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from uuid import UUID

from relay.broker import Broker, BrokerUnavailable
from relay.dispatcher.broker.announced import MOST, Announced, batches
from relay.dispatcher.broker.mode import Mode
from relay.dispatcher.pipeline.claimer import PACE_SECONDS
from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.store.queue.announcements import Announcing, Leadership
from relay.store.queue.deliveries import FIRST_LANE

MOST_OF_A_LANE = 500
"""Maximum deliveries per endpoint and dispatcher in one scan. It is more than can be claimed before the next scan."""

LONGEST_PAUSE_SECONDS = 0.1
"""Maximum pause between scans while announcements are unclaimed. The pause doubles from `PACE_SECONDS`."""

LOOKING_SHARE = 4
"""After a round that announces nothing, pause for this multiple of its query time, up to `KEEPALIVE_SECONDS`.

This limits database load when thousands of endpoints hang.
"""

STANDING_SECONDS = 1.0
"""Interval between checks of the broker's backlog while announcements are unclaimed."""

SPEAKS_SECONDS = 2.0
"""Maximum time between the leader's queries. The database ends an idle leader's session a few seconds later."""

RETRY_SECONDS = 1.0
"""Delay before retrying a broker that rejected an announcement."""


@dataclass(frozen=True, slots=True)
class Publishing:
    """The publisher's settings.

    A process tries to become leader every `poll_seconds`. Announcements older than `sweep_seconds` are repeated, except
    possibly unread ones if `skip_unread` is set. `max_announced` limits unclaimed announcements.
    """

    poll_seconds: float
    sweep_seconds: float
    stands_down: bool = True
    most: int = MOST
    standing_seconds: float = STANDING_SECONDS


class Publisher:
    """The loop that announces for the whole installation while this process holds the leader lock.

    `mark_blocked` records the blocked endpoints that follow the given endpoint id.
    """

    def __init__(
        self,
        *,
        store: Announcing,
        broker: Broker,
        mark_closed: Callable[[UUID], Awaitable[None]],
        mode: Mode,
        alarm: Alarm,
        tuning: Publishing,
        ambient: Ambient,
        emit: Listener,
    ) -> None:
        self._store = store
        self._broker = broker
        self._mark_closed = mark_closed
        self._mode = mode
        self._alarm = alarm
        self._tuning = tuning
        self._ambient = ambient
        self._emit = emit
        self._refused: UUID | None = None
        self._forget()

    def _forget(self) -> None:
        self._announced = Announced(self._tuning.most)
        self._after = FIRST_LANE
        self._news = 0
        self._looking = 0.0
        self._pause = PACE_SECONDS
        self._stood_at = self._ambient.monotonic()
        self._stale_before: float | None = None

    async def run(self) -> None:
        """Try to become leader, and announce while leading, until canceled. Raises `StoreUnavailable`."""
        while True:
            pause = self._tuning.poll_seconds
            try:
                await self._repeat_refused()
                async with self._store.leading() as lead:
                    if lead is not None:
                        await self._lead(lead)
                # Another process is the leader, so this one does not need to write to the broker.
                self._mode.served(Loop.PUBLISHER)
            except BrokerUnavailable as fault:
                self._mode.lost(Loop.PUBLISHER, str(fault))
                pause = RETRY_SECONDS
            self._tell(Loop.PUBLISHER)
            self._tell(Loop.SWEEP)
            await self._ambient.sleep(pause)

    async def _repeat_refused(self) -> None:
        """Repeat one delivery of a rejected announcement before competing for the lock again.

        A server can respond and still reject writes, so only a successful announcement shows that it has recovered.
        """
        if self._refused is not None:
            await self._broker.announce([[self._refused]])
            self._refused = None

    async def _lead(self, lead: Leadership) -> None:
        """Announce until the broker or the database becomes unavailable."""
        self._forget()
        await self._await_all_read(lead)
        while True:
            self._alarm.reset()
            looked_at = self._ambient.monotonic()
            is_news = await self._announce(lead, looked_at)
            self._mode.served(Loop.PUBLISHER)
            is_round_over = self._after == FIRST_LANE
            if is_round_over:
                await self._end_round(lead)
            if is_round_over or not is_news:
                await self._pace(looked_at)

    async def _end_round(self, lead: Leadership) -> None:
        """Finish a pass over all endpoints."""
        if self._stale_before is not None:
            self._stale_before = None
            self._tell(Loop.SWEEP, self._news)
        await self._look_for_lost()
        if not self._news:
            await self._rest(lead)
        self._news, self._looking = 0, 0.0

    async def _await_all_read(self, lead: Leadership) -> None:
        """Wait until the previous leader's announcements have been read, so that they are not duplicated."""
        while self._tuning.stands_down:
            standing = await self._broker.standing()
            # Do this before waiting, because this process may be the one that has to read them.
            self._mode.served(Loop.PUBLISHER)
            if not standing.unread:
                return
            await lead.seconds_to_next_due()  # Keep the leader's session alive.
            self._tell(Loop.SWEEP)
            await self._ambient.sleep(LONGEST_PAUSE_SECONDS)

    async def _announce(self, lead: Leadership, now: float) -> bool:
        """Scan the next endpoints and announce their new deliveries. Return whether there were any."""
        look = await lead.look(after=self._after, most_of_a_lane=MOST_OF_A_LANE)
        self._looking += self._ambient.monotonic() - now
        if look.is_unmarked:
            await self._mark_closed(self._after)
        fresh = self._announced.news(look, self._ambient.monotonic(), stale_before=self._stale_before)
        self._after = look.resume_after
        if fresh:
            try:
                await self._broker.announce(batches(fresh))
            except BrokerUnavailable:
                self._refused = fresh[0]
                raise
            self._news += len(fresh)
            self._pause = PACE_SECONDS
        self._tell(Loop.PUBLISHER, len(fresh))
        return bool(fresh)

    async def _rest(self, lead: Leadership) -> None:
        """Sleep until there may be something new to announce."""
        if self._announced.size:
            await self._alarm.wait(min(max(self._pause, LOOKING_SHARE * self._looking), SPEAKS_SECONDS))
            self._pause = min(2 * self._pause, LONGEST_PAUSE_SECONDS)
            return
        self._pause = PACE_SECONDS
        self._tell(Loop.SWEEP)
        longest = min(self._tuning.poll_seconds, SPEAKS_SECONDS)
        seconds = await lead.seconds_to_next_due()
        await self._alarm.wait(longest if seconds is None else min(max(seconds, PACE_SECONDS), longest))

    async def _look_for_lost(self) -> None:
        """Make the next round repeat old announcements, or all of them if the broker is empty."""
        now = self._ambient.monotonic()
        if not self._announced.size or now < self._stood_at + self._tuning.standing_seconds:
            return
        standing = await self._broker.standing()
        self._stood_at = now
        if not standing.unread and not standing.pending:
            self._stale_before = now
            return
        waits = standing.unread_seconds if self._tuning.stands_down else 0.0
        if waits < 0:  # The age of the unread messages is unknown.
            self._tell(Loop.SWEEP)
            return
        self._stale_before = now - waits - self._tuning.sweep_seconds

    async def _pace(self, looked_at: float) -> None:
        left = looked_at + PACE_SECONDS - self._ambient.monotonic()
        if left > 0:
            await self._ambient.sleep(left)

    def _tell(self, loop: Loop, handled: int = 0) -> None:
        self._emit(LoopSucceeded(loop, handled))
