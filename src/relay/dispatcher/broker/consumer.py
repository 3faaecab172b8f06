"""Claim the deliveries that broker messages announce, and fall back to polling when the broker is unavailable.

Ownership comes from the lease, not from the message. Each delivery is claimed by id, subject to every limit, and is
dropped if another dispatcher claimed it first. A message is acknowledged after the last of its deliveries has been
claimed and committed, or immediately if other held messages cover all its deliveries. Reads are limited by the free
concurrency slots, except that stalled messages are reclaimed up to `MAX_HELD`. The consumer also polls if no message
arrives for a sweep interval.

Deliveries whose endpoint has no free slot in this process are held and retried when a send finishes. They do not count
against reads, so a full endpoint does not delay the others. When the process itself is short of slots, reading stops at
half of `MAX_HELD`, so that newer messages do not evict older ones. At most two windows of deliveries are held per
endpoint, and the rest are announced again for other dispatchers, with backoff. Above `MAX_HELD`, the oldest messages
are dropped, to be reclaimed later.
"""

from __future__ import annotations

import asyncio
import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from uuid import UUID

from relay.broker import MESSAGE_DELIVERIES, Broker, BrokerUnavailable, Message
from relay.dispatcher.broker.announced import batches
from relay.dispatcher.broker.mode import Mode
from relay.dispatcher.broker.rebalancer import Surplus
from relay.dispatcher.pipeline.claimer import PACE_SECONDS, Claimer
from relay.dispatcher.pipeline.in_flight import Flights
from relay.dispatcher.pipeline.wakeup import Alarm
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.domain.telemetry.maintenance import BrokerStrangersFound

WAIT_SECONDS = 2.0
"""Maximum time that one read blocks. It also bounds the time to detect that the broker is down."""

RECLAIM_EVERY_SECONDS, RECLAIM_IDLE_SECONDS, RECLAIM_MESSAGES = 5.0, 10.0, 20
"""How often to reclaim unacknowledged messages, their minimum idle time, and how many to reclaim at once."""

AGAIN_SECONDS = 0.25
"""Interval between attempts to claim all held deliveries, even those whose endpoint has no free slot."""

PROBE_SECONDS = 1.0
"""Interval between probes of an unavailable broker. `Mode` adds a cooldown for a flapping broker."""

NEVER_SECONDS, NO_MESSAGE = 1e9, "0-1"
"""An idle time and an id that match no message. The probe uses them to test commands without side effects."""

LET_GO_SECONDS = 2.0
"""Time allowed at shutdown for announcing held deliveries again."""

STRANGERS_EVERY_SECONDS, STRANGERS_SECONDS = 1.0, 60.0
"""Interval between checks for another installation's messages, and the longer interval after a check finds some."""

MOST_HELD = 2_000
"""Maximum number of unclaimed deliveries held by one process."""

MOST_ASKED = 500
"""Maximum number of delivery ids in one claim."""


@dataclass(frozen=True, slots=True)
class ConsumerTuning:
    """The intervals and limits of a consumer. Each is described at the constant that is its default."""

    wait_seconds: float = WAIT_SECONDS
    reclaim_every_seconds: float = RECLAIM_EVERY_SECONDS
    reclaim_idle_seconds: float = RECLAIM_IDLE_SECONDS
    again_seconds: float = AGAIN_SECONDS
    let_go_seconds: float = LET_GO_SECONDS
    most_held: int = MOST_HELD


class Held:
    """Unacknowledged messages, oldest first, and their unclaimed deliveries.

    A delivery's endpoint is known only after a claim has returned it as left over.
    """

    def __init__(self) -> None:
        self._messages: dict[str, tuple[UUID, ...]] = {}
        self._left: dict[UUID, UUID | None] = {}

    def __len__(self) -> int:
        return len(self._left)

    def take(self, messages: Iterable[Message]) -> list[str]:
        """Add messages, ignoring those already held.

        Return the ids of redundant messages, which are not added because held messages cover all their deliveries.
        """
        needless: list[str] = []
        for message in messages:
            if message.id in self._messages:
                continue
            if self._left.keys() >= set(message.deliveries):
                needless.append(message.id)
                continue
            self._messages[message.id] = message.deliveries
            for delivery in message.deliveries:
                self._left.setdefault(delivery, None)
        return needless

    def fresh(self) -> list[UUID]:
        """Return the deliveries that no claim has requested yet."""
        return [delivery for delivery, endpoint in self._left.items() if endpoint is None]

    def left_over(self) -> list[tuple[UUID, UUID]]:
        """Return (delivery, endpoint) pairs for the deliveries that a claim left over."""
        return [(delivery, endpoint) for delivery, endpoint in self._left.items() if endpoint is not None]

    def settle(self, asked: Iterable[UUID], left_over: dict[UUID, UUID]) -> list[str]:
        """Apply a claim's result. Remove the messages that have nothing left to claim, and return their ids."""
        for delivery in asked:
            self._left.pop(delivery, None)
        self._left |= left_over
        left = self._left.keys()
        return self._drop([message for message, named in self._messages.items() if left.isdisjoint(named)])

    def let_go(self, most: int) -> None:
        """Drop the oldest messages until at most `limit` deliveries remain."""
        for message in list(self._messages):
            if len(self._left) <= most:
                return
            self._drop([message])
            kept = {delivery for named in self._messages.values() for delivery in named}
            self._left = {delivery: endpoint for delivery, endpoint in self._left.items() if delivery in kept}

    def give_up(self) -> tuple[list[str], list[UUID]]:
        """Remove everything, and return the message ids and the delivery ids."""
        messages, deliveries = list(self._messages), list(self._left)
        self._messages.clear()
        self._left.clear()
        return messages, deliveries

    def _drop(self, messages: list[str]) -> list[str]:
        for message in messages:
            del self._messages[message]
        return messages


class Consumer:
    """One process's broker consumer. After `silence_seconds` without a message, it polls the database."""

    def __init__(  # noqa: PLR0913 - all are keyword-only collaborators
        self,
        *,
        broker: Broker,
        claimer: Claimer,
        flights: Flights,
        mode: Mode,
        alarm: Alarm,
        silence_seconds: float,
        tuning: ConsumerTuning,
        ambient: Ambient,
        emit: Listener,
    ) -> None:
        self._broker = broker
        self._claimer = claimer
        self._flights = flights
        self._mode = mode
        self._alarm = alarm
        self._silence_seconds = silence_seconds
        self._tuning = tuning
        self._ambient = ambient
        self._emit = emit
        self._held = Held()
        self._surplus = Surplus(flights.lanes)
        self._receiving: asyncio.Task[Sequence[Message]] | None = None
        self._heard_at = self._reclaimed_at = self._asked_at = self._all_again_at = 0.0
        self._strangers_at = 0.0
        self._pause = PACE_SECONDS
        self._landings = 0
        self._is_scarce = False

    async def run(self) -> None:
        """Claim until canceled. Raises `StoreUnavailable`, which does not affect deliveries in flight."""
        while True:
            if self._mode.is_active:
                await self._consume()
            else:
                await self._poll()

    def meet(self, dispatchers: int) -> None:
        """Set the number of running dispatchers, including this one."""
        self._surplus.is_wanted = dispatchers > 1

    async def let_go(self) -> None:
        """Announce held deliveries again so that other dispatchers get them immediately, then close the broker."""
        messages, deliveries = self._held.give_up()
        try:
            with contextlib.suppress(BrokerUnavailable, TimeoutError):  # They are reclaimed later.
                async with asyncio.timeout(self._tuning.let_go_seconds):
                    if deliveries:
                        await self._broker.announce(batches(deliveries))
                    if messages:
                        await self._broker.acknowledge(messages)
        finally:
            await self._broker.close()

    async def _poll(self) -> None:
        """Poll the database until the broker is available."""
        probing = asyncio.ensure_future(self._probe())
        probing.add_done_callback(lambda _: self._alarm.ring())

        def goes_on() -> bool:
            if probing.done():
                probing.result()  # Propagate a bug in the probe, or the broker would never be tried again.
            return not self._mode.is_active

        try:
            await self._claimer.run(goes_on)
        finally:
            await _ended(probing)

    async def _probe(self) -> None:
        """Run every command that a consumer needs until all succeed.

        A read-only check is not enough. A replica, or a server that cannot save, rejects only writes, and a group read
        is a write. A Redis user may also lack permission for a single command.
        """
        while True:
            while rest := self._mode.rest_seconds:
                await self._ambient.sleep(rest)
            try:
                needless = self._held.take(await self._broker.receive(count=1, wait_seconds=0))
                needless += self._held.take(await self._broker.reclaim(idle_seconds=NEVER_SECONDS, count=1))
                await self._broker.acknowledge(needless or [NO_MESSAGE])
            except BrokerUnavailable as fault:
                self._mode.lost(Loop.CLAIMER, str(fault))
            else:
                self._mode.served(Loop.CLAIMER)
                return
            await self._ambient.sleep(PROBE_SECONDS)

    async def _consume(self) -> None:
        """Claim announced deliveries until the broker becomes unavailable."""
        self._heard_at = self._reclaimed_at = self._ambient.monotonic()
        try:
            while self._mode.is_active:
                await self._claimer.await_room()
                self._alarm.reset()
                await self._read()
                asked_at = self._ambient.monotonic()
                if asked := self._askable(asked_at):
                    await self._claim(asked, asked_at)
                elif asked_at - self._heard_at >= self._silence_seconds:
                    await self._look_without()
        except BrokerUnavailable as fault:
            self._mode.lost(Loop.CLAIMER, str(fault))
        finally:
            receiving, self._receiving = self._receiving, None
            if receiving is not None:
                await _ended(receiving)
        # The messages stay pending and are reclaimed when the broker returns. Polling covers them until then.
        self._held.give_up()

    async def _read(self) -> None:
        """Wait for a message, or until held deliveries can be retried."""
        now = self._ambient.monotonic()
        if self._is_scarce and not (self._receiving is not None and self._receiving.done()):
            self._is_scarce, self._heard_at = False, now
            return
        if now - self._reclaimed_at >= self._tuning.reclaim_every_seconds:
            await self._reclaim(now)
        receiving = self._receive()
        await self._await_word(receiving, now)
        if receiving.done():
            messages, self._receiving = receiving.result(), None
            needless = self._held.take(messages)
            self._held.let_go(self._tuning.most_held)
            if needless:
                await self._broker.acknowledge(needless)
            if messages:
                self._heard_at = self._ambient.monotonic()
            self._emit(LoopSucceeded(Loop.CLAIMER))

    async def _reclaim(self, now: float) -> None:
        stalled = await self._broker.reclaim(idle_seconds=self._tuning.reclaim_idle_seconds, count=RECLAIM_MESSAGES)
        needless = self._held.take(stalled)
        is_full = len(self._held) >= self._tuning.most_held
        self._held.let_go(self._tuning.most_held)
        if needless:
            await self._broker.acknowledge(needless)
        if is_full or len(stalled) < RECLAIM_MESSAGES:  # Otherwise the next read reclaims more.
            self._reclaimed_at = now

    async def _await_word(self, receiving: asyncio.Task[Sequence[Message]], now: float) -> None:
        if self._held.fresh():
            return
        if not self._held:
            await asyncio.wait([receiving])
            return
        lanes = self._flights.lanes
        has_room = any(lanes.has_room(endpoint) for _, endpoint in self._held.left_over())
        again_at = self._again_at() if has_room else self._all_again_at
        ringing = asyncio.ensure_future(self._alarm.wait(max(again_at - now, PACE_SECONDS)))
        try:
            await asyncio.wait([receiving, ringing], return_when=asyncio.FIRST_COMPLETED)
        finally:
            await _ended(ringing)

    def _again_at(self) -> float:
        """Return when to retry held deliveries whose endpoint has a free slot.

        The delay is minimal if a send has finished since the last claim. Otherwise it grows with each empty claim.
        """
        return self._asked_at + (self._pause if self._flights.landings == self._landings else PACE_SECONDS)

    def _askable(self, now: float) -> list[UUID]:
        """Return the newly read deliveries, plus the held ones that are due for a retry."""
        asked = self._held.fresh()
        if now >= self._all_again_at:
            self._all_again_at = now + self._tuning.again_seconds
            asked += [delivery for delivery, _ in self._held.left_over()]
        elif now >= self._again_at():
            lanes = self._flights.lanes
            asked += [delivery for delivery, endpoint in self._held.left_over() if lanes.has_room(endpoint)]
        return asked[:MOST_ASKED]

    async def _claim(self, asked: Sequence[UUID], asked_at: float) -> None:
        most = self._claimer.batch
        self._asked_at, self._landings = asked_at, self._flights.landings
        claim = await self._claimer.take(asked)
        done = self._held.settle(asked, dict(claim.left_over))
        # Half a batch counts as saturated, because endpoints with few deliveries leave their share unfilled.
        self._is_scarce = 2 * len(self._held) >= self._tuning.most_held and 2 * len(claim.deliveries) >= most
        self._pause = PACE_SECONDS if claim.deliveries else min(2 * self._pause, self._tuning.again_seconds)
        if surplus := self._surplus.of(self._held.left_over(), asked_at):
            # Announce before dropping them. If the announcement fails, they can still be reclaimed.
            await self._broker.announce(batches(surplus))
            done += self._held.settle(surplus, {})
        if done:
            await self._broker.acknowledge(done)
        if not claim.deliveries and not claim.left_over:
            await self._look_for_strangers(asked, asked_at)
        await self._claimer.pace(asked_at, claim)

    async def _look_for_strangers(self, asked: Sequence[UUID], now: float) -> None:
        """After an empty claim, check whether the ids belong to another installation."""
        if now >= self._strangers_at:
            count = await self._claimer.strangers(asked)
            self._strangers_at = now + (STRANGERS_SECONDS if count else STRANGERS_EVERY_SECONDS)
            if count:
                self._emit(BrokerStrangersFound(count))

    async def _look_without(self) -> None:
        """Check the database after a long silence, in case no publisher is running.

        If there is work, keep polling until a message arrives.
        """
        asked_at = self._ambient.monotonic()
        claim = await self._claimer.take()
        if not claim.deliveries and not self._flights.held:
            self._heard_at = asked_at
            return
        receiving = self._receive()
        receiving.add_done_callback(lambda _: self._alarm.ring())
        await self._claimer.run(lambda: not receiving.done())

    def _receive(self) -> asyncio.Task[Sequence[Message]]:
        """Return the read in progress, starting one if needed."""
        if self._receiving is None:
            count = max(1, self._claimer.room // MESSAGE_DELIVERIES)
            self._receiving = asyncio.ensure_future(
                self._broker.receive(count=count, wait_seconds=self._tuning.wait_seconds)
            )
        return self._receiving


async def _ended(task: asyncio.Future[object] | asyncio.Task[Sequence[Message]] | asyncio.Task[None]) -> None:
    """Cancel the task, wait for it, and raise its exception, if any.

    `BrokerUnavailable` is suppressed, because the next broker call raises it again.
    """
    task.cancel()
    await asyncio.wait([task])
    if not task.cancelled():
        with contextlib.suppress(BrokerUnavailable):
            task.result()
