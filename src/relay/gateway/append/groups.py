"""Form the group of events for one append, and derive each request's outcome. This module does no I/O.

An append requires distinct idempotency keys, so a request that repeats a key in the group follows the first one's
result. An event for one specific endpoint is not appended if that endpoint has been removed. It would become an
unrouted dead letter, and a re-drive would send it to other endpoints.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import NamedTuple, assert_never

from relay.domain import ids
from relay.gateway.append.submission import Line, Outcome, Replayed, Stored, Submission
from relay.gateway.route_cache import Route, Routes
from relay.gateway.routes import responses
from relay.store.journal.append import Addition, Appended, AppendResult, IdempotencyKey
from relay.store.replication.barrier import Durability
from relay.web.auth.caller import Caller
from relay.web.problems import ErrorCode, Problem

MOST_ROWS = 2_000
"""Maximum deliveries per append. An unrouted event counts as one. Larger groups only add latency."""

MOST_BYTES = 8 * 1024 * 1024
"""Maximum payload bytes per append."""

MOST_BATCH_ROWS = 20_000
MOST_BATCH_BYTES = 32 * 1024 * 1024
"""The higher limits that apply before a batch request is split across appends."""

REUSED = Problem(
    ErrorCode.IDEMPOTENCY_KEY_REUSED,
    ("This Idempotency-Key was already used with a different event type or body. Use a new key for a new request."),
)

NO_ENDPOINT = Problem(ErrorCode.NOT_FOUND, "The endpoint no longer exists.")

Entropy = Callable[[int], bytes]

StillHolds = Callable[[Caller], Problem | None]
"""A function that returns why the current credentials reject an already authenticated caller, or None."""


class Member(NamedTuple):
    """One event in a group. It is a tuple because one is created per event.

    `head` and `tail` are the response body before and after the journal position. `followers` are later requests with
    the same idempotency key, in arrival order.
    """

    submission: Submission
    addition: Addition
    head: bytes
    tail: bytes
    followers: list[Submission]


@dataclass(frozen=True, slots=True)
class Group:
    """The events of one append and the submissions waiting for it, in arrival order.

    `missing_endpoint` has the submissions whose target endpoint was removed. `rejected` has those whose credential is
    no longer valid, with their errors.
    """

    members: Sequence[Member]
    submissions: Sequence[Submission]
    lost: Sequence[Submission] = ()
    refused: Sequence[tuple[Submission, Problem]] = ()

    @property
    def requests(self) -> int:
        """The number of HTTP requests in the group. A batch counts once."""
        count, last = 0, None
        for member in self.members:
            batch = member.submission.batch
            count += batch is None or batch is not last
            last = batch
        return count


def take_group(line: Line, routes: Routes, durability: Durability, entropy: Entropy, still_holds: StillHolds) -> Group:
    """Take the next append's events from the front of the queue, at least one unless it is empty.

    A batch stays in one append unless it is very large. Events from a rejected group are not mixed with new events, so
    that new events are not delayed by the bisection.
    """
    members: list[Member] = []
    lost: list[Submission] = []
    refused: list[tuple[Submission, Problem]] = []
    credentials = routes.versions.credentials
    named: dict[tuple[str, str, str], Member] = {}
    count = rows = size = 0
    company: int | None = None
    for submission in line:
        if not members:
            company = submission.company
        elif submission.company != company:
            break
        if submission.caller.version != credentials and (problem := still_holds(submission.caller)) is not None:
            refused.append((submission, problem))
            count += 1
            continue
        name = submission.name
        if name is not None and name in named:
            named[name].followers.append(submission)
            count += 1
            continue
        envelope = submission.envelope
        only = submission.only
        route = routes.route(envelope.tenant, envelope.type) if only is None else routes.only(envelope.tenant, only)
        if only is not None and not route.endpoints:
            lost.append(submission)
            count += 1
            continue
        rows += len(route.endpoints) or 1
        size += len(envelope.payload)
        if members and (
            len(members) == company
            or ((rows > MOST_ROWS or size > MOST_BYTES) and _may_part(members[-1].submission, submission, rows, size))
        ):
            break
        member = _member(submission, route, routes.partition(envelope.tenant), durability, entropy)
        members.append(member)
        count += 1
        if name is not None:
            named[name] = member
    # Dequeue last, so that an exception above loses no submission.
    return Group(members, _without(line.take(count), refused), lost, refused)


def verdicts(member: Member, appended: Appended) -> Iterator[tuple[Submission, Outcome | None]]:
    """Yield each waiting request with its outcome, or with None if it must be appended separately.

    That happens when the leader conflicts with a stored key and the follower differs from the leader. The follower may
    still match the stored request.
    """
    leader = member.submission
    body: bytes | None
    match appended.result:
        case AppendResult.APPENDED:
            body = b"%b%b%b" % (member.head, str(appended.position).encode(), member.tail)
            yield leader, Stored(body)
        case AppendResult.REVIVED:
            body = appended.answer or b""
            yield leader, Stored(body)
        case AppendResult.REPLAYED:
            body = appended.answer or b""
            yield leader, Replayed(body)
        case AppendResult.CONFLICT:
            body = None
            yield leader, REUSED
        case _:
            assert_never(appended.result)
    for follower in member.followers:
        same = follower.fingerprint == leader.fingerprint
        if body is None:
            yield follower, REUSED if same else None
        else:
            yield follower, Replayed(body) if same else REUSED


def _without(taken: list[Submission], refused: list[tuple[Submission, Problem]]) -> list[Submission]:
    if not refused:
        return taken
    gone = {submission for submission, _ in refused}
    return [submission for submission in taken if submission not in gone]


def _may_part(last: Submission, following: Submission, rows: int, size: int) -> bool:
    """Return whether a full group may end between these submissions. `rows` and `size` include the second."""
    is_within_a_batch = following.batch is not None and following.batch is last.batch
    return not is_within_a_batch or rows > MOST_BATCH_ROWS or size > MOST_BATCH_BYTES


def _is_signed(submission: Submission) -> bool:
    return submission.caller.proofs.signed is not None


def _member(submission: Submission, route: Route, partition: int, durability: Durability, entropy: Entropy) -> Member:
    envelope = submission.envelope
    deliveries = ids.delivery_ids(envelope.receipt_id, len(route.endpoints), entropy)
    head = responses.head(envelope)
    tail = responses.tail(envelope.received_at, durability, zip(deliveries, route.targets, strict=True))
    key = None
    if submission.key is not None and submission.fingerprint is not None:
        key = IdempotencyKey(submission.key, submission.fingerprint, head, tail, signed=_is_signed(submission))
    fan_out = tuple(zip(deliveries, route.endpoints, strict=True))
    return Member(submission, Addition(envelope, partition, key, fan_out), head, tail, [])
