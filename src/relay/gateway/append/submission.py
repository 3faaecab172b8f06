"""Events waiting to be appended to the journal, their outcomes, and their queue.

Code that takes a submission from the queue must resolve it or put it back. A client that disconnects does not affect
its event.
"""

from __future__ import annotations

import asyncio
from collections import deque
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import takewhile
from typing import NamedTuple
from uuid import UUID

from relay.domain.events.envelope import Envelope
from relay.domain.events.schema import SchemaName
from relay.web.auth.caller import Caller
from relay.web.problems import Problem


class Stored(NamedTuple):
    """The event is durable. `body` is the 202 response body."""

    body: bytes


class Replayed(NamedTuple):
    """An earlier request with this idempotency key stored the event. `body` is its response body."""

    body: bytes


Outcome = Stored | Replayed | Problem


class Checked(NamedTuple):
    """A payload that passed validation.

    `schema` is the schema that it matched, if any. `catalog_version` is None for events that are exempt from
    validation.
    """

    schema: str | None
    by: int | None


UNCHECKED = Checked(None, None)
"""The result for events that Relay generates itself."""


def _future() -> asyncio.Future[Outcome]:
    return asyncio.get_running_loop().create_future()


@dataclass(slots=True, eq=False)
class Submission:
    """A validated event and its pending outcome.

    `key` and `fingerprint` are None without an idempotency key. `accepted_at` is a monotonic time. `max_group_size` is
    None until the database rejects the event's group, and halves with each rejection. `batch` is an opaque marker
    shared by the events of one batch request. `target_endpoint` restricts the event to one endpoint. `catalog_version`
    is the version of the schema catalog that validated the payload, if any.
    """

    envelope: Envelope
    caller: Caller
    key: str | None
    fingerprint: bytes | None
    accepted_at: float
    outcome: asyncio.Future[Outcome] = field(default_factory=_future)
    company: int | None = None
    batch: object | None = None
    only: UUID | None = None
    wanted: SchemaName | None = None
    checked_by: int | None = None

    @property
    def name(self) -> tuple[str, str, str] | None:
        """The idempotency key with its tenant and source, or None without a key."""
        return None if self.key is None else (self.envelope.tenant, self.envelope.source, self.key)

    def settle(self, outcome: Outcome) -> None:
        """Set the outcome, unless it is already set or canceled."""
        if not self.outcome.done():
            self.outcome.set_result(outcome)


class Line:
    """A FIFO queue of submissions that tracks their total payload size."""

    def __init__(self) -> None:
        self._submissions: deque[Submission] = deque()
        self.payload_bytes = 0

    def __len__(self) -> int:
        return len(self._submissions)

    def __iter__(self) -> Iterator[Submission]:
        return iter(self._submissions)

    def join(self, submission: Submission) -> None:
        self._submissions.append(submission)
        self.payload_bytes += len(submission.envelope.payload)

    def take(self, count: int) -> list[Submission]:
        """Remove and return the first `count` submissions."""
        taken = [self._submissions.popleft() for _ in range(count)]
        self.payload_bytes -= sum([len(submission.envelope.payload) for submission in taken])
        return taken

    def take_older(self, than: float) -> list[Submission]:
        """Remove and return the leading submissions that were accepted before `cutoff`."""
        return self.take(sum(1 for _ in takewhile(lambda each: each.accepted_at < than, self._submissions)))

    def take_outdated(self, catalogue: int) -> list[Submission]:
        """Remove and return the submissions that were validated against another catalog version."""
        outdated = [each for each in self._submissions if each.checked_by != catalogue and each.checked_by is not None]
        if outdated:
            self._submissions = deque(each for each in self._submissions if each.checked_by in (catalogue, None))
            self.payload_bytes -= sum([len(each.envelope.payload) for each in outdated])
        return outdated

    def put_back(self, submissions: Sequence[Submission]) -> None:
        """Return submissions to the front of the queue, keeping their order."""
        self._submissions.extendleft(reversed(submissions))
        self.payload_bytes += sum([len(submission.envelope.payload) for submission in submissions])
