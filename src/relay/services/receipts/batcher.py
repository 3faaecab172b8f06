"""Write concurrent acknowledgments in shared transactions.

At most one transaction runs at a time, and acknowledgments that arrive meanwhile share the next one. Many endpoints
that acknowledge the same event therefore do not queue on its receipt's lock.
"""

from __future__ import annotations

import asyncio
from collections import Counter
from collections.abc import Sequence

from relay.domain import ids
from relay.domain.delivery.attempt import AckFact
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import DeliveriesAcked, Listener, ReceiptsClosed
from relay.store.db.errors import StoreBusy, StoreUnavailable
from relay.store.queue.acks import Ack, Acks, AckWanted

MOST = 500
"""Maximum number of acknowledgments per transaction."""

_TRIES = 4
_PAUSE_SECONDS = 0.02
"""The number of attempts and the pause between them after a lock conflict."""

_Call = tuple[AckWanted, "asyncio.Future[Ack | None]"]


class Acking:
    """Batches the acknowledgments of one process."""

    def __init__(self, *, acks: Acks, ambient: Ambient, emit: Listener, max_batch: int = MOST) -> None:
        self._acks = acks
        self._max_batch = max_batch
        self._ambient = ambient
        self._emit = emit
        self._calls: list[_Call] = []
        self._writing: asyncio.Task[None] | None = None

    async def take(self, wanted: AckWanted) -> Ack | None:
        """Record an acknowledgment. Return None if the delivery does not exist.

        Raises `StoreUnavailable`, in which case it may or may not have been recorded.
        """
        answer: asyncio.Future[Ack | None] = asyncio.get_running_loop().create_future()
        self._calls.append((wanted, answer))
        if self._writing is None:
            self._writing = asyncio.create_task(self._write(), name="taking acks")
        return await answer

    async def _write(self) -> None:
        """Write batches until none are left, and pass any error to the affected callers."""
        try:
            while self._calls:
                group = self._calls[: self._max_batch]
                del self._calls[: self._max_batch]
                try:
                    taken = await self._taken([wanted for wanted, _ in group])
                except Exception as fault:  # noqa: BLE001 - The error is raised again in each caller.
                    if isinstance(fault, StoreUnavailable) and not isinstance(fault, StoreBusy):
                        # Fail the queued calls too. Each batch would otherwise wait for its own timeout.
                        group += self._calls
                        self._calls = []
                    _fail(group, fault)
                    continue
                for (_, answer), ack in zip(group, taken, strict=True):
                    if not answer.done():
                        answer.set_result(ack)
                self._tell([ack for ack in taken if ack is not None])
        finally:
            self._writing = None

    async def _taken(self, wanted: Sequence[AckWanted]) -> list[Ack | None]:
        tries = _TRIES
        while True:
            try:
                return await self._acks.acknowledge(wanted)
            except StoreBusy:
                tries -= 1
                if not tries:
                    raise
            await self._ambient.sleep(_PAUSE_SECONDS * (1 + self._ambient.draw()))

    def _tell(self, acks: Sequence[Ack]) -> None:
        if new := tuple([_fact(each) for each in acks if each.is_new]):
            self._emit(DeliveriesAcked(new))
        for outcome, count in Counter(each.outcome for each in acks if each.closed).items():
            assert outcome is not None, "a closed receipt has an outcome"
            self._emit(ReceiptsClosed(outcome, count))


def _fact(ack: Ack) -> AckFact:
    seconds = ack.acked_at.timestamp() - ids.unix_ms(ack.receipt_id) / 1000
    return AckFact(ack.delivery_id, ack.receipt_id, ack.tenant, ack.consumer, seconds)


def _fail(group: Sequence[_Call], fault: Exception) -> None:
    for _, answer in group:
        if not answer.done():
            answer.set_exception(fault)
