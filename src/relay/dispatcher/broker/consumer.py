"""Read delivery ids from the broker and claim those deliveries. Poll the database if the broker is down or silent.

A message does not give this process ownership of a delivery; only a lease does. The ids in a message tell the process
which endpoints to claim from, subject to the usual limits. A message is acknowledged once the claims for all its
deliveries have been committed.

If an endpoint has no free concurrency slot in this process, its delivery ids stay in memory ("held") and the claim is
retried when a send finishes. Reading continues in the meantime, so a busy endpoint does not delay the others.
`Rebalancer` passes excess ids on to other dispatchers. If too many remain, the process drops the oldest ids,
acknowledges their messages, and tells the claimer that their endpoints are due. One tenant's backlog therefore never
stops the process from reading another's.
"""

import asyncio
import contextlib
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any
from uuid import UUID

from relay.broker import MAX_IDS_PER_MESSAGE, Broker, BrokerUnavailable, Message
from relay.dispatcher.broker.announced import split_into_messages
from relay.dispatcher.broker.mode import PACE_SECONDS, BrokerMode
from relay.dispatcher.broker.rebalancer import Rebalancer
from relay.dispatcher.pipeline.claimer import Claimer
from relay.dispatcher.pipeline.in_flight import InFlightDeliveries
from relay.dispatcher.pipeline.wakeup import Wakeup
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded
from relay.domain.telemetry.maintenance import UnknownBrokerEntriesFound

WAIT_SECONDS = 2.0
"""Maximum time that one read blocks. It also bounds the time to detect that the broker is down."""

RECLAIM_INTERVAL_SECONDS, RECLAIM_IDLE_SECONDS, RECLAIM_MESSAGES = 5.0, 10.0, 20
"""How often to take over other consumers' unacknowledged messages, their minimum idle time, and the batch size."""

RETRY_ALL_SECONDS = 0.25
"""Interval between retries of every unclaimed delivery in memory, including those whose endpoint is busy."""

PROBE_SECONDS = 1.0
"""Interval between checks of whether an unavailable broker has recovered."""

NEVER_SECONDS, NO_MESSAGE = 1e9, "0-1"
"""Dummy arguments that match no message, used to check that broker commands work without changing anything."""

RELEASE_TIMEOUT_SECONDS = 2.0
"""Time allowed at shutdown for returning unclaimed deliveries to the broker."""

UNKNOWN_CHECK_SECONDS, UNKNOWN_REPORT_SECONDS = 1.0, 60.0
"""Intervals between checks for messages that belong to another Relay installation.

`UNKNOWN_REPORT_SECONDS` applies after a check that found such messages, and `UNKNOWN_CHECK_SECONDS` otherwise.
"""

MAX_HELD = 2_000
"""Maximum number of deliveries that one process keeps after reading them from the broker and before claiming them."""

MAX_CLAIM_IDS = 500
"""A claim tries the newly read deliveries first, and adds retries of earlier ones only up to this total."""


@dataclass(frozen=True, slots=True)
class ConsumerTuning:
    """A broker consumer's intervals and limits. See the default constants for the meaning of each field."""

    wait_seconds: float = WAIT_SECONDS
    reclaim_every_seconds: float = RECLAIM_INTERVAL_SECONDS
    reclaim_idle_seconds: float = RECLAIM_IDLE_SECONDS
    retry_all_seconds: float = RETRY_ALL_SECONDS
    release_timeout_seconds: float = RELEASE_TIMEOUT_SECONDS
    max_held: int = MAX_HELD


class HeldMessages:
    """The broker messages that this process has read but not acknowledged, oldest first.

    Its length is the number of their deliveries that are still unclaimed.
    """

    def __init__(self) -> None:
        self._messages: dict[str, tuple[UUID, ...]] = {}
        # Maps each delivery to its endpoint. Messages contain only delivery ids, so the endpoint is None until a failed
        # attempt to claim the delivery reveals it.
        self._unclaimed: dict[UUID, UUID | None] = {}

    def __len__(self) -> int:
        return len(self._unclaimed)

    def add(self, messages: Iterable[Message]) -> list[str]:
        """Add messages, ignoring any that were already added.

        Return the ids of redundant messages, which are not added because earlier messages contain all their deliveries.
        """
        redundant: list[str] = []
        for message in messages:
            if message.id in self._messages:
                continue
            if self._unclaimed.keys() >= set(message.deliveries):
                redundant.append(message.id)
                continue
            self._messages[message.id] = message.deliveries
            for delivery in message.deliveries:
                self._unclaimed.setdefault(delivery, None)
        return redundant

    def fresh(self) -> list[UUID]:
        """Return the deliveries that this process has not tried to claim yet."""
        return [delivery for delivery, endpoint in self._unclaimed.items() if endpoint is None]

    def left_over(self) -> list[tuple[UUID, UUID]]:
        """Return (delivery id, endpoint id) for each delivery that this process has tried but failed to claim."""
        return [(delivery, endpoint) for delivery, endpoint in self._unclaimed.items() if endpoint is not None]

    def settle(self, requested: Iterable[UUID], left_over: dict[UUID, UUID]) -> list[str]:
        """Mark the `requested` deliveries as done, except those in `left_over`, which could not be claimed yet.

        Remove the messages whose deliveries are all done, and return their ids.
        """
        for delivery in requested:
            self._unclaimed.pop(delivery, None)
        self._unclaimed |= left_over
        unclaimed = self._unclaimed.keys()
        finished = [message for message, delivery_ids in self._messages.items() if unclaimed.isdisjoint(delivery_ids)]
        return self._drop(finished)

    def trim(self, limit: int) -> tuple[list[str], set[UUID]]:
        """Drop the oldest deliveries that could not be claimed, until at most `limit` remain. Keep all untried ones.

        Return the ids of the messages that have no delivery left, and the endpoints of the dropped deliveries.
        """
        if len(self) <= limit:
            return [], set()
        tried: dict[UUID, UUID] = {}
        for deliveries in self._messages.values():
            for delivery in deliveries:
                endpoint = self._unclaimed.get(delivery)
                if endpoint is not None:
                    tried[delivery] = endpoint
        excess = list(tried)[: len(self) - limit]
        return self.settle(excess, {}), {tried[delivery] for delivery in excess}

    def pop_all(self) -> tuple[list[str], list[UUID]]:
        """Forget everything, and return the message ids and the unclaimed delivery ids."""
        messages, deliveries = list(self._messages), list(self._unclaimed)
        self._messages.clear()
        self._unclaimed.clear()
        return messages, deliveries

    def _drop(self, messages: list[str]) -> list[str]:
        for message in messages:
            del self._messages[message]
        return messages


class BrokerConsumer:
    """One process's broker consumer. After `silence_seconds` without a message, it polls the database."""

    def __init__(  # noqa: PLR0913 - all are keyword-only collaborators
        self,
        *,
        broker: Broker,
        claimer: Claimer,
        in_flight: InFlightDeliveries,
        mode: BrokerMode,
        wakeup: Wakeup,
        silence_seconds: float,
        tuning: ConsumerTuning,
        runtime: Runtime,
        emit: Listener,
    ) -> None:
        self._broker = broker
        self._claimer = claimer
        self._in_flight = in_flight
        self._mode = mode
        self._wakeup = wakeup
        self._silence_seconds = silence_seconds
        self._tuning = tuning
        self._runtime = runtime
        self._emit = emit
        self._held = HeldMessages()
        self._rebalancer = Rebalancer(in_flight.queues)
        self._receiving: asyncio.Task[Sequence[Message]] | None = None
        # Monotonic times. `_requested_at` is the start of the latest claim. `_retry_all_at` and `_unknown_check_at` are
        # the times at which the next retry and the next check are due.
        self._last_message_at = self._reclaimed_at = self._requested_at = self._retry_all_at = 0.0
        self._unknown_check_at = 0.0
        # The wait before a retry. It doubles after each claim that gets nothing.
        self._backoff_seconds = PACE_SECONDS
        # How many sends had finished at the start of the latest claim.
        self._finished_count = 0

    async def run(self) -> None:
        """Claim until canceled. Raises `StoreUnavailable`, which does not affect deliveries in flight."""
        while True:
            if self._mode.is_active:
                await self._consume()
            else:
                await self._poll()

    def set_dispatcher_count(self, dispatchers: int) -> None:
        self._rebalancer.is_enabled = dispatchers > 1

    async def close(self) -> None:
        """Return unclaimed deliveries to the broker for other dispatchers to claim, then close the connection."""
        messages, deliveries = self._held.pop_all()
        try:
            with contextlib.suppress(BrokerUnavailable, TimeoutError):  # Another consumer reclaims the messages later.
                async with asyncio.timeout(self._tuning.release_timeout_seconds):
                    if deliveries:
                        await self._broker.announce(split_into_messages(deliveries))
                    if messages:
                        await self._broker.acknowledge(messages)
        finally:
            await self._broker.close()

    async def _poll(self) -> None:
        """Poll the database until the broker is available."""
        probing = asyncio.ensure_future(self._probe())
        probing.add_done_callback(lambda _: self._wakeup.notify())

        def should_continue() -> bool:
            if probing.done():
                probing.result()  # Propagate a bug in the probe, or the broker would never be tried again.
            return not self._mode.is_active

        try:
            await self._claimer.run(should_continue)
        finally:
            await _cancel_and_wait(probing)

    async def _probe(self) -> None:
        """Try each broker command that the consumer needs, and repeat until they all succeed."""
        while True:
            while cooldown := self._mode.cooldown_seconds:
                await self._runtime.sleep(cooldown)
            try:
                # A read-only check is not enough. A Redis replica, or a server that cannot save to disk, rejects only
                # writes, and Redis treats a consumer group read as a write. A Redis user may also lack permission for a
                # single command.
                redundant = self._held.add(await self._broker.receive(count=1, wait_seconds=0))
                redundant += self._held.add(await self._broker.reclaim(idle_seconds=NEVER_SECONDS, count=1))
                await self._broker.acknowledge(redundant or [NO_MESSAGE])
            except BrokerUnavailable as error:
                self._mode.mark_unavailable(Loop.CLAIMER, str(error))
            else:
                self._mode.mark_available(Loop.CLAIMER)
                return
            await self._runtime.sleep(PROBE_SECONDS)

    async def _consume(self) -> None:
        """Claim the deliveries listed in broker messages until the broker becomes unavailable."""
        self._last_message_at = self._reclaimed_at = self._runtime.monotonic()
        try:
            while self._mode.is_active:
                # A process without a free slot leaves the messages to the others, if there are any.
                await self._claimer.wait_for_capacity(slots=1 if self._rebalancer.is_enabled else 0)
                self._wakeup.reset()
                await self._read()
                requested_at = self._runtime.monotonic()
                if requested := self._ids_to_claim(requested_at):
                    await self._claim(requested, requested_at)
                elif requested_at - self._last_message_at >= self._silence_seconds:
                    await self._poll_after_silence()
                elif self._claimer.has_work:  # Claim for the endpoints that are already waiting in the claimer.
                    await self._claim((), requested_at)
        except BrokerUnavailable as error:
            self._mode.mark_unavailable(Loop.CLAIMER, str(error))
        finally:
            receiving, self._receiving = self._receiving, None
            if receiving is not None:
                await _cancel_and_wait(receiving)
        # The messages stay pending and are reclaimed when the broker returns. Polling covers them until then.
        self._held.pop_all()

    async def _read(self) -> None:
        """Wait for a message, or until it is time to try claiming previously read deliveries again."""
        # Claim the fresh deliveries before reading more. `trim` never drops them, so they could exceed `max_held`.
        if self._held.fresh():
            return
        now = self._runtime.monotonic()
        # Free slots determine how many new messages are read, but not how many abandoned ones are reclaimed.
        if now - self._reclaimed_at >= self._tuning.reclaim_every_seconds:
            await self._reclaim(now)
        receiving = self._receive()
        await self._wait_for_work(receiving, now)
        if receiving.done():
            messages, self._receiving = receiving.result(), None
            await self._hold(messages)
            if messages:
                self._last_message_at = self._runtime.monotonic()
            self._emit(LoopSucceeded(Loop.CLAIMER))

    async def _hold(self, messages: Sequence[Message]) -> None:
        """Keep the messages in memory. If that exceeds `max_held`, pass the oldest ones' endpoints to the claimer."""
        redundant = self._held.add(messages)
        finished, endpoints = self._held.trim(self._tuning.max_held)
        if endpoints:
            self._claimer.notify_due(endpoints)
        if redundant or finished:
            await self._broker.acknowledge(redundant + finished)

    async def _reclaim(self, now: float) -> None:
        """Take over the messages that consumers have left unacknowledged for too long."""
        stalled = await self._broker.reclaim(idle_seconds=self._tuning.reclaim_idle_seconds, count=RECLAIM_MESSAGES)
        await self._hold(stalled)
        is_full = len(self._held) >= self._tuning.max_held
        if is_full or len(stalled) < RECLAIM_MESSAGES:  # Otherwise the next read reclaims more.
            self._reclaimed_at = now

    async def _wait_for_work(self, receiving: asyncio.Task[Sequence[Message]], now: float) -> None:
        """Wait for the broker's read, a wakeup or the next retry, unless a delivery has not been tried yet."""
        if self._held.fresh():
            return
        if not self._held and not self._claimer.has_work:
            await asyncio.wait([receiving])
            return
        can_claim = self._claimer.has_work or self._retriable(now)
        retry_at = self._retry_at() if can_claim else self._retry_all_at
        wakeup_task = asyncio.ensure_future(self._wakeup.wait(max(retry_at - now, PACE_SECONDS)))
        try:
            await asyncio.wait([receiving, wakeup_task], return_when=asyncio.FIRST_COMPLETED)
        finally:
            await _cancel_and_wait(wakeup_task)

    def _retriable(self, now: float) -> list[UUID]:
        """Return the unclaimed deliveries whose endpoint has a free slot and is not yet queued in the claimer."""
        retriable = []
        for delivery, endpoint in self._held.left_over():
            if not self._claimer.has_turn(endpoint) and self._in_flight.queues.has_capacity(endpoint, now):
                retriable.append(delivery)
        return retriable

    def _retry_at(self) -> float:
        """Return when to retry the unclaimed deliveries. The backoff is skipped if a send has finished."""
        has_send_finished = self._in_flight.finished_count != self._finished_count
        return self._requested_at + (PACE_SECONDS if has_send_finished else self._backoff_seconds)

    def _ids_to_claim(self, now: float) -> list[UUID]:
        """Return the newly read deliveries, plus earlier unclaimed deliveries that are due for another try."""
        requested = self._held.fresh()
        limit = max(MAX_CLAIM_IDS, min(len(requested), self._tuning.max_held))
        if now >= self._retry_all_at:
            self._retry_all_at = now + self._tuning.retry_all_seconds
            requested += [delivery for delivery, _ in self._held.left_over()]
        elif now >= self._retry_at():
            requested += self._retriable(now)
        return requested[:limit]

    async def _claim(self, requested: Sequence[UUID], requested_at: float) -> None:
        """Run one claim, pass surplus ids to other dispatchers, and acknowledge the messages that are done."""
        self._requested_at, self._finished_count = requested_at, self._in_flight.finished_count
        claim, left_over = await self._claimer.claim_announced(requested)
        done = self._held.settle(requested, left_over)
        if claim.deliveries:
            self._backoff_seconds = PACE_SECONDS
        else:
            self._backoff_seconds = min(2 * self._backoff_seconds, self._tuning.retry_all_seconds)
        if surplus := self._rebalancer.select_surplus(self._held.left_over(), requested_at):
            # Announce the surplus before forgetting it. If announcing fails, its messages can still be reclaimed.
            await self._broker.announce(split_into_messages(surplus))
            done += self._held.settle(surplus, {})
        if done:
            await self._broker.acknowledge(done)
        if requested and not claim.deliveries and not left_over:
            await self._check_unknown_ids(requested, requested_at)
        await self._claimer.pace(requested_at, claim)

    async def _check_unknown_ids(self, requested: Sequence[UUID], now: float) -> None:
        """Report delivery ids that are not in this database, a sign that another installation shares the broker."""
        if now >= self._unknown_check_at:
            count = await self._claimer.count_unknown(requested)
            self._unknown_check_at = now + (UNKNOWN_REPORT_SECONDS if count else UNKNOWN_CHECK_SECONDS)
            if count:
                self._emit(UnknownBrokerEntriesFound(count))

    async def _poll_after_silence(self) -> None:
        """Poll the database when no message has arrived for a long time, in case no publisher is running.

        If there is work, keep polling until a message arrives.
        """
        requested_at = self._runtime.monotonic()
        claim = await self._claimer.poll()
        if not claim.deliveries and not self._in_flight.sending:
            self._last_message_at = requested_at  # There is no work, so poll again after another silence.
            return
        receiving = self._receive()
        receiving.add_done_callback(lambda _: self._wakeup.notify())
        await self._claimer.run(lambda: not receiving.done())

    def _receive(self) -> asyncio.Task[Sequence[Message]]:
        """Return the task that is reading from the broker, starting one if needed."""
        if self._receiving is None:
            # Reading only as fast as this process sends would leave other tenants' messages behind a backlog.
            has_several_tenants = self._in_flight.slots.has_several_tenants
            wanted_ids = self._tuning.max_held if has_several_tenants else self._claimer.capacity
            count = max(1, wanted_ids // MAX_IDS_PER_MESSAGE)
            self._receiving = asyncio.ensure_future(
                self._broker.receive(count=count, wait_seconds=self._tuning.wait_seconds)
            )
        return self._receiving


async def _cancel_and_wait(task: asyncio.Task[Any]) -> None:
    """Cancel the task, wait for it, and raise its exception, if any.

    `BrokerUnavailable` is suppressed, because the next broker call raises it again.
    """
    task.cancel()
    await asyncio.wait([task])
    if not task.cancelled():
        with contextlib.suppress(BrokerUnavailable):
            task.result()
