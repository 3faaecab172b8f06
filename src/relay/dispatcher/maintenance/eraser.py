"""Continue running erasures, and remove the data of deleted customers."""

from __future__ import annotations

from relay.dispatcher.maintenance.pruner import IDLE_TO_WORK_RATIO
from relay.domain.events.receipt import ReceiptOutcome
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, Loop, LoopSucceeded, ReceiptsClosed
from relay.store.erasure.customers import CustomerDeletions
from relay.store.erasure.payloads import ErasureStore

INTERVAL_SECONDS = 1.0


class Eraser:
    """The loop that erases data for the whole installation, in short steps. Several can run concurrently."""

    def __init__(
        self, *, erasures: ErasureStore, deletions: CustomerDeletions, runtime: Runtime, emit: Listener
    ) -> None:
        self._erasures = erasures
        self._deletions = deletions
        self._runtime = runtime
        self._emit = emit

    async def run(self) -> None:
        while True:
            started = self._runtime.monotonic()
            closed = await self._erasures.advance()
            if closed:
                self._emit(ReceiptsClosed(ReceiptOutcome.CLOSED_INCOMPLETE, closed))
            steps = (closed is not None) + await self._deletions.advance()
            self._emit(LoopSucceeded(Loop.ERASER, steps))
            worked = self._runtime.monotonic() - started
            await self._runtime.sleep(IDLE_TO_WORK_RATIO * worked if steps else INTERVAL_SECONDS)
