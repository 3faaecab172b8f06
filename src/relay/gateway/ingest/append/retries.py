"""Decide which events of a failed append to queue again, and fail the others.

A `Submission` is one queued event, and a `Writer` has the queue. An append takes only submissions with the same
`max_group_size`, and no more than that many. Setting it therefore keeps retried events apart from new ones.

An `AppendGroup` is the content of one append. Its `members` are the events to write. A member's `followers` are later
submissions with the same idempotency key. The group's `submissions` include the followers.
"""

import logging
from collections.abc import Sequence

from relay.domain import ids
from relay.domain.runtime import Runtime
from relay.domain.telemetry.events import (
    JournalCouldNotWrite,
    Listener,
)
from relay.gateway.ingest.append.groups import (
    AppendGroup,
)
from relay.gateway.ingest.append.problems import BUSY, OVERLOADED, UNSTORABLE, append_outage
from relay.gateway.ingest.append.submission import Submission, resolve_all
from relay.gateway.ingest.append.writers import Writer
from relay.store.db.errors import CannotWrite, DataRejected, DiskFull, StoreUnavailable, WriteRejected
from relay.store.journal.append import Journal
from relay.web.errors import INTERNAL_ERROR, Problem

RETRY_WINDOW_SECONDS = 5.0
"""How long to keep retrying an event after a failed append."""

logger = logging.getLogger(__name__)


class AppendRetries:
    """The ways to recover from a failed append. Each event is retried for at most `window_seconds`."""

    def __init__(self, *, journal: Journal, runtime: Runtime, emit: Listener, window_seconds: float) -> None:
        self._journal = journal
        self._runtime = runtime
        self._emit = emit
        self._window_seconds = window_seconds

    def retry_or_fail(self, writer: Writer, submissions: Sequence[Submission], problem: Problem) -> None:
        """Requeue the submissions for another attempt. Fail those past the retry time limit with `problem`."""
        accepted_after = self._runtime.monotonic() - self._window_seconds
        writer.queue.put_back([submission for submission in submissions if submission.accepted_at > accepted_after])
        expired = [submission for submission in submissions if submission.accepted_at <= accepted_after]
        resolve_all(expired, problem)
        if any(submission.can_wait for submission in expired):
            # A vendor's queued events must not overtake its failed ones, so they return to the outage queue too.
            resolve_all(writer.queue.take_requests(lambda request: request[0].can_wait), BUSY)

    async def retry_repeats(self, writer: Writer, group: AppendGroup, error: DiskFull) -> None:
        """Handle a full disk: reject the new events, and retry the repeats, which need no space.

        A repeat is a request whose idempotency key is already stored.
        """
        members = group.members
        if all(member.submission.is_repeat for member in members):
            raise error  # Even the repeats alone failed, so there is nothing left to separate.
        repeat_indexes = await self._journal.find_repeats([member.event for member in members])
        for index in repeat_indexes:
            for submission in (members[index].submission, *members[index].followers):
                submission.is_repeat = True
                submission.max_group_size = len(repeat_indexes)
        problem = append_outage(error)
        if new_submissions := [submission for submission in group.submissions if not submission.is_repeat]:
            self.log_failure(error)
            resolve_all(new_submissions, problem)
        self.retry_or_fail(writer, [submission for submission in group.submissions if submission.is_repeat], problem)

    def let_others_pass(self, writer: Writer, group: AppendGroup, contended: set[str]) -> None:
        """Handle a lock timeout: move the `contended` tenants' requests to the back of the queue, and retry the others.

        A tenant is contended if another transaction has locked its rate limit or one of its idempotency keys.
        """
        for submission in group.submissions:
            submission.max_group_size = len(group.members)
        self.retry_or_fail(writer, group.submissions, BUSY)

        # A request has several submissions if it is a batch.
        def is_contended(request: Sequence[Submission]) -> bool:
            return any(submission.envelope.tenant in contended for submission in request)

        for submission in writer.queue.take_requests(is_contended):
            submission.max_group_size = None
            writer.queue.append(submission)

    def bisect(self, writer: Writer, group: AppendGroup, error: WriteRejected) -> None:
        """Retry a rejected append in two halves, to find the event that the database rejects.

        Once an append of a single event is rejected, that event fails.
        Finding one bad event among n takes about 2 log n appends.
        """
        retries = group.submissions
        if len(group.members) == 1:
            rejected = group.members[0].submission
            # Retry later requests with the same idempotency key, because their content may differ.
            # Also retry those that were left out of the append because their target endpoint was removed.
            retries = [*group.members[0].followers, *group.missing_endpoint]
            fields = {"receipt_id": ids.write(ids.RECEIPT, rejected.envelope.receipt_id), "detail": str(error)}
            logger.error("event_refused_by_database", extra={"fields": fields})
            rejected.resolve(UNSTORABLE if isinstance(error, DataRejected) else INTERNAL_ERROR)
        for submission in retries:
            submission.max_group_size = (len(group.members) + 1) // 2
        self.retry_or_fail(writer, retries, OVERLOADED)

    def log_failure(self, error: StoreUnavailable) -> None:
        logger.warning("append_failed", extra={"fields": {"detail": str(error)}})
        if isinstance(error, CannotWrite):
            self._emit(JournalCouldNotWrite())
