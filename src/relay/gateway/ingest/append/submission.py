"""Events waiting to be appended to the journal, their outcomes, and their queue.

Code that takes a submission from the queue must set its outcome or put it back. An event stays queued even if its
client disconnects.
"""

import asyncio
from collections import Counter, deque
from collections.abc import Callable, Iterator, Sequence
from enum import StrEnum
from uuid import UUID

from msgspec import Struct, field

from relay.domain.events.envelope import Envelope
from relay.domain.schemas.name import SchemaName
from relay.gateway.ingest.append.problems import ABORTED
from relay.gateway.ingest.route_cache import EventRoute
from relay.web.auth.caller import Caller
from relay.web.errors import ErrorCode, Problem

DRAINING = Problem(ErrorCode.DRAINING, "This gateway is shutting down. Send the event again to reach another gateway.")


class Stored(Struct, frozen=True):
    """The event is durable. `body` is the 202 response body. A revived event keeps the IDs of its first submission."""

    body: bytes
    is_revived: bool = False


class AlreadyStored(Struct, frozen=True):
    """An earlier request with this idempotency key stored the event. `body` is its response body."""

    body: bytes


SubmissionOutcome = Stored | AlreadyStored | Problem


class Validated(Struct, frozen=True):
    """The result of validating a payload successfully.

    `schema` is the schema that it matched, if any. `catalog_version` is the version of the schema catalog that was
    used, or None if the event is exempt from validation.
    """

    schema: str | None
    catalog_version: int | None


NOT_VALIDATED = Validated(None, None)
"""The validation result for events that Relay generates, which skip schema validation."""


def _future() -> asyncio.Future[SubmissionOutcome]:
    return asyncio.get_running_loop().create_future()


class Atomicity(StrEnum):
    """What a failed event does to the rest of its batch. The values are those of the `atomic` parameter."""

    NONE = "false"
    PREFIX = "prefix"  # No later event is stored.
    WHOLE = "true"  # An invalid event also rejects the earlier ones.


class AtomicBatch(Struct, eq=False):
    """The shared state of a batch of which only a prefix may be stored. Its events from `end` on are dropped."""

    end: int
    is_started: bool = False  # Whether an append has stored a part of it.


class Lookup(Struct, frozen=True):
    """The result of `type_route.looked_up(envelope)`."""

    type_route: EventRoute
    envelope: Envelope
    route: EventRoute


class Submission(Struct, eq=False):
    """A validated event and its pending outcome."""

    envelope: Envelope
    caller: Caller
    # The idempotency key and a hash of the request's content. Both are None if the request has no key.
    key: str | None
    fingerprint: bytes | None
    accepted_at: float  # Monotonic time.
    outcome: asyncio.Future[SubmissionOutcome] = field(default_factory=_future)
    # Maximum number of events in this event's next append. It is None until an append that contains the event fails,
    # and halves each time that the database rejects one.
    max_group_size: int | None = None
    # An opaque marker shared by the events of one batch request.
    batch: object | None = None
    needs_all_valid: bool = False  # Whether an invalid event of its batch also fails this one.
    atomic: AtomicBatch | None = None
    index: int = 0  # The event's position in its atomic batch.
    # If set, the event is delivered only to this endpoint.
    target_endpoint: UUID | None = None
    is_source_test: bool = False  # A vendor source's test event, which goes only to that source's own endpoints.
    requested_schema: SchemaName | None = None
    # The version of the schema catalog that validated the payload, if any.
    catalog_version: int | None = None
    # Whether the idempotency key was found in use. It is checked only when the disk is full.
    is_repeat: bool = False
    has_fresh_rules: bool = False  # Whether the routing rules were reloaded after it was queued.
    can_wait: bool = False  # Whether this is a vendor's event that Relay submits again after an outage.
    lookup: Lookup | None = None  # Kept while the event is queued, so that its payload is parsed once.

    @property
    def scoped_key(self) -> tuple[str, str, str] | None:
        """The idempotency key with its tenant and source, or None without a key."""
        return None if self.key is None else (self.envelope.tenant, self.envelope.source, self.key)

    @property
    def is_aborted(self) -> bool:
        return self.atomic is not None and self.index >= self.atomic.end

    def abort_rest(self) -> None:
        """Drop the later events of this event's atomic batch, if it has one."""
        if self.atomic is not None:
            self.atomic.end = min(self.atomic.end, self.index + 1)

    def resolve(self, outcome: SubmissionOutcome) -> None:
        if self.atomic is not None and isinstance(outcome, Problem):
            self.abort_rest()
        if not self.outcome.done():
            self.outcome.set_result(outcome)


def resolve_all(submissions: Sequence[Submission], outcome: SubmissionOutcome) -> None:
    for submission in submissions:
        submission.resolve(outcome)


def drop_invalid(submissions: Sequence[Submission], invalid: set[Submission]) -> list[Submission]:
    """Return the submissions that can still be stored. Fail the rest of each batch whose events must all be valid."""
    failed_batches = {submission.batch for submission in invalid if submission.needs_all_valid}
    valid = [submission for submission in submissions if submission not in invalid]
    resolve_all([submission for submission in valid if submission.batch in failed_batches], ABORTED)
    return [submission for submission in valid if submission.batch not in failed_batches]


class SubmissionQueue:
    """A FIFO queue of submissions that tracks their total payload size."""

    def __init__(self) -> None:
        self._submissions: deque[Submission] = deque()
        self.payload_bytes = 0

    def __len__(self) -> int:
        return len(self._submissions)

    def __iter__(self) -> Iterator[Submission]:
        return iter(self._submissions)

    def append(self, submission: Submission) -> None:
        self._submissions.append(submission)
        self.payload_bytes += len(submission.envelope.payload)

    def take(self, count: int) -> list[Submission]:
        taken = [self._submissions.popleft() for _ in range(count)]
        self.payload_bytes -= sum([len(submission.envelope.payload) for submission in taken])
        return taken

    def take_all(self) -> list[Submission]:
        return self.take(len(self))

    def take_older(self, cutoff: float) -> list[Submission]:
        """Remove and return the submissions that were accepted before the time `cutoff`."""
        return self._remove([submission for submission in self._submissions if submission.accepted_at < cutoff])

    def interleave_tenants(self) -> None:
        """Order the requests by how many events their own tenant has ahead of them, so that tenants take turns.

        A batch stays together, and counts for the tenant of its first event. Retries of a rejected append stay first.
        """
        if len({submission.envelope.tenant for submission in self._submissions}) < 2:
            return
        ahead: Counter[str] = Counter()
        turns: list[tuple[int, list[Submission]]] = []
        for request in self._requests():
            tenant = request[0].envelope.tenant
            is_retry = request[0].max_group_size is not None
            rank = -1 if is_retry else ahead[tenant]
            turns.append((rank, request))
            ahead[tenant] += len(request)
        turns.sort(key=lambda turn: turn[0])
        self._submissions = deque(submission for _, request in turns for submission in request)

    def take_requests(self, is_wanted: Callable[[Sequence[Submission]], bool]) -> list[Submission]:
        """Remove and return the events of the requests for which `is_wanted` is true."""
        wanted: list[Submission] = []
        for request in self._requests():
            if is_wanted(request):
                wanted += request
        return self._remove(wanted)

    def take_outdated(self, current_version: int) -> list[Submission]:
        """Remove and return the requests with an event that was validated before the latest schema change.

        A batch stays together, or its other events would overtake that one. An atomic batch that is partly stored
        passed validation as a whole, so it is not validated again.
        """
        up_to_date = (current_version, None)  # None means that the event is exempt from validation.
        outdated = {submission for submission in self._submissions if submission.catalog_version not in up_to_date}
        if not outdated:
            return []
        started = {submission for submission in outdated if submission.atomic and submission.atomic.is_started}
        outdated -= started
        return self.take_requests(lambda request: not outdated.isdisjoint(request))

    def put_back(self, submissions: Sequence[Submission]) -> None:
        self._submissions.extendleft(reversed(submissions))
        self.payload_bytes += sum([len(submission.envelope.payload) for submission in submissions])

    def _requests(self) -> list[list[Submission]]:
        """Group the events by request. The events of a batch are adjacent."""
        requests: list[list[Submission]] = []
        batch = None
        for submission in self._submissions:
            if batch is not None and submission.batch is batch:
                requests[-1].append(submission)
            else:
                requests.append([submission])
                batch = submission.batch
        return requests

    def _remove(self, submissions: list[Submission]) -> list[Submission]:
        if submissions:
            removed = set(submissions)
            self._submissions = deque(submission for submission in self._submissions if submission not in removed)
            self.payload_bytes -= sum([len(submission.envelope.payload) for submission in submissions])
        return submissions
