"""Assemble, start and stop one dispatcher process.

When `run` returns, the process has released every lease that it could.
"""

from __future__ import annotations

import asyncio
from collections.abc import Callable, Coroutine, Sequence
from dataclasses import dataclass, field
from typing import Any
from uuid import UUID

from relay.broker import Broker
from relay.dispatcher.broker.consumer import Consumer, ConsumerTuning
from relay.dispatcher.broker.mode import REST_SECONDS, Mode
from relay.dispatcher.broker.publisher import Publisher, Publishing
from relay.dispatcher.maintenance.ack_timeouts import Reconciler
from relay.dispatcher.maintenance.heartbeat import Heartbeat
from relay.dispatcher.maintenance.partitions import Maintainer
from relay.dispatcher.maintenance.pruner import Pruner
from relay.dispatcher.maintenance.queue_metrics import Reporter
from relay.dispatcher.maintenance.reaper import Reaper
from relay.dispatcher.maintenance.stats_rollup import DAYS_EVERY_SECONDS, Condenser
from relay.dispatcher.pipeline.admission import Boarding
from relay.dispatcher.pipeline.claimer import Claimer, ClaimTuning
from relay.dispatcher.pipeline.endpoint_cache import Directory
from relay.dispatcher.pipeline.executor import Landing, Launcher
from relay.dispatcher.pipeline.in_flight import Flight, Flights
from relay.dispatcher.pipeline.quorum_check import Proofs
from relay.dispatcher.pipeline.recorder import QUIET_SECONDS, Recorder
from relay.dispatcher.pipeline.wakeup import Alarm
from relay.dispatcher.supervisor import Body, supervise
from relay.domain.delivery.outcome import HandBackReason
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import (
    Listener,
    Loop,
    LoopSucceeded,
    Process,
    ProcessDraining,
    ProcessStarted,
    ProcessStopped,
)
from relay.net import HttpSender
from relay.store.history.signal_rollup import SignalDays
from relay.store.history.signals import Signals
from relay.store.maintenance.health import DEFAULT_PROMISES, Health, Promises
from relay.store.maintenance.retention import DEFAULT_WINDOWS, Retention, Windows
from relay.store.queue.acks import Acks
from relay.store.queue.announcements import Announcing
from relay.store.queue.deliveries import Queue
from relay.store.queue.wakeups import WakeupListener

RECORD_GRACE_SECONDS = 5.0
"""Time allowed at shutdown for writing the last outcomes."""


@dataclass(frozen=True, slots=True)
class Tuning:
    """The dispatcher's settings.

    `concurrency` limits simultaneous sends, and `drain_seconds` is the time they get to finish at shutdown. A delivery
    is sent only after `quorum` servers have its event, and a batch waits up to `quorum_seconds` for that. `deadlines`
    says when deliveries are overdue, and `windows` sets retention. Broker announcements older than `sweep_seconds` are
    repeated.

    An idle recorder reports that it is alive every `quiet_seconds`. Daily statistics are rolled up every
    `condense_seconds`. A broker that failed is not used for at least `broker_rest_seconds`.
    """

    claim: ClaimTuning
    concurrency: int
    max_payload_bytes: int
    heartbeat_seconds: float
    drain_seconds: float
    promises: Promises = DEFAULT_PROMISES
    windows: Windows = DEFAULT_WINDOWS
    quorum: int = 1
    quorum_seconds: float = 0.25
    sweep_seconds: float = 15.0
    quiet_seconds: float = QUIET_SECONDS
    condense_seconds: float = DAYS_EVERY_SECONDS
    broker_rest_seconds: float = REST_SECONDS
    consumer: ConsumerTuning = field(default_factory=ConsumerTuning)


@dataclass(frozen=True, slots=True)
class Fleet:
    """The broker and the publisher election, which a dispatcher needs in broker mode."""

    broker: Broker
    announcing: Announcing


@dataclass(frozen=True, slots=True)
class Stores:
    """The stores that a dispatcher uses. Setting `fleet` enables broker mode."""

    queue: Queue
    acks: Acks
    health: Health
    retention: Retention
    signals: Signals
    signal_days: SignalDays
    wakeups: WakeupListener
    fleet: Fleet | None = None


@dataclass(frozen=True, slots=True)
class _Brokered:
    consumer: Consumer
    publisher: Publisher


Deliver = Callable[[Sequence[Landing]], None]
MakeSender = Callable[[Deliver], HttpSender[Flight]]


class Dispatcher:
    """A worker that claims, sends and records deliveries until it is stopped.

    In broker mode, it claims announced deliveries and competes to be the publisher. Otherwise it polls for due
    deliveries. `address` is its metrics address and is only logged.
    """

    def __init__(
        self,
        *,
        process: UUID,
        stores: Stores,
        directory: Directory,
        make_sender: MakeSender,
        tuning: Tuning,
        ambient: Ambient,
        emit: Listener,
        address: str = "",
    ) -> None:
        fleet = stores.fleet
        self._tuning = tuning
        self._address = address
        self._stores = stores
        self._ambient = ambient
        self._emit = emit
        announces = None if fleet is None else Alarm(ambient.monotonic)
        self._alarm = Alarm(ambient.monotonic, also=announces)
        self._flights = Flights(limit=tuning.concurrency, ahead=tuning.claim.batch)
        self._recorder = Recorder(
            queue=stores.queue,
            flights=self._flights,
            alarm=self._alarm,
            ambient=ambient,
            emit=emit,
            quiet_seconds=tuning.quiet_seconds,
        )
        self._launcher = Launcher(
            flights=self._flights,
            recorder=self._recorder,
            alarm=self._alarm,
            room_wanted=max(1, tuning.claim.batch // 2),
            max_payload_bytes=tuning.max_payload_bytes,
            ambient=ambient,
            emit=emit,
        )
        self._sender = make_sender(self._landed)
        self._launcher.sender = self._sender
        boarding = self._boarding(directory)
        self._claimer = Claimer(
            queue=stores.queue,
            boarding=boarding,
            flights=self._flights,
            recorder=self._recorder,
            alarm=self._alarm,
            tuning=tuning.claim,
            ambient=ambient,
            emit=emit,
        )
        self._mode = Mode(
            alarm=self._alarm, clock=ambient.monotonic, emit=emit, shortest_rest=tuning.broker_rest_seconds
        )
        self._brokered = None if fleet is None or announces is None else self._of_fleet(fleet, announces)
        self._background = self._loops(process)
        self._idle = asyncio.Event()

    async def run(self, stop: asyncio.Event) -> None:
        """Run until `stop` is set, then finish the sends in progress and release the other deliveries.

        If supervision itself fails, raise its exception, so that the process does not keep running without its loops.
        An unexpected exception from closing the broker is also raised, after the drain.
        """
        await self._sender.start()
        background = asyncio.create_task(self._supervised(self._background))
        claiming = asyncio.create_task(self._supervised(self._claiming()))
        stopping = asyncio.create_task(stop.wait())
        self._emit(ProcessStarted(Process.DISPATCHER, self._address))
        try:
            await asyncio.wait({stopping, background, claiming}, return_when=asyncio.FIRST_COMPLETED)
            self._emit(ProcessDraining(Process.DISPATCHER))
        finally:
            await _ended(stopping)
            await _ended(claiming)
            # Close the broker concurrently, so that a hang or an exception there cannot affect the drain.
            leaving = asyncio.create_task(self._leave())
            try:
                abandoned = await self._drain()
            finally:
                await asyncio.wait([leaving])
                await _ended(background)
            self._emit(ProcessStopped(Process.DISPATCHER, abandoned))
        for task in (claiming, background, leaving):
            if not task.cancelled():
                task.result()

    def _boarding(self, directory: Directory) -> Boarding:
        proofs = Proofs(
            queue=self._stores.queue,
            quorum=self._tuning.quorum,
            seconds=self._tuning.quorum_seconds,
            ambient=self._ambient,
            emit=self._emit,
        )
        return Boarding(
            proofs=proofs,
            directory=directory,
            launcher=self._launcher,
            recorder=self._recorder,
            lease_seconds=self._tuning.claim.lease_seconds,
            ambient=self._ambient,
        )

    def trouble(self) -> str | None:
        """Return why the broker is not in use, or None if it is in use or not configured."""
        if self._brokered is None or self._mode.is_active:
            return None
        return self._mode.trouble or "the broker has not responded yet"

    def _landed(self, landings: Sequence[Landing]) -> None:
        self._launcher.landed(landings)
        if not self._flights.launched:
            self._idle.set()

    async def _listen(self) -> None:
        await self._stores.wakeups.listen(self._woken, self._heard)

    def _woken(self) -> None:
        """Handle a notification, or a new connection of the listener."""
        self._alarm.ring()
        self._heard()

    def _heard(self) -> None:
        self._emit(LoopSucceeded(Loop.WAKEUPS))

    def _claiming(self) -> dict[Loop, Body]:
        """Return the loops that stop first at shutdown."""
        if self._brokered is None:
            return {Loop.CLAIMER: self._claimer.run, Loop.WAKEUPS: self._listen}
        return {
            Loop.CLAIMER: self._brokered.consumer.run,
            Loop.PUBLISHER: self._brokered.publisher.run,
            Loop.WAKEUPS: self._listen,
        }

    async def _supervised(self, loops: dict[Loop, Body]) -> None:
        await supervise(loops, ambient=self._ambient, emit=self._emit)

    async def _leave(self) -> None:
        if self._brokered is not None:
            await self._brokered.consumer.let_go()

    async def _drain(self) -> int:
        """Finish or release every in-flight delivery. Return how many outcomes were not written in time."""
        self._hand_back_unlaunched()
        await _within(self._tuning.drain_seconds, self._landings())
        # Closing the sender aborts the remaining sends, and their deliveries are released.
        await self._sender.close(within=1.0)
        self._hand_back_unlaunched()
        await _within(RECORD_GRACE_SECONDS, self._recorder.drain())
        return self._recorder.unwritten + self._flights.held

    def _hand_back_unlaunched(self) -> None:
        leases = [flight.lease for flight in self._flights.ground()]
        if leases:
            self._recorder.hand_back(leases, HandBackReason.DRAINING, 0.0)

    async def _landings(self) -> None:
        while self._flights.launched:
            self._idle.clear()
            await self._idle.wait()

    def _of_fleet(self, fleet: Fleet, announces: Alarm) -> _Brokered:
        consumer = Consumer(
            broker=fleet.broker,
            claimer=self._claimer,
            flights=self._flights,
            mode=self._mode,
            alarm=self._alarm,
            silence_seconds=self._tuning.sweep_seconds,
            tuning=self._tuning.consumer,
            ambient=self._ambient,
            emit=self._emit,
        )
        publisher = Publisher(
            store=fleet.announcing,
            broker=fleet.broker,
            mark_closed=self._claimer.mark_closed,
            mode=self._mode,
            alarm=announces,
            tuning=Publishing(self._tuning.claim.poll_seconds, self._tuning.sweep_seconds),
            ambient=self._ambient,
            emit=self._emit,
        )
        return _Brokered(consumer, publisher)

    def _loops(self, process: UUID) -> dict[Loop, Body]:
        health, ambient, emit = self._stores.health, self._ambient, self._emit
        heartbeat = Heartbeat(
            store=health,
            process=process,
            every_seconds=self._tuning.heartbeat_seconds,
            ambient=ambient,
            emit=emit,
            meet=None if self._brokered is None else self._brokered.consumer.meet,
        )
        reconciler = Reconciler(
            acks=self._stores.acks,
            deadline_seconds=self._tuning.promises.ack_seconds,
            alarm=self._alarm,
            ambient=ambient,
            emit=emit,
        )
        windows, retention = self._tuning.windows, self._stores.retention
        maintainer = Maintainer(
            store=health, retention=retention, attempts_days=windows.attempts_days, ambient=ambient, emit=emit
        )
        pruner = Pruner(store=retention, windows=windows, ambient=ambient, emit=emit)
        reporter = Reporter(
            store=health,
            signals=self._stores.signals,
            promises=self._tuning.promises,
            ambient=ambient,
            emit=emit,
        )
        reaper = Reaper(queue=self._stores.queue, alarm=self._alarm, ambient=ambient, emit=emit)
        condenser = Condenser(
            days=self._stores.signal_days, ambient=ambient, emit=emit, days_every_seconds=self._tuning.condense_seconds
        )
        return {
            Loop.RECORDER: self._recorder.run,
            Loop.REAPER: reaper.run,
            Loop.RECONCILER: reconciler.run,
            Loop.HEARTBEAT: heartbeat.run,
            Loop.MAINTAINER: maintainer.run,
            Loop.PRUNER: pruner.run,
            Loop.REPORTER: reporter.run,
            Loop.CONDENSER: condenser.run,
        }


async def _ended(task: asyncio.Task[Any]) -> None:
    task.cancel()
    await asyncio.wait([task])


async def _within(seconds: float, waiting: Coroutine[None, None, None]) -> None:
    try:
        async with asyncio.timeout(seconds):
            await waiting
    except TimeoutError:
        return
