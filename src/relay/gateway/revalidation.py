"""Validate queued events again when the schema catalog changes before their append.

Validation can be slow, so it runs concurrently with appends. Every event is either rejected, or validated and requeued.
The events of a batch are requeued together.
"""

from __future__ import annotations

import asyncio
import logging
from collections.abc import Callable, Sequence
from itertools import groupby

from relay.domain.runtime import Ambient
from relay.gateway.append.submission import Checked, Submission
from relay.gateway.validation import Asked, Checks
from relay.web.middleware import BUG
from relay.web.problems import ErrorCode, Problem

RECHECKED_SECONDS = 5.0
"""How long an event is revalidated while the catalog keeps changing, before its request fails."""

CHANGING = Problem(
    ErrorCode.DATABASE_UNAVAILABLE, "The schemas are changing too quickly to validate the event. Send it again."
)
STOPPING = Problem(ErrorCode.DRAINING, "This gateway is shutting down. Send the event again to reach another gateway.")

logger = logging.getLogger(__name__)


class Rechecking:
    """One process's revalidation tasks. `requeue` receives the events that are still valid."""

    def __init__(self, *, checks: Checks, ambient: Ambient, rejoin: Callable[[Sequence[Submission]], None]) -> None:
        self._checks = checks
        self._ambient = ambient
        self._rejoin = rejoin
        self._tasks: dict[asyncio.Task[None], Sequence[Submission]] = {}

    @property
    def is_busy(self) -> bool:
        return bool(self._tasks)

    @property
    def waiting(self) -> int:
        """The number of events being revalidated."""
        return sum(map(len, self._tasks.values()))

    def take(self, outdated: Sequence[Submission]) -> None:
        """Start one revalidation task per request."""
        for _, request in groupby(outdated, key=lambda each: each.batch or each):
            submissions = list(request)
            task = asyncio.create_task(self._check(submissions), name="revalidate")
            self._tasks[task] = submissions
            task.add_done_callback(self._tasks.pop)

    async def drain(self, within: float) -> int:
        """Wait up to `timeout` seconds, then cancel the remaining tasks. Return how many events were abandoned."""
        if not self._tasks:
            return 0
        _, unfinished = await asyncio.wait(list(self._tasks), timeout=within)
        abandoned = [submission for task in unfinished for submission in self._tasks[task]]
        for task in unfinished:
            task.cancel()
        if unfinished:
            await asyncio.wait(unfinished)
        return len(abandoned)

    async def _check(self, submissions: Sequence[Submission]) -> None:
        try:
            still = [submission for submission in submissions if await self._may_still(submission)]
        except asyncio.CancelledError:
            _settle(submissions, STOPPING)
            raise
        except Exception:
            logger.exception("check_met_bug")
            _settle(submissions, BUG)
        else:
            self._rejoin(still)

    async def _may_still(self, submission: Submission) -> bool:
        """Return whether the event is valid under the current catalog. If not, resolve it with the error."""
        if submission.accepted_at <= self._ambient.monotonic() - RECHECKED_SECONDS:
            submission.settle(CHANGING)
            return False
        envelope = submission.envelope
        asked = Asked(
            envelope.tenant, envelope.source, submission.key, envelope.type, submission.wanted, envelope.payload
        )
        match await self._checks.check(asked):
            case Checked(schema, by):
                submission.envelope = envelope._replace(schema=schema)
                submission.checked_by = by
                return True
            case problem:
                submission.settle(problem)
                return False


def _settle(submissions: Sequence[Submission], problem: Problem) -> None:
    for submission in submissions:
        submission.settle(problem)
