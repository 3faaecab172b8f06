"""Wait for a quorum of database servers to confirm appended events, and cancel events that are not confirmed in time.

A confirmed event gets a 202. A canceled ("voided") event is not delivered unless the client sends it again with the
same idempotency key. A failover can lose the cancellation, so every 503 here says that the event may be delivered.

A `QuorumBarrier` does the waiting. Each event's `AppendResult` says what there is to confirm:

- `APPENDED`: a new event.
- `REVIVED`: a canceled event that the client has sent again.
- `REPLAYED`: a duplicate request. It wrote nothing, and its response depends on the original event.
- `CONFLICT`, `RATE_LIMITED`: nothing, because the event was rejected.

With a quorum of 1, this module waits only if the server has synchronous standbys, and it cancels nothing.
"""

import asyncio
import logging
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, assert_never
from uuid import UUID

from relay.domain import ids
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import Listener, QuorumFailed
from relay.gateway.ingest.append.groups import NEWLY_WRITTEN, AppendGroup, GroupMember
from relay.gateway.ingest.append.submission import Submission, resolve_all
from relay.store.db.errors import StoreUnavailable, WriteRejected
from relay.store.journal.append import Appended, AppendResult, Journal, VoidResult
from relay.store.replication.barrier import QuorumBarrier, cancel_and_wait
from relay.store.replication.quorum import VOID_AFTER_SECONDS
from relay.web.errors import ErrorCode, Problem

VOID_SECONDS = 0.5
"""How long to wait for the database to cancel an unconfirmed event before reporting its outcome as unknown."""

QUORUM_UNAVAILABLE = Problem(
    ErrorCode.JOURNAL_QUORUM,
    "Relay is not accepting events because too few database replicas are available. Send the event again later.",
)
QUORUM_UNCERTAIN = Problem(
    ErrorCode.JOURNAL_QUORUM,
    (
        "Relay could not confirm that enough database replicas stored the event, but it may still be "
        "delivered. Send it again with the same Idempotency-Key to avoid a duplicate."
    ),
)
UNCONFIRMED = Problem(
    ErrorCode.DATABASE_UNAVAILABLE,
    (
        "The event was stored and may be delivered, but Relay could not confirm that it was replicated. Send "
        "it again with the same Idempotency-Key to avoid a duplicate."
    ),
)

OnConfirmed = Callable[[AppendGroup, Sequence[Appended]], None]

logger = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class ConfirmationResult:
    """The result of waiting for the replicas to confirm one append.

    If `confirmed` is false, Relay tried to cancel (void) the new events, and `void_results` has the outcome for each.
    """

    confirmed: bool
    void_results: Mapping[UUID, VoidResult]
    # For duplicate requests: the receipt ids of the original events that were not canceled. None if the lookup failed.
    surviving_originals: set[UUID] | None

    def problem_for(self, receipt: UUID, result: AppendResult) -> Problem | None:
        """Return the error to send to the client if the event was not safely replicated, or None."""
        match result:
            case AppendResult.CONFLICT | AppendResult.RATE_LIMITED:
                return None
            case AppendResult.REPLAYED:
                if self.surviving_originals is None:
                    return UNCONFIRMED
                return None if self.confirmed and receipt in self.surviving_originals else QUORUM_UNCERTAIN
            case AppendResult.APPENDED | AppendResult.REVIVED:
                void_result = self.void_results.get(receipt)
                if self.confirmed or void_result is VoidResult.CONFIRMED:  # The replicas may have caught up late.
                    return None
                if void_result is None:  # The attempt to cancel the event failed or timed out.
                    return UNCONFIRMED
                return QUORUM_UNCERTAIN
            case _:
                assert_never(result)


class QuorumConfirmer:
    """Waits for the replicas to confirm appended events, and passes the confirmed events to `finish`."""

    def __init__(
        self,
        *,
        journal: Journal,
        barrier: QuorumBarrier,
        finish: OnConfirmed,
        runtime: Runtime,
        emit: Listener,
        void_seconds: float = VOID_SECONDS,
    ) -> None:
        self._void_seconds = void_seconds
        self._journal = journal
        self._barrier = barrier
        self._finish = finish
        self._runtime = runtime
        self._emit = emit
        # The background tasks, each with the requests that wait for it.
        self._tasks: dict[asyncio.Task[Any], Sequence[Submission]] = {}
        # The number of those requests, and the total size of their payloads.
        self.waiting = 0
        self.payload_bytes = 0

    @property
    def is_busy(self) -> bool:
        return bool(self._tasks)

    @property
    def submissions(self) -> list[Submission]:
        return [submission for group in self._tasks.values() for submission in group]

    def submit(self, group: AppendGroup, appended: Sequence[Appended]) -> asyncio.Task[None]:
        """Wait for the quorum in a new task, then set the outcome of each submission in `group`."""
        task = asyncio.create_task(self._confirm(group, appended), name="confirm")
        requests = len(group.submissions)
        size = sum([len(submission.envelope.payload) for submission in group.submissions])
        self.waiting += requests
        self.payload_bytes += size

        def on_done(ended: asyncio.Task[None]) -> None:
            del self._tasks[ended]
            self.waiting -= requests
            self.payload_bytes -= size

        self._tasks[task] = group.submissions
        task.add_done_callback(on_done)
        return task

    async def drain(self, timeout: float) -> int:
        """Wait up to `timeout` seconds for the pending confirmations. Return how many events remained unconfirmed."""
        if not self._tasks:
            return 0
        _, unfinished = await asyncio.wait(set(self._tasks), timeout=timeout)
        abandoned = sum(len(self._tasks[task]) for task in unfinished)
        for task in unfinished:
            await cancel_and_wait(task)
        return abandoned

    async def _confirm(self, group: AppendGroup, appended: Sequence[Appended]) -> None:
        appended_at = self._runtime.monotonic()
        # PostgreSQL's timeline changes in a failover, which may lose the commit. It is 0 if nothing needs a wait.
        timeline = max((result.timeline for result in appended), default=0)
        try:
            confirmed = await self._barrier.confirmed(timeline or None)
            void_results = {} if confirmed else await self._void_unconfirmed(group, appended, appended_at)
            surviving_originals = await self._find_surviving_originals(appended)
            self._respond(group, appended, ConfirmationResult(confirmed, void_results, surviving_originals))
        except asyncio.CancelledError:
            resolve_all(group.submissions, UNCONFIRMED)
            raise
        except Exception:
            logger.exception("confirmation_met_bug")
            resolve_all(group.submissions, UNCONFIRMED)

    def _respond(self, group: AppendGroup, appended: Sequence[Appended], confirmation: ConfirmationResult) -> None:
        """Send an error to the requests whose events are unconfirmed, and pass the others to `finish`."""
        accepted: list[tuple[GroupMember, Appended]] = []
        for member, result in zip(group.members, appended, strict=True):
            problem = confirmation.problem_for(_receipt_id(member, result), result.result)
            if problem is None:
                accepted.append((member, result))
            else:
                # The followers are later requests with the same idempotency key.
                resolve_all([member.submission, *member.followers], problem)
        self._finish(
            AppendGroup([member for member, _ in accepted], (), group.missing_endpoint),
            [result for _, result in accepted],
        )

    async def _find_surviving_originals(self, appended: Sequence[Appended]) -> set[UUID] | None:
        """Return the receipt ids of the original events of duplicate requests, except for events that were canceled.

        The original event can be canceled while its duplicate waits for the replicas. Return None if the lookup fails.
        """
        replayed = set()
        for event in appended:
            if event.result is AppendResult.REPLAYED and event.original_receipt_id:
                replayed.add(event.original_receipt_id)
        if not replayed:
            return set()
        try:
            return await self._journal.not_voided(sorted(replayed))
        except StoreUnavailable as error:
            logger.warning("standing_unknown", extra={"fields": {"count": len(replayed), "detail": str(error)}})
            return None

    async def _void_unconfirmed(
        self, group: AppendGroup, appended: Sequence[Appended], appended_at: float
    ) -> Mapping[UUID, VoidResult]:
        """Cancel the events of an unconfirmed append, and return the results by receipt id.

        Return an empty mapping if canceling fails or times out.
        """
        self._emit(QuorumFailed(len(group.submissions)))
        written: dict[UUID, Appended] = {}
        for member, event in zip(group.members, appended, strict=True):
            if event.result in NEWLY_WRITTEN:
                written[_receipt_id(member, event)] = event
        if not self._barrier.standbys_needed:  # Dispatchers do not wait either, so they may have sent the events.
            return dict.fromkeys(written, VoidResult.UNKNOWN)
        # Dispatchers rely on no event being voided sooner than `VOID_AFTER_SECONDS` after its append.
        await self._runtime.sleep(max(0.0, appended_at + VOID_AFTER_SECONDS - self._runtime.monotonic()))
        if not written:
            return {}
        voiding = asyncio.create_task(self._void(written), name="void")
        self._tasks[voiding] = ()  # It can outlive the requests, and `drain` must still wait for it.
        voiding.add_done_callback(self._tasks.__delitem__)
        await asyncio.wait([voiding], timeout=self._void_seconds)
        return voiding.result() if voiding.done() else {}

    async def _void(self, written: Mapping[UUID, Appended]) -> Mapping[UUID, VoidResult]:
        try:
            return await self._journal.void(
                sorted(written),
                lsn_before=min(result.lsn_before for result in written.values()),
                timeline=max(result.timeline for result in written.values()),
                standbys=self._barrier.standbys_needed,
                names=self._barrier.names,
                standby_setting=self._barrier.standby_setting,
            )
        except (StoreUnavailable, WriteRejected) as error:
            first = ids.write(ids.RECEIPT, min(written))
            fields = {"count": len(written), "receipt_id": first, "detail": str(error)}
            logger.warning("void_failed", extra={"fields": fields})
            return {}


def _receipt_id(member: GroupMember, result: Appended) -> UUID:
    """Return the event's receipt id. A repeated request has that of the earlier request."""
    return result.original_receipt_id or member.submission.envelope.receipt_id
