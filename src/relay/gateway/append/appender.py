"""Group commit: events that arrive during one append share the next.

One append runs at a time. Appended groups wait for the quorum concurrently with the next append. A queued event is
appended even if its client disconnects. Each request gets exactly one outcome, after the append and, if required, the
quorum's confirmation. If the database rejects one event, only that event fails.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from relay.domain import ids
from relay.domain.auth.credentials import Credentials
from relay.domain.delivery.backoff import doubled
from relay.domain.delivery.lifecycle import DeadReason
from relay.domain.runtime import Ambient
from relay.domain.telemetry.events import (
    AppendCommitted,
    DeadLettered,
    EventsAccepted,
    JournalCouldNotWrite,
    Listener,
    QuorumFailed,
)
from relay.gateway.append.confirmation import MISSING, VOID_SECONDS, Confirming
from relay.gateway.append.groups import NO_ENDPOINT, Group, Member, take_group, verdicts
from relay.gateway.append.pacing import LONGEST_SECONDS, Pace
from relay.gateway.append.submission import Line, Outcome, Submission
from relay.gateway.append.wakeups import Wakeups
from relay.gateway.revalidation import Rechecking
from relay.gateway.route_cache import Routes
from relay.gateway.validation import Checks
from relay.store.db.errors import CannotWrite, DataRefused, StoreBusy, StoreRefused, StoreUnavailable
from relay.store.journal.append import Appended, AppendResult, Journal, StaleSnapshot
from relay.store.replication.barrier import Barrier
from relay.web.auth.caller import Register
from relay.web.middleware import BUG
from relay.web.problems import ErrorCode, Problem

MOST_WAITING = 10_000
MOST_WAITING_BYTES = 128 * 1024 * 1024
"""Limits on the events waiting to be appended. Beyond either, a quick rejection serves the client better."""

REDONE_SECONDS = 5.0
"""How long an event is retried after routing changes, lock contention or the rejection of its group."""

APPEND_SECONDS = 4.0
"""Timeout for one append or one read of the routing rules. Open their connection pool with this timeout."""

ANSWER_SECONDS = 5.0
"""Maximum wait for a response while the database hangs.

After a failed append, queued requests also fail if one more timeout would take them past this limit.
"""

FIRST_PAUSE_SECONDS = 0.01
LONGEST_PAUSE_SECONDS = 0.5
"""Bounds of the exponential backoff after lock contention. Jitter shortens each pause by up to half."""

_READINGS = 4
"""Maximum number of tries to read routes and credentials at matching versions."""

DRAINING = Problem(ErrorCode.DRAINING, "This gateway is shutting down. Send the event again to reach another gateway.")
OVERLOADED = Problem(
    ErrorCode.OVERLOADED, "Too many events are waiting to be stored. Send the event again in a moment."
)
UNAVAILABLE = Problem(
    ErrorCode.DATABASE_UNAVAILABLE,
    (
        "The database did not respond. Send the event again, with the same Idempotency-Key so that it cannot "
        "count twice."
    ),
)
STALE = Problem(
    ErrorCode.DATABASE_UNAVAILABLE, "The routing rules are changing too quickly to route the event. Send it again."
)
BUSY = Problem(
    ErrorCode.DATABASE_UNAVAILABLE,
    "The event could not be stored because of lock contention in the database. Send it again.",
)
UNSTORABLE = Problem(
    ErrorCode.UNSTORABLE, "The event contains data that the database cannot store. It was not accepted."
)

logger = logging.getLogger(__name__)


@dataclass(frozen=True, slots=True)
class AppendTuning:
    """The appender's size and time limits. The constants that supply the defaults explain each one."""

    waiting_bytes: int = MOST_WAITING_BYTES
    redone_seconds: float = REDONE_SECONDS
    pacing_seconds: float = LONGEST_SECONDS
    void_seconds: float = VOID_SECONDS


DEFAULT_TUNING = AppendTuning()


class Appender:
    """The queue and task that append one process's events to the journal."""

    def __init__(  # noqa: PLR0913 - seven collaborators and their limits, all passed by keyword
        self,
        *,
        journal: Journal,
        register: Register,
        checks: Checks,
        wakeups: Wakeups,
        ambient: Ambient,
        emit: Listener,
        barrier: Barrier,
        most_waiting: int,
        tuning: AppendTuning = DEFAULT_TUNING,
    ) -> None:
        self._journal = journal
        self._snapshots = checks.snapshots
        self._register = register
        self._wakeups = wakeups
        self._ambient = ambient
        self._emit = emit
        self._barrier = barrier
        self._confirming = Confirming(
            journal=journal,
            barrier=barrier,
            finish=self._finish,
            ambient=ambient,
            emit=emit,
            void_seconds=tuning.void_seconds,
        )
        self._rechecking = Rechecking(checks=checks, ambient=ambient, rejoin=self._rejoin)
        self._most_waiting = most_waiting
        self._most_waiting_bytes = tuning.waiting_bytes
        self._redone_seconds = tuning.redone_seconds
        self._line = Line()
        self._pace = Pace(tuning.pacing_seconds)
        self._appending: asyncio.Task[None] | None = None
        self._draining = False
        self._abandoned = 0
        self._races_lost = 0

    def take(self, submission: Submission) -> None:
        """Queue an event, or reject it immediately. Its `outcome` receives the result.

        The event is appended even if the caller stops waiting.
        """
        refusal = self._refusal(1, len(submission.envelope.payload))
        if refusal is not None:
            submission.settle(refusal)
            return
        self._line.join(submission)
        self._get_going()

    def take_batch(self, submissions: Sequence[Submission]) -> None:
        """Queue a batch's events consecutively, or reject all of them."""
        refusal = self._refusal(len(submissions), sum([len(each.envelope.payload) for each in submissions]))
        if refusal is not None:
            _settle(submissions, refusal)
            return
        batch = object()
        for submission in submissions:
            submission.batch = batch
            self._line.join(submission)
        self._get_going()

    async def drain(self, within: float) -> int:
        """Stop accepting events and finish the queued ones within `timeout` seconds. Return how many were abandoned."""
        self._draining = True
        ends = self._ambient.monotonic() + within
        given_up = 0
        # Confirming a group can requeue a request that has the same idempotency key.
        while self._appending is not None or self._confirming.is_busy or self._rechecking.is_busy:
            given_up += await self._rechecking.drain(self._left(ends))
            if self._appending is not None:
                _, unfinished = await asyncio.wait([self._appending], timeout=self._left(ends))
                for task in unfinished:
                    task.cancel()
                    await asyncio.wait([task])
            given_up += await self._confirming.drain(self._left(ends))
        return self._abandoned + given_up

    def _left(self, ends: float) -> float:
        return max(0.0, ends - self._ambient.monotonic())

    def _refusal(self, count: int, size: int) -> Problem | None:
        """Return why `count` more events totaling `size` bytes cannot be queued, or None if they can."""
        if self._draining:
            return DRAINING
        if self._barrier.missing is not None:
            self._emit(QuorumFailed(count))
            return MISSING
        # An empty queue accepts any request. The per-request limits have already been checked.
        waiting = len(self._line) + self._confirming.waiting + self._rechecking.waiting
        waiting_bytes = self._line.payload_bytes + self._confirming.payload_bytes
        if waiting and (waiting + count > self._most_waiting or waiting_bytes + size > self._most_waiting_bytes):
            return OVERLOADED
        return None

    def _get_going(self) -> None:
        if self._line and self._appending is None:
            self._appending = asyncio.create_task(self._append_all(), name="append")

    async def _append_all(self) -> None:
        """Append groups until the queue is empty."""
        try:
            while self._line:
                await self._append_next()
        finally:
            self._appending = None

    async def _gather(self) -> None:
        """Pause so that more events can join the next append, unless the process is draining."""
        rest = self._pace.rest(self._ambient.monotonic())
        if rest and not self._draining:
            await self._ambient.sleep(rest)

    async def _append_next(self) -> None:
        routes: Routes | None = None
        group: Group | None = None
        try:
            await self._gather()
            await self._keep_away()
            if self._barrier.missing is not None:
                self._turn_away()
                return
            routes, credentials = await self._of_one_version()
            self._rechecking.take(self._line.take_outdated(routes.catalogue.version))
            if not self._line:
                return
            still_holds = partial(self._register.still_holds, credentials)
            group = take_group(self._line, routes, self._barrier.durability, self._ambient.entropy, still_holds)
            for submission, refusal in group.refused:
                submission.settle(refusal)
            await self._append(routes, group)
            self._races_lost = 0
        except StaleSnapshot:
            if routes is not None:
                self._snapshots.forget(routes)
            self._try_again(self._concerned(group), STALE)
        except StoreBusy:
            self._races_lost += 1
            self._try_again(self._concerned(group), BUSY)
        except StoreUnavailable as fault:
            self._tell_of(fault)
            _settle(self._concerned(group), UNAVAILABLE)
            _settle(self._line.take_older(self._ambient.monotonic() - (ANSWER_SECONDS - APPEND_SECONDS)), UNAVAILABLE)
        except asyncio.CancelledError:
            self._abandon(group)
            raise
        except Exception:
            logger.exception("append_met_bug")
            _settle(self._concerned(group), BUG)

    def _tell_of(self, fault: StoreUnavailable) -> None:
        logger.warning("append_failed", extra={"fields": {"detail": str(fault)}})
        if isinstance(fault, CannotWrite):
            self._emit(JournalCouldNotWrite())

    async def _of_one_version(self) -> tuple[Routes, Credentials]:
        """Return routes and credentials at matching versions. Raises `StaleSnapshot` or `StoreUnavailable`."""
        for _ in range(_READINGS):
            routes, credentials = await self._snapshots.current(), await self._register.known()
            if credentials.version == routes.versions.credentials:
                return routes, credentials
            if credentials.version < routes.versions.credentials:
                await self._register.newest()
            else:
                self._snapshots.forget(routes)
        raise StaleSnapshot

    async def _append(self, routes: Routes, group: Group) -> None:
        began = self._ambient.monotonic()
        try:
            appended = await self._journal.append(routes.versions, [member.addition for member in group.members])
        except StoreRefused as fault:
            self._divide(group, fault)
        else:
            self._pace.ended(began, self._ambient.monotonic(), group.requests)
            self._confirm(group, appended)

    def _confirm(self, group: Group, appended: Sequence[Appended]) -> None:
        """Finish the group now, or after the quorum confirms it if standbys are required."""
        if self._barrier.standbys_needed:
            self._confirming.take(group, appended)
        else:
            self._finish(group, appended)

    def _concerned(self, group: Group | None) -> Sequence[Submission]:
        """Return the submissions that an error affects: the group, or the whole queue if none was formed yet."""
        return self._line.take(len(self._line)) if group is None else group.submissions

    async def _keep_away(self) -> None:
        """Back off if the last append failed because of lock contention."""
        if self._races_lost:
            pause = doubled(FIRST_PAUSE_SECONDS, self._races_lost - 1, LONGEST_PAUSE_SECONDS)
            await self._ambient.sleep(pause * (1 - self._ambient.draw() / 2))

    def _rejoin(self, submissions: Sequence[Submission]) -> None:
        for submission in submissions:
            self._line.join(submission)
        self._get_going()

    def _turn_away(self) -> None:
        """Reject the whole queue while the quorum is unavailable. Anything written now would have to be voided."""
        waiting = self._line.take(len(self._line))
        self._emit(QuorumFailed(len(waiting)))
        _settle(waiting, MISSING)

    def _try_again(self, submissions: Sequence[Submission], otherwise: Problem) -> None:
        """Requeue unwritten submissions that are still in their retry window, and fail the rest with `problem`."""
        accepted_after = self._ambient.monotonic() - self._redone_seconds
        self._line.put_back([each for each in submissions if each.accepted_at > accepted_after])
        _settle([each for each in submissions if each.accepted_at <= accepted_after], otherwise)

    def _divide(self, group: Group, fault: StoreRefused) -> None:
        """Isolate the event that the database rejects by retrying its group in halves.

        One bad event among n costs about 2 log n appends, and n bad events cost 2n. The usual retry window applies. An
        event that is rejected alone fails. Other requests with its idempotency key are retried, because their content
        may differ.
        """
        suspects = group.submissions
        if len(group.members) == 1:
            leader = group.members[0].submission
            suspects = [*group.members[0].followers, *group.lost]
            told = {"receipt_id": ids.write(ids.RECEIPT, leader.envelope.receipt_id), "detail": str(fault)}
            logger.error("event_refused_by_database", extra={"fields": told})
            leader.settle(UNSTORABLE if isinstance(fault, DataRefused) else BUG)
        for suspect in suspects:
            suspect.company = (len(group.members) + 1) // 2
        self._try_again(suspects, OVERLOADED)

    def _abandon(self, group: Group | None) -> None:
        """Fail everything left when the drain times out. The group being appended may or may not be durable."""
        under_way = () if group is None else group.submissions
        waiting = self._line.take(len(self._line))
        self._abandoned += len(under_way) + len(waiting)
        _settle(under_way, UNAVAILABLE)
        _settle(waiting, DRAINING)

    def _finish(self, group: Group, appended: Sequence[Appended]) -> None:
        new: list[Member] = []
        again: list[Submission] = []
        for member, result in zip(group.members, appended, strict=True):
            if result.result is AppendResult.APPENDED or result.result is AppendResult.REVIVED:
                new.append(member)
            for submission, outcome in verdicts(member, result):
                if outcome is None:
                    again.append(submission)
                else:
                    submission.settle(outcome)
        self._line.put_back(again)
        self._get_going()
        # Only a successful append shows that the rules without this endpoint were current.
        _settle(group.lost, NO_ENDPOINT)
        if new:
            self._tell(new)

    def _tell(self, new: Sequence[Member]) -> None:
        """Wake the dispatchers if there are new deliveries, and emit telemetry."""
        fan_outs = [member.addition.fan_out for member in new]
        deliveries = sum(map(len, fan_outs))
        if deliveries:
            self._wakeups.announce()
        now = self._ambient.monotonic()
        unrouted = fan_outs.count(())
        self._emit(
            AppendCommitted(len(new), deliveries, tuple([now - member.submission.accepted_at for member in new]))
        )
        self._emit(EventsAccepted(len(new), deliveries, unrouted))
        if unrouted:
            self._emit(DeadLettered("", DeadReason.NO_ROUTE, unrouted))


def _settle(submissions: Sequence[Submission], outcome: Outcome) -> None:
    for submission in submissions:
        submission.settle(outcome)
