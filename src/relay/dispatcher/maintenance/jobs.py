"""Run background jobs. `relay.store.maintenance.jobs` decides whose turn it is."""

from __future__ import annotations

from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass

from relay.dispatcher.maintenance.poller import WorkPoller
from relay.dispatcher.maintenance.pruner import IDLE_TO_WORK_RATIO
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    Listener,
    Loop,
    LoopCrashed,
    LoopHeldUp,
    LoopSucceeded,
    ReceiptsClosed,
    ReceiptsRedriven,
)
from relay.store.db.errors import StoreUnavailable
from relay.store.dead_letters.jobs import BulkJobStore
from relay.store.erasure.customers import CustomerDeletions
from relay.store.erasure.expiry import PayloadExpiry
from relay.store.erasure.payloads import ErasureStore
from relay.store.maintenance.jobs import StepFailed
from relay.store.queue.ordering import OrderingStore
from relay.store.recoveries.steps import RecoverySteps
from relay.store.replays.steps import BACKLOG_WAIT_SECONDS, ReplaySteps

IDLE_SECONDS = 1.0


@dataclass(frozen=True, slots=True)
class JobSteps:
    """The steps of one kind of job.

    `take` returns the amount of work done, or None if no job is due. The runner then pauses for `idle_ratio` times the
    step's duration, to leave time for live events.
    """

    take: Callable[[], Awaitable[int | None]]
    idle_ratio: float = IDLE_TO_WORK_RATIO


class JobRunner:
    """A loop that advances jobs for the whole installation, one step at a time. Several can run concurrently."""

    def __init__(
        self, loop: Loop, kinds: Sequence[JobSteps], *, poller: WorkPoller, runtime: Runtime, emit: Listener
    ) -> None:
        self._loop = loop
        self._kinds = kinds
        self._poller = poller
        self._runtime = runtime
        self._emit = emit

    async def run(self) -> None:
        was_busy = False
        while True:
            steps = [work for kind in self._kinds if (work := await self._step(kind)) is not None]
            self._emit(LoopSucceeded(self._loop, sum(steps)))
            if was_busy and not steps:
                await self._runtime.sleep(BACKLOG_WAIT_SECONDS)
            elif not steps:
                await self._runtime.sleep(IDLE_SECONDS)
                await self._poller.wait_for_work(self._loop)
            was_busy = bool(steps)

    async def _step(self, kind: JobSteps) -> int | None:
        started = self._runtime.monotonic()
        try:
            work = await kind.take()
        except StepFailed as error:
            self._emit(LoopHeldUp(self._loop, str(error), error.retry_seconds))
            if not isinstance(error.__cause__, StoreUnavailable):
                self._emit(LoopCrashed(self._loop, error, error.retry_seconds))
            return 0
        if work is not None:
            await self._runtime.sleep(kind.idle_ratio * (self._runtime.monotonic() - started))
        return work


def replay_steps(replays: ReplaySteps, on_queued: Callable[[], None], emit: Listener) -> JobSteps:
    async def take() -> int | None:
        step = await replays.take_step()
        if step is None:
            return None
        if step.counted and not step.is_dry_run:
            emit(ReceiptsRedriven(step.counted))
            on_queued()
        return step.examined

    return JobSteps(take, idle_ratio=1.0)


def recovery_steps(recoveries: RecoverySteps, on_queued: Callable[[], None], emit: Listener) -> list[JobSteps]:
    async def advance_task() -> int | None:
        queued = await recoveries.advance_task()
        if queued:
            emit(ReceiptsRedriven(queued))
            on_queued()
        return queued

    return [JobSteps(recoveries.advance_recovery, idle_ratio=1.0), JobSteps(advance_task, idle_ratio=1.0)]


def bulk_steps(jobs: BulkJobStore, on_queued: Callable[[], None], emit: Listener) -> JobSteps:
    async def take() -> int | None:
        effect = await jobs.take_step()
        if effect is None:
            return None
        for event in effect.events:
            emit(event)
        if effect.has_new_deliveries:
            on_queued()
        return 1

    return JobSteps(take, idle_ratio=1.0)


def order_change_steps(ordering: OrderingStore, on_reordered: Callable[[], None]) -> JobSteps:
    async def take() -> int | None:
        if not await ordering.apply_change():
            return None
        on_reordered()
        return 1

    return JobSteps(take, idle_ratio=1.0)


def erasure_steps(erasures: ErasureStore, emit: Listener) -> JobSteps:
    async def take() -> int | None:
        closed = await erasures.advance()
        if closed:
            emit(ReceiptsClosed(ReceiptOutcome.CLOSED_INCOMPLETE, closed))
        return None if closed is None else 1

    return JobSteps(take)


def expiry_steps(expiry: PayloadExpiry) -> JobSteps:
    async def take() -> int | None:
        return 1 if await expiry.advance() else None

    return JobSteps(take, idle_ratio=1.0)


def deletion_steps(deletions: CustomerDeletions) -> JobSteps:
    async def take() -> int | None:
        return 1 if await deletions.advance() else None

    return JobSteps(take)
