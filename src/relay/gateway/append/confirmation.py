"""Wait for the quorum to confirm appended groups, and void those that it does not confirm in time.

Each event ends in one of three states. A confirmed event gets a 202. A voided event is never delivered unless it is
sent again with its idempotency key. Otherwise the state is unknown, and the client is told that the event may be
delivered.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any, assert_never
from uuid import UUID

from relay.domain import ids
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import Listener, QuorumFailed
from relay.gateway.append.groups import Group, Member
from relay.store.db.errors import StoreRefused, StoreUnavailable
from relay.store.journal.append import Appended, AppendResult, Journal, Voided
from relay.store.replication.barrier import Barrier, ended
from relay.store.replication.quorum import VOID_AFTER_SECONDS
from relay.web.problems import ErrorCode, Problem

VOID_SECONDS = 0.5
"""How long requests wait for the void to be written. Their outcome is then unknown, but the write continues."""

MISSED = Problem(
    ErrorCode.JOURNAL_QUORUM,
    (
        "The event was not accepted because too few replicas confirmed it in time. Send it again, with the same "
        "Idempotency-Key if it had one."
    ),
)
MISSING = Problem(
    ErrorCode.JOURNAL_QUORUM, "The journal has no quorum, so Relay is not accepting events. Send the event again later."
)
UNCERTAIN = Problem(
    ErrorCode.JOURNAL_QUORUM,
    (
        "Relay could not confirm that enough replicas have the event, but it may still be delivered. Send it "
        "again, with the same Idempotency-Key so that it cannot count twice."
    ),
)
UNPROVEN = Problem(
    ErrorCode.DATABASE_UNAVAILABLE,
    (
        "The event was stored and may be delivered, but its replication status is unknown. Send it again, with "
        "the same Idempotency-Key so that it cannot count twice."
    ),
)

_WRITTEN_HERE = frozenset({AppendResult.APPENDED, AppendResult.REVIVED})

Finish = Callable[[Group, Sequence[Appended]], None]

logger = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class Found:
    """The result of waiting for a group's quorum.

    If the group is not `confirmed`, `void_results` has the result of voiding each event that it wrote. `not_voided` has
    the replayed events that are still valid, or is None if that is unknown.
    """

    proven: bool
    fates: Mapping[UUID, Voided]
    standing: set[UUID] | None

    def against(self, receipt: UUID, result: AppendResult) -> Problem | None:
        """Return the error for an event, or None if its append result stands."""
        match result:
            case AppendResult.CONFLICT:
                return None
            case AppendResult.REPLAYED:
                if self.standing is not None and receipt not in self.standing:
                    return MISSED
                if self.standing is None:
                    return UNPROVEN
                return None if self.proven else UNCERTAIN
            case AppendResult.APPENDED | AppendResult.REVIVED:
                fate = self.fates.get(receipt)
                if self.proven or fate is Voided.CONFIRMED:
                    return None
                if fate is None:
                    return UNPROVEN
                return MISSED if fate is Voided.VOID else UNCERTAIN
            case _:
                assert_never(result)


class Confirming:
    """One process's groups that are waiting for the quorum. `finish` receives the events whose result stands."""

    def __init__(
        self,
        *,
        journal: Journal,
        barrier: Barrier,
        finish: Finish,
        ambient: Ambient,
        emit: Listener,
        void_seconds: float = VOID_SECONDS,
    ) -> None:
        self._void_seconds = void_seconds
        self._journal = journal
        self._barrier = barrier
        self._finish = finish
        self._ambient = ambient
        self._emit = emit
        self._tasks: dict[asyncio.Task[Any], int] = {}
        self.waiting = 0
        """The number of waiting submissions."""
        self.payload_bytes = 0
        """The total size of their payloads."""

    @property
    def is_busy(self) -> bool:
        """Whether any group is being confirmed or voided."""
        return bool(self._tasks)

    def take(self, group: Group, appended: Sequence[Appended]) -> None:
        """Wait for the quorum in the background, then resolve the group's submissions."""
        task = asyncio.create_task(self._confirm(group, appended), name="confirm")
        senders, size = len(group.submissions), sum([len(each.envelope.payload) for each in group.submissions])
        self.waiting += senders
        self.payload_bytes += size

        def forget(ended: asyncio.Task[None]) -> None:
            del self._tasks[ended]
            self.waiting -= senders
            self.payload_bytes -= size

        self._tasks[task] = senders
        task.add_done_callback(forget)

    async def drain(self, within: float) -> int:
        """Wait up to `timeout` seconds for all groups. Return how many submissions were abandoned."""
        if not self._tasks:
            return 0
        _, unfinished = await asyncio.wait(set(self._tasks), timeout=within)
        given_up = sum(self._tasks[task] for task in unfinished)
        for task in unfinished:
            await ended(task)
        return given_up

    async def _confirm(self, group: Group, appended: Sequence[Appended]) -> None:
        appended_at = self._ambient.monotonic()
        timeline = max((result.timeline for result in appended), default=0) or None
        try:
            proven = await self._barrier.confirmed(timeline)
            fates = {} if proven else await self._miss(group, appended, appended_at)
            found = Found(proven, fates, await self._standing(appended))
            self._answer(group, appended, found)
        except asyncio.CancelledError:
            _give_up(group)
            raise
        except Exception:
            logger.exception("confirmation_met_bug")
            _give_up(group)

    def _answer(self, group: Group, appended: Sequence[Appended], found: Found) -> None:
        kept: list[tuple[Member, Appended]] = []
        for member, result in zip(group.members, appended, strict=True):
            problem = found.against(_receipt(member, result), result.result)
            if problem is None:
                kept.append((member, result))
            else:
                for submission in (member.submission, *member.followers):
                    submission.settle(problem)
        self._finish(Group([member for member, _ in kept], (), group.lost), [result for _, result in kept])

    async def _standing(self, appended: Sequence[Appended]) -> set[UUID] | None:
        """Return the replayed events that have not been voided, or None if the check fails.

        The original request may have been voided while this group was waiting.
        """
        replayed = {each.earlier for each in appended if each.result is AppendResult.REPLAYED and each.earlier}
        if not replayed:
            return set()
        try:
            return await self._journal.standing(sorted(replayed))
        except StoreUnavailable as fault:
            logger.warning("standing_unknown", extra={"fields": {"count": len(replayed), "detail": str(fault)}})
            return None

    async def _miss(self, group: Group, appended: Sequence[Appended], appended_at: float) -> Mapping[UUID, Voided]:
        """Void the events that this group wrote. Return the results that are known in time."""
        self._emit(QuorumFailed(len(group.submissions)))
        # Dispatchers rely on no event being voided earlier than this.
        await self._ambient.sleep(max(0.0, appended_at + VOID_AFTER_SECONDS - self._ambient.monotonic()))
        pairs = zip(group.members, appended, strict=True)
        written = {_receipt(member, result): result for member, result in pairs if result.result in _WRITTEN_HERE}
        if not written:
            return {}
        voiding = asyncio.create_task(self._void(written), name="void")
        self._tasks[voiding] = 0
        voiding.add_done_callback(self._tasks.__delitem__)
        await asyncio.wait([voiding], timeout=self._void_seconds)
        return voiding.result() if voiding.done() else {}

    async def _void(self, written: Mapping[UUID, Appended]) -> Mapping[UUID, Voided]:
        try:
            return await self._journal.void(
                sorted(written),
                log_from=min(result.log_from for result in written.values()),
                timeline=max(result.timeline for result in written.values()),
                standbys=self._barrier.standbys_needed,
                names=self._barrier.names,
                promise=self._barrier.promise,
            )
        except (StoreUnavailable, StoreRefused) as fault:
            first = ids.write(ids.RECEIPT, min(written))
            told = {"count": len(written), "receipt_id": first, "detail": str(fault)}
            logger.warning("void_failed", extra={"fields": told})
            return {}


def _give_up(group: Group) -> None:
    """Report an unknown outcome for every unresolved submission."""
    for submission in group.submissions:
        submission.settle(UNPROVEN)


def _receipt(member: Member, result: Appended) -> UUID:
    return result.earlier or member.submission.envelope.receipt_id
